"""Empties the queues when the process exits.

An event is queued, and then accepted or failed. A failed event is taken by on_failure, or lost. close() raises the
losses, and the exit prints those that are left. The order of an exit is:

1. The producers stay open, so that threads and exit handlers can still send.
2. An exit handler drains the queues. It runs before the handlers that are older than the newest producer, because those
   may close what on_failure needs.
3. After the last thread and the last handler, finish() drains the queues again, and prints the losses.
4. No hook is left, so from now on each send() calls finish() itself. This concerns daemon threads and destructors.
"""

from __future__ import annotations

import atexit
import multiprocessing.util
import os
import sys
import threading
import time
from contextlib import ExitStack

from ._outcomes import reporters_with_losses
from ._queue import State, active_queues

_THREAD_NAME = "pipeline-exit"

# These are process ids and not flags, because a forked child inherits them.
_installed_in = _finished_in = 0


def register_hooks() -> None:
    atexit.unregister(_drain)
    atexit.register(_drain)
    if _installed_in != os.getpid():
        _install()


def is_finished() -> bool:
    return _finished_in == os.getpid() or sys.is_finalizing()


def finish() -> None:
    global _finished_in
    _finished_in = os.getpid()
    try:
        _drain(State.EXITING)
    finally:
        with ExitStack() as stack:
            for reporter, process_id in reporters_with_losses.copy().items():
                if process_id == os.getpid():
                    stack.callback(reporter.print_losses)
                    # This runs first. Failures are still waiting if Ctrl+C interrupted close().
                    stack.callback(reporter.report_waiting)


def _drain(state: State = State.OPEN) -> None:
    start = time.monotonic()
    # The stack runs every callback, even if Ctrl+C interrupts one.
    with ExitStack() as stack:
        for queue in active_queues.copy():
            if queue.process_id == os.getpid():
                stack.callback(queue.drain, state, since=start)


class _AfterExitHandlers:
    """Python never calls a handler that is registered during the exit, but it releases all of them after the last."""

    def __init__(self) -> None:
        self._process_id = os.getpid()

    def __del__(self) -> None:
        if self._process_id == os.getpid():
            finish()


def _install() -> None:
    global _installed_in, _finished_in
    _installed_in, _finished_in = os.getpid(), 0
    atexit.register(id, _AfterExitHandlers())
    if multiprocessing.parent_process() is None:
        return
    if multiprocessing.util.is_exiting():
        _finish_child()
    else:
        # The priority is above that of multiprocessing's queues and managers, which on_failure may use.
        multiprocessing.util.Finalize(None, _finish_child, exitpriority=100)


def _finish_child() -> None:
    """Before Python 3.13, a forked child of multiprocessing runs its finalizers, joins its threads and exits."""
    try:
        _drain()
    finally:
        if _running_threads():
            threading.Thread(target=_finish_after_threads, name=_THREAD_NAME, daemon=False).start()
        else:
            finish()


def _finish_after_threads() -> None:
    while threads := _running_threads():
        threads[0].join()
    finish()


def _running_threads() -> list[threading.Thread]:
    threads = (thread for thread in threading.enumerate() if thread is not threading.main_thread())
    return [thread for thread in threads if not thread.daemon and thread.name != _THREAD_NAME and thread.is_alive()]


# When it starts a child, multiprocessing removes the hooks that exist by then.
multiprocessing.util.register_after_fork(_install, lambda install: install())
