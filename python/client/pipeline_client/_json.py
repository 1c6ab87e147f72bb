"""Converts Python values to JSON, and the API's times to Python."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from datetime import date, datetime, timezone
from decimal import Decimal
from typing import Any
from uuid import UUID


def encode(value: object) -> bytes:
    """Raises TypeError or ValueError for what JSON can't hold, such as a set, NaN or a lone surrogate."""
    return json.dumps(value, default=_convert, allow_nan=False, ensure_ascii=False, separators=(",", ":")).encode()


def replace_nan(value: object) -> Any:
    """Returns a copy with None for NaN, which is how NumPy and pandas mark a missing value."""
    return json.loads(json.dumps(value, default=_convert), parse_constant=lambda c: None if c == "NaN" else float(c))


def format_time(value: date) -> str:
    if not isinstance(value, datetime):
        return value.isoformat()
    if value.utcoffset() is None:
        raise ValueError(
            f"The datetime {value} has no time zone. Use datetime.now(timezone.utc), or astimezone() for a local time."
        )
    return value.astimezone(timezone.utc).isoformat()


def parse_time(text: str) -> datetime:
    # Before Python 3.11, fromisoformat accepts neither Z nor a fraction with other than three or six digits.
    text = re.sub(r"\.(\d+)", lambda match: "." + match[1][:6].ljust(6, "0"), text)
    return datetime.fromisoformat(text.replace("Z", "+00:00")).astimezone(timezone.utc)


def _convert(value: Any) -> object:
    if isinstance(value, date):
        return format_time(value)
    if isinstance(value, UUID):
        return str(value)
    if isinstance(value, Decimal):
        return int(value) if value.is_finite() and value == value.to_integral_value() else float(value)
    if isinstance(value, Mapping):
        return dict(value)
    # tolist() would turn these into integers without a unit.
    if getattr(getattr(value, "dtype", None), "kind", None) in ("M", "m"):
        raise TypeError("datetime64 and timedelta64 aren't supported. Use a datetime with a time zone, or a number.")
    # NumPy's scalars and arrays, and pandas' series.
    if hasattr(value, "tolist"):
        return value.tolist()
    raise TypeError(f"A {type(value).__name__} can't be written as JSON. Convert it to a list, dict, str or number.")
