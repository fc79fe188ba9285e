"""Queries of the projection."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import date, datetime
from decimal import Decimal
from uuid import UUID

from ._arguments import names_wrong_arguments
from ._caller import Caller
from ._values import require_zone
from .proto import cluster_pb2 as pb
from .proto.ledger_pb2 import LINEARIZABLE, Consistency

Scalar = str | int | bool | Decimal | UUID | date | bytes | None


@dataclass(slots=True)
class SqlRows:
    columns: list[str]
    rows: list[tuple[str | None, ...]]
    """The values are in Postgres's text format, which `Decimal` reads exactly."""
    truncated: bool
    """True if the query has more rows than `max_rows`."""


def _text(value: object) -> str:
    if isinstance(value, bytes):
        return "\\x" + value.hex()
    if isinstance(value, datetime):
        require_zone(value)
    if isinstance(value, (str, int, Decimal, UUID, date)):
        return str(value)
    if isinstance(value, Sequence):
        return "{" + ",".join(map(_array_item, value)) + "}"
    raise TypeError(f"{value!r} cannot be an SQL parameter.")


def _array_item(value: object) -> str:
    return "NULL" if value is None else '"' + _text(value).replace("\\", "\\\\").replace('"', '\\"') + '"'


@names_wrong_arguments
class SqlCalls:
    _caller: Caller

    async def sql(
        self,
        statement: str,
        parameters: Sequence[Scalar | Sequence[Scalar]] = (),
        *,
        max_rows: int | None = None,
        consistency: Consistency | None = None,
        token: str | None = None,
        timeout: float | None = None,
    ) -> SqlRows:
        """Runs a read-only query, with `parameters` for $1, $2 and so on.

        The rows reflect every acknowledged write unless `consistency` asks for less, and always what `token` covers.
        Without `max_rows`, the result has all rows, or the call fails with `RESULT_TOO_LARGE`.
        """
        if isinstance(parameters, (str, bytes)) or not isinstance(parameters, Sequence):
            raise TypeError("The parameters must be a list.")
        if token is None:
            token = self._caller.seen.token() if not consistency or consistency.level == LINEARIZABLE else ""
        request = pb.SqlRequest(
            statement=statement,
            parameters=[pb.SqlValue(is_null=True) if p is None else pb.SqlValue(text=_text(p)) for p in parameters],
            max_rows=max_rows,
            consistency=consistency,
            token=token,
        )
        m = await self._caller.call("/cluster.v1.Cluster/Sql", request, pb.SqlResponse, "read", timeout)
        rows = [tuple(None if value.is_null else value.text for value in row.values) for row in m.rows]
        return SqlRows(list(m.columns), rows, m.truncated)
