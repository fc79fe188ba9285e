"""Settles a reservation, with the same requests as the other clients.

The first request ends the reservation. It is a post, a void or, after the expiry, a send of the whole cost. All three
have the same transaction id, so the ledger accepts only one of them. That request has the cost as a label, so the
ledger also refuses a repeat with another cost. A second request sends what the post did not cover. A send that
found nothing to hold is settled like an expired one, and so is a reservation that partial captures have used up.

The post is divided `per_payee`. Where an older division gives the same result, that one is used, so that the cluster
needs no rules version 8. The choice does not depend on the cluster, so a repeat after an upgrade makes the same post.
"""

import asyncio
import re
from collections.abc import Sequence
from contextlib import suppress
from copy import deepcopy
from dataclasses import dataclass
from decimal import Decimal
from time import monotonic
from typing import Unpack, cast

from grpc import StatusCode

from . import _errors as errors
from ._accounts import AccountCalls
from ._arguments import names_wrong_arguments
from ._history import HistoryCalls
from ._ids import Id, derived_id, id_text
from ._inputs import Annotations, Destination, Details, Divide, Source, add_details, send_request
from ._money import MoneyCalls
from ._values import Amount, amount_text, seconds
from ._views import Hold, PastTransfer, Receipt
from .proto import ledger_pb2 as pb

_RELEASE_POLL_SECONDS = 0.05
_MAX_SEND_IDS = 100
_ACCOUNT_REFUSAL = re.compile(r"(debit|credit)_account_(not_found|closed)")
"""The refusals of a forced send that burn its id, and whose cause the caller can remove."""
_SAME_FLAGS = re.compile(r"exists_with_different_(?!flags$)")
"""The refusals of a repeated transfer whose flags are those of the original."""
_MAX_DIGITS = 38
_DECIMAL = re.compile(r"([0-9]+)(?:\.([0-9]+))?")


@dataclass(slots=True)
class Settlement:
    posted: Decimal
    """The part of the cost that was taken from the reservation."""
    sent: Decimal
    """The part of the cost that a forced send has charged."""
    receipts: list[Receipt]
    """One or two transactions, whose ids you need for a refund."""

    @property
    def replayed(self) -> bool:
        """True if earlier calls or attempts have done everything."""
        return all(receipt.replayed for receipt in self.receipts)


@names_wrong_arguments
class SettlementCalls(AccountCalls, MoneyCalls, HistoryCalls):
    async def settle(
        self,
        reservation: Id,
        cost: Amount,
        *,
        sources: str | Sequence[Source] | None = None,
        destinations: str | Sequence[Destination] | None = None,
        timeout: float | None = None,
        **details: Unpack[Annotations],
    ) -> Settlement:
        """Charges the cost of a job for which a hold or a pending send has reserved money, and releases what is left.

        What the reservation does not cover, or all of the cost after its expiry, is charged with a forced send from
        `sources` to `destinations`. Both are required unless the reservation is a single hold. Give the
        destinations shares: `amount`, `max` and `up_to` are refused where they could not apply to the whole cost.

        The cost is charged once, even if the call is repeated or made by several programs at once. A repeat with
        another cost is refused. After `CallFailed`, repeat the call with the same arguments. A refusal with the `index`
        1 concerns the send of the rest, and the reservation stays posted.
        """
        if unknown := details.keys() - Annotations.__optional_keys__:
            raise TypeError(f"There is no argument named {min(unknown)!r}.")
        if (sources is None) != (destinations is None):
            raise TypeError("Give both sources and destinations, or neither for a single hold.")
        id, cost_text = id_text(reservation), amount_text(cost)
        # Building the send now reveals a wrong argument, or a field that the cluster lacks, before anything is posted.
        rest = send_request(sources or (), destinations or ())
        deadline = monotonic() + (self._caller.timeout if timeout is None else seconds(timeout))
        settler = _Settler(self, deadline, cast(Details, details))
        try:
            await self._caller.confirm_rules(rest, timeout)
            return await settler.run(id, cost_text, None if sources is None else rest)
        except errors.Refused as refusal:
            if not refusal.result.startswith("exists_with_different_"):
                raise
            message = f"An earlier call to settle {id} had another cost or other arguments."
            message += " Only that call can be repeated."
            raise errors.Refused(refusal.result, message, refusal.id, refusal.index, refusal.replayed) from None
        except errors.CallFailed as error:
            if isinstance(error, errors.OutcomeUnknown):
                # Its message names the id of one step, which the caller cannot use.
                raise errors.outcome_unknown(cast(Exception, error.__cause__), id) from error.__cause__
            if settler.has_posted:
                raise errors.outcome_unknown(error, id) from error
            raise errors.with_id(error, id) from error.__cause__


@dataclass(slots=True)
class _Reservation:
    id: str
    is_transaction: bool
    holds: list[PastTransfer]
    """Empty if the reservation found nothing to hold."""
    first_amount: Decimal
    held: Decimal
    """What the net payers still have on hold."""
    has_expired: bool

    def equivalent_division(self) -> Divide | None:
        """Returns an older division that equals `per_payee` for every amount, if there is one."""
        payees = {hold.credit_account for hold in self.holds}
        if len(payees) == 1 or any(hold.debit_account in payees for hold in self.holds):
            return "in_order"
        return "proportional" if len(payees) == len(self.holds) else None


@dataclass(slots=True)
class _Route:
    """The ledger of a settlement, with one of its payers and one of its payees."""

    ledger: str
    scale: int
    payer: str
    payee: str


def _scale_of(amount: Decimal) -> int:
    return len(format(amount, "f").partition(".")[2])


class _Settler:
    """Amounts are minor units, because the arithmetic of Decimal rounds to the caller's context."""

    has_posted = False
    _reservation: _Reservation
    _route: _Route

    def __init__(self, client: SettlementCalls, deadline: float, details: Details) -> None:
        self._client, self._deadline, self._details = client, deadline, details

    async def run(self, id: str, cost_text: str, parties: pb.SendRequest | None) -> Settlement:
        self._reservation = await self._find(id, has_parties=parties is not None)
        self._route = await self._find_route(parties)
        cost = self._minor(cost_text)
        labels = {"settles": self._reservation.id, "settled_cost": self._text(cost)}
        if labels.keys() & (own_labels := self._details.get("labels") or {}).keys():
            raise ValueError("The call itself sets the labels settles and settled_cost.")
        self._details["labels"] = {**own_labels, **labels}
        if not self._reservation.holds:
            whole = await self._send("settle", cost, parties)
            return Settlement(Decimal(self._text(0)), Decimal(self._text(cost)), [whole])
        if parties is not None:
            self._check_bounds(cost, parties)
        reserved = await self._reserved()
        covered = min(cost, reserved)
        try:
            receipts = [await self._end_reservation(cost, reserved)]
        except errors.Refused as refusal:
            if not await self._is_too_late(refusal):
                raise
            covered, receipts = 0, []
        self.has_posted = bool(receipts)
        if not receipts:
            await self._until_released()
            receipts.append(await self._send("settle", cost, parties))
        elif cost > covered:
            try:
                receipts.append(await self._send("settle-rest", cost - covered, parties))
            except errors.Refused as refusal:
                raise errors.Refused(refusal.result, refusal.message, refusal.id, 1, refusal.replayed) from None
        return Settlement(Decimal(self._text(covered)), Decimal(self._text(cost - covered)), receipts)

    async def _find(self, id: str, has_parties: bool) -> _Reservation:
        """Transfers and transactions have separate ids. Only a transaction needs parties, so they decide the order."""
        try:
            found = await self._read(id, has_parties)
        except errors.CallFailed as error:
            if error.code != StatusCode.NOT_FOUND:
                raise
            found = await self._read(id, not has_parties)
        if found.is_transaction and not has_parties:
            raise ValueError(f"The reservation {id} is a send or a transaction. Give sources and destinations.")
        return found

    async def _find_route(self, parties: pb.SendRequest | None) -> _Route:
        """Without a hold, only the parties can tell the ledger. Some may not exist yet, as the send can open them."""
        found = self._reservation
        if found.holds or parties is None:
            first = found.holds[0]
            return _Route(first.ledger, _scale_of(found.first_amount), first.debit_account, first.credit_account)
        payers, payees = ([one.account for one in side] for side in (getattr(parties, "from"), parties.to))
        for balance in await self._client.balances(payers + payees, timeout=self._time_left()):
            if balance and payers and payees:
                return _Route(balance.ledger, _scale_of(balance.posted), payers[0], payees[0])
        raise ValueError(f"The reservation {found.id} holds nothing, so one of the sources or destinations must exist.")

    async def _read(self, id: str, is_transaction: bool) -> _Reservation:
        if is_transaction:
            transaction = await self._client.get_transaction(id, timeout=self._time_left())
            id, transfers = transaction.id, transaction.transfers
            if transaction.result == "ok" and not transfers:
                return _Reservation(id, True, [], Decimal(0), Decimal(0), has_expired=False)
            held = transaction.net.held if transaction.net else None
        else:
            transfer = await self._client.get_transfer(id, timeout=self._time_left())
            id, transfers = transfer.id, [transfer]
            held = transfer.hold.amount if transfer.hold and transfer.hold.status == "pending" else Decimal(0)
        holds = [(transfer, transfer.hold) for transfer in transfers if transfer.hold]
        if not holds or held is None:
            raise ValueError(f"{id} is no reservation: it has placed no hold, or is in several ledgers.")
        has_expired = any(hold.status == "expired" for _, hold in holds)
        return _Reservation(id, is_transaction, [one for one, _ in holds], holds[0][1].amount, held, has_expired)

    async def _reread(self) -> _Reservation:
        return await self._read(self._reservation.id, self._reservation.is_transaction)

    def _check_bounds(self, cost: int, parties: pb.SendRequest) -> None:
        """A post shrinks fixed amounts and bounds like shares, and the rest would get `amount` and `max` again."""
        held = self._minor(format(self._reservation.held, "f"))
        if not held or self._reservation.has_expired or cost in (0, held):
            return
        for one in parties.to:
            if one.HasField("amount") or one.HasField("max") or (cost < held and one.HasField("up_to")):
                raise ValueError(
                    f"The cost differs from what is on hold, so the amount, max or up_to of {one.account} cannot apply "
                    "to the whole cost. Nothing was charged. Void the reservation and send the cost, or give only "
                    "shares."
                )
        payers = {hold.debit_account for hold in self._reservation.holds}
        for source in getattr(parties, "from"):
            if cost > held and source.HasField("max") and source.account in payers:
                raise ValueError(
                    f"The cost is above what is on hold, and {source.account} would pay up to its max a second time. "
                    "Nothing was charged. Leave out that source, or its max."
                )

    async def _reserved(self) -> int:
        """Returns what is on hold, or what an earlier call has posted, so that a repeat makes the same requests."""
        amount = self._reservation.held
        if not amount:
            try:
                earlier = await self._client.get_transaction(self._id("settle"), timeout=self._time_left())
                amount = earlier.net.posted if earlier.net else amount
            except errors.CallFailed as error:
                if error.code != StatusCode.NOT_FOUND:
                    raise
        # Without an earlier post, the ledger refuses any amount, and its result says how the reservation has ended.
        return self._minor(format(amount or self._reservation.first_amount, "f")) or 1

    async def _end_reservation(self, cost: int, reserved: int) -> Receipt:
        found, covered = self._reservation, min(cost, reserved)
        if equivalent := found.equivalent_division():
            return await self._post_or_void(covered, equivalent)
        if found.held and cost < reserved and not found.has_expired:
            return await self._post_or_void(covered, "per_payee")
        # This post takes everything or is refused, unless it repeats an earlier one. That may have taken only a part.
        try:
            return await self._post_or_void(covered, "proportional")
        except errors.Refused as refusal:
            may_repeat_part = not found.held and not found.has_expired and cost == reserved
            if not may_repeat_part or refusal.result != "exists_with_different_transfers":
                raise
        return await self._post_or_void(covered, "per_payee")

    async def _post_or_void(self, covered: int, divide: Divide) -> Receipt:
        client, of, id, details = self._client, self._reservation.id, self._id("settle"), self._details
        amount, timeout = self._text(covered) if covered else None, self._time_left()
        if self._reservation.is_transaction and covered:
            return await client.post_transaction(of, amount, id=id, divide=divide, timeout=timeout, **details)
        if self._reservation.is_transaction:
            return await client.void_transaction(of, id=id, timeout=timeout, **details)
        # A single transfer could not share its id with a send.
        transfer = pb.Transfer(id=id, group=id, kind=pb.POST if covered else pb.VOID, pending_id=of, amount=amount)
        add_details(transfer, details)
        return await client._create(pb.CreateTransfersRequest(transfers=[transfer]), id, timeout)

    async def _is_too_late(self, refusal: errors.Refused) -> bool:
        """If it is too late for a post, the id may already belong to the send of an earlier call."""
        if refusal.result in ("pending_transfer_already_posted", "pending_transfer_already_voided"):
            # A void can get this refusal although another hold has timed out, which a lookup shows only later.
            await self._until_released()
        elif refusal.result != "exists_with_different_transfers":
            return refusal.result == "pending_transfer_expired"
        now = await self._reread()
        return now.has_expired or await self._are_used_up(now.holds)

    async def _are_used_up(self, holds: list[PastTransfer]) -> bool:
        """Returns whether posts with `keep_rest` have used up the holds, so that none was meant as the last charge.

        A lookup does not show that flag, but a repeat of the post compares it first, and cannot move anything.
        """
        if not await self._has_ended_with_post([transfer.hold for transfer in holds if transfer.hold]):
            return False
        for transfer in holds:
            if (hold := transfer.hold) is None or hold.status != "posted":
                continue
            try:
                timeout = self._time_left()
                await self._client.post(transfer.id, hold.amount, id=hold.resolved_by, keep_rest=True, timeout=timeout)
            except errors.Refused as refusal:
                if not _SAME_FLAGS.match(refusal.result):
                    return False
        return True

    async def _has_ended_with_post(self, holds: list[Hold]) -> bool:
        """A void that came before the last post has only made the reservation smaller."""
        statuses = {hold.status for hold in holds}
        if statuses != {"posted", "voided"}:
            return statuses == {"posted"}
        last = {"posted": 0, "voided": 0}
        for hold in holds:
            ending = await self._client.get_transfer(cast(str, hold.resolved_by), timeout=self._time_left())
            last[hold.status] = max(last[hold.status], ending.message.timestamp)
        return last["voided"] < last["posted"]

    async def _until_released(self) -> None:
        """The ledger releases a hold a moment after its expiry. Until then, a send could not use the reserved money."""
        if not (await self._reread()).held:
            return
        if self._reservation.is_transaction:
            # Other holds of the transaction may expire much later. If there are none, the void is refused.
            with suppress(errors.Refused):
                id = self._id("settle-release")
                await self._client.void_transaction(self._reservation.id, id=id, timeout=self._time_left())
        while (await self._reread()).held:
            await asyncio.sleep(_RELEASE_POLL_SECONDS)

    async def _send(self, part: str, amount: int, parties: pb.SendRequest | None) -> Receipt:
        """An id that an earlier call has burnt can never pay, so the send moves on to the next one.

        All callers try the ids in the same order and stop at the first that is not burnt, so only one of them can pay.
        """
        attempt = 1
        while True:
            try:
                return await self._send_once(part if attempt == 1 else f"{part}-{attempt}", amount, parties)
            except errors.Refused as refusal:
                if not refusal.replayed or not _ACCOUNT_REFUSAL.fullmatch(refusal.result) or attempt == _MAX_SEND_IDS:
                    raise
            attempt += 1

    async def _send_once(self, part: str, amount: int, parties: pb.SendRequest | None) -> Receipt:
        """A cost of zero becomes a send of nothing, which still uses up the id."""
        route, details = self._route, self._details
        if amount:
            request = deepcopy(parties) if parties else send_request(route.payer, route.payee)
            request.amount, details = self._text(amount), {**details, "force": True}
        else:
            request = send_request([Source(route.payer, max=0)], route.payee)
            request.amount = "all"
        request.ledger = route.ledger
        return await self._client._transact("Send", request, self._id(part), details, self._time_left())

    def _time_left(self) -> float:
        if (left := self._deadline - monotonic()) <= 0:
            raise errors.timed_out()
        return left

    def _id(self, part: str) -> str:
        return derived_id(self._reservation.id, part)

    def _minor(self, text: str) -> int:
        """This also checks the cost, because the ledger would notice a bad one only after the first request."""
        match = _DECIMAL.fullmatch(text)
        if match and len(fraction := (match[2] or "").rstrip("0")) <= self._route.scale:
            digits = (match[1] + fraction.ljust(self._route.scale, "0")).lstrip("0")
            if len(digits) <= _MAX_DIGITS:
                return int(digits or "0")
        limits = f"up to {_MAX_DIGITS} digits and {self._route.scale} decimal places"
        raise ValueError(f"The cost must be a plain decimal of {limits}, not {text!r}.")

    def _text(self, minor: int) -> str:
        return format(Decimal(f"{minor}E-{self._route.scale}"), "f")
