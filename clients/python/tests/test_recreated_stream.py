"""A stream is deleted and created again while its reader is cut off. It needs `npm run build`."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import aclosing, asynccontextmanager, suppress

import pytest

from ledger_node import AsyncClient, CallFailed
from ledger_node._caller import LOG
from ledger_node.proto import log_pb2 as pb
from ledger_node.testing import TemporaryNode


@asynccontextmanager
async def reader_of_orders() -> AsyncIterator[tuple[AsyncClient, AsyncClient, Callable[[], Awaitable[None]]]]:
    """Yields a direct client, one behind a proxy, and a function that replaces the stream while the proxy is cut."""
    writers: list[asyncio.StreamWriter] = []
    is_open = asyncio.Event()
    is_open.set()

    async def copy(source: asyncio.StreamReader, target: asyncio.StreamWriter) -> None:
        writers.append(target)
        with suppress(ConnectionError):
            while data := await source.read(65536):
                target.write(data)
        target.close()

    async def forward(near_reader: asyncio.StreamReader, near_writer: asyncio.StreamWriter) -> None:
        await is_open.wait()
        host, port = node.address.split(":")
        far_reader, far_writer = await asyncio.open_connection(host, int(port))
        await asyncio.gather(copy(near_reader, far_writer), copy(far_reader, near_writer))

    async def recreate() -> None:
        is_open.clear()
        for writer in writers:
            writer.transport.abort()
        request = pb.DeleteStreamRequest(name="orders")
        await admin._caller.call(LOG + "DeleteStream", request, pb.DeleteStreamResponse, "once", None)
        await admin.create_stream("orders")
        for i in range(3):
            await admin.produce(f"new {i}", stream="orders")
        is_open.set()

    with TemporaryNode("--database-url=off") as node:
        proxy = await asyncio.start_server(forward, "127.0.0.1", 0)
        address = f"127.0.0.1:{proxy.sockets[0].getsockname()[1]}"
        async with AsyncClient(node.address, timeout=60) as admin, AsyncClient(address, timeout=60) as reader:
            await admin.create_stream("orders")
            yield admin, reader, recreate
        proxy.close()


def test_a_reader_is_told() -> None:
    async def main() -> None:
        async with reader_of_orders() as (admin, reader, recreate), aclosing(reader.consume("orders")) as records:
            await admin.produce("old", stream="orders")
            assert (await anext(records)).value == b"old"
            await recreate()
            with pytest.raises(CallFailed, match="was deleted"):
                await anext(records)

    asyncio.run(main())


def test_a_member_that_started_at_the_latest_record_gets_all_new_records() -> None:
    async def main() -> None:
        async with (
            reader_of_orders() as (admin, reader, recreate),
            aclosing(reader.join("billing", stream="orders", start="latest")) as records,
        ):
            first = asyncio.ensure_future(anext(records))
            async with asyncio.timeout(60):
                while not (await admin.describe_stream("orders")).positions:
                    await asyncio.sleep(0.02)
                await admin.produce("old", stream="orders")
                assert (await first).value == b"old"
                await recreate()
                assert (await anext(records)).value == b"new 0"

    asyncio.run(main())
