"""The client's errors, and the rules that decide whether a retry can help."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import cast

from google.rpc import error_details_pb2, status_pb2
from grpc import StatusCode
from grpc.aio import AioRpcError

from ._names import Reason, Result
from .proto.ledger_pb2 import ItemResult

_CODES = {code.value[0]: code for code in StatusCode}
_AMBIGUOUS_CODES = {"CANCELLED", "UNKNOWN", "DEADLINE_EXCEEDED", "ABORTED", "INTERNAL", "DATA_LOSS"}


class _CodeName(str):
    """A status code in `args`. JSON stores it as its name, and programs can still compare it with a `StatusCode`."""

    @property
    def name(self) -> str:
        return str(self)

    @property
    def value(self) -> object:
        return StatusCode[self.name].value

    def __eq__(self, other: object) -> bool:
        return other in (self.name, StatusCode[self.name])

    def __ne__(self, other: object) -> bool:
        return not self == other

    def __hash__(self) -> int:
        return hash(self.name)

    def __reduce__(self) -> tuple[type[StatusCode], tuple[object]]:
        # The process that unpickles the error may have a client without this class.
        return StatusCode, (self.value,)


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
        # Task queues such as Celery store `args` as JSON, and pass them to the class again.
        self.code = StatusCode.__members__.get(str(self.code), self.code)
        code = _CodeName(self.code.name) if isinstance(self.code, StatusCode) else self.code
        self.args = code, self.reason, self.message, dict(self.details), self.retry_after, self.from_server, self.id

    def __str__(self) -> str:
        return f"{self.reason}: {self.message}"


class OutcomeUnknown(CallFailed):
    """A write may or may not have been applied."""


def may_have_been_applied(error: CallFailed) -> bool:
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


def too_old(feature: str) -> CallFailed:
    return CallFailed(StatusCode.UNIMPLEMENTED, "UNIMPLEMENTED", f"The server ignored {feature}. Upgrade all nodes.")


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
    if code == StatusCode.UNAVAILABLE or code.name in _AMBIGUOUS_CODES:
        return unavailable("CONNECTION_LOST", message)
    return CallFailed(code, cast(Reason, code.name), message)


def require_ok(item: ItemResult, id: str, index: int = 0) -> None:
    if item.result != "ok":
        raise Refused(cast(Result, item.result), item.message, id, index, item.replayed)
