"""The client for asyncio."""

import asyncio
import math
import re
from collections.abc import Callable, Iterable
from time import monotonic
from typing import Self

from google.protobuf.message import Message

from ._accounts import AccountCalls
from ._caller import Caller, Kind, M
from ._credentials import Tls, TokenCache
from ._directory import Directory
from ._events import EventCalls
from ._history import HistoryCalls
from ._money import MoneyCalls
from ._values import names


class AsyncClient(AccountCalls, MoneyCalls, HistoryCalls, EventCalls):
    """Share one client among the tasks of one event loop, so that it can batch their calls.

    Args:
        addresses: The host:port of one or more nodes, or of a proxy. The client discovers the other nodes.
        tls: Enables TLS.
        access_token: An access key or a JWT, or a function that returns the current one. The function runs in a thread,
            up to once a second and after a node has rejected the token, so it should cache an expensive token.
        cluster_id: Restricts the client to one cluster. By default, it stays with the one that it first connects to.
        timeout: Seconds for a call with all its retries, and for a stream's search for a node.
        attempt_timeout: Seconds that a call waits for one node before it tries another.
    """

    def __init__(
        self,
        addresses: Iterable[str],
        *,
        tls: Tls | None = None,
        access_token: str | Callable[[], str] | None = None,
        cluster_id: str | None = None,
        timeout: float = 10,
        attempt_timeout: float = 3,
    ) -> None:
        seeds = names(addresses)
        if not seeds or not all(re.fullmatch(r"[^\s/,]+:\d+", address) for address in seeds):
            raise ValueError(f"Give one or more addresses of the form host:port, not {addresses!r}.")
        if not (0 < timeout < math.inf and attempt_timeout > 0):
            raise ValueError("A timeout must be a positive number of seconds.")
        self._caller = Caller(Directory(seeds, cluster_id, tls, TokenCache(access_token)), timeout, attempt_timeout)
        self._members = set()

    @property
    def consistency_token(self) -> str:
        """Covers everything that this client has read from or written to the ledger; see `at_least`."""
        return self._caller.seen.token()

    async def call(self, method: str, request: Message, response_type: type[M], *, kind: Kind = "once") -> M:
        """Makes any unary call, such as "/log.v1.Log/ListStreams", with the messages of `ledger_node.proto`.

        After a lost response, it is retried only if `kind` is "read" or "idempotent".
        """
        return await self._caller.call(method, request, response_type, kind)

    async def close(self) -> None:
        """Commits the positions of consumers and ends all streams. Writes in flight raise `OutcomeUnknown`."""
        try:
            await asyncio.gather(*(member.leave() for member in self._members))
        finally:
            await self._caller.directory.close()

    async def __aenter__(self) -> Self:
        """Waits until a node has answered. Without `async with`, the first call connects."""
        try:
            await self._caller.directory.tokens.metadata(self._caller.timeout)
            await self._caller.directory.pick(monotonic() + self._caller.timeout, wants_leader=True)
        except BaseException:
            await self.close()
            raise
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()
