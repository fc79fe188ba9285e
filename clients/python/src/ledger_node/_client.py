"""The blocking client, which runs an `AsyncClient` in a background thread."""

import asyncio
import os
import threading
from collections.abc import AsyncGenerator, Awaitable, Callable, Generator, Iterable
from functools import wraps
from typing import Concatenate, Self

from ._async_client import AsyncClient
from ._credentials import Tls
from ._process import forked, require_threads


class _BackgroundLoop:
    """All clients share one loop. It starts with the first call, so a server may create clients before it forks."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._loop: asyncio.AbstractEventLoop | None = None
        self._pid = 0

    def run[T](self, start: Callable[[], Awaitable[T]]) -> T:
        async def work() -> T:
            return await start()

        loop = self._running_loop()
        future = asyncio.run_coroutine_threadsafe(work(), loop)
        try:
            return future.result()
        finally:
            # After a KeyboardInterrupt, the call must not keep retrying.
            future.cancel()

    def _running_loop(self) -> asyncio.AbstractEventLoop:
        if self._pid not in (0, os.getpid()):
            raise forked()
        with self._lock:
            if self._loop is None:
                require_threads()
                self._loop, self._pid = asyncio.new_event_loop(), os.getpid()
                threading.Thread(target=self._loop.run_forever, name="ledger-node", daemon=True).start()
            return self._loop


_background = _BackgroundLoop()


def _blocking[**P, T](
    method: Callable[Concatenate[AsyncClient, P], Awaitable[T]],
) -> Callable[Concatenate[Client, P], T]:
    @wraps(method)
    def call(self: Client, /, *args: P.args, **kwargs: P.kwargs) -> T:
        return _background.run(lambda: method(self._client, *args, **kwargs))

    return call


def _iterating[**P, T](
    method: Callable[Concatenate[AsyncClient, P], AsyncGenerator[T]],
) -> Callable[Concatenate[Client, P], Generator[T]]:
    @wraps(method)
    def iterate(self: Client, /, *args: P.args, **kwargs: P.kwargs) -> Generator[T]:
        # When the caller leaves the loop, `items` loses its last reference, and asyncio closes it in the background.
        items = method(self._client, *args, **kwargs)
        while (item := _background.run(lambda: anext(items, None))) is not None:
            yield item

    return iterate


class Client:
    """Has the arguments and methods of `AsyncClient`. Share one among all threads, so that it can batch their calls."""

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
        self._client = AsyncClient(
            addresses,
            tls=tls,
            access_token=access_token,
            cluster_id=cluster_id,
            timeout=timeout,
            attempt_timeout=attempt_timeout,
        )

    @property
    def consistency_token(self) -> str:
        """Covers everything that this client has read from or written to the ledger; see `at_least`."""
        return self._client.consistency_token

    def __enter__(self) -> Self:
        _background.run(self._client.__aenter__)
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    create_ledger = _blocking(AsyncClient.create_ledger)
    open_accounts = _blocking(AsyncClient.open_accounts)
    update_account = _blocking(AsyncClient.update_account)
    account = _blocking(AsyncClient.account)
    balance = _blocking(AsyncClient.balance)
    balances = _blocking(AsyncClient.balances)
    transfer = _blocking(AsyncClient.transfer)
    hold = _blocking(AsyncClient.hold)
    post = _blocking(AsyncClient.post)
    void = _blocking(AsyncClient.void)
    adjust = _blocking(AsyncClient.adjust)
    reverse = _blocking(AsyncClient.reverse)
    transaction = _blocking(AsyncClient.transaction)
    send = _blocking(AsyncClient.send)
    post_transaction = _blocking(AsyncClient.post_transaction)
    void_transaction = _blocking(AsyncClient.void_transaction)
    reverse_transaction = _blocking(AsyncClient.reverse_transaction)
    settle = _blocking(AsyncClient.settle)
    get_transfer = _blocking(AsyncClient.get_transfer)
    get_transaction = _blocking(AsyncClient.get_transaction)
    label_transfer = _blocking(AsyncClient.label_transfer)
    label_transaction = _blocking(AsyncClient.label_transaction)
    create_stream = _blocking(AsyncClient.create_stream)
    set_retention = _blocking(AsyncClient.set_retention)
    describe_stream = _blocking(AsyncClient.describe_stream)
    produce = _blocking(AsyncClient.produce)
    list_events = _blocking(AsyncClient.list_events)
    totals = _blocking(AsyncClient.totals)
    sums = _blocking(AsyncClient.sums)
    statement = _iterating(AsyncClient.statement)
    daily_balances = _iterating(AsyncClient.daily_balances)
    report = _blocking(AsyncClient.report)
    set_time_zone = _blocking(AsyncClient.set_time_zone)
    time_zone = _blocking(AsyncClient.time_zone)
    set_chart = _blocking(AsyncClient.set_chart)
    chart = _blocking(AsyncClient.chart)
    close_period = _blocking(AsyncClient.close_period)
    preview_close = _blocking(AsyncClient.preview_close)
    closed_periods = _blocking(AsyncClient.closed_periods)
    reconcile = _blocking(AsyncClient.reconcile)
    sql = _blocking(AsyncClient.sql)
    call = _blocking(AsyncClient.call)
    close = _blocking(AsyncClient.close)
    accounts = _iterating(AsyncClient.accounts)
    watch_balances = _iterating(AsyncClient.watch_balances)
    transfers = _iterating(AsyncClient.transfers)
    holds = _iterating(AsyncClient.holds)
    trial_balance_csv = _iterating(AsyncClient.trial_balance_csv)
    journal = _iterating(AsyncClient.journal)
    call_stream = _iterating(AsyncClient.call_stream)
    consume = _iterating(AsyncClient.consume)
    join = _iterating(AsyncClient.join)
    watch_events = _iterating(AsyncClient.watch_events)
    join_events = _iterating(AsyncClient.join_events)
