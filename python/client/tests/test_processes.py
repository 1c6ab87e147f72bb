"""What happens to queued events when a process exits or forks. PIPELINE_TEST_PYTHON selects another interpreter."""

import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest
from faulty_proxy import respond

PRELUDE = """
import atexit, gc, multiprocessing, os, signal, sys, threading, time
from pipeline_client import PipelineError, Producer

NAME, CLOSE_TIMEOUT = sys.argv[1], float(sys.argv[2])

def create(**options):
    return Producer(close_timeout=CLOSE_TIMEOUT, **options)

def send(n, to=None):
    (to or producer).send("custom", {"name": NAME, "n": n}, user_id="ada", project_id="p")

def save(failure):
    os.write(1, b"%d " % failure.event["data"]["n"])

def after_main_thread(function):
    def run():
        while threading.main_thread().is_alive():
            time.sleep(0.01)
        function()
    threading.Thread(target=run).start()

def send_late():
    after_main_thread(lambda: (send(1), send(2, create())))

def interrupt_when(function_name):
    def run():
        while True:
            frame = sys._current_frames()[threading.main_thread().ident]
            if frame.f_code.co_name == "wait" and frame.f_back.f_code.co_name == function_name:
                return os.kill(os.getpid(), signal.SIGINT)
            time.sleep(0.01)
    signal.signal(signal.SIGINT, signal.default_int_handler)
    threading.Thread(target=run, daemon=True).start()

def in_child(method, target, *args):
    child = multiprocessing.get_context(method).Process(target=target, args=args)
    child.start()
    child.join()

producer = create()

if __name__ == "__main__":
"""

# Each script sends the events 1 and 2, and doesn't call close().
EXITS = {
    "normal end": "send(1); send(2)",
    "sys.exit": "send(1); send(2); sys.exit()",
    "handler after the producer": "atexit.register(send, 2); send(1)",
    "handler before the producer": "atexit.register(send, 2); producer = create(); send(1)",
    "producer created in a handler": "atexit.register(lambda: (send(1, create()), send(2, create())))",
    "garbage collected producer": "send(1, create()); send(2, create()); gc.collect()",
    "thread that outlives the main thread": "send_late()",
    "thread that outlives a forked child's target": "in_child('fork', send_late)",
    "thread that outlives a fork server's target": "in_child('forkserver', send_late)",
    "thread that outlives a spawned target": "in_child('spawn', send_late)",
    "process pool": """from concurrent.futures import ProcessPoolExecutor
    pool = ProcessPoolExecutor(2); pool.submit(send, 1); pool.submit(send, 2)""",
    "destructor": """class Job:
        def __del__(self):
            send(2)
    job = Job(); send(1)""",
}

# These scripts import the package only during the exit.
LATE_IMPORTS = {
    "handler": "import atexit; atexit.register(send)",
    "thread of a child": """
import multiprocessing, threading, time
def run():
    while threading.main_thread().is_alive():
        time.sleep(0.01)
    send()
multiprocessing.get_context("fork").Process(target=lambda: threading.Thread(target=run).start()).start()
""",
}


@pytest.fixture
def run(tmp_path, name):
    def run(script, close_timeout=120, prelude=PRELUDE, exit_code=0, **variables):
        (tmp_path / "main.py").write_text(prelude + script)
        python = os.environ.get("PIPELINE_TEST_PYTHON", sys.executable)
        command = [python, "-B", "-W", "ignore::DeprecationWarning", tmp_path / "main.py", name, str(close_timeout)]
        environment = {**os.environ, "PYTHONPATH": str(Path(__file__).parents[1]), **variables}
        process = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=300)
        assert process.returncode == exit_code, process.stderr
        return process

    return run


@pytest.fixture
def outage(proxy):
    """The address of a server that responds with 503."""
    proxy.default = respond(503)
    return proxy.url


def forwarded(proxy):
    return sorted(event["data"]["n"] for batch in proxy.batches for event in batch["events"])


def saved(process):
    return sorted(map(int, process.stdout.split()))


def printed_losses(process):
    prefix = "pipeline_client: events_lost: "
    return sum(int(part.split()[0]) for part in process.stderr.split(prefix)[1:])


@pytest.mark.parametrize("kind", EXITS)
def test_events_are_sent_at_exit(run, proxy, kind):
    assert run(f"    {EXITS[kind]}", INGEST_URL=proxy.url).stderr == ""
    assert forwarded(proxy) == [1, 2]


@pytest.mark.parametrize("kind", EXITS)
def test_losses_at_exit_are_printed_even_if_logging_is_disabled(run, outage, kind):
    script = f"    import logging; logging.disable()\n    {EXITS[kind]}"
    assert printed_losses(run(script, close_timeout=0.02, INGEST_URL=outage)) == 2


@pytest.mark.parametrize("kind", LATE_IMPORTS)
def test_events_are_sent_if_the_package_is_first_imported_during_the_exit(run, stored, kind):
    prelude = """
import sys
def send():
    from pipeline_client import Producer
    Producer().send("custom", {"name": sys.argv[1], "n": 1}, user_id="ada", project_id="p")
"""
    assert run(LATE_IMPORTS[kind], prelude=prelude).stderr == ""
    assert stored() == [1]


def test_events_are_sent_after_an_uncaught_exception(run, stored):
    run("    send(1); 1 / 0", exit_code=1)
    assert stored() == [1]


def test_each_send_of_a_daemon_thread_that_returned_is_delivered(run, proxy):
    script = """
    def work():
        for n in range(10**9):
            send(n)
            os.write(1, b"%d " % n)
            started.set()
            time.sleep(0.001)
    started = threading.Event()
    threading.Thread(target=work, daemon=True).start()
    started.wait()
    """
    process = run(script, INGEST_URL=proxy.url)
    assert process.stderr == "" and {0, *saved(process)} <= set(forwarded(proxy))


def test_on_failure_runs_before_older_exit_handlers(run, outage):
    script = """
    failures = []
    atexit.register(lambda: [save(failure) for failure in failures])
    send(1, create(on_failure=failures.append))
    """
    process = run(script, close_timeout=0.02, INGEST_URL=outage)
    assert (saved(process), printed_losses(process)) == ([1], 0)


def test_an_on_failure_that_always_resends_does_not_prevent_the_exit(run, proxy):
    proxy.default = respond(401)
    script = "    producer = create(on_failure=lambda failure: producer.send(**failure.event)); send(1)"
    assert printed_losses(run(script, INGEST_URL=proxy.url)) == 1


@pytest.mark.parametrize(
    "script, exit_code",
    [
        ("interrupt_when('put'); send(3)", -signal.SIGINT),
        ("interrupt_when('_flush'); producer.close()", -signal.SIGINT),
        ("interrupt_when('_flush')", 0),
    ],
    ids=["send", "close", "exit"],
)
def test_after_ctrl_c_during_a_wait_on_failure_gets_the_queued_events(run, outage, script, exit_code):
    start = "producer = create(on_failure=save, max_queue_bytes=500); send(1); send(2)"
    close_timeout = 0.02 if "put" in script else 120
    process = run(f"    {start}; {script}", close_timeout, exit_code=exit_code, INGEST_URL=outage)
    assert (saved(process), printed_losses(process)) == ([1, 2], 0)


def test_after_ctrl_c_in_on_failure_the_exit_reports_the_other_events(run, outage):
    script = """
    def save_or_interrupt(failure):
        if failure.event["data"]["n"] == 1:
            raise KeyboardInterrupt
        save(failure)
    producer = create(on_failure=save_or_interrupt)
    send(1); send(2); producer.close(0)
    """
    process = run(script, exit_code=-signal.SIGINT, INGEST_URL=outage)
    assert (saved(process), printed_losses(process)) == ([2], 1)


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
