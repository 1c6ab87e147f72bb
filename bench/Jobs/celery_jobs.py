"""Runs a Celery worker, and sends it jobs on request.

Each input line is "COUNT RATE". A rate of 0 queues all jobs before the worker may take any. The output line has, for
each job, the milliseconds from its scheduled time until its result was committed.
"""

import os
import sys
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from multiprocessing import Process

from algorithms.python_mean import python_mean
from celery import Celery, signals  # type: ignore

BROKER, DATABASE, WORKERS = sys.argv[1:]
QUEUE = f"bench.celery.{uuid.uuid4().hex}"
FINISHED_READER, FINISHED_WRITER = os.pipe()

# Durable queues and persistent messages are Celery's defaults.
app = Celery(broker=BROKER, backend="db+postgresql://" + DATABASE.partition("://")[2])
app.conf.update(
    broker_transport_options={"confirm_publish": True},
    control_exchange=QUEUE,
    task_acks_late=True,
    task_default_queue=QUEUE,
    task_reject_on_worker_lost=True,
    worker_disable_rate_limits=True,
    # Celery's guide "Optimizing" recommends this for short tasks.
    worker_prefetch_multiplier=64,
)
task = app.task(python_mean)


def report_finished(task_id: str, state: str, **_: object) -> None:
    os.write(FINISHED_WRITER, f"{task_id} {state} {time.monotonic()}\n".encode())


def run_worker() -> None:
    # Celery pools database connections only if its backend was imported before the pool's processes are forked.
    app.backend.ResultSession().close()
    signals.task_postrun.connect(report_finished)
    options = f"--concurrency {WORKERS} --without-gossip --without-mingle --without-heartbeat"
    app.worker_main(["--quiet", "worker", *options.split()])


def send(count: int, rate: int) -> dict[str, float]:
    """Returns the scheduled time of each job. Several threads publish, so that no job waits for another's confirm."""
    scheduled = {}
    start = time.monotonic()
    with ThreadPoolExecutor(8) as publishers:
        for i in range(count):
            job = str(uuid.uuid4())
            scheduled[job] = start + (i / rate if rate else 0)
            time.sleep(max(0, scheduled[job] - time.monotonic()))
            publishers.submit(task.apply_async, ([i, 2.5, 3, -4, 5], {}), task_id=job)
    return scheduled


def receive(count: int) -> dict[str, float]:
    """Returns the time at which each job finished. It reads rarely, to leave the cores to the worker."""
    data = b""
    while data.count(b"\n") < count:
        time.sleep(0.2)
        data += os.read(FINISHED_READER, 1 << 16)
    lines = map(str.split, data.decode().splitlines())
    return {job: float(at) for job, state, at in lines if state == "SUCCESS"}


def measure(count: int, rate: int) -> list[float]:
    with ThreadPoolExecutor(1) as receiver:
        finished = receiver.submit(receive, count)
        if not rate:
            app.control.cancel_consumer(QUEUE, reply=True, limit=1)
        scheduled = send(count, rate)
        if not rate:
            app.control.add_consumer(QUEUE)
        return [(finished.result()[job] - at) * 1000 for job, at in scheduled.items()]


def main() -> None:
    worker = Process(target=run_worker)
    worker.start()
    try:
        for line in sys.stdin:
            print(*measure(*map(int, line.split())), flush=True)
    finally:
        worker.terminate()
        worker.join()
        with app.connection_for_write() as connection:
            connection.default_channel.queue_delete(QUEUE)
            for exchange in (QUEUE, f"{QUEUE}.pidbox", f"reply.{QUEUE}.pidbox"):
                connection.default_channel.exchange_delete(exchange)


if __name__ == "__main__":
    main()
