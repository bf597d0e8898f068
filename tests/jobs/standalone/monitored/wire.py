"""Lets the real exporters write their requests to the folder EXPORTS. Nothing connects anywhere."""

import io
import os
import socket
import time
from pathlib import Path

from urllib3.connection import HTTPConnection


class RecordingSocket(socket.socket):
    """Stays open between requests. A request's file names the process that opened it, and the one that sent."""

    def __init__(self) -> None:
        super().__init__(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.opener = os.getpid()
        self.request = b""

    def sendall(self, data: bytes) -> None:
        self.request += data

    def makefile(self, *_: object) -> io.BytesIO:
        file = Path(os.environ["EXPORTS"], f"{time.monotonic_ns():020}-{self.opener}-{os.getpid()}")
        file.write_bytes(self.request)
        file.rename(file.with_suffix(".http"))  # a process can be killed while it writes
        self.request = b""
        return io.BytesIO(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")


def record_requests() -> None:
    HTTPConnection._new_conn = lambda _: RecordingSocket()
