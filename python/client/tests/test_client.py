import pickle
from datetime import datetime, timedelta, timezone
from uuid import NAMESPACE_URL, uuid4, uuid5

import numpy
import pandas
import pytest
from faulty_proxy import edit_response, forward, lose_response, respond

from pipeline_client import Client, PipelineError, PipelineWarning, Producer

START = datetime.now(timezone.utc).replace(minute=0, second=0, microsecond=0) - timedelta(hours=2)
BACKLOG = {"is_complete": False, "incomplete_reasons": [{"code": "events_waiting", "detail": "Not stored yet."}]}


@pytest.fixture(scope="module")
def loads():
    """The name of 20 stored events, one every six seconds from START, with ms from 0 to 1,900."""
    name = f"load_{uuid4().hex}"
    with Producer() as producer:
        for i in range(20):
            data = {"name": name, "ms": i * 100, "sensor": ["front", "a&b +é"][i % 2], "browser": {"name": "firefox"}}
            timestamp = START + timedelta(seconds=6 * i)
            producer.send("custom", data, user_id=f"user-{i % 4}", project_id="p", timestamp=timestamp)
    assert Client().series(name, days=2, wait=120)[0]["count"] == 20
    return name


@pytest.fixture(scope="module")
def work():
    """A project with three boxes of ada in the hour of START, and one of bo in the next hour."""
    project = f"project_{uuid4().hex}"
    boxes = [("ada", 0, "car", 100), ("ada", 1, "car", 300), ("ada", 2, "car", 200), ("bo", 70, "bus", 900)]
    for i, (user, minute, label, duration) in enumerate(boxes):
        with Producer(tool=f"tool_{user}") as producer:
            data = {"type": "create", "annotationType": "box", "success": True, "label": label, "duration": duration}
            data.update({"corner": [i, 2], f"note_{user}": "typed"})
            timestamp = START + timedelta(minutes=minute)
            event_id = uuid5(NAMESPACE_URL, f"{project}/{duration}")
            producer.send("annotation", data, user_id=user, project_id=project, timestamp=timestamp, event_id=event_id)
    assert Client().series(type="annotation", project_id=project, days=2, wait=120)[0]["count"] == 4
    return project


def test_series_of_a_type_chooses_its_groups_by_a_statistic(client, work):
    query = dict(type="annotation", value="data.duration", group_by="data.label", groups=1, project_id=work)
    for top_by, expected in [(None, [("car", 300), (None, 900)]), ("max", [("bus", 900), (None, 300)])]:
        assert [(row["data.label"], row["max"]) for row in client.series(**query, top_by=top_by)] == expected


@pytest.mark.parametrize("order, durations", [(None, [900, 300, 200]), ("asc", [100, 200, 300])])
def test_rows_are_sorted_across_pages_and_have_their_ids_and_arrays(client, work, order, durations):
    with pytest.warns(PipelineWarning, match="texts_hidden"):
        rows = client.rows(type="annotation", project_id=work, sort="data.duration", order=order, limit=3, page_size=2)

    assert [row["data.duration"] for row in rows] == durations
    assert [row["event_id"] for row in rows] == [str(uuid5(NAMESPACE_URL, f"{work}/{ms}")) for ms in durations]
    assert [row["data.corner"] for row in rows if row["data.duration"] == 300] == [[1, 2]]


@pytest.mark.parametrize(
    "method, query",
    [(Client.series, {"group_by": ["data.note_ada", "data.note_bo"]}), (Client.rows, {"page_size": 1})],
)
def test_one_warning_names_the_hidden_fields_and_none_calls_them_missing(client, work, method, query):
    with pytest.warns(PipelineWarning, match="ops/event-texts.*data.note_ada, data.note_bo") as caught:
        assert "typed" not in str(method(client, type="annotation", project_id=work, **query))
    assert [(warning.message.code, warning.filename) for warning in caught] == [("texts_hidden", __file__)]


def test_a_query_needs_a_name_or_a_type(client):
    with pytest.raises(PipelineError) as caught:
        client.series(days=2)
    assert (caught.value.code, caught.value.parameter) == ("invalid_parameter", "name")


def test_metrics_returns_a_flat_row_for_each_user_project_and_bucket(client, work):
    window = dict(project_id=work, from_=START, to=START + timedelta(hours=2))
    frame = pandas.DataFrame(client.metrics(bucket="hour", **window)).sort_values("user_id")

    assert frame[["user_id", "project_id", "start", "total_annotations"]].values.tolist() == [
        ["ada", work, START, 3],
        ["bo", work, START + timedelta(hours=1), 1],
    ]
    assert client.metrics(columns=["user_id", "total_annotations"], tool="tool_bo", **window) == [
        {"user_id": "bo", "total_annotations": 1}
    ]
    assert client.metrics(user_id="nobody", **window) == []


def test_metrics_retries_and_raises_for_a_wrong_column_or_a_response_without_rows(proxy, work):
    proxy.faults = [respond(503)]
    assert len(Client(proxy.url).metrics(project_id=work, days=2)) == 2
    with pytest.raises(PipelineError, match="total_annotations"):
        Client(proxy.url).metrics(columns="total_annotation")
    proxy.default = respond(200)
    with pytest.raises(PipelineError, match="unexpected_response"):
        Client(proxy.url).metrics()


def test_series_returns_flat_rows_with_a_column_for_each_group_key(client, loads):
    rows = client.series(
        loads,
        value="data.ms",
        group_by=["data.sensor", "data.browser.name"],
        filter=["data.ms>=200", "data.sensor!=front"],
        distinct="user_id",
        share="data.ms<500",
        bucket="minute",
        from_=START,
        to=START + timedelta(minutes=2),
    )

    frame = pandas.DataFrame(rows).sort_values("start")
    assert list(frame["start"].dt.minute) == [0, 1]
    assert frame[["data.sensor", "data.browser.name", "count", "max", "distinct_count", "share"]].values.tolist() == [
        ["a&b +é", "firefox", 4, 900, 2, 0.25],
        ["a&b +é", "firefox", 5, 1900, 2, 0],
    ]


def test_a_key_for_all_tenants_sends_to_and_reads_the_chosen_one(client, name):
    with Producer(tenant="队 a") as producer:
        producer.send("custom", {"name": name}, user_id="ada", project_id="p")

    assert len(Client(tenant="队 a").rows(name, wait=120)) == 1
    assert client.rows(name, wait=120) == []


def test_rows_follows_the_pages_and_retries_a_failed_one(proxy, loads):
    proxy.faults = [forward, respond(503)]
    rows = Client(proxy.url).rows(loads, filter="data.ms>=1000", days=2, page_size=3)

    assert [row["data.ms"] for row in rows] == list(range(1900, 900, -100))
    assert (rows[0]["timestamp"], rows[0]["data.browser.name"]) == (START + timedelta(seconds=114), "firefox")
    assert len(proxy.requests) >= 5
    assert not any("days=" in request.path for request in proxy.requests[1:])


@pytest.mark.parametrize("window", [{}, {"from_": START.date()}, {"days": 2, "tz": "Asia/Kathmandu"}])
def test_rows_stops_at_the_limit(client, loads, window):
    rows = client.rows(loads, limit=4, page_size=3, **window)
    assert [row["data.ms"] for row in rows] == [1900, 1800, 1700, 1600]


@pytest.mark.parametrize("method", [Client.series, Client.rows])
def test_a_field_that_no_event_has_causes_a_warning_at_the_callers_line(client, loads, method):
    with pytest.warns(PipelineWarning, match="data.typo") as caught:
        assert method(client, loads, filter="data.typo=1", days=2) == []
    assert [(warning.message.code, warning.filename) for warning in caught] == [("missing_fields", __file__)]


def test_incomplete_pages_cause_one_warning(proxy, loads):
    proxy.default = edit_response(**BACKLOG)
    with pytest.warns(PipelineWarning) as caught:
        assert len(Client(proxy.url).rows(loads, days=2, page_size=10)) == 20
    assert [warning.message.code for warning in caught] == ["events_waiting"]


def test_wait_repeats_the_query_until_the_events_are_stored(proxy, loads):
    proxy.faults = [edit_response(rows=[], **BACKLOG)]
    assert Client(proxy.url).series(loads, days=2, wait=120)[0]["count"] == 20


def test_an_api_error_has_the_problem_details(client):
    with pytest.raises(PipelineError) as caught:
        client.series("x", days=2, bucket="fortnight")
    error = pickle.loads(pickle.dumps(caught.value))
    assert (error.status, error.code, error.parameter) == (400, "invalid_parameter", "bucket")
    assert error.detail in str(error)


def test_a_redirect_is_an_error_and_is_not_followed(proxy):
    proxy.default = respond(302, {"Location": f"{proxy.url}/login"})
    with pytest.raises(PipelineError) as caught:
        Client(proxy.url).series("x")
    assert (caught.value.status, caught.value.code, len(proxy.requests)) == (302, "unexpected_response", 1)


def test_a_request_without_a_response_fails_after_three_retries(proxy):
    proxy.default = lambda request: None
    with pytest.raises(PipelineError) as caught:
        Client(proxy.url).series("x")
    assert (caught.value.status, caught.value.code, len(proxy.requests)) == (None, "no_response", 4)


def test_analyze_takes_numpy_and_pandas_values_and_treats_nan_as_missing(client):
    for values in (numpy.array([3, numpy.nan, 1, 2]), pandas.Series([3, None, 1, 2])):
        assert client.analyze("median", {"values": values}, {"nan": "omit"})["result"]["value"] == 2


def test_the_warnings_of_analyses_and_jobs_are_passed_on(client, loads):
    # The window starts after the last event, so no event in it has the field.
    window = {"from": (START + timedelta(hours=1)).isoformat(), "to": (START + timedelta(hours=2)).isoformat()}
    counts = {"events": {"name": loads, "filter": "data.ms>=0", "bucket": "hour", **window}}
    with pytest.warns(PipelineWarning) as caught:
        responses = [client.analyze("max", counts), client.wait_for_job(client.submit_job("max", counts))]

    assert [response["result"]["value"] for response in responses] == [0, 0]
    assert [warning.message.code for warning in caught] == [r["metadata"]["warnings"][0]["code"] for r in responses]


def test_a_mistyped_filter_raises_with_the_right_spelling(client, loads):
    with pytest.raises(PipelineError, match="data.sensor!=null"):
        client.series(loads, filter=f"data.sensor!={None}", days=2)
    with pytest.raises(PipelineError, match="data.ms>=1000"):
        client.wait_for_job(client.submit_job("max", {"events": {"name": loads, "filter": "data.ms=>1000", "days": 1}}))


def test_a_job_survives_lost_responses_and_is_submitted_once(proxy):
    proxy.faults = [lose_response, forward, lose_response]
    client = Client(proxy.url)
    job_id = client.submit_job("median", {"values": [3, 1, 2]})

    assert client.wait_for_job(job_id)["result"]["value"] == 2
    assert proxy.requests[0].body == proxy.requests[1].body and job_id.encode() in proxy.requests[0].body


def test_an_abandoned_job_raises_its_error(client):
    job_id = client.submit_job("no_such_algorithm", {"values": [1]}, job_id=f"a/b ?{uuid4()}")
    with pytest.raises(PipelineError) as caught:
        client.wait_for_job(job_id)
    assert caught.value.code == "unknown_algorithm"


def test_waiting_for_a_job_ends_at_the_deadline_or_if_there_is_no_such_job(proxy, client):
    job_id = client.submit_job("median", {"values": [1]})
    proxy.default = edit_response(status="running")
    with pytest.raises(PipelineError, match="wait_timeout"):
        Client(proxy.url).wait_for_job(job_id, timeout=0.1)
    with pytest.raises(PipelineError, match="no_such_task"):
        client.wait_for_job("unknown", timeout=0)
