"""Ids of transfers and transactions."""

import os
import re
import string
import time
from hashlib import sha256

_UUID = re.compile(r"[0-9a-f]{32}|[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}")
_ULID_DIGITS = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"
_KSUID_DIGITS = string.digits + string.ascii_uppercase + string.ascii_lowercase
_KSUID_EPOCH_SECONDS = 1_400_000_000


def new_id() -> str:
    """Returns a UUIDv7 (RFC 9562). Store it before you pay, so that you can retry safely after a restart."""
    return _stamp(os.urandom(16), time.time_ns() // 1_000_000)


def id_or_new(id: str | None) -> str:
    if id == "":
        raise ValueError("An id must not be empty. Leave it out to have one generated.")
    return new_id() if id is None else id


def derived_ids(transaction: str, count: int) -> list[str]:
    """Derives the ids of a transaction's transfers, in the same way as the other clients.

    The ids inherit the transaction's time, which --dedup-age requires.
    """
    canonical, ms = _parse(transaction)
    return [_stamp(sha256(f"{canonical}\n{index}".encode()).digest(), ms) for index in range(count)]


def _stamp(raw: bytes, ms: int | None) -> str:
    """Makes a UUID of version 7, or of version 8 if there is no time."""
    digits = raw.hex()
    head = digits[:12] + "8" if ms is None else f"{ms:012x}7"
    return f"{head[:8]}-{head[8:12]}-{head[12]}{digits[13:16]}-{'89ab'[raw[8] >> 4 & 3]}{digits[17:20]}-{digits[20:32]}"


def _parse(id: str) -> tuple[str, int | None]:
    """Returns the canonical form of an id, and the milliseconds in a UUIDv7, ULID or KSUID."""
    if not id.isascii():
        return id, None
    body = id[1:-1].lower() if id[:1] + id[-1:] == "{}" else id.lower().removeprefix("urn:uuid:")
    if _UUID.fullmatch(body):
        d = body.replace("-", "")
        ms = int(d[:12], 16) if d[12] == "7" and d[16] in "89ab" else None
        return f"{d[:8]}-{d[8:12]}-{d[12:16]}-{d[16:20]}-{d[20:]}", ms
    if len(id) == 26 and (ulid := _number(id.upper(), _ULID_DIGITS, 128)) is not None:
        return id, ulid >> 80
    if len(id) == 27 and (ksuid := _number(id, _KSUID_DIGITS, 160)) is not None:
        return id, ((ksuid >> 128) + _KSUID_EPOCH_SECONDS) * 1000
    return id, None


def _number(text: str, digits: str, max_bits: int) -> int | None:
    value = 0
    for character in text:
        if character not in digits:
            return None
        value = value * len(digits) + digits.index(character)
    return value if value.bit_length() <= max_bits else None
