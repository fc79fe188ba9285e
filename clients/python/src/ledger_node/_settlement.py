"""Settles a reservation."""

from collections.abc import Sequence
from dataclasses import dataclass
from decimal import Decimal
from typing import Unpack

from ._arguments import names_wrong_arguments
from ._caller import LEDGER, Caller
from ._errors import require_ok
from ._ids import Id, id_text
from ._inputs import Annotations, Destination, Source, add_annotations, day_of, send_request
from ._values import Amount, amount_text
from ._views import Receipt
from ._zones import set_days
from .proto import ledger_pb2 as pb


@dataclass(slots=True)
class Settlement:
    posted: Decimal
    """The part of the cost that was taken from the reservation."""
    sent: Decimal
    """The part of the cost that was charged with force."""
    receipts: list[Receipt]
    """The settlement's transaction. There are two if a client of 0.7.0 began it and charged the rest separately."""

    @property
    def replayed(self) -> bool:
        """True if earlier calls or attempts have done everything."""
        return all(receipt.replayed for receipt in self.receipts)


@names_wrong_arguments
class SettlementCalls:
    _caller: Caller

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

        What the reservation does not cover, or all of the cost after its expiry, is charged with force from
        `sources` to `destinations`. Both are required unless the reservation is a single hold. Give the
        destinations shares: `amount`, `max` and `up_to` are refused where they could not apply to the whole cost.

        The cost is charged once, even if the call is repeated or made by several programs at once. A repeat with
        another cost is refused. After `CallFailed`, repeat the call with the same arguments.
        """
        if unknown := details.keys() - Annotations.__optional_keys__:
            raise TypeError(f"There is no argument named {min(unknown)!r}.")
        if (sources is None) != (destinations is None):
            raise TypeError("Give both sources and destinations, or neither for a single hold.")
        id, parties = id_text(reservation), send_request(sources or (), destinations or ())
        request = pb.SettleRequest(reservation=id, cost=amount_text(cost), to=parties.to)
        getattr(request, "from").extend(getattr(parties, "from"))
        add_annotations(request, details)
        await set_days(self._caller, [(request, day_of(details))], timeout)
        response = await self._caller.call(LEDGER + "Settle", request, pb.SettleResponse, "idempotent", timeout, id)
        require_ok(response.result, id, max(len(response.transactions) - 1, 0))
        receipts = [Receipt(transaction.id, transaction.result, transaction) for transaction in response.transactions]
        return Settlement(Decimal(response.posted), Decimal(response.sent), receipts)
