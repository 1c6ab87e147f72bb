"""What happens to queued events when a process exits or forks."""

import os
import subprocess
import sys
from pathlib import Path

import pytest
from faulty_proxy import respond

PRELUDE = """
import multiprocessing, os, sys
from pipeline_client import Producer

producer = Producer(close_timeout=float(sys.argv[2]))

def send(n):
    producer.send("custom", {"name": sys.argv[1], "n": n}, user_id="ada", project_id="p")

if __name__ == "__main__":
"""


@pytest.fixture
def run(tmp_path, name):
    def run(script, close_timeout=120, **variables):
        (tmp_path / "main.py").write_text(PRELUDE + script)
        command = [sys.executable, "-B", tmp_path / "main.py", name, str(close_timeout)]
        environment = {**os.environ, "PYTHONPATH": str(Path(__file__).parents[1]), **variables}
        process = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=300)
        assert process.returncode == 0, process.stderr
        return process

    return run


def test_queued_events_are_sent_at_exit(run, stored):
    assert run("    send(1)").stderr == ""
    assert stored() == [1]


def test_events_that_cannot_be_sent_at_exit_are_reported_on_standard_error(run, proxy):
    proxy.default = respond(503)
    errors = run("    send(1); send(2)", close_timeout=0.1, INGEST_URL=proxy.url).stderr
    assert "dropped (closed)" in errors and "dropped=2" in errors


def test_a_forked_child_sends_only_its_own_events(run, stored):
    script = """
    send(1)
    if os.fork() == 0:
        send(2)
        print(producer.flush().accepted)
        send(3)
    else:
        os.wait()
    """
    assert run(script).stdout == "1\n"
    assert stored() == [1, 2, 3]


def test_a_child_that_is_forked_after_close_still_flushes_at_exit(run, stored):
    script = """
    producer.close()
    if os.fork() == 0:
        send(1)
    else:
        os.wait()
    """
    run(script)
    assert stored() == [1]


@pytest.mark.parametrize("method", ["fork", "forkserver", "spawn"])
def test_a_multiprocessing_child_sends_its_events_when_it_exits(run, stored, method):
    script = f"""
    send(1)
    child = multiprocessing.get_context("{method}").Process(target=send, args=(2,))
    child.start()
    child.join()
    """
    run(script)
    assert stored() == [1, 2]
