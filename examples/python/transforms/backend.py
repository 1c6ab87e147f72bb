"""Maps a back end's own JSON, as in backend.ndjson."""

from typing import Any


def transform(record: dict[str, Any]) -> dict[str, Any] | None:
    if record["kind"] != "box.drawn":
        return None
    return {
        "event_id": record["id"],
        "event_type": "annotation",
        "timestamp": record["at"],
        "user_id": record["actor"]["id"],
        "project_id": record["dataset"],
        "task_id": record["item"],
        "data": {"type": "create", "annotationType": "box", "duration": record["seconds"] * 1000, "success": True},
    }
