"""Limits the calls in flight. The window of writes adapts to the cluster's pace, as docs/limits.md describes."""

import asyncio
from collections import OrderedDict
from time import monotonic

from ._errors import timed_out

# The limit applies separately to reads and writes, so that writes that wait for a leader do not hold up reads.
MAX_IN_FLIGHT = 2048
# This many writes keep a node busy. The client sends more only once the cluster has shown that it keeps up.
MIN_IN_FLIGHT = 256
# A response time counts for this many seconds, or for twice its own length.
_MEMORY = 2.0


class Window:
    """asyncio.Semaphore cannot change its size, and searches its waiters for each call."""

    def __init__(self, size: int) -> None:
        self._limit: float = size
        self._in_flight = 0
        self._waiting: OrderedDict[asyncio.Future[None], None] = OrderedDict()
        self._longest = self._forget_at = 0.0

    async def enter(self, deadline: float) -> bool:
        """Takes a slot, and returns whether it had to wait for one."""
        if self._in_flight < self._limit and not self._waiting:
            self._in_flight += 1
            return False
        turn: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self._waiting[turn] = None
        try:
            async with asyncio.timeout(deadline - monotonic()):
                await turn
        except (TimeoutError, asyncio.CancelledError) as error:
            self._waiting.pop(turn, None)
            if turn.done() and not turn.cancelled():
                self.leave()
            if isinstance(error, TimeoutError):
                raise timed_out() from None
            raise
        return True

    def leave(self) -> None:
        self._in_flight -= 1
        while self._waiting and self._in_flight < self._limit:
            turn, _ = self._waiting.popitem(last=False)
            if not turn.cancelled():
                self._in_flight += 1
                turn.set_result(None)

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
