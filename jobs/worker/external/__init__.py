"""Runs `External` handlers and ordinary tasks, whose side effects happen under a lease, with no transaction open.

consumer             claims as many messages as there is room for; each subscription has its own consumer
executor             takes each side effect through its stages (effects), and renews its lease
runners              defines what performs them: thread_runner with effect_threads, or children/ for ordinary tasks
circuit_breaker      stops the calls to a service that is down, by breaker_rules; effect_breaker gives it the results
connection_shortage  runs fewer side effects at once while the database refuses connections
"""
