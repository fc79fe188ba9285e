"""What is particular to Python, against a real node. It needs `npm run build`."""

import asyncio
import gc
import os
import signal
import socket
import subprocess
import sys
import time
import traceback
from collections.abc import Iterator
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from uuid import uuid4

import pytest

from ledger_node import AsyncClient, CallFailed, Client, OutcomeUnknown, Transfer
from ledger_node._field_rules import FIELD_RULES
from ledger_node._link import Link
from ledger_node.proto.cluster_pb2 import BackupChunk, BackupRequest
from ledger_node.testing import TemporaryNode


@pytest.fixture(scope="module")
def node() -> Iterator[TemporaryNode]:
    with TemporaryNode("--database-url=off") as started:
        yield started


def output_of(program: str, node: TemporaryNode) -> str:
    ended = subprocess.run([sys.executable, "-c", program, node.address], capture_output=True, text=True, timeout=120)
    return ended.stdout + ended.stderr


def test_a_call_from_a_second_loop_sends_nothing(node: TemporaryNode) -> None:
    async def main() -> None:
        async with AsyncClient(node.address, timeout=60) as client:
            await client.transfer("bank", "second", 1, ledger="USD")
            with pytest.raises(RuntimeError, match="nothing was sent"):
                await asyncio.to_thread(asyncio.run, client.transfer("bank", "second", 100))
            await client.transfer("bank", "second", 1)
            assert (await client.balance("second")).posted == 2

    asyncio.run(main())


def test_a_marked_field_is_not_sent_under_older_rules(node: TemporaryNode, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(FIELD_RULES, "ledger.v1.Transfer.force", (99, None))
    monkeypatch.setattr("ledger_node._caller.NEWEST_REQUIRED_RULES", 99)
    with Client(node.address, timeout=60) as client:
        client.transfer("bank", "marked", 1, ledger="USD")
        with pytest.raises(CallFailed, match="not sent"):
            client.transfer("bank", "marked", 1, force=True)
        assert client.balance("marked").posted == 1


def test_closing_finishes_earlier_writes(node: TemporaryNode) -> None:
    async def main() -> None:
        async with AsyncClient(node.address, timeout=60, attempt_timeout=60) as client:
            payments = [asyncio.create_task(client.transfer("bank", "closing", 1, ledger="USD")) for _ in range(300)]
        assert all(payment.result().id for payment in payments)

    asyncio.run(main())
    assert node.client.balance("closing").posted == 300


def test_a_client_outlives_its_loop(node: TemporaryNode) -> None:
    client = AsyncClient(node.address, timeout=60)
    for _ in range(3):
        asyncio.run(client.transfer("bank", "later", 1, ledger="USD"))
    assert asyncio.run(client.balance("later")).posted == 3
    asyncio.run(client.close())
    with pytest.raises(CallFailed, match="CLIENT_CLOSED"):
        asyncio.run(client.balance("later"))


def test_an_unused_client_closes_its_connections(node: TemporaryNode) -> None:
    def used() -> tuple[int, int]:
        gc.collect()
        return sum(isinstance(each, Link) for each in gc.get_objects()), len(os.listdir("/dev/fd"))

    node.client.transfer("bank", "leak", 1, ledger="USD")
    links, files = used()
    for _ in range(10):
        Client(node.address, timeout=60).balance("leak")
        asyncio.run(AsyncClient(node.address, timeout=60).balance("leak"))
    deadline = time.monotonic() + 30
    while (now := used())[0] > links or now[1] > files:
        assert time.monotonic() < deadline, (now, links, files)
        time.sleep(0.05)


@pytest.mark.parametrize("call", ["Client(argv[1]).balances('a')", "asyncio.run(AsyncClient(argv[1]).balances('a'))"])
def test_gevent_is_refused_with_advice(node: TemporaryNode, call: str) -> None:
    patch = "from gevent import monkey; monkey.patch_all()"
    assert "gthread" in output_of(
        f"{patch}\nimport asyncio\nfrom sys import argv\nfrom ledger_node import *\n{call}", node
    )


def test_a_child_process_works_or_is_refused_with_advice(node: TemporaryNode) -> None:
    program = """
import asyncio, os, sys
from ledger_node import AsyncClient
client, loop = AsyncClient(sys.argv[1], timeout=60), asyncio.new_event_loop()
def in_child(call):
    if os.fork() == 0:
        try:
            print(call(), flush=True)
        except RuntimeError as error:
            print(error, flush=True)
        os._exit(0)
    os.wait()
in_child(lambda: asyncio.run(client.balances("a")))
loop.run_until_complete(client.balances("a"))
in_child(lambda: asyncio.run(client.balances("a")))
in_child(lambda: asyncio.run(AsyncClient(sys.argv[1]).balances("a")))
in_child(lambda: client.balances("a").send(None))
print(loop.run_until_complete(client.balances("a")))
loop.run_until_complete(client.close())
"""
    output = output_of(program, node)
    assert (output.count("[None]"), output.count("does not survive a fork")) == (2, 3), output


def test_a_timeout_and_a_cancellation_give_the_id_of_the_payment(node: TemporaryNode) -> None:
    async def main() -> None:
        async with AsyncClient(node.address, timeout=600, attempt_timeout=600) as client:
            await client.transfer("bank", "slow", 1, ledger="USD")
            node._process.send_signal(signal.SIGSTOP)
            try:
                with pytest.raises(OutcomeUnknown) as unknown:
                    await client.transfer("bank", "slow", 10, timeout=0.5)
                # This call is sent only if the first one's timeout has left the node in use.
                with pytest.raises(TimeoutError) as cancelled:
                    async with asyncio.timeout(0.1):
                        await client.transfer("bank", "slow", 100, id="cancelled")
            finally:
                node._process.send_signal(signal.SIGCONT)
            assert "with the id cancelled" in "".join(traceback.format_exception(cancelled.value))
            await client.transfer("bank", "slow", 10, id=unknown.value.id)
            await client.transfer("bank", "slow", 100, id="cancelled")
            assert (await client.balance("slow")).posted == 111

    asyncio.run(main())


def test_a_uuid_is_an_id_and_a_date_is_a_time(node: TemporaryNode) -> None:
    client, hold, post, order, leg = node.client, uuid4(), uuid4(), uuid4(), uuid4()
    client.hold("bank", "typed", 5, id=hold, ledger="USD", expires_in=timedelta(days=1))
    client.post(hold, 3, id=post, effective_time=date(2024, 5, 31))
    assert client.get_transfer(post).effective_time == datetime(2024, 5, 31, tzinfo=UTC)
    for id, replayed in (order, False), (str(order), True):
        assert client.transaction([Transfer("bank", "typed", 1, id=leg)], id=id).replayed == replayed
    client.reverse_transaction(order, "0.50")
    assert client.balance("typed").posted == Decimal("3.50")


def test_a_stream_of_responses_ends_or_raises(node: TemporaryNode) -> None:
    chunks = node.client.call_stream("/cluster.v1.Cluster/Backup", BackupRequest(), BackupChunk, kind="read")
    assert sum(len(chunk.data) for chunk in chunks) > 0
    with pytest.raises(CallFailed, match="NO_PROJECTION"):
        list(node.client.journal("USD", "hledger"))


def test_the_helper_says_why_it_has_no_node(monkeypatch: pytest.MonkeyPatch) -> None:
    with pytest.raises(RuntimeError, match="--no-such-flag"):
        TemporaryNode("--no-such-flag")
    monkeypatch.setenv("LEDGER_TEST_SERVER", "no-such-server")
    with pytest.raises(FileNotFoundError, match="npm install"):
        TemporaryNode()


def test_unclosed_client_exits_silently() -> None:
    program = """
import ledger_node
def pay():
    try:
        ledger_node.Client(address).transfer("a", "b", 1, timeout=0.3)
    except ledger_node.CallFailed as error:
        print(error.reason)
pay()
"""
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        program = f"address = '127.0.0.1:{unused.getsockname()[1]}'{program}"
        ended = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, timeout=60, check=True)
    assert ended.stdout
    assert "Task was destroyed" not in ended.stderr
    assert "Traceback" not in ended.stderr
