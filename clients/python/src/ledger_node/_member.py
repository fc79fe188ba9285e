"""One JoinConsumer call."""

import asyncio
from collections import OrderedDict, deque
from collections.abc import AsyncIterator

from ._caller import LOG
from ._errors import CallFailed
from ._link import Link
from ._views import Record, record_of
from .proto.log_pb2 import JoinConsumerRequest, JoinConsumerResponse, PartitionPosition

# The time allowed for committing the final positions.
_LEAVE_TIMEOUT = 3
# This pause lets the positions of many records share one message.
_REPORT_PAUSE = 0.01
# Reading pauses at this many records.
_MAX_WAITING_RECORDS = 4000


class Member:
    """Reads responses as they arrive, so that a revocation takes effect before the records sent ahead of it."""

    def __init__(self, link: Link, first: JoinConsumerRequest) -> None:
        self.was_accepted = False
        self._first = first
        # The partitions that have records take turns, so that the backlog of one does not delay the others.
        self._queues: OrderedDict[int, deque[Record]] = OrderedDict()
        self._count = 0
        self._done: dict[int, int] = {}
        self._assigned = self._confirmed = 0
        self._is_leaving = False
        self._arrived, self._taken, self._progressed = asyncio.Event(), asyncio.Event(), asyncio.Event()
        self._receiver = asyncio.create_task(self._receive(link))

    async def take(self) -> Record | None:
        """Waits for the next record. Returns None after `leave`, and raises the error that ended the call."""
        # A loop body that never awaits would otherwise block revocations and reports.
        await asyncio.sleep(0)
        while not self._is_leaving:
            if self._receiver.done():
                raise self._receiver.result()
            # No record is being processed now, so revoked partitions may move.
            if self._confirmed != self._assigned:
                self._confirmed = self._assigned
                self._progressed.set()
            if self._queues:
                self._taken.set()
                partition, queue = self._queues.popitem(last=False)
                if len(queue) > 1:
                    self._queues[partition] = queue
                self._count -= 1
                return queue.popleft()
            self._arrived.clear()
            await self._arrived.wait()
        return None

    def done(self, record: Record) -> None:
        self._done[record.partition] = record.offset + 1
        self._progressed.set()

    async def leave(self) -> None:
        """Reports the final positions. If that fails, the next member gets some records again."""
        self._is_leaving = True
        for event in (self._arrived, self._taken, self._progressed):
            event.set()
        try:
            await asyncio.wait([self._receiver], timeout=_LEAVE_TIMEOUT)
        finally:
            self._receiver.cancel()

    async def _requests(self) -> AsyncIterator[bytes]:
        yield self._first.SerializeToString()
        is_last = False
        while not is_last:
            await asyncio.sleep(_REPORT_PAUSE)
            await self._progressed.wait()
            self._progressed.clear()
            done = [PartitionPosition(partition=each, next_offset=offset) for each, offset in self._done.items()]
            self._done, is_last = {}, self._is_leaving
            yield JoinConsumerRequest(done=done, confirmed_assignment=self._confirmed).SerializeToString()

    async def _receive(self, link: Link) -> CallFailed:
        stream = None
        try:
            stream = await link.stream(LOG + "JoinConsumer", self._requests())
            self.was_accepted = await stream.is_accepted()
            while True:
                self._store(JoinConsumerResponse.FromString(await stream.read()))
                while self._count >= _MAX_WAITING_RECORDS and not self._is_leaving:
                    self._taken.clear()
                    await self._taken.wait()
        except CallFailed as error:
            return error
        finally:
            self._arrived.set()
            if stream:
                stream.cancel()

    def _store(self, response: JoinConsumerResponse) -> None:
        self.was_accepted = True
        if response.HasField("record"):
            self._queues.setdefault(response.partition, deque()).append(record_of(response.record, response.partition))
            self._count += 1
        else:
            kept = {position.partition for position in response.assigned}
            self._queues = OrderedDict(item for item in self._queues.items() if item[0] in kept)
            self._count = sum(map(len, self._queues.values()))
            self._assigned = response.assignment_number
        self._arrived.set()
