"""The public API for sending events."""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Mapping
from datetime import datetime, timezone
from typing import Any
from uuid import UUID, uuid4

from . import _exit
from ._batches import BatchSender
from ._http import Transport
from ._json import encode, format_time, is_missing
from ._outcomes import Failure, Reporter, Stats
from ._queue import EventQueue, State

_MAX_EVENT_BYTES = 512 * 1024


class Producer:
    """Sends events from a background thread, in batches and with retries. Create one and share it between threads.

    Each event is accepted, rejected or dropped. A rejected or dropped event is lost unless on_failure takes it. When
    Python exits, the producer sends the pending events, and prints its losses to standard error. After a fork, the
    child has its own queue and counts, and the parent sends the events that were queued before.

    Args:
        url: Ingest's address. The default is the environment variable INGEST_URL.
        api_key: A key with the scope events. The default is the environment variable PIPELINE_API_KEY.
        tenant: The tenant to use, for a key that covers all tenants.
        tool: The name of your application, which is the default for its events.
        version: The version of your application.
        on_failure: Receives each rejected or dropped event, on any thread. If it raises, the event is lost.
        max_queue_bytes: The limit for the JSON of all pending events.
        queue_timeout: How many seconds send() waits for room in the queue before it drops the event.
        request_timeout: How many seconds to wait for a response before retrying.
        retry_timeout: How many seconds to retry a batch without progress before dropping it.
        close_timeout: How many seconds close() and the exit wait without progress before dropping pending events.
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
        queue_timeout: float = 600,
        request_timeout: float = 60,
        retry_timeout: float = 600,
        close_timeout: float = 20,
    ) -> None:
        transport = Transport(url, api_key, tenant)
        metadata = {name: value for name, value in (("tool", tool), ("version", version)) if value is not None}
        self._create_queue: Callable[[], EventQueue] = lambda: EventQueue(
            BatchSender(transport, metadata, request_timeout, retry_timeout),
            Reporter(on_failure),
            max_queue_bytes,
            close_timeout,
        )
        self._queues_by_process: dict[int, EventQueue] = {}
        self._queue_timeout = queue_timeout
        self._get_queue()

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

        Waits if the queue is full. Raises ValueError if the timestamp has no time zone. Other errors go to on_failure
        or close(), but raise PipelineError if neither can report them: after close(), and inside on_failure.
        """
        has_no_time = timestamp is not None and is_missing(timestamp)
        # As text, NaT stays invalid if the event is sent again. None would mean now.
        timestamp = datetime.now(timezone.utc) if timestamp is None else str(timestamp) if has_no_time else timestamp
        event: dict[str, Any] = {
            "event_id": str(uuid4() if is_missing(event_id) else event_id),
            "event_type": event_type,
            "timestamp": format_time(timestamp) if isinstance(timestamp, datetime) else timestamp,
            "user_id": user_id,
            "project_id": project_id,
            "data": data,
        }
        optional = {"task_id": task_id, "session_id": session_id, "tool": tool, "metadata": metadata}
        event.update((name, value) for name, value in optional.items() if value is not None)
        queue, failure = self._get_queue(), None
        try:
            if len(body := encode(event)) > _MAX_EVENT_BYTES:
                failure = Failure(event, True, "too_large", f"The event is larger than {_MAX_EVENT_BYTES} bytes.")
            elif has_no_time:
                failure = Failure(event, True, "missing_field", f"The timestamp is {timestamp}. Pass a time, or None.")
        except Exception as error:  # Converting the application's objects can raise anything.
            failure = Failure(event, True, "invalid_value", f"The event can't be written as JSON: {error}")
        if failure:
            queue.reporter.report(failure, queue.state is State.CLOSED)
        else:
            queue.put(body, self._queue_timeout)
        if _exit.is_finished() and not queue.reporter.is_running:
            _exit.finish()
        return str(event["event_id"])

    def stats(self) -> Stats:
        """Returns the counts since the producer was created."""
        return self._get_queue().stats()

    def flush(self, timeout: float | None = None) -> Stats:
        """Waits until all events that were queued before the call have an outcome, and never drops any.

        It stops waiting after the timeout, or without one, after 60 seconds without progress.
        """
        self._get_queue().flush(timeout)
        return self.stats()

    def close(self, timeout: float | None = None) -> Stats:
        """Sends the pending events, drops those that are left after the timeout, and waits for on_failure.

        Without a timeout, it waits until there was no progress for close_timeout seconds. Raises PipelineError with
        the code events_lost if events were rejected or dropped, and on_failure didn't take them.
        """
        queue = self._get_queue()
        queue.drain(State.CLOSED, timeout)
        if error := queue.reporter.take_losses():
            raise error
        return self.stats()

    def __enter__(self) -> Producer:
        return self

    def __exit__(self, error_type: object, error: BaseException | None, traceback: object) -> None:
        if error is None or isinstance(error, SystemExit) and not error.code:
            self.close()
        else:
            # Don't replace the application's exception.
            self._get_queue().drain(State.CLOSED)
            self._get_queue().reporter.print_losses()

    def _get_queue(self) -> EventQueue:
        # A forked child inherits the parent's queue without its thread, and possibly with its lock held.
        if (queue := self._queues_by_process.get(os.getpid())) is None:
            _exit.register_hooks()
            # setdefault is atomic, so threads that race here get the same queue.
            queue = self._queues_by_process.setdefault(os.getpid(), self._create_queue())
        if sys.is_finalizing():
            # The caller is a destructor, and Python has stopped the thread, possibly with the lock held.
            queue.reset_thread()
        return queue
