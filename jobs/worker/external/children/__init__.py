"""Runs ordinary tasks in child processes, so that the worker, which holds their leases, runs none of their code.

    worker ─── launcher ──── child ── what its task starts
       └───────────────────────┘ a channel for each task that can run at once

handler     declares what children do for a subscription
runner      assigns the executor's effects, and requeues those that were prefetched in vain
pace        decides how many tasks to prefetch, and how many children to use
pool        hands tasks to slots, which start with the work and end when they are idle
slot        sends one request at a time to a child, and watches the time limit; line is its end of the channel
process     starts a child, finds out how it has ended, and ends its sessions in Postgres
protocol    defines what the worker and a child send to each other
child       is the child's own loop
"""
