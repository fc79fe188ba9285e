from ledger_node.proto import ledger_pb2 as _ledger_pb2
from ledger_node.proto import record_pb2 as _record_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class ReportKind(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    TRIAL_BALANCE: _ClassVar[ReportKind]
    BALANCE_SHEET: _ClassVar[ReportKind]
    INCOME_STATEMENT: _ClassVar[ReportKind]
TRIAL_BALANCE: ReportKind
BALANCE_SHEET: ReportKind
INCOME_STATEMENT: ReportKind

class ListLedgersRequest(_message.Message):
    __slots__ = ("consistency",)
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    consistency: _ledger_pb2.Consistency
    def __init__(self, consistency: _Optional[_Union[_ledger_pb2.Consistency, _Mapping]] = ...) -> None: ...

class LedgerInfo(_message.Message):
    __slots__ = ("code", "scale", "auto_open", "rounding", "default_min_balance", "default_max_balance", "closed_before", "time_zone")
    CODE_FIELD_NUMBER: _ClassVar[int]
    SCALE_FIELD_NUMBER: _ClassVar[int]
    AUTO_OPEN_FIELD_NUMBER: _ClassVar[int]
    ROUNDING_FIELD_NUMBER: _ClassVar[int]
    DEFAULT_MIN_BALANCE_FIELD_NUMBER: _ClassVar[int]
    DEFAULT_MAX_BALANCE_FIELD_NUMBER: _ClassVar[int]
    CLOSED_BEFORE_FIELD_NUMBER: _ClassVar[int]
    TIME_ZONE_FIELD_NUMBER: _ClassVar[int]
    code: str
    scale: int
    auto_open: bool
    rounding: _ledger_pb2.Rounding
    default_min_balance: str
    default_max_balance: str
    closed_before: int
    time_zone: str
    def __init__(self, code: _Optional[str] = ..., scale: _Optional[int] = ..., auto_open: _Optional[bool] = ..., rounding: _Optional[_Union[_ledger_pb2.Rounding, str]] = ..., default_min_balance: _Optional[str] = ..., default_max_balance: _Optional[str] = ..., closed_before: _Optional[int] = ..., time_zone: _Optional[str] = ...) -> None: ...

class ListLedgersResponse(_message.Message):
    __slots__ = ("ledgers", "position")
    LEDGERS_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    ledgers: _containers.RepeatedCompositeFieldContainer[LedgerInfo]
    position: _ledger_pb2.ReadPosition
    def __init__(self, ledgers: _Optional[_Iterable[_Union[LedgerInfo, _Mapping]]] = ..., position: _Optional[_Union[_ledger_pb2.ReadPosition, _Mapping]] = ...) -> None: ...

class SetTimeZoneRequest(_message.Message):
    __slots__ = ("ledger", "time_zone")
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    TIME_ZONE_FIELD_NUMBER: _ClassVar[int]
    ledger: str
    time_zone: str
    def __init__(self, ledger: _Optional[str] = ..., time_zone: _Optional[str] = ...) -> None: ...

class SetTimeZoneResponse(_message.Message):
    __slots__ = ("time_zone", "position")
    TIME_ZONE_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    time_zone: str
    position: _ledger_pb2.ReadPosition
    def __init__(self, time_zone: _Optional[str] = ..., position: _Optional[_Union[_ledger_pb2.ReadPosition, _Mapping]] = ...) -> None: ...

class ZoneSubject(_message.Message):
    __slots__ = ("ledgers", "accounts", "handles", "refers_to", "id", "opens")
    LEDGERS_FIELD_NUMBER: _ClassVar[int]
    ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    HANDLES_FIELD_NUMBER: _ClassVar[int]
    REFERS_TO_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    OPENS_FIELD_NUMBER: _ClassVar[int]
    ledgers: _containers.RepeatedScalarFieldContainer[str]
    accounts: _containers.RepeatedScalarFieldContainer[str]
    handles: _containers.RepeatedScalarFieldContainer[int]
    refers_to: str
    id: str
    opens: str
    def __init__(self, ledgers: _Optional[_Iterable[str]] = ..., accounts: _Optional[_Iterable[str]] = ..., handles: _Optional[_Iterable[int]] = ..., refers_to: _Optional[str] = ..., id: _Optional[str] = ..., opens: _Optional[str] = ...) -> None: ...

class GetTimeZonesRequest(_message.Message):
    __slots__ = ("subjects", "consistency")
    SUBJECTS_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    subjects: _containers.RepeatedCompositeFieldContainer[ZoneSubject]
    consistency: _ledger_pb2.Consistency
    def __init__(self, subjects: _Optional[_Iterable[_Union[ZoneSubject, _Mapping]]] = ..., consistency: _Optional[_Union[_ledger_pb2.Consistency, _Mapping]] = ...) -> None: ...

class GetTimeZonesResponse(_message.Message):
    __slots__ = ("time_zones",)
    TIME_ZONES_FIELD_NUMBER: _ClassVar[int]
    time_zones: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, time_zones: _Optional[_Iterable[str]] = ...) -> None: ...

class ChartEntrySpec(_message.Message):
    __slots__ = ("pattern", "type", "auto_open", "min_balance", "max_balance", "spending_limits", "locked")
    PATTERN_FIELD_NUMBER: _ClassVar[int]
    TYPE_FIELD_NUMBER: _ClassVar[int]
    AUTO_OPEN_FIELD_NUMBER: _ClassVar[int]
    MIN_BALANCE_FIELD_NUMBER: _ClassVar[int]
    MAX_BALANCE_FIELD_NUMBER: _ClassVar[int]
    SPENDING_LIMITS_FIELD_NUMBER: _ClassVar[int]
    LOCKED_FIELD_NUMBER: _ClassVar[int]
    pattern: str
    type: _record_pb2.AccountType
    auto_open: bool
    min_balance: str
    max_balance: str
    spending_limits: _containers.RepeatedCompositeFieldContainer[_ledger_pb2.SpendingLimit]
    locked: bool
    def __init__(self, pattern: _Optional[str] = ..., type: _Optional[_Union[_record_pb2.AccountType, str]] = ..., auto_open: _Optional[bool] = ..., min_balance: _Optional[str] = ..., max_balance: _Optional[str] = ..., spending_limits: _Optional[_Iterable[_Union[_ledger_pb2.SpendingLimit, _Mapping]]] = ..., locked: _Optional[bool] = ...) -> None: ...

class SetChartRequest(_message.Message):
    __slots__ = ("ledger", "strict", "accounts", "replace_limits")
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    STRICT_FIELD_NUMBER: _ClassVar[int]
    ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    REPLACE_LIMITS_FIELD_NUMBER: _ClassVar[int]
    ledger: str
    strict: bool
    accounts: _containers.RepeatedCompositeFieldContainer[ChartEntrySpec]
    replace_limits: bool
    def __init__(self, ledger: _Optional[str] = ..., strict: _Optional[bool] = ..., accounts: _Optional[_Iterable[_Union[ChartEntrySpec, _Mapping]]] = ..., replace_limits: _Optional[bool] = ...) -> None: ...

class GetChartRequest(_message.Message):
    __slots__ = ("ledger", "consistency", "account")
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    ledger: str
    consistency: _ledger_pb2.Consistency
    account: str
    def __init__(self, ledger: _Optional[str] = ..., consistency: _Optional[_Union[_ledger_pb2.Consistency, _Mapping]] = ..., account: _Optional[str] = ...) -> None: ...

class ChartResponse(_message.Message):
    __slots__ = ("strict", "accounts", "position")
    STRICT_FIELD_NUMBER: _ClassVar[int]
    ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    strict: bool
    accounts: _containers.RepeatedCompositeFieldContainer[ChartEntrySpec]
    position: _ledger_pb2.ReadPosition
    def __init__(self, strict: _Optional[bool] = ..., accounts: _Optional[_Iterable[_Union[ChartEntrySpec, _Mapping]]] = ..., position: _Optional[_Union[_ledger_pb2.ReadPosition, _Mapping]] = ...) -> None: ...

class GetTotalsRequest(_message.Message):
    __slots__ = ("ledger", "pattern", "at", "consistency", "parent_account")
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    PATTERN_FIELD_NUMBER: _ClassVar[int]
    AT_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    PARENT_ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    ledger: str
    pattern: str
    at: _ledger_pb2.PointInTime
    consistency: _ledger_pb2.Consistency
    parent_account: str
    def __init__(self, ledger: _Optional[str] = ..., pattern: _Optional[str] = ..., at: _Optional[_Union[_ledger_pb2.PointInTime, _Mapping]] = ..., consistency: _Optional[_Union[_ledger_pb2.Consistency, _Mapping]] = ..., parent_account: _Optional[str] = ...) -> None: ...

class GetTotalsResponse(_message.Message):
    __slots__ = ("accounts", "debits_posted", "credits_posted", "posted", "position", "debits_pending", "credits_pending", "available")
    ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    DEBITS_POSTED_FIELD_NUMBER: _ClassVar[int]
    CREDITS_POSTED_FIELD_NUMBER: _ClassVar[int]
    POSTED_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    DEBITS_PENDING_FIELD_NUMBER: _ClassVar[int]
    CREDITS_PENDING_FIELD_NUMBER: _ClassVar[int]
    AVAILABLE_FIELD_NUMBER: _ClassVar[int]
    accounts: int
    debits_posted: str
    credits_posted: str
    posted: str
    position: _ledger_pb2.ReadPosition
    debits_pending: str
    credits_pending: str
    available: str
    def __init__(self, accounts: _Optional[int] = ..., debits_posted: _Optional[str] = ..., credits_posted: _Optional[str] = ..., posted: _Optional[str] = ..., position: _Optional[_Union[_ledger_pb2.ReadPosition, _Mapping]] = ..., debits_pending: _Optional[str] = ..., credits_pending: _Optional[str] = ..., available: _Optional[str] = ...) -> None: ...

class GetSumsRequest(_message.Message):
    __slots__ = ("ledger", "pattern", "parent_account", "sum_by", "labels", "to", "by", "time_zone", "conversion", "consistency")
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    PATTERN_FIELD_NUMBER: _ClassVar[int]
    PARENT_ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    SUM_BY_FIELD_NUMBER: _ClassVar[int]
    LABELS_FIELD_NUMBER: _ClassVar[int]
    FROM_FIELD_NUMBER: _ClassVar[int]
    TO_FIELD_NUMBER: _ClassVar[int]
    BY_FIELD_NUMBER: _ClassVar[int]
    TIME_ZONE_FIELD_NUMBER: _ClassVar[int]
    CONVERSION_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    ledger: str
    pattern: str
    parent_account: str
    sum_by: _containers.RepeatedScalarFieldContainer[str]
    labels: _containers.RepeatedCompositeFieldContainer[_record_pb2.Label]
    to: int
    by: _ledger_pb2.TimeBasis
    time_zone: str
    conversion: Conversion
    consistency: _ledger_pb2.Consistency
    def __init__(self, ledger: _Optional[str] = ..., pattern: _Optional[str] = ..., parent_account: _Optional[str] = ..., sum_by: _Optional[_Iterable[str]] = ..., labels: _Optional[_Iterable[_Union[_record_pb2.Label, _Mapping]]] = ..., to: _Optional[int] = ..., by: _Optional[_Union[_ledger_pb2.TimeBasis, str]] = ..., time_zone: _Optional[str] = ..., conversion: _Optional[_Union[Conversion, _Mapping]] = ..., consistency: _Optional[_Union[_ledger_pb2.Consistency, _Mapping]] = ..., **kwargs) -> None: ...

class SumValue(_message.Message):
    __slots__ = ("text",)
    TEXT_FIELD_NUMBER: _ClassVar[int]
    text: str
    def __init__(self, text: _Optional[str] = ...) -> None: ...

class Sum(_message.Message):
    __slots__ = ("values", "count", "debits", "credits", "change")
    VALUES_FIELD_NUMBER: _ClassVar[int]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    DEBITS_FIELD_NUMBER: _ClassVar[int]
    CREDITS_FIELD_NUMBER: _ClassVar[int]
    CHANGE_FIELD_NUMBER: _ClassVar[int]
    values: _containers.RepeatedCompositeFieldContainer[SumValue]
    count: int
    debits: str
    credits: str
    change: str
    def __init__(self, values: _Optional[_Iterable[_Union[SumValue, _Mapping]]] = ..., count: _Optional[int] = ..., debits: _Optional[str] = ..., credits: _Optional[str] = ..., change: _Optional[str] = ...) -> None: ...

class GetSumsResponse(_message.Message):
    __slots__ = ("ledger", "rows", "rounding", "total", "conversion", "position")
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    ROWS_FIELD_NUMBER: _ClassVar[int]
    ROUNDING_FIELD_NUMBER: _ClassVar[int]
    TOTAL_FIELD_NUMBER: _ClassVar[int]
    CONVERSION_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    ledger: str
    rows: _containers.RepeatedCompositeFieldContainer[Sum]
    rounding: Sum
    total: Sum
    conversion: Conversion
    position: _ledger_pb2.ReadPosition
    def __init__(self, ledger: _Optional[str] = ..., rows: _Optional[_Iterable[_Union[Sum, _Mapping]]] = ..., rounding: _Optional[_Union[Sum, _Mapping]] = ..., total: _Optional[_Union[Sum, _Mapping]] = ..., conversion: _Optional[_Union[Conversion, _Mapping]] = ..., position: _Optional[_Union[_ledger_pb2.ReadPosition, _Mapping]] = ...) -> None: ...

class GetStatementRequest(_message.Message):
    __slots__ = ("account", "group", "from_offset", "to_offset", "from_time", "to_time", "by", "newest_first", "labels", "page_size", "page_token", "consistency", "parent_account", "ledger")
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    FROM_OFFSET_FIELD_NUMBER: _ClassVar[int]
    TO_OFFSET_FIELD_NUMBER: _ClassVar[int]
    FROM_TIME_FIELD_NUMBER: _ClassVar[int]
    TO_TIME_FIELD_NUMBER: _ClassVar[int]
    BY_FIELD_NUMBER: _ClassVar[int]
    NEWEST_FIRST_FIELD_NUMBER: _ClassVar[int]
    LABELS_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    PARENT_ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    account: str
    group: str
    from_offset: int
    to_offset: int
    from_time: int
    to_time: int
    by: _ledger_pb2.TimeBasis
    newest_first: bool
    labels: _containers.RepeatedCompositeFieldContainer[_record_pb2.Label]
    page_size: int
    page_token: str
    consistency: _ledger_pb2.Consistency
    parent_account: str
    ledger: str
    def __init__(self, account: _Optional[str] = ..., group: _Optional[str] = ..., from_offset: _Optional[int] = ..., to_offset: _Optional[int] = ..., from_time: _Optional[int] = ..., to_time: _Optional[int] = ..., by: _Optional[_Union[_ledger_pb2.TimeBasis, str]] = ..., newest_first: _Optional[bool] = ..., labels: _Optional[_Iterable[_Union[_record_pb2.Label, _Mapping]]] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ..., consistency: _Optional[_Union[_ledger_pb2.Consistency, _Mapping]] = ..., parent_account: _Optional[str] = ..., ledger: _Optional[str] = ...) -> None: ...

class StatementRow(_message.Message):
    __slots__ = ("id", "transaction", "kind", "labels", "entry", "other_accounts", "force", "offset", "timestamp", "effective_time", "code", "user_data", "metadata")
    ID_FIELD_NUMBER: _ClassVar[int]
    TRANSACTION_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    LABELS_FIELD_NUMBER: _ClassVar[int]
    ENTRY_FIELD_NUMBER: _ClassVar[int]
    OTHER_ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    FORCE_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    EFFECTIVE_TIME_FIELD_NUMBER: _ClassVar[int]
    CODE_FIELD_NUMBER: _ClassVar[int]
    USER_DATA_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    id: str
    transaction: str
    kind: str
    labels: _containers.RepeatedCompositeFieldContainer[_record_pb2.Label]
    entry: _ledger_pb2.StatementEntry
    other_accounts: _containers.RepeatedScalarFieldContainer[str]
    force: bool
    offset: int
    timestamp: int
    effective_time: int
    code: int
    user_data: int
    metadata: bytes
    def __init__(self, id: _Optional[str] = ..., transaction: _Optional[str] = ..., kind: _Optional[str] = ..., labels: _Optional[_Iterable[_Union[_record_pb2.Label, _Mapping]]] = ..., entry: _Optional[_Union[_ledger_pb2.StatementEntry, _Mapping]] = ..., other_accounts: _Optional[_Iterable[str]] = ..., force: _Optional[bool] = ..., offset: _Optional[int] = ..., timestamp: _Optional[int] = ..., effective_time: _Optional[int] = ..., code: _Optional[int] = ..., user_data: _Optional[int] = ..., metadata: _Optional[bytes] = ...) -> None: ...

class GetStatementResponse(_message.Message):
    __slots__ = ("rows", "next_page_token", "position", "opening", "closing", "accounts", "retired_before")
    ROWS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    OPENING_FIELD_NUMBER: _ClassVar[int]
    CLOSING_FIELD_NUMBER: _ClassVar[int]
    ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    RETIRED_BEFORE_FIELD_NUMBER: _ClassVar[int]
    rows: _containers.RepeatedCompositeFieldContainer[StatementRow]
    next_page_token: str
    position: _ledger_pb2.ReadPosition
    opening: _ledger_pb2.Balance
    closing: _ledger_pb2.Balance
    accounts: int
    retired_before: int
    def __init__(self, rows: _Optional[_Iterable[_Union[StatementRow, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., position: _Optional[_Union[_ledger_pb2.ReadPosition, _Mapping]] = ..., opening: _Optional[_Union[_ledger_pb2.Balance, _Mapping]] = ..., closing: _Optional[_Union[_ledger_pb2.Balance, _Mapping]] = ..., accounts: _Optional[int] = ..., retired_before: _Optional[int] = ...) -> None: ...

class GetDailyBalancesRequest(_message.Message):
    __slots__ = ("account", "ledger", "pattern", "from_day", "to_day", "time_zone", "by", "page_size", "page_token", "consistency")
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    PATTERN_FIELD_NUMBER: _ClassVar[int]
    FROM_DAY_FIELD_NUMBER: _ClassVar[int]
    TO_DAY_FIELD_NUMBER: _ClassVar[int]
    TIME_ZONE_FIELD_NUMBER: _ClassVar[int]
    BY_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    account: str
    ledger: str
    pattern: str
    from_day: str
    to_day: str
    time_zone: str
    by: _ledger_pb2.TimeBasis
    page_size: int
    page_token: str
    consistency: _ledger_pb2.Consistency
    def __init__(self, account: _Optional[str] = ..., ledger: _Optional[str] = ..., pattern: _Optional[str] = ..., from_day: _Optional[str] = ..., to_day: _Optional[str] = ..., time_zone: _Optional[str] = ..., by: _Optional[_Union[_ledger_pb2.TimeBasis, str]] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ..., consistency: _Optional[_Union[_ledger_pb2.Consistency, _Mapping]] = ...) -> None: ...

class DailyBalance(_message.Message):
    __slots__ = ("day", "posted", "debits_posted", "credits_posted")
    DAY_FIELD_NUMBER: _ClassVar[int]
    POSTED_FIELD_NUMBER: _ClassVar[int]
    DEBITS_POSTED_FIELD_NUMBER: _ClassVar[int]
    CREDITS_POSTED_FIELD_NUMBER: _ClassVar[int]
    day: str
    posted: str
    debits_posted: str
    credits_posted: str
    def __init__(self, day: _Optional[str] = ..., posted: _Optional[str] = ..., debits_posted: _Optional[str] = ..., credits_posted: _Optional[str] = ...) -> None: ...

class GetDailyBalancesResponse(_message.Message):
    __slots__ = ("ledger", "days", "next_page_token", "position")
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    DAYS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    ledger: str
    days: _containers.RepeatedCompositeFieldContainer[DailyBalance]
    next_page_token: str
    position: _ledger_pb2.ReadPosition
    def __init__(self, ledger: _Optional[str] = ..., days: _Optional[_Iterable[_Union[DailyBalance, _Mapping]]] = ..., next_page_token: _Optional[str] = ..., position: _Optional[_Union[_ledger_pb2.ReadPosition, _Mapping]] = ...) -> None: ...

class GetReportRequest(_message.Message):
    __slots__ = ("ledger", "kind", "to", "by", "depth", "prefix", "consistency", "fiscal_year_start", "time_zone", "conversion", "accept")
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    FROM_FIELD_NUMBER: _ClassVar[int]
    TO_FIELD_NUMBER: _ClassVar[int]
    BY_FIELD_NUMBER: _ClassVar[int]
    DEPTH_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    FISCAL_YEAR_START_FIELD_NUMBER: _ClassVar[int]
    TIME_ZONE_FIELD_NUMBER: _ClassVar[int]
    CONVERSION_FIELD_NUMBER: _ClassVar[int]
    ACCEPT_FIELD_NUMBER: _ClassVar[int]
    ledger: str
    kind: ReportKind
    to: int
    by: _ledger_pb2.TimeBasis
    depth: int
    prefix: str
    consistency: _ledger_pb2.Consistency
    fiscal_year_start: str
    time_zone: str
    conversion: Conversion
    accept: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, ledger: _Optional[str] = ..., kind: _Optional[_Union[ReportKind, str]] = ..., to: _Optional[int] = ..., by: _Optional[_Union[_ledger_pb2.TimeBasis, str]] = ..., depth: _Optional[int] = ..., prefix: _Optional[str] = ..., consistency: _Optional[_Union[_ledger_pb2.Consistency, _Mapping]] = ..., fiscal_year_start: _Optional[str] = ..., time_zone: _Optional[str] = ..., conversion: _Optional[_Union[Conversion, _Mapping]] = ..., accept: _Optional[_Iterable[str]] = ..., **kwargs) -> None: ...

class Conversion(_message.Message):
    __slots__ = ("base", "rates", "ledgers")
    BASE_FIELD_NUMBER: _ClassVar[int]
    RATES_FIELD_NUMBER: _ClassVar[int]
    LEDGERS_FIELD_NUMBER: _ClassVar[int]
    base: str
    rates: _containers.RepeatedCompositeFieldContainer[ExchangeRate]
    ledgers: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, base: _Optional[str] = ..., rates: _Optional[_Iterable[_Union[ExchangeRate, _Mapping]]] = ..., ledgers: _Optional[_Iterable[str]] = ...) -> None: ...

class ExchangeRate(_message.Message):
    __slots__ = ("ledger", "rate")
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    RATE_FIELD_NUMBER: _ClassVar[int]
    ledger: str
    rate: str
    def __init__(self, ledger: _Optional[str] = ..., rate: _Optional[str] = ...) -> None: ...

class ReportRow(_message.Message):
    __slots__ = ("name", "type", "accounts", "opening", "debits", "credits", "closing", "amount")
    NAME_FIELD_NUMBER: _ClassVar[int]
    TYPE_FIELD_NUMBER: _ClassVar[int]
    ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    OPENING_FIELD_NUMBER: _ClassVar[int]
    DEBITS_FIELD_NUMBER: _ClassVar[int]
    CREDITS_FIELD_NUMBER: _ClassVar[int]
    CLOSING_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    name: str
    type: _record_pb2.AccountType
    accounts: int
    opening: str
    debits: str
    credits: str
    closing: str
    amount: str
    def __init__(self, name: _Optional[str] = ..., type: _Optional[_Union[_record_pb2.AccountType, str]] = ..., accounts: _Optional[int] = ..., opening: _Optional[str] = ..., debits: _Optional[str] = ..., credits: _Optional[str] = ..., closing: _Optional[str] = ..., amount: _Optional[str] = ...) -> None: ...

class GetReportResponse(_message.Message):
    __slots__ = ("rows", "types", "total", "net_income", "closed", "position", "uncovered", "earnings", "conversion")
    ROWS_FIELD_NUMBER: _ClassVar[int]
    TYPES_FIELD_NUMBER: _ClassVar[int]
    TOTAL_FIELD_NUMBER: _ClassVar[int]
    NET_INCOME_FIELD_NUMBER: _ClassVar[int]
    CLOSED_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    UNCOVERED_FIELD_NUMBER: _ClassVar[int]
    EARNINGS_FIELD_NUMBER: _ClassVar[int]
    CONVERSION_FIELD_NUMBER: _ClassVar[int]
    rows: _containers.RepeatedCompositeFieldContainer[ReportRow]
    types: _containers.RepeatedCompositeFieldContainer[ReportRow]
    total: ReportRow
    net_income: str
    closed: bool
    position: _ledger_pb2.ReadPosition
    uncovered: UncoveredAccounts
    earnings: Earnings
    conversion: Conversion
    def __init__(self, rows: _Optional[_Iterable[_Union[ReportRow, _Mapping]]] = ..., types: _Optional[_Iterable[_Union[ReportRow, _Mapping]]] = ..., total: _Optional[_Union[ReportRow, _Mapping]] = ..., net_income: _Optional[str] = ..., closed: _Optional[bool] = ..., position: _Optional[_Union[_ledger_pb2.ReadPosition, _Mapping]] = ..., uncovered: _Optional[_Union[UncoveredAccounts, _Mapping]] = ..., earnings: _Optional[_Union[Earnings, _Mapping]] = ..., conversion: _Optional[_Union[Conversion, _Mapping]] = ...) -> None: ...

class UncoveredAccounts(_message.Message):
    __slots__ = ("accounts", "names")
    ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    NAMES_FIELD_NUMBER: _ClassVar[int]
    accounts: int
    names: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, accounts: _Optional[int] = ..., names: _Optional[_Iterable[str]] = ...) -> None: ...

class Earnings(_message.Message):
    __slots__ = ("year_start", "retained", "current_year")
    YEAR_START_FIELD_NUMBER: _ClassVar[int]
    RETAINED_FIELD_NUMBER: _ClassVar[int]
    CURRENT_YEAR_FIELD_NUMBER: _ClassVar[int]
    year_start: int
    retained: str
    current_year: str
    def __init__(self, year_start: _Optional[int] = ..., retained: _Optional[str] = ..., current_year: _Optional[str] = ...) -> None: ...

class ClosePeriodRequest(_message.Message):
    __slots__ = ("ledger", "before", "dry_run_before", "accept")
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    BEFORE_FIELD_NUMBER: _ClassVar[int]
    DRY_RUN_BEFORE_FIELD_NUMBER: _ClassVar[int]
    ACCEPT_FIELD_NUMBER: _ClassVar[int]
    ledger: str
    before: int
    dry_run_before: int
    accept: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, ledger: _Optional[str] = ..., before: _Optional[int] = ..., dry_run_before: _Optional[int] = ..., accept: _Optional[_Iterable[str]] = ...) -> None: ...

class ClosePreview(_message.Message):
    __slots__ = ("already_closed", "accounts", "uncovered_accounts", "totals", "unswept_grants", "closing_entries", "divided_day")
    ALREADY_CLOSED_FIELD_NUMBER: _ClassVar[int]
    ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    UNCOVERED_ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    TOTALS_FIELD_NUMBER: _ClassVar[int]
    UNSWEPT_GRANTS_FIELD_NUMBER: _ClassVar[int]
    CLOSING_ENTRIES_FIELD_NUMBER: _ClassVar[int]
    DIVIDED_DAY_FIELD_NUMBER: _ClassVar[int]
    already_closed: bool
    accounts: int
    uncovered_accounts: int
    totals: _containers.RepeatedCompositeFieldContainer[TypeTotal]
    unswept_grants: int
    closing_entries: int
    divided_day: int
    def __init__(self, already_closed: _Optional[bool] = ..., accounts: _Optional[int] = ..., uncovered_accounts: _Optional[int] = ..., totals: _Optional[_Iterable[_Union[TypeTotal, _Mapping]]] = ..., unswept_grants: _Optional[int] = ..., closing_entries: _Optional[int] = ..., divided_day: _Optional[int] = ...) -> None: ...

class SignedSeal(_message.Message):
    __slots__ = ("cluster_id", "node_id", "ledger", "scale", "before", "accounts", "root", "totals_hash", "signature")
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    NODE_ID_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    SCALE_FIELD_NUMBER: _ClassVar[int]
    BEFORE_FIELD_NUMBER: _ClassVar[int]
    ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    ROOT_FIELD_NUMBER: _ClassVar[int]
    TOTALS_HASH_FIELD_NUMBER: _ClassVar[int]
    SIGNATURE_FIELD_NUMBER: _ClassVar[int]
    cluster_id: str
    node_id: str
    ledger: str
    scale: int
    before: int
    accounts: int
    root: bytes
    totals_hash: bytes
    signature: bytes
    def __init__(self, cluster_id: _Optional[str] = ..., node_id: _Optional[str] = ..., ledger: _Optional[str] = ..., scale: _Optional[int] = ..., before: _Optional[int] = ..., accounts: _Optional[int] = ..., root: _Optional[bytes] = ..., totals_hash: _Optional[bytes] = ..., signature: _Optional[bytes] = ...) -> None: ...

class TypeTotal(_message.Message):
    __slots__ = ("type", "closing")
    TYPE_FIELD_NUMBER: _ClassVar[int]
    CLOSING_FIELD_NUMBER: _ClassVar[int]
    type: _record_pb2.AccountType
    closing: str
    def __init__(self, type: _Optional[_Union[_record_pb2.AccountType, str]] = ..., closing: _Optional[str] = ...) -> None: ...

class ClosedPeriodInfo(_message.Message):
    __slots__ = ("before", "closed_at", "seal", "totals", "totals_salt")
    BEFORE_FIELD_NUMBER: _ClassVar[int]
    CLOSED_AT_FIELD_NUMBER: _ClassVar[int]
    SEAL_FIELD_NUMBER: _ClassVar[int]
    TOTALS_FIELD_NUMBER: _ClassVar[int]
    TOTALS_SALT_FIELD_NUMBER: _ClassVar[int]
    before: int
    closed_at: int
    seal: SignedSeal
    totals: _containers.RepeatedCompositeFieldContainer[TypeTotal]
    totals_salt: bytes
    def __init__(self, before: _Optional[int] = ..., closed_at: _Optional[int] = ..., seal: _Optional[_Union[SignedSeal, _Mapping]] = ..., totals: _Optional[_Iterable[_Union[TypeTotal, _Mapping]]] = ..., totals_salt: _Optional[bytes] = ...) -> None: ...

class ClosePeriodResponse(_message.Message):
    __slots__ = ("period", "replayed", "position", "preview")
    PERIOD_FIELD_NUMBER: _ClassVar[int]
    REPLAYED_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    PREVIEW_FIELD_NUMBER: _ClassVar[int]
    period: ClosedPeriodInfo
    replayed: bool
    position: _ledger_pb2.ReadPosition
    preview: ClosePreview
    def __init__(self, period: _Optional[_Union[ClosedPeriodInfo, _Mapping]] = ..., replayed: _Optional[bool] = ..., position: _Optional[_Union[_ledger_pb2.ReadPosition, _Mapping]] = ..., preview: _Optional[_Union[ClosePreview, _Mapping]] = ...) -> None: ...

class ListClosedPeriodsRequest(_message.Message):
    __slots__ = ("ledger", "consistency")
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    ledger: str
    consistency: _ledger_pb2.Consistency
    def __init__(self, ledger: _Optional[str] = ..., consistency: _Optional[_Union[_ledger_pb2.Consistency, _Mapping]] = ...) -> None: ...

class ListClosedPeriodsResponse(_message.Message):
    __slots__ = ("periods", "position")
    PERIODS_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    periods: _containers.RepeatedCompositeFieldContainer[ClosedPeriodInfo]
    position: _ledger_pb2.ReadPosition
    def __init__(self, periods: _Optional[_Iterable[_Union[ClosedPeriodInfo, _Mapping]]] = ..., position: _Optional[_Union[_ledger_pb2.ReadPosition, _Mapping]] = ...) -> None: ...

class GetBalanceProofRequest(_message.Message):
    __slots__ = ("account", "before")
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    BEFORE_FIELD_NUMBER: _ClassVar[int]
    account: str
    before: int
    def __init__(self, account: _Optional[str] = ..., before: _Optional[int] = ...) -> None: ...

class GetBalanceProofResponse(_message.Message):
    __slots__ = ("account", "balance", "salt", "index", "path", "seal")
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    BALANCE_FIELD_NUMBER: _ClassVar[int]
    SALT_FIELD_NUMBER: _ClassVar[int]
    INDEX_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    SEAL_FIELD_NUMBER: _ClassVar[int]
    account: str
    balance: str
    salt: bytes
    index: int
    path: _containers.RepeatedScalarFieldContainer[bytes]
    seal: SignedSeal
    def __init__(self, account: _Optional[str] = ..., balance: _Optional[str] = ..., salt: _Optional[bytes] = ..., index: _Optional[int] = ..., path: _Optional[_Iterable[bytes]] = ..., seal: _Optional[_Union[SignedSeal, _Mapping]] = ...) -> None: ...

class ReconcileRequest(_message.Message):
    __slots__ = ("account", "file", "days", "money_in", "apply", "book", "profile", "options", "format", "sheet", "derive_ids", "confirm", "match", "unmatch", "book_lines")
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    FILE_FIELD_NUMBER: _ClassVar[int]
    DAYS_FIELD_NUMBER: _ClassVar[int]
    MONEY_IN_FIELD_NUMBER: _ClassVar[int]
    APPLY_FIELD_NUMBER: _ClassVar[int]
    BOOK_FIELD_NUMBER: _ClassVar[int]
    PROFILE_FIELD_NUMBER: _ClassVar[int]
    OPTIONS_FIELD_NUMBER: _ClassVar[int]
    FORMAT_FIELD_NUMBER: _ClassVar[int]
    SHEET_FIELD_NUMBER: _ClassVar[int]
    DERIVE_IDS_FIELD_NUMBER: _ClassVar[int]
    CONFIRM_FIELD_NUMBER: _ClassVar[int]
    MATCH_FIELD_NUMBER: _ClassVar[int]
    UNMATCH_FIELD_NUMBER: _ClassVar[int]
    BOOK_LINES_FIELD_NUMBER: _ClassVar[int]
    account: str
    file: bytes
    days: int
    money_in: _ledger_pb2.Side
    apply: bool
    book: str
    profile: str
    options: str
    format: str
    sheet: str
    derive_ids: str
    confirm: _containers.RepeatedScalarFieldContainer[str]
    match: _containers.RepeatedCompositeFieldContainer[ManualMatch]
    unmatch: _containers.RepeatedScalarFieldContainer[str]
    book_lines: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, account: _Optional[str] = ..., file: _Optional[bytes] = ..., days: _Optional[int] = ..., money_in: _Optional[_Union[_ledger_pb2.Side, str]] = ..., apply: _Optional[bool] = ..., book: _Optional[str] = ..., profile: _Optional[str] = ..., options: _Optional[str] = ..., format: _Optional[str] = ..., sheet: _Optional[str] = ..., derive_ids: _Optional[str] = ..., confirm: _Optional[_Iterable[str]] = ..., match: _Optional[_Iterable[_Union[ManualMatch, _Mapping]]] = ..., unmatch: _Optional[_Iterable[str]] = ..., book_lines: _Optional[_Iterable[str]] = ...) -> None: ...

class ManualMatch(_message.Message):
    __slots__ = ("line", "transfer")
    LINE_FIELD_NUMBER: _ClassVar[int]
    TRANSFER_FIELD_NUMBER: _ClassVar[int]
    line: str
    transfer: str
    def __init__(self, line: _Optional[str] = ..., transfer: _Optional[str] = ...) -> None: ...

class ReconcileResponse(_message.Message):
    __slots__ = ("summary", "matched", "only_at_bank", "only_in_ledger", "refused", "position")
    SUMMARY_FIELD_NUMBER: _ClassVar[int]
    MATCHED_FIELD_NUMBER: _ClassVar[int]
    ONLY_AT_BANK_FIELD_NUMBER: _ClassVar[int]
    ONLY_IN_LEDGER_FIELD_NUMBER: _ClassVar[int]
    REFUSED_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    summary: ReconciliationSummary
    matched: _containers.RepeatedCompositeFieldContainer[MatchedLine]
    only_at_bank: _containers.RepeatedCompositeFieldContainer[UnmatchedLine]
    only_in_ledger: _containers.RepeatedCompositeFieldContainer[UnmatchedTransfer]
    refused: _containers.RepeatedCompositeFieldContainer[RefusedLine]
    position: _ledger_pb2.ReadPosition
    def __init__(self, summary: _Optional[_Union[ReconciliationSummary, _Mapping]] = ..., matched: _Optional[_Iterable[_Union[MatchedLine, _Mapping]]] = ..., only_at_bank: _Optional[_Iterable[_Union[UnmatchedLine, _Mapping]]] = ..., only_in_ledger: _Optional[_Iterable[_Union[UnmatchedTransfer, _Mapping]]] = ..., refused: _Optional[_Iterable[_Union[RefusedLine, _Mapping]]] = ..., position: _Optional[_Union[_ledger_pb2.ReadPosition, _Mapping]] = ...) -> None: ...

class ReconciliationSummary(_message.Message):
    __slots__ = ("account", "ledger", "money_in", "balances", "applied", "report")
    ACCOUNT_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    MONEY_IN_FIELD_NUMBER: _ClassVar[int]
    BALANCES_FIELD_NUMBER: _ClassVar[int]
    APPLIED_FIELD_NUMBER: _ClassVar[int]
    REPORT_FIELD_NUMBER: _ClassVar[int]
    account: str
    ledger: str
    money_in: _ledger_pb2.Side
    balances: ReconciledBalances
    applied: AppliedCounts
    report: ReconciliationReport
    def __init__(self, account: _Optional[str] = ..., ledger: _Optional[str] = ..., money_in: _Optional[_Union[_ledger_pb2.Side, str]] = ..., balances: _Optional[_Union[ReconciledBalances, _Mapping]] = ..., applied: _Optional[_Union[AppliedCounts, _Mapping]] = ..., report: _Optional[_Union[ReconciliationReport, _Mapping]] = ...) -> None: ...

class ReconciliationReport(_message.Message):
    __slots__ = ("first_day", "last_day", "deposits_in_transit", "payments_in_transit", "adjusted_bank", "adjusted_ledger", "earlier_unmatched", "is_earlier_partial")
    FIRST_DAY_FIELD_NUMBER: _ClassVar[int]
    LAST_DAY_FIELD_NUMBER: _ClassVar[int]
    DEPOSITS_IN_TRANSIT_FIELD_NUMBER: _ClassVar[int]
    PAYMENTS_IN_TRANSIT_FIELD_NUMBER: _ClassVar[int]
    ADJUSTED_BANK_FIELD_NUMBER: _ClassVar[int]
    ADJUSTED_LEDGER_FIELD_NUMBER: _ClassVar[int]
    EARLIER_UNMATCHED_FIELD_NUMBER: _ClassVar[int]
    IS_EARLIER_PARTIAL_FIELD_NUMBER: _ClassVar[int]
    first_day: str
    last_day: str
    deposits_in_transit: str
    payments_in_transit: str
    adjusted_bank: str
    adjusted_ledger: str
    earlier_unmatched: int
    is_earlier_partial: bool
    def __init__(self, first_day: _Optional[str] = ..., last_day: _Optional[str] = ..., deposits_in_transit: _Optional[str] = ..., payments_in_transit: _Optional[str] = ..., adjusted_bank: _Optional[str] = ..., adjusted_ledger: _Optional[str] = ..., earlier_unmatched: _Optional[int] = ..., is_earlier_partial: _Optional[bool] = ...) -> None: ...

class ReconciledBalances(_message.Message):
    __slots__ = ("bank", "ledger", "difference", "only_at_bank", "only_in_ledger", "dated_later", "unexplained")
    BANK_FIELD_NUMBER: _ClassVar[int]
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    DIFFERENCE_FIELD_NUMBER: _ClassVar[int]
    ONLY_AT_BANK_FIELD_NUMBER: _ClassVar[int]
    ONLY_IN_LEDGER_FIELD_NUMBER: _ClassVar[int]
    DATED_LATER_FIELD_NUMBER: _ClassVar[int]
    UNEXPLAINED_FIELD_NUMBER: _ClassVar[int]
    bank: str
    ledger: str
    difference: str
    only_at_bank: str
    only_in_ledger: str
    dated_later: str
    unexplained: str
    def __init__(self, bank: _Optional[str] = ..., ledger: _Optional[str] = ..., difference: _Optional[str] = ..., only_at_bank: _Optional[str] = ..., only_in_ledger: _Optional[str] = ..., dated_later: _Optional[str] = ..., unexplained: _Optional[str] = ...) -> None: ...

class AppliedCounts(_message.Message):
    __slots__ = ("labelled", "booked")
    LABELLED_FIELD_NUMBER: _ClassVar[int]
    BOOKED_FIELD_NUMBER: _ClassVar[int]
    labelled: int
    booked: int
    def __init__(self, labelled: _Optional[int] = ..., booked: _Optional[int] = ...) -> None: ...

class MatchedLine(_message.Message):
    __slots__ = ("line", "date", "amount", "text", "transfer", "by", "key")
    LINE_FIELD_NUMBER: _ClassVar[int]
    DATE_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    TEXT_FIELD_NUMBER: _ClassVar[int]
    TRANSFER_FIELD_NUMBER: _ClassVar[int]
    BY_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    line: int
    date: str
    amount: str
    text: str
    transfer: str
    by: str
    key: str
    def __init__(self, line: _Optional[int] = ..., date: _Optional[str] = ..., amount: _Optional[str] = ..., text: _Optional[str] = ..., transfer: _Optional[str] = ..., by: _Optional[str] = ..., key: _Optional[str] = ...) -> None: ...

class UnmatchedLine(_message.Message):
    __slots__ = ("line", "date", "amount", "text", "doubt", "candidates", "key")
    LINE_FIELD_NUMBER: _ClassVar[int]
    DATE_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    TEXT_FIELD_NUMBER: _ClassVar[int]
    DOUBT_FIELD_NUMBER: _ClassVar[int]
    CANDIDATES_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    line: int
    date: str
    amount: str
    text: str
    doubt: str
    candidates: _containers.RepeatedScalarFieldContainer[str]
    key: str
    def __init__(self, line: _Optional[int] = ..., date: _Optional[str] = ..., amount: _Optional[str] = ..., text: _Optional[str] = ..., doubt: _Optional[str] = ..., candidates: _Optional[_Iterable[str]] = ..., key: _Optional[str] = ...) -> None: ...

class UnmatchedTransfer(_message.Message):
    __slots__ = ("transfer", "date", "amount")
    TRANSFER_FIELD_NUMBER: _ClassVar[int]
    DATE_FIELD_NUMBER: _ClassVar[int]
    AMOUNT_FIELD_NUMBER: _ClassVar[int]
    transfer: str
    date: str
    amount: str
    def __init__(self, transfer: _Optional[str] = ..., date: _Optional[str] = ..., amount: _Optional[str] = ...) -> None: ...

class RefusedLine(_message.Message):
    __slots__ = ("line", "result", "message")
    LINE_FIELD_NUMBER: _ClassVar[int]
    RESULT_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    line: int
    result: str
    message: str
    def __init__(self, line: _Optional[int] = ..., result: _Optional[str] = ..., message: _Optional[str] = ...) -> None: ...

class ExportJournalRequest(_message.Message):
    __slots__ = ("ledger", "format", "to", "consistency", "time_zone", "fiscal_year_start")
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    FORMAT_FIELD_NUMBER: _ClassVar[int]
    FROM_FIELD_NUMBER: _ClassVar[int]
    TO_FIELD_NUMBER: _ClassVar[int]
    CONSISTENCY_FIELD_NUMBER: _ClassVar[int]
    TIME_ZONE_FIELD_NUMBER: _ClassVar[int]
    FISCAL_YEAR_START_FIELD_NUMBER: _ClassVar[int]
    ledger: str
    format: str
    to: int
    consistency: _ledger_pb2.Consistency
    time_zone: str
    fiscal_year_start: str
    def __init__(self, ledger: _Optional[str] = ..., format: _Optional[str] = ..., to: _Optional[int] = ..., consistency: _Optional[_Union[_ledger_pb2.Consistency, _Mapping]] = ..., time_zone: _Optional[str] = ..., fiscal_year_start: _Optional[str] = ..., **kwargs) -> None: ...

class JournalChunk(_message.Message):
    __slots__ = ("data", "time_zone", "fiscal_year_start")
    DATA_FIELD_NUMBER: _ClassVar[int]
    TIME_ZONE_FIELD_NUMBER: _ClassVar[int]
    FISCAL_YEAR_START_FIELD_NUMBER: _ClassVar[int]
    data: bytes
    time_zone: str
    fiscal_year_start: str
    def __init__(self, data: _Optional[bytes] = ..., time_zone: _Optional[str] = ..., fiscal_year_start: _Optional[str] = ...) -> None: ...

class ExportTrialBalanceRequest(_message.Message):
    __slots__ = ("report", "details")
    REPORT_FIELD_NUMBER: _ClassVar[int]
    DETAILS_FIELD_NUMBER: _ClassVar[int]
    report: GetReportRequest
    details: bool
    def __init__(self, report: _Optional[_Union[GetReportRequest, _Mapping]] = ..., details: _Optional[bool] = ...) -> None: ...

class CsvChunk(_message.Message):
    __slots__ = ("data",)
    DATA_FIELD_NUMBER: _ClassVar[int]
    data: bytes
    def __init__(self, data: _Optional[bytes] = ...) -> None: ...

class ImportTurnRequest(_message.Message):
    __slots__ = ("step", "id", "accounts", "journal")
    STEP_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    ACCOUNTS_FIELD_NUMBER: _ClassVar[int]
    JOURNAL_FIELD_NUMBER: _ClassVar[int]
    step: str
    id: str
    accounts: _containers.RepeatedScalarFieldContainer[str]
    journal: bool
    def __init__(self, step: _Optional[str] = ..., id: _Optional[str] = ..., accounts: _Optional[_Iterable[str]] = ..., journal: _Optional[bool] = ...) -> None: ...

class ImportTurnResponse(_message.Message):
    __slots__ = ("granted", "lease_ms", "key")
    GRANTED_FIELD_NUMBER: _ClassVar[int]
    LEASE_MS_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    granted: bool
    lease_ms: int
    key: str
    def __init__(self, granted: _Optional[bool] = ..., lease_ms: _Optional[int] = ..., key: _Optional[str] = ...) -> None: ...
