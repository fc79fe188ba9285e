"""The client's errors, and the rules that decide whether a retry can help."""

import re
from collections.abc import Mapping
from copy import copy
from dataclasses import dataclass, field
from typing import cast

from google.rpc import error_details_pb2, status_pb2
from grpc import StatusCode
from grpc.aio import AioRpcError

from ._names import Reason, Result
from .proto.ledger_pb2 import ItemResult

_CODES = {code.value[0]: code for code in StatusCode}
_AMBIGUOUS_CODES = {"CANCELLED", "UNKNOWN", "DEADLINE_EXCEEDED", "ABORTED", "INTERNAL", "DATA_LOSS"}
_CODES_BY_TEXT = {text: code for code in StatusCode for text in (repr(code), str(code), code.name)}
_ADVISED_ID = re.compile(r"Send it again with the id (.+?): it is not done twice\.", re.DOTALL)


class LedgerError(Exception):
    """The base class of `Refused` and `CallFailed`."""


@dataclass(eq=False)
class Refused(LedgerError):
    """The ledger decided against a request."""

    result: Result
    message: str
    id: str
    """The id of the transfer or transaction, the name of the account, or the code of the ledger."""
    index: int
    """The position of the refused item in a transaction or list."""
    replayed: bool

    def __post_init__(self) -> None:
        # Unpickling passes `args` to the class, and keyword arguments are missing from them.
        self.args = self.result, self.message, self.id, self.index, self.replayed

    def __str__(self) -> str:
        return f"{self.result}: {self.message} ({self.id})"


@dataclass(eq=False)
class CallFailed(LedgerError):
    """A call got no decision. A write had no effect, unless this is an `OutcomeUnknown`."""

    code: StatusCode
    reason: Reason
    message: str
    details: Mapping[str, str] = field(default_factory=dict)
    retry_after: float = 0
    """The delay that the server asked for, in seconds."""
    from_server: bool = False
    id: str | None = None
    """The id of the transfer or transaction, even if the client generated it. Resending with it is safe."""

    def __post_init__(self) -> None:
        # A task queue such as Celery passes `args` to the class again, with a text for whatever JSON cannot hold.
        self.code = _CODES_BY_TEXT.get(str(self.code), self.code)
        self.args = self.code, self.reason, self.message, *self.args[3:]

    def __str__(self) -> str:
        return f"{self.reason}: {self.message}"


class OutcomeUnknown(CallFailed):
    """All or part of a write may have been applied."""

    def __post_init__(self) -> None:
        super().__post_init__()
        # Programs unpack `args`, so the id cannot be added to them. It passes through a task queue in the message.
        if self.id is None and (advice := _ADVISED_ID.search(str(self.message))):
            self.id = advice[1]


def with_id(error: CallFailed, id: str | None) -> CallFailed:
    """Returns a copy, because several calls may share the original."""
    error = copy(error)
    error.id = id
    return error


def has_closed_period(error: CallFailed) -> bool:
    return error.reason == "SEAL_IN_PROGRESS" or error.details.get("period_closed") == "true"


def unsealed(error: CallFailed) -> OutcomeUnknown:
    """Keeps the reason why a closed period has no seal, in a class that does not say that nothing was done."""
    details = {**error.details, "period_closed": "true"}
    return OutcomeUnknown(error.code, error.reason, error.message, details, error.retry_after, from_server=True)


def may_have_been_applied(error: CallFailed) -> bool:
    if error.reason == "RESOURCE_EXHAUSTED":
        return error.details.get("request_unread") != "true"
    reasons = "OUTCOME_UNKNOWN", "CONNECTION_LOST", "TRANSFER_UNDER_WAY"
    return error.reason in reasons or error.code.name in _AMBIGUOUS_CODES


def is_temporary(error: CallFailed) -> bool:
    # gRPC itself uses RESOURCE_EXHAUSTED for an oversized message, and waiting does not help with that.
    if error.code == StatusCode.RESOURCE_EXHAUSTED:
        return error.from_server
    return error.code in (StatusCode.UNAVAILABLE, StatusCode.DEADLINE_EXCEEDED)


def node_cannot_answer(error: CallFailed) -> bool:
    """Whether a healthy node lacks what this call needs."""
    return error.reason in ("STALE_READ", "NO_PROJECTION", "PROJECTION_PAUSED", "PROJECTION_FAILED")


def blames_node(error: CallFailed) -> bool:
    """Whether other nodes should be preferred after this error."""
    is_healthy = node_cannot_answer(error) or error.reason == "PROJECTION_BEHIND"
    return error.code in (StatusCode.UNAVAILABLE, StatusCode.DEADLINE_EXCEEDED) and not is_healthy


def unavailable(reason: Reason, message: str) -> CallFailed:
    return CallFailed(StatusCode.UNAVAILABLE, reason, message)


def timed_out() -> CallFailed:
    return CallFailed(StatusCode.DEADLINE_EXCEEDED, "DEADLINE", "There was no answer in time.")


def overloaded() -> CallFailed:
    message = "The call waited too long behind other writes to be answered in time. Nothing was done; try again."
    return CallFailed(StatusCode.RESOURCE_EXHAUSTED, "OVERLOADED", message, retry_after=0.2)


def client_closed() -> CallFailed:
    return CallFailed(StatusCode.CANCELLED, "CLIENT_CLOSED", "This client is closed; create a new one.")


def unknown_advice(id: str | None) -> str:
    advice = f" Send it again with the id {id}: it is not done twice." if id else ""
    return f"It is not known whether this was done.{advice}"


def outcome_unknown(last: Exception, id: str | None) -> OutcomeUnknown:
    text = str(last) if isinstance(last, CallFailed) else repr(last)
    message = f"{unknown_advice(id)} The last error, which applies only to its own attempt, was {text}"
    return OutcomeUnknown(StatusCode.UNAVAILABLE, "OUTCOME_UNKNOWN", message, id=id)


def from_status(encoded: bytes) -> CallFailed:
    status = status_pb2.Status.FromString(encoded)
    info, retry = error_details_pb2.ErrorInfo(), error_details_pb2.RetryInfo()
    for detail in status.details:
        if not detail.Unpack(info):
            detail.Unpack(retry)
    code = _CODES.get(status.code, StatusCode.UNKNOWN)
    if not info.reason:
        return _from_transport(code, status.message)
    delay = retry.retry_delay.ToMilliseconds() / 1000
    return CallFailed(code, cast(Reason, info.reason), status.message, dict(info.metadata), delay, from_server=True)


def from_grpc(error: AioRpcError) -> CallFailed:
    trailers = error.trailing_metadata()
    status = trailers.get("grpc-status-details-bin") if trailers else None
    return from_status(status) if isinstance(status, bytes) else _from_transport(error.code(), error.details() or "")


def _from_transport(code: StatusCode, message: str) -> CallFailed:
    if code == StatusCode.DEADLINE_EXCEEDED:
        return timed_out()
    # gRPC gives some resets the code of a refusal, such as RESOURCE_EXHAUSTED, but the call may have run.
    if code == StatusCode.UNAVAILABLE or code.name in _AMBIGUOUS_CODES or "RST_STREAM" in message:
        return unavailable("CONNECTION_LOST", message)
    # A proxy or gRPC itself can also give this code to a response, so only the node's own words rule out a write.
    if code == StatusCode.RESOURCE_EXHAUSTED and message.endswith("The ledger did not read this request."):
        return CallFailed(code, "RESOURCE_EXHAUSTED", message, {"request_unread": "true"})
    return CallFailed(code, cast(Reason, code.name), message)


def require_ok(item: ItemResult, id: str, index: int = 0) -> None:
    if item.result != "ok":
        raise Refused(cast(Result, item.result), item.message, id, index, item.replayed)
