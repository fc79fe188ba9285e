"""The Python client of ledger-node.

`Client` blocks, and `AsyncClient` is for asyncio. Both find the leader, batch concurrent calls, retry writes with the
same id, and resume streams on another node. A call raises `Refused` if the ledger decided against it, and `CallFailed`
if there was no decision.
"""

from ._accounting import DailyBalance, Earnings, Report, ReportRow, StatementRow, Sum, Sums, Totals
from ._async_client import AsyncClient
from ._books import AccountType, Chart, ChartEntry, ClosedPeriod, ClosePreview
from ._client import Client
from ._consistency import at_least, stale
from ._credentials import Tls, token_file
from ._errors import CallFailed, LedgerError, OutcomeUnknown, Refused
from ._events import Event, EventPage, EventRequest, EventTransfer
from ._ids import Id, new_id
from ._inputs import UNLIMITED, Condition, Destination, Grant, Source, SpendingLimit, Transfer
from ._names import Reason, Result
from ._settlement import Settlement
from ._sql import SqlRows
from ._values import OMITTED, Amount, Time
from ._views import (
    Account,
    Balance,
    Funds,
    GrantBalance,
    GrantStatus,
    Hold,
    Leg,
    NetTotals,
    PastTransaction,
    PastTransfer,
    Receipt,
    Record,
    ResultingBalance,
    SpendingStatus,
)
from .proto.ledger_pb2 import Consistency
from .proto.log_pb2 import RecordFilter

__all__ = [
    "OMITTED",
    "UNLIMITED",
    "Account",
    "AccountType",
    "Amount",
    "AsyncClient",
    "Balance",
    "CallFailed",
    "Chart",
    "ChartEntry",
    "Client",
    "ClosePreview",
    "ClosedPeriod",
    "Condition",
    "Consistency",
    "DailyBalance",
    "Destination",
    "Earnings",
    "Event",
    "EventPage",
    "EventRequest",
    "EventTransfer",
    "Funds",
    "Grant",
    "GrantBalance",
    "GrantStatus",
    "Hold",
    "Id",
    "LedgerError",
    "Leg",
    "NetTotals",
    "OutcomeUnknown",
    "PastTransaction",
    "PastTransfer",
    "Reason",
    "Receipt",
    "Record",
    "RecordFilter",
    "Refused",
    "Report",
    "ReportRow",
    "Result",
    "ResultingBalance",
    "Settlement",
    "Source",
    "SpendingLimit",
    "SpendingStatus",
    "SqlRows",
    "StatementRow",
    "Sum",
    "Sums",
    "Time",
    "Tls",
    "Totals",
    "Transfer",
    "at_least",
    "new_id",
    "stale",
    "token_file",
]
