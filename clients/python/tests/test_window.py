import asyncio
import json
from pathlib import Path
from time import monotonic

import pytest

from ledger_node import CallFailed
from ledger_node._placement import Placement
from ledger_node._window import COMMON_LANE, MAX_IN_FLIGHT, MIN_IN_FLIGHT, Lane, Window
from ledger_node.proto import ledger_pb2 as pb
from ledger_node.proto.log_pb2 import GetServersResponse

HOUR = 3600
TABLE = json.loads((Path(__file__).parents[3] / "test/languages/windows.json").read_text())


async def capacity(window: Window) -> int:
    entered = await asyncio.gather(*(window.enter(0) for _ in range(MAX_IN_FLIGHT + 1)), return_exceptions=True)
    for _ in range(count := entered.count(False)):
        window.leave()
    return count


@pytest.mark.parametrize("name", TABLE)
def test_shared_table(name: str) -> None:
    window = Window(MIN_IN_FLIGHT)
    for step in TABLE[name]:
        # These four accounts are in different partitions.
        lane = lane_between("abcd"[step["lane"][0]], "abcd"[step["lane"][1]]) if "lane" in step else COMMON_LANE
        time, timeout, after = (step.get(key, 0) * HOUR for key in ("hours", "timeout", "after"))
        match step["event"]:
            case "quick" | "overloaded":
                for _ in range(step["count"]):
                    window.record(0, step["event"] == "overloaded")
            case "fill":
                assert asyncio.run(fill(window, [lane] * (step["count"] + 1))) == step["count"], step
            case "leave":
                for _ in range(step["count"]):
                    window.leave(lane)
            case "took":
                window.record(time, True)
            case "needs":
                assert window.is_too_late(monotonic() + 0.9 * time, timeout), step
                assert not window.is_too_late(monotonic() + 1.1 * time, timeout), step
            case "attempt":
                assert window.attempt_time(timeout, monotonic() + after) == time, step
            case unknown:
                pytest.fail(f"The event {unknown} is unknown.")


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
