"""The calls that move money."""

from collections.abc import Iterable, Mapping, Sequence
from datetime import timedelta
from typing import Unpack

from ._arguments import names_wrong_arguments
from ._attempts import payment_result
from ._caller import LEDGER, Caller
from ._errors import require_ok
from ._ids import Id, derived_ids, id_or_new, id_text
from ._inputs import (
    Condition,
    Destination,
    Details,
    Divide,
    Source,
    Transfer,
    add_details,
    condition_message,
    day_of,
    send_request,
    transfers_request,
)
from ._values import OMITTED, Amount, Omitted, amount_text, given, given_amount, label_dict, label_list, milliseconds
from ._views import Receipt
from ._zones import set_days
from .proto import ledger_pb2 as pb


@names_wrong_arguments
class MoneyCalls:
    _caller: Caller

    async def transfer(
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
        timeout: float | None = None,
        **details: Unpack[Details],
    ) -> Receipt:
        """Moves an amount, or with `pending`, puts it on hold. With `balancing`, it moves as much as is available.

        All attempts share one id. Give your own if a retry must also be safe after a restart or a cancellation.
        `ledger` is needed only to open an account automatically.
        """
        transfer = Transfer(
            debit_account,
            credit_account,
            amount,
            ledger=ledger,
            pending=pending,
            expires_in=expires_in,
            balancing=balancing,
            **details,
        )
        id = id_or_new(id, self._caller.session.placement.of_account(debit_account))
        request = transfers_request([transfer], [id], "")
        if transfer._day is not None:
            await set_days(self._caller, [(request.transfers[0], transfer._day)], timeout)
        return await self._create(request, id, timeout)

    async def hold(
        self,
        debit_account: str,
        credit_account: str,
        amount: Amount,
        *,
        id: Id | None = None,
        ledger: str | None = None,
        expires_in: timedelta | None = None,
        balancing: bool = False,
        timeout: float | None = None,
        **details: Unpack[Details],
    ) -> Receipt:
        """Reserves an amount until it is posted or voided, or until `expires_in` has passed."""
        return await self.transfer(
            debit_account,
            credit_account,
            amount,
            id=id,
            ledger=ledger,
            pending=True,
            expires_in=expires_in,
            balancing=balancing,
            timeout=timeout,
            **details,
        )

    async def post(
        self,
        hold: Id,
        amount: Amount | Omitted = OMITTED,
        *,
        id: Id | None = None,
        keep_rest: bool = False,
        debit_account: str | None = None,
        credit_account: str | None = None,
        timeout: float | None = None,
        **details: Unpack[Details],
    ) -> Receipt:
        """Posts all or part of a hold, and releases the rest unless `keep_rest` is set.

        With `force`, an amount and both accounts, it pays even if the hold is unknown.
        """
        message = pb.Transfer(
            kind=pb.POST,
            debit_account=debit_account,
            credit_account=credit_account,
            pending_id=id_text(hold),
            amount=given_amount(amount),
            keep_rest=keep_rest,
        )
        return await self._single(message, id, details, timeout)

    async def void(
        self,
        hold: Id,
        amount: Amount | Omitted = OMITTED,
        *,
        id: Id | None = None,
        timeout: float | None = None,
        **details: Unpack[Details],
    ) -> Receipt:
        """Releases all or part of a hold."""
        is_part = amount is not OMITTED
        message = pb.Transfer(kind=pb.VOID, pending_id=id_text(hold), amount=given_amount(amount), keep_rest=is_part)
        return await self._single(message, id, details, timeout)

    async def adjust(
        self,
        hold: Id,
        amount: Amount | Omitted = OMITTED,
        *,
        id: Id | None = None,
        expires_in: timedelta | None = None,
        timeout: float | None = None,
        **details: Unpack[Details],
    ) -> Receipt:
        """Gives a hold a new amount or a new expiry."""
        timeout_ms = milliseconds(expires_in)
        message = pb.Transfer(
            kind=pb.ADJUST, pending_id=id_text(hold), amount=given_amount(amount), timeout_ms=timeout_ms
        )
        return await self._single(message, id, details, timeout)

    async def reverse(
        self,
        transfer: Id,
        amount: Amount | Omitted = OMITTED,
        *,
        id: Id | None = None,
        timeout: float | None = None,
        **details: Unpack[Details],
    ) -> Receipt:
        """Refunds all or part of a transfer."""
        return await self._single(
            pb.Transfer(reverses=id_text(transfer), amount=given_amount(amount)), id, details, timeout
        )

    async def transaction(
        self,
        transfers: Iterable[Transfer],
        *,
        id: Id | None = None,
        labels: Mapping[str, str] | None = None,
        conditions: Sequence[Condition] = (),
        force: bool = False,
        return_balances: bool = False,
        timeout: float | None = None,
    ) -> Receipt:
        """Makes all of the transfers or none. Transfers without an id derive theirs from the transaction's."""
        members = list(transfers)
        if not members:
            raise ValueError("A transaction needs at least one transfer.")
        placement = self._caller.session.placement
        partition = placement.of_account(members[0]._debit_account)
        id = id_or_new(id, partition)
        ids = derived_ids(id, len(members), partition if placement.places_ids else None)
        request = transfers_request(members, ids, id)
        if force:
            for member in request.transfers:
                member.force = force
        if labels:
            for member in request.transfers:
                merged = {**labels, **label_dict(member.labels)}
                del member.labels[:]
                member.labels.extend(label_list(merged) or ())
        if return_balances:
            request.transfers[0].return_balances = return_balances
        if given(conditions, "conditions"):
            request.transfers[0].group_conditions.extend(map(condition_message, conditions))
        await set_days(self._caller, zip(request.transfers, (member._day for member in members), strict=True), timeout)
        return await self._create(request, id, timeout)

    async def send(
        self,
        sources: str | Sequence[Source],
        destinations: str | Sequence[Destination],
        amount: Amount,
        *,
        id: Id | None = None,
        ledger: str | None = None,
        pending: bool = False,
        expires_in: timedelta | None = None,
        dry_run: bool = False,
        timeout: float | None = None,
        **details: Unpack[Details],
    ) -> Receipt:
        """Moves an amount, or "all", from the sources in their order to the destinations, all or nothing."""
        request = pb.SendRequest(
            amount=amount_text(amount),
            ledger=ledger,
            pending=pending,
            timeout_ms=milliseconds(expires_in),
            dry_run=dry_run,
        )
        request.MergeFrom(send_request(sources, destinations))
        return await self._transact("Send", request, id, details, timeout)

    async def post_transaction(
        self,
        transaction: Id,
        amount: Amount | Omitted = OMITTED,
        *,
        id: Id | None = None,
        ledger: str | None = None,
        share: str | Omitted = OMITTED,
        divide: Divide | None = None,
        keep_rest: bool = False,
        timeout: float | None = None,
        **details: Unpack[Details],
    ) -> Receipt:
        """Posts a transaction's holds: all, an `amount` that the net payers pay, or a `share` such as "1/3".

        With `divide="in_order"`, the sources of a send are used up from first to last. `"per_payee"` does that
        within each payee's share, and is the default if a grant has paid. If the transaction is in several ledgers,
        `ledger` says which one `amount` is in.
        """
        request = pb.FollowUpRequest(
            transaction=id_text(transaction),
            amount=given_amount(amount),
            ledger=ledger,
            share=given(share, "share"),
            divide=divide,
            keep_rest=keep_rest,
        )
        return await self._transact("PostTransaction", request, id, details, timeout)

    async def void_transaction(
        self,
        transaction: Id,
        amount: Amount | Omitted = OMITTED,
        *,
        id: Id | None = None,
        ledger: str | None = None,
        share: str | Omitted = OMITTED,
        divide: Divide | None = None,
        timeout: float | None = None,
        **details: Unpack[Details],
    ) -> Receipt:
        """Releases the holds of a transaction, in full or in part. The arguments are those of a refund."""
        request = pb.FollowUpRequest(
            transaction=id_text(transaction),
            amount=given_amount(amount),
            ledger=ledger,
            share=given(share, "share"),
            divide=divide,
        )
        return await self._transact("VoidTransaction", request, id, details, timeout)

    async def reverse_transaction(
        self,
        transaction: Id,
        amount: Amount | Omitted = OMITTED,
        *,
        id: Id | None = None,
        ledger: str | None = None,
        share: str | Omitted = OMITTED,
        divide: Divide | None = None,
        timeout: float | None = None,
        **details: Unpack[Details],
    ) -> Receipt:
        """Refunds all that is left of a transaction, an `amount` that its net payers get back, or a `share`.

        With `divide="in_order"`, the sources of a send are refunded from last to first. `"per_payee"` does that
        within each payee's share, and is the default if a grant has paid. If the transaction is in several ledgers,
        `ledger` says which one `amount` is in.
        """
        request = pb.FollowUpRequest(
            transaction=id_text(transaction),
            amount=given_amount(amount),
            ledger=ledger,
            share=given(share, "share"),
            divide=divide,
        )
        return await self._transact("ReverseTransaction", request, id, details, timeout)

    async def _single(self, transfer: pb.Transfer, id: Id | None, details: Details, timeout: float | None) -> Receipt:
        transfer.id = id = id_or_new(id, self._caller.session.placement.partition_of(transfer))
        add_details(transfer, details)
        await set_days(self._caller, [(transfer, day_of(details))], timeout)
        return await self._create(pb.CreateTransfersRequest(transfers=[transfer]), id, timeout)

    async def _create(self, request: pb.CreateTransfersRequest, id: str, timeout: float | None) -> Receipt:
        method = LEDGER + "CreateTransfers"
        response = await self._caller.call(method, request, pb.CreateTransfersResponse, "idempotent", timeout, id)
        item = payment_result(response)
        if item.result != "ok":
            require_ok(item, id, max(response.groups[0].failed, 0) if response.groups else 0)
        return Receipt(id, item, response, request)

    async def _transact(
        self,
        name: str,
        request: pb.SendRequest | pb.FollowUpRequest,
        id: Id | None,
        details: Details,
        timeout: float | None,
    ) -> Receipt:
        request.id = id = id_or_new(id, self._caller.session.placement.partition_of(request))
        add_details(request, details)
        await set_days(self._caller, [(request, day_of(details))], timeout)
        response = await self._caller.call(LEDGER + name, request, pb.TransactionResponse, "idempotent", timeout, id)
        require_ok(response.result, id)
        return Receipt(id, response.result, response)
