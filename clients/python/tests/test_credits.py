"""Grants, `up_to` and an amount in one ledger, against a real node. It needs `npm run build`.

test/languages/credits.test.ts covers what all clients share.
"""

import asyncio
import socket
from collections.abc import Iterator
from datetime import UTC, date, datetime
from decimal import Decimal

import pytest

from ledger_node import (
    UNLIMITED,
    AsyncClient,
    CallFailed,
    Client,
    Destination,
    Grant,
    GrantBalance,
    GrantStatus,
    ResultingBalance,
    Source,
    at_least,
)
from ledger_node.testing import TemporaryNode


@pytest.fixture(scope="module")
def client() -> Iterator[Client]:
    with TemporaryNode("--database-url=off") as node:
        node.client.create_ledger("EUR", scale=2)
        node.client.open_accounts(["issued", "used"], ledger="EUR", min_balance=UNLIMITED)
        yield node.client


def open_customer(client: Client, owner: str) -> None:
    """Gives the customer 500 and a grant of 100 that never expires."""
    client.open_accounts(owner, ledger="EUR")
    client.open_accounts(f"{owner}:plan", ledger="EUR", grant=Grant(owner))
    client.send("issued", [Destination(owner, amount=500), Destination(f"{owner}:plan", amount=100)], 600)


def test_a_grant_expires_when_the_day_begins_in_its_zone(client: Client) -> None:
    open_customer(client, "c1")
    client.open_accounts("c1:may", ledger="EUR", grant=Grant("c1", expires_at=date(2090, 6, 1), time_zone="UTC+2"))
    assert client.account("c1:may").grant == GrantStatus("c1", datetime(2090, 5, 31, 22, tzinfo=UTC), 50, False)
    assert client.account("c1:plan").grant == GrantStatus("c1", None, 50, False)
    assert client.account("c1").grant is None


def test_a_hold_lowers_what_is_spendable_but_not_what_is_posted(client: Client) -> None:
    open_customer(client, "c2")
    receipt = client.send([Source("c2", grants=True)], "used", 130, pending=True, return_balances=True)
    assert ResultingBalance("c2", Decimal(500), Decimal(470), Decimal(470)) in receipt.balances
    assert client.balance("c2", grants=True).grants == [GrantBalance("c2:plan", None, 50, Decimal(100), Decimal(0))]
    plain = client.balance("c2")
    assert (plain.spendable, plain.grants) == (None, None)


def test_an_event_has_the_spendable_balance(client: Client) -> None:
    open_customer(client, "c3")
    receipt = client.send([Source("c3", grants=True)], "used", 30, return_balances=True)
    [event] = (event for event in client.list_events(newest_first=True).events if event.object_id == receipt.id)
    assert ResultingBalance("c3", Decimal(500), Decimal(500), Decimal(570)) in event.balances


def test_a_balance_passes_on_its_time_and_its_consistency(client: Client) -> None:
    with pytest.raises(CallFailed, match="NO_PROJECTION"):
        client.balance("used", before=date(2024, 6, 1))
    with pytest.raises(CallFailed, match="token"):
        client.balance("used", grants=True, consistency=at_least("no token"))


def test_up_to_zero_repays_a_debt(client: Client) -> None:
    client.open_accounts(["debtor", "sponsor"], ledger="EUR", min_balance=UNLIMITED)
    client.transfer("debtor", "used", 30)
    destinations = [Destination("debtor", up_to=0), Destination("used", share="remaining")]
    client.send([Source("sponsor", max=30), Source("issued")], destinations, 100)
    assert [client.balance(name).posted for name in ("debtor", "sponsor")] == [0, -30]


def test_a_hold_names_the_transfer_that_ended_it(client: Client) -> None:
    def ending() -> str | None:
        hold = client.get_transfer("job").hold
        assert hold
        return hold.resolved_by

    client.hold("issued", "used", 5, id="job")
    assert ending() is None
    client.void("job", id="cancellation")
    assert ending() == "cancellation"


def test_the_timeout_of_a_settlement_covers_the_check_of_the_rules() -> None:
    async def settle(address: str) -> None:
        client = AsyncClient(address, timeout=3600)
        async with asyncio.timeout(30):
            with pytest.raises(CallFailed):
                await client.settle("job", 1, sources=[Source("a", grants=True)], destinations="b", timeout=0.05)
        await client.close()

    with socket.create_server(("127.0.0.1", 0)) as silent:
        asyncio.run(settle(f"127.0.0.1:{silent.getsockname()[1]}"))
