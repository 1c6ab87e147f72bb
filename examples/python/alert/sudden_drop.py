"""An algorithm whose results are charted and raise alerts. See docs/analyze/schedules.md."""

from math import isnan
from statistics import median


def sudden_drop(data: list[float], params: dict[str, float]) -> dict[str, object]:
    """Finds days far below the same weekday of earlier weeks."""
    share = params.get("share", 0.5)
    earlier = [[v for v in data[i % 7 : i : 7] if not isnan(v)] for i in range(len(data))]
    usual = [median(values) if values else None for values in earlier]
    drops = [i for i, value in enumerate(usual) if value and data[i] < share * value]
    return {"usual": usual, "anomalies": drops}
