"""Reads a shop's pages and pictures with and without their limits: python -m tests.benchmarks.shop_pages

The ways take turns. CPU time includes all child processes, and the start of the fork server.

It reads 60 pages of 20 kB, and converts 60 JPEGs of 800 × 1,200 pixels. On Linux, each input gets its limits in a fork
of a process that has imported the reader. On macOS, it gets a new Python. On the machine of
docs/internals/performance.md, the CPU times were:

                without limits   in a fork   in a new Python
    a page               14 ms       30 ms            234 ms
    a picture            33 ms       43 ms            127 ms

A new Python spends most of that time on imports, above all on compiling the reader's regular expressions. So a page
that comes more than a minute after the last costs as much on Linux too.
"""

from __future__ import annotations

import io
import os
import random
from argparse import ArgumentParser
from collections.abc import Callable
from functools import partial

from PIL import Image, ImageFilter

from pricing.following.product_pages import reader
from pricing.pictures import convert
from security.capped_process import run_capped
from tests.benchmarks.process import cpu_seconds
from tests.helpers.sources.sitemap_shops import offer, product

INPUTS_IN_A_TURN = 10
Way = Callable[[bytes], object]
PAGE = {"content_type": "text/html", "url": "https://shop.example/wine"}


def write_page(number: int) -> bytes:
    """Returns a page of 20 kB, with a description, other wines and a menu."""
    price = f"{20 + number}.50"
    parts = [f'<p class="price">€{price}</p><p class="stock">In stock</p><button>Add to basket</button>']
    for line in range(8):
        parts.append(f"<p>Parcel {number + line} gives ripe cherries, fine tannins and a long, fresh finish.</p>")
    parts.append('<section class="related"><h2>You may also like</h2>')
    for other in range(number + 1, number + 13):
        parts.append(f'<div class="card"><a href="/w{other}"><img src="/w{other}.jpg" alt="">Cuvée {other} 2020</a>')
        parts.append(f'<span class="price">€{other + 9}.90</span></div>')
    parts.append("</section><nav><ul>")
    for region in range(170):
        parts.append(f'<li class="menu-item menu-item-{region}"><a class="menu-link" href="/regions/{region}">')
        parts.append(f"Wines of region {region}</a></li>")
    parts.append("</ul></nav>")
    return product(f"Cuvée {number} 2019", offer(price), body="".join(parts))


def draw_picture(number: int) -> bytes:
    """Returns a JPEG of 800 × 1,200 pixels, with a bottle's share of detail on white."""
    noise = Image.frombytes("RGB", (300, 1_100), random.Random(number).randbytes(300 * 1_100 * 3))
    picture = Image.new("RGB", (800, 1_200), "white")
    picture.paste(noise.filter(ImageFilter.GaussianBlur(2)), (250, 50))
    file = io.BytesIO()
    picture.save(file, "JPEG")
    return file.getvalue()


def compare(name: str, inputs: list[bytes], *, bare: Way, shipped: Way, new_python: Way) -> None:
    """Prints the CPU time for each input in each way, and checks that all give the same results."""
    ways = {"without limits": bare, "as the site does": shipped, "in a new Python each": new_python}
    seconds = dict.fromkeys(ways, 0.0)
    for first in range(0, len(inputs), INPUTS_IN_A_TURN):
        results = []
        for label, way in ways.items():
            before = cpu_seconds(os.getpid())
            results.append([way(each) for each in inputs[first : first + INPUTS_IN_A_TURN]])
            seconds[label] += cpu_seconds(os.getpid()) - before
        if any(each != results[0] for each in results):
            raise RuntimeError(f"The results for {name} differ.")
    print(f"{len(inputs)} {name} of {len(inputs[0]) / 1000:.0f} kB")
    for label, used in seconds.items():
        print(f"  {label:22}{1000 * used / len(inputs):6.0f} ms{used / seconds['without limits']:6.1f} times")


def main() -> None:
    parser = ArgumentParser(description=__doc__)
    parser.add_argument("--inputs", type=int, default=60, help="read so many pages and pictures (default: 60)")
    numbers = range(parser.parse_args().inputs)
    os.environ.pop("PYTHONDONTWRITEBYTECODE", None)  # or each new Python would compile the code
    extract = partial(reader.extract_product, **PAGE)
    compare(
        "pages",
        [write_page(number) for number in numbers],
        bare=extract,
        shipped=partial(reader.read_product, **PAGE),
        new_python=partial(run_capped, extract, cpu_seconds=reader.CPU_SECONDS, memory_bytes=reader.MEMORY_BYTES),
    )
    compare(
        "pictures",
        [draw_picture(number) for number in numbers],
        bare=convert.convert,
        shipped=convert.convert_capped,
        new_python=partial(
            run_capped, convert.convert, cpu_seconds=convert.CPU_SECONDS, memory_bytes=convert.MEMORY_BYTES
        ),
    )


if __name__ == "__main__":
    main()
