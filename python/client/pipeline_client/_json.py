"""Converts Python values to JSON, and the API's times to Python."""

from __future__ import annotations

import json
import math
import re
import struct
from collections.abc import Mapping
from datetime import date, datetime, timezone
from decimal import Decimal
from functools import lru_cache
from typing import Any
from uuid import UUID


def encode(value: object) -> bytes:
    """Writes missing values as null. A TypeError or ValueError names the field that JSON can't hold."""
    try:
        return _encoder.encode(value).encode()
    except (TypeError, ValueError):
        # The encoder has no hook for NaN, and its errors name no field.
        return _encoder.encode(_to_plain(value, "")).encode()


def is_missing(value: object) -> bool:
    """True for None, NaN, NaT, pandas.NA and masked values."""
    try:
        return value is None or not isinstance(value, (str, UUID)) and _to_plain(value, "") is None
    except (TypeError, ValueError):
        return False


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


def _to_plain(value: Any, field: str) -> object:
    try:
        while not (value is None or isinstance(value, (str, int, float, dict, list, tuple))):
            value = _convert(value)
        if isinstance(value, str):
            value.encode()  # Fails for a lone surrogate.
        elif isinstance(value, float) and not math.isfinite(value):
            if math.isnan(value):
                return None
            raise ValueError("JSON has no infinity. Use a finite number, or None for a missing value.")
    except (TypeError, ValueError) as error:
        raise (TypeError if isinstance(error, TypeError) else ValueError)(f"{field[1:]}: {error}") from None
    if isinstance(value, dict):
        return {key: _to_plain(item, f"{field}.{key}") for key, item in value.items()}
    if isinstance(value, (list, tuple)):
        return [_to_plain(item, f"{field}[{index}]") for index, item in enumerate(value)]
    return value


def _convert(value: Any) -> object:
    if type(value).__name__ in ("NAType", "NaTType"):
        return None
    if isinstance(value, date):
        return format_time(value)
    if isinstance(value, UUID):
        return str(value)
    if isinstance(value, Decimal):
        if value.is_nan():
            return None
        return int(value) if value.is_finite() and value == value.to_integral_value() else float(value)
    if isinstance(value, Mapping):
        return dict(value)
    # The arrays and scalars of NumPy and similar libraries, and pandas' series.
    if hasattr(value, "tolist"):
        dtype = getattr(value, "dtype", None)
        if (kind := getattr(dtype, "kind", None)) in ("M", "m", "V") and (value.ndim or getattr(dtype, "names", None)):
            return list(value)
        plain = value.tolist()
        # tolist() turns these into integers without a unit.
        if kind in ("M", "m") and plain is not None:
            raise TypeError(
                "datetime64 and timedelta64 aren't supported. Use a datetime with a time zone, or a number."
            )
        if type(plain) is not type(value):
            categories = getattr(dtype, "categories", None)
            code = _get_narrow_float_code(dtype if categories is None else categories.dtype)
            return _shorten(plain, code) if code else plain
        if kind == "f":  # numpy.longdouble
            return float(value)
    raise TypeError(f"A {type(value).__name__} can't be written as JSON. Convert it to a list, dict, str or number.")


@lru_cache(maxsize=64)
def _get_narrow_float_code(dtype: object) -> str | None:
    """Returns struct's format for float16 and float32. PyArrow calls them halffloat and float."""
    name = str(getattr(dtype, "name", dtype)).lower()
    return "<e" if re.search(r"\b(float16|halffloat)\b", name) else "<f" if re.search(r"\bfloat(32)?\b", name) else None


def _shorten(value: object, code: str) -> object:
    """tolist() widens a float32 of 0.9 to 0.8999999761581421. Returns the shortest decimal for the same float32."""
    if isinstance(value, list):
        return [_shorten(item, code) for item in value]
    if isinstance(value, float):
        for digits in range(3 if code == "<e" else 6, 10):
            if struct.pack(code, short := float(f"{value:.{digits}g}")) == struct.pack(code, value):
                return short
    return value


_encoder = json.JSONEncoder(default=_convert, allow_nan=False, ensure_ascii=False, separators=(",", ":"))
