"""Totals, reports, journals and reconciliation. They need a projection, and accounting.proto documents their fields."""

import codecs
from collections.abc import AsyncGenerator, Iterable, Mapping, Sequence
from contextlib import aclosing
from dataclasses import dataclass, field
from datetime import date, datetime
from decimal import Decimal
from typing import Literal, cast

from ._arguments import names_wrong_arguments
from ._books import CloseCause, account_type_of
from ._caller import ACCOUNTING, Caller
from ._errors import Refused
from ._filters import refuses_empty_arguments
from ._inputs import point_in_time, time_basis
from ._names import Result
from ._values import (
    OMITTED,
    Amount,
    Omitted,
    Time,
    amount_text,
    given,
    label_dict,
    label_list,
    microseconds,
    names,
    optional_decimal,
    time_of,
)
from ._zones import zone_of_read
from .proto import accounting_pb2 as pb
from .proto.ledger_pb2 import BY_EFFECT, BY_POSTING, Consistency


@dataclass(slots=True)
class Totals:
    accounts: int
    posted: Decimal
    """Credits minus debits."""
    debits_posted: Decimal
    credits_posted: Decimal
    debits_pending: Decimal | None = None
    """The debits on hold. This and the next two are None for a time in the past."""
    credits_pending: Decimal | None = None
    available: Decimal | None = None
    """`posted` less `debits_pending`. It includes no overdrafts."""


@dataclass(slots=True)
class Sum:
    values: tuple[str | None, ...]
    """One for each element of `sum_by`. None stands for the transfers without that label."""
    count: int
    debits: Decimal
    credits: Decimal
    change: Decimal
    """Credits minus debits."""


@dataclass(slots=True)
class Sums:
    rows: list[Sum]
    total: Sum
    rounding: Sum | None
    """With `rates`: what the rounded rows lack of the total."""


def _sum_of(m: pb.Sum) -> Sum:
    values = tuple(value.text if value.HasField("text") else None for value in m.values)
    return Sum(values, m.count, Decimal(m.debits), Decimal(m.credits), Decimal(m.change))


@dataclass(slots=True)
class StatementRow:
    """The net effect of a transfer or a transaction on an account."""

    id: str
    """The id of the transfer, or of the transaction if the row stands for one. It is empty for an expiry."""
    transaction: str | None
    kind: str
    labels: dict[str, str]
    time: datetime
    effective_time: datetime
    change: Decimal
    pending_change: Decimal
    balance: Decimal | None
    other_accounts: list[str]
    """A grouped statement has only the accounts that the caller may read."""
    message: pb.StatementRow = field(repr=False)
    """The generated message, which has the remaining fields."""

    @property
    def accounts(self) -> list[str]:
        """With `subaccounts`: those of the covered accounts that the row concerns."""
        return list(self.message.entry.accounts)


def _statement_row_of(m: pb.StatementRow) -> StatementRow:
    return StatementRow(
        id=m.id,
        transaction=m.transaction or None,
        kind=m.kind,
        labels=label_dict(m.labels),
        time=time_of(m.timestamp),
        effective_time=time_of(m.effective_time),
        change=Decimal(m.entry.change),
        pending_change=Decimal(m.entry.pending_change),
        balance=optional_decimal(m.entry.balance),
        other_accounts=list(m.other_accounts),
        message=m,
    )


@dataclass(slots=True)
class DailyBalance:
    day: date
    posted: Decimal
    """Credits minus debits at the end of the day."""
    debits_posted: Decimal
    credits_posted: Decimal


@dataclass(slots=True)
class ReportRow:
    name: str
    type: str | None
    """The type from the chart, such as "asset". It is None if the accounts have no type, or several."""
    accounts: int
    opening: Decimal
    debits: Decimal
    credits: Decimal
    closing: Decimal
    amount: Decimal
    """The closing balance, or the change in an income statement, on the normal side of the type."""


@dataclass(slots=True)
class Earnings:
    """The net income from before the fiscal year and from within it."""

    year_start: datetime
    retained: Decimal
    current_year: Decimal


@dataclass(slots=True)
class Report:
    rows: list[ReportRow]
    types: list[ReportRow]
    total: ReportRow
    net_income: Decimal
    closed: bool
    message: pb.GetReportResponse = field(repr=False)
    """The generated message, which has the remaining fields."""

    @property
    def earnings(self) -> Earnings | None:
        """A balance sheet has them, and so does a trial balance with `fiscal_year_start`."""
        if not self.message.HasField("earnings"):
            return None
        m = self.message.earnings
        return Earnings(time_of(m.year_start), Decimal(m.retained), Decimal(m.current_year))

    @property
    def uncovered_accounts(self) -> int:
        """How many accounts with postings the chart does not cover. They are not part of the net income."""
        return self.message.uncovered.accounts

    @property
    def rates(self) -> dict[str, Decimal]:
        """The rate of each ledger in a report in a base currency. Otherwise it is empty."""
        return {each.ledger: Decimal(each.rate) for each in self.message.conversion.rates}


def _conversion(
    base: str, rates: Mapping[str, Amount] | None, ledgers: Iterable[str] | Omitted
) -> pb.Conversion | None:
    codes = None if isinstance(ledgers, Omitted) else names(ledgers)
    if rates is None and codes is None:
        return None
    messages = [pb.ExchangeRate(ledger=code, rate=amount_text(rate)) for code, rate in (rates or {}).items()]
    return pb.Conversion(base=base, rates=messages, ledgers=codes)


def _covered(base: str, rates: Mapping[str, Amount] | None, ledgers: Iterable[str] | Omitted) -> Iterable[str]:
    conversion = _conversion(base, rates, ledgers)
    return [base] if conversion is None else conversion.ledgers


def _report_request(
    ledger: str,
    kind: str,
    since: Time | None,
    before: Time | None,
    by_effective_time: bool,
    depth: int,
    prefix: str | Omitted,
    rates: Mapping[str, Amount] | None,
    ledgers: Iterable[str] | Omitted,
    fiscal_year_start: str,
    time_zone: str,
    consistency: Consistency | None,
    accept: Sequence[CloseCause],
) -> pb.GetReportRequest:
    conversion = _conversion(ledger, rates, ledgers)
    request = pb.GetReportRequest(
        ledger=ledger if conversion is None else None,
        conversion=conversion,
        kind=kind.upper(),
        to=microseconds(before, time_zone),
        by=BY_EFFECT if by_effective_time else BY_POSTING,
        depth=depth,
        prefix=given(prefix, "prefix"),
        fiscal_year_start=fiscal_year_start,
        time_zone=time_zone,
        consistency=consistency,
        accept=names(accept),
    )
    if since is not None:
        setattr(request, "from", microseconds(since, time_zone))
    return request


def _row_of(m: pb.ReportRow) -> ReportRow:
    type = account_type_of(m.type)
    return ReportRow(m.name, type, m.accounts, *map(Decimal, (m.opening, m.debits, m.credits, m.closing, m.amount)))


@refuses_empty_arguments
@names_wrong_arguments
class AccountingCalls:
    _caller: Caller

    async def totals(
        self,
        ledger: str,
        pattern: str,
        *,
        subaccounts: bool = False,
        at: Time | None = None,
        before: Time | None = None,
        time_zone: str = "",
        by_effective_time: bool | None = None,
        consistency: Consistency | None = None,
        timeout: float | None = None,
    ) -> Totals:
        """Sums the balances of the accounts that match a pattern, such as "wallets:*".

        With `subaccounts`, the pattern is the name of an account, and the accounts below it count too.
        """
        time_zone = await zone_of_read(self._caller, time_zone, [before], timeout, consistency, ledgers=[ledger])
        point = point_in_time(at, before, time_zone, by_effective_time)
        request = pb.GetTotalsRequest(
            ledger=ledger,
            pattern=None if subaccounts else pattern,
            parent_account=pattern if subaccounts else None,
            at=point,
            consistency=consistency,
        )
        m = await self._caller.call(ACCOUNTING + "GetTotals", request, pb.GetTotalsResponse, "read", timeout)
        held = map(optional_decimal, (m.debits_pending, m.credits_pending, m.available))
        return Totals(m.accounts, Decimal(m.posted), Decimal(m.debits_posted), Decimal(m.credits_posted), *held)

    async def sums(
        self,
        ledger: str,
        pattern: str,
        *,
        sum_by: Iterable[str],
        subaccounts: bool = False,
        labels: Mapping[str, str] | Omitted = OMITTED,
        since: Time | None = None,
        before: Time | None = None,
        time_zone: str = "",
        by_effective_time: bool = True,
        rates: Mapping[str, Amount] | None = None,
        ledgers: Iterable[str] | Omitted = OMITTED,
        consistency: Consistency | None = None,
        timeout: float | None = None,
    ) -> Sums:
        """Sums the transfers of the accounts that match a pattern, by up to three labels and by one period.

        The periods are "day", "week", "month", "quarter" and "year".
        """
        covered = _covered(ledger, rates, ledgers)
        time_zone = await zone_of_read(self._caller, time_zone, [since, before], timeout, consistency, ledgers=covered)
        conversion = _conversion(ledger, rates, ledgers)
        request = pb.GetSumsRequest(
            ledger=ledger if conversion is None else None,
            conversion=conversion,
            pattern=None if subaccounts else pattern,
            parent_account=pattern if subaccounts else None,
            sum_by=names(sum_by),
            labels=label_list(labels),
            to=microseconds(before, time_zone),
            by=BY_EFFECT if by_effective_time else BY_POSTING,
            time_zone=time_zone,
            consistency=consistency,
        )
        if since is not None:
            setattr(request, "from", microseconds(since, time_zone))
        m = await self._caller.call(ACCOUNTING + "GetSums", request, pb.GetSumsResponse, "read", timeout)
        rounding = _sum_of(m.rounding) if m.HasField("rounding") else None
        return Sums([_sum_of(row) for row in m.rows], _sum_of(m.total), rounding)

    async def statement(
        self,
        account: str,
        *,
        subaccounts: bool = False,
        ledger: str = "",
        group: Literal["transfer", "transaction"] = "transfer",
        labels: Mapping[str, str] | Omitted = OMITTED,
        since: Time | None = None,
        before: Time | None = None,
        time_zone: str = "",
        by_effective_time: bool | None = None,
        newest_first: bool = False,
        page_size: int = 1000,
        consistency: Consistency | None = None,
        timeout: float | None = None,
    ) -> AsyncGenerator[StatementRow]:
        """Yields the statement of an account, with a row for each transfer or for each transaction.

        With `subaccounts`, it also covers the accounts below `account`, in `ledger` or else in its own ledger.
        """
        time_zone = await zone_of_read(
            self._caller, time_zone, [since, before], timeout, consistency, ledgers=[ledger], account=account
        )
        request = pb.GetStatementRequest(
            account=None if subaccounts else account,
            parent_account=account if subaccounts else None,
            ledger=ledger or None,
            group=group,
            labels=label_list(labels),
            from_time=microseconds(since, time_zone),
            to_time=microseconds(before, time_zone),
            by=time_basis(by_effective_time, since, before),
            newest_first=newest_first,
            page_size=page_size,
            consistency=consistency,
        )
        method = ACCOUNTING + "GetStatement"
        while True:
            page = await self._caller.call(method, request, pb.GetStatementResponse, "read", timeout)
            for row in page.rows:
                yield _statement_row_of(row)
            if not page.next_page_token:
                return
            request.page_token = page.next_page_token

    async def daily_balances(
        self,
        account: str = "",
        *,
        ledger: str = "",
        pattern: str = "",
        since: date | str,
        before: date | str | None = None,
        time_zone: str = "",
        by_effective_time: bool = True,
        page_size: int = 1000,
        consistency: Consistency | None = None,
        timeout: float | None = None,
    ) -> AsyncGenerator[DailyBalance]:
        """Yields the closing balance of each day, for an account or for a ledger and a pattern.

        `before` is the day after the last one. By default, the last day is today.
        """
        request = pb.GetDailyBalancesRequest(
            account=account,
            ledger=ledger,
            pattern=pattern,
            from_day=str(since),
            to_day="" if before is None else str(before),
            time_zone=time_zone,
            by=BY_EFFECT if by_effective_time else BY_POSTING,
            page_size=page_size,
            consistency=consistency,
        )
        method = ACCOUNTING + "GetDailyBalances"
        while True:
            page = await self._caller.call(method, request, pb.GetDailyBalancesResponse, "read", timeout)
            for m in page.days:
                totals = map(Decimal, (m.posted, m.debits_posted, m.credits_posted))
                yield DailyBalance(date.fromisoformat(m.day), *totals)
            if not page.next_page_token:
                return
            request.page_token = page.next_page_token

    async def report(
        self,
        ledger: str,
        kind: Literal["trial_balance", "balance_sheet", "income_statement"] = "trial_balance",
        *,
        since: Time | None = None,
        before: Time | None = None,
        by_effective_time: bool = True,
        depth: int = 0,
        prefix: str | Omitted = OMITTED,
        rates: Mapping[str, Amount] | None = None,
        ledgers: Iterable[str] | Omitted = OMITTED,
        fiscal_year_start: str = "",
        time_zone: str = "",
        accept: Sequence[CloseCause] = (),
        consistency: Consistency | None = None,
        timeout: float | None = None,
    ) -> Report:
        """Returns a report. A `date` means the start of that day in `time_zone`, or else in that of the ledger.

        With `rates`, such as {"JPY": "0.0061"}, it converts `ledgers` to the currency of `ledger`. By default, these
        are all that the caller may read. A last row "rounding" then has what the rounded rows lack.

        A report whose profit would be wrong fails with `BOOKS_INCOMPLETE`, unless you `accept` the causes.
        """
        covered = _covered(ledger, rates, ledgers)
        time_zone = await zone_of_read(self._caller, time_zone, [since, before], timeout, consistency, ledgers=covered)
        request = _report_request(
            ledger,
            kind,
            since,
            before,
            by_effective_time,
            depth,
            prefix,
            rates,
            ledgers,
            fiscal_year_start,
            time_zone,
            consistency,
            accept,
        )
        m = await self._caller.call(ACCOUNTING + "GetReport", request, pb.GetReportResponse, "read", timeout)
        rows, types = list(map(_row_of, m.rows)), list(map(_row_of, m.types))
        return Report(rows, types, _row_of(m.total), Decimal(m.net_income), m.closed, m)

    async def trial_balance_csv(
        self,
        ledger: str,
        *,
        since: Time | None = None,
        before: Time | None = None,
        by_effective_time: bool = True,
        depth: int = 0,
        prefix: str | Omitted = OMITTED,
        rates: Mapping[str, Amount] | None = None,
        ledgers: Iterable[str] | Omitted = OMITTED,
        fiscal_year_start: str = "",
        time_zone: str = "",
        details: bool = False,
        accept: Sequence[CloseCause] = (),
        consistency: Consistency | None = None,
        timeout: float | None = None,
    ) -> AsyncGenerator[str]:
        """Yields a trial balance of any size as pieces of CSV. It takes the options of `report`.

        The file is complete only if the loop ends without an error. Its last row is then called "(end of N rows)".
        """
        covered = _covered(ledger, rates, ledgers)
        time_zone = await zone_of_read(self._caller, time_zone, [since, before], timeout, consistency, ledgers=covered)
        report = _report_request(
            ledger,
            "trial_balance",
            since,
            before,
            by_effective_time,
            depth,
            prefix,
            rates,
            ledgers,
            fiscal_year_start,
            time_zone,
            consistency,
            accept,
        )
        request = pb.ExportTrialBalanceRequest(report=report, details=details)
        decoder = codecs.getincrementaldecoder("utf-8")()
        chunks = self._caller.stream(ACCOUNTING + "ExportTrialBalance", request, pb.CsvChunk, "read", timeout)
        async with aclosing(chunks):
            async for chunk in chunks:
                yield decoder.decode(chunk.data)

    async def journal(
        self,
        ledger: str,
        format: Literal["hledger", "beancount"],
        *,
        since: Time | None = None,
        before: Time | None = None,
        fiscal_year_start: str = "",
        time_zone: str = "",
        consistency: Consistency | None = None,
        timeout: float | None = None,
    ) -> AsyncGenerator[str]:
        """Yields the text of a journal in pieces. It is complete only if the loop ends without an error."""
        time_zone = await zone_of_read(self._caller, time_zone, [since, before], timeout, consistency, ledgers=[ledger])
        request = pb.ExportJournalRequest(
            ledger=ledger,
            format=format,
            to=microseconds(before, time_zone),
            fiscal_year_start=fiscal_year_start,
            time_zone=time_zone,
            consistency=consistency,
        )
        if since is not None:
            setattr(request, "from", microseconds(since, time_zone))
        decoder = codecs.getincrementaldecoder("utf-8")()
        chunks = self._caller.stream(ACCOUNTING + "ExportJournal", request, pb.JournalChunk, "read", timeout)
        async with aclosing(chunks):
            async for chunk in chunks:
                yield decoder.decode(chunk.data)

    async def reconcile(self, request: pb.ReconcileRequest, *, timeout: float | None = None) -> pb.ReconcileResponse:
        """Matches a bank statement to the transfers of an account, and returns all parts of the response as one.

        If some lines cannot be stored, the others still are, and the first refusal is raised. Its index is the line.
        """
        whole = pb.ReconcileResponse()
        decides = bool(request.confirm or request.match or request.unmatch or request.book_lines)
        writes = decides or request.apply
        with self._caller.session.accepted(writes):
            async for part in self._caller.stream(
                ACCOUNTING + "Reconcile", request, pb.ReconcileResponse, "idempotent" if writes else "read", timeout
            ):
                whole.MergeFrom(part)
        if whole.refused:
            first = whole.refused[0]
            message = f"Line {first.line}: {first.message} Refused lines: {len(whole.refused)}."
            raise Refused(cast(Result, first.result), message, request.account, first.line, replayed=False)
        return whole
