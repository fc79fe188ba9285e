"""The parts of requests. ledger.proto documents their fields."""

import enum
from collections.abc import Mapping, Sequence
from dataclasses import KW_ONLY, dataclass
from datetime import datetime, timedelta
from typing import Final, TypedDict, Unpack

from ._values import Amount, amount_text, label_list, microseconds, milliseconds, optional_amount
from .proto import ledger_pb2 as pb


class Unlimited(enum.Enum):
    UNLIMITED = enum.auto()


UNLIMITED: Final = Unlimited.UNLIMITED
"""Removes a balance limit. `None` never does: it means that the limit is not specified."""

Limit = Amount | Unlimited | None


def limit_text(limit: Limit) -> str | None:
    return None if limit is UNLIMITED else optional_amount(limit)


def limit_change(limit: Limit) -> pb.LimitChange:
    if limit is None:
        return pb.LIMIT_KEEP
    return pb.LIMIT_NONE if limit is UNLIMITED else pb.LIMIT_SET


@dataclass(frozen=True)
class Condition:
    """Tests an account's version before a request, or its balance after it."""

    account: str
    _: KW_ONLY
    version: int | None = None
    available_gte: Amount | None = None
    posted_gte: Amount | None = None
    posted_lte: Amount | None = None


def condition_message(condition: Condition) -> pb.Condition:
    return pb.Condition(
        account=condition.account,
        version=condition.version,
        available_gte=optional_amount(condition.available_gte),
        posted_gte=optional_amount(condition.posted_gte),
        posted_lte=optional_amount(condition.posted_lte),
    )


@dataclass(frozen=True)
class Source:
    """An account that a send draws on, up to `max`."""

    account: str
    _: KW_ONLY
    max: Amount | None = None


@dataclass(frozen=True)
class Destination:
    """An account that gets a fixed `amount` of a send, or a `share` of the rest: "85%", "1/3" or "remaining"."""

    account: str
    _: KW_ONLY
    amount: Amount | None = None
    share: str | None = None


class Details(TypedDict, total=False):
    """The keyword arguments of every call that moves money."""

    code: int
    user_data: int
    metadata: bytes
    effective_time: datetime | None
    labels: Mapping[str, str]
    conditions: Sequence[Condition]


def add_details(message: pb.Transfer | pb.SendRequest | pb.FollowUpRequest, details: Details) -> None:
    if not details:
        return
    if unknown := details.keys() - Details.__optional_keys__:
        raise TypeError(f"There is no argument named {min(unknown)!r}.")
    message.code = details.get("code", 0)
    message.user_data = details.get("user_data", 0)
    message.metadata = details.get("metadata", b"")
    message.effective_time = microseconds(details.get("effective_time")) or 0
    message.labels.extend(label_list(details.get("labels")) or ())
    message.conditions.extend(map(condition_message, details.get("conditions", ())))


class Transfer:
    """One transfer of a transaction. The arguments are those of `AsyncClient.transfer`."""

    __slots__ = ("message",)

    def __init__(
        self,
        debit_account: str,
        credit_account: str,
        amount: Amount,
        *,
        id: str | None = None,
        ledger: str | None = None,
        pending: bool = False,
        expires_in: timedelta | None = None,
        balancing: bool = False,
        **details: Unpack[Details],
    ) -> None:
        self.message = pb.Transfer(
            id=id, debit_account=debit_account, credit_account=credit_account, amount=amount_text(amount), ledger=ledger
        )
        if pending or balancing or expires_in is not None:
            self.message.kind = pb.PENDING if pending else pb.PLAIN
            self.message.timeout_ms = milliseconds(expires_in) or 0
            self.message.balancing = balancing
        add_details(self.message, details)
