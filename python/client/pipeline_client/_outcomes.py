"""Describes and reports what happened to the events of a producer."""

from __future__ import annotations

import logging
import math
import os
import sys
import threading
import time
from collections import Counter, deque
from collections.abc import Callable, Coroutine
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from ._errors import PipelineError

logger = logging.getLogger("pipeline_client")

WORKER_NAME = "pipeline-producer"
_LOG_INTERVAL_S = 10
# How long flush() waits without progress, and how long close() waits for one call of on_failure on another thread.
STALL_TIMEOUT_S = 60

reporters_with_losses: dict[Reporter, int] = {}
"""With the id of their process. They outlive a producer that is garbage collected, so that the exit can print them."""


@dataclass(frozen=True)
class Stats:
    """The events that this process has passed to a producer. Each is in exactly one count."""

    accepted: int
    rejected: int
    dropped: int
    pending: int


@dataclass(frozen=True)
class Failure:
    """An event that Ingest didn't acknowledge."""

    event: dict[str, Any]
    """The arguments of send(), including the event_id. So send(**failure.event) never stores an event twice."""
    is_rejected: bool
    """True if the event is invalid. False if it was dropped, and sending it again later can succeed."""
    reason: str
    """A stable code, such as missing_field or queue_full."""
    detail: str


class Reporter:
    """Passes failures to on_failure. An event is lost unless that call returns, so no interruption can hide a loss."""

    def __init__(self, on_failure: Callable[[Failure], object] | None) -> None:
        self._on_failure = on_failure
        self.rejected = self.dropped = 0
        self.progress_at = -math.inf
        self.waiting: deque[Failure] = deque()
        self._lost: Counter[str] = Counter()
        self._last_detail = ""
        self._counts_lock, self._reporting_lock = threading.RLock(), threading.RLock()
        self._running_threads: set[int] = set()
        self._logged_at: dict[str, float] = {}

    @property
    def is_running(self) -> bool:
        """True if the caller is on_failure, or a log handler that got one of the producer's warnings."""
        return threading.get_ident() in self._running_threads

    def report(self, failure: Failure, is_closed: bool) -> None:
        """Reports an event that never entered the queue. Raises if neither on_failure nor close() can report it."""
        self._count([failure])
        if self.is_running or not self._call_on_failure(failure):
            if self.is_running or is_closed:
                raise PipelineError(None, failure.reason, failure.detail)
            self._count_as_lost([failure])

    def add(self, failures: list[Failure]) -> None:
        """Takes failures from the queue, for report_waiting()."""
        self._count_as_lost(failures)
        self._count(failures)
        self.waiting += failures

    def report_waiting(self) -> None:
        """Returns when on_failure has got every failure, or one of its calls on another thread is stuck."""
        start = time.monotonic()
        while self.waiting and time.monotonic() < max(start, self.progress_at) + STALL_TIMEOUT_S:
            if self._reporting_lock.acquire(timeout=1):
                try:
                    if self.waiting:
                        self._report_first()
                finally:
                    self._reporting_lock.release()

    def take_losses(self) -> PipelineError | None:
        """Returns an error for the events that were lost since the last call, if there are any."""
        with self._counts_lock:
            if self.is_running or not self._lost:
                return None
            lost, self._lost = self._lost, Counter()
            reporters_with_losses.pop(self, None)
        reasons = ", ".join(f"{count} {reason}" for reason, count in lost.items())
        detail = f"{sum(lost.values())} lost ({reasons}). Last failure: {self._last_detail}"
        return PipelineError(None, "events_lost", detail)

    def print_losses(self) -> None:
        # Logging may be disabled, or already shut down.
        if error := self.take_losses():
            print(f"pipeline_client: {error}", file=sys.stderr, flush=True)

    def warn(self, kind: str, message: str) -> None:
        """Limits the warnings of each kind, so that an outage doesn't flood the log."""
        now = time.monotonic()
        if kind not in self._logged_at or now - self._logged_at[kind] >= _LOG_INTERVAL_S:
            self._logged_at[kind] = now
            self._log(f"{message} (Similar warnings are suppressed for {_LOG_INTERVAL_S} seconds.)")

    def _log(self, message: str) -> None:
        """The worker must not wait for a log handler's lock, because that handler may be waiting for room."""
        if threading.current_thread().name == WORKER_NAME:
            with suppress(RuntimeError):  # Python is exiting, and starts no thread.
                thread = threading.Thread(target=self._run, args=(logger.warning, message), daemon=True)
                thread.start()
                thread.join(1)
                return
        self._run(logger.warning, message)

    def _report_first(self) -> None:
        try:
            if self._call_on_failure(self.waiting[0]):
                with self._counts_lock:
                    self._lost -= Counter([self.waiting[0].reason])
                    if not self._lost:
                        reporters_with_losses.pop(self, None)
        finally:
            self.progress_at = time.monotonic()
            self.waiting.popleft()

    def _call_on_failure(self, failure: Failure) -> bool:
        if self._on_failure is not None:
            if (error := self._run(self._on_failure, failure)) is None:
                return True
            self.warn("on_failure", f"on_failure raised {error!r}.")
        outcome = "rejected" if failure.is_rejected else "dropped"
        message = f"Event {failure.event['event_id']} was {outcome} ({failure.reason}): {failure.detail}"
        self.warn(f"{outcome} {failure.reason}", message)
        return False

    def _run(self, function: Callable[[Any], object], argument: object) -> BaseException | None:
        """Calls the application's code, and returns its exception. Ctrl+C and sys.exit() pass on the main thread."""
        try:
            self._running_threads.add(threading.get_ident())
            if isinstance(function(argument), Coroutine):
                raise TypeError("on_failure can't be async, because nothing awaits it")
        except BaseException as error:
            if isinstance(error, Exception) or threading.current_thread() is not threading.main_thread():
                return error
            raise
        finally:
            self._running_threads.discard(threading.get_ident())
        return None

    def _count(self, failures: list[Failure]) -> None:
        with self._counts_lock:
            self.rejected += sum(failure.is_rejected for failure in failures)
            self.dropped += sum(not failure.is_rejected for failure in failures)

    def _count_as_lost(self, failures: list[Failure]) -> None:
        with self._counts_lock:
            for failure in failures:
                self._lost[failure.reason] += 1
                self._last_detail, reporters_with_losses[self] = failure.detail, os.getpid()
