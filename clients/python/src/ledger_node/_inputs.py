"""The parts of requests. ledger.proto documents their fields."""

import enum
from collections.abc import Mapping, Sequence
from dataclasses import KW_ONLY, dataclass
from datetime import timedelta
from typing import Final, Literal, TypedDict, Unpack

from ._arguments import names_wrong_arguments
from ._ids import Id, id_text
from ._values import (
    OMITTED,
    Amount,
    Omitted,
    Time,
    amount_text,
    given,
    given_amount,
    is_day,
    label_list,
    microseconds,
    milliseconds,
    optional_amount,
)
from .proto import ledger_pb2 as pb


class Unlimited(enum.Enum):
    UNLIMITED = enum.auto()


UNLIMITED: Final = Unlimited.UNLIMITED
"""Removes a limit. `None` never does: it means that the limit is not specified."""

Limit = Amount | Unlimited | None
Freeze = Literal["none", "debits", "credits", "all"]
Divide = Literal["proportional", "in_order", "per_payee"]
Period = Literal["transaction", "day", "week", "month"]


def limit_text(limit: Limit) -> str | None:
    return None if limit is UNLIMITED else optional_amount(limit)


def limit_change(limit: Limit) -> pb.LimitChange:
    if limit is None:
        return pb.LIMIT_KEEP
    return pb.LIMIT_NONE if limit is UNLIMITED else pb.LIMIT_SET


def time_basis(by_effective_time: bool | None, *times: Time | None) -> pb.TimeBasis:
    """By default, a time means the effective time, and a request without one follows the order of the log."""
    if by_effective_time is None:
        by_effective_time = any(time is not None for time in times)
    return pb.BY_EFFECT if by_effective_time else pb.BY_POSTING


def point_in_time(
    at: Time | None, before: Time | None, zone: str, by_effective_time: bool | None
) -> pb.PointInTime | None:
    if at is not None and before is not None:
        raise TypeError("Give at or before, but not both.")
    if at is not None and is_day(at):
        advice = f"For the end of that day, give before={at + timedelta(days=1)!r}."
        raise ValueError(f"at: {at} is a whole day, not a moment. {advice}")
    if at is None and before is None and not by_effective_time:
        return None
    # The microsecond before the end means the same.
    end = microseconds(before, zone)
    time = microseconds(at, zone) if end is None else max(0, end - 1)
    return pb.PointInTime(time=time, by=time_basis(by_effective_time, at, before))


@dataclass(frozen=True, kw_only=True)
class SpendingLimit:
    """Limits the debits of an account. It needs an amount, a count or both."""

    per: Period
    amount: Amount | None = None
    count: int | None = None
    time_zone: str | None = None
    """An IANA name, such as "Europe/Berlin". The default is the zone that the ledger has now."""


def spending_message(limits: Sequence[SpendingLimit] | Literal["default"] | None) -> pb.SpendingLimits | None:
    if limits is None:
        return None
    if isinstance(limits, str):
        if limits != "default":
            raise ValueError(f'Spending limits must be a list or "default", not {limits!r}.')
        return pb.SpendingLimits(from_chart=True)
    message = pb.SpendingLimits()
    for limit in limits:
        message.limits.add(
            per=limit.per, amount=optional_amount(limit.amount), count=limit.count, time_zone=limit.time_zone
        )
    return message


@dataclass(frozen=True)
class Grant:
    """The terms of a grant, which never change. Its name must begin with the name of its owner, `of`, and a colon."""

    of: str
    _: KW_ONLY
    expires_at: Time | None = None
    priority: int | None = None
    """From 0 to 100. The lowest is spent first, and among equals the one that expires first. The default is 50."""
    time_zone: str = ""
    """The zone in which a `date` in `expires_at` begins. The default is that of the ledger."""


def grant_message(grant: Grant | None, ledger_zone: str = "") -> pb.GrantTerms | None:
    if grant is None:
        return None
    expires_at = microseconds(grant.expires_at, grant.time_zone or ledger_zone)
    if expires_at is not None and expires_at <= 0:  # In the request, zero means never.
        raise ValueError("The expiry of a grant must be after 1970-01-01. Leave it out if the grant never expires.")
    return pb.GrantTerms(of=grant.of, expires_at=expires_at, priority=grant.priority)


@dataclass(frozen=True)
class Condition:
    """Tests an account's version before a request, or its balance after it."""

    account: str
    _: KW_ONLY
    version: int | Omitted = OMITTED
    available_gte: Amount | Omitted = OMITTED
    """On an account without a minimum balance, this counts from zero."""
    posted_less_holds_gte: Amount | Omitted = OMITTED
    posted_gte: Amount | Omitted = OMITTED
    posted_lte: Amount | Omitted = OMITTED


def condition_message(condition: Condition) -> pb.Condition:
    return pb.Condition(
        account=condition.account,
        version=given(condition.version, "version"),
        available_gte=given_amount(condition.available_gte, "available_gte"),
        posted_less_holds_gte=given_amount(condition.posted_less_holds_gte, "posted_less_holds_gte"),
        posted_gte=given_amount(condition.posted_gte, "posted_gte"),
        posted_lte=given_amount(condition.posted_lte, "posted_lte"),
    )


@dataclass(frozen=True)
class Source:
    """An account that a send draws on, up to `max`."""

    account: str
    _: KW_ONLY
    max: Amount | Omitted = OMITTED
    keep: Amount | Omitted = OMITTED
    """The source offers only what it has above this balance, after its holds."""
    grants: bool = False
    """Spends the account's unexpired grants first. One source can have this, with `keep` but not with `max`."""


@dataclass(frozen=True)
class Destination:
    """An account that gets a fixed `amount` of a send, or a `share` of the rest: "85%", "1/3" or "remaining"."""

    account: str
    _: KW_ONLY
    amount: Amount | Omitted = OMITTED
    share: str | Omitted = OMITTED
    max: Amount | Omitted = OMITTED
    """The excess goes to "remaining". A destination with only a `max` is served before the shares."""
    up_to: Amount | Omitted = OMITTED
    """Like `max`, for what the account lacks to reach this balance. 0 repays a debt. It needs the permission `read`."""


def send_request(sources: str | Sequence[Source], destinations: str | Sequence[Destination]) -> pb.SendRequest:
    request = pb.SendRequest()
    for source in [Source(sources)] if isinstance(sources, str) else sources:
        getattr(request, "from").add(
            account=source.account,
            max=given_amount(source.max, "max"),
            keep=given_amount(source.keep, "keep"),
            grants=source.grants or None,
        )
    for to in [Destination(destinations)] if isinstance(destinations, str) else destinations:
        request.to.add(
            account=to.account,
            amount=given_amount(to.amount, "amount"),
            share=given(to.share, "share"),
            max=given_amount(to.max, "max"),
            up_to=given_amount(to.up_to, "up_to"),
        )
    return request


class Annotations(TypedDict, total=False):
    """The keyword arguments that do not decide whether money moves."""

    code: int
    user_data: int
    metadata: bytes
    effective_time: Time | None
    time_zone: str
    """The zone in which a `date` in `effective_time` begins, such as "America/New_York". Default: the ledger's."""
    labels: Mapping[str, str]
    return_balances: bool
    """Asks for `Receipt.balances`."""


class Details(Annotations, total=False):
    """The keyword arguments of every call that moves money."""

    conditions: Sequence[Condition]
    force: bool
    """Ignores balance limits, spending limits and freezes. It needs the permission `force`."""


def add_details(message: pb.Transfer | pb.SendRequest | pb.FollowUpRequest, details: Details) -> None:
    if not details:
        return
    if unknown := details.keys() - Details.__optional_keys__:
        raise TypeError(f"There is no argument named {min(unknown)!r}.")
    message.force = details.get("force", False)
    message.conditions.extend(map(condition_message, details.get("conditions", ())))
    add_annotations(message, details)


def day_of(details: Annotations) -> Time | None:
    """Returns the effective time if it needs the zone of its ledger. `set_days` then corrects the message."""
    time = details.get("effective_time")
    return time if is_day(time) and not details.get("time_zone") else None


def add_annotations(
    message: pb.Transfer | pb.SendRequest | pb.FollowUpRequest | pb.SettleRequest, details: Annotations
) -> None:
    message.return_balances = details.get("return_balances", False)
    message.code = details.get("code", 0)
    message.user_data = details.get("user_data", 0)
    message.metadata = details.get("metadata", b"")
    message.effective_time = microseconds(details.get("effective_time"), details.get("time_zone", "")) or 0
    message.labels.extend(label_list(details.get("labels")) or ())


@names_wrong_arguments
class Transfer:
    """One transfer of a transaction. The arguments are those of `AsyncClient.transfer`."""

    __slots__ = ("_amount", "_credit_account", "_day", "_debit_account", "_options")

    def __init__(
        self,
        debit_account: str,
        credit_account: str,
        amount: Amount,
        *,
        id: Id | None = None,
        ledger: str | None = None,
        pending: bool = False,
        expires_in: timedelta | None = None,
        balancing: bool = False,
        **details: Unpack[Details],
    ) -> None:
        # protobuf sees the accounts only later, and never sees `pending`, so that "false" would place a hold.
        if not (isinstance(debit_account, str) and isinstance(credit_account, str)) or isinstance(pending, str):
            raise TypeError("The accounts must be names, and pending must be a bool.")
        self._debit_account, self._credit_account, self._amount = debit_account, credit_account, amount_text(amount)
        self._day = day_of(details) if details else None
        # Most transfers have no options, and save the cost of creating and copying a message.
        self._options: pb.Transfer | None = None
        if id is not None or ledger or pending or balancing or expires_in is not None or details:
            kind, timeout_ms = pb.PENDING if pending else pb.PLAIN, milliseconds(expires_in)
            self._options = pb.Transfer(
                id=None if id is None else id_text(id),
                ledger=ledger,
                kind=kind,
                timeout_ms=timeout_ms,
                balancing=balancing,
            )
            add_details(self._options, details)


def transfers_request(
    transfers: Sequence[Transfer], default_ids: Sequence[str], group: str
) -> pb.CreateTransfersRequest:
    request = pb.CreateTransfersRequest()
    add = request.transfers.add
    for index, t in enumerate(transfers):
        message = add(
            id=default_ids[index],
            debit_account=t._debit_account,
            credit_account=t._credit_account,
            amount=t._amount,
            group=group,
        )
        if t._options is not None:
            message.MergeFrom(t._options)
    return request
