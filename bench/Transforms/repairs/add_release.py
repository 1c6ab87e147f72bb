"""Changes every event, for the benchmark ``repair``."""

from typing import Any


def transform(record: dict[str, Any]) -> dict[str, Any]:
    record["data"]["release"] = "2.1"
    return record
