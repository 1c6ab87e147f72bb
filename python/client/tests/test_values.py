"""Missing values and narrow floats, as NumPy and pandas produce them."""

import json
from decimal import Decimal
from uuid import UUID

import numpy
import pandas
import pytest

from pipeline_client import Producer, Stats
from pipeline_client._json import encode

NAN = float("nan")
MISSING = [
    NAN,
    numpy.float32(NAN),
    Decimal("NaN"),
    Decimal("sNaN"),
    pandas.NA,
    pandas.NaT,
    numpy.datetime64("NaT", "ns"),
    numpy.timedelta64("NaT", "ns"),
    numpy.ma.masked,
]
# Each holds 0.9 and a missing value.
COLUMNS = {
    "list": [0.9, pandas.NA],
    "float16": numpy.array([0.9, NAN], "float16"),
    "float32": numpy.array([0.9, NAN], "float32"),
    "big-endian": numpy.array([0.9, NAN], ">f4"),
    "longdouble": numpy.array([0.9, NAN], "longdouble"),
    "scalars": (numpy.float32(0.9), numpy.float16(NAN)),
    "masked": numpy.ma.array([0.9, 1], "float32", mask=[False, True]),
    "record": numpy.array([(0.9, NAN)], "f4,f8")[0],
    "series": pandas.Series([0.9, None], dtype="float32"),
    "Float32": pandas.Series([0.9, None], dtype="Float32"),
    "Float64": pandas.Series([0.9, None], dtype="Float64"),
    "sparse": pandas.Series([0.9, NAN], dtype="Sparse[float32]"),
}


@pytest.mark.parametrize("value", MISSING, ids=repr)
def test_a_missing_value_is_null_at_any_depth(value):
    assert encode({"a": value, "b": [{"c": (1, value)}], "d": "NaN"}) == b'{"a":null,"b":[{"c":[1,null]}],"d":"NaN"}'


@pytest.mark.parametrize("kind", COLUMNS)
def test_a_column_keeps_its_decimals_and_its_missing_values(client, kind):
    assert encode(COLUMNS[kind]) == b"[0.9,null]"
    assert client.analyze("max", {"values": COLUMNS[kind]}, {"nan": "omit"})["result"]["value"] == 0.9


def test_a_column_of_times_can_have_missing_values():
    times = pandas.Series(pandas.to_datetime(["2026-01-15", None], utc=True))
    assert encode(times) == b'["2026-01-15T00:00:00+00:00",null]'


@pytest.mark.parametrize("size", [2, 4])
def test_a_narrow_float_is_written_as_a_decimal_that_reads_back_unchanged(size):
    limits = numpy.finfo(f"f{size}")
    values = numpy.random.default_rng(1).integers(0, 256**size, 5000, f"u{size}").view(f"f{size}")
    values = numpy.append(values[numpy.isfinite(values)], [limits.max, limits.min, limits.tiny])
    assert (numpy.array(json.loads(encode(values)), values.dtype) == values).all()


def test_a_float64_keeps_all_its_digits():
    assert encode([numpy.array([0.8999999761581421]), NAN]) == b"[[0.8999999761581421],null]"


def test_rows_with_empty_cells_are_stored_and_float32_meets_its_limit(client, name):
    frame = pandas.DataFrame({"ms": [100, None, 300], "error": [NAN, "timeout", NAN], "at": pandas.NaT})
    with Producer() as producer:
        for row, score in zip(frame.convert_dtypes().to_dict("records"), numpy.array([0.9, 0.9, 0.5], "float32")):
            producer.send("custom", {"name": name, "score": score, **row}, user_id="ada", project_id="p")

    [row] = client.series(name, value="data.ms", filter="data.score>=0.9", days=2, wait=120)
    assert (row["count"], row["missing"], row["sum"]) == (2, 1, 100)


def test_missing_optional_arguments_and_fields_are_absent(client, name):
    optional = dict(event_id=NAN, task_id=pandas.NA, session_id=NAN, tool=NAN, metadata=pandas.NA)
    annotation = {"type": "create", "annotationType": "box", "duration": 5000, "success": True, "idleMs": NAN}
    with Producer(tool="labeler") as producer:
        event_id = producer.send("custom", {"name": name}, user_id="ada", project_id="p", **optional)
        producer.send("annotation", annotation, user_id="ada", project_id="p")

    [row] = client.rows(name, days=2, wait=120)
    assert (row["task_id"], row["session_id"], row["tool"], UUID(event_id).version) == (None, None, "labeler", 4)
    assert producer.stats().accepted == 2


@pytest.mark.parametrize("argument", ["timestamp", "user_id", "project_id"])
def test_a_missing_timestamp_or_required_id_rejects_the_event_also_when_it_is_sent_again(name, argument):
    failures = []
    with Producer(on_failure=failures.append) as producer:
        for value in MISSING:
            producer.send("custom", {"name": name}, **{"user_id": "ada", "project_id": "p", argument: value})
        producer.flush()
        assert {(failure.reason, argument in failure.detail) for failure in failures} == {("missing_field", True)}
        for failure in list(failures):
            producer.send(**failure.event)

    assert producer.stats() == Stats(accepted=0, rejected=2 * len(MISSING), dropped=0, pending=0)


def test_infinity_in_an_analysis_raises_with_its_position(client):
    with pytest.raises(ValueError, match=r"input\.values\[1\]"):
        client.analyze("max", {"values": numpy.array([NAN, numpy.inf], "float32")})
