"""Retries calls, and resumes streams on another node."""

import asyncio
from collections.abc import AsyncGenerator, Callable
from contextlib import aclosing
from time import monotonic
from typing import Literal, TypeVar

from google.protobuf.message import Message
from grpc import StatusCode

from . import _errors as errors
from ._consistency import SeenPositions
from ._controls import RULES_WITH_CONTROLS, has_controls
from ._directory import Directory, backoff
from ._errors import CallFailed
from ._link import Link
from .proto.ledger_pb2 import CreateTransfersResponse, ItemResult, ReadPosition, TransactionResponse
from .proto.log_pb2 import GetServersRequest, GetServersResponse

T = TypeVar("T")
M = TypeVar("M", bound=Message)
# An `idempotent` write is safe to repeat. A `once` write is not repeated if it may have been applied.
Kind = Literal["read", "idempotent", "once"]

LEDGER = "/ledger.v1.Ledger/"
LOG = "/log.v1.Log/"
_BATCHED_READS = "GetAccount", "GetBalance", "GetBalances", "GetTransfer", "GetTransaction"
_BATCHED_WRITES = "CreateTransfers", "Send", "PostTransaction", "VoidTransaction", "ReverseTransaction", "LabelTransfer"
_BATCHED = {LOG + "Produce", LOG + "Consume"} | {LEDGER + name for name in _BATCHED_READS + _BATCHED_WRITES}
# A larger request would delay the calls behind it, so it is sent as a unary call.
_MAX_BATCHED_BYTES = 64 << 10
# The limit applies separately to reads and writes, so that writes that wait for a leader do not hold up reads.
_MAX_IN_FLIGHT = 2048
# An attempt with less time than this would only turn a definite error into an unknown outcome.
_MIN_ATTEMPT = 0.1


class Attempts:
    """What a call or a stream remembers of its failures."""

    failures = 0
    timeouts = 0
    has_renewed_token = False
    may_have_been_applied = False
    was_accepted = False
    avoid: tuple[Link, ...] = ()


def payment_result(response: CreateTransfersResponse | TransactionResponse) -> ItemResult:
    """Returns the overall result in the response to one transfer or transaction."""
    if isinstance(response, TransactionResponse):
        return response.result
    return (response.groups or response.results)[0].result


def _undecided(response: Message) -> CallFailed | None:
    """Turns the temporary result of a payment that is waiting for another partition into a temporary error."""
    assert isinstance(response, (CreateTransfersResponse, TransactionResponse))
    item = payment_result(response)
    if item.result == "ok":
        return None
    if item.result == "transfer_under_way":
        return errors.unavailable("OUTCOME_UNKNOWN", item.message)
    return errors.unavailable("PARTITION_UNAVAILABLE", item.message) if item.result == "partition_unavailable" else None


class Caller:
    def __init__(self, directory: Directory, timeout: float, attempt_timeout: float) -> None:
        self.directory = directory
        self.timeout = timeout
        self.seen = SeenPositions()
        self._attempt_timeout = attempt_timeout
        self._read_slots = asyncio.Semaphore(_MAX_IN_FLIGHT)
        self._write_slots = asyncio.Semaphore(_MAX_IN_FLIGHT)

    async def call(self, method: str, request: Message, response_type: type[M], kind: Kind, id: str | None = None) -> M:
        """Makes attempts until one succeeds, the error is permanent or the time is up. Only payments have an `id`."""
        encoded, state = request.SerializeToString(), Attempts()
        deadline = monotonic() + self.timeout
        if self.directory.rules_version < RULES_WITH_CONTROLS and has_controls(request):
            await self._confirm_controls(id)
        slots = self._read_slots if kind == "read" else self._write_slots
        # This needs no timer, because all calls ahead have earlier deadlines.
        await slots.acquire()
        try:
            while True:
                link = None if kind == "read" or state.avoid else self.directory.ready_leader()
                link = link or await self.directory.pick(deadline, kind != "read", state.avoid)
                if (now := monotonic()) >= deadline:
                    raise errors.timed_out()
                # Each timeout doubles the next attempt's time, because a slow query would otherwise never finish.
                limit = self.timeout if kind == "once" else self._attempt_timeout * (1 << min(state.timeouts, 8))
                answer, end = None, min(deadline, now + limit)
                if method in _BATCHED and len(encoded) <= _MAX_BATCHED_BYTES:
                    answer = await self.directory.batcher(link).call(method, encoded, end)
                if answer is None:
                    answer = await self._unary(link, method, encoded, end)
                if isinstance(answer, bytes):
                    response = response_type.FromString(answer)
                    if id is None or (error := _undecided(response)) is None:
                        if isinstance(position := getattr(response, "position", None), ReadPosition):
                            self.seen.observe(position.token)
                        return response
                elif errors.blames_node(error := answer):
                    self.directory.failed(link)
                state.may_have_been_applied |= kind != "read" and errors.may_have_been_applied(error)
                if kind == "once" and state.may_have_been_applied:
                    raise error
                await self._prepare_retry(state, link, error, deadline)
        except CallFailed as last:
            if state.may_have_been_applied:
                raise errors.outcome_unknown(last, id) from last
            last.id = id
            raise
        finally:
            slots.release()

    async def resume(self, session: Callable[[Link, Attempts], AsyncGenerator[T, None]]) -> AsyncGenerator[T, None]:
        """Runs `session` on one node after another, until it returns or the client is closed.

        Gives up if no session has set `was_accepted` within the timeout.
        """
        state, deadline = Attempts(), monotonic() + self.timeout
        try:
            while True:
                link = await self.directory.pick(deadline, False, state.avoid)
                try:
                    async with aclosing(session(link, state)) as items:
                        async for item in items:
                            yield item
                    return
                except CallFailed as error:
                    if state.was_accepted:
                        state, deadline = Attempts(), monotonic() + self.timeout
                    if errors.blames_node(error):
                        self.directory.failed(link)
                    await self._prepare_retry(state, link, error, deadline)
        except CallFailed:
            if not self.directory.is_closed:
                raise

    def follow(self, method: str, request: Message, response_type: type[M]) -> AsyncGenerator[M, None]:
        """Yields the responses of a server stream. The caller updates `request` to say where to resume."""

        async def session(link: Link, state: Attempts) -> AsyncGenerator[M, None]:
            stream = await link.stream(method, request.SerializeToString())
            try:
                state.was_accepted = await stream.is_accepted()
                while True:
                    response = await stream.read()
                    state.was_accepted = True
                    yield response_type.FromString(response)
            finally:
                stream.cancel()

        return self.resume(session)

    async def _confirm_controls(self, id: str | None) -> None:
        try:
            response = await self.call(
                LOG + "GetServers", GetServersRequest(confirm_rules=True), GetServersResponse, "read"
            )
        except CallFailed as error:
            error.id = id
            raise
        if response.rules_version < RULES_WITH_CONTROLS:
            message = "Older nodes would ignore the controls in this request, so it was not sent. Upgrade all nodes."
            raise CallFailed(StatusCode.FAILED_PRECONDITION, "RULES_TOO_OLD", message, id=id)
        self.directory.rules_version = response.rules_version

    async def _unary(self, link: Link, method: str, request: bytes, end: float) -> bytes | CallFailed:
        try:
            return await link.unary(method, request, end - monotonic())
        except CallFailed as error:
            return error

    async def _prepare_retry(self, state: Attempts, link: Link, error: CallFailed, deadline: float) -> None:
        """Waits until the next attempt is due, or raises the error."""
        if error.reason == "CREDENTIALS_INVALID" and not state.has_renewed_token:
            state.has_renewed_token = True
            self.directory.tokens.rejected()
            return
        state.timeouts += error.reason in ("DEADLINE", "PROJECTION_BEHIND")
        # An avoided node is picked only when all usable nodes have been tried.
        has_tried_all = link in state.avoid
        if (
            has_tried_all
            and errors.node_cannot_answer(error)
            and not (state.timeouts or self.directory.is_discovering())
        ):
            raise error
        is_quota = error.code == StatusCode.RESOURCE_EXHAUSTED
        if not is_quota:
            state.avoid = (link,) if has_tried_all else (*state.avoid, link)
        # The server's delay does not apply to another node.
        delay = max(backoff(state.failures), error.retry_after if is_quota or has_tried_all else 0)
        state.failures += 1
        if not errors.is_temporary(error) or deadline - monotonic() < delay + _MIN_ATTEMPT:
            raise error
        await asyncio.sleep(delay)
