"""Charts of accounts and closed periods. accounting.proto documents their fields."""

from collections.abc import Iterable, Sequence
from dataclasses import KW_ONLY, dataclass, field
from datetime import datetime
from decimal import Decimal
from typing import Literal, cast

from ._arguments import names_wrong_arguments
from ._caller import ACCOUNTING, Caller
from ._filters import refuses_empty_arguments
from ._inputs import UNLIMITED, Limit, Period, SpendingLimit, spending_message
from ._values import OMITTED, Omitted, Time, given, microseconds, names, optional_amount, optional_decimal, time_of
from ._zones import zone_of_read, zones_of
from .proto import accounting_pb2 as pb
from .proto import record_pb2
from .proto.ledger_pb2 import Consistency

AccountType = Literal["asset", "liability", "equity", "income", "expense"]
CloseCause = Literal["uncovered_accounts", "unswept_grants", "closing_entries", "divided_day"]

_NO_LIMIT = "none"


def account_type_of(number: int) -> AccountType | None:
    return cast(AccountType, record_pb2.AccountType.Name(number).lower()) if number else None


@dataclass(frozen=True)
class ChartEntry:
    """Describes the accounts that match a pattern. A setting that is None is taken from the ledger."""

    pattern: str
    """An account name in which `*` stands for one segment, such as "sellers:*:payable"."""
    type: AccountType
    _: KW_ONLY
    auto_open: bool | None = None
    min_balance: Limit = None
    """Assets and expenses have negative balances, so they need UNLIMITED."""
    max_balance: Limit = None
    spending_limits: Sequence[SpendingLimit] = ()
    locked: bool = False
    """Whether only an administrator can give these accounts other limits."""


@dataclass(slots=True)
class Chart:
    entries: list[ChartEntry]
    strict: bool


@dataclass(slots=True)
class ClosedPeriod:
    before: datetime
    closed_at: datetime
    sealed: bool
    """If this is False, repeat the close on a node with a projection."""
    totals: dict[AccountType | None, Decimal]
    """Credits minus debits of each type. It is empty without a seal, or without permission to read the whole ledger."""
    message: pb.ClosedPeriodInfo = field(repr=False)
    """The generated message, which has the seal."""


@dataclass(slots=True)
class ClosePreview:
    """What a close would seal."""

    already_closed: bool
    accounts: int
    """The number of accounts with postings."""
    uncovered_accounts: int
    """How many of them the chart does not cover. Their total has the key None."""
    totals: dict[AccountType | None, Decimal]
    unswept_grants: int
    """How many grants have expired by then and still need a sweep, counted up to 100,000."""
    closing_entries: int
    """How many entries of the period empty the income accounts into equity."""
    divided_day: int
    """1 if the end divides a day that was given in another time zone, and otherwise 0."""


def _limit_text(limit: Limit) -> str | None:
    return _NO_LIMIT if limit is UNLIMITED else optional_amount(limit)


def _limit_of(text: str) -> Limit:
    return UNLIMITED if text in ("", _NO_LIMIT) else Decimal(text)


def _entry_message(entry: ChartEntry) -> pb.ChartEntrySpec:
    spending = spending_message(entry.spending_limits)
    message = pb.ChartEntrySpec(
        pattern=entry.pattern,
        type=entry.type.upper(),
        min_balance=_limit_text(entry.min_balance),
        max_balance=_limit_text(entry.max_balance),
        spending_limits=spending.limits if spending else None,
    )
    if entry.auto_open is not None:
        message.auto_open = entry.auto_open
    if entry.locked:
        message.locked = entry.locked
    return message


def _entry_of(m: pb.ChartEntrySpec) -> ChartEntry:
    spending_limits = tuple(
        SpendingLimit(
            per=cast(Period, limit.per),
            amount=optional_decimal(limit.amount),
            count=limit.count if limit.HasField("count") else None,
            time_zone=limit.time_zone or None,
        )
        for limit in m.spending_limits
    )
    return ChartEntry(
        m.pattern,
        cast(AccountType, account_type_of(m.type)),
        auto_open=m.auto_open,
        min_balance=_limit_of(m.min_balance),
        max_balance=_limit_of(m.max_balance),
        spending_limits=spending_limits,
        locked=m.locked,
    )


def _chart_of(m: pb.ChartResponse) -> Chart:
    return Chart([_entry_of(entry) for entry in m.accounts], m.strict)


def _totals_of(totals: Iterable[pb.TypeTotal]) -> dict[AccountType | None, Decimal]:
    return {account_type_of(total.type): Decimal(total.closing) for total in totals}


def _period_of(m: pb.ClosedPeriodInfo) -> ClosedPeriod:
    return ClosedPeriod(time_of(m.before), time_of(m.closed_at), m.HasField("seal"), _totals_of(m.totals), m)


@refuses_empty_arguments
@names_wrong_arguments
class BookCalls:
    _caller: Caller

    async def set_time_zone(self, ledger: str, time_zone: str, *, timeout: float | None = None) -> None:
        """Sets the zone of all days that are given without one. No stored time, close or spending limit changes."""
        request = pb.SetTimeZoneRequest(ledger=ledger, time_zone=time_zone)
        await self._caller.call(ACCOUNTING + "SetTimeZone", request, pb.SetTimeZoneResponse, "idempotent", timeout)

    async def time_zone(self, ledger: str, *, timeout: float | None = None) -> str:
        """Returns the zone of a ledger, which is "UTC" until one is set."""
        [zone] = await zones_of(self._caller, [pb.ZoneSubject(ledgers=[ledger])], timeout)
        return zone

    async def set_chart(
        self,
        ledger: str,
        entries: Iterable[ChartEntry],
        *,
        strict: bool | None = None,
        replace_limits: bool = False,
        timeout: float | None = None,
    ) -> Chart:
        """Replaces the chart of accounts of a ledger. The first entry that matches an account applies.

        With `strict`, a new account must match an entry. If that argument is left out, the setting stays as it is.
        Existing accounts keep their balance limits.
        With `replace_limits`, the chart may drop spending limits, and an entry may hide the limits of a later one.
        """
        accounts = [_entry_message(each) for each in entries]
        request = pb.SetChartRequest(ledger=ledger, strict=strict, accounts=accounts, replace_limits=replace_limits)
        m = await self._caller.call(ACCOUNTING + "SetChart", request, pb.ChartResponse, "idempotent", timeout)
        return _chart_of(m)

    async def chart(
        self,
        ledger: str,
        *,
        account: str | Omitted = OMITTED,
        consistency: Consistency | None = None,
        timeout: float | None = None,
    ) -> Chart:
        """Returns the chart of a ledger, which has no entries until one is set.

        With `account`, it has only the entry for that account, and permission to read that account is enough.
        """
        request = pb.GetChartRequest(ledger=ledger, account=given(account, "account"), consistency=consistency)
        return _chart_of(await self._caller.call(ACCOUNTING + "GetChart", request, pb.ChartResponse, "read", timeout))

    async def close_period(
        self,
        ledger: str,
        before: Time,
        *,
        time_zone: str = "",
        accept: Sequence[CloseCause] = (),
        timeout: float | None = None,
    ) -> ClosedPeriod:
        """Refuses transfers with an earlier effective time from now on, and seals the closing balances.

        A close cannot be undone, so it fails with `BOOKS_INCOMPLETE` while its profit would be wrong,
        unless you `accept` the causes. It is safe to repeat. If the seal takes longer than
        `timeout`, the call raises `OutcomeUnknown`, and the node goes on.
        """
        time_zone = await zone_of_read(self._caller, time_zone, [before], timeout, ledgers=[ledger])
        request = pb.ClosePeriodRequest(ledger=ledger, before=microseconds(before, time_zone), accept=names(accept))
        m = await self._caller.call(ACCOUNTING + "ClosePeriod", request, pb.ClosePeriodResponse, "idempotent", timeout)
        return _period_of(m.period)

    async def preview_close(
        self, ledger: str, before: Time, *, time_zone: str = "", timeout: float | None = None
    ) -> ClosePreview:
        """The dry run of `close_period`. It counts what the close would have to accept, and raises other refusals."""
        time_zone = await zone_of_read(self._caller, time_zone, [before], timeout, ledgers=[ledger])
        request = pb.ClosePeriodRequest(ledger=ledger, dry_run_before=microseconds(before, time_zone))
        response = await self._caller.call(ACCOUNTING + "ClosePeriod", request, pb.ClosePeriodResponse, "read", timeout)
        m = response.preview
        totals = _totals_of(m.totals)
        return ClosePreview(
            m.already_closed,
            m.accounts,
            m.uncovered_accounts,
            totals,
            m.unswept_grants,
            m.closing_entries,
            m.divided_day,
        )

    async def closed_periods(
        self, ledger: str, *, consistency: Consistency | None = None, timeout: float | None = None
    ) -> list[ClosedPeriod]:
        """Returns the newest 1,000 closed periods of a ledger, oldest first."""
        request = pb.ListClosedPeriodsRequest(ledger=ledger, consistency=consistency)
        method = ACCOUNTING + "ListClosedPeriods"
        m = await self._caller.call(method, request, pb.ListClosedPeriodsResponse, "read", timeout)
        return [_period_of(period) for period in m.periods]
