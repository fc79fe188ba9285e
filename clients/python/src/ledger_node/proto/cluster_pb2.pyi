from ledger_node.proto import ledger_pb2 as _ledger_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class StatusRequest(_message.Message):
    __slots__ = ("state_hash", "node_name")
    STATE_HASH_FIELD_NUMBER: _ClassVar[int]
    NODE_NAME_FIELD_NUMBER: _ClassVar[int]
    state_hash: bool
    node_name: str
    def __init__(self, state_hash: _Optional[bool] = ..., node_name: _Optional[str] = ...) -> None: ...

class GroupStatus(_message.Message):
    __slots__ = ("group", "role", "term", "leader", "first_index", "last_index", "commit_index", "applied_index", "snapshot_index", "next_offset", "state_hash", "rules_version", "rules_known", "max_rules_version")
    GROUP_FIELD_NUMBER: _ClassVar[int]
    ROLE_FIELD_NUMBER: _ClassVar[int]
    TERM_FIELD_NUMBER: _ClassVar[int]
    LEADER_FIELD_NUMBER: _ClassVar[int]
    FIRST_INDEX_FIELD_NUMBER: _ClassVar[int]
    LAST_INDEX_FIELD_NUMBER: _ClassVar[int]
    COMMIT_INDEX_FIELD_NUMBER: _ClassVar[int]
    APPLIED_INDEX_FIELD_NUMBER: _ClassVar[int]
    SNAPSHOT_INDEX_FIELD_NUMBER: _ClassVar[int]
    NEXT_OFFSET_FIELD_NUMBER: _ClassVar[int]
    STATE_HASH_FIELD_NUMBER: _ClassVar[int]
    RULES_VERSION_FIELD_NUMBER: _ClassVar[int]
    RULES_KNOWN_FIELD_NUMBER: _ClassVar[int]
    MAX_RULES_VERSION_FIELD_NUMBER: _ClassVar[int]
    group: int
    role: str
    term: int
    leader: str
    first_index: int
    last_index: int
    commit_index: int
    applied_index: int
    snapshot_index: int
    next_offset: int
    state_hash: str
    rules_version: int
    rules_known: int
    max_rules_version: int
    def __init__(self, group: _Optional[int] = ..., role: _Optional[str] = ..., term: _Optional[int] = ..., leader: _Optional[str] = ..., first_index: _Optional[int] = ..., last_index: _Optional[int] = ..., commit_index: _Optional[int] = ..., applied_index: _Optional[int] = ..., snapshot_index: _Optional[int] = ..., next_offset: _Optional[int] = ..., state_hash: _Optional[str] = ..., rules_version: _Optional[int] = ..., rules_known: _Optional[int] = ..., max_rules_version: _Optional[int] = ...) -> None: ...

class StatusResponse(_message.Message):
    __slots__ = ("cluster_id", "node_name", "node_id", "version", "groups", "projection_lag_records", "projection", "disk_full", "disk_free_bytes", "disk_stalled", "public_key", "archive", "archive_lag_ms", "forwards_calls")
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    NODE_NAME_FIELD_NUMBER: _ClassVar[int]
    NODE_ID_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    GROUPS_FIELD_NUMBER: _ClassVar[int]
    PROJECTION_LAG_RECORDS_FIELD_NUMBER: _ClassVar[int]
    PROJECTION_FIELD_NUMBER: _ClassVar[int]
    DISK_FULL_FIELD_NUMBER: _ClassVar[int]
    DISK_FREE_BYTES_FIELD_NUMBER: _ClassVar[int]
    DISK_STALLED_FIELD_NUMBER: _ClassVar[int]
    PUBLIC_KEY_FIELD_NUMBER: _ClassVar[int]
    ARCHIVE_FIELD_NUMBER: _ClassVar[int]
    ARCHIVE_LAG_MS_FIELD_NUMBER: _ClassVar[int]
    FORWARDS_CALLS_FIELD_NUMBER: _ClassVar[int]
    cluster_id: str
    node_name: str
    node_id: str
    version: str
    groups: _containers.RepeatedCompositeFieldContainer[GroupStatus]
    projection_lag_records: int
    projection: str
    disk_full: bool
    disk_free_bytes: int
    disk_stalled: bool
    public_key: bytes
    archive: str
    archive_lag_ms: int
    forwards_calls: bool
    def __init__(self, cluster_id: _Optional[str] = ..., node_name: _Optional[str] = ..., node_id: _Optional[str] = ..., version: _Optional[str] = ..., groups: _Optional[_Iterable[_Union[GroupStatus, _Mapping]]] = ..., projection_lag_records: _Optional[int] = ..., projection: _Optional[str] = ..., disk_full: _Optional[bool] = ..., disk_free_bytes: _Optional[int] = ..., disk_stalled: _Optional[bool] = ..., public_key: _Optional[bytes] = ..., archive: _Optional[str] = ..., archive_lag_ms: _Optional[int] = ..., forwards_calls: _Optional[bool] = ...) -> None: ...

class CheckHealthRequest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class HealthProblem(_message.Message):
    __slots__ = ("check", "cause", "node", "message", "advice")
    CHECK_FIELD_NUMBER: _ClassVar[int]
    CAUSE_FIELD_NUMBER: _ClassVar[int]
    NODE_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    ADVICE_FIELD_NUMBER: _ClassVar[int]
    check: str
    cause: str
    node: str
    message: str
    advice: str
    def __init__(self, check: _Optional[str] = ..., cause: _Optional[str] = ..., node: _Optional[str] = ..., message: _Optional[str] = ..., advice: _Optional[str] = ...) -> None: ...

class CheckHealthResponse(_message.Message):
    __slots__ = ("problems", "audit_passed_at", "warnings")
    PROBLEMS_FIELD_NUMBER: _ClassVar[int]
    AUDIT_PASSED_AT_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    problems: _containers.RepeatedCompositeFieldContainer[HealthProblem]
    audit_passed_at: int
    warnings: _containers.RepeatedCompositeFieldContainer[HealthProblem]
    def __init__(self, problems: _Optional[_Iterable[_Union[HealthProblem, _Mapping]]] = ..., audit_passed_at: _Optional[int] = ..., warnings: _Optional[_Iterable[_Union[HealthProblem, _Mapping]]] = ...) -> None: ...

class AuditRequest(_message.Message):
    __slots__ = ("run", "node_name")
    RUN_FIELD_NUMBER: _ClassVar[int]
    NODE_NAME_FIELD_NUMBER: _ClassVar[int]
    run: int
    node_name: str
    def __init__(self, run: _Optional[int] = ..., node_name: _Optional[str] = ...) -> None: ...

class AuditDifference(_message.Message):
    __slots__ = ("cause", "ledger", "partitions", "amount", "requests", "message", "advice")
    CAUSE_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    REQUESTS_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    ADVICE_FIELD_NUMBER: _ClassVar[int]
    cause: str
    ledger: str
    partitions: _containers.RepeatedScalarFieldContainer[int]
    amount: str
    requests: _containers.RepeatedScalarFieldContainer[str]
    message: str
    advice: str
    def __init__(self, cause: _Optional[str] = ..., ledger: _Optional[str] = ..., partitions: _Optional[_Iterable[int]] = ..., amount: _Optional[str] = ..., requests: _Optional[_Iterable[str]] = ..., message: _Optional[str] = ..., advice: _Optional[str] = ...) -> None: ...

class AuditResponse(_message.Message):
    __slots__ = ("run", "done", "step", "percent", "differences", "unchecked")
    RUN_FIELD_NUMBER: _ClassVar[int]
    DONE_FIELD_NUMBER: _ClassVar[int]
    STEP_FIELD_NUMBER: _ClassVar[int]
    PERCENT_FIELD_NUMBER: _ClassVar[int]
    DIFFERENCES_FIELD_NUMBER: _ClassVar[int]
    UNCHECKED_FIELD_NUMBER: _ClassVar[int]
    run: int
    done: bool
    step: str
    percent: int
    differences: _containers.RepeatedCompositeFieldContainer[AuditDifference]
    unchecked: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, run: _Optional[int] = ..., done: _Optional[bool] = ..., step: _Optional[str] = ..., percent: _Optional[int] = ..., differences: _Optional[_Iterable[_Union[AuditDifference, _Mapping]]] = ..., unchecked: _Optional[_Iterable[str]] = ...) -> None: ...

class MembersRequest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class Member(_message.Message):
    __slots__ = ("name", "node_id", "rpc_addr", "gossip_addr", "suffrage", "liveness", "is_leader", "zone")
    NAME_FIELD_NUMBER: _ClassVar[int]
    NODE_ID_FIELD_NUMBER: _ClassVar[int]
    RPC_ADDR_FIELD_NUMBER: _ClassVar[int]
    GOSSIP_ADDR_FIELD_NUMBER: _ClassVar[int]
    SUFFRAGE_FIELD_NUMBER: _ClassVar[int]
    LIVENESS_FIELD_NUMBER: _ClassVar[int]
    IS_LEADER_FIELD_NUMBER: _ClassVar[int]
    ZONE_FIELD_NUMBER: _ClassVar[int]
    name: str
    node_id: str
    rpc_addr: str
    gossip_addr: str
    suffrage: str
    liveness: str
    is_leader: bool
    zone: str
    def __init__(self, name: _Optional[str] = ..., node_id: _Optional[str] = ..., rpc_addr: _Optional[str] = ..., gossip_addr: _Optional[str] = ..., suffrage: _Optional[str] = ..., liveness: _Optional[str] = ..., is_leader: _Optional[bool] = ..., zone: _Optional[str] = ...) -> None: ...

class MembersResponse(_message.Message):
    __slots__ = ("members",)
    MEMBERS_FIELD_NUMBER: _ClassVar[int]
    members: _containers.RepeatedCompositeFieldContainer[Member]
    def __init__(self, members: _Optional[_Iterable[_Union[Member, _Mapping]]] = ...) -> None: ...

class TransferLeadershipRequest(_message.Message):
    __slots__ = ("node_name",)
    NODE_NAME_FIELD_NUMBER: _ClassVar[int]
    node_name: str
    def __init__(self, node_name: _Optional[str] = ...) -> None: ...

class TransferLeadershipResponse(_message.Message):
    __slots__ = ("leader",)
    LEADER_FIELD_NUMBER: _ClassVar[int]
    leader: str
    def __init__(self, leader: _Optional[str] = ...) -> None: ...

class AddMemberRequest(_message.Message):
    __slots__ = ("node_name",)
    NODE_NAME_FIELD_NUMBER: _ClassVar[int]
    node_name: str
    def __init__(self, node_name: _Optional[str] = ...) -> None: ...

class AddMemberResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class RemoveMemberRequest(_message.Message):
    __slots__ = ("node_name",)
    NODE_NAME_FIELD_NUMBER: _ClassVar[int]
    node_name: str
    def __init__(self, node_name: _Optional[str] = ...) -> None: ...

class RemoveMemberResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class ListPartitionsRequest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class LedgerPartition(_message.Message):
    __slots__ = ("partition", "leader", "nodes", "moving")
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    LEADER_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    MOVING_FIELD_NUMBER: _ClassVar[int]
    partition: int
    leader: str
    nodes: _containers.RepeatedScalarFieldContainer[str]
    moving: bool
    def __init__(self, partition: _Optional[int] = ..., leader: _Optional[str] = ..., nodes: _Optional[_Iterable[str]] = ..., moving: _Optional[bool] = ...) -> None: ...

class ListPartitionsResponse(_message.Message):
    __slots__ = ("partitions", "replicas")
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    REPLICAS_FIELD_NUMBER: _ClassVar[int]
    partitions: _containers.RepeatedCompositeFieldContainer[LedgerPartition]
    replicas: int
    def __init__(self, partitions: _Optional[_Iterable[_Union[LedgerPartition, _Mapping]]] = ..., replicas: _Optional[int] = ...) -> None: ...

class SetPartitionReplicasRequest(_message.Message):
    __slots__ = ("replicas",)
    REPLICAS_FIELD_NUMBER: _ClassVar[int]
    replicas: int
    def __init__(self, replicas: _Optional[int] = ...) -> None: ...

class SetPartitionReplicasResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class TakeSnapshotRequest(_message.Message):
    __slots__ = ("node_name",)
    NODE_NAME_FIELD_NUMBER: _ClassVar[int]
    node_name: str
    def __init__(self, node_name: _Optional[str] = ...) -> None: ...

class TakeSnapshotResponse(_message.Message):
    __slots__ = ("index",)
    INDEX_FIELD_NUMBER: _ClassVar[int]
    index: int
    def __init__(self, index: _Optional[int] = ...) -> None: ...

class SqlRequest(_message.Message):
    __slots__ = ("statement", "max_rows", "token", "parameters", "node_name", "time_zone", "consistency")
    STATEMENT_FIELD_NUMBER: _ClassVar[int]
    MAX_ROWS_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    PARAMETERS_FIELD_NUMBER: _ClassVar[int]
    NODE_NAME_FIELD_NUMBER: _ClassVar[int]
    TIME_ZONE_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    statement: str
    max_rows: int
    token: str
    parameters: _containers.RepeatedCompositeFieldContainer[SqlValue]
    node_name: str
    time_zone: str
    consistency: _ledger_pb2.Consistency
    def __init__(self, statement: _Optional[str] = ..., max_rows: _Optional[int] = ..., token: _Optional[str] = ..., parameters: _Optional[_Iterable[_Union[SqlValue, _Mapping]]] = ..., node_name: _Optional[str] = ..., time_zone: _Optional[str] = ..., consistency: _Optional[_Union[_ledger_pb2.Consistency, _Mapping]] = ...) -> None: ...

class SqlValue(_message.Message):
    __slots__ = ("is_null", "text")
    IS_NULL_FIELD_NUMBER: _ClassVar[int]
    TEXT_FIELD_NUMBER: _ClassVar[int]
    is_null: bool
    text: str
    def __init__(self, is_null: _Optional[bool] = ..., text: _Optional[str] = ...) -> None: ...

class SqlRow(_message.Message):
    __slots__ = ("values",)
    VALUES_FIELD_NUMBER: _ClassVar[int]
    values: _containers.RepeatedCompositeFieldContainer[SqlValue]
    def __init__(self, values: _Optional[_Iterable[_Union[SqlValue, _Mapping]]] = ...) -> None: ...

class SqlResponse(_message.Message):
    __slots__ = ("columns", "rows", "truncated", "offset", "offsets", "time_zone")
    COLUMNS_FIELD_NUMBER: _ClassVar[int]
    ROWS_FIELD_NUMBER: _ClassVar[int]
    TRUNCATED_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    OFFSETS_FIELD_NUMBER: _ClassVar[int]
    TIME_ZONE_FIELD_NUMBER: _ClassVar[int]
    columns: _containers.RepeatedScalarFieldContainer[str]
    rows: _containers.RepeatedCompositeFieldContainer[SqlRow]
    truncated: bool
    offset: int
    offsets: _containers.RepeatedScalarFieldContainer[int]
    time_zone: str
    def __init__(self, columns: _Optional[_Iterable[str]] = ..., rows: _Optional[_Iterable[_Union[SqlRow, _Mapping]]] = ..., truncated: _Optional[bool] = ..., offset: _Optional[int] = ..., offsets: _Optional[_Iterable[int]] = ..., time_zone: _Optional[str] = ...) -> None: ...

class BackupRequest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class BackupChunk(_message.Message):
    __slots__ = ("data", "expected_bytes")
    DATA_FIELD_NUMBER: _ClassVar[int]
    EXPECTED_BYTES_FIELD_NUMBER: _ClassVar[int]
    data: bytes
    expected_bytes: int
    def __init__(self, data: _Optional[bytes] = ..., expected_bytes: _Optional[int] = ...) -> None: ...

class CreateAccessKeyRequest(_message.Message):
    __slots__ = ("name",)
    NAME_FIELD_NUMBER: _ClassVar[int]
    name: str
    def __init__(self, name: _Optional[str] = ...) -> None: ...

class CreateAccessKeyResponse(_message.Message):
    __slots__ = ("key",)
    KEY_FIELD_NUMBER: _ClassVar[int]
    key: str
    def __init__(self, key: _Optional[str] = ...) -> None: ...

class ListAccessKeysRequest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class AccessKey(_message.Message):
    __slots__ = ("name", "created_at", "created_by")
    NAME_FIELD_NUMBER: _ClassVar[int]
    CREATED_AT_FIELD_NUMBER: _ClassVar[int]
    CREATED_BY_FIELD_NUMBER: _ClassVar[int]
    name: str
    created_at: int
    created_by: str
    def __init__(self, name: _Optional[str] = ..., created_at: _Optional[int] = ..., created_by: _Optional[str] = ...) -> None: ...

class ListAccessKeysResponse(_message.Message):
    __slots__ = ("keys",)
    KEYS_FIELD_NUMBER: _ClassVar[int]
    keys: _containers.RepeatedCompositeFieldContainer[AccessKey]
    def __init__(self, keys: _Optional[_Iterable[_Union[AccessKey, _Mapping]]] = ...) -> None: ...

class RevokeAccessKeyRequest(_message.Message):
    __slots__ = ("name",)
    NAME_FIELD_NUMBER: _ClassVar[int]
    name: str
    def __init__(self, name: _Optional[str] = ...) -> None: ...

class RevokeAccessKeyResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class GetPolicyRequest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class GetPolicyResponse(_message.Message):
    __slots__ = ("policy",)
    POLICY_FIELD_NUMBER: _ClassVar[int]
    policy: str
    def __init__(self, policy: _Optional[str] = ...) -> None: ...

class SetPolicyRequest(_message.Message):
    __slots__ = ("policy",)
    POLICY_FIELD_NUMBER: _ClassVar[int]
    policy: str
    def __init__(self, policy: _Optional[str] = ...) -> None: ...

class SetPolicyResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...
