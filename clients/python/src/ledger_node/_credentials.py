"""TLS and access tokens."""

import asyncio
import os
import re
import time
import uuid
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

import grpc

from ._errors import unavailable

FilePath = str | os.PathLike[str]


@dataclass(frozen=True, kw_only=True)
class Tls:
    """PEM files, which are reread for each new connection. Without `ca_file`, gRPC's default authorities are used."""

    ca_file: FilePath | None = None
    cert_file: FilePath | None = None
    key_file: FilePath | None = None

    def __post_init__(self) -> None:
        if (self.cert_file is None) != (self.key_file is None):
            raise ValueError("A certificate and its key belong together: give cert_file and key_file.")
        channel_credentials(self)


def channel_credentials(tls: Tls) -> grpc.ChannelCredentials:
    files = (tls.ca_file, tls.key_file, tls.cert_file)
    return grpc.ssl_channel_credentials(*(None if file is None else Path(file).read_bytes() for file in files))


def token_file(path: FilePath) -> Callable[[], str]:
    """Returns an `access_token` function for a file that another program renews."""
    return lambda: Path(path).read_text().strip()


class TokenCache:
    def __init__(self, source: str | Callable[[], str] | None) -> None:
        self._source = source
        # A node extends the open streams of a session when any call of that session has a newer token.
        self._session = str(uuid.uuid4())
        self._reading: asyncio.Task[str] | None = None
        self._fresh_until = 0.0

    def rejected(self) -> None:
        self._fresh_until = 0

    async def metadata(self, timeout: float) -> tuple[tuple[str, str], ...]:
        if self._source is None:
            return ()
        token = self._source if isinstance(self._source, str) else await self._current(self._source, timeout)
        if not isinstance(token, str) or not re.fullmatch("[!-~]+", token):
            raise unavailable("NOT_CONNECTED", "The access token must be a string of visible ASCII characters.")
        return (("authorization", f"Bearer {token}"), ("ledger-session", self._session))

    async def _current(self, source: Callable[[], str], timeout: float) -> str:
        if self._reading is None or (self._reading.done() and time.monotonic() >= self._fresh_until):
            self._fresh_until = time.monotonic() + 1
            self._reading = asyncio.create_task(asyncio.to_thread(source))
        try:
            async with asyncio.timeout(timeout):
                return await asyncio.shield(self._reading)
        except Exception as error:
            raise unavailable("NOT_CONNECTED", f"There is no access token: {error!r}.") from error
