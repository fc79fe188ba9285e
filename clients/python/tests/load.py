"""The load generator of `./scripts/bench clients`. Its argument is a job in JSON, and it prints calls per second."""

import asyncio
import json
import sys
from collections.abc import Awaitable
from decimal import Decimal
from time import monotonic

from ledger_node import AsyncClient, Transfer, _caller

JOB = json.loads(sys.argv[1])
LINE: str = JOB["line"]
ACCOUNTS: list[str] = JOB["accounts"]
FEES, TAXES, *CUSTOMERS = ACCOUNTS
VALUE = b"x" * JOB["valueBytes"]
PRICE, FEE, TAX = Decimal("9.00"), Decimal("0.30"), Decimal("0.70")


def call(client: AsyncClient, n: int) -> Awaitable[object]:
    """Makes the same call as bench/load/client-calls.ts."""
    if LINE == "balance":
        return client.balance(ACCOUNTS[n % len(ACCOUNTS)])
    if LINE == "produce":
        return client.produce(VALUE)
    count = len(CUSTOMERS)
    buyer, seller = CUSTOMERS[n % count], CUSTOMERS[(n + 1 + n % (count - 1)) % count]
    return client.transaction([Transfer(buyer, seller, PRICE), Transfer(buyer, FEES, FEE), Transfer(buyer, TAXES, TAX)])


async def run(client: AsyncClient, seconds: float) -> float:
    calls, start = 0, monotonic()

    async def caller() -> None:
        nonlocal calls
        while calls == 0 or monotonic() - start < seconds:
            calls += 1
            await call(client, calls)

    await asyncio.gather(*(caller() for _ in range(JOB["inFlight"])))
    return calls / (monotonic() - start)


async def main() -> None:
    if JOB["isUnary"]:
        _caller._BATCHED.clear()
    async with AsyncClient(JOB["addresses"], timeout=120) as client:
        await run(client, JOB["warmUpSeconds"])
        print(await run(client, JOB["seconds"]))


asyncio.run(main())
