"""Runs `ledger-node --dev` for an application's tests. With pytest, use the fixtures `ledger` and `ledger_node`."""

import atexit
import json
import os
import shutil
import subprocess
import threading
from collections import deque
from contextlib import ExitStack, closing
from datetime import datetime, timedelta
from http import HTTPStatus
from http.client import HTTPConnection
from pathlib import Path
from typing import Self

from ._client import Client
from ._values import Time, microseconds, time_of

_TIMEOUT = 60
_FLAGS = ["--dev", *(f"--{name}-addr=127.0.0.1:0" for name in ("rpc", "http", "bind"))]
# The addresses are read from the log.
_LOG_FLAGS = ["--log-format=json", "--log-level=info"]


def _find_server() -> str:
    name = os.environ.get("LEDGER_TEST_SERVER") or "ledger-node"
    projects = (str(folder / "node_modules" / ".bin") for folder in (Path.cwd(), *Path.cwd().parents))
    if program := shutil.which(name, path=os.pathsep.join((*os.get_exec_path(), *projects))):
        return program
    raise FileNotFoundError(
        f'The server {name} is not installed. Run "npm ci && npm install --global ." in a checkout of ledger-node, '
        "or set LEDGER_TEST_SERVER to the path of the program."
    )


class TemporaryNode:
    """Starts an empty node on free ports. Accounts in its ledger USD open on first use and may be overdrawn.

    The arguments are further flags of the server. Use the node in a `with` statement, or call `stop`.
    """

    address: str = ""
    """The gRPC address, as host:port."""
    url: str = ""
    """The URL of the HTTP API and the console."""
    client: Client

    def __init__(self, *flags: str) -> None:
        self._process = subprocess.Popen(
            [_find_server(), *_FLAGS, *flags, *_LOG_FLAGS],
            # The settings of a real node, such as its database, must not reach this one.
            env={name: value for name, value in os.environ.items() if not name.startswith("LEDGER_NODE_")},
            stdin=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
            encoding="utf-8",
            errors="replace",
        )
        self._log: deque[str] = deque(maxlen=20)
        self._serves_or_ended = threading.Event()
        with ExitStack() as cleanup:
            cleanup.callback(self._end_process)
            threading.Thread(target=self._read_log, daemon=True).start()
            if not (self._serves_or_ended.wait(_TIMEOUT) and self.address):
                raise RuntimeError("ledger-node did not start. Its log ends with:\n" + "".join(self._log))
            # This returns when all partitions answer.
            self.advance_clock(timedelta(0))
            self.client = cleanup.enter_context(closing(Client(self.address, timeout=_TIMEOUT)))
            self._cleanup = cleanup.pop_all()
        atexit.register(self._process.terminate)

    def advance_clock(self, step: timedelta | Time) -> datetime:
        """Moves the ledger's clock forward by a duration, or to a time.

        Returns the new time, once the holds that have expired by then are released.
        """
        if not isinstance(step, timedelta | Time):
            raise TypeError(f"The argument step must be a timedelta, a datetime or a date, not {step!r}.")
        millisecond = timedelta(milliseconds=1)
        body = {"advance_ms": -(-step // millisecond)} if isinstance(step, timedelta) else {"to": microseconds(step)}
        with closing(HTTPConnection(self.url.removeprefix("http://"), timeout=_TIMEOUT)) as connection:
            connection.request("POST", "/api/v1/dev/clock", json.dumps(body))
            response = connection.getresponse()
            if response.status != HTTPStatus.OK:
                raise RuntimeError(f"The request to move the clock failed: {response.read().decode()}")
            return time_of(json.load(response)["time"])

    def stop(self) -> None:
        """Closes the client, stops the node and deletes its data."""
        atexit.unregister(self._process.terminate)
        self._cleanup.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def _read_log(self) -> None:
        assert self._process.stderr is not None
        with self._process.stderr as lines:
            for line in lines:
                self._log.append(line)
                if line.endswith('"msg":"serving"}\n'):
                    fields = json.loads(line)
                    self.address, self.url = fields["rpc"], "http://" + fields["http"]
                    self._serves_or_ended.set()
        self._serves_or_ended.set()

    def _end_process(self) -> None:
        self._process.terminate()
        try:
            self._process.wait(_TIMEOUT)
        finally:
            self._process.kill()
