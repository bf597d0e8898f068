"""Measures the site and the queue. The first lines of each module describe its method.

docs/internals/performance.md has the main results. Further benchmarks, each as `python -m tests.benchmarks.NAME`:

scaling               more workers on your hardware
backlog               enqueuing and cancelling many tasks
waiting               what tasks cost while they wait
poison                what poison messages cost
summaries             the job `daily-summaries`
shop_pages            reading a shop's pages and pictures within their limits
idle                  an idle site
intake --only single  the feed against a bare Django view
pages --home          the home page in a week with ten times the news

`make bench` measures six more queues, a backlog of a million and a held snapshot, and writes var/bench/report.md.

To compare this checkout with another, such as the previous release, run `beside CHECKOUT` and `start CHECKOUT`;
`ordinary`, `matching` and `idle` with `--beside CHECKOUT`; `intake` and `emails` with BENCH_CHECKOUT=PATH.
"""
