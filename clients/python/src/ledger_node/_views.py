"""What calls return. Amounts are `Decimal`, and times are in UTC. ledger.proto documents the fields."""

from dataclasses import dataclass, field
from datetime import datetime
from decimal import Decimal
from functools import cached_property
from typing import Literal, cast

from ._inputs import Freeze, Period
from ._names import Result
from ._values import label_dict, optional_decimal, time_of
from .proto import ledger_pb2 as pb
from .proto import log_pb2
from .proto.events_pb2 import EventBalance
from .proto.record_pb2 import LogRecord

TransferKind = Literal["plain", "pending", "post", "void", "expiry", "adjust"]
HoldStatus = Literal["pending", "posted", "voided", "expired"]
_ZERO = Decimal(0)


@dataclass(slots=True)
class GrantBalance:
    """An unexpired grant, as listed with its owner's balance."""

    account: str
    expires_at: datetime | None
    priority: int
    posted: Decimal
    spendable: Decimal
    """What a send can take from this grant."""


def grant_balance_of(m: pb.GrantBalance) -> GrantBalance:
    expires_at = time_of(m.expires_at) if m.expires_at else None
    return GrantBalance(m.account, expires_at, m.priority, Decimal(m.posted), Decimal(m.spendable))


@dataclass(slots=True)
class GrantStatus:
    """The terms of a grant, whose owner is `of`."""

    of: str
    expires_at: datetime | None
    priority: int
    expired: bool
    """Whether the expiry has passed on the server's clock."""


@dataclass(slots=True)
class Balance:
    account: str
    ledger: str
    posted: Decimal
    available: Decimal | None
    """None if the account has no minimum balance."""
    debits_posted: Decimal
    credits_posted: Decimal
    debits_pending: Decimal | None
    """The pending totals are None in a past balance by effective time."""
    credits_pending: Decimal | None
    version: int
    spendable: Decimal | None = None
    """With `grants`: what the account and its grants can pay together. None if the account has no minimum balance."""
    grants: list[GrantBalance] | None = None
    """With `grants`: the unexpired grants, in the order in which a send spends them."""


def balance_of(m: pb.Balance) -> Balance:
    return Balance(
        m.account,
        m.ledger,
        Decimal(m.posted),
        optional_decimal(m.available),
        Decimal(m.debits_posted),
        Decimal(m.credits_posted),
        optional_decimal(m.debits_pending),
        optional_decimal(m.credits_pending),
        m.version,
        optional_decimal(m.spendable),
    )


@dataclass(slots=True)
class SpendingStatus:
    """A spending limit, with what is left of it until `resets_at`."""

    per: Period
    amount: Decimal | None
    count: int | None
    time_zone: str
    amount_left: Decimal | None
    count_left: int | None
    resets_at: datetime | None


def _spending_of(m: pb.SpendingLimit) -> SpendingStatus:
    return SpendingStatus(
        per=cast(Period, m.per),
        amount=optional_decimal(m.amount),
        count=m.count if m.HasField("count") else None,
        time_zone=m.time_zone,
        amount_left=optional_decimal(m.amount_left),
        count_left=m.count_left if m.HasField("count_left") else None,
        resets_at=time_of(m.resets_at) if m.resets_at else None,
    )


@dataclass(slots=True)
class Funds:
    """An account's own money. Unlike `Balance.available`, it includes no overdraft, and every account has it."""

    posted: Decimal
    available: Decimal
    """The posted balance less the debits on hold."""


@dataclass(slots=True)
class Account:
    name: str
    ledger: str
    min_balance: Decimal | None
    max_balance: Decimal | None
    closed: bool
    frozen: Freeze
    spending_limits: list[SpendingStatus]
    labels: dict[str, str]
    opened_at: datetime
    balance: Balance
    message: pb.Account = field(repr=False)
    """The generated message, which has the remaining fields."""
    funds: Funds | None = None
    """Set in a list with a threshold, an order or `grants`."""

    @property
    def freeze_locked(self) -> bool:
        """True if only an administrator can change the freeze."""
        return self.message.freeze_locked

    @property
    def limits_locked(self) -> bool:
        """True if only an administrator can change the limits. The chart can lock them as well."""
        return self.message.limits_locked

    @property
    def grant(self) -> GrantStatus | None:
        """None unless the account is a grant."""
        if not self.message.HasField("grant"):
            return None
        m = self.message.grant
        expires_at = time_of(m.expires_at) if m.expires_at else None
        return GrantStatus(m.of, expires_at, m.priority, self.message.grant_expired)


def account_of(response: pb.GetAccountResponse) -> Account:
    m = response.account
    limits = optional_decimal(m.min_balance), optional_decimal(m.max_balance)
    balance = balance_of(response.balance)
    controls = cast(Freeze, m.frozen or "none"), [_spending_of(limit) for limit in m.spending_limits.limits]
    listed = response.funds
    funds = Funds(Decimal(listed.posted), Decimal(listed.available)) if response.HasField("funds") else None
    return Account(
        m.name, m.ledger, *limits, m.closed, *controls, label_dict(m.labels), time_of(m.opened_at), balance, m, funds
    )


@dataclass(slots=True)
class Leg:
    """One transfer of a receipt. The accounts are empty for `post`, `void`, `adjust` and `reverse`."""

    id: str
    debit_account: str
    credit_account: str
    amount_moved: Decimal
    amount_held: Decimal


def _leg_of(transfer: pb.Transfer | pb.TransactionLeg, result: pb.TransferResult) -> Leg:
    moved, held = Decimal(result.amount_moved or _ZERO), Decimal(result.amount_held or _ZERO)
    return Leg(result.stored_id or transfer.id, transfer.debit_account, transfer.credit_account, moved, held)


@dataclass(slots=True)
class ResultingBalance:
    account: str
    posted: Decimal
    available: Decimal | None
    """None if the account has no minimum balance."""
    spendable: Decimal | None = None
    """For the source with `grants`: what it and its grants can still pay together."""


def resulting_balance_of(m: pb.Balance | EventBalance) -> ResultingBalance:
    return ResultingBalance(m.account, Decimal(m.posted), optional_decimal(m.available), optional_decimal(m.spendable))


@dataclass(repr=False)
class Receipt:
    """A transfer or transaction that the ledger has accepted.

    Its fields are converted when they are read, because converting all of them is a large part of a payment's cost.
    """

    id: str
    _result: pb.ItemResult
    _response: pb.CreateTransfersResponse | pb.TransactionResponse
    _request: pb.CreateTransfersRequest | None = None

    @property
    def replayed(self) -> bool:
        """True if an earlier request or attempt with this id moved the money."""
        return self._result.replayed

    @property
    def offset(self) -> int:
        return self._result.offset

    @property
    def time(self) -> datetime:
        return time_of(self._result.timestamp)

    @property
    def token(self) -> str:
        """Lets another program read this write; see `at_least`."""
        return self._response.position.token

    @cached_property
    def legs(self) -> list[Leg]:
        if isinstance(self._response, pb.TransactionResponse):
            return [_leg_of(transfer, transfer.result) for transfer in self._response.transfers]
        assert self._request is not None
        return list(map(_leg_of, self._request.transfers, self._response.results, strict=False))

    @cached_property
    def balances(self) -> list[ResultingBalance]:
        """With `return_balances` or `dry_run`: the balances as of this write that the caller may read."""
        m = self._response if isinstance(self._response, pb.TransactionResponse) else self._response.results[-1]
        return [resulting_balance_of(balance) for balance in m.balances]

    def __repr__(self) -> str:
        return f"Receipt(id={self.id!r}, replayed={self.replayed}, legs={self.legs}, balances={self.balances})"


@dataclass(slots=True)
class Hold:
    amount: Decimal
    status: HoldStatus
    expires_at: datetime | None
    resolved_by: str | None = None
    """The id of the transfer that posted or voided the hold."""


@dataclass(slots=True)
class PastTransfer:
    id: str
    result: Result | Literal["ok"]
    kind: TransferKind
    debit_account: str
    credit_account: str
    ledger: str
    amount: Decimal | None
    amount_moved: Decimal
    transaction: str | None
    labels: dict[str, str]
    time: datetime
    effective_time: datetime
    hold: Hold | None
    force: bool
    change: Decimal | None
    """In the statement of an account: the signed change of its posted balance, and that balance afterwards."""
    balance: Decimal | None
    message: pb.TransferView = field(repr=False)
    """The generated message, which has the remaining fields."""


def transfer_of(m: pb.TransferView, entry: pb.StatementEntry | None = None) -> PastTransfer:
    hold = None
    if m.HasField("hold"):
        status = cast(HoldStatus, pb.HoldStatus.Name(m.hold.status).removeprefix("HOLD_").lower())
        expires_at = time_of(m.hold.expires_at) if m.hold.expires_at else None
        hold = Hold(Decimal(m.hold.amount), status, expires_at, m.hold.resolved_by or None)
    return PastTransfer(
        id=m.id,
        result=cast(Result, m.result),
        kind=cast(TransferKind, pb.TransferKind.Name(m.kind).lower()),
        debit_account=m.debit_account,
        credit_account=m.credit_account,
        ledger=m.ledger,
        amount=optional_decimal(m.amount),
        amount_moved=Decimal(m.amount_moved or _ZERO),
        transaction=m.group or None,
        labels=label_dict(m.labels),
        time=time_of(m.timestamp),
        effective_time=time_of(m.effective_time or m.timestamp),
        hold=hold,
        force=m.force,
        change=optional_decimal(entry.change) if entry else None,
        balance=optional_decimal(entry.balance) if entry else None,
        message=m,
    )


@dataclass(slots=True)
class NetTotals:
    held: Decimal
    posted: Decimal
    reversed: Decimal


@dataclass(slots=True)
class PastTransaction:
    """The totals are None if the transaction was refused or spans several ledgers."""

    id: str
    result: Result | Literal["ok"]
    labels: dict[str, str]
    transfers: list[PastTransfer]
    held: Decimal | None
    posted: Decimal | None
    reversed: Decimal | None
    net: NetTotals | None = None
    """The totals of the net payers, to which the amounts of posts and refunds refer. The others are gross."""


def transaction_of(m: pb.GetTransactionResponse) -> PastTransaction:
    transfers = [transfer_of(member.transfer) for member in m.transfers]
    held, posted, reversed = map(optional_decimal, (m.totals.held, m.totals.posted, m.totals.reversed))
    n = m.net_totals
    net = NetTotals(Decimal(n.held), Decimal(n.posted), Decimal(n.reversed)) if m.HasField("net_totals") else None
    return PastTransaction(m.id, cast(Result, m.result), label_dict(m.labels), transfers, held, posted, reversed, net)


@dataclass(slots=True)
class Record:
    partition: int
    offset: int
    key: bytes
    value: bytes
    time: datetime
    subject: str
    ledger_record: LogRecord | None
    """A command of the ledger and its outcome, or None for a value that a program produced."""
    type: int


def record_of(m: log_pb2.Record, partition: int) -> Record:
    decoded = LogRecord.FromString(m.value) if m.type == 1 else None
    return Record(partition, m.offset, m.key, m.value, time_of(m.timestamp), m.subject, decoded, m.type)
