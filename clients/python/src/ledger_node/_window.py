"""Limits the calls in flight. The window of writes adapts to the cluster's pace; see docs/internals/overload.md."""

import asyncio
import math
from collections import Counter, OrderedDict
from time import monotonic
from typing import NamedTuple

from ._errors import timed_out

# The limit applies separately to reads and writes, so that writes that wait for a leader do not hold up reads.
MAX_IN_FLIGHT = 2048
# This many writes keep a node busy. The client sends more only once the cluster has shown that it keeps up.
MIN_IN_FLIGHT = 256
# A response time counts for this many seconds, or for twice its own length.
_MEMORY = 2.0
# Waiting calls whose deadlines are this close share a timer. With one timer each, the event loop's heap and the garbage
# collector would make every call slower the more calls are waiting.
_TIMER_STEP = 0.02


class Lane(NamedTuple):
    """The writes that need the same partitions, so that a partition that is down holds up no others."""

    low: int
    high: int
    # The part of the window that the lane can use even if other lanes have filled the window.
    share: float


# The lane of the calls whose partitions are unknown or don't matter.
COMMON_LANE = Lane(-1, -1, 1 / 8)


class _Expiry:
    """Fails the turns that have not come by a deadline."""

    def __init__(self, deadline: float) -> None:
        self.turns: set[asyncio.Future[bool]] = set()
        self.has_passed = False
        self.timer = asyncio.get_running_loop().call_later(deadline - monotonic(), self._expire)

    def _expire(self) -> None:
        self.has_passed = True
        for turn in self.turns:
            if not turn.done():
                turn.set_result(False)


class Window:
    """asyncio.Semaphore cannot change its size, and searches its waiters for each call."""

    def __init__(self, size: int) -> None:
        self._limit: float = size
        self._in_flight = 0
        self._in_lane: Counter[Lane] = Counter()
        # The lanes with waiting calls, starting with the one whose turn is next.
        self._waiting: OrderedDict[Lane, OrderedDict[asyncio.Future[bool], None]] = OrderedDict()
        self._expiries: dict[float, _Expiry] = {}
        self._longest = self._forget_at = 0.0

    async def enter(self, deadline: float, lane: Lane = COMMON_LANE) -> bool:
        """Takes a slot, and returns whether it had to wait for one."""
        is_free = self._in_flight < self._limit and not self._waiting
        if is_free or (lane not in self._waiting and self._is_below_share(lane)):
            self._in_lane[lane] += 1
            self._in_flight += 1
            return False
        turn: asyncio.Future[bool] = asyncio.get_running_loop().create_future()
        self._waiting.setdefault(lane, OrderedDict())[turn] = None
        due = deadline if math.isinf(deadline) else math.ceil(deadline / _TIMER_STEP) * _TIMER_STEP
        if (expiry := self._expiries.get(due)) is None or expiry.has_passed:
            expiry = self._expiries[due] = _Expiry(due)
        expiry.turns.add(turn)
        try:
            if not await turn:
                raise timed_out()
        except asyncio.CancelledError:
            if turn.done() and not turn.cancelled() and turn.result():
                self.leave(lane)
            raise
        finally:
            self._remove(lane, turn)
            expiry.turns.remove(turn)
            if not expiry.turns:
                expiry.timer.cancel()
                self._expiries.pop(due, None)
        return True

    def leave(self, lane: Lane = COMMON_LANE) -> None:
        self._in_flight -= 1
        self._in_lane[lane] -= 1
        while lane in self._waiting and self._is_below_share(lane):
            self._admit(lane)
        while self._waiting and self._in_flight < self._limit:
            self._admit(next(iter(self._waiting)))

    def record(self, took: float, is_overloaded: bool) -> None:
        """Takes note of a response. The window grows more slowly than it shrinks, so that few responses stay slow."""
        if took >= self._response_time(now := monotonic()):
            self._longest, self._forget_at = took, now + max(_MEMORY, 2 * took)
        if is_overloaded:
            self._limit = max(self._limit - 1, MIN_IN_FLIGHT)
        elif self._limit < MAX_IN_FLIGHT:
            self._limit += 1 / 4

    def attempt_time(self, timeout: float, now: float) -> float:
        """This is long enough for a busy node, and leaves half of the timeout for a retry if the node goes silent."""
        return min(4 * self._response_time(now), timeout / 2)

    def is_too_late(self, deadline: float, timeout: float) -> bool:
        """Whether a write has waited so long that sending it would probably leave its outcome unknown."""
        now = monotonic()
        return deadline - now < min(max(3 * self._response_time(now), timeout / 10), timeout / 2)

    def _response_time(self, now: float) -> float:
        return self._longest if now < self._forget_at else 0

    def _is_below_share(self, lane: Lane) -> bool:
        # With very many lanes, one slot for each would multiply the window.
        least = 1 if self._in_flight < 2 * self._limit else 0
        return self._in_lane[lane] < max(least, int(lane.share * self._limit))

    def _admit(self, lane: Lane) -> None:
        self._waiting.move_to_end(lane)
        self._remove(lane, turn := next(iter(self._waiting[lane])))
        if not turn.done():
            self._in_flight += 1
            self._in_lane[lane] += 1
            turn.set_result(True)

    def _remove(self, lane: Lane, turn: asyncio.Future[bool]) -> None:
        if turns := self._waiting.get(lane):
            turns.pop(turn, None)
            if not turns:
                del self._waiting[lane]
