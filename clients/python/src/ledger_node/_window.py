"""Limits the calls in flight. The window of writes adapts to the cluster's pace, as docs/limits.md describes."""

import asyncio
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


class Lane(NamedTuple):
    """The writes that need the same partitions, so that a partition that is down holds up no others."""

    low: int
    high: int
    # The part of the window that the lane can use even if other lanes have filled the window.
    share: float


# The lane of the calls whose partitions are unknown or don't matter.
COMMON_LANE = Lane(-1, -1, 1 / 8)


class Window:
    """asyncio.Semaphore cannot change its size, and searches its waiters for each call."""

    def __init__(self, size: int) -> None:
        self._limit: float = size
        self._in_flight = 0
        self._in_lane: Counter[Lane] = Counter()
        # The lanes with waiting calls, starting with the one whose turn is next.
        self._waiting: OrderedDict[Lane, OrderedDict[asyncio.Future[None], None]] = OrderedDict()
        self._longest = self._forget_at = 0.0

    async def enter(self, deadline: float, lane: Lane = COMMON_LANE) -> bool:
        """Takes a slot, and returns whether it had to wait for one."""
        is_free = self._in_flight < self._limit and not self._waiting
        if is_free or (lane not in self._waiting and self._is_below_share(lane)):
            self._in_lane[lane] += 1
            self._in_flight += 1
            return False
        turn: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self._waiting.setdefault(lane, OrderedDict())[turn] = None
        try:
            async with asyncio.timeout(deadline - monotonic()):
                await turn
        except (TimeoutError, asyncio.CancelledError) as error:
            self._remove(lane, turn)
            if turn.done() and not turn.cancelled():
                self.leave(lane)
            if isinstance(error, TimeoutError):
                raise timed_out() from None
            raise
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
        if not turn.cancelled():
            self._in_flight += 1
            self._in_lane[lane] += 1
            turn.set_result(None)

    def _remove(self, lane: Lane, turn: asyncio.Future[None]) -> None:
        if turns := self._waiting.get(lane):
            turns.pop(turn, None)
            if not turns:
                del self._waiting[lane]
