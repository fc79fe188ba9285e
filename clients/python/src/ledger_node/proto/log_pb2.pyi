from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class Record(_message.Message):
    __slots__ = ("value", "offset", "term", "type", "timestamp", "subject", "key")
    VALUE_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    TERM_FIELD_NUMBER: _ClassVar[int]
    TYPE_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    value: bytes
    offset: int
    term: int
    type: int
    timestamp: int
    subject: str
    key: bytes
    def __init__(self, value: _Optional[bytes] = ..., offset: _Optional[int] = ..., term: _Optional[int] = ..., type: _Optional[int] = ..., timestamp: _Optional[int] = ..., subject: _Optional[str] = ..., key: _Optional[bytes] = ...) -> None: ...

class ProduceRequest(_message.Message):
    __slots__ = ("record", "stream", "partition", "producer_id", "producer_epoch", "sequence", "idempotency_key")
    RECORD_FIELD_NUMBER: _ClassVar[int]
    STREAM_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    PRODUCER_ID_FIELD_NUMBER: _ClassVar[int]
    PRODUCER_EPOCH_FIELD_NUMBER: _ClassVar[int]
    SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    IDEMPOTENCY_KEY_FIELD_NUMBER: _ClassVar[int]
    record: Record
    stream: str
    partition: int
    producer_id: int
    producer_epoch: int
    sequence: int
    idempotency_key: str
    def __init__(self, record: _Optional[_Union[Record, _Mapping]] = ..., stream: _Optional[str] = ..., partition: _Optional[int] = ..., producer_id: _Optional[int] = ..., producer_epoch: _Optional[int] = ..., sequence: _Optional[int] = ..., idempotency_key: _Optional[str] = ...) -> None: ...

class ProduceResponse(_message.Message):
    __slots__ = ("offset", "partition", "replayed")
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    REPLAYED_FIELD_NUMBER: _ClassVar[int]
    offset: int
    partition: int
    replayed: bool
    def __init__(self, offset: _Optional[int] = ..., partition: _Optional[int] = ..., replayed: _Optional[bool] = ...) -> None: ...

class ConsumeRequest(_message.Message):
    __slots__ = ("offset", "filter", "stream", "partition", "max_records", "stream_created_at", "cluster_id")
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    FILTER_FIELD_NUMBER: _ClassVar[int]
    STREAM_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    MAX_RECORDS_FIELD_NUMBER: _ClassVar[int]
    STREAM_CREATED_AT_FIELD_NUMBER: _ClassVar[int]
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    offset: int
    filter: RecordFilter
    stream: str
    partition: int
    max_records: int
    stream_created_at: int
    cluster_id: str
    def __init__(self, offset: _Optional[int] = ..., filter: _Optional[_Union[RecordFilter, _Mapping]] = ..., stream: _Optional[str] = ..., partition: _Optional[int] = ..., max_records: _Optional[int] = ..., stream_created_at: _Optional[int] = ..., cluster_id: _Optional[str] = ...) -> None: ...

class RecordFilter(_message.Message):
    __slots__ = ("types", "commands", "ledgers", "accounts", "handles", "results", "event_types")
    TYPES_FIELD_NUMBER: _ClassVar[int]
    COMMANDS_FIELD_NUMBER: _ClassVar[int]
    LEDGERS_FIELD_NUMBER: _ClassVar[int]
    ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    HANDLES_FIELD_NUMBER: _ClassVar[int]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    EVENT_TYPES_FIELD_NUMBER: _ClassVar[int]
    types: _containers.RepeatedScalarFieldContainer[int]
    commands: _containers.RepeatedScalarFieldContainer[str]
    ledgers: _containers.RepeatedScalarFieldContainer[str]
    accounts: _containers.RepeatedScalarFieldContainer[str]
    handles: _containers.RepeatedScalarFieldContainer[int]
    results: _containers.RepeatedScalarFieldContainer[str]
    event_types: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, types: _Optional[_Iterable[int]] = ..., commands: _Optional[_Iterable[str]] = ..., ledgers: _Optional[_Iterable[str]] = ..., accounts: _Optional[_Iterable[str]] = ..., handles: _Optional[_Iterable[int]] = ..., results: _Optional[_Iterable[str]] = ..., event_types: _Optional[_Iterable[str]] = ...) -> None: ...

class ConsumeResponse(_message.Message):
    __slots__ = ("record", "next_offset", "records", "stream_created_at", "cluster_id")
    RECORD_FIELD_NUMBER: _ClassVar[int]
    NEXT_OFFSET_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    STREAM_CREATED_AT_FIELD_NUMBER: _ClassVar[int]
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    record: Record
    next_offset: int
    records: _containers.RepeatedCompositeFieldContainer[Record]
    stream_created_at: int
    cluster_id: str
    def __init__(self, record: _Optional[_Union[Record, _Mapping]] = ..., next_offset: _Optional[int] = ..., records: _Optional[_Iterable[_Union[Record, _Mapping]]] = ..., stream_created_at: _Optional[int] = ..., cluster_id: _Optional[str] = ...) -> None: ...

class GetServersRequest(_message.Message):
    __slots__ = ("confirm_rules",)
    CONFIRM_RULES_FIELD_NUMBER: _ClassVar[int]
    confirm_rules: bool
    def __init__(self, confirm_rules: _Optional[bool] = ...) -> None: ...

class GetServersResponse(_message.Message):
    __slots__ = ("servers", "ledger_partitions", "placement_keys", "places_ids", "partition_leaders", "first_partition_empty", "rules_version")
    SERVERS_FIELD_NUMBER: _ClassVar[int]
    LEDGER_PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    PLACEMENT_KEYS_FIELD_NUMBER: _ClassVar[int]
    PLACES_IDS_FIELD_NUMBER: _ClassVar[int]
    PARTITION_LEADERS_FIELD_NUMBER: _ClassVar[int]
    FIRST_PARTITION_EMPTY_FIELD_NUMBER: _ClassVar[int]
    RULES_VERSION_FIELD_NUMBER: _ClassVar[int]
    servers: _containers.RepeatedCompositeFieldContainer[Server]
    ledger_partitions: int
    placement_keys: bool
    places_ids: bool
    partition_leaders: _containers.RepeatedScalarFieldContainer[str]
    first_partition_empty: bool
    rules_version: int
    def __init__(self, servers: _Optional[_Iterable[_Union[Server, _Mapping]]] = ..., ledger_partitions: _Optional[int] = ..., placement_keys: _Optional[bool] = ..., places_ids: _Optional[bool] = ..., partition_leaders: _Optional[_Iterable[str]] = ..., first_partition_empty: _Optional[bool] = ..., rules_version: _Optional[int] = ...) -> None: ...

class Server(_message.Message):
    __slots__ = ("id", "rpc_addr", "is_leader")
    ID_FIELD_NUMBER: _ClassVar[int]
    RPC_ADDR_FIELD_NUMBER: _ClassVar[int]
    IS_LEADER_FIELD_NUMBER: _ClassVar[int]
    id: str
    rpc_addr: str
    is_leader: bool
    def __init__(self, id: _Optional[str] = ..., rpc_addr: _Optional[str] = ..., is_leader: _Optional[bool] = ...) -> None: ...

class Stream(_message.Message):
    __slots__ = ("name", "partitions", "created_at", "retention_bytes", "retention_ms")
    NAME_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    CREATED_AT_FIELD_NUMBER: _ClassVar[int]
    RETENTION_BYTES_FIELD_NUMBER: _ClassVar[int]
    RETENTION_MS_FIELD_NUMBER: _ClassVar[int]
    name: str
    partitions: int
    created_at: int
    retention_bytes: int
    retention_ms: int
    def __init__(self, name: _Optional[str] = ..., partitions: _Optional[int] = ..., created_at: _Optional[int] = ..., retention_bytes: _Optional[int] = ..., retention_ms: _Optional[int] = ...) -> None: ...

class CreateStreamRequest(_message.Message):
    __slots__ = ("name", "partitions", "retention_bytes", "retention_ms")
    NAME_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    RETENTION_BYTES_FIELD_NUMBER: _ClassVar[int]
    RETENTION_MS_FIELD_NUMBER: _ClassVar[int]
    name: str
    partitions: int
    retention_bytes: int
    retention_ms: int
    def __init__(self, name: _Optional[str] = ..., partitions: _Optional[int] = ..., retention_bytes: _Optional[int] = ..., retention_ms: _Optional[int] = ...) -> None: ...

class CreateStreamResponse(_message.Message):
    __slots__ = ("stream",)
    STREAM_FIELD_NUMBER: _ClassVar[int]
    stream: Stream
    def __init__(self, stream: _Optional[_Union[Stream, _Mapping]] = ...) -> None: ...

class SetStreamRetentionRequest(_message.Message):
    __slots__ = ("name", "retention_bytes", "retention_ms", "no_retention_bytes", "no_retention_ms")
    NAME_FIELD_NUMBER: _ClassVar[int]
    RETENTION_BYTES_FIELD_NUMBER: _ClassVar[int]
    RETENTION_MS_FIELD_NUMBER: _ClassVar[int]
    NO_RETENTION_BYTES_FIELD_NUMBER: _ClassVar[int]
    NO_RETENTION_MS_FIELD_NUMBER: _ClassVar[int]
    name: str
    retention_bytes: int
    retention_ms: int
    no_retention_bytes: bool
    no_retention_ms: bool
    def __init__(self, name: _Optional[str] = ..., retention_bytes: _Optional[int] = ..., retention_ms: _Optional[int] = ..., no_retention_bytes: _Optional[bool] = ..., no_retention_ms: _Optional[bool] = ...) -> None: ...

class SetStreamRetentionResponse(_message.Message):
    __slots__ = ("stream",)
    STREAM_FIELD_NUMBER: _ClassVar[int]
    stream: Stream
    def __init__(self, stream: _Optional[_Union[Stream, _Mapping]] = ...) -> None: ...

class ListStreamsRequest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class ListStreamsResponse(_message.Message):
    __slots__ = ("streams",)
    STREAMS_FIELD_NUMBER: _ClassVar[int]
    streams: _containers.RepeatedCompositeFieldContainer[Stream]
    def __init__(self, streams: _Optional[_Iterable[_Union[Stream, _Mapping]]] = ...) -> None: ...

class DescribeStreamRequest(_message.Message):
    __slots__ = ("name",)
    NAME_FIELD_NUMBER: _ClassVar[int]
    name: str
    def __init__(self, name: _Optional[str] = ...) -> None: ...

class DescribeStreamResponse(_message.Message):
    __slots__ = ("stream", "partitions", "positions", "consumers")
    STREAM_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    POSITIONS_FIELD_NUMBER: _ClassVar[int]
    CONSUMERS_FIELD_NUMBER: _ClassVar[int]
    stream: Stream
    partitions: _containers.RepeatedCompositeFieldContainer[StreamPartition]
    positions: _containers.RepeatedCompositeFieldContainer[ConsumerPosition]
    consumers: _containers.RepeatedCompositeFieldContainer[Consumer]
    def __init__(self, stream: _Optional[_Union[Stream, _Mapping]] = ..., partitions: _Optional[_Iterable[_Union[StreamPartition, _Mapping]]] = ..., positions: _Optional[_Iterable[_Union[ConsumerPosition, _Mapping]]] = ..., consumers: _Optional[_Iterable[_Union[Consumer, _Mapping]]] = ...) -> None: ...

class Consumer(_message.Message):
    __slots__ = ("name", "filter", "max_age_ms", "oldest_unprocessed_age_ms", "members")
    NAME_FIELD_NUMBER: _ClassVar[int]
    FILTER_FIELD_NUMBER: _ClassVar[int]
    MAX_AGE_MS_FIELD_NUMBER: _ClassVar[int]
    OLDEST_UNPROCESSED_AGE_MS_FIELD_NUMBER: _ClassVar[int]
    MEMBERS_FIELD_NUMBER: _ClassVar[int]
    name: str
    filter: RecordFilter
    max_age_ms: int
    oldest_unprocessed_age_ms: int
    members: _containers.RepeatedCompositeFieldContainer[ConsumerMember]
    def __init__(self, name: _Optional[str] = ..., filter: _Optional[_Union[RecordFilter, _Mapping]] = ..., max_age_ms: _Optional[int] = ..., oldest_unprocessed_age_ms: _Optional[int] = ..., members: _Optional[_Iterable[_Union[ConsumerMember, _Mapping]]] = ...) -> None: ...

class ConsumerMember(_message.Message):
    __slots__ = ("id", "node", "partitions")
    ID_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    id: str
    node: str
    partitions: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, id: _Optional[str] = ..., node: _Optional[str] = ..., partitions: _Optional[_Iterable[int]] = ...) -> None: ...

class StreamPartition(_message.Message):
    __slots__ = ("partition", "group", "leader", "members", "first_offset", "next_offset")
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    LEADER_FIELD_NUMBER: _ClassVar[int]
    MEMBERS_FIELD_NUMBER: _ClassVar[int]
    FIRST_OFFSET_FIELD_NUMBER: _ClassVar[int]
    NEXT_OFFSET_FIELD_NUMBER: _ClassVar[int]
    partition: int
    group: int
    leader: str
    members: _containers.RepeatedScalarFieldContainer[str]
    first_offset: int
    next_offset: int
    def __init__(self, partition: _Optional[int] = ..., group: _Optional[int] = ..., leader: _Optional[str] = ..., members: _Optional[_Iterable[str]] = ..., first_offset: _Optional[int] = ..., next_offset: _Optional[int] = ...) -> None: ...

class ConsumerPosition(_message.Message):
    __slots__ = ("consumer", "partition", "next_offset", "lag")
    CONSUMER_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    NEXT_OFFSET_FIELD_NUMBER: _ClassVar[int]
    LAG_FIELD_NUMBER: _ClassVar[int]
    consumer: str
    partition: int
    next_offset: int
    lag: int
    def __init__(self, consumer: _Optional[str] = ..., partition: _Optional[int] = ..., next_offset: _Optional[int] = ..., lag: _Optional[int] = ...) -> None: ...

class DeleteStreamRequest(_message.Message):
    __slots__ = ("name",)
    NAME_FIELD_NUMBER: _ClassVar[int]
    name: str
    def __init__(self, name: _Optional[str] = ...) -> None: ...

class DeleteStreamResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class JoinConsumerRequest(_message.Message):
    __slots__ = ("consumer", "stream", "done", "processing_timeout_ms", "confirms_assignments", "confirmed_assignment", "start", "start_time", "filter")
    CONSUMER_FIELD_NUMBER: _ClassVar[int]
    STREAM_FIELD_NUMBER: _ClassVar[int]
    DONE_FIELD_NUMBER: _ClassVar[int]
    PROCESSING_TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    CONFIRMS_ASSIGNMENTS_FIELD_NUMBER: _ClassVar[int]
    CONFIRMED_ASSIGNMENT_FIELD_NUMBER: _ClassVar[int]
    START_FIELD_NUMBER: _ClassVar[int]
    START_TIME_FIELD_NUMBER: _ClassVar[int]
    FILTER_FIELD_NUMBER: _ClassVar[int]
    consumer: str
    stream: str
    done: _containers.RepeatedCompositeFieldContainer[PartitionPosition]
    processing_timeout_ms: int
    confirms_assignments: bool
    confirmed_assignment: int
    start: str
    start_time: int
    filter: RecordFilter
    def __init__(self, consumer: _Optional[str] = ..., stream: _Optional[str] = ..., done: _Optional[_Iterable[_Union[PartitionPosition, _Mapping]]] = ..., processing_timeout_ms: _Optional[int] = ..., confirms_assignments: _Optional[bool] = ..., confirmed_assignment: _Optional[int] = ..., start: _Optional[str] = ..., start_time: _Optional[int] = ..., filter: _Optional[_Union[RecordFilter, _Mapping]] = ...) -> None: ...

class PartitionPosition(_message.Message):
    __slots__ = ("partition", "next_offset")
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    NEXT_OFFSET_FIELD_NUMBER: _ClassVar[int]
    partition: int
    next_offset: int
    def __init__(self, partition: _Optional[int] = ..., next_offset: _Optional[int] = ...) -> None: ...

class JoinConsumerResponse(_message.Message):
    __slots__ = ("record", "partition", "assigned", "assignment_number", "supports_start")
    RECORD_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    ASSIGNED_FIELD_NUMBER: _ClassVar[int]
    ASSIGNMENT_NUMBER_FIELD_NUMBER: _ClassVar[int]
    SUPPORTS_START_FIELD_NUMBER: _ClassVar[int]
    record: Record
    partition: int
    assigned: _containers.RepeatedCompositeFieldContainer[PartitionPosition]
    assignment_number: int
    supports_start: bool
    def __init__(self, record: _Optional[_Union[Record, _Mapping]] = ..., partition: _Optional[int] = ..., assigned: _Optional[_Iterable[_Union[PartitionPosition, _Mapping]]] = ..., assignment_number: _Optional[int] = ..., supports_start: _Optional[bool] = ...) -> None: ...

class ResetConsumerRequest(_message.Message):
    __slots__ = ("consumer", "stream", "partition", "to", "offset", "time")
    CONSUMER_FIELD_NUMBER: _ClassVar[int]
    STREAM_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    TO_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    TIME_FIELD_NUMBER: _ClassVar[int]
    consumer: str
    stream: str
    partition: int
    to: str
    offset: int
    time: int
    def __init__(self, consumer: _Optional[str] = ..., stream: _Optional[str] = ..., partition: _Optional[int] = ..., to: _Optional[str] = ..., offset: _Optional[int] = ..., time: _Optional[int] = ...) -> None: ...

class ResetConsumerResponse(_message.Message):
    __slots__ = ("positions",)
    POSITIONS_FIELD_NUMBER: _ClassVar[int]
    positions: _containers.RepeatedCompositeFieldContainer[ConsumerPosition]
    def __init__(self, positions: _Optional[_Iterable[_Union[ConsumerPosition, _Mapping]]] = ...) -> None: ...

class UpdateConsumerRequest(_message.Message):
    __slots__ = ("consumer", "stream", "filter", "max_age_ms", "default_max_age", "clear_filter", "all_records")
    CONSUMER_FIELD_NUMBER: _ClassVar[int]
    STREAM_FIELD_NUMBER: _ClassVar[int]
    FILTER_FIELD_NUMBER: _ClassVar[int]
    MAX_AGE_MS_FIELD_NUMBER: _ClassVar[int]
    DEFAULT_MAX_AGE_FIELD_NUMBER: _ClassVar[int]
    CLEAR_FILTER_FIELD_NUMBER: _ClassVar[int]
    ALL_RECORDS_FIELD_NUMBER: _ClassVar[int]
    consumer: str
    stream: str
    filter: RecordFilter
    max_age_ms: int
    default_max_age: bool
    clear_filter: _containers.RepeatedScalarFieldContainer[str]
    all_records: bool
    def __init__(self, consumer: _Optional[str] = ..., stream: _Optional[str] = ..., filter: _Optional[_Union[RecordFilter, _Mapping]] = ..., max_age_ms: _Optional[int] = ..., default_max_age: _Optional[bool] = ..., clear_filter: _Optional[_Iterable[str]] = ..., all_records: _Optional[bool] = ...) -> None: ...

class UpdateConsumerResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class DeleteConsumerRequest(_message.Message):
    __slots__ = ("consumer", "stream")
    CONSUMER_FIELD_NUMBER: _ClassVar[int]
    STREAM_FIELD_NUMBER: _ClassVar[int]
    consumer: str
    stream: str
    def __init__(self, consumer: _Optional[str] = ..., stream: _Optional[str] = ...) -> None: ...

class DeleteConsumerResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class CreateWebhookRequest(_message.Message):
    __slots__ = ("name", "url", "filter", "batch_size", "concurrency")
    NAME_FIELD_NUMBER: _ClassVar[int]
    URL_FIELD_NUMBER: _ClassVar[int]
    FILTER_FIELD_NUMBER: _ClassVar[int]
    FROM_FIELD_NUMBER: _ClassVar[int]
    BATCH_SIZE_FIELD_NUMBER: _ClassVar[int]
    CONCURRENCY_FIELD_NUMBER: _ClassVar[int]
    name: str
    url: str
    filter: RecordFilter
    batch_size: int
    concurrency: int
    def __init__(self, name: _Optional[str] = ..., url: _Optional[str] = ..., filter: _Optional[_Union[RecordFilter, _Mapping]] = ..., batch_size: _Optional[int] = ..., concurrency: _Optional[int] = ..., **kwargs) -> None: ...

class CreateWebhookResponse(_message.Message):
    __slots__ = ("secret",)
    SECRET_FIELD_NUMBER: _ClassVar[int]
    secret: str
    def __init__(self, secret: _Optional[str] = ...) -> None: ...

class ListWebhooksRequest(_message.Message):
    __slots__ = ("full_urls",)
    FULL_URLS_FIELD_NUMBER: _ClassVar[int]
    full_urls: bool
    def __init__(self, full_urls: _Optional[bool] = ...) -> None: ...

class ListWebhooksResponse(_message.Message):
    __slots__ = ("webhooks",)
    WEBHOOKS_FIELD_NUMBER: _ClassVar[int]
    webhooks: _containers.RepeatedCompositeFieldContainer[Webhook]
    def __init__(self, webhooks: _Optional[_Iterable[_Union[Webhook, _Mapping]]] = ...) -> None: ...

class Webhook(_message.Message):
    __slots__ = ("name", "url", "filter", "state", "reason", "since", "next_offset", "lag", "created_at", "created_by", "next_offsets", "batch_size", "concurrency")
    NAME_FIELD_NUMBER: _ClassVar[int]
    URL_FIELD_NUMBER: _ClassVar[int]
    FILTER_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    SINCE_FIELD_NUMBER: _ClassVar[int]
    NEXT_OFFSET_FIELD_NUMBER: _ClassVar[int]
    LAG_FIELD_NUMBER: _ClassVar[int]
    CREATED_AT_FIELD_NUMBER: _ClassVar[int]
    CREATED_BY_FIELD_NUMBER: _ClassVar[int]
    NEXT_OFFSETS_FIELD_NUMBER: _ClassVar[int]
    BATCH_SIZE_FIELD_NUMBER: _ClassVar[int]
    CONCURRENCY_FIELD_NUMBER: _ClassVar[int]
    name: str
    url: str
    filter: RecordFilter
    state: str
    reason: str
    since: int
    next_offset: int
    lag: int
    created_at: int
    created_by: str
    next_offsets: _containers.RepeatedScalarFieldContainer[int]
    batch_size: int
    concurrency: int
    def __init__(self, name: _Optional[str] = ..., url: _Optional[str] = ..., filter: _Optional[_Union[RecordFilter, _Mapping]] = ..., state: _Optional[str] = ..., reason: _Optional[str] = ..., since: _Optional[int] = ..., next_offset: _Optional[int] = ..., lag: _Optional[int] = ..., created_at: _Optional[int] = ..., created_by: _Optional[str] = ..., next_offsets: _Optional[_Iterable[int]] = ..., batch_size: _Optional[int] = ..., concurrency: _Optional[int] = ...) -> None: ...

class UpdateWebhookRequest(_message.Message):
    __slots__ = ("name", "url", "filter", "clear_filter", "batch_size", "concurrency")
    NAME_FIELD_NUMBER: _ClassVar[int]
    URL_FIELD_NUMBER: _ClassVar[int]
    FILTER_FIELD_NUMBER: _ClassVar[int]
    CLEAR_FILTER_FIELD_NUMBER: _ClassVar[int]
    BATCH_SIZE_FIELD_NUMBER: _ClassVar[int]
    CONCURRENCY_FIELD_NUMBER: _ClassVar[int]
    name: str
    url: str
    filter: RecordFilter
    clear_filter: _containers.RepeatedScalarFieldContainer[str]
    batch_size: int
    concurrency: int
    def __init__(self, name: _Optional[str] = ..., url: _Optional[str] = ..., filter: _Optional[_Union[RecordFilter, _Mapping]] = ..., clear_filter: _Optional[_Iterable[str]] = ..., batch_size: _Optional[int] = ..., concurrency: _Optional[int] = ...) -> None: ...

class UpdateWebhookResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class DeleteWebhookRequest(_message.Message):
    __slots__ = ("name",)
    NAME_FIELD_NUMBER: _ClassVar[int]
    name: str
    def __init__(self, name: _Optional[str] = ...) -> None: ...

class DeleteWebhookResponse(_message.Message):
    __slots__ = ("dropped", "dropped_is_complete")
    DROPPED_FIELD_NUMBER: _ClassVar[int]
    DROPPED_IS_COMPLETE_FIELD_NUMBER: _ClassVar[int]
    dropped: int
    dropped_is_complete: bool
    def __init__(self, dropped: _Optional[int] = ..., dropped_is_complete: _Optional[bool] = ...) -> None: ...

class PauseWebhookRequest(_message.Message):
    __slots__ = ("name",)
    NAME_FIELD_NUMBER: _ClassVar[int]
    name: str
    def __init__(self, name: _Optional[str] = ...) -> None: ...

class PauseWebhookResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class ResumeWebhookRequest(_message.Message):
    __slots__ = ("name",)
    NAME_FIELD_NUMBER: _ClassVar[int]
    name: str
    def __init__(self, name: _Optional[str] = ...) -> None: ...

class ResumeWebhookResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class RotateWebhookSecretRequest(_message.Message):
    __slots__ = ("name", "overlap_ms")
    NAME_FIELD_NUMBER: _ClassVar[int]
    OVERLAP_MS_FIELD_NUMBER: _ClassVar[int]
    name: str
    overlap_ms: int
    def __init__(self, name: _Optional[str] = ..., overlap_ms: _Optional[int] = ...) -> None: ...

class RotateWebhookSecretResponse(_message.Message):
    __slots__ = ("secret",)
    SECRET_FIELD_NUMBER: _ClassVar[int]
    secret: str
    def __init__(self, secret: _Optional[str] = ...) -> None: ...
