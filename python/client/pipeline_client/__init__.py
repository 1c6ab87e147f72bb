"""A client for Pipeline. Producer sends events, and Client queries them and runs analyses."""

from ._client import Client
from ._errors import PipelineError, PipelineWarning
from ._outcomes import Failure, Stats
from ._producer import Producer

__all__ = ["Client", "Failure", "PipelineError", "PipelineWarning", "Producer", "Stats"]
