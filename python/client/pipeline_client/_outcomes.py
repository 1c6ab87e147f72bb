"""Describes and reports what happened to the events of a producer."""

from __future__ import annotations

import logging
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

logger = logging.getLogger("pipeline_client")

_LOG_INTERVAL_S = 10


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
    """Passes failures to the application's callback, or logs them if there is none."""

    def __init__(self, on_failure: Callable[[Failure], object] | None) -> None:
        self._on_failure = on_failure
        self._logged_at: dict[str, float] = {}

    def report(self, failure: Failure) -> None:
        if self._on_failure is not None:
            try:
                self._on_failure(failure)
                return
            except Exception as error:
                self.warn("on_failure", f"on_failure raised {error!r}.")
        outcome = "rejected" if failure.is_rejected else "dropped"
        message = f"Event {failure.event['event_id']} was {outcome} ({failure.reason}): {failure.detail}"
        self.warn(f"{outcome} {failure.reason}", message)

    def warn(self, kind: str, message: str) -> None:
        """Limits the warnings of each kind, so that an outage doesn't flood the log."""
        now = time.monotonic()
        if kind not in self._logged_at or now - self._logged_at[kind] >= _LOG_INTERVAL_S:
            self._logged_at[kind] = now
            logger.warning("%s (Similar warnings are suppressed for %d seconds.)", message, _LOG_INTERVAL_S)
