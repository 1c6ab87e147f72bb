"""A worker that is a process of its own: src/PythonWorker, a .NET program, holds the interpreter and calls ``serve``.

It runs where there is no fork, and nothing here may need what only Linux has.
"""

from __future__ import annotations

import ctypes
import mmap
import os
import platform
import signal
import socket
import sys
import traceback
from collections.abc import Callable
from typing import NoReturn

from pipeline_runtime import libraries
from pipeline_runtime.frames import Connection, Type, encode

# The names that a zygote uses too; nothing is kept from an embedded worker.
_ISOLATION = {"processes": "process_tree", "network": "open", "files": "writable", "system_calls": "open"}


def serve(
    port: int, token: str, folder: str, address: int, array_bytes: int, memory_bytes: int, resident: Callable[[], int]
) -> NoReturn:
    """``address``: the memory shared with the host, which the program that holds us has mapped."""
    try:
        libraries.prepare()
        # Ctrl+C reaches every process of a terminal. The host, which lets its calls end first, ends us.
        signal.signal(signal.SIGINT, signal.SIG_IGN)
        # 1. The host learns that it is us, before the libraries take their seconds.
        sock = socket.create_connection(("127.0.0.1", port))
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        sock.sendall(token.encode("ascii"))
        # 2. All that calls shall find loaded.
        versions = libraries.import_all()
        from pipeline_runtime import calls, output
        from pipeline_runtime.modules import Modules

        sys.path.append(folder)
        sys.stdin = open(os.devnull, encoding="utf-8")
        output.install()
        if sys.platform == "linux":
            from pipeline_runtime import cell

            cell.limit_memory(memory_bytes)
        memory = memoryview((ctypes.c_ubyte * (mmap.PAGESIZE + 2 * array_bytes)).from_address(address)).cast("B")
        connection = Connection(sock)
        connection.send(
            encode(Type.HELLO, {"python": platform.python_version(), "libraries": versions, "isolation": _ISOLATION})
        )
        # 3. Calls, until the host is gone.
        calls.Server(connection, memory, array_bytes, Modules(folder), resident).run()
    except BaseException:  # noqa: BLE001 - the host shows what was printed last
        traceback.print_exc()
    finally:
        os._exit(70)
