from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class ResultCode(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    OK: _ClassVar[ResultCode]
    DEBIT_ACCOUNT_NOT_FOUND: _ClassVar[ResultCode]
    CREDIT_ACCOUNT_NOT_FOUND: _ClassVar[ResultCode]
    ACCOUNTS_MUST_HAVE_THE_SAME_LEDGER: _ClassVar[ResultCode]
    DEBIT_ACCOUNT_CLOSED: _ClassVar[ResultCode]
    CREDIT_ACCOUNT_CLOSED: _ClassVar[ResultCode]
    INSUFFICIENT_FUNDS: _ClassVar[ResultCode]
    EXCEEDS_MAX_BALANCE: _ClassVar[ResultCode]
    OVERFLOW: _ClassVar[ResultCode]
    EXISTS_WITH_DIFFERENT_DEBIT_ACCOUNT: _ClassVar[ResultCode]
    EXISTS_WITH_DIFFERENT_CREDIT_ACCOUNT: _ClassVar[ResultCode]
    EXISTS_WITH_DIFFERENT_AMOUNT: _ClassVar[ResultCode]
    EXISTS_WITH_DIFFERENT_CODE: _ClassVar[ResultCode]
    EXISTS_WITH_DIFFERENT_USER_DATA: _ClassVar[ResultCode]
    EXISTS_WITH_DIFFERENT_METADATA: _ClassVar[ResultCode]
    EXISTS_WITH_DIFFERENT_FLAGS: _ClassVar[ResultCode]
    LEDGER_NOT_FOUND: _ClassVar[ResultCode]
    EXISTS_WITH_DIFFERENT_LEDGER: _ClassVar[ResultCode]
    EXISTS_WITH_DIFFERENT_LIMITS: _ClassVar[ResultCode]
    EXISTS_WITH_DIFFERENT_SCALE: _ClassVar[ResultCode]
    EXISTS_WITH_DIFFERENT_OPTIONS: _ClassVar[ResultCode]
    MALFORMED_RECORD: _ClassVar[ResultCode]
    AMOUNT_PRECISION: _ClassVar[ResultCode]
    AMOUNT_MUST_NOT_BE_ZERO: _ClassVar[ResultCode]
    AMOUNT_TOO_LARGE: _ClassVar[ResultCode]
    ACCOUNTS_MUST_BE_DIFFERENT: _ClassVar[ResultCode]
    PENDING_TRANSFER_NOT_FOUND: _ClassVar[ResultCode]
    PENDING_TRANSFER_NOT_PENDING: _ClassVar[ResultCode]
    PENDING_TRANSFER_HAS_DIFFERENT_ACCOUNTS: _ClassVar[ResultCode]
    PENDING_TRANSFER_AMOUNT_EXCEEDED: _ClassVar[ResultCode]
    PENDING_TRANSFER_ALREADY_POSTED: _ClassVar[ResultCode]
    PENDING_TRANSFER_ALREADY_VOIDED: _ClassVar[ResultCode]
    PENDING_TRANSFER_EXPIRED: _ClassVar[ResultCode]
    LINKED_TRANSFER_FAILED: _ClassVar[ResultCode]
    LIMIT_VIOLATED: _ClassVar[ResultCode]
    ID_EXPIRED: _ClassVar[ResultCode]
    ACCOUNT_NOT_FOUND: _ClassVar[ResultCode]
    REVERSED_TRANSFER_NOT_FOUND: _ClassVar[ResultCode]
    REVERSED_TRANSFER_NOT_POSTED: _ClassVar[ResultCode]
    REVERSED_TRANSFER_HAS_DIFFERENT_ACCOUNTS: _ClassVar[ResultCode]
    REVERSED_TRANSFER_AMOUNT_EXCEEDED: _ClassVar[ResultCode]
    EXISTS: _ClassVar[ResultCode]
    EXISTS_WITH_DIFFERENT_PENDING_ID: _ClassVar[ResultCode]
    EXISTS_WITH_DIFFERENT_REVERSES: _ClassVar[ResultCode]
    EXISTS_WITH_DIFFERENT_TIMEOUT: _ClassVar[ResultCode]
    EXISTS_WITH_DIFFERENT_EFFECTIVE_TIME: _ClassVar[ResultCode]
    EXISTS_WITH_DIFFERENT_IMPORTED_TIME: _ClassVar[ResultCode]
    EXISTS_WITH_DIFFERENT_TRANSFERS: _ClassVar[ResultCode]
    ID_MUST_CARRY_TIME: _ClassVar[ResultCode]
    IMPORTED_TIME_IN_FUTURE: _ClassVar[ResultCode]
    TRANSFER_UNDER_WAY: _ClassVar[ResultCode]
    PARTITION_UNAVAILABLE: _ClassVar[ResultCode]
    EXISTS_WITH_DIFFERENT_LABELS: _ClassVar[ResultCode]
    LABELS_TOO_LARGE: _ClassVar[ResultCode]
    CONDITION_FAILED: _ClassVar[ResultCode]
    SOURCE_UNLIMITED: _ClassVar[ResultCode]
    SEND_AMOUNTS_MISMATCH: _ClassVar[ResultCode]
    RECORD_UNUSED: _ClassVar[ResultCode]
    ACCOUNT_NOT_IN_CHART: _ClassVar[ResultCode]
    PERIOD_CLOSED: _ClassVar[ResultCode]
    CLOSE_TIME_IN_FUTURE: _ClassVar[ResultCode]
    TOO_MANY_CLOSED_PERIODS: _ClassVar[ResultCode]
    DEBIT_ACCOUNT_FROZEN: _ClassVar[ResultCode]
    CREDIT_ACCOUNT_FROZEN: _ClassVar[ResultCode]
    SPENDING_LIMIT_EXCEEDED: _ClassVar[ResultCode]
    AMOUNT_NOT_DIVISIBLE: _ClassVar[ResultCode]
    SETTING_LOCKED: _ClassVar[ResultCode]
    EXISTS_WITH_DIFFERENT_CHANGE: _ClassVar[ResultCode]
    GRANT_INVALID: _ClassVar[ResultCode]
    TOO_MANY_GRANTS: _ClassVar[ResultCode]
    EXISTS_WITH_DIFFERENT_GRANT: _ClassVar[ResultCode]
    GRANTS_CHANGED: _ClassVar[ResultCode]
    SOURCE_MAY_OVERDRAW: _ClassVar[ResultCode]
    GRANT_OVERDRAWN: _ClassVar[ResultCode]
    EXISTS_WITH_DIFFERENT_KIND: _ClassVar[ResultCode]
    TOO_MANY_TRANSFERS: _ClassVar[ResultCode]
    SPENDING_LIMIT_DROPPED: _ClassVar[ResultCode]

class AccountType(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    ACCOUNT_TYPE_UNSPECIFIED: _ClassVar[AccountType]
    ASSET: _ClassVar[AccountType]
    LIABILITY: _ClassVar[AccountType]
    EQUITY: _ClassVar[AccountType]
    INCOME: _ClassVar[AccountType]
    EXPENSE: _ClassVar[AccountType]
OK: ResultCode
DEBIT_ACCOUNT_NOT_FOUND: ResultCode
CREDIT_ACCOUNT_NOT_FOUND: ResultCode
ACCOUNTS_MUST_HAVE_THE_SAME_LEDGER: ResultCode
DEBIT_ACCOUNT_CLOSED: ResultCode
CREDIT_ACCOUNT_CLOSED: ResultCode
INSUFFICIENT_FUNDS: ResultCode
EXCEEDS_MAX_BALANCE: ResultCode
OVERFLOW: ResultCode
EXISTS_WITH_DIFFERENT_DEBIT_ACCOUNT: ResultCode
EXISTS_WITH_DIFFERENT_CREDIT_ACCOUNT: ResultCode
EXISTS_WITH_DIFFERENT_AMOUNT: ResultCode
EXISTS_WITH_DIFFERENT_CODE: ResultCode
EXISTS_WITH_DIFFERENT_USER_DATA: ResultCode
EXISTS_WITH_DIFFERENT_METADATA: ResultCode
EXISTS_WITH_DIFFERENT_FLAGS: ResultCode
LEDGER_NOT_FOUND: ResultCode
EXISTS_WITH_DIFFERENT_LEDGER: ResultCode
EXISTS_WITH_DIFFERENT_LIMITS: ResultCode
EXISTS_WITH_DIFFERENT_SCALE: ResultCode
EXISTS_WITH_DIFFERENT_OPTIONS: ResultCode
MALFORMED_RECORD: ResultCode
AMOUNT_PRECISION: ResultCode
AMOUNT_MUST_NOT_BE_ZERO: ResultCode
AMOUNT_TOO_LARGE: ResultCode
ACCOUNTS_MUST_BE_DIFFERENT: ResultCode
PENDING_TRANSFER_NOT_FOUND: ResultCode
PENDING_TRANSFER_NOT_PENDING: ResultCode
PENDING_TRANSFER_HAS_DIFFERENT_ACCOUNTS: ResultCode
PENDING_TRANSFER_AMOUNT_EXCEEDED: ResultCode
PENDING_TRANSFER_ALREADY_POSTED: ResultCode
PENDING_TRANSFER_ALREADY_VOIDED: ResultCode
PENDING_TRANSFER_EXPIRED: ResultCode
LINKED_TRANSFER_FAILED: ResultCode
LIMIT_VIOLATED: ResultCode
ID_EXPIRED: ResultCode
ACCOUNT_NOT_FOUND: ResultCode
REVERSED_TRANSFER_NOT_FOUND: ResultCode
REVERSED_TRANSFER_NOT_POSTED: ResultCode
REVERSED_TRANSFER_HAS_DIFFERENT_ACCOUNTS: ResultCode
REVERSED_TRANSFER_AMOUNT_EXCEEDED: ResultCode
EXISTS: ResultCode
EXISTS_WITH_DIFFERENT_PENDING_ID: ResultCode
EXISTS_WITH_DIFFERENT_REVERSES: ResultCode
EXISTS_WITH_DIFFERENT_TIMEOUT: ResultCode
EXISTS_WITH_DIFFERENT_EFFECTIVE_TIME: ResultCode
EXISTS_WITH_DIFFERENT_IMPORTED_TIME: ResultCode
EXISTS_WITH_DIFFERENT_TRANSFERS: ResultCode
ID_MUST_CARRY_TIME: ResultCode
IMPORTED_TIME_IN_FUTURE: ResultCode
TRANSFER_UNDER_WAY: ResultCode
PARTITION_UNAVAILABLE: ResultCode
EXISTS_WITH_DIFFERENT_LABELS: ResultCode
LABELS_TOO_LARGE: ResultCode
CONDITION_FAILED: ResultCode
SOURCE_UNLIMITED: ResultCode
SEND_AMOUNTS_MISMATCH: ResultCode
RECORD_UNUSED: ResultCode
ACCOUNT_NOT_IN_CHART: ResultCode
PERIOD_CLOSED: ResultCode
CLOSE_TIME_IN_FUTURE: ResultCode
TOO_MANY_CLOSED_PERIODS: ResultCode
DEBIT_ACCOUNT_FROZEN: ResultCode
CREDIT_ACCOUNT_FROZEN: ResultCode
SPENDING_LIMIT_EXCEEDED: ResultCode
AMOUNT_NOT_DIVISIBLE: ResultCode
SETTING_LOCKED: ResultCode
EXISTS_WITH_DIFFERENT_CHANGE: ResultCode
GRANT_INVALID: ResultCode
TOO_MANY_GRANTS: ResultCode
EXISTS_WITH_DIFFERENT_GRANT: ResultCode
GRANTS_CHANGED: ResultCode
SOURCE_MAY_OVERDRAW: ResultCode
GRANT_OVERDRAWN: ResultCode
EXISTS_WITH_DIFFERENT_KIND: ResultCode
TOO_MANY_TRANSFERS: ResultCode
SPENDING_LIMIT_DROPPED: ResultCode
ACCOUNT_TYPE_UNSPECIFIED: AccountType
ASSET: AccountType
LIABILITY: AccountType
EQUITY: AccountType
INCOME: AccountType
EXPENSE: AccountType

class LogRecord(_message.Message):
    __slots__ = ("create_ledger", "open_account", "transfer", "undecodable", "expire_hold", "update_account", "set_dedup_age", "create_access_key", "revoke_access_key", "set_access_policy", "create_stream", "delete_stream", "place_group", "commit_positions", "create_webhook", "delete_webhook", "report_webhook", "rotate_webhook_secret", "delete_consumer", "update_webhook", "start_crossing", "reserve_crossing", "decide_crossing", "settle_crossing", "finish_crossings", "resolve_crossing", "set_chart", "close_period", "seal_period", "set_time_zone", "claim_id", "check_crossing", "split", "label_transfer", "lock_rows", "commit_round", "apply_round", "use_placement_keys", "set_replication", "update_consumer", "outcome", "seen")
    CREATE_LEDGER_FIELD_NUMBER: _ClassVar[int]
    OPEN_ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    TRANSFER_FIELD_NUMBER: _ClassVar[int]
    UNDECODABLE_FIELD_NUMBER: _ClassVar[int]
    EXPIRE_HOLD_FIELD_NUMBER: _ClassVar[int]
    UPDATE_ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    SET_DEDUP_AGE_FIELD_NUMBER: _ClassVar[int]
    CREATE_ACCESS_KEY_FIELD_NUMBER: _ClassVar[int]
    REVOKE_ACCESS_KEY_FIELD_NUMBER: _ClassVar[int]
    SET_ACCESS_POLICY_FIELD_NUMBER: _ClassVar[int]
    CREATE_STREAM_FIELD_NUMBER: _ClassVar[int]
    DELETE_STREAM_FIELD_NUMBER: _ClassVar[int]
    PLACE_GROUP_FIELD_NUMBER: _ClassVar[int]
    COMMIT_POSITIONS_FIELD_NUMBER: _ClassVar[int]
    CREATE_WEBHOOK_FIELD_NUMBER: _ClassVar[int]
    DELETE_WEBHOOK_FIELD_NUMBER: _ClassVar[int]
    REPORT_WEBHOOK_FIELD_NUMBER: _ClassVar[int]
    ROTATE_WEBHOOK_SECRET_FIELD_NUMBER: _ClassVar[int]
    DELETE_CONSUMER_FIELD_NUMBER: _ClassVar[int]
    UPDATE_WEBHOOK_FIELD_NUMBER: _ClassVar[int]
    START_CROSSING_FIELD_NUMBER: _ClassVar[int]
    RESERVE_CROSSING_FIELD_NUMBER: _ClassVar[int]
    DECIDE_CROSSING_FIELD_NUMBER: _ClassVar[int]
    SETTLE_CROSSING_FIELD_NUMBER: _ClassVar[int]
    FINISH_CROSSINGS_FIELD_NUMBER: _ClassVar[int]
    RESOLVE_CROSSING_FIELD_NUMBER: _ClassVar[int]
    SET_CHART_FIELD_NUMBER: _ClassVar[int]
    CLOSE_PERIOD_FIELD_NUMBER: _ClassVar[int]
    SEAL_PERIOD_FIELD_NUMBER: _ClassVar[int]
    SET_TIME_ZONE_FIELD_NUMBER: _ClassVar[int]
    CLAIM_ID_FIELD_NUMBER: _ClassVar[int]
    CHECK_CROSSING_FIELD_NUMBER: _ClassVar[int]
    SPLIT_FIELD_NUMBER: _ClassVar[int]
    LABEL_TRANSFER_FIELD_NUMBER: _ClassVar[int]
    LOCK_ROWS_FIELD_NUMBER: _ClassVar[int]
    COMMIT_ROUND_FIELD_NUMBER: _ClassVar[int]
    APPLY_ROUND_FIELD_NUMBER: _ClassVar[int]
    USE_PLACEMENT_KEYS_FIELD_NUMBER: _ClassVar[int]
    SET_REPLICATION_FIELD_NUMBER: _ClassVar[int]
    UPDATE_CONSUMER_FIELD_NUMBER: _ClassVar[int]
    OUTCOME_FIELD_NUMBER: _ClassVar[int]
    SEEN_FIELD_NUMBER: _ClassVar[int]
    create_ledger: CreateLedger
    open_account: OpenAccount
    transfer: TransferCommand
    undecodable: bytes
    expire_hold: ExpireHold
    update_account: UpdateAccount
    set_dedup_age: SetDedupAge
    create_access_key: CreateAccessKey
    revoke_access_key: RevokeAccessKey
    set_access_policy: SetAccessPolicy
    create_stream: CreateStream
    delete_stream: DeleteStream
    place_group: PlaceGroup
    commit_positions: CommitPositions
    create_webhook: CreateWebhook
    delete_webhook: DeleteWebhook
    report_webhook: ReportWebhook
    rotate_webhook_secret: RotateWebhookSecret
    delete_consumer: DeleteConsumer
    update_webhook: UpdateWebhook
    start_crossing: StartCrossing
    reserve_crossing: ReserveCrossing
    decide_crossing: DecideCrossing
    settle_crossing: SettleCrossing
    finish_crossings: FinishCrossings
    resolve_crossing: ResolveCrossing
    set_chart: SetChart
    close_period: ClosePeriod
    seal_period: SealPeriod
    set_time_zone: SetTimeZone
    claim_id: ClaimId
    check_crossing: CheckCrossing
    split: Split
    label_transfer: LabelTransfer
    lock_rows: LockRows
    commit_round: CommitRound
    apply_round: ApplyRound
    use_placement_keys: UsePlacementKeys
    set_replication: SetReplication
    update_consumer: UpdateConsumer
    outcome: Outcome
    seen: _containers.RepeatedCompositeFieldContainer[SeenOffset]
    def __init__(self, create_ledger: _Optional[_Union[CreateLedger, _Mapping]] = ..., open_account: _Optional[_Union[OpenAccount, _Mapping]] = ..., transfer: _Optional[_Union[TransferCommand, _Mapping]] = ..., undecodable: _Optional[bytes] = ..., expire_hold: _Optional[_Union[ExpireHold, _Mapping]] = ..., update_account: _Optional[_Union[UpdateAccount, _Mapping]] = ..., set_dedup_age: _Optional[_Union[SetDedupAge, _Mapping]] = ..., create_access_key: _Optional[_Union[CreateAccessKey, _Mapping]] = ..., revoke_access_key: _Optional[_Union[RevokeAccessKey, _Mapping]] = ..., set_access_policy: _Optional[_Union[SetAccessPolicy, _Mapping]] = ..., create_stream: _Optional[_Union[CreateStream, _Mapping]] = ..., delete_stream: _Optional[_Union[DeleteStream, _Mapping]] = ..., place_group: _Optional[_Union[PlaceGroup, _Mapping]] = ..., commit_positions: _Optional[_Union[CommitPositions, _Mapping]] = ..., create_webhook: _Optional[_Union[CreateWebhook, _Mapping]] = ..., delete_webhook: _Optional[_Union[DeleteWebhook, _Mapping]] = ..., report_webhook: _Optional[_Union[ReportWebhook, _Mapping]] = ..., rotate_webhook_secret: _Optional[_Union[RotateWebhookSecret, _Mapping]] = ..., delete_consumer: _Optional[_Union[DeleteConsumer, _Mapping]] = ..., update_webhook: _Optional[_Union[UpdateWebhook, _Mapping]] = ..., start_crossing: _Optional[_Union[StartCrossing, _Mapping]] = ..., reserve_crossing: _Optional[_Union[ReserveCrossing, _Mapping]] = ..., decide_crossing: _Optional[_Union[DecideCrossing, _Mapping]] = ..., settle_crossing: _Optional[_Union[SettleCrossing, _Mapping]] = ..., finish_crossings: _Optional[_Union[FinishCrossings, _Mapping]] = ..., resolve_crossing: _Optional[_Union[ResolveCrossing, _Mapping]] = ..., set_chart: _Optional[_Union[SetChart, _Mapping]] = ..., close_period: _Optional[_Union[ClosePeriod, _Mapping]] = ..., seal_period: _Optional[_Union[SealPeriod, _Mapping]] = ..., set_time_zone: _Optional[_Union[SetTimeZone, _Mapping]] = ..., claim_id: _Optional[_Union[ClaimId, _Mapping]] = ..., check_crossing: _Optional[_Union[CheckCrossing, _Mapping]] = ..., split: _Optional[_Union[Split, _Mapping]] = ..., label_transfer: _Optional[_Union[LabelTransfer, _Mapping]] = ..., lock_rows: _Optional[_Union[LockRows, _Mapping]] = ..., commit_round: _Optional[_Union[CommitRound, _Mapping]] = ..., apply_round: _Optional[_Union[ApplyRound, _Mapping]] = ..., use_placement_keys: _Optional[_Union[UsePlacementKeys, _Mapping]] = ..., set_replication: _Optional[_Union[SetReplication, _Mapping]] = ..., update_consumer: _Optional[_Union[UpdateConsumer, _Mapping]] = ..., outcome: _Optional[_Union[Outcome, _Mapping]] = ..., seen: _Optional[_Iterable[_Union[SeenOffset, _Mapping]]] = ...) -> None: ...

class SeenOffset(_message.Message):
    __slots__ = ("partition", "next_offset")
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    NEXT_OFFSET_FIELD_NUMBER: _ClassVar[int]
    partition: int
    next_offset: int
    def __init__(self, partition: _Optional[int] = ..., next_offset: _Optional[int] = ...) -> None: ...

class CreateLedger(_message.Message):
    __slots__ = ("code", "scale", "auto_open", "rounding", "default_min_balance", "default_max_balance", "time_zone")
    CODE_FIELD_NUMBER: _ClassVar[int]
    SCALE_FIELD_NUMBER: _ClassVar[int]
    AUTO_OPEN_FIELD_NUMBER: _ClassVar[int]
    ROUNDING_FIELD_NUMBER: _ClassVar[int]
    DEFAULT_MIN_BALANCE_FIELD_NUMBER: _ClassVar[int]
    DEFAULT_MAX_BALANCE_FIELD_NUMBER: _ClassVar[int]
    TIME_ZONE_FIELD_NUMBER: _ClassVar[int]
    code: str
    scale: int
    auto_open: bool
    rounding: int
    default_min_balance: bytes
    default_max_balance: bytes
    time_zone: str
    def __init__(self, code: _Optional[str] = ..., scale: _Optional[int] = ..., auto_open: _Optional[bool] = ..., rounding: _Optional[int] = ..., default_min_balance: _Optional[bytes] = ..., default_max_balance: _Optional[bytes] = ..., time_zone: _Optional[str] = ...) -> None: ...

class OpenAccount(_message.Message):
    __slots__ = ("name", "ledger", "min_kind", "max_kind", "min_balance", "max_balance", "user_data", "metadata", "imported_time", "spending_limits", "grant", "labels", "guard")
    NAME_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    MIN_KIND_FIELD_NUMBER: _ClassVar[int]
    MAX_KIND_FIELD_NUMBER: _ClassVar[int]
    MIN_BALANCE_FIELD_NUMBER: _ClassVar[int]
    MAX_BALANCE_FIELD_NUMBER: _ClassVar[int]
    USER_DATA_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    IMPORTED_TIME_FIELD_NUMBER: _ClassVar[int]
    SPENDING_LIMITS_FIELD_NUMBER: _ClassVar[int]
    GRANT_FIELD_NUMBER: _ClassVar[int]
    LABELS_FIELD_NUMBER: _ClassVar[int]
    GUARD_FIELD_NUMBER: _ClassVar[int]
    name: str
    ledger: str
    min_kind: int
    max_kind: int
    min_balance: str
    max_balance: str
    user_data: int
    metadata: bytes
    imported_time: int
    spending_limits: LoggedSpendingLimits
    grant: LoggedGrant
    labels: Labels
    guard: ChangeGuard
    def __init__(self, name: _Optional[str] = ..., ledger: _Optional[str] = ..., min_kind: _Optional[int] = ..., max_kind: _Optional[int] = ..., min_balance: _Optional[str] = ..., max_balance: _Optional[str] = ..., user_data: _Optional[int] = ..., metadata: _Optional[bytes] = ..., imported_time: _Optional[int] = ..., spending_limits: _Optional[_Union[LoggedSpendingLimits, _Mapping]] = ..., grant: _Optional[_Union[LoggedGrant, _Mapping]] = ..., labels: _Optional[_Union[Labels, _Mapping]] = ..., guard: _Optional[_Union[ChangeGuard, _Mapping]] = ...) -> None: ...

class LoggedGrant(_message.Message):
    __slots__ = ("owner", "expires_at", "priority")
    OWNER_FIELD_NUMBER: _ClassVar[int]
    EXPIRES_AT_FIELD_NUMBER: _ClassVar[int]
    PRIORITY_FIELD_NUMBER: _ClassVar[int]
    owner: str
    expires_at: int
    priority: int
    def __init__(self, owner: _Optional[str] = ..., expires_at: _Optional[int] = ..., priority: _Optional[int] = ...) -> None: ...

class UpdateAccount(_message.Message):
    __slots__ = ("account", "handle", "min_kind", "max_kind", "min_balance", "max_balance", "closed", "frozen", "spending_limits", "freeze_locked", "limits_locked", "kept_side", "labels", "guard")
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    HANDLE_FIELD_NUMBER: _ClassVar[int]
    MIN_KIND_FIELD_NUMBER: _ClassVar[int]
    MAX_KIND_FIELD_NUMBER: _ClassVar[int]
    MIN_BALANCE_FIELD_NUMBER: _ClassVar[int]
    MAX_BALANCE_FIELD_NUMBER: _ClassVar[int]
    CLOSED_FIELD_NUMBER: _ClassVar[int]
    FROZEN_FIELD_NUMBER: _ClassVar[int]
    SPENDING_LIMITS_FIELD_NUMBER: _ClassVar[int]
    FREEZE_LOCKED_FIELD_NUMBER: _ClassVar[int]
    LIMITS_LOCKED_FIELD_NUMBER: _ClassVar[int]
    KEPT_SIDE_FIELD_NUMBER: _ClassVar[int]
    LABELS_FIELD_NUMBER: _ClassVar[int]
    GUARD_FIELD_NUMBER: _ClassVar[int]
    account: str
    handle: int
    min_kind: int
    max_kind: int
    min_balance: str
    max_balance: str
    closed: int
    frozen: int
    spending_limits: LoggedSpendingLimits
    freeze_locked: int
    limits_locked: int
    kept_side: int
    labels: LabelChange
    guard: ChangeGuard
    def __init__(self, account: _Optional[str] = ..., handle: _Optional[int] = ..., min_kind: _Optional[int] = ..., max_kind: _Optional[int] = ..., min_balance: _Optional[str] = ..., max_balance: _Optional[str] = ..., closed: _Optional[int] = ..., frozen: _Optional[int] = ..., spending_limits: _Optional[_Union[LoggedSpendingLimits, _Mapping]] = ..., freeze_locked: _Optional[int] = ..., limits_locked: _Optional[int] = ..., kept_side: _Optional[int] = ..., labels: _Optional[_Union[LabelChange, _Mapping]] = ..., guard: _Optional[_Union[ChangeGuard, _Mapping]] = ...) -> None: ...

class LoggedSpendingLimits(_message.Message):
    __slots__ = ("limits", "from_chart")
    LIMITS_FIELD_NUMBER: _ClassVar[int]
    FROM_CHART_FIELD_NUMBER: _ClassVar[int]
    limits: _containers.RepeatedCompositeFieldContainer[LoggedSpendingLimit]
    from_chart: bool
    def __init__(self, limits: _Optional[_Iterable[_Union[LoggedSpendingLimit, _Mapping]]] = ..., from_chart: _Optional[bool] = ...) -> None: ...

class LoggedSpendingLimit(_message.Message):
    __slots__ = ("amount", "count_plus_one", "per", "zone")
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    COUNT_PLUS_ONE_FIELD_NUMBER: _ClassVar[int]
    PER_FIELD_NUMBER: _ClassVar[int]
    ZONE_FIELD_NUMBER: _ClassVar[int]
    amount: str
    count_plus_one: int
    per: int
    zone: LoggedTimeZone
    def __init__(self, amount: _Optional[str] = ..., count_plus_one: _Optional[int] = ..., per: _Optional[int] = ..., zone: _Optional[_Union[LoggedTimeZone, _Mapping]] = ...) -> None: ...

class LoggedTimeZone(_message.Message):
    __slots__ = ("name", "first_offset", "changes")
    NAME_FIELD_NUMBER: _ClassVar[int]
    FIRST_OFFSET_FIELD_NUMBER: _ClassVar[int]
    CHANGES_FIELD_NUMBER: _ClassVar[int]
    name: str
    first_offset: int
    changes: _containers.RepeatedCompositeFieldContainer[LoggedOffsetChange]
    def __init__(self, name: _Optional[str] = ..., first_offset: _Optional[int] = ..., changes: _Optional[_Iterable[_Union[LoggedOffsetChange, _Mapping]]] = ...) -> None: ...

class LoggedOffsetChange(_message.Message):
    __slots__ = ("first_year", "last_year", "minute_of_year", "minute_of_week", "offset")
    FIRST_YEAR_FIELD_NUMBER: _ClassVar[int]
    LAST_YEAR_FIELD_NUMBER: _ClassVar[int]
    MINUTE_OF_YEAR_FIELD_NUMBER: _ClassVar[int]
    MINUTE_OF_WEEK_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    first_year: int
    last_year: int
    minute_of_year: int
    minute_of_week: int
    offset: int
    def __init__(self, first_year: _Optional[int] = ..., last_year: _Optional[int] = ..., minute_of_year: _Optional[int] = ..., minute_of_week: _Optional[int] = ..., offset: _Optional[int] = ...) -> None: ...

class ExpireHold(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class UsePlacementKeys(_message.Message):
    __slots__ = ("places_ids",)
    PLACES_IDS_FIELD_NUMBER: _ClassVar[int]
    places_ids: bool
    def __init__(self, places_ids: _Optional[bool] = ...) -> None: ...

class SetReplication(_message.Message):
    __slots__ = ("replicas", "cluster_id", "guard")
    REPLICAS_FIELD_NUMBER: _ClassVar[int]
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    GUARD_FIELD_NUMBER: _ClassVar[int]
    replicas: int
    cluster_id: str
    guard: ChangeGuard
    def __init__(self, replicas: _Optional[int] = ..., cluster_id: _Optional[str] = ..., guard: _Optional[_Union[ChangeGuard, _Mapping]] = ...) -> None: ...

class SetDedupAge(_message.Message):
    __slots__ = ("age_ms",)
    AGE_MS_FIELD_NUMBER: _ClassVar[int]
    age_ms: int
    def __init__(self, age_ms: _Optional[int] = ...) -> None: ...

class CreateAccessKey(_message.Message):
    __slots__ = ("name", "hash", "created_by", "guard")
    NAME_FIELD_NUMBER: _ClassVar[int]
    HASH_FIELD_NUMBER: _ClassVar[int]
    CREATED_BY_FIELD_NUMBER: _ClassVar[int]
    GUARD_FIELD_NUMBER: _ClassVar[int]
    name: str
    hash: bytes
    created_by: str
    guard: ChangeGuard
    def __init__(self, name: _Optional[str] = ..., hash: _Optional[bytes] = ..., created_by: _Optional[str] = ..., guard: _Optional[_Union[ChangeGuard, _Mapping]] = ...) -> None: ...

class RevokeAccessKey(_message.Message):
    __slots__ = ("name", "guard")
    NAME_FIELD_NUMBER: _ClassVar[int]
    GUARD_FIELD_NUMBER: _ClassVar[int]
    name: str
    guard: ChangeGuard
    def __init__(self, name: _Optional[str] = ..., guard: _Optional[_Union[ChangeGuard, _Mapping]] = ...) -> None: ...

class SetAccessPolicy(_message.Message):
    __slots__ = ("policy", "guard")
    POLICY_FIELD_NUMBER: _ClassVar[int]
    GUARD_FIELD_NUMBER: _ClassVar[int]
    policy: str
    guard: ChangeGuard
    def __init__(self, policy: _Optional[str] = ..., guard: _Optional[_Union[ChangeGuard, _Mapping]] = ...) -> None: ...

class CreateStream(_message.Message):
    __slots__ = ("name", "partitions", "retention_bytes", "retention_ms", "is_update", "guard")
    NAME_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    RETENTION_BYTES_FIELD_NUMBER: _ClassVar[int]
    RETENTION_MS_FIELD_NUMBER: _ClassVar[int]
    IS_UPDATE_FIELD_NUMBER: _ClassVar[int]
    GUARD_FIELD_NUMBER: _ClassVar[int]
    name: str
    partitions: int
    retention_bytes: int
    retention_ms: int
    is_update: bool
    guard: ChangeGuard
    def __init__(self, name: _Optional[str] = ..., partitions: _Optional[int] = ..., retention_bytes: _Optional[int] = ..., retention_ms: _Optional[int] = ..., is_update: _Optional[bool] = ..., guard: _Optional[_Union[ChangeGuard, _Mapping]] = ...) -> None: ...

class DeleteStream(_message.Message):
    __slots__ = ("name", "guard")
    NAME_FIELD_NUMBER: _ClassVar[int]
    GUARD_FIELD_NUMBER: _ClassVar[int]
    name: str
    guard: ChangeGuard
    def __init__(self, name: _Optional[str] = ..., guard: _Optional[_Union[ChangeGuard, _Mapping]] = ...) -> None: ...

class PlaceGroup(_message.Message):
    __slots__ = ("group", "members")
    GROUP_FIELD_NUMBER: _ClassVar[int]
    MEMBERS_FIELD_NUMBER: _ClassVar[int]
    group: int
    members: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, group: _Optional[int] = ..., members: _Optional[_Iterable[str]] = ...) -> None: ...

class CommitPositions(_message.Message):
    __slots__ = ("consumer", "stream", "positions", "guard")
    CONSUMER_FIELD_NUMBER: _ClassVar[int]
    STREAM_FIELD_NUMBER: _ClassVar[int]
    POSITIONS_FIELD_NUMBER: _ClassVar[int]
    GUARD_FIELD_NUMBER: _ClassVar[int]
    consumer: str
    stream: str
    positions: _containers.RepeatedCompositeFieldContainer[ConsumerPosition]
    guard: ChangeGuard
    def __init__(self, consumer: _Optional[str] = ..., stream: _Optional[str] = ..., positions: _Optional[_Iterable[_Union[ConsumerPosition, _Mapping]]] = ..., guard: _Optional[_Union[ChangeGuard, _Mapping]] = ...) -> None: ...

class ConsumerPosition(_message.Message):
    __slots__ = ("partition", "epoch", "next_offset")
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    EPOCH_FIELD_NUMBER: _ClassVar[int]
    NEXT_OFFSET_FIELD_NUMBER: _ClassVar[int]
    partition: int
    epoch: int
    next_offset: int
    def __init__(self, partition: _Optional[int] = ..., epoch: _Optional[int] = ..., next_offset: _Optional[int] = ...) -> None: ...

class DeleteConsumer(_message.Message):
    __slots__ = ("consumer", "stream", "guard")
    CONSUMER_FIELD_NUMBER: _ClassVar[int]
    STREAM_FIELD_NUMBER: _ClassVar[int]
    GUARD_FIELD_NUMBER: _ClassVar[int]
    consumer: str
    stream: str
    guard: ChangeGuard
    def __init__(self, consumer: _Optional[str] = ..., stream: _Optional[str] = ..., guard: _Optional[_Union[ChangeGuard, _Mapping]] = ...) -> None: ...

class UpdateConsumer(_message.Message):
    __slots__ = ("consumer", "stream", "filter", "is_adoption", "replaces_max_age", "max_age_ms", "kept_lists", "guard")
    CONSUMER_FIELD_NUMBER: _ClassVar[int]
    STREAM_FIELD_NUMBER: _ClassVar[int]
    FILTER_FIELD_NUMBER: _ClassVar[int]
    IS_ADOPTION_FIELD_NUMBER: _ClassVar[int]
    REPLACES_MAX_AGE_FIELD_NUMBER: _ClassVar[int]
    MAX_AGE_MS_FIELD_NUMBER: _ClassVar[int]
    KEPT_LISTS_FIELD_NUMBER: _ClassVar[int]
    GUARD_FIELD_NUMBER: _ClassVar[int]
    consumer: str
    stream: str
    filter: ConsumerFilter
    is_adoption: bool
    replaces_max_age: bool
    max_age_ms: int
    kept_lists: int
    guard: ChangeGuard
    def __init__(self, consumer: _Optional[str] = ..., stream: _Optional[str] = ..., filter: _Optional[_Union[ConsumerFilter, _Mapping]] = ..., is_adoption: _Optional[bool] = ..., replaces_max_age: _Optional[bool] = ..., max_age_ms: _Optional[int] = ..., kept_lists: _Optional[int] = ..., guard: _Optional[_Union[ChangeGuard, _Mapping]] = ...) -> None: ...

class ConsumerFilter(_message.Message):
    __slots__ = ("events", "event_types", "accounts", "ledgers")
    EVENTS_FIELD_NUMBER: _ClassVar[int]
    EVENT_TYPES_FIELD_NUMBER: _ClassVar[int]
    ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    LEDGERS_FIELD_NUMBER: _ClassVar[int]
    events: bool
    event_types: _containers.RepeatedScalarFieldContainer[str]
    accounts: _containers.RepeatedScalarFieldContainer[str]
    ledgers: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, events: _Optional[bool] = ..., event_types: _Optional[_Iterable[str]] = ..., accounts: _Optional[_Iterable[str]] = ..., ledgers: _Optional[_Iterable[str]] = ...) -> None: ...

class CreateWebhook(_message.Message):
    __slots__ = ("name", "url", "secret", "filter", "created_by", "others", "guard")
    NAME_FIELD_NUMBER: _ClassVar[int]
    URL_FIELD_NUMBER: _ClassVar[int]
    SECRET_FIELD_NUMBER: _ClassVar[int]
    FILTER_FIELD_NUMBER: _ClassVar[int]
    FROM_FIELD_NUMBER: _ClassVar[int]
    CREATED_BY_FIELD_NUMBER: _ClassVar[int]
    OTHERS_FIELD_NUMBER: _ClassVar[int]
    GUARD_FIELD_NUMBER: _ClassVar[int]
    name: str
    url: str
    secret: bytes
    filter: bytes
    created_by: str
    others: _containers.RepeatedScalarFieldContainer[int]
    guard: ChangeGuard
    def __init__(self, name: _Optional[str] = ..., url: _Optional[str] = ..., secret: _Optional[bytes] = ..., filter: _Optional[bytes] = ..., created_by: _Optional[str] = ..., others: _Optional[_Iterable[int]] = ..., guard: _Optional[_Union[ChangeGuard, _Mapping]] = ..., **kwargs) -> None: ...

class UpdateWebhook(_message.Message):
    __slots__ = ("name", "url", "replaces_filter", "filter", "batch_size", "concurrency", "kept_lists", "guard")
    NAME_FIELD_NUMBER: _ClassVar[int]
    URL_FIELD_NUMBER: _ClassVar[int]
    REPLACES_FILTER_FIELD_NUMBER: _ClassVar[int]
    FILTER_FIELD_NUMBER: _ClassVar[int]
    BATCH_SIZE_FIELD_NUMBER: _ClassVar[int]
    CONCURRENCY_FIELD_NUMBER: _ClassVar[int]
    KEPT_LISTS_FIELD_NUMBER: _ClassVar[int]
    GUARD_FIELD_NUMBER: _ClassVar[int]
    name: str
    url: str
    replaces_filter: bool
    filter: bytes
    batch_size: int
    concurrency: int
    kept_lists: int
    guard: ChangeGuard
    def __init__(self, name: _Optional[str] = ..., url: _Optional[str] = ..., replaces_filter: _Optional[bool] = ..., filter: _Optional[bytes] = ..., batch_size: _Optional[int] = ..., concurrency: _Optional[int] = ..., kept_lists: _Optional[int] = ..., guard: _Optional[_Union[ChangeGuard, _Mapping]] = ...) -> None: ...

class DeleteWebhook(_message.Message):
    __slots__ = ("name", "guard")
    NAME_FIELD_NUMBER: _ClassVar[int]
    GUARD_FIELD_NUMBER: _ClassVar[int]
    name: str
    guard: ChangeGuard
    def __init__(self, name: _Optional[str] = ..., guard: _Optional[_Union[ChangeGuard, _Mapping]] = ...) -> None: ...

class ReportWebhook(_message.Message):
    __slots__ = ("name", "state", "reason", "guard")
    NAME_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    GUARD_FIELD_NUMBER: _ClassVar[int]
    name: str
    state: int
    reason: str
    guard: ChangeGuard
    def __init__(self, name: _Optional[str] = ..., state: _Optional[int] = ..., reason: _Optional[str] = ..., guard: _Optional[_Union[ChangeGuard, _Mapping]] = ...) -> None: ...

class RotateWebhookSecret(_message.Message):
    __slots__ = ("name", "secret", "overlap_ms", "guard")
    NAME_FIELD_NUMBER: _ClassVar[int]
    SECRET_FIELD_NUMBER: _ClassVar[int]
    OVERLAP_MS_FIELD_NUMBER: _ClassVar[int]
    GUARD_FIELD_NUMBER: _ClassVar[int]
    name: str
    secret: bytes
    overlap_ms: int
    guard: ChangeGuard
    def __init__(self, name: _Optional[str] = ..., secret: _Optional[bytes] = ..., overlap_ms: _Optional[int] = ..., guard: _Optional[_Union[ChangeGuard, _Mapping]] = ...) -> None: ...

class StartCrossing(_message.Message):
    __slots__ = ("transfer", "to", "reversed", "group_digest", "proposal", "transaction_digest", "payee_refusal", "is_tentative", "allowance_minor", "follows", "is_cancelled", "is_ordered", "is_local", "is_retry", "available_minor", "payee_ledger", "payee_allowance_minor", "is_computed", "plain", "start")
    TRANSFER_FIELD_NUMBER: _ClassVar[int]
    FROM_FIELD_NUMBER: _ClassVar[int]
    TO_FIELD_NUMBER: _ClassVar[int]
    REVERSED_FIELD_NUMBER: _ClassVar[int]
    GROUP_DIGEST_FIELD_NUMBER: _ClassVar[int]
    PROPOSAL_FIELD_NUMBER: _ClassVar[int]
    TRANSACTION_DIGEST_FIELD_NUMBER: _ClassVar[int]
    PAYEE_REFUSAL_FIELD_NUMBER: _ClassVar[int]
    IS_TENTATIVE_FIELD_NUMBER: _ClassVar[int]
    ALLOWANCE_MINOR_FIELD_NUMBER: _ClassVar[int]
    FOLLOWS_FIELD_NUMBER: _ClassVar[int]
    IS_CANCELLED_FIELD_NUMBER: _ClassVar[int]
    IS_ORDERED_FIELD_NUMBER: _ClassVar[int]
    IS_LOCAL_FIELD_NUMBER: _ClassVar[int]
    IS_RETRY_FIELD_NUMBER: _ClassVar[int]
    AVAILABLE_MINOR_FIELD_NUMBER: _ClassVar[int]
    PAYEE_LEDGER_FIELD_NUMBER: _ClassVar[int]
    PAYEE_ALLOWANCE_MINOR_FIELD_NUMBER: _ClassVar[int]
    IS_COMPUTED_FIELD_NUMBER: _ClassVar[int]
    PLAIN_FIELD_NUMBER: _ClassVar[int]
    START_FIELD_NUMBER: _ClassVar[int]
    transfer: TransferCommand
    to: int
    reversed: int
    group_digest: bytes
    proposal: Proposal
    transaction_digest: bytes
    payee_refusal: ResultCode
    is_tentative: bool
    allowance_minor: bytes
    follows: int
    is_cancelled: bool
    is_ordered: bool
    is_local: bool
    is_retry: bool
    available_minor: bytes
    payee_ledger: int
    payee_allowance_minor: bytes
    is_computed: bool
    plain: bool
    start: int
    def __init__(self, transfer: _Optional[_Union[TransferCommand, _Mapping]] = ..., to: _Optional[int] = ..., reversed: _Optional[int] = ..., group_digest: _Optional[bytes] = ..., proposal: _Optional[_Union[Proposal, _Mapping]] = ..., transaction_digest: _Optional[bytes] = ..., payee_refusal: _Optional[_Union[ResultCode, str]] = ..., is_tentative: _Optional[bool] = ..., allowance_minor: _Optional[bytes] = ..., follows: _Optional[int] = ..., is_cancelled: _Optional[bool] = ..., is_ordered: _Optional[bool] = ..., is_local: _Optional[bool] = ..., is_retry: _Optional[bool] = ..., available_minor: _Optional[bytes] = ..., payee_ledger: _Optional[int] = ..., payee_allowance_minor: _Optional[bytes] = ..., is_computed: _Optional[bool] = ..., plain: _Optional[bool] = ..., start: _Optional[int] = ..., **kwargs) -> None: ...

class CheckCrossing(_message.Message):
    __slots__ = ("condition", "change_minor", "transaction", "start", "to")
    CONDITION_FIELD_NUMBER: _ClassVar[int]
    CHANGE_MINOR_FIELD_NUMBER: _ClassVar[int]
    TRANSACTION_FIELD_NUMBER: _ClassVar[int]
    FROM_FIELD_NUMBER: _ClassVar[int]
    START_FIELD_NUMBER: _ClassVar[int]
    TO_FIELD_NUMBER: _ClassVar[int]
    condition: Conditions
    change_minor: bytes
    transaction: str
    start: int
    to: int
    def __init__(self, condition: _Optional[_Union[Conditions, _Mapping]] = ..., change_minor: _Optional[bytes] = ..., transaction: _Optional[str] = ..., start: _Optional[int] = ..., to: _Optional[int] = ..., **kwargs) -> None: ...

class ClaimId(_message.Message):
    __slots__ = ("id", "text_id", "is_transaction", "to", "generation")
    ID_FIELD_NUMBER: _ClassVar[int]
    TEXT_ID_FIELD_NUMBER: _ClassVar[int]
    IS_TRANSACTION_FIELD_NUMBER: _ClassVar[int]
    FROM_FIELD_NUMBER: _ClassVar[int]
    TO_FIELD_NUMBER: _ClassVar[int]
    GENERATION_FIELD_NUMBER: _ClassVar[int]
    id: bytes
    text_id: str
    is_transaction: bool
    to: int
    generation: int
    def __init__(self, id: _Optional[bytes] = ..., text_id: _Optional[str] = ..., is_transaction: _Optional[bool] = ..., to: _Optional[int] = ..., generation: _Optional[int] = ..., **kwargs) -> None: ...

class Proposal(_message.Message):
    __slots__ = ("partition", "start", "oldest", "subject")
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    START_FIELD_NUMBER: _ClassVar[int]
    OLDEST_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    partition: int
    start: int
    oldest: int
    subject: str
    def __init__(self, partition: _Optional[int] = ..., start: _Optional[int] = ..., oldest: _Optional[int] = ..., subject: _Optional[str] = ...) -> None: ...

class ReserveCrossing(_message.Message):
    __slots__ = ("start", "oldest", "to", "transfer", "ledger", "scale", "amount_minor", "subject", "settles", "allowance_minor", "time")
    FROM_FIELD_NUMBER: _ClassVar[int]
    START_FIELD_NUMBER: _ClassVar[int]
    OLDEST_FIELD_NUMBER: _ClassVar[int]
    TO_FIELD_NUMBER: _ClassVar[int]
    TRANSFER_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    SCALE_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_MINOR_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    SETTLES_FIELD_NUMBER: _ClassVar[int]
    ALLOWANCE_MINOR_FIELD_NUMBER: _ClassVar[int]
    TIME_FIELD_NUMBER: _ClassVar[int]
    start: int
    oldest: int
    to: int
    transfer: TransferCommand
    ledger: str
    scale: int
    amount_minor: bytes
    subject: str
    settles: bool
    allowance_minor: bytes
    time: int
    def __init__(self, start: _Optional[int] = ..., oldest: _Optional[int] = ..., to: _Optional[int] = ..., transfer: _Optional[_Union[TransferCommand, _Mapping]] = ..., ledger: _Optional[str] = ..., scale: _Optional[int] = ..., amount_minor: _Optional[bytes] = ..., subject: _Optional[str] = ..., settles: _Optional[bool] = ..., allowance_minor: _Optional[bytes] = ..., time: _Optional[int] = ..., **kwargs) -> None: ...

class DecideCrossing(_message.Message):
    __slots__ = ("start", "result", "finishes", "counts_once", "keeps_id_free", "names_transaction", "failed_condition")
    START_FIELD_NUMBER: _ClassVar[int]
    RESULT_FIELD_NUMBER: _ClassVar[int]
    FINISHES_FIELD_NUMBER: _ClassVar[int]
    COUNTS_ONCE_FIELD_NUMBER: _ClassVar[int]
    KEEPS_ID_FREE_FIELD_NUMBER: _ClassVar[int]
    NAMES_TRANSACTION_FIELD_NUMBER: _ClassVar[int]
    FAILED_CONDITION_FIELD_NUMBER: _ClassVar[int]
    start: int
    result: ResultCode
    finishes: bool
    counts_once: bool
    keeps_id_free: bool
    names_transaction: bool
    failed_condition: int
    def __init__(self, start: _Optional[int] = ..., result: _Optional[_Union[ResultCode, str]] = ..., finishes: _Optional[bool] = ..., counts_once: _Optional[bool] = ..., keeps_id_free: _Optional[bool] = ..., names_transaction: _Optional[bool] = ..., failed_condition: _Optional[int] = ...) -> None: ...

class SettleCrossing(_message.Message):
    __slots__ = ("start", "oldest", "posts", "counts_once", "hold")
    FROM_FIELD_NUMBER: _ClassVar[int]
    START_FIELD_NUMBER: _ClassVar[int]
    OLDEST_FIELD_NUMBER: _ClassVar[int]
    POSTS_FIELD_NUMBER: _ClassVar[int]
    COUNTS_ONCE_FIELD_NUMBER: _ClassVar[int]
    HOLD_FIELD_NUMBER: _ClassVar[int]
    start: int
    oldest: int
    posts: bool
    counts_once: bool
    hold: int
    def __init__(self, start: _Optional[int] = ..., oldest: _Optional[int] = ..., posts: _Optional[bool] = ..., counts_once: _Optional[bool] = ..., hold: _Optional[int] = ..., **kwargs) -> None: ...

class ResolveCrossing(_message.Message):
    __slots__ = ("start", "oldest", "hold", "amount_minor", "transfer", "subject", "time")
    FROM_FIELD_NUMBER: _ClassVar[int]
    START_FIELD_NUMBER: _ClassVar[int]
    OLDEST_FIELD_NUMBER: _ClassVar[int]
    HOLD_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_MINOR_FIELD_NUMBER: _ClassVar[int]
    TRANSFER_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    TIME_FIELD_NUMBER: _ClassVar[int]
    start: int
    oldest: int
    hold: int
    amount_minor: bytes
    transfer: TransferCommand
    subject: str
    time: int
    def __init__(self, start: _Optional[int] = ..., oldest: _Optional[int] = ..., hold: _Optional[int] = ..., amount_minor: _Optional[bytes] = ..., transfer: _Optional[_Union[TransferCommand, _Mapping]] = ..., subject: _Optional[str] = ..., time: _Optional[int] = ..., **kwargs) -> None: ...

class FinishCrossings(_message.Message):
    __slots__ = ("starts",)
    STARTS_FIELD_NUMBER: _ClassVar[int]
    starts: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, starts: _Optional[_Iterable[int]] = ...) -> None: ...

class TransferCommand(_message.Message):
    __slots__ = ("id", "text_id", "debit_account", "credit_account", "debit_handle", "credit_handle", "amount", "amount_minor", "ledger", "code", "user_data", "metadata", "flags", "timeout_ms", "pending_id", "pending_text_id", "reverses", "reverses_text_id", "effective_time", "imported_time", "group_id", "group_text_id", "group_index", "group_size", "labels", "conditions", "force", "return_balances", "unforced_sides")
    ID_FIELD_NUMBER: _ClassVar[int]
    TEXT_ID_FIELD_NUMBER: _ClassVar[int]
    DEBIT_ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    CREDIT_ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    DEBIT_HANDLE_FIELD_NUMBER: _ClassVar[int]
    CREDIT_HANDLE_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_MINOR_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    CODE_FIELD_NUMBER: _ClassVar[int]
    USER_DATA_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    FLAGS_FIELD_NUMBER: _ClassVar[int]
    TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    PENDING_ID_FIELD_NUMBER: _ClassVar[int]
    PENDING_TEXT_ID_FIELD_NUMBER: _ClassVar[int]
    REVERSES_FIELD_NUMBER: _ClassVar[int]
    REVERSES_TEXT_ID_FIELD_NUMBER: _ClassVar[int]
    EFFECTIVE_TIME_FIELD_NUMBER: _ClassVar[int]
    IMPORTED_TIME_FIELD_NUMBER: _ClassVar[int]
    GROUP_ID_FIELD_NUMBER: _ClassVar[int]
    GROUP_TEXT_ID_FIELD_NUMBER: _ClassVar[int]
    GROUP_INDEX_FIELD_NUMBER: _ClassVar[int]
    GROUP_SIZE_FIELD_NUMBER: _ClassVar[int]
    LABELS_FIELD_NUMBER: _ClassVar[int]
    CONDITIONS_FIELD_NUMBER: _ClassVar[int]
    FORCE_FIELD_NUMBER: _ClassVar[int]
    RETURN_BALANCES_FIELD_NUMBER: _ClassVar[int]
    UNFORCED_SIDES_FIELD_NUMBER: _ClassVar[int]
    id: bytes
    text_id: str
    debit_account: str
    credit_account: str
    debit_handle: int
    credit_handle: int
    amount: str
    amount_minor: bytes
    ledger: str
    code: int
    user_data: int
    metadata: bytes
    flags: int
    timeout_ms: int
    pending_id: bytes
    pending_text_id: str
    reverses: bytes
    reverses_text_id: str
    effective_time: int
    imported_time: int
    group_id: bytes
    group_text_id: str
    group_index: int
    group_size: int
    labels: Labels
    conditions: Conditions
    force: bool
    return_balances: bool
    unforced_sides: int
    def __init__(self, id: _Optional[bytes] = ..., text_id: _Optional[str] = ..., debit_account: _Optional[str] = ..., credit_account: _Optional[str] = ..., debit_handle: _Optional[int] = ..., credit_handle: _Optional[int] = ..., amount: _Optional[str] = ..., amount_minor: _Optional[bytes] = ..., ledger: _Optional[str] = ..., code: _Optional[int] = ..., user_data: _Optional[int] = ..., metadata: _Optional[bytes] = ..., flags: _Optional[int] = ..., timeout_ms: _Optional[int] = ..., pending_id: _Optional[bytes] = ..., pending_text_id: _Optional[str] = ..., reverses: _Optional[bytes] = ..., reverses_text_id: _Optional[str] = ..., effective_time: _Optional[int] = ..., imported_time: _Optional[int] = ..., group_id: _Optional[bytes] = ..., group_text_id: _Optional[str] = ..., group_index: _Optional[int] = ..., group_size: _Optional[int] = ..., labels: _Optional[_Union[Labels, _Mapping]] = ..., conditions: _Optional[_Union[Conditions, _Mapping]] = ..., force: _Optional[bool] = ..., return_balances: _Optional[bool] = ..., unforced_sides: _Optional[int] = ...) -> None: ...

class Label(_message.Message):
    __slots__ = ("key", "value")
    KEY_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    key: str
    value: str
    def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...

class Labels(_message.Message):
    __slots__ = ("own", "inherited")
    OWN_FIELD_NUMBER: _ClassVar[int]
    INHERITED_FIELD_NUMBER: _ClassVar[int]
    own: _containers.RepeatedCompositeFieldContainer[Label]
    inherited: _containers.RepeatedCompositeFieldContainer[Label]
    def __init__(self, own: _Optional[_Iterable[_Union[Label, _Mapping]]] = ..., inherited: _Optional[_Iterable[_Union[Label, _Mapping]]] = ...) -> None: ...

class LabelChange(_message.Message):
    __slots__ = ("set", "deleted")
    SET_FIELD_NUMBER: _ClassVar[int]
    DELETED_FIELD_NUMBER: _ClassVar[int]
    set: _containers.RepeatedCompositeFieldContainer[Label]
    deleted: _containers.RepeatedCompositeFieldContainer[Label]
    def __init__(self, set: _Optional[_Iterable[_Union[Label, _Mapping]]] = ..., deleted: _Optional[_Iterable[_Union[Label, _Mapping]]] = ...) -> None: ...

class LabelTransfer(_message.Message):
    __slots__ = ("id", "offset", "change", "incoming", "start", "transaction", "index", "size", "seen", "guard")
    ID_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    CHANGE_FIELD_NUMBER: _ClassVar[int]
    INCOMING_FIELD_NUMBER: _ClassVar[int]
    FROM_FIELD_NUMBER: _ClassVar[int]
    START_FIELD_NUMBER: _ClassVar[int]
    TRANSACTION_FIELD_NUMBER: _ClassVar[int]
    INDEX_FIELD_NUMBER: _ClassVar[int]
    SIZE_FIELD_NUMBER: _ClassVar[int]
    SEEN_FIELD_NUMBER: _ClassVar[int]
    GUARD_FIELD_NUMBER: _ClassVar[int]
    id: str
    offset: int
    change: LabelChange
    incoming: bool
    start: int
    transaction: str
    index: int
    size: int
    seen: Labels
    guard: ChangeGuard
    def __init__(self, id: _Optional[str] = ..., offset: _Optional[int] = ..., change: _Optional[_Union[LabelChange, _Mapping]] = ..., incoming: _Optional[bool] = ..., start: _Optional[int] = ..., transaction: _Optional[str] = ..., index: _Optional[int] = ..., size: _Optional[int] = ..., seen: _Optional[_Union[Labels, _Mapping]] = ..., guard: _Optional[_Union[ChangeGuard, _Mapping]] = ..., **kwargs) -> None: ...

class Conditions(_message.Message):
    __slots__ = ("conditions",)
    CONDITIONS_FIELD_NUMBER: _ClassVar[int]
    conditions: _containers.RepeatedCompositeFieldContainer[LoggedCondition]
    def __init__(self, conditions: _Optional[_Iterable[_Union[LoggedCondition, _Mapping]]] = ...) -> None: ...

class LoggedCondition(_message.Message):
    __slots__ = ("account", "test", "value", "number", "partition")
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    TEST_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    account: str
    test: int
    value: str
    number: int
    partition: int
    def __init__(self, account: _Optional[str] = ..., test: _Optional[int] = ..., value: _Optional[str] = ..., number: _Optional[int] = ..., partition: _Optional[int] = ...) -> None: ...

class Split(_message.Message):
    __slots__ = ("id", "index", "size", "request")
    ID_FIELD_NUMBER: _ClassVar[int]
    INDEX_FIELD_NUMBER: _ClassVar[int]
    SIZE_FIELD_NUMBER: _ClassVar[int]
    REQUEST_FIELD_NUMBER: _ClassVar[int]
    id: bytes
    index: int
    size: int
    request: SplitRequest
    def __init__(self, id: _Optional[bytes] = ..., index: _Optional[int] = ..., size: _Optional[int] = ..., request: _Optional[_Union[SplitRequest, _Mapping]] = ...) -> None: ...

class SplitRequest(_message.Message):
    __slots__ = ("id", "action", "amount", "code", "user_data", "metadata", "effective_time", "sources", "destinations", "pending", "timeout_ms", "transaction", "keep_rest", "targets", "ledger", "labels", "conditions", "partitions", "open_holds", "force", "return_balances", "unforced_accounts", "share", "in_order", "listed_holds", "amount_ledger", "listed_grants", "per_payee", "covers", "recharge", "single", "settlement", "may_wait", "lists_refusal", "result_without_legs")
    ID_FIELD_NUMBER: _ClassVar[int]
    ACTION_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    CODE_FIELD_NUMBER: _ClassVar[int]
    USER_DATA_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    EFFECTIVE_TIME_FIELD_NUMBER: _ClassVar[int]
    SOURCES_FIELD_NUMBER: _ClassVar[int]
    DESTINATIONS_FIELD_NUMBER: _ClassVar[int]
    PENDING_FIELD_NUMBER: _ClassVar[int]
    TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    TRANSACTION_FIELD_NUMBER: _ClassVar[int]
    KEEP_REST_FIELD_NUMBER: _ClassVar[int]
    TARGETS_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    LABELS_FIELD_NUMBER: _ClassVar[int]
    CONDITIONS_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    OPEN_HOLDS_FIELD_NUMBER: _ClassVar[int]
    FORCE_FIELD_NUMBER: _ClassVar[int]
    RETURN_BALANCES_FIELD_NUMBER: _ClassVar[int]
    UNFORCED_ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    SHARE_FIELD_NUMBER: _ClassVar[int]
    IN_ORDER_FIELD_NUMBER: _ClassVar[int]
    LISTED_HOLDS_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_LEDGER_FIELD_NUMBER: _ClassVar[int]
    LISTED_GRANTS_FIELD_NUMBER: _ClassVar[int]
    PER_PAYEE_FIELD_NUMBER: _ClassVar[int]
    COVERS_FIELD_NUMBER: _ClassVar[int]
    RECHARGE_FIELD_NUMBER: _ClassVar[int]
    SINGLE_FIELD_NUMBER: _ClassVar[int]
    SETTLEMENT_FIELD_NUMBER: _ClassVar[int]
    MAY_WAIT_FIELD_NUMBER: _ClassVar[int]
    LISTS_REFUSAL_FIELD_NUMBER: _ClassVar[int]
    RESULT_WITHOUT_LEGS_FIELD_NUMBER: _ClassVar[int]
    id: str
    action: int
    amount: str
    code: int
    user_data: int
    metadata: bytes
    effective_time: int
    sources: _containers.RepeatedCompositeFieldContainer[SplitSource]
    destinations: _containers.RepeatedCompositeFieldContainer[SplitDestination]
    pending: bool
    timeout_ms: int
    transaction: str
    keep_rest: bool
    targets: _containers.RepeatedCompositeFieldContainer[SplitTarget]
    ledger: str
    labels: Labels
    conditions: Conditions
    partitions: _containers.RepeatedScalarFieldContainer[int]
    open_holds: _containers.RepeatedCompositeFieldContainer[SplitOpenHold]
    force: bool
    return_balances: bool
    unforced_accounts: _containers.RepeatedScalarFieldContainer[str]
    share: str
    in_order: bool
    listed_holds: _containers.RepeatedCompositeFieldContainer[SplitListedHold]
    amount_ledger: str
    listed_grants: _containers.RepeatedScalarFieldContainer[str]
    per_payee: bool
    covers: _containers.RepeatedCompositeFieldContainer[SplitCover]
    recharge: bool
    single: bool
    settlement: SplitSettlement
    may_wait: bool
    lists_refusal: bool
    result_without_legs: int
    def __init__(self, id: _Optional[str] = ..., action: _Optional[int] = ..., amount: _Optional[str] = ..., code: _Optional[int] = ..., user_data: _Optional[int] = ..., metadata: _Optional[bytes] = ..., effective_time: _Optional[int] = ..., sources: _Optional[_Iterable[_Union[SplitSource, _Mapping]]] = ..., destinations: _Optional[_Iterable[_Union[SplitDestination, _Mapping]]] = ..., pending: _Optional[bool] = ..., timeout_ms: _Optional[int] = ..., transaction: _Optional[str] = ..., keep_rest: _Optional[bool] = ..., targets: _Optional[_Iterable[_Union[SplitTarget, _Mapping]]] = ..., ledger: _Optional[str] = ..., labels: _Optional[_Union[Labels, _Mapping]] = ..., conditions: _Optional[_Union[Conditions, _Mapping]] = ..., partitions: _Optional[_Iterable[int]] = ..., open_holds: _Optional[_Iterable[_Union[SplitOpenHold, _Mapping]]] = ..., force: _Optional[bool] = ..., return_balances: _Optional[bool] = ..., unforced_accounts: _Optional[_Iterable[str]] = ..., share: _Optional[str] = ..., in_order: _Optional[bool] = ..., listed_holds: _Optional[_Iterable[_Union[SplitListedHold, _Mapping]]] = ..., amount_ledger: _Optional[str] = ..., listed_grants: _Optional[_Iterable[str]] = ..., per_payee: _Optional[bool] = ..., covers: _Optional[_Iterable[_Union[SplitCover, _Mapping]]] = ..., recharge: _Optional[bool] = ..., single: _Optional[bool] = ..., settlement: _Optional[_Union[SplitSettlement, _Mapping]] = ..., may_wait: _Optional[bool] = ..., lists_refusal: _Optional[bool] = ..., result_without_legs: _Optional[int] = ...) -> None: ...

class SplitCover(_message.Message):
    __slots__ = ("grant", "owner")
    GRANT_FIELD_NUMBER: _ClassVar[int]
    OWNER_FIELD_NUMBER: _ClassVar[int]
    grant: str
    owner: str
    def __init__(self, grant: _Optional[str] = ..., owner: _Optional[str] = ...) -> None: ...

class SplitSettlement(_message.Message):
    __slots__ = ("reserved_at", "inherited_keys", "ended_with_capture")
    RESERVED_AT_FIELD_NUMBER: _ClassVar[int]
    INHERITED_KEYS_FIELD_NUMBER: _ClassVar[int]
    ENDED_WITH_CAPTURE_FIELD_NUMBER: _ClassVar[int]
    reserved_at: int
    inherited_keys: _containers.RepeatedScalarFieldContainer[str]
    ended_with_capture: bool
    def __init__(self, reserved_at: _Optional[int] = ..., inherited_keys: _Optional[_Iterable[str]] = ..., ended_with_capture: _Optional[bool] = ...) -> None: ...

class SplitOpenHold(_message.Message):
    __slots__ = ("id", "amount")
    ID_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    id: str
    amount: str
    def __init__(self, id: _Optional[str] = ..., amount: _Optional[str] = ...) -> None: ...

class SplitListedHold(_message.Message):
    __slots__ = ("id", "post_count", "debit_account", "credit_account")
    ID_FIELD_NUMBER: _ClassVar[int]
    POST_COUNT_FIELD_NUMBER: _ClassVar[int]
    DEBIT_ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    CREDIT_ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    id: str
    post_count: int
    debit_account: str
    credit_account: str
    def __init__(self, id: _Optional[str] = ..., post_count: _Optional[int] = ..., debit_account: _Optional[str] = ..., credit_account: _Optional[str] = ...) -> None: ...

class SplitSource(_message.Message):
    __slots__ = ("account", "max", "keep", "grants")
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    MAX_FIELD_NUMBER: _ClassVar[int]
    KEEP_FIELD_NUMBER: _ClassVar[int]
    GRANTS_FIELD_NUMBER: _ClassVar[int]
    account: str
    max: str
    keep: str
    grants: bool
    def __init__(self, account: _Optional[str] = ..., max: _Optional[str] = ..., keep: _Optional[str] = ..., grants: _Optional[bool] = ...) -> None: ...

class SplitDestination(_message.Message):
    __slots__ = ("account", "amount", "share", "max", "up_to")
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    SHARE_FIELD_NUMBER: _ClassVar[int]
    MAX_FIELD_NUMBER: _ClassVar[int]
    UP_TO_FIELD_NUMBER: _ClassVar[int]
    account: str
    amount: str
    share: str
    max: str
    up_to: str
    def __init__(self, account: _Optional[str] = ..., amount: _Optional[str] = ..., share: _Optional[str] = ..., max: _Optional[str] = ..., up_to: _Optional[str] = ...) -> None: ...

class SplitTarget(_message.Message):
    __slots__ = ("id", "debit_account", "credit_account", "leg", "step")
    ID_FIELD_NUMBER: _ClassVar[int]
    DEBIT_ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    CREDIT_ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    LEG_FIELD_NUMBER: _ClassVar[int]
    STEP_FIELD_NUMBER: _ClassVar[int]
    id: str
    debit_account: str
    credit_account: str
    leg: int
    step: int
    def __init__(self, id: _Optional[str] = ..., debit_account: _Optional[str] = ..., credit_account: _Optional[str] = ..., leg: _Optional[int] = ..., step: _Optional[int] = ...) -> None: ...

class Outcome(_message.Message):
    __slots__ = ("result", "replayed", "debit_handle", "credit_handle", "amount_moved", "ledger", "scale", "offset", "timestamp", "opened_debit", "opened_credit", "amount_held", "amount_released", "hold", "hold_id", "hold_text_id", "debit_account", "credit_account", "unchanged", "kept_side_frozen")
    RESULT_FIELD_NUMBER: _ClassVar[int]
    REPLAYED_FIELD_NUMBER: _ClassVar[int]
    DEBIT_HANDLE_FIELD_NUMBER: _ClassVar[int]
    CREDIT_HANDLE_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_MOVED_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    SCALE_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    OPENED_DEBIT_FIELD_NUMBER: _ClassVar[int]
    OPENED_CREDIT_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_HELD_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_RELEASED_FIELD_NUMBER: _ClassVar[int]
    HOLD_FIELD_NUMBER: _ClassVar[int]
    HOLD_ID_FIELD_NUMBER: _ClassVar[int]
    HOLD_TEXT_ID_FIELD_NUMBER: _ClassVar[int]
    DEBIT_ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    CREDIT_ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    UNCHANGED_FIELD_NUMBER: _ClassVar[int]
    KEPT_SIDE_FROZEN_FIELD_NUMBER: _ClassVar[int]
    result: ResultCode
    replayed: bool
    debit_handle: int
    credit_handle: int
    amount_moved: bytes
    ledger: str
    scale: int
    offset: int
    timestamp: int
    opened_debit: bool
    opened_credit: bool
    amount_held: bytes
    amount_released: bytes
    hold: int
    hold_id: bytes
    hold_text_id: str
    debit_account: str
    credit_account: str
    unchanged: bool
    kept_side_frozen: bool
    def __init__(self, result: _Optional[_Union[ResultCode, str]] = ..., replayed: _Optional[bool] = ..., debit_handle: _Optional[int] = ..., credit_handle: _Optional[int] = ..., amount_moved: _Optional[bytes] = ..., ledger: _Optional[str] = ..., scale: _Optional[int] = ..., offset: _Optional[int] = ..., timestamp: _Optional[int] = ..., opened_debit: _Optional[bool] = ..., opened_credit: _Optional[bool] = ..., amount_held: _Optional[bytes] = ..., amount_released: _Optional[bytes] = ..., hold: _Optional[int] = ..., hold_id: _Optional[bytes] = ..., hold_text_id: _Optional[str] = ..., debit_account: _Optional[str] = ..., credit_account: _Optional[str] = ..., unchanged: _Optional[bool] = ..., kept_side_frozen: _Optional[bool] = ...) -> None: ...

class SetChart(_message.Message):
    __slots__ = ("ledger", "strict", "entries", "revision", "guard")
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    STRICT_FIELD_NUMBER: _ClassVar[int]
    ENTRIES_FIELD_NUMBER: _ClassVar[int]
    REVISION_FIELD_NUMBER: _ClassVar[int]
    GUARD_FIELD_NUMBER: _ClassVar[int]
    ledger: str
    strict: bool
    entries: _containers.RepeatedCompositeFieldContainer[ChartEntry]
    revision: int
    guard: ChangeGuard
    def __init__(self, ledger: _Optional[str] = ..., strict: _Optional[bool] = ..., entries: _Optional[_Iterable[_Union[ChartEntry, _Mapping]]] = ..., revision: _Optional[int] = ..., guard: _Optional[_Union[ChangeGuard, _Mapping]] = ...) -> None: ...

class ChartEntry(_message.Message):
    __slots__ = ("pattern", "type", "auto_open", "default_min_balance", "default_max_balance", "spending_limits", "locked")
    PATTERN_FIELD_NUMBER: _ClassVar[int]
    TYPE_FIELD_NUMBER: _ClassVar[int]
    AUTO_OPEN_FIELD_NUMBER: _ClassVar[int]
    DEFAULT_MIN_BALANCE_FIELD_NUMBER: _ClassVar[int]
    DEFAULT_MAX_BALANCE_FIELD_NUMBER: _ClassVar[int]
    SPENDING_LIMITS_FIELD_NUMBER: _ClassVar[int]
    LOCKED_FIELD_NUMBER: _ClassVar[int]
    pattern: str
    type: AccountType
    auto_open: bool
    default_min_balance: bytes
    default_max_balance: bytes
    spending_limits: _containers.RepeatedCompositeFieldContainer[LoggedSpendingLimit]
    locked: bool
    def __init__(self, pattern: _Optional[str] = ..., type: _Optional[_Union[AccountType, str]] = ..., auto_open: _Optional[bool] = ..., default_min_balance: _Optional[bytes] = ..., default_max_balance: _Optional[bytes] = ..., spending_limits: _Optional[_Iterable[_Union[LoggedSpendingLimit, _Mapping]]] = ..., locked: _Optional[bool] = ...) -> None: ...

class ClosePeriod(_message.Message):
    __slots__ = ("ledger", "before", "salt")
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    BEFORE_FIELD_NUMBER: _ClassVar[int]
    SALT_FIELD_NUMBER: _ClassVar[int]
    ledger: str
    before: int
    salt: bytes
    def __init__(self, ledger: _Optional[str] = ..., before: _Optional[int] = ..., salt: _Optional[bytes] = ...) -> None: ...

class SealPeriod(_message.Message):
    __slots__ = ("ledger", "before", "root", "accounts", "totals")
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    BEFORE_FIELD_NUMBER: _ClassVar[int]
    ROOT_FIELD_NUMBER: _ClassVar[int]
    ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    TOTALS_FIELD_NUMBER: _ClassVar[int]
    ledger: str
    before: int
    root: bytes
    accounts: int
    totals: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, ledger: _Optional[str] = ..., before: _Optional[int] = ..., root: _Optional[bytes] = ..., accounts: _Optional[int] = ..., totals: _Optional[_Iterable[str]] = ...) -> None: ...

class SetTimeZone(_message.Message):
    __slots__ = ("ledger", "time_zone", "guard")
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    TIME_ZONE_FIELD_NUMBER: _ClassVar[int]
    GUARD_FIELD_NUMBER: _ClassVar[int]
    ledger: str
    time_zone: str
    guard: ChangeGuard
    def __init__(self, ledger: _Optional[str] = ..., time_zone: _Optional[str] = ..., guard: _Optional[_Union[ChangeGuard, _Mapping]] = ...) -> None: ...

class LockRows(_message.Message):
    __slots__ = ("epoch", "sequence", "keys", "uses")
    EPOCH_FIELD_NUMBER: _ClassVar[int]
    SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    KEYS_FIELD_NUMBER: _ClassVar[int]
    USES_FIELD_NUMBER: _ClassVar[int]
    epoch: int
    sequence: int
    keys: _containers.RepeatedScalarFieldContainer[str]
    uses: bytes
    def __init__(self, epoch: _Optional[int] = ..., sequence: _Optional[int] = ..., keys: _Optional[_Iterable[str]] = ..., uses: _Optional[bytes] = ...) -> None: ...

class CommitRound(_message.Message):
    __slots__ = ("epoch", "deliveries")
    EPOCH_FIELD_NUMBER: _ClassVar[int]
    DELIVERIES_FIELD_NUMBER: _ClassVar[int]
    epoch: int
    deliveries: _containers.RepeatedCompositeFieldContainer[RoundDelivery]
    def __init__(self, epoch: _Optional[int] = ..., deliveries: _Optional[_Iterable[_Union[RoundDelivery, _Mapping]]] = ...) -> None: ...

class RoundDelivery(_message.Message):
    __slots__ = ("partition", "number", "may_open_accounts", "chunks")
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    MAY_OPEN_ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    CHUNKS_FIELD_NUMBER: _ClassVar[int]
    partition: int
    number: int
    may_open_accounts: bool
    chunks: bytes
    def __init__(self, partition: _Optional[int] = ..., number: _Optional[int] = ..., may_open_accounts: _Optional[bool] = ..., chunks: _Optional[bytes] = ...) -> None: ...

class ApplyRound(_message.Message):
    __slots__ = ("number", "time", "effects", "moved_ids", "positions")
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    TIME_FIELD_NUMBER: _ClassVar[int]
    EFFECTS_FIELD_NUMBER: _ClassVar[int]
    MOVED_IDS_FIELD_NUMBER: _ClassVar[int]
    POSITIONS_FIELD_NUMBER: _ClassVar[int]
    number: int
    time: int
    effects: _containers.RepeatedCompositeFieldContainer[RoundEffect]
    moved_ids: _containers.RepeatedCompositeFieldContainer[MovedId]
    positions: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, number: _Optional[int] = ..., time: _Optional[int] = ..., effects: _Optional[_Iterable[_Union[RoundEffect, _Mapping]]] = ..., moved_ids: _Optional[_Iterable[_Union[MovedId, _Mapping]]] = ..., positions: _Optional[_Iterable[int]] = ...) -> None: ...

class RoundEffect(_message.Message):
    __slots__ = ("result", "stored", "has_debit", "has_credit", "ledger_number", "requested_units", "moved_units", "detail", "pending_units", "transaction_note", "split_note", "balances")
    RESULT_FIELD_NUMBER: _ClassVar[int]
    STORED_FIELD_NUMBER: _ClassVar[int]
    HAS_DEBIT_FIELD_NUMBER: _ClassVar[int]
    HAS_CREDIT_FIELD_NUMBER: _ClassVar[int]
    LEDGER_NUMBER_FIELD_NUMBER: _ClassVar[int]
    REQUESTED_UNITS_FIELD_NUMBER: _ClassVar[int]
    MOVED_UNITS_FIELD_NUMBER: _ClassVar[int]
    DETAIL_FIELD_NUMBER: _ClassVar[int]
    PENDING_UNITS_FIELD_NUMBER: _ClassVar[int]
    TRANSACTION_NOTE_FIELD_NUMBER: _ClassVar[int]
    SPLIT_NOTE_FIELD_NUMBER: _ClassVar[int]
    BALANCES_FIELD_NUMBER: _ClassVar[int]
    result: ResultCode
    stored: bool
    has_debit: bool
    has_credit: bool
    ledger_number: int
    requested_units: str
    moved_units: str
    detail: int
    pending_units: str
    transaction_note: bytes
    split_note: bytes
    balances: str
    def __init__(self, result: _Optional[_Union[ResultCode, str]] = ..., stored: _Optional[bool] = ..., has_debit: _Optional[bool] = ..., has_credit: _Optional[bool] = ..., ledger_number: _Optional[int] = ..., requested_units: _Optional[str] = ..., moved_units: _Optional[str] = ..., detail: _Optional[int] = ..., pending_units: _Optional[str] = ..., transaction_note: _Optional[bytes] = ..., split_note: _Optional[bytes] = ..., balances: _Optional[str] = ...) -> None: ...

class MovedId(_message.Message):
    __slots__ = ("id", "transaction", "to")
    ID_FIELD_NUMBER: _ClassVar[int]
    TRANSACTION_FIELD_NUMBER: _ClassVar[int]
    TO_FIELD_NUMBER: _ClassVar[int]
    id: str
    transaction: bool
    to: int
    def __init__(self, id: _Optional[str] = ..., transaction: _Optional[bool] = ..., to: _Optional[int] = ...) -> None: ...

class ChangeGuard(_message.Message):
    __slots__ = ("key", "obeys_locks", "keeps_limits")
    KEY_FIELD_NUMBER: _ClassVar[int]
    OBEYS_LOCKS_FIELD_NUMBER: _ClassVar[int]
    KEEPS_LIMITS_FIELD_NUMBER: _ClassVar[int]
    key: bytes
    obeys_locks: bool
    keeps_limits: bool
    def __init__(self, key: _Optional[bytes] = ..., obeys_locks: _Optional[bool] = ..., keeps_limits: _Optional[bool] = ...) -> None: ...
