"""Sends the calls of one event loop iteration in one message of a BatchCalls stream."""

import asyncio
import math
from collections.abc import AsyncIterator, Callable
from time import monotonic

from grpc import StatusCode

from ._errors import CallFailed, from_status, may_have_been_applied, overloaded, timed_out, unavailable
from ._link import Link
from .proto.ledger_pb2 import BatchCallsRequest, BatchCallsResponse

# Batches are small, so that the server works on one while the client prepares the next.
MAX_BATCH_CALLS = 128
_MAX_BATCH_BYTES = 256 << 10
_MAX_TIMEOUT_MS = 0xFFFF_FFFF
# One periodic check of all deadlines is much cheaper than a timer for each call.
_SWEEP_INTERVAL = 0.05
_UNARY_FALLBACK = 10
# A call is not sent if the program has held it up for longer than this, and has left it less time than this.
_STALL = 1.0

# None means that the server has certainly not started the call, which should be made as a unary call.
Answer = bytes | CallFailed | None


class Batcher:
    def __init__(self, link: Link, on_leader_named: Callable[[str], None]) -> None:
        self._link = link
        self._on_leader_named = on_leader_named
        self._loop = asyncio.get_running_loop()
        self._pending: dict[int, tuple[asyncio.Future[Answer], float]] = {}
        self._unsent: dict[int, tuple[str, bytes, float]] = {}
        self._has_unsent = asyncio.Event()
        self._next_id = 0
        self._sweeper: asyncio.TimerHandle | None = None
        self.replace_at = math.inf
        self.task = asyncio.create_task(self._run())

    def call(self, method: str, request: bytes, deadline: float) -> asyncio.Future[Answer]:
        answer: asyncio.Future[Answer] = self._loop.create_future()
        if self.task.done():
            answer.set_result(None)
            return answer
        id = self._next_id = (self._next_id + 1) & 0xFFFF_FFFF
        self._pending[id] = (answer, deadline)
        self._unsent[id] = (method, request, monotonic())
        self._has_unsent.set()
        if self._sweeper is None:
            self._sweeper = self._loop.call_later(_SWEEP_INTERVAL, self._sweep)
        return answer

    def _settle(self, id: int, answer: Answer) -> None:
        self._unsent.pop(id, None)
        call = self._pending.pop(id, None)
        if call and not call[0].done():
            call[0].set_result(answer)

    def _is_stalled(self, id: int, now: float) -> bool:
        return id in self._unsent and now - self._unsent[id][2] > _STALL > self._pending[id][1] - now

    def _sweep(self) -> None:
        now = monotonic()
        for id in [id for id, (_, deadline) in self._pending.items() if deadline <= now]:
            self._settle(id, overloaded() if self._is_stalled(id, now) else timed_out())
        self._sweeper = self._loop.call_later(_SWEEP_INTERVAL, self._sweep) if self._pending else None

    async def _requests(self) -> AsyncIterator[bytes]:
        while await self._has_unsent.wait() and not self.task.done():
            batch, size, previous, now = BatchCallsRequest(), 0, "", monotonic()
            add = batch.calls.add
            for id in list(self._unsent)[:MAX_BATCH_CALLS]:
                if self._is_stalled(id, now):
                    self._settle(id, overloaded())
                    continue
                method, request, _ = self._unsent.pop(id)
                answer, deadline = self._pending[id]
                if answer.cancelled():
                    del self._pending[id]
                    continue
                timeout_ms = int((deadline - now) * 1000)
                if not 1 <= timeout_ms <= _MAX_TIMEOUT_MS:
                    timeout_ms = 1 if timeout_ms < 1 else _MAX_TIMEOUT_MS
                add(id=id, method=None if method == previous else method, request=request, timeout_ms=timeout_ms)
                previous = method
                size += len(request)
                if size >= _MAX_BATCH_BYTES:
                    break
            if not self._unsent:
                self._has_unsent.clear()
            if batch.calls:
                yield batch.SerializeToString()

    async def _run(self) -> None:
        cause, is_refusal = unavailable("CONNECTION_LOST", "The connection was closed."), False
        stream = response = None
        try:
            stream = await self._link.stream("/ledger.v1.Ledger/BatchCalls", self._requests())
            while response is None or not response.closing_status:
                response = BatchCallsResponse.FromString(await stream.read())
                self._deliver(response)
            cause, is_refusal = from_status(response.closing_status), True
        except CallFailed as error:
            cause = error
            is_refusal = response is None and (error.from_server or error.code == StatusCode.UNIMPLEMENTED)
        finally:
            if stream:
                stream.cancel()
            self._end(cause, may_have_started=not is_refusal or may_have_been_applied(cause))

    def _deliver(self, response: BatchCallsResponse) -> None:
        if response.leader:
            self._on_leader_named(response.leader)
        for result in response.results:
            if result.status:
                error = from_status(result.status)
                self._settle(result.id, None if error.reason == "METHOD_NOT_BATCHED" else error)
            else:
                self._settle(result.id, result.response)

    def _end(self, cause: CallFailed, may_have_started: bool) -> None:
        is_lasting = cause.code == StatusCode.UNIMPLEMENTED or cause.reason == "TOO_MANY_STREAMS"
        self.replace_at = monotonic() + _UNARY_FALLBACK if is_lasting else 0
        self._has_unsent.set()
        for id in list(self._pending):
            if may_have_started and id not in self._unsent:
                self._settle(id, unavailable("CONNECTION_LOST", f"{self._link.name}: {cause.message}"))
            else:
                self._settle(id, None)
