"""Exact conversions between Python's values and those of the API."""

import enum
import math
import re
from collections.abc import Iterable, Mapping
from datetime import UTC, date, datetime, timedelta, timezone, tzinfo
from decimal import Decimal
from functools import cache
from typing import Final
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError, available_timezones

from .proto.record_pb2 import Label

Amount = Decimal | int | str
"""An amount in the ledger's unit: `5` is five dollars, not five cents."""
Time = datetime | date
"""A `date` means the start of that day in the call's `time_zone`, or else in the zone of the ledger.

A `datetime` needs a time zone, either its own or the call's.
"""


class Omitted(enum.Enum):
    OMITTED = enum.auto()


OMITTED: Final = Omitted.OMITTED
"""The default of an amount, share, bound or filter. It is like leaving the argument out, whereas `None` is refused."""

_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
_MICROSECOND = timedelta(microseconds=1)
# Far more than the ledger's 38 digits. It keeps an exponent such as 1E+999999999 from being written out.
_MAX_EXPONENT = 100
_OFFSET = re.compile(r"(?:UTC|GMT)?([+-])(\d{1,2})(?::?([0-5]\d))?", re.IGNORECASE)
# The abbreviations that the server accepts. A system's database of zones has only some of them, or none.
_ABBREVIATIONS = {
    "AGT": "America/Argentina/Buenos_Aires",
    "BET": "America/Sao_Paulo",
    "CAT": "Africa/Maputo",
    "CET": "Europe/Brussels",
    "CTT": "Asia/Shanghai",
    "EAT": "Africa/Nairobi",
    "EET": "Europe/Athens",
    "HST": "Pacific/Honolulu",
    "IET": "America/Indiana/Indianapolis",
    "JST": "Asia/Tokyo",
    "MET": "Europe/Brussels",
    "PLT": "Asia/Karachi",
    "WET": "Europe/Lisbon",
}
# A system's database of zones may have these, without summer time.
_AMBIGUOUS_ZONES = {"EST", "MST"}


class _UnknownZone(ValueError, ZoneInfoNotFoundError):
    """A ValueError like every wrong argument, which handlers of zoneinfo's own error catch too."""


class BlankArgumentError(TypeError):
    """Its message has better advice than a comparison with the annotations would give."""


def amount_text(amount: Amount) -> str:
    if isinstance(amount, Decimal):
        if not amount.is_finite() or abs(amount.adjusted()) > _MAX_EXPONENT:
            raise ValueError(f"The amount {amount} is outside the ledger's range.")
        return format(amount, "f")
    if isinstance(amount, bool) or not isinstance(amount, (int, str)):
        raise TypeError(f'An amount must be a Decimal, an int or a str, not {amount!r}. Write Decimal("0.10").')
    # The server would read this as "the full amount" in a post or a refund.
    if amount == "":
        raise ValueError("An amount must not be empty.")
    return str(amount)


def optional_amount(amount: Amount | None) -> str | None:
    return None if amount is None else amount_text(amount)


def given[T](value: T | Omitted, name: str) -> T | None:
    """An omitted amount can mean all of it, so a `None` from a nullable column must not count as omitted."""
    if value is None:
        raise BlankArgumentError(f"The argument {name} is None. Give a value, or leave the argument out.")
    return None if isinstance(value, Omitted) else value


def given_amount(amount: Amount | Omitted, name: str = "amount") -> str | None:
    return optional_amount(given(amount, name))


def optional_decimal(text: str) -> Decimal | None:
    return Decimal(text) if text else None


def is_day(time: object) -> bool:
    return isinstance(time, date) and not isinstance(time, datetime)


def microseconds(time: Time | None, zone: str = "") -> int | None:
    if time is None:
        return None
    if not isinstance(time, datetime):
        time = datetime.combine(time, datetime.min.time(), _zone_named(zone))
    elif zone and time.tzinfo is None:
        time = _in_zone(time, _zone_named(zone))
    require_zone(time)
    return (time - _EPOCH) // _MICROSECOND


def _in_zone(local: datetime, zone: tzinfo) -> datetime:
    """Reads a time that the clocks skip or repeat as the server does, unless `fold` selects the second occurrence."""
    first, second = (local.replace(tzinfo=zone, fold=fold) for fold in (0, 1))
    is_repeated = first.timestamp() < second.timestamp()
    is_ahead = (first.utcoffset() or timedelta(0)) > timedelta(0)
    prefers_second = local.fold == 1 or (is_ahead and local.time() != datetime.min.time())
    return second if is_repeated and prefers_second else first


def require_zone(time: datetime) -> None:
    if time.utcoffset() is None:
        raise ValueError(f"The time {time} has no time zone. Give it one, such as tzinfo=datetime.UTC.")


def _zone_named(name: str) -> tzinfo:
    if match := _OFFSET.fullmatch(name):
        offset = timedelta(hours=int(match[2]), minutes=int(match[3] or 0))
        return timezone(-offset if match[1] == "-" else offset)
    advice = "Write a name such as America/New_York, or an offset such as UTC-4."
    refusal = f"The time zone {name} is unknown or ambiguous. {advice}"
    if name.upper() in _AMBIGUOUS_ZONES:
        raise _UnknownZone(refusal)
    try:
        return ZoneInfo(_ABBREVIATIONS.get(name.upper(), name)) if name else UTC
    except ZoneInfoNotFoundError as error:
        if spelling := _zone_spellings().get(name.lower()):
            return ZoneInfo(spelling)
        raise _UnknownZone(refusal) from error


@cache
def _zone_spellings() -> dict[str, str]:
    """The server ignores the case of a zone's name, but zoneinfo does not."""
    return {name.lower(): name for name in available_timezones()}


def seconds(timeout: float) -> float:
    if not 0 < timeout < math.inf:
        raise ValueError("A timeout must be a positive number of seconds.")
    return timeout


def time_of(microseconds: int) -> datetime:
    return _EPOCH + microseconds * _MICROSECOND


def milliseconds(duration: timedelta | None) -> int | None:
    """Rounds up, because 0 means "no limit" to the server."""
    if duration is None:
        return None
    if duration <= timedelta(0):
        raise ValueError(f"A duration must be positive, but it is {duration}.")
    return -(-duration // timedelta(milliseconds=1))


def label_list(labels: Mapping[str, str] | Omitted | None) -> list[Label] | None:
    if not labels or isinstance(labels, Omitted):
        return None
    # protobuf would take None for an empty text.
    if blank := [key for key, value in labels.items() if value is None]:
        raise BlankArgumentError(
            f"The label {blank[0]!r} is None. Give a text, or leave it out. To delete a label, use delete_labels."
        )
    return [Label(key=key, value=value) for key, value in labels.items()]


def label_dict(labels: Iterable[Label]) -> dict[str, str]:
    return {label.key: label.value for label in labels}


def names(values: Iterable[str]) -> list[str]:
    """Treats a single string as one name, although it is also an iterable of strings."""
    return [values] if isinstance(values, str) else list(values)


def to_bytes(value: bytes | str) -> bytes:
    return value.encode() if isinstance(value, str) else value
