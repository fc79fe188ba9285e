"""Ties a client's connections to one event loop, and closes them when the loop or the client is gone."""

import asyncio
import math
import os
import threading
import weakref
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress

from ._directory import Directory
from ._errors import client_closed, with_id
from ._placement import Placement
from ._process import require_poller, require_threads

_CLOSE_POLL_SECONDS = 0.01


class Session:
    def __init__(self, new_directory: Callable[[str | None], Directory], cluster_id: str | None) -> None:
        self.is_closed = False
        self._is_closing = False
        self._writes: set[object] = set()
        self._new_directory = new_directory
        self._directory = new_directory(cluster_id)
        self._lock = threading.Lock()
        self._loop: asyncio.AbstractEventLoop | None = None
        self._closer: asyncio.Task[None] | None = None
        self._release: Callable[[], object] = lambda: None

    def directory(self) -> Directory:
        """Returns the connections for the running loop. Every call begins here, before it queues anything."""
        require_poller()
        loop = asyncio.get_running_loop()
        if loop is not self._loop or self.is_closed or self._directory.is_closed:
            self._move_to(loop)
        return self._directory

    @property
    def placement(self) -> Placement:
        return self._directory.placement

    def _is_connected(self) -> bool:
        return bool(self._loop and not (self._loop.is_closed() or self._directory.is_closed))

    @contextmanager
    def accepted(self, is_write: bool, id: str | None = None) -> Iterator[None]:
        """Encloses a call. `close` waits for the writes that have begun, and refuses new ones."""
        write = object()
        if is_write:
            if self._is_closing:
                raise with_id(client_closed(), id)
            self._writes.add(write)
        try:
            yield
        finally:
            self._writes.discard(write)

    async def close(self) -> None:
        try:
            # Tasks that were created before this call have not begun their writes yet.
            await asyncio.sleep(0)
            self._is_closing = True
            await self._finish_writes()
        finally:
            self.is_closed = True
            self._release()
        if self._closer and self._loop is asyncio.get_running_loop():
            require_poller()
            await asyncio.wait([self._closer])

    async def _finish_writes(self) -> None:
        # The writes may run on another loop, which rules out an asyncio.Event.
        while self._writes and self._loop and self._loop.is_running():
            require_poller()
            await asyncio.sleep(_CLOSE_POLL_SECONDS)

    def _move_to(self, loop: asyncio.AbstractEventLoop) -> None:
        if self.is_closed:
            raise client_closed()
        require_threads()
        with self._lock:
            if self._is_connected():
                raise _other_loop()
            self._release()
            self._directory = self._new_directory(self._directory.certain_cluster_id())
            self._loop = loop
            self._closer = loop.create_task(_close_when_cancelled(self._directory))
            self._release = release = weakref.finalize(self, _cancel, self._closer, os.getpid())
            release.atexit = False


def _other_loop() -> RuntimeError:
    return RuntimeError(
        "This AsyncClient is in use on another event loop, so nothing was sent. "
        "In threads, share a blocking Client instead, or create an AsyncClient for each loop."
    )


async def _close_when_cancelled(directory: Directory) -> None:
    """`asyncio.run` also cancels this task, before it closes its loop."""
    try:
        # The timer makes the loop refer to this task, which would otherwise be destroyed with a warning at exit.
        await asyncio.sleep(math.inf)
    except asyncio.CancelledError:
        await directory.close()
        raise


def _cancel(task: asyncio.Task[None], pid: int) -> None:
    # The garbage collector may call this in any thread. The error means that the loop is already closed.
    with suppress(RuntimeError):
        if pid == os.getpid():
            task.get_loop().call_soon_threadsafe(task.cancel)
