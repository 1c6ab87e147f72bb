"""The bounded queue of one producer in one process, and the thread that empties it."""

from __future__ import annotations

import os
import sys
import threading
from collections import deque
from contextlib import suppress
from enum import IntEnum
from math import inf
from time import monotonic

from ._batches import MAX_BATCH_BYTES, MAX_BATCH_EVENTS, BatchResult, BatchSender, QueuedEvent
from ._outcomes import STALL_TIMEOUT_S, WORKER_NAME, Reporter, Stats

# How long the thread waits for more events to fill a batch, and for a first event before it exits.
_LINGER_S, _IDLE_S = 0.2, 10

active_queues: set[EventQueue] = set()
"""The queues that may have events, including those whose producer was garbage collected."""


class State(IntEnum):
    OPEN = 0
    EXITING = 1  # on_failure can't send any more, so that resending can't keep the process alive.
    CLOSED = 2


class EventQueue:
    """An event stays in the queue until it is accepted or the reporter has it, also while a request carries it.

    Requests and on_failure run outside the lock. A call from on_failure never waits, because it would wait for itself.
    """

    def __init__(self, sender: BatchSender, reporter: Reporter, max_bytes: int, close_timeout: float) -> None:
        self._sender, self.reporter, self._max_bytes, self._close_timeout = sender, reporter, max_bytes, close_timeout
        self.process_id, self.state = os.getpid(), State.OPEN
        self._events: deque[QueuedEvent] = deque()
        self._bytes = self._accepted = 0
        # Sequence numbers: of the next event, and of the first that may wait for a fuller batch.
        self._next = self._flush_before = 0
        self._progress_at = self._gave_up_at = -inf
        self._last_error = ""
        self.reset_thread()

    def reset_thread(self) -> None:
        self._lock = threading.RLock()
        self._changed = threading.Condition(self._lock)
        # The only thread that may send a batch and apply its result.
        self._worker: threading.Thread | None = None

    def stats(self) -> Stats:
        with self._lock:
            return Stats(self._accepted, self.reporter.rejected, self.reporter.dropped, len(self._events))

    def put(self, body: bytes, timeout: float) -> None:
        is_nested = self.reporter.is_running
        # on_failure can't wait for room, so it has extra room to resend one batch.
        max_bytes, closed = self._max_bytes + is_nested * MAX_BATCH_BYTES, State.EXITING if is_nested else State.CLOSED
        deadline = monotonic() + (0 if is_nested else timeout)
        with self._lock:
            while self._events and self._bytes + len(body) > max_bytes and self.state < closed:
                self._send_now()
                if (seconds := deadline - monotonic()) <= 0:
                    break
                self._changed.wait(min(seconds, _LINGER_S))
            if self.state >= closed:
                reason, detail = "closed", "The producer is closed."
            elif self._events and self._bytes + len(body) > max_bytes:
                reason, detail = "queue_full", f"The queue is at max_queue_bytes. {self._last_error}".rstrip()
            else:
                active_queues.add(self)
                reason, has_thread = "", self._start_thread()
                self._next, self._bytes = self._next + 1, self._bytes + len(body)
                self._events.append(QueuedEvent(self._next - 1, body))
                if len(self._events) in (1, MAX_BATCH_EVENTS):
                    self._changed.notify_all()
        if reason:
            self.reporter.report(QueuedEvent(-1, body).to_failure(False, reason, detail), self.state is State.CLOSED)
        elif not has_thread:
            self.drain(State.OPEN)

    def flush(self, timeout: float | None) -> None:
        if not self.reporter.is_running:
            self._flush(monotonic(), timeout, STALL_TIMEOUT_S)

    def drain(self, state: State, timeout: float | None = None, since: float | None = None) -> None:
        """Enters the state, and returns when each event that was queued before is accepted or reported.

        Queues that are drained in turn pass the same time as since, so that their waits for an outage overlap.
        """
        if self.reporter.is_running:
            self.state = max(self.state, state)
            return
        start, is_done = since if since and self._worker else monotonic(), False
        # An exit drains several times, but waits only once for an outage.
        is_outage = start < self._gave_up_at + self._close_timeout
        try:
            if self._flush(start, 0 if is_outage else timeout, self._close_timeout):
                # The second flush is for the events that on_failure and other threads sent during the first.
                self.state = max(self.state, state)
                is_done = self._flush(start, timeout, self._close_timeout)
        finally:  # Also after Ctrl+C.
            with self._lock:
                self.state = max(self.state, state)
                if not is_done and self._events:
                    detail = f"Ingest hadn't acknowledged the event in time. {self._last_error}".rstrip()
                    self.reporter.add([event.to_failure(False, "closed", detail) for event in self._events])
                    self._events, self._bytes, self._worker = deque(), 0, None
                    self._gave_up_at = self._gave_up_at if is_outage else monotonic()
                self._changed.notify_all()
            self.reporter.report_waiting()

    def _flush(self, start: float, timeout: float | None, stall_timeout: float) -> bool:
        """Waits until the timeout, or without one, until there was no progress for stall_timeout seconds."""
        with self._lock:
            target = self._send_now()
        while True:
            with self._lock:
                if not (self._events and self._events[0].sequence < target or self._worker and self.reporter.waiting):
                    return True
                progress_at = max(start, self._progress_at, self.reporter.progress_at)
                seconds = (progress_at + stall_timeout if timeout is None else start + timeout) - monotonic()
                if seconds <= 0:
                    return False
                if self._start_thread():
                    self._changed.wait(min(seconds, _LINGER_S))
                    continue
                self._worker = threading.current_thread()
            try:
                self._send_batch(seconds)
            finally:
                self._worker = None

    def _send_now(self) -> int:
        if self._flush_before < self._next:
            self._flush_before = self._next
            self._changed.notify_all()
        return self._next

    def _start_thread(self) -> bool:
        """Early versions of Python 3.12 start no thread during the exit, and no version runs one at its very end."""
        if self._worker is None and not sys.is_finalizing():
            with suppress(RuntimeError):
                thread = threading.Thread(target=self._run, name=WORKER_NAME, daemon=True)
                thread.start()
                self._worker = thread
        return self._worker is not None

    def _run(self) -> None:
        while True:
            with self._lock:
                self._changed.wait_for(lambda: self._events or self.state is State.CLOSED, _IDLE_S)
                self._changed.wait_for(self._is_batch_due, _LINGER_S)
                if not self._events:
                    active_queues.discard(self)
                    self._worker = None
                if self._worker is not threading.current_thread():
                    return
            self._send_batch(inf)

    def _is_batch_due(self) -> bool:
        is_full = len(self._events) >= MAX_BATCH_EVENTS or self._bytes >= self._sender.max_bytes
        return is_full or not self._events or self._events[0].sequence < self._flush_before

    def _send_batch(self, timeout: float) -> None:
        # 1. Send the first events without removing them.
        with self._lock:
            if not (batch := self._sender.fill_batch(self._events)):
                return
        try:
            result = self._sender.send(batch, self.reporter.rejected + self.reporter.dropped, timeout)
        except Exception as error:  # If the thread ended, the queue would fill up without a reported cause.
            result = BatchResult([event.to_failure(False, "client_error", repr(error)) for event in batch])
        # 2. Remove the finished events. If drain() gave up first, it has reported the whole batch.
        with self._lock:
            if self._worker is not threading.current_thread():
                return
            self.reporter.add(result.failures)
            for _ in batch:
                self._bytes -= len(self._events.popleft().body)
            self._events.extendleft(reversed(result.retries))
            self._bytes += sum(len(event.body) for event in result.retries)
            self._accepted += len(batch) - len(result.retries) - len(result.failures)
            self._last_error = result.retry_cause and f"Last error: {result.retry_cause}"
            if len(result.retries) < len(batch):
                self._progress_at = monotonic()
        # 3. Report the failures, wake the callers that wait for a flush or for room, and back off.
        self.reporter.report_waiting()
        if result.retries and result.retry_cause:
            self.reporter.warn("retry", f"Sending events failed, and will be retried. {result.retry_cause}")
        with self._lock:
            self._changed.notify_all()
            self._changed.wait_for(lambda: not self._events, min(result.retry_delay, timeout))
