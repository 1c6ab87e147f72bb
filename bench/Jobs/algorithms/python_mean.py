"""The function that both Pipeline and Celery run."""

from collections.abc import Mapping, Sequence


def python_mean(data: Sequence[float], params: Mapping[str, str]) -> dict[str, float]:
    return {"mean": sum(data) / len(data)}
