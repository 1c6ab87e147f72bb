"""Passes a batch of JSON records through a user's function ``transform``. python/README.md describes both formats."""

from __future__ import annotations

import datetime
import decimal
import inspect
import json
import time
import traceback
import uuid
from collections.abc import Callable
from dataclasses import dataclass
from types import ModuleType
from typing import Any, NoReturn

import numpy as np

# A call returns what it has by then, so that only a single slow record can exceed the call's deadline.
_SECONDS_MAX = 1.0
_MESSAGE_CHARACTERS = 500


@dataclass(frozen=True)
class Transform:
    function: Callable[..., Any]
    takes_meta: bool
    path: str


def transform_of(module: ModuleType) -> Transform | None:
    """The module's function ``transform``, if it takes a record, and perhaps its metadata."""
    function = getattr(module, "transform", None)
    if not inspect.isfunction(function) or hasattr(function, "__algorithm__"):
        return None
    for count in (2, 1):
        try:
            inspect.signature(function).bind(*[None] * count)
        except TypeError:
            continue
        return Transform(function, count == 2, str(module.__file__))
    return None


def run(transform: Transform, request: memoryview, progress: memoryview, characters_max: int) -> bytes:
    """Returns one line for each record that it got to. ``progress[0]`` counts the records that were started."""
    parts = str(request, "utf-8").split("\0")[:-1]
    function, takes_meta = transform.function, transform.takes_meta
    lines: list[str] = []
    now, characters = time.monotonic, 0
    deadline = now() + _SECONDS_MAX
    for number, text in enumerate(parts[::2] if takes_meta else parts, 1):
        progress[0] = number
        try:
            record, end = _scan(text, 0)
            if end != len(text):
                raise json.JSONDecodeError("Extra data", text, end)
        except (ValueError, StopIteration, RecursionError) as error:
            place = error.value if isinstance(error, StopIteration) else getattr(error, "pos", None)
            where = "" if place is None else f" at character {place + 1}"
            line = _failure("InvalidRecord", f"The record is not valid JSON{where}.", None)
        else:
            try:
                result = function(record, _scan(parts[2 * number - 1], 0)[0]) if takes_meta else function(record)
                line = "[" + "\t".join(map(_event, result)) if isinstance(result, (list, tuple)) else _event(result)
            except MemoryError:
                raise
            except Exception as error:  # noqa: BLE001 - whatever the function raises is the failure of one record
                line = _failure(type(error).__name__, str(error), line_of(error, transform.path))
        lines.append(line)
        characters += len(line)
        if characters > characters_max or now() > deadline:
            break
    # A lone surrogate becomes its JSON escape, which the host rejects.
    return "\n".join(lines).encode("utf-8", "backslashreplace")


def line_of(error: BaseException, path: str) -> int | None:
    """The innermost line of the file that the error passed."""
    lines = [line for frame, line in traceback.walk_tb(error.__traceback__) if frame.f_code.co_filename == path]
    return lines[-1] if lines else None


def _event(event: object) -> str:
    """Encodes at once, because the function may change the same dict again. The host expects the id first."""
    if isinstance(event, dict):
        return "".join(_encode({"event_id": None, **event}, 0))
    if event is None:
        return ""
    raise TypeError(f"an event must be a dict, not {type(event).__name__}")


def _failure(kind: str, message: str, line: int | None) -> str:
    text = message[:_MESSAGE_CHARACTERS].encode("utf-8", "replace").decode()
    return "!" + json.dumps({"type": kind, "message": text, "line": line})


def _plain(value: object) -> object:
    if isinstance(value, datetime.date):
        return value.isoformat()
    if isinstance(value, uuid.UUID):
        return str(value)
    if isinstance(value, decimal.Decimal):
        return float(value)
    if isinstance(value, (np.generic, np.ndarray)):
        return value.tolist()
    raise TypeError(f"an event cannot contain a value of type {type(value).__name__}")


def _reject_constant(name: str) -> NoReturn:
    raise ValueError(name)


# json.loads and json.dumps would set these up again for each record, which takes a third of their time.
_scan: Callable[[str, int], tuple[Any, int]] = vars(json.JSONDecoder(parse_constant=_reject_constant))["scan_once"]
_encode: Callable[[object, int], list[str]] = vars(json.encoder)["c_make_encoder"](
    None, _plain, vars(json.encoder)["encode_basestring"], None, ":", ",", False, False, False
)
