"""Asks a worker whether it is alive, without loading Django: `python -m jobs.health [HOST:]PORT`.

The address is that of `run_worker --health-check`. The exit code is 0 or 1, as Docker expects.
"""

from __future__ import annotations

import socket
import sys

TIMEOUT_SECONDS = 4.0
USAGE = "Usage: python -m jobs.health [HOST:]PORT, with the address of `run_worker --health-check`."


def parse_address(text: str) -> tuple[str, int]:
    """Reads "8001", "0.0.0.0:8001" or "[::]:8001". A port alone is on loopback. Raises ValueError."""
    host, _, port = text.rpartition(":")
    if not port.isdecimal() or not 0 < int(port) < 2**16 or "/" in host:
        raise ValueError("use a port such as 8001, or a host and a port such as 0.0.0.0:8001")
    return host.strip("[]") or "127.0.0.1", int(port)


def ask(address: str) -> tuple[bool, str]:
    """Returns whether the worker is alive, and a sentence about its state."""
    try:
        with socket.create_connection(parse_address(address), TIMEOUT_SECONDS) as connection:
            connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
            with connection.makefile("rb") as stream:
                answer = stream.read(4096).decode(errors="replace")
    except (OSError, ValueError) as error:
        return False, f"No worker answers at {address}: {error}."
    head, _, state = answer.partition("\r\n\r\n")
    if not state.startswith("The worker "):
        return False, f"The program at {address} is not a worker."
    return head.startswith("HTTP/1.0 200"), state.strip()


if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1].startswith("-"):
        sys.exit(USAGE)
    is_alive, sentence = ask(sys.argv[1])
    sys.stdout.write(f"{sentence}\n")
    sys.exit(0 if is_alive else 1)
