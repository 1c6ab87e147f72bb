"""Starts the process that forks Python workers: ``python3 worker.py --socket NAME --algorithms FOLDER``. The host runs
this command; python/README.md describes the protocol.

``--check`` prints ``ok`` and the version, or why this interpreter cannot run workers. The host uses it to choose an
interpreter. With ``--embedded`` it also prints the path of the interpreter's shared library.
"""

from __future__ import annotations

import argparse
import os
import socket
import sys

from pipeline_runtime import libraries

libraries.prepare()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "--check", action="store_true", help="report whether this interpreter can run workers, and exit"
    )
    parser.add_argument(
        "--embedded",
        action="store_true",
        help="with --check: check that the interpreter can be embedded in another program",
    )
    parser.add_argument("--socket", help="name of the host's abstract socket, without the leading NUL byte")
    parser.add_argument("--algorithms", help="folder that contains the algorithm files")
    parser.add_argument(
        "--array-bytes",
        type=int,
        default=64 * 1024 * 1024,
        help="bytes of shared memory for a call's input arrays; the same amount is reserved for the result",
    )
    parser.add_argument(
        "--memory-bytes",
        type=int,
        default=1024 * 1024 * 1024,
        help="bytes of memory that a worker may use in addition to what it inherits",
    )
    given = parser.parse_args()
    if given.check:
        check(given.embedded)
    elif not given.socket or not given.algorithms:
        parser.error("--socket and --algorithms are required")
    else:
        # Not above: it imports what only Linux has, and --check is for every system.
        from pipeline_runtime.frames import Connection
        from pipeline_runtime.zygote import Limits, Zygote

        sock = socket.socket(socket.AF_UNIX)
        sock.connect(b"\0" + given.socket.encode())
        folder = os.path.abspath(given.algorithms)
        # Files of algorithms may share modules that stand beside them.
        sys.path.append(folder)
        Zygote(Connection(sock), folder, Limits(given.array_bytes, given.memory_bytes)).run()


def check(embedded: bool) -> None:
    missing, library = libraries.missing(), libraries.interpreter_library()
    if sys.version_info < (3, 10):
        print(f"Python 3.10 or later is required; this is {sys.version.split()[0]}")
    elif missing:
        print("missing: " + " ".join(missing))
    elif embedded and library is None:
        print(
            "this Python was built without a shared library (--enable-shared), or its package is not installed (Debian's is libpython3)"
        )
    elif not embedded and (problem := fork_problem()):
        print(f"cannot start a forked worker ({problem}); try Pipeline:Analysis:Python=embedded")
    else:
        print("ok " + sys.version.split()[0], *([library] if embedded else []), sep="\n")


def fork_problem() -> str | None:
    try:
        from pipeline_runtime import zygote

        zygote.try_system_calls()
    except (ImportError, AttributeError, OSError) as error:
        return str(error)
    return None


if __name__ == "__main__":
    main()
