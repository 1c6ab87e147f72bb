"""Sends one batch, and decides for each event whether it is accepted, retried or given up."""

from __future__ import annotations

import json
import time
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import NamedTuple
from uuid import uuid4

from ._http import Response, Transport
from ._json import encode
from ._outcomes import Failure

MAX_BATCH_EVENTS = 1000
# Below Ingest's default limit of 4 MiB, and below nginx's default of 1 MiB.
MAX_BATCH_BYTES = 1_000_000


class QueuedEvent(NamedTuple):
    sequence: int
    body: bytes

    def to_failure(self, is_rejected: bool, reason: str, detail: str) -> Failure:
        return Failure(json.loads(self.body), is_rejected, reason, detail)


@dataclass
class BatchResult:
    """The events that are in neither list were accepted."""

    failures: list[Failure] = field(default_factory=list)
    retries: list[QueuedEvent] = field(default_factory=list)
    retry_delay: float = 0
    retry_cause: str = ""


class BatchSender:
    """Only the worker thread of one queue uses an instance."""

    def __init__(self, transport: Transport, metadata: dict[str, str], timeout: float, retry_timeout: float) -> None:
        self._transport, self._metadata = transport, metadata
        self._timeout, self._retry_timeout = timeout, retry_timeout
        self.max_bytes = MAX_BATCH_BYTES
        self._batch_id, self._drops_in_batch = "", 0
        # The failures that Ingest has counted: those that it rejected, and the drops that batches have reported.
        self._failures_known_to_ingest = 0
        self._retry_count, self._retry_deadline = 0, 0.0

    def fill_batch(self, events: Iterable[QueuedEvent]) -> list[QueuedEvent]:
        batch: list[QueuedEvent] = []
        size = 0
        for event in events:
            size += len(event.body)
            if len(batch) == MAX_BATCH_EVENTS or batch and size > self.max_bytes:
                break
            batch.append(event)
        return batch

    def send(self, batch: list[QueuedEvent], total_failures: int, timeout: float) -> BatchResult:
        """total_failures counts all rejected and dropped events so far, for Ingest's data quality statistics."""
        if self._retry_count == 0:
            self._retry_deadline = time.monotonic() + self._retry_timeout
        response = self._post(batch, total_failures, min(timeout, self._timeout))
        if response.body.get("total_count") == len(batch):
            result = self._read_verdicts(batch, response)
            # The limit that caused a 413 may be gone.
            self.max_bytes = min(self.max_bytes * 3 // 2, MAX_BATCH_BYTES)
        elif response.status == 413 and len(batch) > 1:
            # Ingest or a proxy has a lower size limit.
            self.max_bytes = sum(len(event.body) for event in batch) // 2
            return BatchResult(retries=batch)
        elif response.is_transient:
            result = BatchResult(retries=batch, retry_cause=str(response.to_error()))
        else:
            # This includes a 200 from a proxy's login page, which acknowledges nothing.
            error, is_too_large = response.to_error(), response.status == 413
            reason = "too_large" if is_too_large else error.code
            detail = f"HTTP {error.status}: {error.detail}"
            result = BatchResult([event.to_failure(is_too_large, reason, detail) for event in batch])
        self._schedule_retry(result, response, has_progress=len(result.retries) < len(batch))
        return result

    def _post(self, batch: list[QueuedEvent], total_failures: int, timeout: float) -> Response:
        # Ingest counts the drops once per batch id, so the id and the count stay together until it has confirmed them.
        if self._drops_in_batch == 0:
            self._batch_id = str(uuid4())
            self._drops_in_batch = min(total_failures - self._failures_known_to_ingest, 10**9)
        head = encode({"batch_id": self._batch_id, "metadata": dict(self._metadata, dropped=self._drops_in_batch)})
        body = head[:-1] + b',"events":[' + b",".join(event.body for event in batch) + b"]}"
        return self._transport.request("events/batch", body, timeout)

    def _read_verdicts(self, batch: list[QueuedEvent], response: Response) -> BatchResult:
        result = BatchResult()
        for verdict in response.body["results"]:
            event = batch[verdict["index"]]
            if verdict["verdict"] == "rejected":
                result.failures.append(event.to_failure(True, verdict["reason"], verdict["detail"]))
            else:
                result.retries.append(event)
                result.retry_cause = f"{verdict['reason']}: {verdict['detail']}"
        self._failures_known_to_ingest += len(result.failures)
        if not result.retries:
            self._failures_known_to_ingest += self._drops_in_batch
            self._drops_in_batch = 0
        return result

    def _schedule_retry(self, result: BatchResult, response: Response, has_progress: bool) -> None:
        if has_progress:
            self._retry_count = 0
        elif time.monotonic() >= self._retry_deadline:
            result.failures += [
                event.to_failure(False, "retry_timeout", result.retry_cause) for event in result.retries
            ]
            result.retries, self._retry_count = [], 0
        if result.retries:
            result.retry_delay = min(response.retry_delay(self._retry_count), self._retry_timeout)
            self._retry_count += 0 if has_progress else 1
