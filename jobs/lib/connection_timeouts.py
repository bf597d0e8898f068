"""Lists libpq's timeouts for the queue's processes. It imports nothing, so that a settings module can use it."""

# They detect an unreachable database host within 25 seconds, before leases expire. With the kernel's defaults, a thread
# would wait for a response for 15 minutes, or forever.
CONNECTION_TIMEOUTS = {
    "connect_timeout": 5,  # seconds per server
    "keepalives_idle": 10,
    "keepalives_interval": 5,
    "keepalives_count": 3,
    "tcp_user_timeout": 25_000,  # milliseconds
}
