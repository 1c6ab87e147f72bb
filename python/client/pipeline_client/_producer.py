"""The public API for sending events."""

from __future__ import annotations

import atexit
import multiprocessing.util
import os
from collections.abc import Callable, Mapping
from datetime import datetime, timezone
from typing import Any
from uuid import UUID, uuid4

from ._batches import BatchSender
from ._http import Transport
from ._json import encode, format_time
from ._outcomes import Failure, Reporter, Stats
from ._queue import EventQueue

_MAX_EVENT_BYTES = 512 * 1024


class Producer:
    """Sends events from a background thread, in batches and with retries. Create one and share it between threads.

    Each event is accepted, rejected or dropped. The producer closes when Python exits. After a fork, the child has its
    own queue and counts, and the parent sends the events that were queued before.

    Args:
        url: Ingest's address. The default is the environment variable INGEST_URL.
        api_key: A key with the scope events. The default is the environment variable PIPELINE_API_KEY.
        tenant: The tenant to use, for a key that covers all tenants.
        tool: The name of your application, which is the default for its events.
        version: The version of your application.
        on_failure: Receives each rejected or dropped event, on any thread. The default logs a warning.
        max_queue_bytes: The limit for the JSON of all pending events.
        queue_timeout: How many seconds send() waits for room in the queue before it drops the event.
        request_timeout: How many seconds to wait for a response before retrying.
        retry_timeout: How many seconds to retry a batch without progress before dropping it.
        close_timeout: How many seconds close() waits for pending events, also when Python exits.
    """

    def __init__(
        self,
        url: str | None = None,
        api_key: str | None = None,
        *,
        tenant: str | None = None,
        tool: str | None = None,
        version: str | None = None,
        on_failure: Callable[[Failure], object] | None = None,
        max_queue_bytes: int = 32 * 1024 * 1024,
        queue_timeout: float = 0,
        request_timeout: float = 60,
        retry_timeout: float = 600,
        close_timeout: float = 10,
    ) -> None:
        transport = Transport(url, api_key, tenant)
        metadata = {name: value for name, value in (("tool", tool), ("version", version)) if value is not None}
        self._create_queue: Callable[[], EventQueue] = lambda: EventQueue(
            BatchSender(transport, metadata, request_timeout, retry_timeout), Reporter(on_failure), max_queue_bytes
        )
        self._queues_by_process: dict[int, EventQueue] = {}
        self._finalizer_process_id: int | None = None
        self._queue_timeout, self._close_timeout = queue_timeout, close_timeout
        atexit.register(self.close)

    def send(
        self,
        event_type: str,
        data: Mapping[str, Any],
        *,
        user_id: str | int,
        project_id: str | int,
        timestamp: datetime | str | None = None,
        event_id: UUID | str | None = None,
        task_id: str | int | None = None,
        session_id: str | int | None = None,
        tool: str | None = None,
        metadata: Mapping[str, Any] | None = None,
    ) -> str:
        """Queues a copy of an event, and returns its id. The timestamp defaults to now, and the id to a new UUID.

        Raises ValueError if the timestamp has no time zone. All other errors go to on_failure.
        """
        timestamp = datetime.now(timezone.utc) if timestamp is None else timestamp
        event: dict[str, Any] = {
            "event_id": str(uuid4() if event_id is None else event_id),
            "event_type": event_type,
            "timestamp": format_time(timestamp) if isinstance(timestamp, datetime) else timestamp,
            "user_id": user_id,
            "project_id": project_id,
            "data": data,
        }
        optional = {"task_id": task_id, "session_id": session_id, "tool": tool, "metadata": metadata}
        event.update((name, value) for name, value in optional.items() if value is not None)
        queue = self._get_queue()
        try:
            body = encode(event)
        except Exception as error:  # Converting the application's objects can raise anything.
            queue.fail(Failure(event, True, "invalid_value", f"The event can't be written as JSON: {error}"))
        else:
            if len(body) > _MAX_EVENT_BYTES:
                queue.fail(Failure(event, True, "too_large", f"The event is larger than {_MAX_EVENT_BYTES} bytes."))
            else:
                queue.put(body, self._queue_timeout)
        return str(event["event_id"])

    def stats(self) -> Stats:
        """Returns the counts since the producer was created."""
        return self._get_queue().stats()

    def flush(self, timeout: float = 60) -> Stats:
        """Waits until all events that were queued before the call have an outcome. A timeout doesn't drop them."""
        self._get_queue().flush(timeout)
        return self.stats()

    def close(self, timeout: float | None = None) -> Stats:
        """Flushes, drops the events that are still pending after the timeout, and stops the thread."""
        self._get_queue().close(self._close_timeout if timeout is None else timeout)
        atexit.unregister(self.close)
        return self.stats()

    def __enter__(self) -> Producer:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def _get_queue(self) -> EventQueue:
        # A forked child inherits the parent's queue without its thread, and possibly with its lock held.
        process_id = os.getpid()
        if process_id not in self._queues_by_process:
            # setdefault is atomic, so threads that race here get the same queue.
            self._queues_by_process.setdefault(process_id, self._create_queue())
            # The parent may have closed the producer, and so removed its handler.
            atexit.register(self.close)
        if self._finalizer_process_id != process_id and multiprocessing.parent_process() is not None:
            # The children of multiprocessing run its finalizers when they exit, but not atexit handlers.
            self._finalizer_process_id = process_id
            multiprocessing.util.Finalize(None, self.close, exitpriority=0)
        return self._queues_by_process[process_id]
