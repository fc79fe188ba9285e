"""One typed event for each request. events.proto documents the fields."""

from collections.abc import AsyncGenerator, Iterable
from contextlib import aclosing
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from decimal import Decimal
from typing import Literal, cast

from ._arguments import names_wrong_arguments
from ._filters import refuses_empty_arguments
from ._names import Result
from ._streams import StreamCalls
from ._values import Time, label_dict, microseconds, names, optional_decimal, time_of
from ._views import ResultingBalance, resulting_balance_of
from ._zones import zone_of_read
from .proto import events_pb2 as pb
from .proto.log_pb2 import RecordFilter

_EVENTS = "/ledger.v1.Events/"
_EVENT_RECORD_TYPE = 2


@dataclass(slots=True)
class EventTransfer:
    id: str
    debit_account: str
    credit_account: str
    ledger: str
    amount: Decimal
    amount_moved: Decimal
    """This amount and the next two are what the event changed."""
    amount_held: Decimal
    amount_released: Decimal
    labels: dict[str, str]


@dataclass(slots=True)
class EventRequest:
    """What a refused transaction asked for."""

    amount: Decimal | None
    ledger: str | None
    debit_accounts: list[str]
    credit_accounts: list[str]


@dataclass(slots=True)
class Event:
    id: str
    type: str
    time: datetime
    cursor: str
    object_id: str
    """The id of the transfer or transaction, the name of the account, or the ledger of the period."""
    result: Result | Literal["ok"]
    refers_to: str | None
    """The id of the hold, payment or transaction that the request changed or reversed."""
    labels: dict[str, str]
    transfers: list[EventTransfer]
    message: pb.Event = field(repr=False)
    """The generated message, which has the remaining fields."""

    @property
    def balances(self) -> list[ResultingBalance]:
        """If the request had `return_balances`: the balances after it that the reader may see."""
        return [resulting_balance_of(balance) for balance in self.message.balances]

    @property
    def requested(self) -> EventRequest | None:
        """None unless the event is that of a refused transaction."""
        if not self.message.transaction.HasField("requested"):
            return None
        m = self.message.transaction.requested
        return EventRequest(optional_decimal(m.amount), m.ledger or None, [*m.debit_accounts], [*m.credit_accounts])


@dataclass(slots=True)
class EventPage:
    events: list[Event]
    next_cursor: str
    has_more: bool


def _transfer_of(m: pb.EventTransfer) -> EventTransfer:
    amounts = Decimal(m.amount), Decimal(m.amount_moved), Decimal(m.amount_held), Decimal(m.amount_released)
    return EventTransfer(m.id, m.debit_account, m.credit_account, m.ledger, *amounts, label_dict(m.labels))


def _event_of(m: pb.Event) -> Event:
    money = m.transfer if m.HasField("transfer") else m.transaction
    legs = [m.transfer] if m.HasField("transfer") else m.transaction.transfers
    return Event(
        id=m.id,
        type=m.type,
        time=time_of(m.time),
        cursor=m.cursor,
        object_id=money.id or m.account.name or m.period.ledger,
        result=cast(Result, money.result or "ok"),
        refers_to=money.pending_id or money.reverses or None,
        labels=label_dict(money.labels or m.account.labels),
        transfers=[_transfer_of(leg) for leg in legs],
        message=m,
    )


def _request(
    after: str | Time, types: Iterable[str], accounts: Iterable[str], ledgers: Iterable[str]
) -> pb.EventsRequest:
    return pb.EventsRequest(
        after=after if isinstance(after, str) else None,
        types=names(types),
        accounts=names(accounts),
        ledgers=names(ledgers),
    )


@refuses_empty_arguments
@names_wrong_arguments
class EventCalls(StreamCalls):
    async def list_events(
        self,
        after: str | Time = "",
        *,
        types: Iterable[str] = (),
        accounts: Iterable[str] = (),
        ledgers: Iterable[str] = (),
        newest_first: bool = False,
        since: Time | None = None,
        page_size: int = 100,
        timeout: float | None = None,
    ) -> EventPage:
        """Returns the next events, oldest first. `after` is a cursor, a time, "latest", or empty for all events.

        With `newest_first`, a cursor continues with older events, and `since` ends the list. An account may be a
        pattern, such as "wallets:*".
        """
        request = _request(after, types, accounts, ledgers)
        request.MergeFrom(pb.EventsRequest(page_size=page_size, newest_first=newest_first))
        await self._set_start(request, after if since is None else since, timeout)
        page = await self._caller.call(_EVENTS + "ListEvents", request, pb.EventsResponse, "read", timeout)
        return EventPage([_event_of(event) for event in page.events], page.next_cursor, page.has_more)

    async def watch_events(
        self,
        after: str | Time = "",
        *,
        types: Iterable[str] = (),
        accounts: Iterable[str] = (),
        ledgers: Iterable[str] = (),
    ) -> AsyncGenerator[Event]:
        """Yields the events of `list_events` without gaps or duplicates, and waits for more at the end."""
        request = _request(after, types, accounts, ledgers)
        await self._set_start(request, after, None)
        async with aclosing(self._caller.follow(_EVENTS + "WatchEvents", request, pb.EventsResponse)) as pages:
            async for page in pages:
                for event in page.events:
                    yield _event_of(event)
                request.after = page.next_cursor
                request.ClearField("from_time")

    async def _set_start(self, request: pb.EventsRequest, start: str | Time, timeout: float | None) -> None:
        if not isinstance(start, str):
            zone = await zone_of_read(self._caller, "", [start], timeout, ledgers=request.ledgers)
            request.MergeFrom(pb.EventsRequest(from_time=microseconds(start, zone)))

    async def join_events(
        self,
        consumer: str,
        *,
        types: Iterable[str] = (),
        accounts: Iterable[str] = (),
        ledgers: Iterable[str] = (),
        start: Literal["earliest", "latest"] | Time = "earliest",
        processing_timeout: timedelta | None = None,
    ) -> AsyncGenerator[Event]:
        """Like `join`, for the ledger's events. A member with another filter than the consumer's is refused."""
        wanted = RecordFilter(
            types=[_EVENT_RECORD_TYPE], event_types=names(types), accounts=names(accounts), ledgers=names(ledgers)
        )
        async with aclosing(self._join(consumer, "", start, processing_timeout, wanted)) as records:
            async for record in records:
                for event in pb.EventList.FromString(record.value).events:
                    yield _event_of(event)
