"""Captures what an algorithm prints, logs or warns about during a call.

All streams share one sink for the worker's lifetime, so a logging handler that keeps a stream always writes to the
current call. A thread can't write to a later call, because a worker with leftover threads is replaced.
"""

from __future__ import annotations

import io
import logging
import os
import sys
import warnings
from typing import Any

BYTES_MAX = 8192
CUT_MARKER = "[Earlier output was cut.]\n"


class _Sink(io.RawIOBase):
    """Keeps the end of a call's output. Between calls, it writes to standard error, which the host may log."""

    name = "<output>"
    captured: bytearray | None = None

    def writable(self) -> bool:
        return True

    def fileno(self) -> int:
        return 2

    def close(self) -> None:
        """Stays open, because a discarded text stream closes its sink."""

    def write(self, data: Any) -> int:
        view, captured = memoryview(data).cast("B"), self.captured
        if captured is None:
            return os.write(2, view)
        # One extra byte shows that the output was cut.
        captured += view[-BYTES_MAX - 1 :]
        del captured[: -BYTES_MAX - 1]
        return len(view)


_sink: Any = _Sink()
_streams: list[io.TextIOWrapper] = []


def _open_stream() -> io.TextIOWrapper:
    return io.TextIOWrapper(_sink, encoding="utf-8", errors="backslashreplace", newline="\n", write_through=True)


def _redirect_streams() -> None:
    _streams[:] = sys.stdout, sys.stderr = _open_stream(), _open_stream()


def install() -> None:
    """Redirects the standard streams and the root logger. Call it once, before any algorithm is imported."""
    _redirect_streams()
    logging.basicConfig(level=logging.INFO, stream=_open_stream(), force=True)


def start() -> None:
    if [sys.stdout, sys.stderr] != _streams:
        # An algorithm has replaced a stream.
        _redirect_streams()
    _sink.captured = bytearray()


def read() -> str:
    """Returns the current call's output."""
    for stream in (sys.stdout, sys.stderr):
        # An algorithm may have installed a buffered stream, whose text must not reach the next call.
        try:
            stream.flush()
        except Exception:  # noqa: BLE001 - the stream can be any object
            pass
    captured: bytearray | None = _sink.captured
    if not captured:
        return ""
    return (CUT_MARKER if len(captured) > BYTES_MAX else "") + captured[-BYTES_MAX:].decode("utf-8", "replace")


def stop() -> None:
    if _sink.captured:
        # Python shows a warning only once for each line. Setting any filter resets that for the next call.
        warnings.simplefilter("default", append=True)
    _sink.captured = None
