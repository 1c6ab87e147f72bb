import json
import logging
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from uuid import UUID

import numpy
import pytest
from faulty_proxy import forward, hold_until, lose_response, respond

from pipeline_client import PipelineError, Producer, Stats
from pipeline_client._http import Transport


def send(producer, name, numbers, **data):
    return [producer.send("custom", {"name": name, "n": n, **data}, user_id="ada", project_id="p") for n in numbers]


def outcomes(failures):
    return [(failure.event["data"].get("n"), failure.is_rejected, failure.reason) for failure in failures]


def test_events_from_several_threads_are_sent_in_batches_and_stored_once(proxy, name, stored):
    with Producer(proxy.url) as producer, ThreadPoolExecutor(4) as threads:
        list(threads.map(lambda first: send(producer, name, range(first, 2400, 4)), range(4)))

    assert producer.stats() == Stats(accepted=2400, rejected=0, dropped=0, pending=0)
    assert 1 < max(len(batch["events"]) for batch in proxy.batches) <= 1000
    assert stored() == list(range(2400))


def test_an_event_is_sent_without_a_flush(proxy, name):
    arrived = threading.Event()
    proxy.faults = [lambda request: (forward(request), arrived.set())]
    with Producer(proxy.url) as producer:
        send(producer, name, [1])
        assert arrived.wait(120)


def test_common_python_and_numpy_values_are_converted(client, name):
    noon = datetime(2026, 1, 15, 12, tzinfo=timezone(timedelta(hours=8)))
    values = {
        "time": (noon, "2026-01-15T04:00:00+00:00"),
        "day": (date(2026, 1, 15), "2026-01-15"),
        "id": (UUID(int=1), "00000000-0000-0000-0000-000000000001"),
        "price": (Decimal("1.25"), 1.25),
        "count": (numpy.int64(7), 7),
        "ratio": (numpy.float32(0.5), 0.5),
        "flag": (numpy.bool_(True), True),
        "text": ("街道 🚗", "街道 🚗"),
    }
    data = {"name": name, "box": numpy.eye(2), **{key: sent for key, (sent, _) in values.items()}}
    timestamp = datetime.now(noon.tzinfo).replace(microsecond=120000) - timedelta(hours=1)
    with Producer(tool="labeler", version="1.4") as producer:
        producer.send("custom", data, user_id=7, project_id="p", timestamp=timestamp, task_id="t", session_id="s")

    [row] = client.rows(name, days=2, wait=120)
    assert {key: row[f"data.{key}"] for key in values} == {key: read for key, (_, read) in values.items()}
    assert [row[key] for key in ("user_id", "task_id", "session_id")] == ["7", "t", "s"]
    assert [row[key] for key in ("timestamp", "tool", "version")] == [timestamp, "labeler", "1.4"]


@pytest.mark.parametrize(
    "value",
    [float("inf"), Decimal("Infinity"), {1}, "\ud800", datetime(2026, 1, 1), numpy.datetime64(1, "ns"), object()],
    ids=lambda value: type(value).__name__,
)
def test_a_value_that_json_cannot_hold_rejects_only_its_event_and_names_the_field(name, value):
    failures = []
    with Producer(on_failure=failures.append) as producer:
        send(producer, name, [1], value=value)
        send(producer, name, [2])

    assert outcomes(failures) == [(1, True, "invalid_value")]
    assert "data.value" in failures[0].detail
    assert producer.stats() == Stats(accepted=1, rejected=1, dropped=0, pending=0)


def test_a_timestamp_without_a_time_zone_raises():
    with Producer() as producer, pytest.raises(ValueError, match="time zone"):
        producer.send("custom", {"name": "x"}, user_id="ada", project_id="p", timestamp=datetime.now())


def test_invalid_events_are_reported_with_the_reason_from_ingest(name, stored):
    failures = []
    annotation = {"type": "create", "annotationType": "box", "duration": 5000, "success": True}
    with Producer(on_failure=failures.append) as producer:
        send(producer, name, [1])
        producer.send("annotation", {"n": 2}, user_id="ada", project_id="p")
        producer.send("annotation", annotation, user_id="ada", project_id="p")
        assert producer.flush() == Stats(accepted=2, rejected=1, dropped=0, pending=0)
        # A batch without a valid event gets the status 422.
        producer.send("annotation", {"n": 3}, user_id="ada", project_id="p")

    assert outcomes(failures) == [(2, True, "missing_field"), (3, True, "missing_field")]
    assert stored() == [1]


def test_retries_after_errors_and_a_lost_response_store_each_event_once(proxy, name, stored):
    proxy.faults = [lose_response, respond(503)]
    with Producer(proxy.url) as producer:
        send(producer, name, range(5))
        assert producer.flush() == Stats(accepted=5, rejected=0, dropped=0, pending=0)

    assert len({request.headers["X-Sent-At"] for request in proxy.requests}) == len(proxy.requests) >= 3
    assert stored() == list(range(5))


def test_only_the_events_with_the_verdict_retry_are_resent(proxy, name, stored):
    def hold_back_last(request):
        batch = json.loads(request.body)
        last = len(batch["events"]) - 1
        request.call_ingest(json.dumps({**batch, "events": batch["events"][:last]}))
        verdict = {"index": last, "verdict": "retry", "reason": "rate_limited", "detail": ""}
        request.reply(200, {"total_count": last + 1, "results": [verdict]})

    proxy.faults = [hold_back_last]
    with Producer(proxy.url) as producer:
        send(producer, name, range(3))
        assert producer.flush().accepted == 3

    assert sum(len(batch["events"]) for batch in proxy.batches) == 4
    assert stored() == [0, 1, 2]


@pytest.mark.parametrize("header", ["3600", "Fri, 01 Jan 2100 00:00:00 GMT"])
def test_the_retry_delay_includes_retry_after(proxy, header):
    proxy.faults = [respond(429, {"Retry-After": header})]
    response = Transport(proxy.url, None).request("events/batch", b"{}", 120)
    assert response.is_transient and response.retry_delay(0) > 3600


def test_a_size_limit_splits_batches_and_rejects_only_events_that_exceed_it(proxy, name, stored):
    failures = []
    proxy.max_body_bytes = 100_000
    with Producer(proxy.url, on_failure=failures.append) as producer:
        send(producer, name, [-1], text="x" * 600_000)
        send(producer, name, range(20), text="x" * 20_000)
        send(producer, name, [-2], text="x" * 500_000)
        producer.flush()

    assert outcomes(failures) == [(-1, True, "too_large"), (-2, True, "too_large")]
    assert stored() == list(range(20))


def test_a_413_is_read_although_the_upload_was_cut_off(proxy):
    proxy.max_body_bytes = 1000
    assert Transport(proxy.url, None).request("events/batch", b" " * 30_000_000, 120).status == 413


def test_without_a_queue_timeout_a_full_queue_drops_new_events_and_reports_their_number_to_ingest_once(
    proxy, name, stored
):
    failures, release = [], threading.Event()
    proxy.faults = [hold_until(release)]
    with Producer(proxy.url, on_failure=failures.append, max_queue_bytes=1, queue_timeout=0) as producer:
        send(producer, name, range(3))
        assert producer.flush(0) == Stats(accepted=0, rejected=0, dropped=2, pending=1)
        release.set()
        producer.flush()
        proxy.faults = [lose_response]
        for failure in failures:
            producer.send(**failure.event)
            producer.flush()

    assert outcomes(failures) == [(1, False, "queue_full"), (2, False, "queue_full")]
    assert sum(dict((b["batch_id"], b["metadata"]["dropped"]) for b in proxy.batches).values()) == 2
    assert stored() == [0, 1, 2]


def test_send_waits_for_room(name, stored):
    with Producer(max_queue_bytes=1) as producer:
        send(producer, name, range(3))
    assert stored() == [0, 1, 2]


def test_a_wrong_key_drops_events_without_retrying_and_logs_a_warning(proxy, name, caplog):
    with pytest.raises(PipelineError, match="1 wrong_key"), Producer(proxy.url, "not-a-key") as producer:
        [event_id] = send(producer, name, [1])

    assert producer.stats() == Stats(accepted=0, rejected=0, dropped=1, pending=0)
    assert len(proxy.requests) == 1
    assert event_id in caplog.text and "wrong_key" in caplog.text and "not-a-key" not in caplog.text


@pytest.mark.parametrize("status", [200, 302, 307])
def test_a_login_page_acknowledges_nothing_and_a_redirect_is_not_followed(proxy, name, status):
    failures = []
    proxy.default = respond(status, {"Location": f"{proxy.url}/login"})
    with Producer(proxy.url, on_failure=failures.append) as producer:
        send(producer, name, [1])

    assert outcomes(failures) == [(1, False, "unexpected_response")]
    assert [request.path for request in proxy.requests] == ["/api/v1/events/batch"]


def test_a_batch_is_dropped_after_the_retry_timeout_and_later_events_are_sent(proxy, name, stored):
    failures = []
    proxy.default = respond(502)
    with Producer(proxy.url, on_failure=failures.append, retry_timeout=0.1) as producer:
        send(producer, name, [1])
        producer.flush()
        proxy.default = forward
        send(producer, name, [2])

    assert outcomes(failures) == [(1, False, "retry_timeout")]
    assert stored() == [2]


def test_close_reports_events_in_flight_and_later_events_as_dropped(proxy, name):
    failures, arrived, release = [], threading.Event(), threading.Event()
    proxy.default = lambda request: (arrived.set(), release.wait(120))
    producer = Producer(proxy.url, on_failure=failures.append)
    send(producer, name, [1])
    assert arrived.wait(120)
    producer.close(timeout=0)
    release.set()
    send(producer, name, [2])

    assert outcomes(failures) == [(1, False, "closed"), (2, False, "closed")]
    assert producer.close() == Stats(accepted=0, rejected=0, dropped=2, pending=0)


async def never_awaited(failure):
    pass


@pytest.mark.filterwarnings("ignore:coroutine")
@pytest.mark.parametrize(
    "on_failure, error",
    [(lambda failure: 1 / 0, "ZeroDivisionError"), (sys.exit, "SystemExit"), (never_awaited, "TypeError")],
)
def test_the_thread_survives_a_malformed_response_and_a_failing_callback(
    proxy, name, stored, caplog, on_failure, error
):
    proxy.faults = [lambda request: request.reply(200, {"total_count": 1})]
    with pytest.raises(PipelineError, match="1 client_error"), Producer(proxy.url, on_failure=on_failure) as producer:
        send(producer, name, [1])
        producer.flush()
        send(producer, name, [2])

    assert error in caplog.text and "client_error" in caplog.text
    assert stored() == [2]


def test_batches_grow_again_after_a_413(proxy, name):
    proxy.faults = [respond(413)]
    with Producer(proxy.url) as producer:
        send(producer, name, range(2))
        producer.flush()
        send(producer, name, range(500))

    assert producer.stats().accepted == 502 and len(proxy.requests) < 25


def test_close_raises_once_for_rejected_and_dropped_events(proxy, name):
    producer = Producer(proxy.url)
    send(producer, name, [1], value={1})
    producer.send("annotation", {}, user_id="ada", project_id="p")
    producer.flush()
    proxy.default = respond(503)
    send(producer, name, [2, 3])

    with pytest.raises(PipelineError, match=r"4 lost \(1 invalid_value, 1 missing_field, 2 closed\)") as caught:
        producer.close(timeout=0)
    assert caught.value.code == "events_lost"
    assert producer.close() == Stats(accepted=0, rejected=2, dropped=2, pending=0)


def test_send_after_close_raises_without_on_failure(name):
    with Producer() as producer:
        pass
    with pytest.raises(PipelineError, match="closed"):
        send(producer, name, [1])


@pytest.mark.parametrize("error", [KeyError(), KeyboardInterrupt(), SystemExit(3)], ids=repr)
def test_a_with_block_keeps_its_exception_and_prints_the_loss(name, capsys, error):
    with pytest.raises(type(error)), Producer() as producer:
        send(producer, name, [1], value={1})
        raise error
    assert "events_lost: 1 lost" in capsys.readouterr().err


def test_a_successful_exit_inside_a_with_block_does_not_hide_a_loss(name):
    with pytest.raises(PipelineError, match="events_lost"), Producer() as producer:
        send(producer, name, [1], value={1})
        sys.exit(0)


def test_close_waits_as_long_as_a_slow_server_makes_progress(proxy, name):
    # Ingest is left out, so that its response time on a busy machine can't exceed close_timeout.
    def accept_slowly(request):
        time.sleep(0.1)
        request.reply(200, {"total_count": len(json.loads(request.body)["events"]), "results": []})

    proxy.default = accept_slowly
    with Producer(proxy.url, close_timeout=2) as producer:
        send(producer, name, range(48), text="x" * 400_000)
    assert producer.stats() == Stats(accepted=48, rejected=0, dropped=0, pending=0)


def test_close_returns_only_after_a_slow_on_failure_has_got_every_event(proxy, name):
    failures, is_called = [], threading.Event()
    proxy.default = respond(401)

    def save(failure):
        is_called.set()
        time.sleep(0.005)
        failures.append(failure)

    producer = Producer(proxy.url, on_failure=save)
    ids = send(producer, name, range(40))
    assert is_called.wait(120)
    producer.close(timeout=0)
    assert [failure.event["event_id"] for failure in failures] == ids


def test_on_failure_can_send_and_flush_during_close(name, stored):
    def replace(failure):
        send(producer, name, [1, 2])
        producer.flush()

    with Producer(on_failure=replace, max_queue_bytes=1) as producer:
        producer.send("annotation", {}, user_id="ada", project_id="p")
    assert stored() == [1, 2]


def test_on_failure_can_close_the_producer_without_dropping_the_queue(name, stored):
    with Producer(on_failure=lambda failure: producer.close()) as producer:
        send(producer, name, [1])
        send(producer, name, [2], value={1})
    assert stored() == [1]


def test_on_failure_is_not_called_for_its_own_send(name):
    producer = Producer(on_failure=lambda failure: producer.send(**failure.event))
    send(producer, name, [1], value={1})
    with pytest.raises(PipelineError, match="1 lost"):
        producer.close()


def test_a_log_handler_can_send_the_producers_own_warnings_while_the_queue_is_full(proxy, name, stored):
    proxy.faults = [respond(503)]
    handler, logger = logging.Handler(), logging.getLogger("pipeline_client")
    handler.emit = lambda record: send(producer, name, [2])
    logger.addHandler(handler)
    try:
        with Producer(proxy.url, max_queue_bytes=1) as producer:
            send(producer, name, [1])
    finally:
        logger.removeHandler(handler)
    assert stored() == [1, 2]


def test_a_log_handler_that_waits_for_room_does_not_block_the_retries(proxy, name, stored):
    proxy.faults = [respond(503)]
    handler, logger = logging.Handler(), logging.getLogger("pipeline_client")
    handler.emit = lambda record: record.msg == "work" and send(producer, name, [1, 2])
    logger.addHandler(handler)
    try:
        with Producer(proxy.url, max_queue_bytes=1, queue_timeout=30) as producer:
            logger.error("work")
    finally:
        logger.removeHandler(handler)
    assert stored() == [1, 2]


def test_events_are_sent_if_no_thread_can_start(name, stored, monkeypatch):
    def fail(thread):
        raise RuntimeError("can't create new thread at interpreter shutdown")

    monkeypatch.setattr(threading.Thread, "start", fail)
    send(Producer(), name, [1, 2])
    assert stored() == [1, 2]


@pytest.mark.parametrize("url, key", [("localhost:8080", ""), ("", ""), ("http://localhost", "two words")])
def test_a_malformed_address_or_key_raises(url, key):
    with pytest.raises(ValueError):
        Producer(url, key)
