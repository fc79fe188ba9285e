"""How current a read must be. The server's consistency-token.ts defines the formats of tokens."""

import struct
from base64 import urlsafe_b64decode, urlsafe_b64encode
from datetime import timedelta

from ._values import milliseconds
from .proto.ledger_pb2 import AT_LEAST, STALE, Consistency


def at_least(token: str) -> Consistency:
    """Asks for a state at least as recent as a consistency token. With an empty token, the read is linearizable."""
    return Consistency(level=AT_LEAST, token=token) if token else Consistency()


def stale(max_age: timedelta | None = None) -> Consistency:
    """Accepts a node's own state, which may be behind the leader's."""
    return Consistency(level=STALE, max_staleness_ms=milliseconds(max_age))


class SeenPositions:
    """Keeps the highest log index of each partition."""

    def __init__(self) -> None:
        self._last = ""
        self._cluster = b""
        self._indexes: dict[int, int] = {}
        self._has_unknown_format = False

    def observe(self, token: str) -> None:
        if token == self._last or not token:
            return
        self._last = token
        raw = urlsafe_b64decode(token + "==")
        if len(raw) == 20 and raw[0] == 1:
            self._cluster, positions = raw[12:], [struct.unpack_from("<HQ", raw, 2)]
        elif len(raw) > 9 and len(raw) % 8 == 1 and raw[0] == 2:
            self._cluster, positions = raw[1:9], [divmod(n, 1 << 48) for (n,) in struct.iter_unpack(">Q", raw[9:])]
        else:
            # A newer format cannot be merged. Without a token, reads are linearizable, which is always recent enough.
            self._has_unknown_format, positions = True, []
        for partition, index in positions:
            self._indexes[partition] = max(self._indexes.get(partition, 0), index)

    def token(self) -> str:
        # The blocking client calls this from another thread.
        positions = sorted(self._indexes.copy().items())
        if not positions or self._has_unknown_format:
            return ""
        if len(positions) == 1:
            raw = struct.pack("<BxHQ", 1, *positions[0]) + self._cluster
        else:
            raw = b"\2" + self._cluster + b"".join(struct.pack(">Q", p << 48 | index) for p, index in positions)
        return urlsafe_b64encode(raw).decode().rstrip("=")
