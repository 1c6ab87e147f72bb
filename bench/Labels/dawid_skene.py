"""Answers a dawid_skene request with the engine's model and stopping rule, and prints the result and times as JSON.

usage: dawid_skene.py REQUEST_FILE numpy|scipy
"""
import gc
import json
import sys
import time
from collections.abc import Callable

import numpy as np
from numpy.typing import NDArray
from scipy.sparse import csr_matrix

Floats = NDArray[np.float64]
Indexes = NDArray[np.intp]
ROUNDS_MAX, TOLERANCE, COUNT_MIN = 100, 1e-6, 1e-10


def numbered(texts: list[str]) -> tuple[Indexes, list[str]]:
    numbers = {text: i for i, text in enumerate(dict.fromkeys(texts))}
    return np.fromiter(map(numbers.__getitem__, texts), np.intp, len(texts)), list(numbers)


def sums(task: Indexes, cell: Indexes, cells: int, library: str) -> tuple[Callable[[Floats], Floats], ...]:
    """Two functions that sum over the labels, from tasks to cells and back. Arrays have a row for each true class."""
    if library == "scipy":
        votes = csr_matrix((np.ones(len(task)), (task, cell)), shape=(task.max() + 1, cells))
        return (lambda x: np.ascontiguousarray((votes.T @ x.T).T), lambda x: np.ascontiguousarray((votes @ x.T).T))
    return (
        lambda x: np.stack([np.bincount(cell, row.take(task), cells) for row in x]),
        lambda x: np.stack([np.bincount(task, row.take(cell)) for row in x]),
    )


def fit(task: Indexes, worker: Indexes, label: Indexes, library: str) -> tuple[Floats, int]:
    tasks, workers, classes = task.max() + 1, worker.max() + 1, label.max() + 1
    to_cells, to_tasks = sums(task, label * workers + worker, classes * workers, library)
    posterior = np.bincount(label * tasks + task, minlength=classes * tasks).reshape(classes, -1) / np.bincount(task)
    confusion = np.zeros((classes, classes, workers))
    for rounds in range(1, ROUNDS_MAX + 1):
        priors = (posterior.sum(axis=1, keepdims=True) + COUNT_MIN) / tasks
        previous, confusion = confusion, to_cells(posterior).reshape(confusion.shape) + COUNT_MIN
        confusion /= confusion.sum(axis=1, keepdims=True)
        posterior = to_tasks(np.log(confusion).reshape(classes, -1))
        posterior += np.log(priors)
        posterior -= posterior.max(axis=0)
        np.exp(posterior, out=posterior)
        posterior /= posterior.sum(axis=0)
        if np.abs(confusion - previous).max() < TOLERANCE:
            break
    return posterior, rounds


def main(path: str, library: str) -> None:
    gc.disable()  # Collections would slow down the parsing of a million lists.
    started = time.perf_counter()
    with open(path, "rb") as file:
        rows = json.load(file)["input"]["labels"]
    (task, tasks), (worker, _), (label, classes) = (numbered([row[i] for row in rows]) for i in range(3))
    parsed = time.perf_counter()
    posterior, rounds = fit(task, worker, label, library)
    best, probabilities = posterior.argmax(axis=0), posterior.max(axis=0)
    fit_s = time.perf_counter() - parsed
    consensus = dict(zip(tasks, map(classes.__getitem__, best.tolist())))
    result = json.dumps(
        {"rounds": rounds, "consensus": consensus, "probabilities": dict(zip(tasks, probabilities.tolist()))}
    )
    print(f'{{"fit_s": {fit_s}, "request_s": {time.perf_counter() - started}, "result": {result}}}')


if __name__ == "__main__":
    main(*sys.argv[1:])
