"""The load generator of `./scripts/bench burst`. Its argument is a job in JSON, and it prints how the calls ended."""

import asyncio
import itertools
import json
import sys
from time import monotonic

from ledger_node import AsyncClient, CallFailed, Destination, OutcomeUnknown, Source

JOB = json.loads(sys.argv[1])
FEES = Destination("income:fees", share="12%"), Destination("tax:payable", share="remaining")


async def order(client: AsyncClient, n: int, end: float) -> str:
    """Places an order like those of bench/orders/shop.ts."""
    buyer, seller = n % JOB["buyers"], n % JOB["sellers"]
    sources = [Source(f"customers:{buyer}:bonus"), Source(f"customers:{buyer}:cash")]
    shares = [Destination(f"sellers:{seller}:payable", share="85%"), *FEES]
    labels = {"order": str(n), "seller": str(seller)}
    try:
        await client.send(sources, shares, "49.90", id=f"order-{n}", ledger="EUR", labels=labels)
    except CallFailed as error:
        return "unknown" if isinstance(error, OutcomeUnknown) else "notDone"
    return "inTime" if monotonic() < end else "later"


async def main() -> None:
    endings, numbers = dict.fromkeys(("inTime", "later", "notDone", "unknown"), 0), itertools.count()
    async with AsyncClient(JOB["addresses"]) as client:
        end = monotonic() + JOB["seconds"]

        async def caller() -> None:
            while monotonic() < end:
                ending = await order(client, next(numbers), end)
                endings[ending] += 1

        await asyncio.gather(*(caller() for _ in range(JOB["inFlight"])))
    print(json.dumps(endings))


asyncio.run(main())
