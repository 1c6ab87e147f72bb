"""These tests need a running Pipeline with API keys. `./dev test PythonClient` starts one and runs them."""

import os
from uuid import uuid4

import pytest
from faulty_proxy import FaultyProxy

from pipeline_client import Client


def pytest_configure():
    if not os.environ.get("INGEST_URL"):
        raise pytest.UsageError("INGEST_URL isn't set. Run: ./dev test PythonClient")
    os.environ["no_proxy"] = "*"


@pytest.fixture
def name():
    """An event name that no other test uses."""
    return f"event_{uuid4().hex}"


@pytest.fixture
def client():
    return Client()


@pytest.fixture
def stored(client, name):
    """Returns the sorted values of data.n in the test's stored events."""
    return lambda: sorted(row["data.n"] for row in client.rows(name, days=2, wait=120))


@pytest.fixture
def proxy():
    with FaultyProxy(os.environ["INGEST_URL"]) as proxy:
        yield proxy
