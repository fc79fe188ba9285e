"""Totals, reports, journals and reconciliation. They need a projection, and accounting.proto documents their fields."""

import codecs
from collections.abc import AsyncGenerator
from contextlib import aclosing
from dataclasses import dataclass, field
from decimal import Decimal
from typing import Literal

from ._arguments import names_wrong_arguments
from ._caller import Caller
from ._errors import too_old
from ._inputs import point_in_time
from ._values import Time, microseconds
from .proto import accounting_pb2 as pb
from .proto.ledger_pb2 import BY_EFFECT, BY_POSTING, Consistency
from .proto.record_pb2 import AccountType

_ACCOUNTING = "/ledger.v1.Accounting/"


@dataclass(slots=True)
class Totals:
    accounts: int
    posted: Decimal
    """Credits minus debits."""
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
class Report:
    rows: list[ReportRow]
    types: list[ReportRow]
    total: ReportRow
    net_income: Decimal
    closed: bool
    message: pb.GetReportResponse = field(repr=False)
    """The generated message, which has the remaining fields."""


def _row_of(m: pb.ReportRow) -> ReportRow:
    type = AccountType.Name(m.type).lower() if m.type else None
    return ReportRow(m.name, type, m.accounts, *map(Decimal, (m.opening, m.debits, m.credits, m.closing, m.amount)))


@names_wrong_arguments
class AccountingCalls:
    _caller: Caller

    async def totals(
        self,
        ledger: str,
        pattern: str,
        *,
        at: Time | None = None,
        by_effective_time: bool = False,
        consistency: Consistency | None = None,
        timeout: float | None = None,
    ) -> Totals:
        """Sums the balances of the accounts that match a pattern, such as "wallets:*"."""
        point = point_in_time(at, by_effective_time)
        request = pb.GetTotalsRequest(ledger=ledger, pattern=pattern, at=point, consistency=consistency)
        m = await self._caller.call(_ACCOUNTING + "GetTotals", request, pb.GetTotalsResponse, "read", timeout)
        return Totals(m.accounts, Decimal(m.posted), Decimal(m.debits_posted), Decimal(m.credits_posted))

    async def report(
        self,
        ledger: str,
        kind: Literal["trial_balance", "balance_sheet", "income_statement"] = "trial_balance",
        *,
        since: Time | None = None,
        before: Time | None = None,
        by_effective_time: bool = True,
        depth: int = 0,
        prefix: str = "",
        fiscal_year_start: str = "",
        time_zone: str = "",
        consistency: Consistency | None = None,
        timeout: float | None = None,
    ) -> Report:
        """Returns a report. A `date` means the start of that day in `time_zone`, which is UTC by default."""
        request = pb.GetReportRequest(
            ledger=ledger,
            kind=kind.upper(),
            to=microseconds(before, time_zone),
            by=BY_EFFECT if by_effective_time else BY_POSTING,
            depth=depth,
            prefix=prefix,
            fiscal_year_start=fiscal_year_start,
            time_zone=time_zone,
            consistency=consistency,
        )
        if since is not None:
            setattr(request, "from", microseconds(since, time_zone))
        m = await self._caller.call(_ACCOUNTING + "GetReport", request, pb.GetReportResponse, "read", timeout)
        if kind != "income_statement" and fiscal_year_start and not m.HasField("earnings"):
            raise too_old("the start of the fiscal year")
        rows, types = list(map(_row_of, m.rows)), list(map(_row_of, m.types))
        return Report(rows, types, _row_of(m.total), Decimal(m.net_income), m.closed, m)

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
    ) -> AsyncGenerator[str, None]:
        """Yields the text of a journal in pieces. It is complete only if the loop ends without an error."""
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
        chunks = self._caller.stream(_ACCOUNTING + "ExportJournal", request, pb.JournalChunk, "read", timeout)
        async with aclosing(chunks):
            async for chunk in chunks:
                if time_zone and not chunk.time_zone:
                    raise too_old("the time zone")
                if fiscal_year_start and not chunk.fiscal_year_start:
                    raise too_old("the start of the fiscal year")
                yield decoder.decode(chunk.data)

    async def reconcile(self, request: pb.ReconcileRequest, *, timeout: float | None = None) -> pb.ReconcileResponse:
        """Matches a bank statement to the transfers of an account, and returns all parts of the response as one."""
        whole = pb.ReconcileResponse()
        decides = bool(request.confirm or request.match or request.unmatch or request.book_lines)
        writes = decides or request.apply
        async for part in self._caller.stream(
            _ACCOUNTING + "Reconcile", request, pb.ReconcileResponse, "idempotent" if writes else "read", timeout
        ):
            whole.MergeFrom(part)
        if decides and not whole.summary.HasField("applied"):
            raise too_old("the decisions")
        return whole
