"""The calls for past transfers."""

from collections.abc import AsyncGenerator, Iterable, Mapping
from typing import Literal

from ._arguments import names_wrong_arguments
from ._caller import LEDGER, Caller
from ._filters import refuses_empty_arguments
from ._ids import Id, id_text
from ._inputs import time_basis
from ._values import OMITTED, Amount, Omitted, Time, given, label_list, microseconds, names, optional_amount
from ._views import PastTransaction, PastTransfer, transaction_of, transfer_of
from ._zones import zone_of_read
from .proto import ledger_pb2 as pb


@refuses_empty_arguments
@names_wrong_arguments
class HistoryCalls:
    _caller: Caller

    async def get_transfer(
        self, id: Id, *, consistency: pb.Consistency | None = None, timeout: float | None = None
    ) -> PastTransfer:
        """Returns the transfer with this id."""
        request = pb.GetTransferRequest(id=id_text(id), consistency=consistency)
        response = await self._caller.call(LEDGER + "GetTransfer", request, pb.GetTransferResponse, "read", timeout)
        return transfer_of(response.transfer)

    async def get_transaction(
        self, id: Id, *, consistency: pb.Consistency | None = None, timeout: float | None = None
    ) -> PastTransaction:
        """Returns the transfers of a transaction, and how much is on hold, posted and reversed."""
        request = pb.GetTransactionRequest(id=id_text(id), consistency=consistency)
        response = await self._caller.call(
            LEDGER + "GetTransaction", request, pb.GetTransactionResponse, "read", timeout
        )
        return transaction_of(response)

    async def label_transfer(
        self,
        id: Id,
        labels: Mapping[str, str] | None = None,
        *,
        delete_labels: Iterable[str] = (),
        timeout: float | None = None,
    ) -> PastTransfer:
        """Sets and deletes labels. The change takes effect at most once, even if the client retries it."""
        request = pb.LabelTransferRequest(id=id_text(id), labels=label_list(labels), delete_labels=names(delete_labels))
        response = await self._caller.call(LEDGER + "LabelTransfer", request, pb.GetTransferResponse, "once", timeout)
        return transfer_of(response.transfer)

    async def label_transaction(
        self,
        id: Id,
        labels: Mapping[str, str] | None = None,
        *,
        delete_labels: Iterable[str] = (),
        timeout: float | None = None,
    ) -> PastTransaction:
        """Like `label_transfer`, for all transfers of a transaction at once."""
        request = pb.LabelTransferRequest(id=id_text(id), labels=label_list(labels), delete_labels=names(delete_labels))
        response = await self._caller.call(
            LEDGER + "LabelTransaction", request, pb.GetTransactionResponse, "once", timeout
        )
        return transaction_of(response)

    async def holds(
        self,
        account: str,
        *,
        subaccounts: bool = False,
        ledger: str = "",
        side: Literal["any", "debit", "credit"] = "any",
        page_size: int = 1000,
        consistency: pb.Consistency | None = None,
        timeout: float | None = None,
    ) -> AsyncGenerator[PastTransfer]:
        """Yields the open holds of an account, oldest first. With `subaccounts`, those below it follow one by one."""
        request = pb.ListHoldsRequest(
            account=None if subaccounts else account,
            parent_account=account if subaccounts else None,
            ledger=ledger or None,
            side=f"SIDE_{side.upper()}",
            page_size=page_size,
            consistency=consistency,
        )
        while True:
            page = await self._caller.call(LEDGER + "ListHolds", request, pb.ListHoldsResponse, "read", timeout)
            for transfer in page.transfers:
                yield transfer_of(transfer)
            if not page.next_page_token:
                return
            request.page_token = page.next_page_token

    async def transfers(
        self,
        account: str | Omitted = OMITTED,
        *,
        subaccounts: bool = False,
        ledger: str | Omitted = OMITTED,
        labels: Mapping[str, str] | Omitted = OMITTED,
        kinds: Iterable[str] = (),
        results: Iterable[str] = (),
        codes: Iterable[int] = (),
        min_amount: Amount | None = None,
        max_amount: Amount | None = None,
        since: Time | None = None,
        before: Time | None = None,
        time_zone: str = "",
        by_effective_time: bool | None = None,
        newest_first: bool = False,
        page_size: int = 1000,
        consistency: pb.Consistency | None = None,
        timeout: float | None = None,
    ) -> AsyncGenerator[PastTransfer]:
        """Yields the matching transfers of all pages, or an account's statement, from a node that has a projection.

        With `subaccounts`, the list also covers the accounts below `account`, in `ledger` or else in its own ledger.
        """
        code, name = given(ledger, "ledger") or "", given(account, "account") or ""
        time_zone = await zone_of_read(
            self._caller, time_zone, [since, before], timeout, consistency, ledgers=[code], account=name
        )
        request = pb.ListTransfersRequest(
            account=given(account, "account"),
            ledger=given(ledger, "ledger"),
            labels=label_list(labels),
            kinds=names(kinds),
            results=names(results),
            codes=codes,
            min_amount=optional_amount(min_amount),
            max_amount=optional_amount(max_amount),
            from_time=microseconds(since, time_zone),
            to_time=microseconds(before, time_zone),
            by=time_basis(by_effective_time, since, before),
            newest_first=newest_first,
            page_size=page_size,
            consistency=consistency,
        )
        method = LEDGER + ("ListTransfersWithSubaccounts" if subaccounts else "ListTransfers")
        while True:
            page = await self._caller.call(method, request, pb.ListTransfersResponse, "read", timeout)
            for listed in page.transfers:
                yield transfer_of(listed.transfer, listed.entry)
            if not page.next_page_token:
                return
            request.page_token = page.next_page_token
