"""The algorithm with which ./dev demo shows a retry. Only the demo loads it."""

import os

from pipeline_algorithms import Cost, Input, Parameters, Result, algorithm


# The cost makes it a long job, which gets its full timeout on the first attempt.
@algorithm(version="1.0", parameters={"pipe": {"type": "string"}}, cost=Cost(fixed_ms=1000))
def crash_once(given: Input, params: Parameters) -> Result:
    """Crashes its worker if it can read a byte from a named pipe. Otherwise, returns the mean."""
    # A worker can't write a file to remember its first attempt, but reading from a pipe removes the byte.
    with open(os.open(params["pipe"], os.O_RDONLY | os.O_NONBLOCK), "rb", buffering=0) as pipe:
        if pipe.read(1):
            os._exit(1)
    return {"value": float(given.series().mean())}
