"""An algorithm whose results are charted and raise alerts. See docs/analyze/schedules.md."""

from statistics import median


def sudden_drop(data: list[float], params: dict[str, float]) -> dict[str, object]:
    """Finds days far below the same weekday of earlier weeks."""
    share = params.get("share", 0.5)
    usual = [median(data[i % 7 : i : 7]) if i >= 7 else None for i in range(len(data))]
    drops = [i for i, value in enumerate(usual) if value and data[i] < share * value]
    return {"usual": usual, "anomalies": drops}
