"""Tells which partition decides a request, and who leads it. A wrong guess only makes the request slower."""

from collections.abc import Iterator
from functools import lru_cache
from unicodedata import normalize

from google.protobuf.message import Message

from ._ids import uuid_digits
from ._window import COMMON_LANE, Lane
from .proto import ledger_pb2 as pb
from .proto.log_pb2 import GetServersResponse


class Placement:
    def __init__(self, servers: GetServersResponse) -> None:
        self.places_ids = servers.places_ids
        self._count = servers.ledger_partitions
        self._has_keys = servers.placement_keys
        self._first = int(servers.first_partition_empty)
        self._leaders: dict[int | None, str] = dict(enumerate(servers.partition_leaders))

    def leader_of(self, request: Message) -> str | None:
        return self._leaders.get(self.partition_of(request)) if self._leaders else None

    def lane_of(self, request: Message, id: str | None) -> Lane:
        """Returns the lane of the first two partitions that a payment needs.

        Half of the window is divided among the single partitions and half among the pairs. Partitions that are on the
        same nodes fail together, and share one lane.
        """
        if not self._leaders or id is None or (first := self.partition_of(request)) is None:
            return COMMON_LANE
        for other in self._used_by(request, id):
            if other is not None and other != first:
                return Lane(min(first, other), max(first, other), 1 / self._count**2)
        return Lane(first, first, 1 / (2 * self._count))

    def partition_of(self, request: Message) -> int | None:
        if self._count < 2:
            return None
        match request:
            case pb.CreateTransfersRequest() if request.transfers:
                return self.partition_of(request.transfers[0])
            case pb.Transfer() if request.debit_account:
                return self.of_account(request.debit_account)
            case pb.Transfer():
                return self._of_id(request.pending_id or request.reverses)
            case pb.SendRequest() if sources := getattr(request, "from"):
                return self.of_account(sources[0].account)
            case pb.FollowUpRequest():
                return self._of_id(request.transaction)
            case pb.GetTransferRequest() | pb.GetTransactionRequest() | pb.LabelTransferRequest():
                return self._of_id(request.id)
            case pb.GetAccountRequest():
                return self.of_account(request.name)
            case pb.GetBalanceRequest():
                return self.of_account(request.account)
        return None

    def of_account(self, name: object) -> int | None:
        """The name has not been validated yet."""
        return self._of_text(normalize("NFC", name.strip())) if self._count > 1 and isinstance(name, str) else None

    def _used_by(self, request: Message, id: str) -> Iterator[int | None]:
        if isinstance(request, pb.CreateTransfersRequest):
            for transfer in request.transfers:
                yield self.partition_of(transfer)
                yield self.of_account(transfer.credit_account or None)
        elif isinstance(request, pb.SendRequest):
            for party in (*getattr(request, "from"), *request.to):
                yield self.of_account(party.account)
        yield self._of_id(id)

    def _of_id(self, id: str) -> int | None:
        if not (self.places_ids and id):
            return None
        digits = uuid_digits(id)
        return int(digits[-2:], 16) % self._count if digits else self._of_text(id)

    def _of_text(self, text: str) -> int:
        key, is_closed, _ = text.partition("{")[2].partition("}")
        return self._first + _hash(key if self._has_keys and is_closed and key else text) % (self._count - self._first)


@lru_cache(maxsize=4096)
def _hash(key: str) -> int:
    """Returns the absolute value of the signed 32-bit FNV-1a hash."""
    value = 0x811C9DC5
    for byte in key.encode(errors="replace"):
        value = (value ^ byte) * 0x01000193 & 0xFFFF_FFFF
    return min(value, (1 << 32) - value)
