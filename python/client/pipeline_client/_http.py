"""Makes one HTTP request to Ingest, and classifies the response."""

from __future__ import annotations

import json
import os
import random
import re
import ssl
import urllib.request
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime, timezone
from email.utils import parsedate_to_datetime
from http.client import HTTPException
from typing import Any
from urllib.parse import urlsplit

from ._errors import PipelineError


@dataclass(frozen=True)
class Response:
    status: int | None
    body: dict[str, Any]
    """Empty unless the body is a JSON object. Without a response, it describes the network error."""
    retry_after: float = 0
    rows: list[Any] | None = None
    """The body, if it is a JSON array."""

    @property
    def is_transient(self) -> bool:
        return self.status is None or self.status in (408, 425, 429) or self.status >= 500

    def retry_delay(self, earlier_retries: int) -> float:
        # Jitter keeps clients from all retrying at once after an outage.
        return self.retry_after + min(0.2 * 2.0 ** min(earlier_retries, 6), 10) * random.uniform(0.5, 1)

    def to_error(self) -> PipelineError:
        if "code" in self.body and "detail" in self.body:
            return PipelineError(self.status, str(self.body["code"]), self.body["detail"], self.body.get("parameter"))
        detail = "The response isn't from Ingest. Check the address and any proxy. Redirects aren't followed."
        return PipelineError(self.status, "unexpected_response", detail)


class Transport:
    """Opens a connection for each request, so it is safe across threads and forks."""

    def __init__(self, url: str | None, api_key: str | None, tenant: str | None = None) -> None:
        url = os.environ.get("INGEST_URL", "") if url is None else url
        api_key = (os.environ.get("PIPELINE_API_KEY", "") if api_key is None else api_key).strip()
        parts = urlsplit(url)
        if parts.scheme not in ("http", "https") or not parts.hostname or parts.port == 0 or "@" in parts.netloc:
            raise ValueError("Expected Ingest's address, such as http://localhost:8080, in url or in INGEST_URL.")
        if not re.fullmatch("[!-~]*", api_key):
            raise ValueError("An API key has no spaces and only ASCII characters.")
        self._host = parts.netloc
        self._base = f"{parts.scheme}://{parts.netloc}{parts.path.rstrip('/')}/api/v1/"
        self._headers = {"User-Agent": "pipeline-client", **({"X-API-Key": api_key} if api_key else {})}
        if tenant is not None:
            if not tenant or not tenant.isprintable():
                raise ValueError("A tenant's name can't be empty or have control characters.")
            # Python sends headers as Latin-1, and Ingest reads them as UTF-8.
            self._headers["X-Tenant"] = tenant.encode().decode("latin-1")
        # There is no handler for redirects, which would pass the API key to another server.
        self._opener = urllib.request.OpenerDirector()
        for handler in (urllib.request.ProxyHandler(), urllib.request.UnknownHandler(), _Handler()):
            self._opener.add_handler(handler)

    def request(self, path: str, body: bytes | None, timeout: float) -> Response:
        """Sends a POST if there is a body, and otherwise a GET. A network error is returned, not raised."""
        headers = dict(self._headers)
        if body is not None:
            # With X-Sent-At, Ingest corrects the events' times if this machine's clock is wrong.
            headers.update({"Content-Type": "application/json", "X-Sent-At": datetime.now(timezone.utc).isoformat()})
        try:
            with self._opener.open(urllib.request.Request(self._base + path, body, headers), timeout=timeout) as http:
                return _to_response(http.status, http.read(), _parse_delay(http.headers["Retry-After"]))
        except (OSError, HTTPException) as error:
            detail = f"No response from {self._host}: {getattr(error, 'reason', error)}"
            return Response(None, {"code": "no_response", "detail": detail})


class _Handler(urllib.request.HTTPHandler, urllib.request.HTTPSHandler):
    """Reads the response even if the server closed the connection during the upload, as it does after a 413."""

    def do_open(self, http_class: Any, req: urllib.request.Request, **arguments: Any) -> Any:
        class Connection(http_class):  # type: ignore[misc]
            def request(self, *args: Any, **kwargs: Any) -> None:
                self.connect()
                with suppress(ConnectionError, ssl.SSLEOFError):
                    super().request(*args, **kwargs)

        return super().do_open(Connection, req, **arguments)


def _to_response(status: int, body: bytes, retry_after: float) -> Response:
    try:
        value = json.loads(body)
    except ValueError:
        value = None
    return Response(
        status, value if isinstance(value, dict) else {}, retry_after, value if isinstance(value, list) else None
    )


def _parse_delay(header: str | None) -> float:
    """Retry-After is a number of seconds or a date."""
    with suppress(TypeError, ValueError):
        if header and header.strip().isdigit():
            return float(header)
        return max(0, (parsedate_to_datetime(header or "") - datetime.now(timezone.utc)).total_seconds())
    return 0
