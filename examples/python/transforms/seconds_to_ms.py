"""Repairs the frame loads that a sender has reported in seconds instead of milliseconds."""

from typing import Any


def transform(record: dict[str, Any]) -> dict[str, Any]:
    data = record["data"]
    if record["event_type"] == "custom" and data["name"] == "frame_loaded":
        data["ms"] *= 1000
    return record
