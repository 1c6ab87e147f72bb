"""The bounded queue of one producer in one process, and the thread that empties it."""

from __future__ import annotations

import threading
from collections import deque
from itertools import islice

from ._batches import MAX_BATCH_EVENTS, BatchResult, BatchSender, QueuedEvent
from ._outcomes import Failure, Reporter, Stats, logger

# How long the thread waits for more events to fill a batch.
_LINGER_S = 0.2


class EventQueue:
    """An event stays in the queue until its outcome is known, so close() also reports the events in flight.

    Failures are reported outside the lock, because the application's callback may use the producer.
    """

    def __init__(self, sender: BatchSender, reporter: Reporter, max_bytes: int) -> None:
        self._sender, self._reporter, self._max_bytes = sender, reporter, max_bytes
        self._changed = threading.Condition()
        self._events: deque[QueuedEvent] = deque()
        self._bytes = self._accepted = self._rejected = self._dropped = 0
        # Sequence numbers: of the next event, of the first whose outcome isn't reported, and of the last flush.
        self._next = self._finished_before = self._flush_before = 0
        self._is_started = self._is_closed = False
        self._last_error = ""

    def stats(self) -> Stats:
        with self._changed:
            return Stats(self._accepted, self._rejected, self._dropped, len(self._events))

    def put(self, body: bytes, timeout: float) -> None:
        with self._changed:
            event = QueuedEvent(-1, body)
            if not self._changed.wait_for(lambda: self._is_closed or self._has_room(body), timeout):
                detail = f"The queue is at max_queue_bytes. Set queue_timeout to wait for room. {self._last_error}"
                failure = event.to_failure(False, "queue_full", detail.rstrip())
            elif self._is_closed or not self._start_thread():
                failure = event.to_failure(False, "closed", "The producer is closed, or can't start its thread.")
            else:
                self._events.append(QueuedEvent(self._next, body))
                self._next += 1
                self._bytes += len(body)
                if len(self._events) in (1, MAX_BATCH_EVENTS):
                    self._changed.notify_all()
                return
        self.fail(failure)

    def fail(self, failure: Failure) -> None:
        """Counts and reports an event that never entered the queue."""
        with self._changed:
            self._count([failure])
        self._reporter.report(failure)

    def flush(self, timeout: float) -> None:
        with self._changed:
            target = self._flush_before = self._next
            self._changed.notify_all()
            self._changed.wait_for(lambda: self._is_closed or self._finished_before >= target, timeout)

    def close(self, timeout: float) -> None:
        try:
            self.flush(timeout)
        finally:
            # Also report the remaining events if Ctrl+C interrupts the wait.
            self._drop_remaining()

    def _drop_remaining(self) -> None:
        with self._changed:
            if self._is_closed:
                return
            detail = f"The producer was closed before Ingest acknowledged the event. {self._last_error}".rstrip()
            failures = [event.to_failure(False, "closed", detail) for event in self._events]
            self._is_closed = True
            self._events.clear()
            self._count(failures)
            self._changed.notify_all()
        for failure in failures:
            self._reporter.report(failure)
        if self._rejected or self._dropped:
            logger.warning("The producer is closed, and not all events were accepted: %s", self.stats())

    def _has_room(self, body: bytes) -> bool:
        return not self._events or self._bytes + len(body) <= self._max_bytes

    def _count(self, failures: list[Failure]) -> None:
        rejected = sum(failure.is_rejected for failure in failures)
        self._rejected += rejected
        self._dropped += len(failures) - rejected

    def _start_thread(self) -> bool:
        if not self._is_started:
            try:
                threading.Thread(target=self._run, name="pipeline-producer", daemon=True).start()
            except RuntimeError:  # Python is exiting, or the process has too many threads.
                return False
            self._is_started = True
        return True

    def _run(self) -> None:
        while batch := self._wait_for_batch():
            try:
                result = self._sender.send(batch, self._rejected + self._dropped)
            except Exception as error:  # If the thread ended, the queue would fill up without a reported cause.
                result = BatchResult([event.to_failure(False, "client_error", repr(error)) for event in batch])
            self._apply(batch, result)

    def _wait_for_batch(self) -> list[QueuedEvent]:
        """Returns the first events without removing them, or none if the queue is closed."""
        with self._changed:
            self._changed.wait_for(lambda: self._is_closed or self._events)
            self._changed.wait_for(self._is_batch_due, _LINGER_S)
            batch: list[QueuedEvent] = []
            size = 0
            for event in islice(self._events, MAX_BATCH_EVENTS):
                size += len(event.body)
                if batch and size > self._sender.max_bytes:
                    break
                batch.append(event)
            return batch

    def _is_batch_due(self) -> bool:
        is_full = len(self._events) >= MAX_BATCH_EVENTS or self._bytes >= self._sender.max_bytes
        return is_full or self._is_closed or self._flush_before > self._finished_before

    def _apply(self, batch: list[QueuedEvent], result: BatchResult) -> None:
        # 1. Remove the finished events. If close() came first, it has reported the whole batch as dropped.
        with self._changed:
            if self._is_closed:
                return
            for _ in batch:
                self._bytes -= len(self._events.popleft().body)
            self._events.extendleft(reversed(result.retries))
            self._bytes += sum(len(event.body) for event in result.retries)
            self._accepted += len(batch) - len(result.retries) - len(result.failures)
            self._count(result.failures)
            self._last_error = result.retry_cause and f"Last error: {result.retry_cause}"
        # 2. Report the failures before flush() returns, because the process may exit right after it.
        for failure in result.failures:
            self._reporter.report(failure)
        if result.retries and result.retry_cause:
            self._reporter.warn("retry", f"Sending events failed, and will be retried. {result.retry_cause}")
        # 3. Wake the callers that wait for a flush or for room, and back off.
        with self._changed:
            self._finished_before = self._events[0].sequence if self._events else self._next
            self._changed.notify_all()
            self._changed.wait_for(lambda: self._is_closed, result.retry_delay)
