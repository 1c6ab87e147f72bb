"""The public API for queries and analyses."""

from __future__ import annotations

import itertools
import time
import warnings
from collections.abc import Iterable, Iterator, Mapping, Sequence
from datetime import date
from typing import Any
from urllib.parse import quote, urlencode
from uuid import uuid4

from ._errors import PipelineError, PipelineWarning
from ._http import Response, Transport
from ._json import encode, format_time, parse_time

_MAX_RETRIES = 3
_POLL_INTERVAL_S = 0.25
# The reasons for an incomplete result that end when the processors catch up.
_BACKLOG_CODES = ("events_waiting", "backlog_unknown")


class Client:
    """Queries events and metrics, and runs analyses. It is thread-safe, and has nothing to close.

    A failed request raises PipelineError, after up to three retries if Ingest is unavailable or overloaded.

    Args:
        url: Ingest's address. The default is the environment variable INGEST_URL.
        api_key: The default is the environment variable PIPELINE_API_KEY.
        tenant: The tenant to use, for a key that covers all tenants.
        request_timeout: How many seconds to wait for each response.
    """

    def __init__(
        self,
        url: str | None = None,
        api_key: str | None = None,
        *,
        tenant: str | None = None,
        request_timeout: float = 60,
    ) -> None:
        self._transport, self._timeout = Transport(url, api_key, tenant), request_timeout

    def series(
        self,
        name: str | None = None,
        *,
        type: str | None = None,
        value: str | None = None,
        group_by: str | Sequence[str] = (),
        groups: int | None = None,
        top_by: str | None = None,
        filter: str | Sequence[str] = (),
        distinct: str | None = None,
        share: str | Sequence[str] = (),
        bucket: str | None = None,
        from_: date | str | None = None,
        to: date | str | None = None,
        days: int | None = None,
        period: str | None = None,
        tz: str | None = None,
        user_id: str | int | None = None,
        project_id: str | int | None = None,
        tool: str | None = None,
        wait: float = 0,
    ) -> list[dict[str, Any]]:
        """Returns a row for each bucket and group. Each key of group_by is a column, and start and end are datetimes.

        Pass a name, a type such as annotation, or both.

        The arguments are the parameters of GET stats/events/series, except for wait: the number of seconds to keep
        repeating the query while accepted events aren't stored yet. An incomplete result causes a PipelineWarning.
        """
        query: dict[str, object] = dict(name=name, type=type, filter=filter)
        query.update(user_id=user_id, project_id=project_id, tool=tool)
        query.update({"from": from_}, to=to, days=days, period=period, tz=tz, bucket=bucket)
        query.update(
            value=value, group_by=_join(group_by), groups=groups, top_by=top_by, distinct=distinct, share=share
        )
        response = self._query("series", query, wait)
        _warn(_query_warnings([response]))
        return [_flatten(row, "group") for row in response["rows"]]

    def rows(
        self,
        name: str | None = None,
        *,
        type: str | None = None,
        filter: str | Sequence[str] = (),
        from_: date | str | None = None,
        to: date | str | None = None,
        days: int | None = None,
        period: str | None = None,
        tz: str | None = None,
        user_id: str | int | None = None,
        project_id: str | int | None = None,
        tool: str | None = None,
        sort: str | None = None,
        order: str | None = None,
        limit: int | None = None,
        page_size: int = 10_000,
        wait: float = 0,
    ) -> list[dict[str, Any]]:
        """Returns all matching events, or the first limit of them. Fields are columns such as data.ms.

        The newest event comes first, unless sort names a key. Its order is desc, the default, or asc. The other
        arguments are those of series(). The timestamp is a datetime, and event_id identifies the event.
        """
        query: dict[str, object] = dict(name=name, type=type, filter=filter)
        query.update(user_id=user_id, project_id=project_id, tool=tool)
        query.update({"from": from_}, to=to, days=days, period=period, tz=tz, sort=sort, order=order)
        rows: list[dict[str, Any]] = []
        pages: list[dict[str, Any]] = []
        while True:
            query["limit"] = page_size if limit is None else min(page_size, limit - len(rows))
            page = self._query("rows", query, 0 if "cursor" in query else wait)
            rows += (_flatten(row, "data", prefix="data.") for row in page.pop("rows"))
            pages.append(page)
            # A window that ends now would move between the pages, and leave out its oldest events.
            query.update({"from": page["window"]["from"]}, to=page["window"]["to"], days=None, period=None)
            query["cursor"] = page["next_cursor"]
            if query["cursor"] is None or len(rows) == limit:
                _warn(_query_warnings(pages))
                return rows

    def metrics(
        self,
        *,
        columns: str | Sequence[str] = (),
        bucket: str | None = None,
        from_: date | str | None = None,
        to: date | str | None = None,
        days: int | None = None,
        period: str | None = None,
        tz: str | None = None,
        user_id: str | int | None = None,
        project_id: str | int | None = None,
        team: str | None = None,
        tool: str | None = None,
        annotation_type: str | None = None,
        gap_s: int | None = None,
    ) -> list[dict[str, Any]]:
        """Returns the work metrics of each user, project and bucket that has activity. start and end are datetimes.

        The arguments are the parameters of GET stats/export. Without columns, a row has every metric. That route
        doesn't report whether its result is complete, so this method issues no PipelineWarning.
        """
        query: dict[str, object] = dict(format="json", columns=_join(columns), bucket=bucket, gap_s=gap_s)
        query.update(user_id=user_id, project_id=project_id, team=team, tool=tool, annotation_type=annotation_type)
        query.update({"from": from_}, to=to, days=days, period=period, tz=tz)
        response = self._send(f"stats/export?{_encode_query(query)}", None, self._timeout)
        if response.status != 200 or response.rows is None:
            raise response.to_error()
        return [_flatten(row) for row in response.rows]

    def analyze(
        self,
        algorithm: str,
        input: Mapping[str, Any],
        parameters: Mapping[str, Any] | None = None,
        *,
        options: Mapping[str, Any] | None = None,
    ) -> dict[str, Any]:
        """Runs an algorithm, and returns the response with its result and metadata. NaN and NA are missing values."""
        timeout = self._timeout + (options or {}).get("timeout_ms", 0) / 1000
        response = self._request("analyze", _analysis_body(algorithm, input, parameters, options), timeout)
        _warn(_analysis_warnings(response))
        return response

    def submit_job(
        self,
        algorithm: str,
        input: Mapping[str, Any],
        parameters: Mapping[str, Any] | None = None,
        *,
        options: Mapping[str, Any] | None = None,
        priority: str = "normal",
        job_id: str | None = None,
    ) -> str:
        """Submits an analysis job, and returns its id. Submitting it again with that id doesn't create a second job."""
        body = _analysis_body(
            algorithm, input, parameters, options, priority=priority, request_id=job_id or str(uuid4())
        )
        return str(self._request("compute", body, self._timeout)["task_id"])

    def wait_for_job(self, job_id: str, timeout: float = 900) -> dict[str, Any]:
        """Returns the completed job with its result and metadata.

        Raises PipelineError if the job is abandoned or cancelled. After timeout seconds, the code is wait_timeout, and
        the job keeps running.
        """
        deadline = time.monotonic() + timeout
        for attempt in itertools.count():
            # Ingest holds the request until the job ends. Stay below the 60 seconds after which proxies give up.
            hold = min(_seconds_until(deadline), 20)
            response = self._transport.request(f"task/{quote(job_id, safe='')}?wait={hold:.3f}", None, hold + 5)
            job = response.body
            if not response.is_transient and (response.status != 200 or "task_id" not in job):
                raise response.to_error()
            if job.get("status") == "completed":
                break
            if job.get("status") in ("abandoned", "cancelled"):
                error = job.get("error") or {"code": job["status"], "message": f"The job {job_id} is {job['status']}."}
                raise PipelineError(None, error["code"], error["message"], error.get("path") or None)
            if time.monotonic() >= deadline:
                state = f"Last error: {response.to_error()}" if response.is_transient else f"It is {job['status']}."
                raise PipelineError(None, "wait_timeout", f"The job {job_id} didn't finish in {timeout} s. {state}")
            delay = response.retry_delay(attempt) if response.is_transient else _POLL_INTERVAL_S
            time.sleep(min(delay, _seconds_until(deadline)))
        _warn(_analysis_warnings(job))
        return job

    def _query(self, route: str, query: Mapping[str, object], wait: float) -> dict[str, Any]:
        path, deadline = f"stats/events/{route}?{_encode_query(query)}", time.monotonic() + wait
        # The delay grows, because a query can be expensive, and each request for rows adds to the audit log.
        delay = _POLL_INTERVAL_S
        while True:
            response = self._request(path, None, self._timeout)
            is_behind = any(reason["code"] in _BACKLOG_CODES for reason in response["incomplete_reasons"])
            if not is_behind or time.monotonic() >= deadline:
                return response
            time.sleep(min(delay, _seconds_until(deadline)))
            delay = min(2 * delay, 5)

    def _request(self, path: str, body: bytes | None, timeout: float) -> dict[str, Any]:
        response = self._send(path, body, timeout)
        if response.status not in (200, 202) or not response.body:
            raise response.to_error()
        return response.body

    def _send(self, path: str, body: bytes | None, timeout: float) -> Response:
        response = self._transport.request(path, body, timeout)
        for retry in range(_MAX_RETRIES):
            # After a 500 or 504, the same request would most likely fail again.
            if response.status not in (None, 429, 502, 503) or response.retry_after > timeout:
                break
            time.sleep(response.retry_delay(retry))
            response = self._transport.request(path, body, timeout)
        return response


def _seconds_until(deadline: float) -> float:
    return max(0, deadline - time.monotonic())


def _join(names: str | Sequence[str]) -> str | None:
    return (names if isinstance(names, str) else ",".join(names)) or None


def _encode_query(query: Mapping[str, object]) -> str:
    values = {key: format_time(v) if isinstance(v, date) else v for key, v in query.items() if v is not None}
    return urlencode(values, doseq=True)


def _flatten(row: dict[str, Any], nested: str | None = None, prefix: str = "") -> dict[str, Any]:
    flat: dict[str, Any] = {}
    for key, value in row.items():
        if key == nested:
            flat.update((prefix + field, item) for field, item in (value or {}).items())
        else:
            flat[key] = parse_time(value) if value and key in ("start", "end", "timestamp") else value
    return flat


def _analysis_body(
    algorithm: str, input: object, parameters: object, options: Mapping[str, Any] | None, **fields: str
) -> bytes:
    options = {"include_metadata": True, **(options or {})}
    request = dict(fields, algorithm=algorithm, input=input, parameters=parameters or {}, options=options)
    return encode(request)


def _query_warnings(pages: Sequence[dict[str, Any]]) -> Iterator[PipelineWarning]:
    hidden = sorted({key for page in pages for key in page.get("hidden_fields") or ()})
    for page in pages:
        for reason in page["incomplete_reasons"]:
            # The reason says how to open a field, but not which ones are hidden.
            fields = f" Hidden: {', '.join(hidden)}." if reason["code"] == "texts_hidden" and hidden else ""
            yield PipelineWarning(reason["code"], reason["detail"] + fields)
        for key in page.get("missing_fields") or ():
            yield PipelineWarning("missing_fields", f"No event in the window has {key}. Check its spelling.")


def _analysis_warnings(response: dict[str, Any]) -> list[PipelineWarning]:
    metadata = response.get("metadata") or {}
    return [PipelineWarning(warning["code"], warning["message"]) for warning in metadata.get("warnings") or ()]


def _warn(found: Iterable[PipelineWarning]) -> None:
    """Issues each different warning once, at the line that called the public method."""
    for warning in {str(warning): warning for warning in found}.values():
        warnings.warn(warning, stacklevel=3)
