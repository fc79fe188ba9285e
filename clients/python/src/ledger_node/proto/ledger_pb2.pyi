from ledger_node.proto import record_pb2 as _record_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class Rounding(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    ROUNDING_REJECT: _ClassVar[Rounding]
    ROUNDING_HALF_UP: _ClassVar[Rounding]

class ConsistencyLevel(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    LINEARIZABLE: _ClassVar[ConsistencyLevel]
    AT_LEAST: _ClassVar[ConsistencyLevel]
    STALE: _ClassVar[ConsistencyLevel]

class LimitChange(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    LIMIT_KEEP: _ClassVar[LimitChange]
    LIMIT_NONE: _ClassVar[LimitChange]
    LIMIT_SET: _ClassVar[LimitChange]
    LIMIT_LEDGER_DEFAULT: _ClassVar[LimitChange]

class TransferKind(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    PLAIN: _ClassVar[TransferKind]
    PENDING: _ClassVar[TransferKind]
    POST: _ClassVar[TransferKind]
    VOID: _ClassVar[TransferKind]
    EXPIRY: _ClassVar[TransferKind]
    ADJUST: _ClassVar[TransferKind]

class TimeBasis(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    BY_POSTING: _ClassVar[TimeBasis]
    BY_EFFECT: _ClassVar[TimeBasis]

class Side(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    SIDE_ANY: _ClassVar[Side]
    SIDE_DEBIT: _ClassVar[Side]
    SIDE_CREDIT: _ClassVar[Side]

class HoldStatus(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    HOLD_PENDING: _ClassVar[HoldStatus]
    HOLD_POSTED: _ClassVar[HoldStatus]
    HOLD_VOIDED: _ClassVar[HoldStatus]
    HOLD_EXPIRED: _ClassVar[HoldStatus]
ROUNDING_REJECT: Rounding
ROUNDING_HALF_UP: Rounding
LINEARIZABLE: ConsistencyLevel
AT_LEAST: ConsistencyLevel
STALE: ConsistencyLevel
LIMIT_KEEP: LimitChange
LIMIT_NONE: LimitChange
LIMIT_SET: LimitChange
LIMIT_LEDGER_DEFAULT: LimitChange
PLAIN: TransferKind
PENDING: TransferKind
POST: TransferKind
VOID: TransferKind
EXPIRY: TransferKind
ADJUST: TransferKind
BY_POSTING: TimeBasis
BY_EFFECT: TimeBasis
SIDE_ANY: Side
SIDE_DEBIT: Side
SIDE_CREDIT: Side
HOLD_PENDING: HoldStatus
HOLD_POSTED: HoldStatus
HOLD_VOIDED: HoldStatus
HOLD_EXPIRED: HoldStatus

class Consistency(_message.Message):
    __slots__ = ("level", "token", "max_staleness_ms")
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    MAX_STALENESS_MS_FIELD_NUMBER: _ClassVar[int]
    level: ConsistencyLevel
    token: str
    max_staleness_ms: int
    def __init__(self, level: _Optional[_Union[ConsistencyLevel, str]] = ..., token: _Optional[str] = ..., max_staleness_ms: _Optional[int] = ...) -> None: ...

class ReadPosition(_message.Message):
    __slots__ = ("token", "offset")
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    token: str
    offset: int
    def __init__(self, token: _Optional[str] = ..., offset: _Optional[int] = ...) -> None: ...

class LedgerSpec(_message.Message):
    __slots__ = ("code", "scale", "auto_open", "rounding", "default_min_balance", "default_no_min_balance", "default_max_balance", "time_zone")
    CODE_FIELD_NUMBER: _ClassVar[int]
    SCALE_FIELD_NUMBER: _ClassVar[int]
    AUTO_OPEN_FIELD_NUMBER: _ClassVar[int]
    ROUNDING_FIELD_NUMBER: _ClassVar[int]
    DEFAULT_MIN_BALANCE_FIELD_NUMBER: _ClassVar[int]
    DEFAULT_NO_MIN_BALANCE_FIELD_NUMBER: _ClassVar[int]
    DEFAULT_MAX_BALANCE_FIELD_NUMBER: _ClassVar[int]
    TIME_ZONE_FIELD_NUMBER: _ClassVar[int]
    code: str
    scale: int
    auto_open: bool
    rounding: Rounding
    default_min_balance: str
    default_no_min_balance: bool
    default_max_balance: str
    time_zone: str
    def __init__(self, code: _Optional[str] = ..., scale: _Optional[int] = ..., auto_open: _Optional[bool] = ..., rounding: _Optional[_Union[Rounding, str]] = ..., default_min_balance: _Optional[str] = ..., default_no_min_balance: _Optional[bool] = ..., default_max_balance: _Optional[str] = ..., time_zone: _Optional[str] = ...) -> None: ...

class CreateLedgersRequest(_message.Message):
    __slots__ = ("ledgers",)
    LEDGERS_FIELD_NUMBER: _ClassVar[int]
    ledgers: _containers.RepeatedCompositeFieldContainer[LedgerSpec]
    def __init__(self, ledgers: _Optional[_Iterable[_Union[LedgerSpec, _Mapping]]] = ...) -> None: ...

class CreateLedgersResponse(_message.Message):
    __slots__ = ("results", "position")
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[ItemResult]
    position: ReadPosition
    def __init__(self, results: _Optional[_Iterable[_Union[ItemResult, _Mapping]]] = ..., position: _Optional[_Union[ReadPosition, _Mapping]] = ...) -> None: ...

class AccountSpec(_message.Message):
    __slots__ = ("name", "ledger", "min_balance", "no_min_balance", "max_balance", "user_data", "metadata", "imported_time", "labels", "spending_limits", "grant", "replace_limits")
    NAME_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    MIN_BALANCE_FIELD_NUMBER: _ClassVar[int]
    NO_MIN_BALANCE_FIELD_NUMBER: _ClassVar[int]
    MAX_BALANCE_FIELD_NUMBER: _ClassVar[int]
    USER_DATA_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    IMPORTED_TIME_FIELD_NUMBER: _ClassVar[int]
    LABELS_FIELD_NUMBER: _ClassVar[int]
    SPENDING_LIMITS_FIELD_NUMBER: _ClassVar[int]
    GRANT_FIELD_NUMBER: _ClassVar[int]
    REPLACE_LIMITS_FIELD_NUMBER: _ClassVar[int]
    name: str
    ledger: str
    min_balance: str
    no_min_balance: bool
    max_balance: str
    user_data: int
    metadata: bytes
    imported_time: int
    labels: _containers.RepeatedCompositeFieldContainer[_record_pb2.Label]
    spending_limits: SpendingLimits
    grant: GrantTerms
    replace_limits: bool
    def __init__(self, name: _Optional[str] = ..., ledger: _Optional[str] = ..., min_balance: _Optional[str] = ..., no_min_balance: _Optional[bool] = ..., max_balance: _Optional[str] = ..., user_data: _Optional[int] = ..., metadata: _Optional[bytes] = ..., imported_time: _Optional[int] = ..., labels: _Optional[_Iterable[_Union[_record_pb2.Label, _Mapping]]] = ..., spending_limits: _Optional[_Union[SpendingLimits, _Mapping]] = ..., grant: _Optional[_Union[GrantTerms, _Mapping]] = ..., replace_limits: _Optional[bool] = ...) -> None: ...

class GrantTerms(_message.Message):
    __slots__ = ("of", "expires_at", "priority")
    OF_FIELD_NUMBER: _ClassVar[int]
    EXPIRES_AT_FIELD_NUMBER: _ClassVar[int]
    PRIORITY_FIELD_NUMBER: _ClassVar[int]
    of: str
    expires_at: int
    priority: int
    def __init__(self, of: _Optional[str] = ..., expires_at: _Optional[int] = ..., priority: _Optional[int] = ...) -> None: ...

class SpendingLimits(_message.Message):
    __slots__ = ("limits", "from_chart")
    LIMITS_FIELD_NUMBER: _ClassVar[int]
    FROM_CHART_FIELD_NUMBER: _ClassVar[int]
    limits: _containers.RepeatedCompositeFieldContainer[SpendingLimit]
    from_chart: bool
    def __init__(self, limits: _Optional[_Iterable[_Union[SpendingLimit, _Mapping]]] = ..., from_chart: _Optional[bool] = ...) -> None: ...

class SpendingLimit(_message.Message):
    __slots__ = ("amount", "count", "per", "time_zone", "amount_left", "count_left", "resets_at")
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    PER_FIELD_NUMBER: _ClassVar[int]
    TIME_ZONE_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_LEFT_FIELD_NUMBER: _ClassVar[int]
    COUNT_LEFT_FIELD_NUMBER: _ClassVar[int]
    RESETS_AT_FIELD_NUMBER: _ClassVar[int]
    amount: str
    count: int
    per: str
    time_zone: str
    amount_left: str
    count_left: int
    resets_at: int
    def __init__(self, amount: _Optional[str] = ..., count: _Optional[int] = ..., per: _Optional[str] = ..., time_zone: _Optional[str] = ..., amount_left: _Optional[str] = ..., count_left: _Optional[int] = ..., resets_at: _Optional[int] = ...) -> None: ...

class OpenAccountsRequest(_message.Message):
    __slots__ = ("accounts",)
    ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    accounts: _containers.RepeatedCompositeFieldContainer[AccountSpec]
    def __init__(self, accounts: _Optional[_Iterable[_Union[AccountSpec, _Mapping]]] = ...) -> None: ...

class OpenAccountsResponse(_message.Message):
    __slots__ = ("results", "position")
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[OpenAccountResult]
    position: ReadPosition
    def __init__(self, results: _Optional[_Iterable[_Union[OpenAccountResult, _Mapping]]] = ..., position: _Optional[_Union[ReadPosition, _Mapping]] = ...) -> None: ...

class OpenAccountResult(_message.Message):
    __slots__ = ("result", "handle")
    RESULT_FIELD_NUMBER: _ClassVar[int]
    HANDLE_FIELD_NUMBER: _ClassVar[int]
    result: ItemResult
    handle: int
    def __init__(self, result: _Optional[_Union[ItemResult, _Mapping]] = ..., handle: _Optional[int] = ...) -> None: ...

class AccountUpdate(_message.Message):
    __slots__ = ("account", "handle", "min_change", "min_balance", "max_change", "max_balance", "closed", "labels", "delete_labels", "frozen", "spending_limits", "locked", "unfreeze", "replace_limits")
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    HANDLE_FIELD_NUMBER: _ClassVar[int]
    MIN_CHANGE_FIELD_NUMBER: _ClassVar[int]
    MIN_BALANCE_FIELD_NUMBER: _ClassVar[int]
    MAX_CHANGE_FIELD_NUMBER: _ClassVar[int]
    MAX_BALANCE_FIELD_NUMBER: _ClassVar[int]
    CLOSED_FIELD_NUMBER: _ClassVar[int]
    LABELS_FIELD_NUMBER: _ClassVar[int]
    DELETE_LABELS_FIELD_NUMBER: _ClassVar[int]
    FROZEN_FIELD_NUMBER: _ClassVar[int]
    SPENDING_LIMITS_FIELD_NUMBER: _ClassVar[int]
    LOCKED_FIELD_NUMBER: _ClassVar[int]
    UNFREEZE_FIELD_NUMBER: _ClassVar[int]
    REPLACE_LIMITS_FIELD_NUMBER: _ClassVar[int]
    account: str
    handle: int
    min_change: LimitChange
    min_balance: str
    max_change: LimitChange
    max_balance: str
    closed: bool
    labels: _containers.RepeatedCompositeFieldContainer[_record_pb2.Label]
    delete_labels: _containers.RepeatedScalarFieldContainer[str]
    frozen: str
    spending_limits: SpendingLimits
    locked: bool
    unfreeze: str
    replace_limits: bool
    def __init__(self, account: _Optional[str] = ..., handle: _Optional[int] = ..., min_change: _Optional[_Union[LimitChange, str]] = ..., min_balance: _Optional[str] = ..., max_change: _Optional[_Union[LimitChange, str]] = ..., max_balance: _Optional[str] = ..., closed: _Optional[bool] = ..., labels: _Optional[_Iterable[_Union[_record_pb2.Label, _Mapping]]] = ..., delete_labels: _Optional[_Iterable[str]] = ..., frozen: _Optional[str] = ..., spending_limits: _Optional[_Union[SpendingLimits, _Mapping]] = ..., locked: _Optional[bool] = ..., unfreeze: _Optional[str] = ..., replace_limits: _Optional[bool] = ...) -> None: ...

class UpdateAccountsRequest(_message.Message):
    __slots__ = ("accounts",)
    ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    accounts: _containers.RepeatedCompositeFieldContainer[AccountUpdate]
    def __init__(self, accounts: _Optional[_Iterable[_Union[AccountUpdate, _Mapping]]] = ...) -> None: ...

class UpdateAccountsResponse(_message.Message):
    __slots__ = ("results", "position")
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[ItemResult]
    position: ReadPosition
    def __init__(self, results: _Optional[_Iterable[_Union[ItemResult, _Mapping]]] = ..., position: _Optional[_Union[ReadPosition, _Mapping]] = ...) -> None: ...

class ItemResult(_message.Message):
    __slots__ = ("result", "message", "offset", "timestamp", "replayed")
    RESULT_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    REPLAYED_FIELD_NUMBER: _ClassVar[int]
    result: str
    message: str
    offset: int
    timestamp: int
    replayed: bool
    def __init__(self, result: _Optional[str] = ..., message: _Optional[str] = ..., offset: _Optional[int] = ..., timestamp: _Optional[int] = ..., replayed: _Optional[bool] = ...) -> None: ...

class Transfer(_message.Message):
    __slots__ = ("id", "debit_account", "credit_account", "amount", "ledger", "code", "user_data", "metadata", "debit_handle", "credit_handle", "kind", "pending_id", "timeout_ms", "balancing", "reverses", "effective_time", "imported_time", "group", "labels", "conditions", "keep_rest", "group_conditions", "force", "return_balances", "whole_transaction")
    ID_FIELD_NUMBER: _ClassVar[int]
    DEBIT_ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    CREDIT_ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    CODE_FIELD_NUMBER: _ClassVar[int]
    USER_DATA_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    DEBIT_HANDLE_FIELD_NUMBER: _ClassVar[int]
    CREDIT_HANDLE_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    PENDING_ID_FIELD_NUMBER: _ClassVar[int]
    TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    BALANCING_FIELD_NUMBER: _ClassVar[int]
    REVERSES_FIELD_NUMBER: _ClassVar[int]
    EFFECTIVE_TIME_FIELD_NUMBER: _ClassVar[int]
    IMPORTED_TIME_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    LABELS_FIELD_NUMBER: _ClassVar[int]
    CONDITIONS_FIELD_NUMBER: _ClassVar[int]
    KEEP_REST_FIELD_NUMBER: _ClassVar[int]
    GROUP_CONDITIONS_FIELD_NUMBER: _ClassVar[int]
    FORCE_FIELD_NUMBER: _ClassVar[int]
    RETURN_BALANCES_FIELD_NUMBER: _ClassVar[int]
    WHOLE_TRANSACTION_FIELD_NUMBER: _ClassVar[int]
    id: str
    debit_account: str
    credit_account: str
    amount: str
    ledger: str
    code: int
    user_data: int
    metadata: bytes
    debit_handle: int
    credit_handle: int
    kind: TransferKind
    pending_id: str
    timeout_ms: int
    balancing: bool
    reverses: str
    effective_time: int
    imported_time: int
    group: str
    labels: _containers.RepeatedCompositeFieldContainer[_record_pb2.Label]
    conditions: _containers.RepeatedCompositeFieldContainer[Condition]
    keep_rest: bool
    group_conditions: _containers.RepeatedCompositeFieldContainer[Condition]
    force: bool
    return_balances: bool
    whole_transaction: bool
    def __init__(self, id: _Optional[str] = ..., debit_account: _Optional[str] = ..., credit_account: _Optional[str] = ..., amount: _Optional[str] = ..., ledger: _Optional[str] = ..., code: _Optional[int] = ..., user_data: _Optional[int] = ..., metadata: _Optional[bytes] = ..., debit_handle: _Optional[int] = ..., credit_handle: _Optional[int] = ..., kind: _Optional[_Union[TransferKind, str]] = ..., pending_id: _Optional[str] = ..., timeout_ms: _Optional[int] = ..., balancing: _Optional[bool] = ..., reverses: _Optional[str] = ..., effective_time: _Optional[int] = ..., imported_time: _Optional[int] = ..., group: _Optional[str] = ..., labels: _Optional[_Iterable[_Union[_record_pb2.Label, _Mapping]]] = ..., conditions: _Optional[_Iterable[_Union[Condition, _Mapping]]] = ..., keep_rest: _Optional[bool] = ..., group_conditions: _Optional[_Iterable[_Union[Condition, _Mapping]]] = ..., force: _Optional[bool] = ..., return_balances: _Optional[bool] = ..., whole_transaction: _Optional[bool] = ...) -> None: ...

class CreateTransfersRequest(_message.Message):
    __slots__ = ("transfers",)
    TRANSFERS_FIELD_NUMBER: _ClassVar[int]
    transfers: _containers.RepeatedCompositeFieldContainer[Transfer]
    def __init__(self, transfers: _Optional[_Iterable[_Union[Transfer, _Mapping]]] = ...) -> None: ...

class TransferResult(_message.Message):
    __slots__ = ("result", "amount_moved", "amount_held", "balances", "stored_id")
    RESULT_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_MOVED_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_HELD_FIELD_NUMBER: _ClassVar[int]
    BALANCES_FIELD_NUMBER: _ClassVar[int]
    STORED_ID_FIELD_NUMBER: _ClassVar[int]
    result: ItemResult
    amount_moved: str
    amount_held: str
    balances: _containers.RepeatedCompositeFieldContainer[Balance]
    stored_id: str
    def __init__(self, result: _Optional[_Union[ItemResult, _Mapping]] = ..., amount_moved: _Optional[str] = ..., amount_held: _Optional[str] = ..., balances: _Optional[_Iterable[_Union[Balance, _Mapping]]] = ..., stored_id: _Optional[str] = ...) -> None: ...

class GroupResult(_message.Message):
    __slots__ = ("group", "result", "first", "count", "failed")
    GROUP_FIELD_NUMBER: _ClassVar[int]
    RESULT_FIELD_NUMBER: _ClassVar[int]
    FIRST_FIELD_NUMBER: _ClassVar[int]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    FAILED_FIELD_NUMBER: _ClassVar[int]
    group: str
    result: ItemResult
    first: int
    count: int
    failed: int
    def __init__(self, group: _Optional[str] = ..., result: _Optional[_Union[ItemResult, _Mapping]] = ..., first: _Optional[int] = ..., count: _Optional[int] = ..., failed: _Optional[int] = ...) -> None: ...

class CreateTransfersResponse(_message.Message):
    __slots__ = ("results", "position", "groups")
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    GROUPS_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[TransferResult]
    position: ReadPosition
    groups: _containers.RepeatedCompositeFieldContainer[GroupResult]
    def __init__(self, results: _Optional[_Iterable[_Union[TransferResult, _Mapping]]] = ..., position: _Optional[_Union[ReadPosition, _Mapping]] = ..., groups: _Optional[_Iterable[_Union[GroupResult, _Mapping]]] = ...) -> None: ...

class DryRunRequest(_message.Message):
    __slots__ = ("accounts", "transfers", "consistency")
    ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    TRANSFERS_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    accounts: _containers.RepeatedCompositeFieldContainer[AccountSpec]
    transfers: _containers.RepeatedCompositeFieldContainer[Transfer]
    consistency: Consistency
    def __init__(self, accounts: _Optional[_Iterable[_Union[AccountSpec, _Mapping]]] = ..., transfers: _Optional[_Iterable[_Union[Transfer, _Mapping]]] = ..., consistency: _Optional[_Union[Consistency, _Mapping]] = ...) -> None: ...

class DryRunResponse(_message.Message):
    __slots__ = ("accounts", "transfers", "groups", "balances", "position", "error")
    ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    TRANSFERS_FIELD_NUMBER: _ClassVar[int]
    GROUPS_FIELD_NUMBER: _ClassVar[int]
    BALANCES_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    accounts: _containers.RepeatedCompositeFieldContainer[OpenAccountResult]
    transfers: _containers.RepeatedCompositeFieldContainer[TransferResult]
    groups: _containers.RepeatedCompositeFieldContainer[GroupResult]
    balances: _containers.RepeatedCompositeFieldContainer[Balance]
    position: ReadPosition
    error: BatchError
    def __init__(self, accounts: _Optional[_Iterable[_Union[OpenAccountResult, _Mapping]]] = ..., transfers: _Optional[_Iterable[_Union[TransferResult, _Mapping]]] = ..., groups: _Optional[_Iterable[_Union[GroupResult, _Mapping]]] = ..., balances: _Optional[_Iterable[_Union[Balance, _Mapping]]] = ..., position: _Optional[_Union[ReadPosition, _Mapping]] = ..., error: _Optional[_Union[BatchError, _Mapping]] = ...) -> None: ...

class Account(_message.Message):
    __slots__ = ("name", "handle", "ledger", "min_balance", "max_balance", "closed", "user_data", "metadata", "opened_at", "imported_time", "labels", "frozen", "spending_limits", "freeze_locked", "limits_locked", "grant", "grant_expired")
    NAME_FIELD_NUMBER: _ClassVar[int]
    HANDLE_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    MIN_BALANCE_FIELD_NUMBER: _ClassVar[int]
    MAX_BALANCE_FIELD_NUMBER: _ClassVar[int]
    CLOSED_FIELD_NUMBER: _ClassVar[int]
    USER_DATA_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    OPENED_AT_FIELD_NUMBER: _ClassVar[int]
    IMPORTED_TIME_FIELD_NUMBER: _ClassVar[int]
    LABELS_FIELD_NUMBER: _ClassVar[int]
    FROZEN_FIELD_NUMBER: _ClassVar[int]
    SPENDING_LIMITS_FIELD_NUMBER: _ClassVar[int]
    FREEZE_LOCKED_FIELD_NUMBER: _ClassVar[int]
    LIMITS_LOCKED_FIELD_NUMBER: _ClassVar[int]
    GRANT_FIELD_NUMBER: _ClassVar[int]
    GRANT_EXPIRED_FIELD_NUMBER: _ClassVar[int]
    name: str
    handle: int
    ledger: str
    min_balance: str
    max_balance: str
    closed: bool
    user_data: int
    metadata: bytes
    opened_at: int
    imported_time: int
    labels: _containers.RepeatedCompositeFieldContainer[_record_pb2.Label]
    frozen: str
    spending_limits: SpendingLimits
    freeze_locked: bool
    limits_locked: bool
    grant: GrantTerms
    grant_expired: bool
    def __init__(self, name: _Optional[str] = ..., handle: _Optional[int] = ..., ledger: _Optional[str] = ..., min_balance: _Optional[str] = ..., max_balance: _Optional[str] = ..., closed: _Optional[bool] = ..., user_data: _Optional[int] = ..., metadata: _Optional[bytes] = ..., opened_at: _Optional[int] = ..., imported_time: _Optional[int] = ..., labels: _Optional[_Iterable[_Union[_record_pb2.Label, _Mapping]]] = ..., frozen: _Optional[str] = ..., spending_limits: _Optional[_Union[SpendingLimits, _Mapping]] = ..., freeze_locked: _Optional[bool] = ..., limits_locked: _Optional[bool] = ..., grant: _Optional[_Union[GrantTerms, _Mapping]] = ..., grant_expired: _Optional[bool] = ...) -> None: ...

class Balance(_message.Message):
    __slots__ = ("account", "ledger", "debits_posted", "credits_posted", "debits_pending", "credits_pending", "posted", "available", "version", "handle", "spendable")
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    DEBITS_POSTED_FIELD_NUMBER: _ClassVar[int]
    CREDITS_POSTED_FIELD_NUMBER: _ClassVar[int]
    DEBITS_PENDING_FIELD_NUMBER: _ClassVar[int]
    CREDITS_PENDING_FIELD_NUMBER: _ClassVar[int]
    POSTED_FIELD_NUMBER: _ClassVar[int]
    AVAILABLE_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    HANDLE_FIELD_NUMBER: _ClassVar[int]
    SPENDABLE_FIELD_NUMBER: _ClassVar[int]
    account: str
    ledger: str
    debits_posted: str
    credits_posted: str
    debits_pending: str
    credits_pending: str
    posted: str
    available: str
    version: int
    handle: int
    spendable: str
    def __init__(self, account: _Optional[str] = ..., ledger: _Optional[str] = ..., debits_posted: _Optional[str] = ..., credits_posted: _Optional[str] = ..., debits_pending: _Optional[str] = ..., credits_pending: _Optional[str] = ..., posted: _Optional[str] = ..., available: _Optional[str] = ..., version: _Optional[int] = ..., handle: _Optional[int] = ..., spendable: _Optional[str] = ...) -> None: ...

class GetAccountRequest(_message.Message):
    __slots__ = ("name", "consistency")
    NAME_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    name: str
    consistency: Consistency
    def __init__(self, name: _Optional[str] = ..., consistency: _Optional[_Union[Consistency, _Mapping]] = ...) -> None: ...

class GetAccountResponse(_message.Message):
    __slots__ = ("account", "balance", "position", "funds", "late_changes")
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    BALANCE_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    FUNDS_FIELD_NUMBER: _ClassVar[int]
    LATE_CHANGES_FIELD_NUMBER: _ClassVar[int]
    account: Account
    balance: Balance
    position: ReadPosition
    funds: Funds
    late_changes: LateChanges
    def __init__(self, account: _Optional[_Union[Account, _Mapping]] = ..., balance: _Optional[_Union[Balance, _Mapping]] = ..., position: _Optional[_Union[ReadPosition, _Mapping]] = ..., funds: _Optional[_Union[Funds, _Mapping]] = ..., late_changes: _Optional[_Union[LateChanges, _Mapping]] = ...) -> None: ...

class LateChanges(_message.Message):
    __slots__ = ("changes",)
    CHANGES_FIELD_NUMBER: _ClassVar[int]
    changes: _containers.RepeatedCompositeFieldContainer[LateChange]
    def __init__(self, changes: _Optional[_Iterable[_Union[LateChange, _Mapping]]] = ...) -> None: ...

class LateChange(_message.Message):
    __slots__ = ("effective_time", "change")
    EFFECTIVE_TIME_FIELD_NUMBER: _ClassVar[int]
    CHANGE_FIELD_NUMBER: _ClassVar[int]
    effective_time: int
    change: str
    def __init__(self, effective_time: _Optional[int] = ..., change: _Optional[str] = ...) -> None: ...

class PointInTime(_message.Message):
    __slots__ = ("offset", "time", "by", "before")
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    TIME_FIELD_NUMBER: _ClassVar[int]
    BY_FIELD_NUMBER: _ClassVar[int]
    BEFORE_FIELD_NUMBER: _ClassVar[int]
    offset: int
    time: int
    by: TimeBasis
    before: int
    def __init__(self, offset: _Optional[int] = ..., time: _Optional[int] = ..., by: _Optional[_Union[TimeBasis, str]] = ..., before: _Optional[int] = ...) -> None: ...

class GetBalanceRequest(_message.Message):
    __slots__ = ("account", "consistency", "at", "grants")
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    AT_FIELD_NUMBER: _ClassVar[int]
    GRANTS_FIELD_NUMBER: _ClassVar[int]
    account: str
    consistency: Consistency
    at: PointInTime
    grants: bool
    def __init__(self, account: _Optional[str] = ..., consistency: _Optional[_Union[Consistency, _Mapping]] = ..., at: _Optional[_Union[PointInTime, _Mapping]] = ..., grants: _Optional[bool] = ...) -> None: ...

class GetBalanceResponse(_message.Message):
    __slots__ = ("balance", "position", "grants")
    BALANCE_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    GRANTS_FIELD_NUMBER: _ClassVar[int]
    balance: Balance
    position: ReadPosition
    grants: _containers.RepeatedCompositeFieldContainer[GrantBalance]
    def __init__(self, balance: _Optional[_Union[Balance, _Mapping]] = ..., position: _Optional[_Union[ReadPosition, _Mapping]] = ..., grants: _Optional[_Iterable[_Union[GrantBalance, _Mapping]]] = ...) -> None: ...

class GrantBalance(_message.Message):
    __slots__ = ("account", "expires_at", "priority", "posted", "spendable")
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    EXPIRES_AT_FIELD_NUMBER: _ClassVar[int]
    PRIORITY_FIELD_NUMBER: _ClassVar[int]
    POSTED_FIELD_NUMBER: _ClassVar[int]
    SPENDABLE_FIELD_NUMBER: _ClassVar[int]
    account: str
    expires_at: int
    priority: int
    posted: str
    spendable: str
    def __init__(self, account: _Optional[str] = ..., expires_at: _Optional[int] = ..., priority: _Optional[int] = ..., posted: _Optional[str] = ..., spendable: _Optional[str] = ...) -> None: ...

class GetBalancesRequest(_message.Message):
    __slots__ = ("accounts", "consistency")
    ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    accounts: _containers.RepeatedScalarFieldContainer[str]
    consistency: Consistency
    def __init__(self, accounts: _Optional[_Iterable[str]] = ..., consistency: _Optional[_Union[Consistency, _Mapping]] = ...) -> None: ...

class GetBalancesResponse(_message.Message):
    __slots__ = ("balances", "position")
    BALANCES_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    balances: _containers.RepeatedCompositeFieldContainer[Balance]
    position: ReadPosition
    def __init__(self, balances: _Optional[_Iterable[_Union[Balance, _Mapping]]] = ..., position: _Optional[_Union[ReadPosition, _Mapping]] = ...) -> None: ...

class GetProofRequest(_message.Message):
    __slots__ = ("id", "consistency", "whole_batch")
    ID_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    WHOLE_BATCH_FIELD_NUMBER: _ClassVar[int]
    id: str
    consistency: Consistency
    whole_batch: bool
    def __init__(self, id: _Optional[str] = ..., consistency: _Optional[_Union[Consistency, _Mapping]] = ..., whole_batch: _Optional[bool] = ...) -> None: ...

class GetProofResponse(_message.Message):
    __slots__ = ("id", "batch", "record", "outcomes", "path", "head")
    ID_FIELD_NUMBER: _ClassVar[int]
    BATCH_FIELD_NUMBER: _ClassVar[int]
    RECORD_FIELD_NUMBER: _ClassVar[int]
    OUTCOMES_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    HEAD_FIELD_NUMBER: _ClassVar[int]
    id: str
    batch: bytes
    record: int
    outcomes: bytes
    path: _containers.RepeatedScalarFieldContainer[bytes]
    head: SignedHead
    def __init__(self, id: _Optional[str] = ..., batch: _Optional[bytes] = ..., record: _Optional[int] = ..., outcomes: _Optional[bytes] = ..., path: _Optional[_Iterable[bytes]] = ..., head: _Optional[_Union[SignedHead, _Mapping]] = ...) -> None: ...

class GetHeadRequest(_message.Message):
    __slots__ = ("partition", "node_name")
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    NODE_NAME_FIELD_NUMBER: _ClassVar[int]
    partition: int
    node_name: str
    def __init__(self, partition: _Optional[int] = ..., node_name: _Optional[str] = ...) -> None: ...

class SignedHead(_message.Message):
    __slots__ = ("cluster_id", "node_id", "group", "size", "root", "next_offset", "time", "public_key", "signature")
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    NODE_ID_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    SIZE_FIELD_NUMBER: _ClassVar[int]
    ROOT_FIELD_NUMBER: _ClassVar[int]
    NEXT_OFFSET_FIELD_NUMBER: _ClassVar[int]
    TIME_FIELD_NUMBER: _ClassVar[int]
    PUBLIC_KEY_FIELD_NUMBER: _ClassVar[int]
    SIGNATURE_FIELD_NUMBER: _ClassVar[int]
    cluster_id: str
    node_id: str
    group: int
    size: int
    root: bytes
    next_offset: int
    time: int
    public_key: bytes
    signature: bytes
    def __init__(self, cluster_id: _Optional[str] = ..., node_id: _Optional[str] = ..., group: _Optional[int] = ..., size: _Optional[int] = ..., root: _Optional[bytes] = ..., next_offset: _Optional[int] = ..., time: _Optional[int] = ..., public_key: _Optional[bytes] = ..., signature: _Optional[bytes] = ...) -> None: ...

class GetCheckpointRequest(_message.Message):
    __slots__ = ("partition", "node_name")
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    NODE_NAME_FIELD_NUMBER: _ClassVar[int]
    partition: int
    node_name: str
    def __init__(self, partition: _Optional[int] = ..., node_name: _Optional[str] = ...) -> None: ...

class GetCheckpointResponse(_message.Message):
    __slots__ = ("checkpoint",)
    CHECKPOINT_FIELD_NUMBER: _ClassVar[int]
    checkpoint: str
    def __init__(self, checkpoint: _Optional[str] = ...) -> None: ...

class GetConsistencyProofRequest(_message.Message):
    __slots__ = ("from_size", "to_size", "consistency", "partition")
    FROM_SIZE_FIELD_NUMBER: _ClassVar[int]
    TO_SIZE_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    from_size: int
    to_size: int
    consistency: Consistency
    partition: int
    def __init__(self, from_size: _Optional[int] = ..., to_size: _Optional[int] = ..., consistency: _Optional[_Union[Consistency, _Mapping]] = ..., partition: _Optional[int] = ...) -> None: ...

class GetConsistencyProofResponse(_message.Message):
    __slots__ = ("path", "head")
    PATH_FIELD_NUMBER: _ClassVar[int]
    HEAD_FIELD_NUMBER: _ClassVar[int]
    path: _containers.RepeatedScalarFieldContainer[bytes]
    head: SignedHead
    def __init__(self, path: _Optional[_Iterable[bytes]] = ..., head: _Optional[_Union[SignedHead, _Mapping]] = ...) -> None: ...

class WatchBalancesRequest(_message.Message):
    __slots__ = ("accounts", "consistency")
    ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    accounts: _containers.RepeatedScalarFieldContainer[str]
    consistency: Consistency
    def __init__(self, accounts: _Optional[_Iterable[str]] = ..., consistency: _Optional[_Union[Consistency, _Mapping]] = ...) -> None: ...

class WatchBalancesResponse(_message.Message):
    __slots__ = ("balances", "position")
    BALANCES_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    balances: _containers.RepeatedCompositeFieldContainer[Balance]
    position: ReadPosition
    def __init__(self, balances: _Optional[_Iterable[_Union[Balance, _Mapping]]] = ..., position: _Optional[_Union[ReadPosition, _Mapping]] = ...) -> None: ...

class ListSagasRequest(_message.Message):
    __slots__ = ("partition", "id", "consistency")
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    partition: int
    id: str
    consistency: Consistency
    def __init__(self, partition: _Optional[int] = ..., id: _Optional[str] = ..., consistency: _Optional[_Union[Consistency, _Mapping]] = ...) -> None: ...

class ListSagasResponse(_message.Message):
    __slots__ = ("sagas", "position")
    SAGAS_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    sagas: _containers.RepeatedCompositeFieldContainer[Saga]
    position: ReadPosition
    def __init__(self, sagas: _Optional[_Iterable[_Union[Saga, _Mapping]]] = ..., position: _Optional[_Union[ReadPosition, _Mapping]] = ...) -> None: ...

class Saga(_message.Message):
    __slots__ = ("side", "start", "status", "reason", "out_of_order", "id", "debit_account", "credit_account", "ledger", "amount", "to", "started_at", "subject")
    SIDE_FIELD_NUMBER: _ClassVar[int]
    FROM_FIELD_NUMBER: _ClassVar[int]
    START_FIELD_NUMBER: _ClassVar[int]
    STATUS_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    OUT_OF_ORDER_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    DEBIT_ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    CREDIT_ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    TO_FIELD_NUMBER: _ClassVar[int]
    STARTED_AT_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    side: str
    start: int
    status: str
    reason: str
    out_of_order: bool
    id: str
    debit_account: str
    credit_account: str
    ledger: str
    amount: str
    to: int
    started_at: int
    subject: str
    def __init__(self, side: _Optional[str] = ..., start: _Optional[int] = ..., status: _Optional[str] = ..., reason: _Optional[str] = ..., out_of_order: _Optional[bool] = ..., id: _Optional[str] = ..., debit_account: _Optional[str] = ..., credit_account: _Optional[str] = ..., ledger: _Optional[str] = ..., amount: _Optional[str] = ..., to: _Optional[int] = ..., started_at: _Optional[int] = ..., subject: _Optional[str] = ..., **kwargs) -> None: ...

class ListAccountsRequest(_message.Message):
    __slots__ = ("page_size", "page_token", "ledger", "consistency", "name_prefix", "labels", "overdrawn", "unswept", "name_pattern", "by_balance", "with_late_changes")
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    NAME_PREFIX_FIELD_NUMBER: _ClassVar[int]
    LABELS_FIELD_NUMBER: _ClassVar[int]
    OVERDRAWN_FIELD_NUMBER: _ClassVar[int]
    UNSWEPT_FIELD_NUMBER: _ClassVar[int]
    NAME_PATTERN_FIELD_NUMBER: _ClassVar[int]
    BY_BALANCE_FIELD_NUMBER: _ClassVar[int]
    WITH_LATE_CHANGES_FIELD_NUMBER: _ClassVar[int]
    page_size: int
    page_token: str
    ledger: str
    consistency: Consistency
    name_prefix: str
    labels: _containers.RepeatedCompositeFieldContainer[_record_pb2.Label]
    overdrawn: bool
    unswept: bool
    name_pattern: str
    by_balance: BalanceFilter
    with_late_changes: bool
    def __init__(self, page_size: _Optional[int] = ..., page_token: _Optional[str] = ..., ledger: _Optional[str] = ..., consistency: _Optional[_Union[Consistency, _Mapping]] = ..., name_prefix: _Optional[str] = ..., labels: _Optional[_Iterable[_Union[_record_pb2.Label, _Mapping]]] = ..., overdrawn: _Optional[bool] = ..., unswept: _Optional[bool] = ..., name_pattern: _Optional[str] = ..., by_balance: _Optional[_Union[BalanceFilter, _Mapping]] = ..., with_late_changes: _Optional[bool] = ...) -> None: ...

class BalanceFilter(_message.Message):
    __slots__ = ("min_posted", "max_posted", "min_available", "max_available", "order", "grants")
    MIN_POSTED_FIELD_NUMBER: _ClassVar[int]
    MAX_POSTED_FIELD_NUMBER: _ClassVar[int]
    MIN_AVAILABLE_FIELD_NUMBER: _ClassVar[int]
    MAX_AVAILABLE_FIELD_NUMBER: _ClassVar[int]
    ORDER_FIELD_NUMBER: _ClassVar[int]
    GRANTS_FIELD_NUMBER: _ClassVar[int]
    min_posted: str
    max_posted: str
    min_available: str
    max_available: str
    order: str
    grants: bool
    def __init__(self, min_posted: _Optional[str] = ..., max_posted: _Optional[str] = ..., min_available: _Optional[str] = ..., max_available: _Optional[str] = ..., order: _Optional[str] = ..., grants: _Optional[bool] = ...) -> None: ...

class Funds(_message.Message):
    __slots__ = ("posted", "available")
    POSTED_FIELD_NUMBER: _ClassVar[int]
    AVAILABLE_FIELD_NUMBER: _ClassVar[int]
    posted: str
    available: str
    def __init__(self, posted: _Optional[str] = ..., available: _Optional[str] = ...) -> None: ...

class ListAccountsResponse(_message.Message):
    __slots__ = ("accounts", "next_page_token", "position")
    ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    accounts: _containers.RepeatedCompositeFieldContainer[GetAccountResponse]
    next_page_token: str
    position: ReadPosition
    def __init__(self, accounts: _Optional[_Iterable[_Union[GetAccountResponse, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., position: _Optional[_Union[ReadPosition, _Mapping]] = ...) -> None: ...

class ListTransfersRequest(_message.Message):
    __slots__ = ("account", "side", "ids", "ledger", "kinds", "results", "codes", "min_amount", "max_amount", "from_offset", "to_offset", "from_time", "to_time", "by", "page_size", "page_token", "consistency", "newest_first", "labels", "with_hold_endings")
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    SIDE_FIELD_NUMBER: _ClassVar[int]
    IDS_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    KINDS_FIELD_NUMBER: _ClassVar[int]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    CODES_FIELD_NUMBER: _ClassVar[int]
    MIN_AMOUNT_FIELD_NUMBER: _ClassVar[int]
    MAX_AMOUNT_FIELD_NUMBER: _ClassVar[int]
    FROM_OFFSET_FIELD_NUMBER: _ClassVar[int]
    TO_OFFSET_FIELD_NUMBER: _ClassVar[int]
    FROM_TIME_FIELD_NUMBER: _ClassVar[int]
    TO_TIME_FIELD_NUMBER: _ClassVar[int]
    BY_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    NEWEST_FIRST_FIELD_NUMBER: _ClassVar[int]
    LABELS_FIELD_NUMBER: _ClassVar[int]
    WITH_HOLD_ENDINGS_FIELD_NUMBER: _ClassVar[int]
    account: str
    side: Side
    ids: _containers.RepeatedScalarFieldContainer[str]
    ledger: str
    kinds: _containers.RepeatedScalarFieldContainer[str]
    results: _containers.RepeatedScalarFieldContainer[str]
    codes: _containers.RepeatedScalarFieldContainer[int]
    min_amount: str
    max_amount: str
    from_offset: int
    to_offset: int
    from_time: int
    to_time: int
    by: TimeBasis
    page_size: int
    page_token: str
    consistency: Consistency
    newest_first: bool
    labels: _containers.RepeatedCompositeFieldContainer[_record_pb2.Label]
    with_hold_endings: bool
    def __init__(self, account: _Optional[str] = ..., side: _Optional[_Union[Side, str]] = ..., ids: _Optional[_Iterable[str]] = ..., ledger: _Optional[str] = ..., kinds: _Optional[_Iterable[str]] = ..., results: _Optional[_Iterable[str]] = ..., codes: _Optional[_Iterable[int]] = ..., min_amount: _Optional[str] = ..., max_amount: _Optional[str] = ..., from_offset: _Optional[int] = ..., to_offset: _Optional[int] = ..., from_time: _Optional[int] = ..., to_time: _Optional[int] = ..., by: _Optional[_Union[TimeBasis, str]] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ..., consistency: _Optional[_Union[Consistency, _Mapping]] = ..., newest_first: _Optional[bool] = ..., labels: _Optional[_Iterable[_Union[_record_pb2.Label, _Mapping]]] = ..., with_hold_endings: _Optional[bool] = ...) -> None: ...

class ListTransfersResponse(_message.Message):
    __slots__ = ("transfers", "next_page_token", "position", "opening", "closing", "accounts", "retired_before")
    TRANSFERS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    OPENING_FIELD_NUMBER: _ClassVar[int]
    CLOSING_FIELD_NUMBER: _ClassVar[int]
    ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    RETIRED_BEFORE_FIELD_NUMBER: _ClassVar[int]
    transfers: _containers.RepeatedCompositeFieldContainer[ListedTransfer]
    next_page_token: str
    position: ReadPosition
    opening: Balance
    closing: Balance
    accounts: int
    retired_before: int
    def __init__(self, transfers: _Optional[_Iterable[_Union[ListedTransfer, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., position: _Optional[_Union[ReadPosition, _Mapping]] = ..., opening: _Optional[_Union[Balance, _Mapping]] = ..., closing: _Optional[_Union[Balance, _Mapping]] = ..., accounts: _Optional[int] = ..., retired_before: _Optional[int] = ...) -> None: ...

class ListedTransfer(_message.Message):
    __slots__ = ("transfer", "entry", "changed_hold", "amount_held", "after_expiry", "keep_rest", "whole_transaction")
    TRANSFER_FIELD_NUMBER: _ClassVar[int]
    ENTRY_FIELD_NUMBER: _ClassVar[int]
    CHANGED_HOLD_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_HELD_FIELD_NUMBER: _ClassVar[int]
    AFTER_EXPIRY_FIELD_NUMBER: _ClassVar[int]
    KEEP_REST_FIELD_NUMBER: _ClassVar[int]
    WHOLE_TRANSACTION_FIELD_NUMBER: _ClassVar[int]
    transfer: TransferView
    entry: StatementEntry
    changed_hold: Hold
    amount_held: str
    after_expiry: bool
    keep_rest: bool
    whole_transaction: bool
    def __init__(self, transfer: _Optional[_Union[TransferView, _Mapping]] = ..., entry: _Optional[_Union[StatementEntry, _Mapping]] = ..., changed_hold: _Optional[_Union[Hold, _Mapping]] = ..., amount_held: _Optional[str] = ..., after_expiry: _Optional[bool] = ..., keep_rest: _Optional[bool] = ..., whole_transaction: _Optional[bool] = ...) -> None: ...

class StatementEntry(_message.Message):
    __slots__ = ("side", "change", "pending_change", "balance", "debits_pending_change", "credits_pending_change", "accounts")
    SIDE_FIELD_NUMBER: _ClassVar[int]
    CHANGE_FIELD_NUMBER: _ClassVar[int]
    PENDING_CHANGE_FIELD_NUMBER: _ClassVar[int]
    BALANCE_FIELD_NUMBER: _ClassVar[int]
    DEBITS_PENDING_CHANGE_FIELD_NUMBER: _ClassVar[int]
    CREDITS_PENDING_CHANGE_FIELD_NUMBER: _ClassVar[int]
    ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    side: Side
    change: str
    pending_change: str
    balance: str
    debits_pending_change: str
    credits_pending_change: str
    accounts: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, side: _Optional[_Union[Side, str]] = ..., change: _Optional[str] = ..., pending_change: _Optional[str] = ..., balance: _Optional[str] = ..., debits_pending_change: _Optional[str] = ..., credits_pending_change: _Optional[str] = ..., accounts: _Optional[_Iterable[str]] = ...) -> None: ...

class GetTransferRequest(_message.Message):
    __slots__ = ("id", "consistency", "page_size", "page_token")
    ID_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    id: str
    consistency: Consistency
    page_size: int
    page_token: str
    def __init__(self, id: _Optional[str] = ..., consistency: _Optional[_Union[Consistency, _Mapping]] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class TransferView(_message.Message):
    __slots__ = ("id", "debit_account", "credit_account", "ledger", "amount", "amount_moved", "code", "user_data", "metadata", "offset", "timestamp", "result", "kind", "balancing", "pending_id", "reverses", "timeout_ms", "effective_time", "imported_time", "group", "hold", "reversed_by", "subject", "labels", "next_page_token", "force")
    ID_FIELD_NUMBER: _ClassVar[int]
    DEBIT_ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    CREDIT_ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_MOVED_FIELD_NUMBER: _ClassVar[int]
    CODE_FIELD_NUMBER: _ClassVar[int]
    USER_DATA_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    RESULT_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    BALANCING_FIELD_NUMBER: _ClassVar[int]
    PENDING_ID_FIELD_NUMBER: _ClassVar[int]
    REVERSES_FIELD_NUMBER: _ClassVar[int]
    TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    EFFECTIVE_TIME_FIELD_NUMBER: _ClassVar[int]
    IMPORTED_TIME_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    HOLD_FIELD_NUMBER: _ClassVar[int]
    REVERSED_BY_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    LABELS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    FORCE_FIELD_NUMBER: _ClassVar[int]
    id: str
    debit_account: str
    credit_account: str
    ledger: str
    amount: str
    amount_moved: str
    code: int
    user_data: int
    metadata: bytes
    offset: int
    timestamp: int
    result: str
    kind: TransferKind
    balancing: bool
    pending_id: str
    reverses: str
    timeout_ms: int
    effective_time: int
    imported_time: int
    group: str
    hold: Hold
    reversed_by: _containers.RepeatedScalarFieldContainer[str]
    subject: str
    labels: _containers.RepeatedCompositeFieldContainer[_record_pb2.Label]
    next_page_token: str
    force: bool
    def __init__(self, id: _Optional[str] = ..., debit_account: _Optional[str] = ..., credit_account: _Optional[str] = ..., ledger: _Optional[str] = ..., amount: _Optional[str] = ..., amount_moved: _Optional[str] = ..., code: _Optional[int] = ..., user_data: _Optional[int] = ..., metadata: _Optional[bytes] = ..., offset: _Optional[int] = ..., timestamp: _Optional[int] = ..., result: _Optional[str] = ..., kind: _Optional[_Union[TransferKind, str]] = ..., balancing: _Optional[bool] = ..., pending_id: _Optional[str] = ..., reverses: _Optional[str] = ..., timeout_ms: _Optional[int] = ..., effective_time: _Optional[int] = ..., imported_time: _Optional[int] = ..., group: _Optional[str] = ..., hold: _Optional[_Union[Hold, _Mapping]] = ..., reversed_by: _Optional[_Iterable[str]] = ..., subject: _Optional[str] = ..., labels: _Optional[_Iterable[_Union[_record_pb2.Label, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., force: _Optional[bool] = ...) -> None: ...

class Hold(_message.Message):
    __slots__ = ("number", "amount", "status", "expires_at", "resolved_by", "changed_by")
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    STATUS_FIELD_NUMBER: _ClassVar[int]
    EXPIRES_AT_FIELD_NUMBER: _ClassVar[int]
    RESOLVED_BY_FIELD_NUMBER: _ClassVar[int]
    CHANGED_BY_FIELD_NUMBER: _ClassVar[int]
    number: int
    amount: str
    status: HoldStatus
    expires_at: int
    resolved_by: str
    changed_by: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, number: _Optional[int] = ..., amount: _Optional[str] = ..., status: _Optional[_Union[HoldStatus, str]] = ..., expires_at: _Optional[int] = ..., resolved_by: _Optional[str] = ..., changed_by: _Optional[_Iterable[str]] = ...) -> None: ...

class GetTransferResponse(_message.Message):
    __slots__ = ("transfer", "position")
    TRANSFER_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    transfer: TransferView
    position: ReadPosition
    def __init__(self, transfer: _Optional[_Union[TransferView, _Mapping]] = ..., position: _Optional[_Union[ReadPosition, _Mapping]] = ...) -> None: ...

class SubmitBatchRequest(_message.Message):
    __slots__ = ("sequence", "rows", "transfers", "traceparents")
    SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    ROWS_FIELD_NUMBER: _ClassVar[int]
    TRANSFERS_FIELD_NUMBER: _ClassVar[int]
    TRACEPARENTS_FIELD_NUMBER: _ClassVar[int]
    sequence: int
    rows: bytes
    transfers: _containers.RepeatedCompositeFieldContainer[Transfer]
    traceparents: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, sequence: _Optional[int] = ..., rows: _Optional[bytes] = ..., transfers: _Optional[_Iterable[_Union[Transfer, _Mapping]]] = ..., traceparents: _Optional[_Iterable[str]] = ...) -> None: ...

class SubmitBatchResponse(_message.Message):
    __slots__ = ("sequence", "refused", "count", "base_offset", "timestamp", "results", "token", "error", "repeats", "amounts")
    SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    REFUSED_FIELD_NUMBER: _ClassVar[int]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    BASE_OFFSET_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    REPEATS_FIELD_NUMBER: _ClassVar[int]
    AMOUNTS_FIELD_NUMBER: _ClassVar[int]
    sequence: int
    refused: _containers.RepeatedCompositeFieldContainer[RowResult]
    count: int
    base_offset: int
    timestamp: int
    results: _containers.RepeatedCompositeFieldContainer[TransferResult]
    token: str
    error: BatchError
    repeats: _containers.RepeatedCompositeFieldContainer[RowResult]
    amounts: _containers.RepeatedCompositeFieldContainer[RowAmount]
    def __init__(self, sequence: _Optional[int] = ..., refused: _Optional[_Iterable[_Union[RowResult, _Mapping]]] = ..., count: _Optional[int] = ..., base_offset: _Optional[int] = ..., timestamp: _Optional[int] = ..., results: _Optional[_Iterable[_Union[TransferResult, _Mapping]]] = ..., token: _Optional[str] = ..., error: _Optional[_Union[BatchError, _Mapping]] = ..., repeats: _Optional[_Iterable[_Union[RowResult, _Mapping]]] = ..., amounts: _Optional[_Iterable[_Union[RowAmount, _Mapping]]] = ...) -> None: ...

class RowAmount(_message.Message):
    __slots__ = ("row", "amount")
    ROW_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    row: int
    amount: bytes
    def __init__(self, row: _Optional[int] = ..., amount: _Optional[bytes] = ...) -> None: ...

class RowResult(_message.Message):
    __slots__ = ("row", "result", "replayed", "offset")
    ROW_FIELD_NUMBER: _ClassVar[int]
    RESULT_FIELD_NUMBER: _ClassVar[int]
    REPLAYED_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    row: int
    result: _record_pb2.ResultCode
    replayed: bool
    offset: int
    def __init__(self, row: _Optional[int] = ..., result: _Optional[_Union[_record_pb2.ResultCode, str]] = ..., replayed: _Optional[bool] = ..., offset: _Optional[int] = ...) -> None: ...

class BatchCallsRequest(_message.Message):
    __slots__ = ("calls",)
    CALLS_FIELD_NUMBER: _ClassVar[int]
    calls: _containers.RepeatedCompositeFieldContainer[BatchedCall]
    def __init__(self, calls: _Optional[_Iterable[_Union[BatchedCall, _Mapping]]] = ...) -> None: ...

class BatchedCall(_message.Message):
    __slots__ = ("id", "method", "request", "timeout_ms", "traceparent")
    ID_FIELD_NUMBER: _ClassVar[int]
    METHOD_FIELD_NUMBER: _ClassVar[int]
    REQUEST_FIELD_NUMBER: _ClassVar[int]
    TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    TRACEPARENT_FIELD_NUMBER: _ClassVar[int]
    id: int
    method: str
    request: bytes
    timeout_ms: int
    traceparent: str
    def __init__(self, id: _Optional[int] = ..., method: _Optional[str] = ..., request: _Optional[bytes] = ..., timeout_ms: _Optional[int] = ..., traceparent: _Optional[str] = ...) -> None: ...

class BatchCallsResponse(_message.Message):
    __slots__ = ("results", "leader", "closing_status")
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    LEADER_FIELD_NUMBER: _ClassVar[int]
    CLOSING_STATUS_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[BatchedResult]
    leader: str
    closing_status: bytes
    def __init__(self, results: _Optional[_Iterable[_Union[BatchedResult, _Mapping]]] = ..., leader: _Optional[str] = ..., closing_status: _Optional[bytes] = ...) -> None: ...

class BatchedResult(_message.Message):
    __slots__ = ("id", "response", "status")
    ID_FIELD_NUMBER: _ClassVar[int]
    RESPONSE_FIELD_NUMBER: _ClassVar[int]
    STATUS_FIELD_NUMBER: _ClassVar[int]
    id: int
    response: bytes
    status: bytes
    def __init__(self, id: _Optional[int] = ..., response: _Optional[bytes] = ..., status: _Optional[bytes] = ...) -> None: ...

class BatchError(_message.Message):
    __slots__ = ("code", "reason", "message", "retry_after_ms")
    CODE_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    RETRY_AFTER_MS_FIELD_NUMBER: _ClassVar[int]
    code: int
    reason: str
    message: str
    retry_after_ms: int
    def __init__(self, code: _Optional[int] = ..., reason: _Optional[str] = ..., message: _Optional[str] = ..., retry_after_ms: _Optional[int] = ...) -> None: ...

class Condition(_message.Message):
    __slots__ = ("account", "version", "available_gte", "posted_gte", "posted_lte", "posted_less_holds_gte")
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    AVAILABLE_GTE_FIELD_NUMBER: _ClassVar[int]
    POSTED_GTE_FIELD_NUMBER: _ClassVar[int]
    POSTED_LTE_FIELD_NUMBER: _ClassVar[int]
    POSTED_LESS_HOLDS_GTE_FIELD_NUMBER: _ClassVar[int]
    account: str
    version: int
    available_gte: str
    posted_gte: str
    posted_lte: str
    posted_less_holds_gte: str
    def __init__(self, account: _Optional[str] = ..., version: _Optional[int] = ..., available_gte: _Optional[str] = ..., posted_gte: _Optional[str] = ..., posted_lte: _Optional[str] = ..., posted_less_holds_gte: _Optional[str] = ...) -> None: ...

class SendRequest(_message.Message):
    __slots__ = ("id", "amount", "to", "pending", "timeout_ms", "ledger", "code", "user_data", "metadata", "effective_time", "labels", "conditions", "dry_run", "force", "return_balances")
    ID_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    FROM_FIELD_NUMBER: _ClassVar[int]
    TO_FIELD_NUMBER: _ClassVar[int]
    PENDING_FIELD_NUMBER: _ClassVar[int]
    TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    CODE_FIELD_NUMBER: _ClassVar[int]
    USER_DATA_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    EFFECTIVE_TIME_FIELD_NUMBER: _ClassVar[int]
    LABELS_FIELD_NUMBER: _ClassVar[int]
    CONDITIONS_FIELD_NUMBER: _ClassVar[int]
    DRY_RUN_FIELD_NUMBER: _ClassVar[int]
    FORCE_FIELD_NUMBER: _ClassVar[int]
    RETURN_BALANCES_FIELD_NUMBER: _ClassVar[int]
    id: str
    amount: str
    to: _containers.RepeatedCompositeFieldContainer[SendDestination]
    pending: bool
    timeout_ms: int
    ledger: str
    code: int
    user_data: int
    metadata: bytes
    effective_time: int
    labels: _containers.RepeatedCompositeFieldContainer[_record_pb2.Label]
    conditions: _containers.RepeatedCompositeFieldContainer[Condition]
    dry_run: bool
    force: bool
    return_balances: bool
    def __init__(self, id: _Optional[str] = ..., amount: _Optional[str] = ..., to: _Optional[_Iterable[_Union[SendDestination, _Mapping]]] = ..., pending: _Optional[bool] = ..., timeout_ms: _Optional[int] = ..., ledger: _Optional[str] = ..., code: _Optional[int] = ..., user_data: _Optional[int] = ..., metadata: _Optional[bytes] = ..., effective_time: _Optional[int] = ..., labels: _Optional[_Iterable[_Union[_record_pb2.Label, _Mapping]]] = ..., conditions: _Optional[_Iterable[_Union[Condition, _Mapping]]] = ..., dry_run: _Optional[bool] = ..., force: _Optional[bool] = ..., return_balances: _Optional[bool] = ..., **kwargs) -> None: ...

class SendSource(_message.Message):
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

class SendDestination(_message.Message):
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

class FollowUpRequest(_message.Message):
    __slots__ = ("transaction", "id", "amount", "keep_rest", "share", "divide", "ledger", "code", "user_data", "metadata", "effective_time", "labels", "conditions", "dry_run", "force", "return_balances")
    TRANSACTION_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    KEEP_REST_FIELD_NUMBER: _ClassVar[int]
    SHARE_FIELD_NUMBER: _ClassVar[int]
    DIVIDE_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    CODE_FIELD_NUMBER: _ClassVar[int]
    USER_DATA_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    EFFECTIVE_TIME_FIELD_NUMBER: _ClassVar[int]
    LABELS_FIELD_NUMBER: _ClassVar[int]
    CONDITIONS_FIELD_NUMBER: _ClassVar[int]
    DRY_RUN_FIELD_NUMBER: _ClassVar[int]
    FORCE_FIELD_NUMBER: _ClassVar[int]
    RETURN_BALANCES_FIELD_NUMBER: _ClassVar[int]
    transaction: str
    id: str
    amount: str
    keep_rest: bool
    share: str
    divide: str
    ledger: str
    code: int
    user_data: int
    metadata: bytes
    effective_time: int
    labels: _containers.RepeatedCompositeFieldContainer[_record_pb2.Label]
    conditions: _containers.RepeatedCompositeFieldContainer[Condition]
    dry_run: bool
    force: bool
    return_balances: bool
    def __init__(self, transaction: _Optional[str] = ..., id: _Optional[str] = ..., amount: _Optional[str] = ..., keep_rest: _Optional[bool] = ..., share: _Optional[str] = ..., divide: _Optional[str] = ..., ledger: _Optional[str] = ..., code: _Optional[int] = ..., user_data: _Optional[int] = ..., metadata: _Optional[bytes] = ..., effective_time: _Optional[int] = ..., labels: _Optional[_Iterable[_Union[_record_pb2.Label, _Mapping]]] = ..., conditions: _Optional[_Iterable[_Union[Condition, _Mapping]]] = ..., dry_run: _Optional[bool] = ..., force: _Optional[bool] = ..., return_balances: _Optional[bool] = ...) -> None: ...

class TransactionResponse(_message.Message):
    __slots__ = ("id", "result", "transfers", "balances", "position")
    ID_FIELD_NUMBER: _ClassVar[int]
    RESULT_FIELD_NUMBER: _ClassVar[int]
    TRANSFERS_FIELD_NUMBER: _ClassVar[int]
    BALANCES_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    id: str
    result: ItemResult
    transfers: _containers.RepeatedCompositeFieldContainer[TransactionLeg]
    balances: _containers.RepeatedCompositeFieldContainer[Balance]
    position: ReadPosition
    def __init__(self, id: _Optional[str] = ..., result: _Optional[_Union[ItemResult, _Mapping]] = ..., transfers: _Optional[_Iterable[_Union[TransactionLeg, _Mapping]]] = ..., balances: _Optional[_Iterable[_Union[Balance, _Mapping]]] = ..., position: _Optional[_Union[ReadPosition, _Mapping]] = ...) -> None: ...

class SettleRequest(_message.Message):
    __slots__ = ("reservation", "cost", "to", "code", "user_data", "metadata", "effective_time", "labels", "dry_run", "return_balances")
    RESERVATION_FIELD_NUMBER: _ClassVar[int]
    COST_FIELD_NUMBER: _ClassVar[int]
    FROM_FIELD_NUMBER: _ClassVar[int]
    TO_FIELD_NUMBER: _ClassVar[int]
    CODE_FIELD_NUMBER: _ClassVar[int]
    USER_DATA_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    EFFECTIVE_TIME_FIELD_NUMBER: _ClassVar[int]
    LABELS_FIELD_NUMBER: _ClassVar[int]
    DRY_RUN_FIELD_NUMBER: _ClassVar[int]
    RETURN_BALANCES_FIELD_NUMBER: _ClassVar[int]
    reservation: str
    cost: str
    to: _containers.RepeatedCompositeFieldContainer[SendDestination]
    code: int
    user_data: int
    metadata: bytes
    effective_time: int
    labels: _containers.RepeatedCompositeFieldContainer[_record_pb2.Label]
    dry_run: bool
    return_balances: bool
    def __init__(self, reservation: _Optional[str] = ..., cost: _Optional[str] = ..., to: _Optional[_Iterable[_Union[SendDestination, _Mapping]]] = ..., code: _Optional[int] = ..., user_data: _Optional[int] = ..., metadata: _Optional[bytes] = ..., effective_time: _Optional[int] = ..., labels: _Optional[_Iterable[_Union[_record_pb2.Label, _Mapping]]] = ..., dry_run: _Optional[bool] = ..., return_balances: _Optional[bool] = ..., **kwargs) -> None: ...

class SettleResponse(_message.Message):
    __slots__ = ("result", "posted", "sent", "transactions", "position")
    RESULT_FIELD_NUMBER: _ClassVar[int]
    POSTED_FIELD_NUMBER: _ClassVar[int]
    SENT_FIELD_NUMBER: _ClassVar[int]
    TRANSACTIONS_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    result: ItemResult
    posted: str
    sent: str
    transactions: _containers.RepeatedCompositeFieldContainer[TransactionResponse]
    position: ReadPosition
    def __init__(self, result: _Optional[_Union[ItemResult, _Mapping]] = ..., posted: _Optional[str] = ..., sent: _Optional[str] = ..., transactions: _Optional[_Iterable[_Union[TransactionResponse, _Mapping]]] = ..., position: _Optional[_Union[ReadPosition, _Mapping]] = ...) -> None: ...

class TransactionLeg(_message.Message):
    __slots__ = ("id", "debit_account", "credit_account", "result")
    ID_FIELD_NUMBER: _ClassVar[int]
    DEBIT_ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    CREDIT_ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    RESULT_FIELD_NUMBER: _ClassVar[int]
    id: str
    debit_account: str
    credit_account: str
    result: TransferResult
    def __init__(self, id: _Optional[str] = ..., debit_account: _Optional[str] = ..., credit_account: _Optional[str] = ..., result: _Optional[_Union[TransferResult, _Mapping]] = ...) -> None: ...

class GetTransactionRequest(_message.Message):
    __slots__ = ("id", "consistency", "page_size")
    ID_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    id: str
    consistency: Consistency
    page_size: int
    def __init__(self, id: _Optional[str] = ..., consistency: _Optional[_Union[Consistency, _Mapping]] = ..., page_size: _Optional[int] = ...) -> None: ...

class GetTransactionResponse(_message.Message):
    __slots__ = ("id", "result", "labels", "offset", "timestamp", "transfers", "totals", "position", "net_totals")
    ID_FIELD_NUMBER: _ClassVar[int]
    RESULT_FIELD_NUMBER: _ClassVar[int]
    LABELS_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    TRANSFERS_FIELD_NUMBER: _ClassVar[int]
    TOTALS_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    NET_TOTALS_FIELD_NUMBER: _ClassVar[int]
    id: str
    result: str
    labels: _containers.RepeatedCompositeFieldContainer[_record_pb2.Label]
    offset: int
    timestamp: int
    transfers: _containers.RepeatedCompositeFieldContainer[TransactionMember]
    totals: TransactionTotals
    position: ReadPosition
    net_totals: TransactionTotals
    def __init__(self, id: _Optional[str] = ..., result: _Optional[str] = ..., labels: _Optional[_Iterable[_Union[_record_pb2.Label, _Mapping]]] = ..., offset: _Optional[int] = ..., timestamp: _Optional[int] = ..., transfers: _Optional[_Iterable[_Union[TransactionMember, _Mapping]]] = ..., totals: _Optional[_Union[TransactionTotals, _Mapping]] = ..., position: _Optional[_Union[ReadPosition, _Mapping]] = ..., net_totals: _Optional[_Union[TransactionTotals, _Mapping]] = ...) -> None: ...

class TransactionMember(_message.Message):
    __slots__ = ("transfer", "totals")
    TRANSFER_FIELD_NUMBER: _ClassVar[int]
    TOTALS_FIELD_NUMBER: _ClassVar[int]
    transfer: TransferView
    totals: TransactionTotals
    def __init__(self, transfer: _Optional[_Union[TransferView, _Mapping]] = ..., totals: _Optional[_Union[TransactionTotals, _Mapping]] = ...) -> None: ...

class TransactionTotals(_message.Message):
    __slots__ = ("held", "posted", "reversed")
    HELD_FIELD_NUMBER: _ClassVar[int]
    POSTED_FIELD_NUMBER: _ClassVar[int]
    REVERSED_FIELD_NUMBER: _ClassVar[int]
    held: str
    posted: str
    reversed: str
    def __init__(self, held: _Optional[str] = ..., posted: _Optional[str] = ..., reversed: _Optional[str] = ...) -> None: ...

class ListHoldsRequest(_message.Message):
    __slots__ = ("account", "side", "page_size", "page_token", "consistency", "parent_account", "ledger")
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    SIDE_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    PARENT_ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    account: str
    side: Side
    page_size: int
    page_token: str
    consistency: Consistency
    parent_account: str
    ledger: str
    def __init__(self, account: _Optional[str] = ..., side: _Optional[_Union[Side, str]] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ..., consistency: _Optional[_Union[Consistency, _Mapping]] = ..., parent_account: _Optional[str] = ..., ledger: _Optional[str] = ...) -> None: ...

class ListHoldsResponse(_message.Message):
    __slots__ = ("transfers", "next_page_token", "position")
    TRANSFERS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    transfers: _containers.RepeatedCompositeFieldContainer[TransferView]
    next_page_token: str
    position: ReadPosition
    def __init__(self, transfers: _Optional[_Iterable[_Union[TransferView, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., position: _Optional[_Union[ReadPosition, _Mapping]] = ...) -> None: ...

class LabelTransferRequest(_message.Message):
    __slots__ = ("id", "labels", "delete_labels")
    ID_FIELD_NUMBER: _ClassVar[int]
    LABELS_FIELD_NUMBER: _ClassVar[int]
    DELETE_LABELS_FIELD_NUMBER: _ClassVar[int]
    id: str
    labels: _containers.RepeatedCompositeFieldContainer[_record_pb2.Label]
    delete_labels: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, id: _Optional[str] = ..., labels: _Optional[_Iterable[_Union[_record_pb2.Label, _Mapping]]] = ..., delete_labels: _Optional[_Iterable[str]] = ...) -> None: ...
