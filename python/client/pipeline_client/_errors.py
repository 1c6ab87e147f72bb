"""The package's exception and warning."""

from __future__ import annotations


class PipelineError(Exception):
    """A request or an analysis job failed, or a producer lost events."""

    status: int | None
    """The HTTP status. It is None if there was no response, or if the error is a job's or a producer's."""
    code: str
    """A stable code, such as invalid_parameter."""
    detail: str
    parameter: str | None
    """The parameter that caused the error, or a JSON Pointer into an analysis request."""

    def __init__(self, status: int | None, code: str, detail: str, parameter: str | None = None) -> None:
        # Passing every argument lets pickle copy the exception between processes.
        super().__init__(status, code, detail, parameter)
        self.status, self.code, self.detail, self.parameter = status, code, detail, parameter

    def __str__(self) -> str:
        return (f"HTTP {self.status} " if self.status else "") + f"{self.code}: {self.detail}"


class PipelineWarning(UserWarning):
    """A result is incomplete, or may not be what you meant to request."""

    code: str
    """A stable code, such as events_waiting, texts_hidden or missing_fields."""
    detail: str

    def __init__(self, code: str, detail: str) -> None:
        super().__init__(code, detail)
        self.code, self.detail = code, detail

    def __str__(self) -> str:
        return f"{self.code}: {self.detail}"
