import asyncio
from time import monotonic

import pytest

from ledger_node import CallFailed
from ledger_node._placement import Placement
from ledger_node._window import MAX_IN_FLIGHT, MIN_IN_FLIGHT, Lane, Window
from ledger_node.proto import ledger_pb2 as pb
from ledger_node.proto.log_pb2 import GetServersResponse

HOUR = 3600


async def capacity(window: Window) -> int:
    entered = await asyncio.gather(*(window.enter(0) for _ in range(MAX_IN_FLIGHT + 1)), return_exceptions=True)
    for _ in range(count := entered.count(False)):
        window.leave()
    return count


def test_the_window_shrinks_and_recovers() -> None:
    async def run() -> None:
        window = Window(MAX_IN_FLIGHT)
        for is_overloaded, expected in ((True, MIN_IN_FLIGHT), (False, MAX_IN_FLIGHT)):
            for _ in range(10 * MAX_IN_FLIGHT):
                window.record(0, is_overloaded)
            assert await capacity(window) == expected

    asyncio.run(run())


def test_a_waiter_that_gives_up_passes_its_slot_on() -> None:
    async def run() -> None:
        window = Window(MAX_IN_FLIGHT)
        for _ in range(MAX_IN_FLIGHT):
            await window.enter(0)
        early, admitted, last = (asyncio.create_task(window.enter(monotonic() + 60)) for _ in range(3))
        with pytest.raises(CallFailed, match="no answer in time"):
            await window.enter(0)
        early.cancel()
        window.leave()
        admitted.cancel()
        assert await last
        assert await capacity(window) == 0

    asyncio.run(run())


def test_slow_responses_lengthen_attempts_and_refuse_late_writes() -> None:
    window, now = Window(MAX_IN_FLIGHT), monotonic()
    assert not window.is_too_late(now + 2 * HOUR, 10 * HOUR)
    window.record(HOUR, True)
    assert window.is_too_late(now + 2 * HOUR, 10 * HOUR)
    assert not window.is_too_late(now + 4 * HOUR, 10 * HOUR)
    assert [window.attempt_time(timeout * HOUR, now) for timeout in (10, 6)] == [4 * HOUR, 3 * HOUR]
    assert window.attempt_time(10 * HOUR, now + 3 * HOUR) == 0


def lane_between(payer: str, payee: str, partitions: int = 4) -> Lane:
    request = pb.CreateTransfersRequest(transfers=[pb.Transfer(debit_account=payer, credit_account=payee)])
    return Placement(GetServersResponse(ledger_partitions=partitions, partition_leaders=["n"])).lane_of(request, "id")


async def fill(window: Window, lanes: list[Lane]) -> int:
    return (await asyncio.gather(*(window.enter(0, lane) for lane in lanes), return_exceptions=True)).count(False)


def test_writes_that_wait_for_one_partition_leave_room_for_others() -> None:
    async def run() -> None:
        window = Window(MIN_IN_FLIGHT)
        # Only a and e are in the same partition.
        for payer, payee, expected in (("a", "b", 256), ("b", "a", 0), ("a", "e", 32), ("a", "c", 16)):
            assert await fill(window, [lane_between(payer, payee)] * 600) == expected
        stuck, healthy = (asyncio.create_task(window.enter(monotonic() + 60, lane_between("a", to))) for to in "be")
        await asyncio.sleep(0)
        window.leave(lane_between("a", "e"))
        assert await healthy
        assert not stuck.done()

    asyncio.run(run())


def test_many_lanes_do_not_multiply_the_window() -> None:
    lanes = [lane_between(f"a{i}", f"a{j}", 64) for i in range(64) for j in range(64)]
    assert asyncio.run(fill(Window(MIN_IN_FLIGHT), lanes)) <= 2.5 * MIN_IN_FLIGHT
