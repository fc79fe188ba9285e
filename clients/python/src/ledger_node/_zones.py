"""Finds the zone of a `date` that a call gives without one. It is not cached, because anybody can set it meanwhile."""

from collections.abc import Iterable

from grpc import StatusCode

from ._caller import ACCOUNTING, Caller
from ._errors import CallFailed
from ._values import Time, is_day, microseconds
from .proto import accounting_pb2 as pb
from .proto.ledger_pb2 import Consistency, FollowUpRequest, SendRequest, SettleRequest, Transfer

Write = Transfer | SendRequest | FollowUpRequest | SettleRequest

_DIFFERENT_ZONES = (
    "The call has a date without a zone, and the ledgers that it may concern have different time zones. "
    "Name one ledger, or give a time zone."
)


async def zones_of(
    caller: Caller, subjects: list[pb.ZoneSubject], timeout: float | None, consistency: Consistency | None = None
) -> list[str]:
    request = pb.GetTimeZonesRequest(subjects=subjects, consistency=consistency)
    try:
        response = await caller.call(ACCOUNTING + "GetTimeZones", request, pb.GetTimeZonesResponse, "read", timeout)
    except CallFailed as error:
        if error.code != StatusCode.UNIMPLEMENTED:
            raise
        # No ledger can have a zone while such a node is a member.
        return ["UTC"] * len(subjects)
    if not all(response.time_zones):
        raise ValueError(_DIFFERENT_ZONES)
    return list(response.time_zones)


async def zone_of_read(
    caller: Caller,
    given: str,
    times: Iterable[object],
    timeout: float | None,
    consistency: Consistency | None = None,
    *,
    ledgers: Iterable[str] = (),
    account: str = "",
) -> str:
    """Returns the given zone, or else that of the ledgers if one of the times needs it."""
    if given or not any(map(is_day, times)):
        return given
    [zone] = await zones_of(caller, [pb.ZoneSubject(ledgers=ledgers, accounts=[account])], timeout, consistency)
    return zone


async def set_days(caller: Caller, writes: Iterable[tuple[Write, Time | None]], timeout: float | None) -> None:
    """Sets the effective time of each write that has a day."""
    dated = [(write, day) for write, day in writes if day is not None]
    if dated:
        zones = await zones_of(caller, [_subject_of(write) for write, _ in dated], timeout)
        for (write, day), zone in zip(dated, zones, strict=True):
            write.effective_time = microseconds(day, zone) or 0


def _subject_of(write: Write) -> pb.ZoneSubject:
    if isinstance(write, SettleRequest):
        return pb.ZoneSubject(refers_to=write.reservation)
    if isinstance(write, FollowUpRequest):
        return pb.ZoneSubject(refers_to=write.transaction, id=write.id)
    if isinstance(write, SendRequest):
        accounts = [party.account for party in (*getattr(write, "from"), *write.to)]
        return pb.ZoneSubject(ledgers=[write.ledger], accounts=accounts, id=write.id)
    return pb.ZoneSubject(
        ledgers=[write.ledger],
        accounts=[write.debit_account, write.credit_account],
        refers_to=write.pending_id or write.reverses,
        id=write.group or write.id,
    )
