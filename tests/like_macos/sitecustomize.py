"""Takes from Python on Linux what macOS lacks, and `fork`, which is not safe there. Put this folder on PYTHONPATH.

It cannot show what Apple's own libraries do.
"""

import errno
import os
import resource
import select
import signal
import socket
import sys

ONLY_ON_LINUX = {
    os: ["sched_getaffinity", "pidfd_open", "memfd_create", "eventfd", "pipe2", "fdatasync", "waitid"],
    signal: ["pidfd_send_signal", "sigtimedwait", "sigwaitinfo"],
    socket: ["TCP_KEEPIDLE", "TCP_USER_TIMEOUT", "SO_PEERCRED", "SOCK_SEQPACKET"],
    select: ["epoll"],
    resource: ["prlimit"],
}
OPEN_FILES = 256
SOCKET_BUFFER_BYTES = 8192
real_socketpair = socket.socketpair


def refuse(event, arguments):
    if event == "os.fork":
        raise OSError(errno.ENOTSUP, "A fork of a loaded process can crash on macOS")
    reads_proc = event in {"open", "os.listdir", "os.scandir"} and str(arguments[0]).startswith("/proc")
    if reads_proc and "psutil" not in sys._getframe(1).f_code.co_filename:  # psutil has other ways on macOS
        raise FileNotFoundError(errno.ENOENT, os.strerror(errno.ENOENT), str(arguments[0]))


def socketpair(*arguments):
    ends = real_socketpair(*arguments)
    for end in ends:
        end.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, SOCKET_BUFFER_BYTES // 2)  # Linux doubles it
    return ends


if sys.argv[0].endswith("/mypy"):  # its compiled build for Linux makes this call whatever the system is
    ONLY_ON_LINUX[os].remove("sched_getaffinity")
for module, names in ONLY_ON_LINUX.items():
    for name in names:
        vars(module).pop(name, None)
resource.setrlimit(resource.RLIMIT_NOFILE, (OPEN_FILES, resource.getrlimit(resource.RLIMIT_NOFILE)[1]))
socket.socketpair = socketpair
sys.addaudithook(refuse)
