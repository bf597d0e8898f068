"""Starts a new Python, and calls a function in it. That Python runs this file as its script.

It gets our environment, `sys.path` and `sys.argv`. It does not run our own script, such as manage.py, again.
"""

from __future__ import annotations

import io
import os
import pickle
import sys
from collections.abc import Callable, Collection
from contextlib import suppress
from typing import Any, NoReturn


def spawn(name: str, run: Callable[[], NoReturn], files: Collection[int]) -> int:
    """Calls `run` in a new Python that has these file descriptors. Returns its process id. `name` is for `ps`."""
    instructions = pickle.dumps((sys.path, sys.argv)) + pickle.dumps(run)
    reader, writer = os.pipe()  # not a file, since the file system may be read-only
    with suppress(BrokenPipeError), os.fdopen(writer, "wb") as pipe:  # if it dies at once, its exit code says so
        try:
            pid = _start_python([name, str(reader)], [reader, *files])
        finally:
            os.close(reader)
        pipe.write(instructions)
    return pid


def _start_python(arguments: list[str], files: list[int]) -> int:
    for file in files:
        os.set_inheritable(file, True)
    try:
        return os.posix_spawn(sys.executable, [sys.executable, "-P", __file__, *arguments], os.environ)
    finally:
        for file in files:
            os.set_inheritable(file, False)


def pack(value: object) -> bytes:
    """Pickles a value, which may name a function of the module that `python -m` runs."""
    spec = getattr(sys.modules["__main__"], "__spec__", None)
    return pickle.dumps(spec.name if spec else "__main__") + pickle.dumps(value)


def unpack(packed: bytes) -> Any:
    stream = io.BytesIO(packed)
    main_module = pickle.load(stream)  # noqa: S301  (from the process that started us)

    class WithTheirMainModule(pickle.Unpickler):
        def find_class(self, module: str, name: str) -> Any:
            return super().find_class(main_module if module == "__main__" else module, name)

    return WithTheirMainModule(stream).load()


def _main(file: int) -> None:
    with os.fdopen(file, "rb") as instructions:
        sys.path[:], sys.argv[:] = pickle.load(instructions)  # noqa: S301
        run = pickle.load(instructions)  # noqa: S301
    run()


if __name__ == "__main__":
    _main(int(sys.argv[2]))
