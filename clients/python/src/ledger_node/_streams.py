"""The calls for streams. Without the name of a stream, they use the ledger's own log."""

import logging
from collections.abc import AsyncGenerator
from contextlib import aclosing
from datetime import timedelta
from typing import Literal

from grpc import StatusCode

from ._arguments import names_wrong_arguments
from ._attempts import Attempts
from ._caller import LOG, Caller, Kind
from ._errors import CallFailed
from ._filters import refuses_empty_arguments
from ._inputs import UNLIMITED, Unlimited
from ._link import Link
from ._member import Member
from ._values import OMITTED, Omitted, Time, given, microseconds, milliseconds, to_bytes
from ._views import Record, record_of
from ._zones import zone_of_read
from .proto import log_pb2 as pb

_DEFAULT_PROCESSING_TIMEOUT_MS = 30_000
_MAX_PROCESSING_TIMEOUT_MS = 86_400_000


@refuses_empty_arguments
@names_wrong_arguments
class StreamCalls:
    _caller: Caller
    _members: set[Member]

    async def create_stream(
        self,
        name: str,
        *,
        partitions: int = 1,
        retention_bytes: int = 0,
        retention_age: timedelta | None = None,
        timeout: float | None = None,
    ) -> pb.Stream:
        """Creates a stream. It also succeeds if an identical one exists."""
        request = pb.CreateStreamRequest(
            name=name, partitions=partitions, retention_bytes=retention_bytes, retention_ms=milliseconds(retention_age)
        )
        response = await self._caller.call(
            LOG + "CreateStream", request, pb.CreateStreamResponse, "idempotent", timeout
        )
        return response.stream

    async def set_retention(
        self,
        name: str,
        *,
        retention_bytes: int | Unlimited | None = None,
        retention_age: timedelta | Unlimited | None = None,
        timeout: float | None = None,
    ) -> pb.Stream:
        """Changes the given limits, and UNLIMITED removes one. Without either, the flags of the nodes apply again."""
        request = pb.SetStreamRetentionRequest(
            name=name,
            retention_bytes=None if retention_bytes is UNLIMITED else retention_bytes,
            retention_ms=None if retention_age is UNLIMITED else milliseconds(retention_age),
            no_retention_bytes=retention_bytes in (UNLIMITED, 0),
            no_retention_ms=retention_age is UNLIMITED,
        )
        method = LOG + "SetStreamRetention"
        return (await self._caller.call(method, request, pb.SetStreamRetentionResponse, "idempotent", timeout)).stream

    async def describe_stream(self, name: str = "", *, timeout: float | None = None) -> pb.DescribeStreamResponse:
        """Returns the partitions of a stream and the positions, members and settings of its consumers."""
        request = pb.DescribeStreamRequest(name=name)
        return await self._caller.call(LOG + "DescribeStream", request, pb.DescribeStreamResponse, "read", timeout)

    async def produce(
        self,
        value: bytes | str,
        *,
        stream: str = "",
        key: bytes | str = b"",
        partition: int | None = None,
        idempotency_key: str = "",
        timeout: float | None = None,
    ) -> pb.ProduceResponse:
        """Appends a record. Without an idempotency key, a lost response raises `OutcomeUnknown`."""
        request = pb.ProduceRequest(stream=stream, partition=partition, idempotency_key=idempotency_key)
        record = request.record
        record.value, record.key = to_bytes(value), to_bytes(key)
        kind: Kind = "idempotent" if idempotency_key else "once"
        return await self._caller.call(LOG + "Produce", request, pb.ProduceResponse, kind, timeout)

    async def consume(
        self,
        stream: str = "",
        *,
        partition: int | None = None,
        offset: int = 0,
        filter: pb.RecordFilter | Omitted = OMITTED,
        stream_created_at: int = 0,
    ) -> AsyncGenerator[Record]:
        """Yields the records of one partition without gaps or duplicates, and waits for more at its end.

        Name the partition if a named stream has several. Raises STREAM_NOT_FOUND if the stream is deleted, even if it
        has been created again. With an offset that you have stored, also give the `created_at` that `describe_stream`
        returned for its stream.
        """
        wanted = given(filter, "filter")
        request = pb.ConsumeRequest(stream=stream, partition=partition, offset=offset, filter=wanted, max_records=1000)
        request.stream_created_at = stream_created_at
        async with aclosing(self._caller.follow(LOG + "ConsumeStream", request, pb.ConsumeResponse)) as responses:
            async for response in responses:
                request.stream_created_at = request.stream_created_at or response.stream_created_at
                for record in response.records:
                    if record.offset < offset or (wanted is None and record.offset != offset):
                        message = f"The stream has offset {record.offset} where {offset} was expected."
                        raise CallFailed(StatusCode.INTERNAL, "MALFORMED_ANSWER", message)
                    yield record_of(record, request.partition)
                    offset = record.offset + 1
                request.offset = offset = max(offset, response.next_offset)

    def join(
        self,
        consumer: str,
        *,
        stream: str = "",
        start: Literal["earliest", "latest"] | Time = "earliest",
        processing_timeout: timedelta | None = None,
    ) -> AsyncGenerator[Record]:
        """Joins a named consumer, whose members share the partitions. `start` applies only to a new consumer.

        A record counts as processed when the loop asks for the next one. Other records are delivered again, so a record
        can arrive twice but is never skipped. The loop ends when the client is closed.
        """
        return self._join(consumer, stream, start, processing_timeout, None)

    def _join(
        self,
        consumer: str,
        stream: str,
        start: str | Time,
        processing_timeout: timedelta | None,
        filter: pb.RecordFilter | None,
    ) -> AsyncGenerator[Record]:
        first = pb.JoinConsumerRequest(
            filter=filter,
            consumer=consumer,
            stream=stream,
            confirms_assignments=True,
            processing_timeout_ms=milliseconds(processing_timeout) or _DEFAULT_PROCESSING_TIMEOUT_MS,
            start=start if isinstance(start, str) else None,
            start_time=None if isinstance(start, str) else microseconds(start),
        )

        async def session(link: Link, state: Attempts) -> AsyncGenerator[Record]:
            if stream == "" and first.HasField("start_time") and not isinstance(start, str):
                first.start_time = microseconds(start, await zone_of_read(self._caller, "", [start], None)) or 0
            member = Member(link, first)
            self._members.add(member)
            try:
                while record := await member.take():
                    yield record
                    member.done(record)
            except CallFailed as error:
                state.was_accepted = member.was_accepted
                # The consumer exists by now, unless its stream was deleted and created again. The first start would
                # skip the first records of the new stream.
                if member.was_accepted and stream:
                    first.ClearField("start")
                    first.ClearField("start_time")
                if error.reason == "CONSUMER_STALLED":
                    logging.getLogger("ledger_node").warning("Consumer %s: %s", consumer, error.message)
                    # Otherwise, a loop that always needs more than the default would get the same records forever.
                    if processing_timeout is None:
                        first.processing_timeout_ms = min(2 * first.processing_timeout_ms, _MAX_PROCESSING_TIMEOUT_MS)
                raise
            finally:
                await member.leave()
                self._members.discard(member)

        return self._caller.resume(session)
