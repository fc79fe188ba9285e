// Generated from proto/ledger/v1 by `npm run generate`. Do not edit.
//
// `X` is a received message, in which every field has a value, except that an absent `optional` field is undefined and
// an absent message is null. `X<Int64>` is such a complete message to send. `XOut` is a message to send in which any
// field may be omitted.
import type { MethodDefinition, ServiceDefinition } from '@grpc/grpc-js';
import type { MessageTypeDefinition } from '@grpc/proto-loader';

/** A 64-bit integer in a message to send. It is received as a decimal string. */
export type Int64 = string | number;

export const AccountType = {
  TYPE_UNSPECIFIED: 0,
  ASSET: 1,
  LIABILITY: 2,
  EQUITY: 3,
  INCOME: 4,
  EXPENSE: 5,
} as const;

export const ConsistencyLevel = {
  LINEARIZABLE: 0,
  AT_LEAST: 1,
  STALE: 2,
} as const;

export const HoldStatus = {
  PENDING: 0,
  POSTED: 1,
  VOIDED: 2,
  EXPIRED: 3,
} as const;

export const LimitChange = {
  KEEP: 0,
  NONE: 1,
  SET: 2,
  LEDGER_DEFAULT: 3,
} as const;

export const ReportKind = {
  TRIAL_BALANCE: 0,
  BALANCE_SHEET: 1,
  INCOME_STATEMENT: 2,
} as const;

export const ResultCode = {
  OK: 0,
  DEBIT_ACCOUNT_NOT_FOUND: 1,
  CREDIT_ACCOUNT_NOT_FOUND: 2,
  ACCOUNTS_MUST_HAVE_THE_SAME_LEDGER: 3,
  DEBIT_ACCOUNT_CLOSED: 4,
  CREDIT_ACCOUNT_CLOSED: 5,
  INSUFFICIENT_FUNDS: 6,
  EXCEEDS_MAX_BALANCE: 7,
  OVERFLOW: 8,
  EXISTS_WITH_DIFFERENT_DEBIT_ACCOUNT: 9,
  EXISTS_WITH_DIFFERENT_CREDIT_ACCOUNT: 10,
  EXISTS_WITH_DIFFERENT_AMOUNT: 11,
  EXISTS_WITH_DIFFERENT_CODE: 12,
  EXISTS_WITH_DIFFERENT_USER_DATA: 13,
  EXISTS_WITH_DIFFERENT_METADATA: 14,
  EXISTS_WITH_DIFFERENT_FLAGS: 15,
  LEDGER_NOT_FOUND: 16,
  EXISTS_WITH_DIFFERENT_LEDGER: 17,
  EXISTS_WITH_DIFFERENT_LIMITS: 18,
  EXISTS_WITH_DIFFERENT_SCALE: 19,
  EXISTS_WITH_DIFFERENT_OPTIONS: 20,
  MALFORMED_RECORD: 21,
  AMOUNT_PRECISION: 22,
  AMOUNT_MUST_NOT_BE_ZERO: 23,
  AMOUNT_TOO_LARGE: 24,
  ACCOUNTS_MUST_BE_DIFFERENT: 25,
  PENDING_TRANSFER_NOT_FOUND: 26,
  PENDING_TRANSFER_NOT_PENDING: 27,
  PENDING_TRANSFER_HAS_DIFFERENT_ACCOUNTS: 28,
  PENDING_TRANSFER_AMOUNT_EXCEEDED: 29,
  PENDING_TRANSFER_ALREADY_POSTED: 30,
  PENDING_TRANSFER_ALREADY_VOIDED: 31,
  PENDING_TRANSFER_EXPIRED: 32,
  LINKED_TRANSFER_FAILED: 33,
  LIMIT_VIOLATED: 34,
  ID_EXPIRED: 35,
  ACCOUNT_NOT_FOUND: 36,
  REVERSED_TRANSFER_NOT_FOUND: 37,
  REVERSED_TRANSFER_NOT_POSTED: 38,
  REVERSED_TRANSFER_HAS_DIFFERENT_ACCOUNTS: 39,
  REVERSED_TRANSFER_AMOUNT_EXCEEDED: 40,
  EXISTS: 41,
  EXISTS_WITH_DIFFERENT_PENDING_ID: 42,
  EXISTS_WITH_DIFFERENT_REVERSES: 43,
  EXISTS_WITH_DIFFERENT_TIMEOUT: 44,
  EXISTS_WITH_DIFFERENT_EFFECTIVE_TIME: 45,
  EXISTS_WITH_DIFFERENT_IMPORTED_TIME: 46,
  EXISTS_WITH_DIFFERENT_TRANSFERS: 47,
  ID_MUST_CARRY_TIME: 48,
  IMPORTED_TIME_IN_FUTURE: 49,
  TRANSFER_UNDER_WAY: 50,
  PARTITION_UNAVAILABLE: 51,
  EXISTS_WITH_DIFFERENT_LABELS: 52,
  LABELS_TOO_LARGE: 53,
  CONDITION_FAILED: 54,
  SOURCE_UNLIMITED: 55,
  SEND_AMOUNTS_MISMATCH: 56,
  RECORD_UNUSED: 57,
  ACCOUNT_NOT_IN_CHART: 70,
  PERIOD_CLOSED: 71,
  CLOSE_TIME_IN_FUTURE: 72,
  TOO_MANY_CLOSED_PERIODS: 73,
  DEBIT_ACCOUNT_FROZEN: 80,
  CREDIT_ACCOUNT_FROZEN: 81,
  SPENDING_LIMIT_EXCEEDED: 82,
  AMOUNT_NOT_DIVISIBLE: 83,
  SETTING_LOCKED: 84,
  EXISTS_WITH_DIFFERENT_CHANGE: 85,
  GRANT_INVALID: 86,
  TOO_MANY_GRANTS: 87,
  EXISTS_WITH_DIFFERENT_GRANT: 88,
  GRANTS_CHANGED: 89,
  SOURCE_MAY_OVERDRAW: 90,
  GRANT_OVERDRAWN: 91,
  EXISTS_WITH_DIFFERENT_KIND: 92,
  TOO_MANY_TRANSFERS: 95,
  SPENDING_LIMIT_DROPPED: 100,
} as const;

export const Rounding = {
  REJECT: 0,
  HALF_UP: 1,
} as const;

export const Side = {
  ANY: 0,
  DEBIT: 1,
  CREDIT: 2,
} as const;

export const TimeBasis = {
  BY_POSTING: 0,
  BY_EFFECT: 1,
} as const;

export const TransferKind = {
  PLAIN: 0,
  PENDING: 1,
  POST: 2,
  VOID: 3,
  EXPIRY: 4,
  ADJUST: 5,
} as const;

export interface Account<N = string> {
  name: string;
  handle: N;
  ledger: string;
  min_balance?: string;
  max_balance?: string;
  closed: boolean;
  user_data: N;
  metadata: Buffer;
  opened_at: N;
  imported_time: N;
  labels: Label[];
  frozen?: string;
  spending_limits: SpendingLimits<N> | null;
  freeze_locked?: boolean;
  limits_locked?: boolean;
  grant?: GrantTerms<N> | null;
  grant_expired?: boolean;
}

export interface AccountOut {
  name?: string;
  handle?: Int64;
  ledger?: string;
  min_balance?: string;
  max_balance?: string;
  closed?: boolean;
  user_data?: Int64;
  metadata?: Buffer;
  opened_at?: Int64;
  imported_time?: Int64;
  labels?: LabelOut[];
  frozen?: string;
  spending_limits?: SpendingLimitsOut | null;
  freeze_locked?: boolean;
  limits_locked?: boolean;
  grant?: GrantTermsOut | null;
  grant_expired?: boolean;
}

export interface AccountSpec<N = string> {
  name: string;
  ledger: string;
  min_balance?: string;
  no_min_balance: boolean;
  max_balance?: string;
  user_data: N;
  metadata: Buffer;
  imported_time: N;
  labels: Label[];
  spending_limits: SpendingLimits<N> | null;
  grant?: GrantTerms<N> | null;
  replace_limits: boolean;
}

export interface AccountSpecOut {
  name?: string;
  ledger?: string;
  min_balance?: string;
  no_min_balance?: boolean;
  max_balance?: string;
  user_data?: Int64;
  metadata?: Buffer;
  imported_time?: Int64;
  labels?: LabelOut[];
  spending_limits?: SpendingLimitsOut | null;
  grant?: GrantTermsOut | null;
  replace_limits?: boolean;
}

export interface AccountUpdate<N = string> {
  account: string;
  handle: N;
  min_change: number;
  min_balance: string;
  max_change: number;
  max_balance: string;
  closed?: boolean;
  labels: Label[];
  delete_labels: string[];
  frozen?: string;
  spending_limits: SpendingLimits<N> | null;
  locked?: boolean;
  unfreeze?: string;
  replace_limits: boolean;
}

export interface AccountUpdateOut {
  account?: string;
  handle?: Int64;
  min_change?: number;
  min_balance?: string;
  max_change?: number;
  max_balance?: string;
  closed?: boolean;
  labels?: LabelOut[];
  delete_labels?: string[];
  frozen?: string;
  spending_limits?: SpendingLimitsOut | null;
  locked?: boolean;
  unfreeze?: string;
  replace_limits?: boolean;
}

export interface AppliedCounts {
  labelled: number;
  booked: number;
}

export interface AppliedCountsOut {
  labelled?: number;
  booked?: number;
}

export interface ApplyRound<N = string> {
  number: N;
  time: N;
  effects: RoundEffect[];
  moved_ids: MovedId[];
  positions: number[];
}

export interface ApplyRoundOut {
  number?: Int64;
  time?: Int64;
  effects?: RoundEffectOut[];
  moved_ids?: MovedIdOut[];
  positions?: number[];
}

export interface Balance<N = string> {
  account: string;
  ledger: string;
  debits_posted: string;
  credits_posted: string;
  debits_pending: string;
  credits_pending: string;
  posted: string;
  available?: string;
  version: N;
  handle: N;
  spendable?: string;
}

export interface BalanceOut {
  account?: string;
  ledger?: string;
  debits_posted?: string;
  credits_posted?: string;
  debits_pending?: string;
  credits_pending?: string;
  posted?: string;
  available?: string;
  version?: Int64;
  handle?: Int64;
  spendable?: string;
}

export interface BalanceFilter {
  min_posted?: string;
  max_posted?: string;
  min_available?: string;
  max_available?: string;
  order?: string;
  grants: boolean;
}

export interface BalanceFilterOut {
  min_posted?: string;
  max_posted?: string;
  min_available?: string;
  max_available?: string;
  order?: string;
  grants?: boolean;
}

export interface BatchCallsRequest {
  calls: BatchedCall[];
}

export interface BatchCallsRequestOut {
  calls?: BatchedCallOut[];
}

export interface BatchCallsResponse {
  results: BatchedResult[];
  leader: string;
  closing_status: Buffer;
}

export interface BatchCallsResponseOut {
  results?: BatchedResultOut[];
  leader?: string;
  closing_status?: Buffer;
}

export interface BatchError {
  code: number;
  reason: string;
  message: string;
  retry_after_ms: number;
}

export interface BatchErrorOut {
  code?: number;
  reason?: string;
  message?: string;
  retry_after_ms?: number;
}

export interface BatchedCall {
  id: number;
  method: string;
  request: Buffer;
  timeout_ms: number;
  traceparent: string;
}

export interface BatchedCallOut {
  id?: number;
  method?: string;
  request?: Buffer;
  timeout_ms?: number;
  traceparent?: string;
}

export interface BatchedResult {
  id: number;
  response: Buffer;
  status: Buffer;
}

export interface BatchedResultOut {
  id?: number;
  response?: Buffer;
  status?: Buffer;
}

export interface ChangeGuard {
  key: Buffer;
  obeys_locks: boolean;
  keeps_limits: boolean;
}

export interface ChangeGuardOut {
  key?: Buffer;
  obeys_locks?: boolean;
  keeps_limits?: boolean;
}

export interface ChartEntry<N = string> {
  pattern: string;
  type: number;
  auto_open: boolean;
  default_min_balance: Buffer;
  default_max_balance: Buffer;
  spending_limits: LoggedSpendingLimit<N>[];
  locked: boolean;
}

export interface ChartEntryOut {
  pattern?: string;
  type?: number;
  auto_open?: boolean;
  default_min_balance?: Buffer;
  default_max_balance?: Buffer;
  spending_limits?: LoggedSpendingLimitOut[];
  locked?: boolean;
}

export interface ChartEntrySpec<N = string> {
  pattern: string;
  type: number;
  auto_open?: boolean;
  min_balance?: string;
  max_balance?: string;
  spending_limits: SpendingLimit<N>[];
  locked?: boolean;
}

export interface ChartEntrySpecOut {
  pattern?: string;
  type?: number;
  auto_open?: boolean;
  min_balance?: string;
  max_balance?: string;
  spending_limits?: SpendingLimitOut[];
  locked?: boolean;
}

export interface ChartResponse<N = string> {
  strict: boolean;
  accounts: ChartEntrySpec<N>[];
  position: ReadPosition<N> | null;
}

export interface ChartResponseOut {
  strict?: boolean;
  accounts?: ChartEntrySpecOut[];
  position?: ReadPositionOut | null;
}

export interface CheckCrossing<N = string> {
  condition: Conditions | null;
  change_minor: Buffer;
  transaction: string;
  from: number;
  start: N;
  to: number;
}

export interface CheckCrossingOut {
  condition?: ConditionsOut | null;
  change_minor?: Buffer;
  transaction?: string;
  from?: number;
  start?: Int64;
  to?: number;
}

export interface ClaimId {
  id: Buffer;
  text_id: string;
  is_transaction: boolean;
  from: number;
  to: number;
  generation: number;
}

export interface ClaimIdOut {
  id?: Buffer;
  text_id?: string;
  is_transaction?: boolean;
  from?: number;
  to?: number;
  generation?: number;
}

export interface ClosePeriod<N = string> {
  ledger: string;
  before: N;
  salt: Buffer;
}

export interface ClosePeriodOut {
  ledger?: string;
  before?: Int64;
  salt?: Buffer;
}

export interface ClosePeriodRequest<N = string> {
  ledger: string;
  before: N;
  dry_run_before: N;
  accept: string[];
}

export interface ClosePeriodRequestOut {
  ledger?: string;
  before?: Int64;
  dry_run_before?: Int64;
  accept?: string[];
}

export interface ClosePeriodResponse<N = string> {
  period: ClosedPeriodInfo<N> | null;
  replayed: boolean;
  position: ReadPosition<N> | null;
  preview: ClosePreview<N> | null;
}

export interface ClosePeriodResponseOut {
  period?: ClosedPeriodInfoOut | null;
  replayed?: boolean;
  position?: ReadPositionOut | null;
  preview?: ClosePreviewOut | null;
}

export interface ClosePreview<N = string> {
  already_closed: boolean;
  accounts: N;
  uncovered_accounts: N;
  totals: TypeTotal[];
  unswept_grants?: N;
  closing_entries?: N;
  divided_day?: N;
}

export interface ClosePreviewOut {
  already_closed?: boolean;
  accounts?: Int64;
  uncovered_accounts?: Int64;
  totals?: TypeTotalOut[];
  unswept_grants?: Int64;
  closing_entries?: Int64;
  divided_day?: Int64;
}

export interface ClosedPeriodInfo<N = string> {
  before: N;
  closed_at: N;
  seal: SignedSeal<N> | null;
  totals: TypeTotal[];
  totals_salt: Buffer;
}

export interface ClosedPeriodInfoOut {
  before?: Int64;
  closed_at?: Int64;
  seal?: SignedSealOut | null;
  totals?: TypeTotalOut[];
  totals_salt?: Buffer;
}

export interface CommitPositions<N = string> {
  consumer: string;
  stream: string;
  positions: ConsumerPosition<N>[];
  guard: ChangeGuard | null;
}

export interface CommitPositionsOut {
  consumer?: string;
  stream?: string;
  positions?: ConsumerPositionOut[];
  guard?: ChangeGuardOut | null;
}

export interface CommitRound<N = string> {
  epoch: N;
  deliveries: RoundDelivery<N>[];
}

export interface CommitRoundOut {
  epoch?: Int64;
  deliveries?: RoundDeliveryOut[];
}

export interface Condition<N = string> {
  account: string;
  version?: N;
  available_gte?: string;
  posted_gte?: string;
  posted_lte?: string;
  posted_less_holds_gte?: string;
}

export interface ConditionOut {
  account?: string;
  version?: Int64;
  available_gte?: string;
  posted_gte?: string;
  posted_lte?: string;
  posted_less_holds_gte?: string;
}

export interface Conditions {
  conditions: LoggedCondition[];
}

export interface ConditionsOut {
  conditions?: LoggedConditionOut[];
}

export interface Consistency<N = string> {
  level: number;
  token: string;
  max_staleness_ms: N;
}

export interface ConsistencyOut {
  level?: number;
  token?: string;
  max_staleness_ms?: Int64;
}

export interface ConsumerFilter {
  events: boolean;
  event_types: string[];
  accounts: string[];
  ledgers: string[];
}

export interface ConsumerFilterOut {
  events?: boolean;
  event_types?: string[];
  accounts?: string[];
  ledgers?: string[];
}

export interface ConsumerPosition<N = string> {
  partition: number;
  epoch: number;
  next_offset: N;
}

export interface ConsumerPositionOut {
  partition?: number;
  epoch?: number;
  next_offset?: Int64;
}

export interface Conversion {
  base: string;
  rates: ExchangeRate[];
  ledgers: string[];
}

export interface ConversionOut {
  base?: string;
  rates?: ExchangeRateOut[];
  ledgers?: string[];
}

export interface CreateAccessKey {
  name: string;
  hash: Buffer;
  created_by: string;
  guard: ChangeGuard | null;
}

export interface CreateAccessKeyOut {
  name?: string;
  hash?: Buffer;
  created_by?: string;
  guard?: ChangeGuardOut | null;
}

export interface CreateLedger {
  code: string;
  scale: number;
  auto_open: boolean;
  rounding: number;
  default_min_balance: Buffer;
  default_max_balance: Buffer;
  time_zone: string;
}

export interface CreateLedgerOut {
  code?: string;
  scale?: number;
  auto_open?: boolean;
  rounding?: number;
  default_min_balance?: Buffer;
  default_max_balance?: Buffer;
  time_zone?: string;
}

export interface CreateLedgersRequest {
  ledgers: LedgerSpec[];
}

export interface CreateLedgersRequestOut {
  ledgers?: LedgerSpecOut[];
}

export interface CreateLedgersResponse<N = string> {
  results: ItemResult<N>[];
  position: ReadPosition<N> | null;
}

export interface CreateLedgersResponseOut {
  results?: ItemResultOut[];
  position?: ReadPositionOut | null;
}

export interface CreateStream<N = string> {
  name: string;
  partitions: number;
  retention_bytes: N;
  retention_ms: N;
  is_update: boolean;
  guard: ChangeGuard | null;
}

export interface CreateStreamOut {
  name?: string;
  partitions?: number;
  retention_bytes?: Int64;
  retention_ms?: Int64;
  is_update?: boolean;
  guard?: ChangeGuardOut | null;
}

export interface CreateTransfersRequest<N = string> {
  transfers: Transfer<N>[];
}

export interface CreateTransfersRequestOut {
  transfers?: TransferOut[];
}

export interface CreateTransfersResponse<N = string> {
  results: TransferResult<N>[];
  position: ReadPosition<N> | null;
  groups: GroupResult<N>[];
}

export interface CreateTransfersResponseOut {
  results?: TransferResultOut[];
  position?: ReadPositionOut | null;
  groups?: GroupResultOut[];
}

export interface CreateWebhook<N = string> {
  name: string;
  url: string;
  secret: Buffer;
  filter: Buffer;
  from: N;
  created_by: string;
  others: N[];
  guard: ChangeGuard | null;
}

export interface CreateWebhookOut {
  name?: string;
  url?: string;
  secret?: Buffer;
  filter?: Buffer;
  from?: Int64;
  created_by?: string;
  others?: Int64[];
  guard?: ChangeGuardOut | null;
}

export interface CsvChunk {
  data: Buffer;
}

export interface CsvChunkOut {
  data?: Buffer;
}

export interface DailyBalance {
  day: string;
  posted: string;
  debits_posted: string;
  credits_posted: string;
}

export interface DailyBalanceOut {
  day?: string;
  posted?: string;
  debits_posted?: string;
  credits_posted?: string;
}

export interface DecideCrossing<N = string> {
  start: N;
  result: number;
  finishes: boolean;
  counts_once: boolean;
  keeps_id_free: boolean;
  names_transaction: boolean;
  failed_condition: number;
}

export interface DecideCrossingOut {
  start?: Int64;
  result?: number;
  finishes?: boolean;
  counts_once?: boolean;
  keeps_id_free?: boolean;
  names_transaction?: boolean;
  failed_condition?: number;
}

export interface DeleteConsumer {
  consumer: string;
  stream: string;
  guard: ChangeGuard | null;
}

export interface DeleteConsumerOut {
  consumer?: string;
  stream?: string;
  guard?: ChangeGuardOut | null;
}

export interface DeleteStream {
  name: string;
  guard: ChangeGuard | null;
}

export interface DeleteStreamOut {
  name?: string;
  guard?: ChangeGuardOut | null;
}

export interface DeleteWebhook {
  name: string;
  guard: ChangeGuard | null;
}

export interface DeleteWebhookOut {
  name?: string;
  guard?: ChangeGuardOut | null;
}

export interface DryRunRequest<N = string> {
  accounts: AccountSpec<N>[];
  transfers: Transfer<N>[];
  consistency: Consistency<N> | null;
}

export interface DryRunRequestOut {
  accounts?: AccountSpecOut[];
  transfers?: TransferOut[];
  consistency?: ConsistencyOut | null;
}

export interface DryRunResponse<N = string> {
  accounts: OpenAccountResult<N>[];
  transfers: TransferResult<N>[];
  groups: GroupResult<N>[];
  balances: Balance<N>[];
  position: ReadPosition<N> | null;
  error: BatchError | null;
}

export interface DryRunResponseOut {
  accounts?: OpenAccountResultOut[];
  transfers?: TransferResultOut[];
  groups?: GroupResultOut[];
  balances?: BalanceOut[];
  position?: ReadPositionOut | null;
  error?: BatchErrorOut | null;
}

export interface Earnings<N = string> {
  year_start: N;
  retained: string;
  current_year: string;
}

export interface EarningsOut {
  year_start?: Int64;
  retained?: string;
  current_year?: string;
}

export interface Event<N = string> {
  id: string;
  type: string;
  time: N;
  cursor: string;
  transfer: EventTransfer<N> | null;
  transaction: EventTransaction<N> | null;
  account: EventAccount<N> | null;
  period: EventPeriod<N> | null;
  balances: EventBalance[];
}

export interface EventOut {
  id?: string;
  type?: string;
  time?: Int64;
  cursor?: string;
  transfer?: EventTransferOut | null;
  transaction?: EventTransactionOut | null;
  account?: EventAccountOut | null;
  period?: EventPeriodOut | null;
  balances?: EventBalanceOut[];
}

export interface EventAccount<N = string> {
  name: string;
  ledger: string;
  min_balance?: string;
  max_balance?: string;
  closed?: boolean;
  frozen?: string;
  spending_limits: SpendingLimits<N> | null;
  labels: Label[];
  label_change: EventLabelChange | null;
  user_data?: N;
  metadata?: Buffer;
  imported_time?: N;
  subject: string;
  freeze_locked?: boolean;
  limits_locked?: boolean;
  grant?: GrantTerms<N> | null;
}

export interface EventAccountOut {
  name?: string;
  ledger?: string;
  min_balance?: string;
  max_balance?: string;
  closed?: boolean;
  frozen?: string;
  spending_limits?: SpendingLimitsOut | null;
  labels?: LabelOut[];
  label_change?: EventLabelChangeOut | null;
  user_data?: Int64;
  metadata?: Buffer;
  imported_time?: Int64;
  subject?: string;
  freeze_locked?: boolean;
  limits_locked?: boolean;
  grant?: GrantTermsOut | null;
}

export interface EventBalance {
  account: string;
  ledger: string;
  posted: string;
  available?: string;
  spendable?: string;
}

export interface EventBalanceOut {
  account?: string;
  ledger?: string;
  posted?: string;
  available?: string;
  spendable?: string;
}

export interface EventLabelChange {
  set: Label[];
  deleted: string[];
}

export interface EventLabelChangeOut {
  set?: LabelOut[];
  deleted?: string[];
}

export interface EventList<N = string> {
  events: Event<N>[];
}

export interface EventListOut {
  events?: EventOut[];
}

export interface EventPeriod<N = string> {
  ledger: string;
  before: N;
  subject: string;
}

export interface EventPeriodOut {
  ledger?: string;
  before?: Int64;
  subject?: string;
}

export interface EventRequest {
  amount: string;
  ledger: string;
  debit_accounts: string[];
  credit_accounts: string[];
}

export interface EventRequestOut {
  amount?: string;
  ledger?: string;
  debit_accounts?: string[];
  credit_accounts?: string[];
}

export interface EventTransaction<N = string> {
  id: string;
  result: string;
  labels: Label[];
  label_change: EventLabelChange | null;
  transfers: EventTransfer<N>[];
  pending_id: string;
  reverses: string;
  requested: EventRequest | null;
  abridged: boolean;
}

export interface EventTransactionOut {
  id?: string;
  result?: string;
  labels?: LabelOut[];
  label_change?: EventLabelChangeOut | null;
  transfers?: EventTransferOut[];
  pending_id?: string;
  reverses?: string;
  requested?: EventRequestOut | null;
  abridged?: boolean;
}

export interface EventTransfer<N = string> {
  id: string;
  debit_account: string;
  credit_account: string;
  ledger: string;
  amount: string;
  amount_moved: string;
  amount_held: string;
  amount_released: string;
  kind: string;
  result: string;
  balancing: boolean;
  force: boolean;
  code: number;
  user_data: N;
  metadata: Buffer;
  labels: Label[];
  label_change: EventLabelChange | null;
  offset: N;
  timestamp: N;
  effective_time: N;
  imported_time: N;
  timeout_ms: N;
  pending_id: string;
  reverses: string;
  transaction: string;
  subject: string;
}

export interface EventTransferOut {
  id?: string;
  debit_account?: string;
  credit_account?: string;
  ledger?: string;
  amount?: string;
  amount_moved?: string;
  amount_held?: string;
  amount_released?: string;
  kind?: string;
  result?: string;
  balancing?: boolean;
  force?: boolean;
  code?: number;
  user_data?: Int64;
  metadata?: Buffer;
  labels?: LabelOut[];
  label_change?: EventLabelChangeOut | null;
  offset?: Int64;
  timestamp?: Int64;
  effective_time?: Int64;
  imported_time?: Int64;
  timeout_ms?: Int64;
  pending_id?: string;
  reverses?: string;
  transaction?: string;
  subject?: string;
}

export interface EventsRequest<N = string> {
  after: string;
  from_time?: N;
  types: string[];
  accounts: string[];
  ledgers: string[];
  page_size: number;
  newest_first: boolean;
}

export interface EventsRequestOut {
  after?: string;
  from_time?: Int64;
  types?: string[];
  accounts?: string[];
  ledgers?: string[];
  page_size?: number;
  newest_first?: boolean;
}

export interface EventsResponse<N = string> {
  events: Event<N>[];
  next_cursor: string;
  has_more: boolean;
  newest_first: boolean;
}

export interface EventsResponseOut {
  events?: EventOut[];
  next_cursor?: string;
  has_more?: boolean;
  newest_first?: boolean;
}

export interface ExchangeRate {
  ledger: string;
  rate: string;
}

export interface ExchangeRateOut {
  ledger?: string;
  rate?: string;
}

export type ExpireHold = object;

export type ExpireHoldOut = object;

export interface ExportJournalRequest<N = string> {
  ledger: string;
  format: string;
  from?: N;
  to?: N;
  consistency: Consistency<N> | null;
  time_zone: string;
  fiscal_year_start: string;
}

export interface ExportJournalRequestOut {
  ledger?: string;
  format?: string;
  from?: Int64;
  to?: Int64;
  consistency?: ConsistencyOut | null;
  time_zone?: string;
  fiscal_year_start?: string;
}

export interface ExportTrialBalanceRequest<N = string> {
  report: GetReportRequest<N> | null;
  details: boolean;
}

export interface ExportTrialBalanceRequestOut {
  report?: GetReportRequestOut | null;
  details?: boolean;
}

export interface FinishCrossings<N = string> {
  starts: N[];
}

export interface FinishCrossingsOut {
  starts?: Int64[];
}

export interface FollowUpRequest<N = string> {
  transaction: string;
  id: string;
  amount?: string;
  keep_rest: boolean;
  share?: string;
  divide?: string;
  ledger?: string;
  code: number;
  user_data: N;
  metadata: Buffer;
  effective_time: N;
  labels: Label[];
  conditions: Condition<N>[];
  dry_run: boolean;
  force: boolean;
  return_balances: boolean;
}

export interface FollowUpRequestOut {
  transaction?: string;
  id?: string;
  amount?: string;
  keep_rest?: boolean;
  share?: string;
  divide?: string;
  ledger?: string;
  code?: number;
  user_data?: Int64;
  metadata?: Buffer;
  effective_time?: Int64;
  labels?: LabelOut[];
  conditions?: ConditionOut[];
  dry_run?: boolean;
  force?: boolean;
  return_balances?: boolean;
}

export interface Funds {
  posted: string;
  available: string;
}

export interface FundsOut {
  posted?: string;
  available?: string;
}

export interface GetAccountRequest<N = string> {
  name: string;
  consistency: Consistency<N> | null;
}

export interface GetAccountRequestOut {
  name?: string;
  consistency?: ConsistencyOut | null;
}

export interface GetAccountResponse<N = string> {
  account: Account<N> | null;
  balance: Balance<N> | null;
  position: ReadPosition<N> | null;
  funds: Funds | null;
  late_changes?: LateChanges<N> | null;
}

export interface GetAccountResponseOut {
  account?: AccountOut | null;
  balance?: BalanceOut | null;
  position?: ReadPositionOut | null;
  funds?: FundsOut | null;
  late_changes?: LateChangesOut | null;
}

export interface GetBalanceProofRequest<N = string> {
  account: string;
  before?: N;
}

export interface GetBalanceProofRequestOut {
  account?: string;
  before?: Int64;
}

export interface GetBalanceProofResponse<N = string> {
  account: string;
  balance: string;
  salt: Buffer;
  index: N;
  path: Buffer[];
  seal: SignedSeal<N> | null;
}

export interface GetBalanceProofResponseOut {
  account?: string;
  balance?: string;
  salt?: Buffer;
  index?: Int64;
  path?: Buffer[];
  seal?: SignedSealOut | null;
}

export interface GetBalanceRequest<N = string> {
  account: string;
  consistency: Consistency<N> | null;
  at: PointInTime<N> | null;
  grants?: boolean;
}

export interface GetBalanceRequestOut {
  account?: string;
  consistency?: ConsistencyOut | null;
  at?: PointInTimeOut | null;
  grants?: boolean;
}

export interface GetBalanceResponse<N = string> {
  balance: Balance<N> | null;
  position: ReadPosition<N> | null;
  grants: GrantBalance<N>[];
}

export interface GetBalanceResponseOut {
  balance?: BalanceOut | null;
  position?: ReadPositionOut | null;
  grants?: GrantBalanceOut[];
}

export interface GetBalancesRequest<N = string> {
  accounts: string[];
  consistency: Consistency<N> | null;
}

export interface GetBalancesRequestOut {
  accounts?: string[];
  consistency?: ConsistencyOut | null;
}

export interface GetBalancesResponse<N = string> {
  balances: Balance<N>[];
  position: ReadPosition<N> | null;
}

export interface GetBalancesResponseOut {
  balances?: BalanceOut[];
  position?: ReadPositionOut | null;
}

export interface GetChartRequest<N = string> {
  ledger: string;
  consistency: Consistency<N> | null;
  account?: string;
}

export interface GetChartRequestOut {
  ledger?: string;
  consistency?: ConsistencyOut | null;
  account?: string;
}

export interface GetCheckpointRequest {
  partition: number;
  node_name: string;
}

export interface GetCheckpointRequestOut {
  partition?: number;
  node_name?: string;
}

export interface GetCheckpointResponse {
  checkpoint: string;
}

export interface GetCheckpointResponseOut {
  checkpoint?: string;
}

export interface GetConsistencyProofRequest<N = string> {
  from_size: N;
  to_size: N;
  consistency: Consistency<N> | null;
  partition: number;
}

export interface GetConsistencyProofRequestOut {
  from_size?: Int64;
  to_size?: Int64;
  consistency?: ConsistencyOut | null;
  partition?: number;
}

export interface GetConsistencyProofResponse<N = string> {
  path: Buffer[];
  head: SignedHead<N> | null;
}

export interface GetConsistencyProofResponseOut {
  path?: Buffer[];
  head?: SignedHeadOut | null;
}

export interface GetDailyBalancesRequest<N = string> {
  account: string;
  ledger: string;
  pattern: string;
  from_day: string;
  to_day: string;
  time_zone: string;
  by?: number;
  page_size: number;
  page_token: string;
  consistency: Consistency<N> | null;
}

export interface GetDailyBalancesRequestOut {
  account?: string;
  ledger?: string;
  pattern?: string;
  from_day?: string;
  to_day?: string;
  time_zone?: string;
  by?: number;
  page_size?: number;
  page_token?: string;
  consistency?: ConsistencyOut | null;
}

export interface GetDailyBalancesResponse<N = string> {
  ledger: string;
  days: DailyBalance[];
  next_page_token: string;
  position: ReadPosition<N> | null;
}

export interface GetDailyBalancesResponseOut {
  ledger?: string;
  days?: DailyBalanceOut[];
  next_page_token?: string;
  position?: ReadPositionOut | null;
}

export interface GetHeadRequest {
  partition: number;
  node_name: string;
}

export interface GetHeadRequestOut {
  partition?: number;
  node_name?: string;
}

export interface GetProofRequest<N = string> {
  id: string;
  consistency: Consistency<N> | null;
  whole_batch: boolean;
}

export interface GetProofRequestOut {
  id?: string;
  consistency?: ConsistencyOut | null;
  whole_batch?: boolean;
}

export interface GetProofResponse<N = string> {
  id: string;
  batch: Buffer;
  record: number;
  outcomes: Buffer;
  path: Buffer[];
  head: SignedHead<N> | null;
}

export interface GetProofResponseOut {
  id?: string;
  batch?: Buffer;
  record?: number;
  outcomes?: Buffer;
  path?: Buffer[];
  head?: SignedHeadOut | null;
}

export interface GetReportRequest<N = string> {
  ledger: string;
  kind: number;
  from?: N;
  to?: N;
  by?: number;
  depth: number;
  prefix?: string;
  consistency: Consistency<N> | null;
  fiscal_year_start: string;
  time_zone: string;
  conversion?: Conversion | null;
  accept: string[];
}

export interface GetReportRequestOut {
  ledger?: string;
  kind?: number;
  from?: Int64;
  to?: Int64;
  by?: number;
  depth?: number;
  prefix?: string;
  consistency?: ConsistencyOut | null;
  fiscal_year_start?: string;
  time_zone?: string;
  conversion?: ConversionOut | null;
  accept?: string[];
}

export interface GetReportResponse<N = string> {
  rows: ReportRow<N>[];
  types: ReportRow<N>[];
  total: ReportRow<N> | null;
  net_income: string;
  closed: boolean;
  position: ReadPosition<N> | null;
  uncovered: UncoveredAccounts<N> | null;
  earnings: Earnings<N> | null;
  conversion?: Conversion | null;
}

export interface GetReportResponseOut {
  rows?: ReportRowOut[];
  types?: ReportRowOut[];
  total?: ReportRowOut | null;
  net_income?: string;
  closed?: boolean;
  position?: ReadPositionOut | null;
  uncovered?: UncoveredAccountsOut | null;
  earnings?: EarningsOut | null;
  conversion?: ConversionOut | null;
}

export interface GetStatementRequest<N = string> {
  account: string;
  group: string;
  by?: number;
  from_offset?: N;
  to_offset?: N;
  from_time?: N;
  to_time?: N;
  newest_first: boolean;
  labels: Label[];
  page_size: number;
  page_token: string;
  consistency: Consistency<N> | null;
  parent_account?: string;
  ledger?: string;
}

export interface GetStatementRequestOut {
  account?: string;
  group?: string;
  by?: number;
  from_offset?: Int64;
  to_offset?: Int64;
  from_time?: Int64;
  to_time?: Int64;
  newest_first?: boolean;
  labels?: LabelOut[];
  page_size?: number;
  page_token?: string;
  consistency?: ConsistencyOut | null;
  parent_account?: string;
  ledger?: string;
}

export interface GetStatementResponse<N = string> {
  rows: StatementRow<N>[];
  next_page_token: string;
  position: ReadPosition<N> | null;
  opening: Balance<N> | null;
  closing: Balance<N> | null;
  accounts?: number;
  retired_before?: N;
}

export interface GetStatementResponseOut {
  rows?: StatementRowOut[];
  next_page_token?: string;
  position?: ReadPositionOut | null;
  opening?: BalanceOut | null;
  closing?: BalanceOut | null;
  accounts?: number;
  retired_before?: Int64;
}

export interface GetSumsRequest<N = string> {
  ledger: string;
  pattern: string;
  parent_account: string;
  sum_by: string[];
  labels: Label[];
  from?: N;
  to?: N;
  by?: number;
  time_zone: string;
  conversion?: Conversion | null;
  consistency: Consistency<N> | null;
}

export interface GetSumsRequestOut {
  ledger?: string;
  pattern?: string;
  parent_account?: string;
  sum_by?: string[];
  labels?: LabelOut[];
  from?: Int64;
  to?: Int64;
  by?: number;
  time_zone?: string;
  conversion?: ConversionOut | null;
  consistency?: ConsistencyOut | null;
}

export interface GetSumsResponse<N = string> {
  ledger: string;
  rows: Sum<N>[];
  rounding: Sum<N> | null;
  total: Sum<N> | null;
  conversion?: Conversion | null;
  position: ReadPosition<N> | null;
}

export interface GetSumsResponseOut {
  ledger?: string;
  rows?: SumOut[];
  rounding?: SumOut | null;
  total?: SumOut | null;
  conversion?: ConversionOut | null;
  position?: ReadPositionOut | null;
}

export interface GetTimeZonesRequest<N = string> {
  subjects: ZoneSubject<N>[];
  consistency: Consistency<N> | null;
}

export interface GetTimeZonesRequestOut {
  subjects?: ZoneSubjectOut[];
  consistency?: ConsistencyOut | null;
}

export interface GetTimeZonesResponse {
  time_zones: string[];
}

export interface GetTimeZonesResponseOut {
  time_zones?: string[];
}

export interface GetTotalsRequest<N = string> {
  ledger: string;
  pattern: string;
  at: PointInTime<N> | null;
  consistency: Consistency<N> | null;
  parent_account?: string;
}

export interface GetTotalsRequestOut {
  ledger?: string;
  pattern?: string;
  at?: PointInTimeOut | null;
  consistency?: ConsistencyOut | null;
  parent_account?: string;
}

export interface GetTotalsResponse<N = string> {
  accounts: N;
  debits_posted: string;
  credits_posted: string;
  posted: string;
  position: ReadPosition<N> | null;
  debits_pending?: string;
  credits_pending?: string;
  available?: string;
}

export interface GetTotalsResponseOut {
  accounts?: Int64;
  debits_posted?: string;
  credits_posted?: string;
  posted?: string;
  position?: ReadPositionOut | null;
  debits_pending?: string;
  credits_pending?: string;
  available?: string;
}

export interface GetTransactionRequest<N = string> {
  id: string;
  consistency: Consistency<N> | null;
  page_size: number;
}

export interface GetTransactionRequestOut {
  id?: string;
  consistency?: ConsistencyOut | null;
  page_size?: number;
}

export interface GetTransactionResponse<N = string> {
  id: string;
  result: string;
  labels: Label[];
  offset: N;
  timestamp: N;
  transfers: TransactionMember<N>[];
  totals: TransactionTotals | null;
  position: ReadPosition<N> | null;
  net_totals: TransactionTotals | null;
}

export interface GetTransactionResponseOut {
  id?: string;
  result?: string;
  labels?: LabelOut[];
  offset?: Int64;
  timestamp?: Int64;
  transfers?: TransactionMemberOut[];
  totals?: TransactionTotalsOut | null;
  position?: ReadPositionOut | null;
  net_totals?: TransactionTotalsOut | null;
}

export interface GetTransferRequest<N = string> {
  id: string;
  consistency: Consistency<N> | null;
  page_size: number;
  page_token: string;
}

export interface GetTransferRequestOut {
  id?: string;
  consistency?: ConsistencyOut | null;
  page_size?: number;
  page_token?: string;
}

export interface GetTransferResponse<N = string> {
  transfer: TransferView<N> | null;
  position: ReadPosition<N> | null;
}

export interface GetTransferResponseOut {
  transfer?: TransferViewOut | null;
  position?: ReadPositionOut | null;
}

export interface GrantBalance<N = string> {
  account: string;
  expires_at: N;
  priority: number;
  posted: string;
  spendable: string;
}

export interface GrantBalanceOut {
  account?: string;
  expires_at?: Int64;
  priority?: number;
  posted?: string;
  spendable?: string;
}

export interface GrantTerms<N = string> {
  of: string;
  expires_at: N;
  priority?: number;
}

export interface GrantTermsOut {
  of?: string;
  expires_at?: Int64;
  priority?: number;
}

export interface GroupResult<N = string> {
  group: string;
  result: ItemResult<N> | null;
  first: number;
  count: number;
  failed: number;
}

export interface GroupResultOut {
  group?: string;
  result?: ItemResultOut | null;
  first?: number;
  count?: number;
  failed?: number;
}

export interface Hold<N = string> {
  number: N;
  amount: string;
  status: number;
  expires_at: N;
  resolved_by: string;
  changed_by: string[];
}

export interface HoldOut {
  number?: Int64;
  amount?: string;
  status?: number;
  expires_at?: Int64;
  resolved_by?: string;
  changed_by?: string[];
}

export interface ImportTurnRequest {
  step: string;
  id: string;
  accounts: string[];
  journal: boolean;
}

export interface ImportTurnRequestOut {
  step?: string;
  id?: string;
  accounts?: string[];
  journal?: boolean;
}

export interface ImportTurnResponse {
  granted: boolean;
  lease_ms: number;
  key: string;
}

export interface ImportTurnResponseOut {
  granted?: boolean;
  lease_ms?: number;
  key?: string;
}

export interface ItemResult<N = string> {
  result: string;
  message: string;
  offset: N;
  timestamp: N;
  replayed: boolean;
}

export interface ItemResultOut {
  result?: string;
  message?: string;
  offset?: Int64;
  timestamp?: Int64;
  replayed?: boolean;
}

export interface JournalChunk {
  data: Buffer;
  time_zone: string;
  fiscal_year_start: string;
}

export interface JournalChunkOut {
  data?: Buffer;
  time_zone?: string;
  fiscal_year_start?: string;
}

export interface Label {
  key: string;
  value: string;
}

export interface LabelOut {
  key?: string;
  value?: string;
}

export interface LabelChange {
  set: Label[];
  deleted: Label[];
}

export interface LabelChangeOut {
  set?: LabelOut[];
  deleted?: LabelOut[];
}

export interface LabelTransfer<N = string> {
  id: string;
  offset: N;
  change: LabelChange | null;
  incoming: boolean;
  from: number;
  start: N;
  transaction: string;
  index: number;
  size: number;
  seen: Labels | null;
  guard: ChangeGuard | null;
}

export interface LabelTransferOut {
  id?: string;
  offset?: Int64;
  change?: LabelChangeOut | null;
  incoming?: boolean;
  from?: number;
  start?: Int64;
  transaction?: string;
  index?: number;
  size?: number;
  seen?: LabelsOut | null;
  guard?: ChangeGuardOut | null;
}

export interface LabelTransferRequest {
  id: string;
  labels: Label[];
  delete_labels: string[];
}

export interface LabelTransferRequestOut {
  id?: string;
  labels?: LabelOut[];
  delete_labels?: string[];
}

export interface Labels {
  own: Label[];
  inherited: Label[];
}

export interface LabelsOut {
  own?: LabelOut[];
  inherited?: LabelOut[];
}

export interface LateChange<N = string> {
  effective_time: N;
  change: string;
}

export interface LateChangeOut {
  effective_time?: Int64;
  change?: string;
}

export interface LateChanges<N = string> {
  changes: LateChange<N>[];
}

export interface LateChangesOut {
  changes?: LateChangeOut[];
}

export interface LedgerInfo<N = string> {
  code: string;
  scale: number;
  auto_open: boolean;
  rounding: number;
  default_min_balance?: string;
  default_max_balance?: string;
  closed_before?: N;
  time_zone: string;
}

export interface LedgerInfoOut {
  code?: string;
  scale?: number;
  auto_open?: boolean;
  rounding?: number;
  default_min_balance?: string;
  default_max_balance?: string;
  closed_before?: Int64;
  time_zone?: string;
}

export interface LedgerSpec {
  code: string;
  scale: number;
  auto_open: boolean;
  rounding: number;
  default_min_balance?: string;
  default_no_min_balance: boolean;
  default_max_balance?: string;
  time_zone: string;
}

export interface LedgerSpecOut {
  code?: string;
  scale?: number;
  auto_open?: boolean;
  rounding?: number;
  default_min_balance?: string;
  default_no_min_balance?: boolean;
  default_max_balance?: string;
  time_zone?: string;
}

export interface ListAccountsRequest<N = string> {
  page_size: number;
  page_token: string;
  ledger?: string;
  consistency: Consistency<N> | null;
  name_prefix?: string;
  labels: Label[];
  overdrawn: boolean;
  unswept?: boolean;
  name_pattern?: string;
  by_balance: BalanceFilter | null;
  with_late_changes?: boolean;
}

export interface ListAccountsRequestOut {
  page_size?: number;
  page_token?: string;
  ledger?: string;
  consistency?: ConsistencyOut | null;
  name_prefix?: string;
  labels?: LabelOut[];
  overdrawn?: boolean;
  unswept?: boolean;
  name_pattern?: string;
  by_balance?: BalanceFilterOut | null;
  with_late_changes?: boolean;
}

export interface ListAccountsResponse<N = string> {
  accounts: GetAccountResponse<N>[];
  next_page_token: string;
  position: ReadPosition<N> | null;
}

export interface ListAccountsResponseOut {
  accounts?: GetAccountResponseOut[];
  next_page_token?: string;
  position?: ReadPositionOut | null;
}

export interface ListClosedPeriodsRequest<N = string> {
  ledger: string;
  consistency: Consistency<N> | null;
}

export interface ListClosedPeriodsRequestOut {
  ledger?: string;
  consistency?: ConsistencyOut | null;
}

export interface ListClosedPeriodsResponse<N = string> {
  periods: ClosedPeriodInfo<N>[];
  position: ReadPosition<N> | null;
}

export interface ListClosedPeriodsResponseOut {
  periods?: ClosedPeriodInfoOut[];
  position?: ReadPositionOut | null;
}

export interface ListHoldsRequest<N = string> {
  account: string;
  side: number;
  page_size: number;
  page_token: string;
  consistency: Consistency<N> | null;
  parent_account?: string;
  ledger?: string;
}

export interface ListHoldsRequestOut {
  account?: string;
  side?: number;
  page_size?: number;
  page_token?: string;
  consistency?: ConsistencyOut | null;
  parent_account?: string;
  ledger?: string;
}

export interface ListHoldsResponse<N = string> {
  transfers: TransferView<N>[];
  next_page_token: string;
  position: ReadPosition<N> | null;
}

export interface ListHoldsResponseOut {
  transfers?: TransferViewOut[];
  next_page_token?: string;
  position?: ReadPositionOut | null;
}

export interface ListLedgersRequest<N = string> {
  consistency: Consistency<N> | null;
}

export interface ListLedgersRequestOut {
  consistency?: ConsistencyOut | null;
}

export interface ListLedgersResponse<N = string> {
  ledgers: LedgerInfo<N>[];
  position: ReadPosition<N> | null;
}

export interface ListLedgersResponseOut {
  ledgers?: LedgerInfoOut[];
  position?: ReadPositionOut | null;
}

export interface ListSagasRequest<N = string> {
  partition: number;
  id?: string;
  consistency: Consistency<N> | null;
}

export interface ListSagasRequestOut {
  partition?: number;
  id?: string;
  consistency?: ConsistencyOut | null;
}

export interface ListSagasResponse<N = string> {
  sagas: Saga<N>[];
  position: ReadPosition<N> | null;
}

export interface ListSagasResponseOut {
  sagas?: SagaOut[];
  position?: ReadPositionOut | null;
}

export interface ListTransfersRequest<N = string> {
  account?: string;
  side: number;
  ids: string[];
  ledger?: string;
  kinds: string[];
  results: string[];
  codes: number[];
  min_amount?: string;
  max_amount?: string;
  by?: number;
  from_offset?: N;
  to_offset?: N;
  from_time?: N;
  to_time?: N;
  page_size: number;
  page_token: string;
  consistency: Consistency<N> | null;
  newest_first: boolean;
  labels: Label[];
  with_hold_endings?: boolean;
}

export interface ListTransfersRequestOut {
  account?: string;
  side?: number;
  ids?: string[];
  ledger?: string;
  kinds?: string[];
  results?: string[];
  codes?: number[];
  min_amount?: string;
  max_amount?: string;
  by?: number;
  from_offset?: Int64;
  to_offset?: Int64;
  from_time?: Int64;
  to_time?: Int64;
  page_size?: number;
  page_token?: string;
  consistency?: ConsistencyOut | null;
  newest_first?: boolean;
  labels?: LabelOut[];
  with_hold_endings?: boolean;
}

export interface ListTransfersResponse<N = string> {
  transfers: ListedTransfer<N>[];
  next_page_token: string;
  position: ReadPosition<N> | null;
  opening: Balance<N> | null;
  closing: Balance<N> | null;
  accounts?: number;
  retired_before?: N;
}

export interface ListTransfersResponseOut {
  transfers?: ListedTransferOut[];
  next_page_token?: string;
  position?: ReadPositionOut | null;
  opening?: BalanceOut | null;
  closing?: BalanceOut | null;
  accounts?: number;
  retired_before?: Int64;
}

export interface ListedTransfer<N = string> {
  transfer: TransferView<N> | null;
  entry: StatementEntry | null;
  changed_hold: Hold<N> | null;
  amount_held: string;
  after_expiry?: boolean;
  keep_rest?: boolean;
  whole_transaction?: boolean;
}

export interface ListedTransferOut {
  transfer?: TransferViewOut | null;
  entry?: StatementEntryOut | null;
  changed_hold?: HoldOut | null;
  amount_held?: string;
  after_expiry?: boolean;
  keep_rest?: boolean;
  whole_transaction?: boolean;
}

export interface LockRows<N = string> {
  epoch: N;
  sequence: N;
  keys: string[];
  uses: Buffer;
}

export interface LockRowsOut {
  epoch?: Int64;
  sequence?: Int64;
  keys?: string[];
  uses?: Buffer;
}

export interface LogRecord<N = string> {
  create_ledger?: CreateLedger | null;
  open_account?: OpenAccount<N> | null;
  transfer?: TransferCommand<N> | null;
  undecodable?: Buffer;
  expire_hold?: ExpireHold | null;
  update_account?: UpdateAccount<N> | null;
  set_dedup_age?: SetDedupAge<N> | null;
  create_access_key?: CreateAccessKey | null;
  revoke_access_key?: RevokeAccessKey | null;
  set_access_policy?: SetAccessPolicy | null;
  outcome: Outcome<N> | null;
  seen: SeenOffset<N>[];
  create_stream?: CreateStream<N> | null;
  delete_stream?: DeleteStream | null;
  place_group?: PlaceGroup | null;
  commit_positions?: CommitPositions<N> | null;
  create_webhook?: CreateWebhook<N> | null;
  delete_webhook?: DeleteWebhook | null;
  report_webhook?: ReportWebhook | null;
  rotate_webhook_secret?: RotateWebhookSecret<N> | null;
  delete_consumer?: DeleteConsumer | null;
  update_webhook?: UpdateWebhook | null;
  start_crossing?: StartCrossing<N> | null;
  reserve_crossing?: ReserveCrossing<N> | null;
  decide_crossing?: DecideCrossing<N> | null;
  settle_crossing?: SettleCrossing<N> | null;
  finish_crossings?: FinishCrossings<N> | null;
  resolve_crossing?: ResolveCrossing<N> | null;
  claim_id?: ClaimId | null;
  check_crossing?: CheckCrossing<N> | null;
  split?: Split<N> | null;
  label_transfer?: LabelTransfer<N> | null;
  lock_rows?: LockRows<N> | null;
  commit_round?: CommitRound<N> | null;
  apply_round?: ApplyRound<N> | null;
  set_chart?: SetChart<N> | null;
  close_period?: ClosePeriod<N> | null;
  seal_period?: SealPeriod<N> | null;
  set_time_zone?: SetTimeZone | null;
  use_placement_keys?: UsePlacementKeys | null;
  set_replication?: SetReplication | null;
  update_consumer?: UpdateConsumer<N> | null;
}

export interface LogRecordOut {
  create_ledger?: CreateLedgerOut | null;
  open_account?: OpenAccountOut | null;
  transfer?: TransferCommandOut | null;
  undecodable?: Buffer;
  expire_hold?: ExpireHoldOut | null;
  update_account?: UpdateAccountOut | null;
  set_dedup_age?: SetDedupAgeOut | null;
  create_access_key?: CreateAccessKeyOut | null;
  revoke_access_key?: RevokeAccessKeyOut | null;
  set_access_policy?: SetAccessPolicyOut | null;
  outcome?: OutcomeOut | null;
  seen?: SeenOffsetOut[];
  create_stream?: CreateStreamOut | null;
  delete_stream?: DeleteStreamOut | null;
  place_group?: PlaceGroupOut | null;
  commit_positions?: CommitPositionsOut | null;
  create_webhook?: CreateWebhookOut | null;
  delete_webhook?: DeleteWebhookOut | null;
  report_webhook?: ReportWebhookOut | null;
  rotate_webhook_secret?: RotateWebhookSecretOut | null;
  delete_consumer?: DeleteConsumerOut | null;
  update_webhook?: UpdateWebhookOut | null;
  start_crossing?: StartCrossingOut | null;
  reserve_crossing?: ReserveCrossingOut | null;
  decide_crossing?: DecideCrossingOut | null;
  settle_crossing?: SettleCrossingOut | null;
  finish_crossings?: FinishCrossingsOut | null;
  resolve_crossing?: ResolveCrossingOut | null;
  claim_id?: ClaimIdOut | null;
  check_crossing?: CheckCrossingOut | null;
  split?: SplitOut | null;
  label_transfer?: LabelTransferOut | null;
  lock_rows?: LockRowsOut | null;
  commit_round?: CommitRoundOut | null;
  apply_round?: ApplyRoundOut | null;
  set_chart?: SetChartOut | null;
  close_period?: ClosePeriodOut | null;
  seal_period?: SealPeriodOut | null;
  set_time_zone?: SetTimeZoneOut | null;
  use_placement_keys?: UsePlacementKeysOut | null;
  set_replication?: SetReplicationOut | null;
  update_consumer?: UpdateConsumerOut | null;
}

export interface LoggedCondition {
  account: string;
  test: number;
  value: string;
  number: number;
  partition: number;
}

export interface LoggedConditionOut {
  account?: string;
  test?: number;
  value?: string;
  number?: number;
  partition?: number;
}

export interface LoggedGrant<N = string> {
  owner: string;
  expires_at: N;
  priority: number;
}

export interface LoggedGrantOut {
  owner?: string;
  expires_at?: Int64;
  priority?: number;
}

export interface LoggedOffsetChange {
  first_year: number;
  last_year: number;
  minute_of_year: number;
  minute_of_week: number;
  offset: number;
}

export interface LoggedOffsetChangeOut {
  first_year?: number;
  last_year?: number;
  minute_of_year?: number;
  minute_of_week?: number;
  offset?: number;
}

export interface LoggedSpendingLimit<N = string> {
  amount: string;
  count_plus_one: N;
  per: number;
  zone: LoggedTimeZone | null;
}

export interface LoggedSpendingLimitOut {
  amount?: string;
  count_plus_one?: Int64;
  per?: number;
  zone?: LoggedTimeZoneOut | null;
}

export interface LoggedSpendingLimits<N = string> {
  limits: LoggedSpendingLimit<N>[];
  from_chart: boolean;
}

export interface LoggedSpendingLimitsOut {
  limits?: LoggedSpendingLimitOut[];
  from_chart?: boolean;
}

export interface LoggedTimeZone {
  name: string;
  first_offset: number;
  changes: LoggedOffsetChange[];
}

export interface LoggedTimeZoneOut {
  name?: string;
  first_offset?: number;
  changes?: LoggedOffsetChangeOut[];
}

export interface ManualMatch {
  line: string;
  transfer: string;
}

export interface ManualMatchOut {
  line?: string;
  transfer?: string;
}

export interface MatchedLine {
  line: number;
  date?: string;
  amount: string;
  text: string;
  transfer: string;
  by: string;
  key: string;
}

export interface MatchedLineOut {
  line?: number;
  date?: string;
  amount?: string;
  text?: string;
  transfer?: string;
  by?: string;
  key?: string;
}

export interface MovedId {
  id: string;
  transaction: boolean;
  to: number;
}

export interface MovedIdOut {
  id?: string;
  transaction?: boolean;
  to?: number;
}

export interface OpenAccount<N = string> {
  name: string;
  ledger: string;
  min_kind: number;
  max_kind: number;
  min_balance: string;
  max_balance: string;
  user_data: N;
  metadata: Buffer;
  imported_time: N;
  spending_limits: LoggedSpendingLimits<N> | null;
  grant?: LoggedGrant<N> | null;
  labels: Labels | null;
  guard: ChangeGuard | null;
}

export interface OpenAccountOut {
  name?: string;
  ledger?: string;
  min_kind?: number;
  max_kind?: number;
  min_balance?: string;
  max_balance?: string;
  user_data?: Int64;
  metadata?: Buffer;
  imported_time?: Int64;
  spending_limits?: LoggedSpendingLimitsOut | null;
  grant?: LoggedGrantOut | null;
  labels?: LabelsOut | null;
  guard?: ChangeGuardOut | null;
}

export interface OpenAccountResult<N = string> {
  result: ItemResult<N> | null;
  handle: N;
}

export interface OpenAccountResultOut {
  result?: ItemResultOut | null;
  handle?: Int64;
}

export interface OpenAccountsRequest<N = string> {
  accounts: AccountSpec<N>[];
}

export interface OpenAccountsRequestOut {
  accounts?: AccountSpecOut[];
}

export interface OpenAccountsResponse<N = string> {
  results: OpenAccountResult<N>[];
  position: ReadPosition<N> | null;
}

export interface OpenAccountsResponseOut {
  results?: OpenAccountResultOut[];
  position?: ReadPositionOut | null;
}

export interface Outcome<N = string> {
  result: number;
  replayed: boolean;
  debit_handle: N;
  credit_handle: N;
  amount_moved: Buffer;
  ledger: string;
  scale: number;
  offset: N;
  timestamp: N;
  opened_debit: boolean;
  opened_credit: boolean;
  amount_held: Buffer;
  amount_released: Buffer;
  hold: N;
  hold_id: Buffer;
  hold_text_id: string;
  debit_account: string;
  credit_account: string;
  unchanged?: boolean;
  kept_side_frozen?: boolean;
}

export interface OutcomeOut {
  result?: number;
  replayed?: boolean;
  debit_handle?: Int64;
  credit_handle?: Int64;
  amount_moved?: Buffer;
  ledger?: string;
  scale?: number;
  offset?: Int64;
  timestamp?: Int64;
  opened_debit?: boolean;
  opened_credit?: boolean;
  amount_held?: Buffer;
  amount_released?: Buffer;
  hold?: Int64;
  hold_id?: Buffer;
  hold_text_id?: string;
  debit_account?: string;
  credit_account?: string;
  unchanged?: boolean;
  kept_side_frozen?: boolean;
}

export interface PlaceGroup {
  group: number;
  members: string[];
}

export interface PlaceGroupOut {
  group?: number;
  members?: string[];
}

export interface PointInTime<N = string> {
  offset?: N;
  time?: N;
  by?: number;
  before?: N;
}

export interface PointInTimeOut {
  offset?: Int64;
  time?: Int64;
  by?: number;
  before?: Int64;
}

export interface Proposal<N = string> {
  partition: number;
  start: N;
  oldest: N;
  subject: string;
}

export interface ProposalOut {
  partition?: number;
  start?: Int64;
  oldest?: Int64;
  subject?: string;
}

export interface ReadPosition<N = string> {
  token: string;
  offset: N;
}

export interface ReadPositionOut {
  token?: string;
  offset?: Int64;
}

export interface ReconcileRequest {
  account: string;
  file: Buffer;
  days?: number;
  money_in: number;
  apply: boolean;
  book: string;
  profile: string;
  options: string;
  format: string;
  sheet: string;
  derive_ids: string;
  confirm: string[];
  match: ManualMatch[];
  unmatch: string[];
  book_lines: string[];
}

export interface ReconcileRequestOut {
  account?: string;
  file?: Buffer;
  days?: number;
  money_in?: number;
  apply?: boolean;
  book?: string;
  profile?: string;
  options?: string;
  format?: string;
  sheet?: string;
  derive_ids?: string;
  confirm?: string[];
  match?: ManualMatchOut[];
  unmatch?: string[];
  book_lines?: string[];
}

export interface ReconcileResponse<N = string> {
  summary: ReconciliationSummary | null;
  matched: MatchedLine[];
  only_at_bank: UnmatchedLine[];
  only_in_ledger: UnmatchedTransfer[];
  refused: RefusedLine[];
  position: ReadPosition<N> | null;
}

export interface ReconcileResponseOut {
  summary?: ReconciliationSummaryOut | null;
  matched?: MatchedLineOut[];
  only_at_bank?: UnmatchedLineOut[];
  only_in_ledger?: UnmatchedTransferOut[];
  refused?: RefusedLineOut[];
  position?: ReadPositionOut | null;
}

export interface ReconciledBalances {
  bank?: string;
  ledger: string;
  difference?: string;
  only_at_bank: string;
  only_in_ledger: string;
  dated_later: string;
  unexplained?: string;
}

export interface ReconciledBalancesOut {
  bank?: string;
  ledger?: string;
  difference?: string;
  only_at_bank?: string;
  only_in_ledger?: string;
  dated_later?: string;
  unexplained?: string;
}

export interface ReconciliationReport {
  first_day?: string;
  last_day?: string;
  deposits_in_transit: string;
  payments_in_transit: string;
  adjusted_bank?: string;
  adjusted_ledger: string;
  earlier_unmatched: number;
  is_earlier_partial: boolean;
}

export interface ReconciliationReportOut {
  first_day?: string;
  last_day?: string;
  deposits_in_transit?: string;
  payments_in_transit?: string;
  adjusted_bank?: string;
  adjusted_ledger?: string;
  earlier_unmatched?: number;
  is_earlier_partial?: boolean;
}

export interface ReconciliationSummary {
  account: string;
  ledger: string;
  money_in: number;
  balances: ReconciledBalances | null;
  applied: AppliedCounts | null;
  report: ReconciliationReport | null;
}

export interface ReconciliationSummaryOut {
  account?: string;
  ledger?: string;
  money_in?: number;
  balances?: ReconciledBalancesOut | null;
  applied?: AppliedCountsOut | null;
  report?: ReconciliationReportOut | null;
}

export interface RefusedLine {
  line: number;
  result: string;
  message: string;
}

export interface RefusedLineOut {
  line?: number;
  result?: string;
  message?: string;
}

export interface ReportRow<N = string> {
  name: string;
  type: number;
  accounts: N;
  opening: string;
  debits: string;
  credits: string;
  closing: string;
  amount: string;
}

export interface ReportRowOut {
  name?: string;
  type?: number;
  accounts?: Int64;
  opening?: string;
  debits?: string;
  credits?: string;
  closing?: string;
  amount?: string;
}

export interface ReportWebhook {
  name: string;
  state: number;
  reason: string;
  guard: ChangeGuard | null;
}

export interface ReportWebhookOut {
  name?: string;
  state?: number;
  reason?: string;
  guard?: ChangeGuardOut | null;
}

export interface ReserveCrossing<N = string> {
  from: number;
  start: N;
  oldest: N;
  to: number;
  transfer: TransferCommand<N> | null;
  ledger: string;
  scale: number;
  amount_minor: Buffer;
  subject: string;
  settles: boolean;
  time: N;
  allowance_minor: Buffer;
}

export interface ReserveCrossingOut {
  from?: number;
  start?: Int64;
  oldest?: Int64;
  to?: number;
  transfer?: TransferCommandOut | null;
  ledger?: string;
  scale?: number;
  amount_minor?: Buffer;
  subject?: string;
  settles?: boolean;
  time?: Int64;
  allowance_minor?: Buffer;
}

export interface ResolveCrossing<N = string> {
  from: number;
  start: N;
  oldest: N;
  hold: N;
  amount_minor: Buffer;
  transfer: TransferCommand<N> | null;
  subject: string;
  time: N;
}

export interface ResolveCrossingOut {
  from?: number;
  start?: Int64;
  oldest?: Int64;
  hold?: Int64;
  amount_minor?: Buffer;
  transfer?: TransferCommandOut | null;
  subject?: string;
  time?: Int64;
}

export interface RevokeAccessKey {
  name: string;
  guard: ChangeGuard | null;
}

export interface RevokeAccessKeyOut {
  name?: string;
  guard?: ChangeGuardOut | null;
}

export interface RotateWebhookSecret<N = string> {
  name: string;
  secret: Buffer;
  overlap_ms: N;
  guard: ChangeGuard | null;
}

export interface RotateWebhookSecretOut {
  name?: string;
  secret?: Buffer;
  overlap_ms?: Int64;
  guard?: ChangeGuardOut | null;
}

export interface RoundDelivery<N = string> {
  partition: number;
  number: N;
  may_open_accounts: boolean;
  chunks: Buffer;
}

export interface RoundDeliveryOut {
  partition?: number;
  number?: Int64;
  may_open_accounts?: boolean;
  chunks?: Buffer;
}

export interface RoundEffect {
  result: number;
  stored: boolean;
  has_debit: boolean;
  has_credit: boolean;
  ledger_number: number;
  requested_units: string;
  moved_units: string;
  detail: number;
  pending_units: string;
  transaction_note: Buffer;
  split_note: Buffer;
  balances: string;
}

export interface RoundEffectOut {
  result?: number;
  stored?: boolean;
  has_debit?: boolean;
  has_credit?: boolean;
  ledger_number?: number;
  requested_units?: string;
  moved_units?: string;
  detail?: number;
  pending_units?: string;
  transaction_note?: Buffer;
  split_note?: Buffer;
  balances?: string;
}

export interface RowAmount {
  row: number;
  amount: Buffer;
}

export interface RowAmountOut {
  row?: number;
  amount?: Buffer;
}

export interface RowResult<N = string> {
  row: number;
  result: number;
  replayed: boolean;
  offset: N;
}

export interface RowResultOut {
  row?: number;
  result?: number;
  replayed?: boolean;
  offset?: Int64;
}

export interface Saga<N = string> {
  side: string;
  from: number;
  start: N;
  status: string;
  reason: string;
  out_of_order: boolean;
  id: string;
  debit_account: string;
  credit_account: string;
  ledger: string;
  amount: string;
  to: number;
  started_at: N;
  subject: string;
}

export interface SagaOut {
  side?: string;
  from?: number;
  start?: Int64;
  status?: string;
  reason?: string;
  out_of_order?: boolean;
  id?: string;
  debit_account?: string;
  credit_account?: string;
  ledger?: string;
  amount?: string;
  to?: number;
  started_at?: Int64;
  subject?: string;
}

export interface SealPeriod<N = string> {
  ledger: string;
  before: N;
  root: Buffer;
  accounts: N;
  totals: string[];
}

export interface SealPeriodOut {
  ledger?: string;
  before?: Int64;
  root?: Buffer;
  accounts?: Int64;
  totals?: string[];
}

export interface SeenOffset<N = string> {
  partition: number;
  next_offset: N;
}

export interface SeenOffsetOut {
  partition?: number;
  next_offset?: Int64;
}

export interface SendDestination {
  account: string;
  amount?: string;
  share?: string;
  max?: string;
  up_to?: string;
}

export interface SendDestinationOut {
  account?: string;
  amount?: string;
  share?: string;
  max?: string;
  up_to?: string;
}

export interface SendRequest<N = string> {
  id: string;
  amount: string;
  from: SendSource[];
  to: SendDestination[];
  pending: boolean;
  timeout_ms: N;
  ledger: string;
  code: number;
  user_data: N;
  metadata: Buffer;
  effective_time: N;
  labels: Label[];
  conditions: Condition<N>[];
  dry_run: boolean;
  force: boolean;
  return_balances: boolean;
}

export interface SendRequestOut {
  id?: string;
  amount?: string;
  from?: SendSourceOut[];
  to?: SendDestinationOut[];
  pending?: boolean;
  timeout_ms?: Int64;
  ledger?: string;
  code?: number;
  user_data?: Int64;
  metadata?: Buffer;
  effective_time?: Int64;
  labels?: LabelOut[];
  conditions?: ConditionOut[];
  dry_run?: boolean;
  force?: boolean;
  return_balances?: boolean;
}

export interface SendSource {
  account: string;
  max?: string;
  keep?: string;
  grants?: boolean;
}

export interface SendSourceOut {
  account?: string;
  max?: string;
  keep?: string;
  grants?: boolean;
}

export interface SetAccessPolicy {
  policy: string;
  guard: ChangeGuard | null;
}

export interface SetAccessPolicyOut {
  policy?: string;
  guard?: ChangeGuardOut | null;
}

export interface SetChart<N = string> {
  ledger: string;
  strict: boolean;
  entries: ChartEntry<N>[];
  revision: N;
  guard: ChangeGuard | null;
}

export interface SetChartOut {
  ledger?: string;
  strict?: boolean;
  entries?: ChartEntryOut[];
  revision?: Int64;
  guard?: ChangeGuardOut | null;
}

export interface SetChartRequest<N = string> {
  ledger: string;
  strict?: boolean;
  accounts: ChartEntrySpec<N>[];
  replace_limits: boolean;
}

export interface SetChartRequestOut {
  ledger?: string;
  strict?: boolean;
  accounts?: ChartEntrySpecOut[];
  replace_limits?: boolean;
}

export interface SetDedupAge<N = string> {
  age_ms: N;
}

export interface SetDedupAgeOut {
  age_ms?: Int64;
}

export interface SetReplication {
  replicas: number;
  cluster_id: string;
  guard: ChangeGuard | null;
}

export interface SetReplicationOut {
  replicas?: number;
  cluster_id?: string;
  guard?: ChangeGuardOut | null;
}

export interface SetTimeZone {
  ledger: string;
  time_zone: string;
  guard: ChangeGuard | null;
}

export interface SetTimeZoneOut {
  ledger?: string;
  time_zone?: string;
  guard?: ChangeGuardOut | null;
}

export interface SetTimeZoneRequest {
  ledger: string;
  time_zone: string;
}

export interface SetTimeZoneRequestOut {
  ledger?: string;
  time_zone?: string;
}

export interface SetTimeZoneResponse<N = string> {
  time_zone: string;
  position: ReadPosition<N> | null;
}

export interface SetTimeZoneResponseOut {
  time_zone?: string;
  position?: ReadPositionOut | null;
}

export interface SettleCrossing<N = string> {
  from: number;
  start: N;
  oldest: N;
  posts: boolean;
  counts_once: boolean;
  hold: N;
}

export interface SettleCrossingOut {
  from?: number;
  start?: Int64;
  oldest?: Int64;
  posts?: boolean;
  counts_once?: boolean;
  hold?: Int64;
}

export interface SettleRequest<N = string> {
  reservation: string;
  cost: string;
  from: SendSource[];
  to: SendDestination[];
  code: number;
  user_data: N;
  metadata: Buffer;
  effective_time: N;
  labels: Label[];
  dry_run: boolean;
  return_balances: boolean;
}

export interface SettleRequestOut {
  reservation?: string;
  cost?: string;
  from?: SendSourceOut[];
  to?: SendDestinationOut[];
  code?: number;
  user_data?: Int64;
  metadata?: Buffer;
  effective_time?: Int64;
  labels?: LabelOut[];
  dry_run?: boolean;
  return_balances?: boolean;
}

export interface SettleResponse<N = string> {
  result: ItemResult<N> | null;
  posted: string;
  sent: string;
  transactions: TransactionResponse<N>[];
  position: ReadPosition<N> | null;
}

export interface SettleResponseOut {
  result?: ItemResultOut | null;
  posted?: string;
  sent?: string;
  transactions?: TransactionResponseOut[];
  position?: ReadPositionOut | null;
}

export interface SignedHead<N = string> {
  cluster_id: string;
  node_id: string;
  group: number;
  size: N;
  root: Buffer;
  next_offset: N;
  time: N;
  public_key: Buffer;
  signature: Buffer;
}

export interface SignedHeadOut {
  cluster_id?: string;
  node_id?: string;
  group?: number;
  size?: Int64;
  root?: Buffer;
  next_offset?: Int64;
  time?: Int64;
  public_key?: Buffer;
  signature?: Buffer;
}

export interface SignedSeal<N = string> {
  cluster_id: string;
  node_id: string;
  ledger: string;
  scale: number;
  before: N;
  accounts: N;
  root: Buffer;
  totals_hash: Buffer;
  signature: Buffer;
}

export interface SignedSealOut {
  cluster_id?: string;
  node_id?: string;
  ledger?: string;
  scale?: number;
  before?: Int64;
  accounts?: Int64;
  root?: Buffer;
  totals_hash?: Buffer;
  signature?: Buffer;
}

export interface SpendingLimit<N = string> {
  amount?: string;
  count?: number;
  per: string;
  time_zone: string;
  amount_left?: string;
  count_left?: number;
  resets_at?: N;
}

export interface SpendingLimitOut {
  amount?: string;
  count?: number;
  per?: string;
  time_zone?: string;
  amount_left?: string;
  count_left?: number;
  resets_at?: Int64;
}

export interface SpendingLimits<N = string> {
  limits: SpendingLimit<N>[];
  from_chart: boolean;
}

export interface SpendingLimitsOut {
  limits?: SpendingLimitOut[];
  from_chart?: boolean;
}

export interface Split<N = string> {
  id: Buffer;
  index: number;
  size: number;
  request: SplitRequest<N> | null;
}

export interface SplitOut {
  id?: Buffer;
  index?: number;
  size?: number;
  request?: SplitRequestOut | null;
}

export interface SplitCover {
  grant: string;
  owner: string;
}

export interface SplitCoverOut {
  grant?: string;
  owner?: string;
}

export interface SplitDestination {
  account: string;
  amount: string;
  share: string;
  max: string;
  up_to?: string;
}

export interface SplitDestinationOut {
  account?: string;
  amount?: string;
  share?: string;
  max?: string;
  up_to?: string;
}

export interface SplitListedHold<N = string> {
  id: string;
  post_count: N;
  debit_account?: string;
  credit_account?: string;
}

export interface SplitListedHoldOut {
  id?: string;
  post_count?: Int64;
  debit_account?: string;
  credit_account?: string;
}

export interface SplitOpenHold {
  id: string;
  amount: string;
}

export interface SplitOpenHoldOut {
  id?: string;
  amount?: string;
}

export interface SplitRequest<N = string> {
  id: string;
  action: number;
  amount: string;
  code: number;
  user_data: N;
  metadata: Buffer;
  effective_time: N;
  sources: SplitSource[];
  destinations: SplitDestination[];
  pending: boolean;
  timeout_ms: N;
  transaction: string;
  keep_rest: boolean;
  targets: SplitTarget[];
  ledger: string;
  labels: Labels | null;
  conditions: Conditions | null;
  partitions: number[];
  open_holds: SplitOpenHold[];
  force: boolean;
  return_balances: boolean;
  unforced_accounts: string[];
  share: string;
  in_order: boolean;
  listed_holds: SplitListedHold<N>[];
  amount_ledger?: string;
  listed_grants: string[];
  per_payee?: boolean;
  covers: SplitCover[];
  recharge?: boolean;
  single?: boolean;
  settlement: SplitSettlement<N> | null;
  may_wait: boolean;
  lists_refusal: boolean;
  result_without_legs: number;
}

export interface SplitRequestOut {
  id?: string;
  action?: number;
  amount?: string;
  code?: number;
  user_data?: Int64;
  metadata?: Buffer;
  effective_time?: Int64;
  sources?: SplitSourceOut[];
  destinations?: SplitDestinationOut[];
  pending?: boolean;
  timeout_ms?: Int64;
  transaction?: string;
  keep_rest?: boolean;
  targets?: SplitTargetOut[];
  ledger?: string;
  labels?: LabelsOut | null;
  conditions?: ConditionsOut | null;
  partitions?: number[];
  open_holds?: SplitOpenHoldOut[];
  force?: boolean;
  return_balances?: boolean;
  unforced_accounts?: string[];
  share?: string;
  in_order?: boolean;
  listed_holds?: SplitListedHoldOut[];
  amount_ledger?: string;
  listed_grants?: string[];
  per_payee?: boolean;
  covers?: SplitCoverOut[];
  recharge?: boolean;
  single?: boolean;
  settlement?: SplitSettlementOut | null;
  may_wait?: boolean;
  lists_refusal?: boolean;
  result_without_legs?: number;
}

export interface SplitSettlement<N = string> {
  reserved_at: N;
  inherited_keys: string[];
  ended_with_capture: boolean;
}

export interface SplitSettlementOut {
  reserved_at?: Int64;
  inherited_keys?: string[];
  ended_with_capture?: boolean;
}

export interface SplitSource {
  account: string;
  max: string;
  keep: string;
  grants?: boolean;
}

export interface SplitSourceOut {
  account?: string;
  max?: string;
  keep?: string;
  grants?: boolean;
}

export interface SplitTarget {
  id: string;
  debit_account: string;
  credit_account: string;
  leg: number;
  step?: number;
}

export interface SplitTargetOut {
  id?: string;
  debit_account?: string;
  credit_account?: string;
  leg?: number;
  step?: number;
}

export interface StartCrossing<N = string> {
  transfer: TransferCommand<N> | null;
  from: number;
  to: number;
  reversed: N;
  group_digest: Buffer;
  proposal: Proposal<N> | null;
  transaction_digest: Buffer;
  payee_refusal: number;
  plain: boolean;
  start: N;
  is_tentative: boolean;
  allowance_minor: Buffer;
  follows: N;
  is_cancelled: boolean;
  is_ordered: boolean;
  is_local: boolean;
  is_retry: boolean;
  available_minor: Buffer;
  payee_ledger: number;
  payee_allowance_minor: Buffer;
  is_computed: boolean;
}

export interface StartCrossingOut {
  transfer?: TransferCommandOut | null;
  from?: number;
  to?: number;
  reversed?: Int64;
  group_digest?: Buffer;
  proposal?: ProposalOut | null;
  transaction_digest?: Buffer;
  payee_refusal?: number;
  plain?: boolean;
  start?: Int64;
  is_tentative?: boolean;
  allowance_minor?: Buffer;
  follows?: Int64;
  is_cancelled?: boolean;
  is_ordered?: boolean;
  is_local?: boolean;
  is_retry?: boolean;
  available_minor?: Buffer;
  payee_ledger?: number;
  payee_allowance_minor?: Buffer;
  is_computed?: boolean;
}

export interface StatementEntry {
  side: number;
  change: string;
  pending_change: string;
  balance?: string;
  debits_pending_change?: string;
  credits_pending_change?: string;
  accounts: string[];
}

export interface StatementEntryOut {
  side?: number;
  change?: string;
  pending_change?: string;
  balance?: string;
  debits_pending_change?: string;
  credits_pending_change?: string;
  accounts?: string[];
}

export interface StatementRow<N = string> {
  id: string;
  transaction: string;
  kind: string;
  labels: Label[];
  entry: StatementEntry | null;
  other_accounts: string[];
  force: boolean;
  offset: N;
  timestamp: N;
  effective_time: N;
  code: number;
  user_data: N;
  metadata: Buffer;
}

export interface StatementRowOut {
  id?: string;
  transaction?: string;
  kind?: string;
  labels?: LabelOut[];
  entry?: StatementEntryOut | null;
  other_accounts?: string[];
  force?: boolean;
  offset?: Int64;
  timestamp?: Int64;
  effective_time?: Int64;
  code?: number;
  user_data?: Int64;
  metadata?: Buffer;
}

export interface SubmitBatchRequest<N = string> {
  sequence: N;
  rows: Buffer;
  transfers: Transfer<N>[];
  traceparents: string[];
}

export interface SubmitBatchRequestOut {
  sequence?: Int64;
  rows?: Buffer;
  transfers?: TransferOut[];
  traceparents?: string[];
}

export interface SubmitBatchResponse<N = string> {
  sequence: N;
  refused: RowResult<N>[];
  count: number;
  base_offset: N;
  timestamp: N;
  results: TransferResult<N>[];
  token: string;
  error: BatchError | null;
  repeats: RowResult<N>[];
  amounts: RowAmount[];
}

export interface SubmitBatchResponseOut {
  sequence?: Int64;
  refused?: RowResultOut[];
  count?: number;
  base_offset?: Int64;
  timestamp?: Int64;
  results?: TransferResultOut[];
  token?: string;
  error?: BatchErrorOut | null;
  repeats?: RowResultOut[];
  amounts?: RowAmountOut[];
}

export interface Sum<N = string> {
  values: SumValue[];
  count: N;
  debits: string;
  credits: string;
  change: string;
}

export interface SumOut {
  values?: SumValueOut[];
  count?: Int64;
  debits?: string;
  credits?: string;
  change?: string;
}

export interface SumValue {
  text?: string;
}

export interface SumValueOut {
  text?: string;
}

export interface TransactionLeg<N = string> {
  id: string;
  debit_account: string;
  credit_account: string;
  result: TransferResult<N> | null;
}

export interface TransactionLegOut {
  id?: string;
  debit_account?: string;
  credit_account?: string;
  result?: TransferResultOut | null;
}

export interface TransactionMember<N = string> {
  transfer: TransferView<N> | null;
  totals: TransactionTotals | null;
}

export interface TransactionMemberOut {
  transfer?: TransferViewOut | null;
  totals?: TransactionTotalsOut | null;
}

export interface TransactionResponse<N = string> {
  id: string;
  result: ItemResult<N> | null;
  transfers: TransactionLeg<N>[];
  balances: Balance<N>[];
  position: ReadPosition<N> | null;
}

export interface TransactionResponseOut {
  id?: string;
  result?: ItemResultOut | null;
  transfers?: TransactionLegOut[];
  balances?: BalanceOut[];
  position?: ReadPositionOut | null;
}

export interface TransactionTotals {
  held: string;
  posted: string;
  reversed: string;
}

export interface TransactionTotalsOut {
  held?: string;
  posted?: string;
  reversed?: string;
}

export interface Transfer<N = string> {
  id: string;
  debit_account: string;
  credit_account: string;
  amount?: string;
  ledger: string;
  code: number;
  user_data: N;
  metadata: Buffer;
  debit_handle: N;
  credit_handle: N;
  kind: number;
  pending_id: string;
  timeout_ms: N;
  balancing: boolean;
  reverses: string;
  effective_time: N;
  imported_time: N;
  group: string;
  labels: Label[];
  conditions: Condition<N>[];
  keep_rest: boolean;
  group_conditions: Condition<N>[];
  force: boolean;
  return_balances: boolean;
  whole_transaction?: boolean;
}

export interface TransferOut {
  id?: string;
  debit_account?: string;
  credit_account?: string;
  amount?: string;
  ledger?: string;
  code?: number;
  user_data?: Int64;
  metadata?: Buffer;
  debit_handle?: Int64;
  credit_handle?: Int64;
  kind?: number;
  pending_id?: string;
  timeout_ms?: Int64;
  balancing?: boolean;
  reverses?: string;
  effective_time?: Int64;
  imported_time?: Int64;
  group?: string;
  labels?: LabelOut[];
  conditions?: ConditionOut[];
  keep_rest?: boolean;
  group_conditions?: ConditionOut[];
  force?: boolean;
  return_balances?: boolean;
  whole_transaction?: boolean;
}

export interface TransferCommand<N = string> {
  id: Buffer;
  text_id: string;
  debit_account: string;
  credit_account: string;
  debit_handle: N;
  credit_handle: N;
  amount: string;
  amount_minor: Buffer;
  ledger: string;
  code: number;
  user_data: N;
  metadata: Buffer;
  flags: number;
  timeout_ms: N;
  pending_id: Buffer;
  pending_text_id: string;
  reverses: Buffer;
  reverses_text_id: string;
  effective_time: N;
  imported_time: N;
  group_id: Buffer;
  group_text_id: string;
  group_index: number;
  group_size: number;
  labels: Labels | null;
  conditions: Conditions | null;
  force: boolean;
  return_balances: boolean;
  unforced_sides?: number;
}

export interface TransferCommandOut {
  id?: Buffer;
  text_id?: string;
  debit_account?: string;
  credit_account?: string;
  debit_handle?: Int64;
  credit_handle?: Int64;
  amount?: string;
  amount_minor?: Buffer;
  ledger?: string;
  code?: number;
  user_data?: Int64;
  metadata?: Buffer;
  flags?: number;
  timeout_ms?: Int64;
  pending_id?: Buffer;
  pending_text_id?: string;
  reverses?: Buffer;
  reverses_text_id?: string;
  effective_time?: Int64;
  imported_time?: Int64;
  group_id?: Buffer;
  group_text_id?: string;
  group_index?: number;
  group_size?: number;
  labels?: LabelsOut | null;
  conditions?: ConditionsOut | null;
  force?: boolean;
  return_balances?: boolean;
  unforced_sides?: number;
}

export interface TransferResult<N = string> {
  result: ItemResult<N> | null;
  amount_moved: string;
  amount_held: string;
  balances: Balance<N>[];
  stored_id?: string;
}

export interface TransferResultOut {
  result?: ItemResultOut | null;
  amount_moved?: string;
  amount_held?: string;
  balances?: BalanceOut[];
  stored_id?: string;
}

export interface TransferView<N = string> {
  id: string;
  debit_account: string;
  credit_account: string;
  ledger: string;
  amount: string;
  amount_moved: string;
  code: number;
  user_data: N;
  metadata: Buffer;
  offset: N;
  timestamp: N;
  result: string;
  kind: number;
  balancing: boolean;
  pending_id: string;
  reverses: string;
  timeout_ms: N;
  effective_time: N;
  imported_time: N;
  group: string;
  hold: Hold<N> | null;
  reversed_by: string[];
  subject: string;
  labels: Label[];
  next_page_token: string;
  force: boolean;
}

export interface TransferViewOut {
  id?: string;
  debit_account?: string;
  credit_account?: string;
  ledger?: string;
  amount?: string;
  amount_moved?: string;
  code?: number;
  user_data?: Int64;
  metadata?: Buffer;
  offset?: Int64;
  timestamp?: Int64;
  result?: string;
  kind?: number;
  balancing?: boolean;
  pending_id?: string;
  reverses?: string;
  timeout_ms?: Int64;
  effective_time?: Int64;
  imported_time?: Int64;
  group?: string;
  hold?: HoldOut | null;
  reversed_by?: string[];
  subject?: string;
  labels?: LabelOut[];
  next_page_token?: string;
  force?: boolean;
}

export interface TypeTotal {
  type: number;
  closing: string;
}

export interface TypeTotalOut {
  type?: number;
  closing?: string;
}

export interface UncoveredAccounts<N = string> {
  accounts: N;
  names: string[];
}

export interface UncoveredAccountsOut {
  accounts?: Int64;
  names?: string[];
}

export interface UnmatchedLine {
  line: number;
  date?: string;
  amount: string;
  text: string;
  doubt?: string;
  candidates: string[];
  key: string;
}

export interface UnmatchedLineOut {
  line?: number;
  date?: string;
  amount?: string;
  text?: string;
  doubt?: string;
  candidates?: string[];
  key?: string;
}

export interface UnmatchedTransfer {
  transfer: string;
  date: string;
  amount: string;
}

export interface UnmatchedTransferOut {
  transfer?: string;
  date?: string;
  amount?: string;
}

export interface UpdateAccount<N = string> {
  account: string;
  handle: N;
  min_kind: number;
  max_kind: number;
  min_balance: string;
  max_balance: string;
  closed: number;
  frozen: number;
  spending_limits: LoggedSpendingLimits<N> | null;
  freeze_locked: number;
  limits_locked: number;
  kept_side: number;
  labels: LabelChange | null;
  guard: ChangeGuard | null;
}

export interface UpdateAccountOut {
  account?: string;
  handle?: Int64;
  min_kind?: number;
  max_kind?: number;
  min_balance?: string;
  max_balance?: string;
  closed?: number;
  frozen?: number;
  spending_limits?: LoggedSpendingLimitsOut | null;
  freeze_locked?: number;
  limits_locked?: number;
  kept_side?: number;
  labels?: LabelChangeOut | null;
  guard?: ChangeGuardOut | null;
}

export interface UpdateAccountsRequest<N = string> {
  accounts: AccountUpdate<N>[];
}

export interface UpdateAccountsRequestOut {
  accounts?: AccountUpdateOut[];
}

export interface UpdateAccountsResponse<N = string> {
  results: ItemResult<N>[];
  position: ReadPosition<N> | null;
}

export interface UpdateAccountsResponseOut {
  results?: ItemResultOut[];
  position?: ReadPositionOut | null;
}

export interface UpdateConsumer<N = string> {
  consumer: string;
  stream: string;
  filter: ConsumerFilter | null;
  is_adoption: boolean;
  replaces_max_age: boolean;
  max_age_ms: N;
  kept_lists: number;
  guard: ChangeGuard | null;
}

export interface UpdateConsumerOut {
  consumer?: string;
  stream?: string;
  filter?: ConsumerFilterOut | null;
  is_adoption?: boolean;
  replaces_max_age?: boolean;
  max_age_ms?: Int64;
  kept_lists?: number;
  guard?: ChangeGuardOut | null;
}

export interface UpdateWebhook {
  name: string;
  url: string;
  replaces_filter: boolean;
  filter: Buffer;
  batch_size: number;
  concurrency: number;
  kept_lists: number;
  guard: ChangeGuard | null;
}

export interface UpdateWebhookOut {
  name?: string;
  url?: string;
  replaces_filter?: boolean;
  filter?: Buffer;
  batch_size?: number;
  concurrency?: number;
  kept_lists?: number;
  guard?: ChangeGuardOut | null;
}

export interface UsePlacementKeys {
  places_ids: boolean;
}

export interface UsePlacementKeysOut {
  places_ids?: boolean;
}

export interface WatchBalancesRequest<N = string> {
  accounts: string[];
  consistency: Consistency<N> | null;
}

export interface WatchBalancesRequestOut {
  accounts?: string[];
  consistency?: ConsistencyOut | null;
}

export interface WatchBalancesResponse<N = string> {
  balances: Balance<N>[];
  position: ReadPosition<N> | null;
}

export interface WatchBalancesResponseOut {
  balances?: BalanceOut[];
  position?: ReadPositionOut | null;
}

export interface ZoneSubject<N = string> {
  ledgers: string[];
  accounts: string[];
  handles: N[];
  refers_to: string;
  id: string;
  opens: string;
}

export interface ZoneSubjectOut {
  ledgers?: string[];
  accounts?: string[];
  handles?: Int64[];
  refers_to?: string;
  id?: string;
  opens?: string;
}

export interface AccountingDefinition extends ServiceDefinition {
  ClosePeriod: MethodDefinition<ClosePeriodRequestOut, ClosePeriodResponse>;
  ExportJournal: MethodDefinition<ExportJournalRequestOut, JournalChunk>;
  ExportTrialBalance: MethodDefinition<ExportTrialBalanceRequestOut, CsvChunk>;
  GetBalanceProof: MethodDefinition<GetBalanceProofRequestOut, GetBalanceProofResponse>;
  GetChart: MethodDefinition<GetChartRequestOut, ChartResponse>;
  GetDailyBalances: MethodDefinition<GetDailyBalancesRequestOut, GetDailyBalancesResponse>;
  GetReport: MethodDefinition<GetReportRequestOut, GetReportResponse>;
  GetStatement: MethodDefinition<GetStatementRequestOut, GetStatementResponse>;
  GetSums: MethodDefinition<GetSumsRequestOut, GetSumsResponse>;
  GetTimeZones: MethodDefinition<GetTimeZonesRequestOut, GetTimeZonesResponse>;
  GetTotals: MethodDefinition<GetTotalsRequestOut, GetTotalsResponse>;
  ImportTurn: MethodDefinition<ImportTurnRequestOut, ImportTurnResponse>;
  ListClosedPeriods: MethodDefinition<ListClosedPeriodsRequestOut, ListClosedPeriodsResponse>;
  ListLedgers: MethodDefinition<ListLedgersRequestOut, ListLedgersResponse>;
  Reconcile: MethodDefinition<ReconcileRequestOut, ReconcileResponse>;
  SetChart: MethodDefinition<SetChartRequestOut, ChartResponse>;
  SetTimeZone: MethodDefinition<SetTimeZoneRequestOut, SetTimeZoneResponse>;
}

export interface EventsDefinition extends ServiceDefinition {
  ListEvents: MethodDefinition<EventsRequestOut, EventsResponse>;
  WatchEvents: MethodDefinition<EventsRequestOut, EventsResponse>;
}

export interface LedgerDefinition extends ServiceDefinition {
  BatchCalls: MethodDefinition<BatchCallsRequestOut, BatchCallsResponse>;
  CreateLedgers: MethodDefinition<CreateLedgersRequestOut, CreateLedgersResponse>;
  CreateTransfers: MethodDefinition<CreateTransfersRequestOut, CreateTransfersResponse>;
  DryRun: MethodDefinition<DryRunRequestOut, DryRunResponse>;
  DryRunStream: MethodDefinition<DryRunRequestOut, DryRunResponse>;
  GetAccount: MethodDefinition<GetAccountRequestOut, GetAccountResponse>;
  GetBalance: MethodDefinition<GetBalanceRequestOut, GetBalanceResponse>;
  GetBalances: MethodDefinition<GetBalancesRequestOut, GetBalancesResponse>;
  GetCheckpoint: MethodDefinition<GetCheckpointRequestOut, GetCheckpointResponse>;
  GetConsistencyProof: MethodDefinition<GetConsistencyProofRequestOut, GetConsistencyProofResponse>;
  GetHead: MethodDefinition<GetHeadRequestOut, SignedHead>;
  GetProof: MethodDefinition<GetProofRequestOut, GetProofResponse>;
  GetTransaction: MethodDefinition<GetTransactionRequestOut, GetTransactionResponse>;
  GetTransfer: MethodDefinition<GetTransferRequestOut, GetTransferResponse>;
  LabelTransaction: MethodDefinition<LabelTransferRequestOut, GetTransactionResponse>;
  LabelTransfer: MethodDefinition<LabelTransferRequestOut, GetTransferResponse>;
  ListAccounts: MethodDefinition<ListAccountsRequestOut, ListAccountsResponse>;
  ListHolds: MethodDefinition<ListHoldsRequestOut, ListHoldsResponse>;
  ListSagas: MethodDefinition<ListSagasRequestOut, ListSagasResponse>;
  ListTransfers: MethodDefinition<ListTransfersRequestOut, ListTransfersResponse>;
  ListTransfersWithSubaccounts: MethodDefinition<ListTransfersRequestOut, ListTransfersResponse>;
  OpenAccounts: MethodDefinition<OpenAccountsRequestOut, OpenAccountsResponse>;
  PostTransaction: MethodDefinition<FollowUpRequestOut, TransactionResponse>;
  ReverseTransaction: MethodDefinition<FollowUpRequestOut, TransactionResponse>;
  Send: MethodDefinition<SendRequestOut, TransactionResponse>;
  Settle: MethodDefinition<SettleRequestOut, SettleResponse>;
  SubmitBatches: MethodDefinition<SubmitBatchRequestOut, SubmitBatchResponse>;
  UpdateAccounts: MethodDefinition<UpdateAccountsRequestOut, UpdateAccountsResponse>;
  VoidTransaction: MethodDefinition<FollowUpRequestOut, TransactionResponse>;
  WatchBalances: MethodDefinition<WatchBalancesRequestOut, WatchBalancesResponse>;
}

export interface Messages {
  'ledger.v1.Account': MessageTypeDefinition<AccountOut, Account>;
  'ledger.v1.AccountSpec': MessageTypeDefinition<AccountSpecOut, AccountSpec>;
  'ledger.v1.AccountUpdate': MessageTypeDefinition<AccountUpdateOut, AccountUpdate>;
  'ledger.v1.AppliedCounts': MessageTypeDefinition<AppliedCountsOut, AppliedCounts>;
  'ledger.v1.ApplyRound': MessageTypeDefinition<ApplyRoundOut, ApplyRound>;
  'ledger.v1.Balance': MessageTypeDefinition<BalanceOut, Balance>;
  'ledger.v1.BalanceFilter': MessageTypeDefinition<BalanceFilterOut, BalanceFilter>;
  'ledger.v1.BatchCallsRequest': MessageTypeDefinition<BatchCallsRequestOut, BatchCallsRequest>;
  'ledger.v1.BatchCallsResponse': MessageTypeDefinition<BatchCallsResponseOut, BatchCallsResponse>;
  'ledger.v1.BatchError': MessageTypeDefinition<BatchErrorOut, BatchError>;
  'ledger.v1.BatchedCall': MessageTypeDefinition<BatchedCallOut, BatchedCall>;
  'ledger.v1.BatchedResult': MessageTypeDefinition<BatchedResultOut, BatchedResult>;
  'ledger.v1.ChangeGuard': MessageTypeDefinition<ChangeGuardOut, ChangeGuard>;
  'ledger.v1.ChartEntry': MessageTypeDefinition<ChartEntryOut, ChartEntry>;
  'ledger.v1.ChartEntrySpec': MessageTypeDefinition<ChartEntrySpecOut, ChartEntrySpec>;
  'ledger.v1.ChartResponse': MessageTypeDefinition<ChartResponseOut, ChartResponse>;
  'ledger.v1.CheckCrossing': MessageTypeDefinition<CheckCrossingOut, CheckCrossing>;
  'ledger.v1.ClaimId': MessageTypeDefinition<ClaimIdOut, ClaimId>;
  'ledger.v1.ClosePeriod': MessageTypeDefinition<ClosePeriodOut, ClosePeriod>;
  'ledger.v1.ClosePeriodRequest': MessageTypeDefinition<ClosePeriodRequestOut, ClosePeriodRequest>;
  'ledger.v1.ClosePeriodResponse': MessageTypeDefinition<ClosePeriodResponseOut, ClosePeriodResponse>;
  'ledger.v1.ClosePreview': MessageTypeDefinition<ClosePreviewOut, ClosePreview>;
  'ledger.v1.ClosedPeriodInfo': MessageTypeDefinition<ClosedPeriodInfoOut, ClosedPeriodInfo>;
  'ledger.v1.CommitPositions': MessageTypeDefinition<CommitPositionsOut, CommitPositions>;
  'ledger.v1.CommitRound': MessageTypeDefinition<CommitRoundOut, CommitRound>;
  'ledger.v1.Condition': MessageTypeDefinition<ConditionOut, Condition>;
  'ledger.v1.Conditions': MessageTypeDefinition<ConditionsOut, Conditions>;
  'ledger.v1.Consistency': MessageTypeDefinition<ConsistencyOut, Consistency>;
  'ledger.v1.ConsumerFilter': MessageTypeDefinition<ConsumerFilterOut, ConsumerFilter>;
  'ledger.v1.ConsumerPosition': MessageTypeDefinition<ConsumerPositionOut, ConsumerPosition>;
  'ledger.v1.Conversion': MessageTypeDefinition<ConversionOut, Conversion>;
  'ledger.v1.CreateAccessKey': MessageTypeDefinition<CreateAccessKeyOut, CreateAccessKey>;
  'ledger.v1.CreateLedger': MessageTypeDefinition<CreateLedgerOut, CreateLedger>;
  'ledger.v1.CreateLedgersRequest': MessageTypeDefinition<CreateLedgersRequestOut, CreateLedgersRequest>;
  'ledger.v1.CreateLedgersResponse': MessageTypeDefinition<CreateLedgersResponseOut, CreateLedgersResponse>;
  'ledger.v1.CreateStream': MessageTypeDefinition<CreateStreamOut, CreateStream>;
  'ledger.v1.CreateTransfersRequest': MessageTypeDefinition<CreateTransfersRequestOut, CreateTransfersRequest>;
  'ledger.v1.CreateTransfersResponse': MessageTypeDefinition<CreateTransfersResponseOut, CreateTransfersResponse>;
  'ledger.v1.CreateWebhook': MessageTypeDefinition<CreateWebhookOut, CreateWebhook>;
  'ledger.v1.CsvChunk': MessageTypeDefinition<CsvChunkOut, CsvChunk>;
  'ledger.v1.DailyBalance': MessageTypeDefinition<DailyBalanceOut, DailyBalance>;
  'ledger.v1.DecideCrossing': MessageTypeDefinition<DecideCrossingOut, DecideCrossing>;
  'ledger.v1.DeleteConsumer': MessageTypeDefinition<DeleteConsumerOut, DeleteConsumer>;
  'ledger.v1.DeleteStream': MessageTypeDefinition<DeleteStreamOut, DeleteStream>;
  'ledger.v1.DeleteWebhook': MessageTypeDefinition<DeleteWebhookOut, DeleteWebhook>;
  'ledger.v1.DryRunRequest': MessageTypeDefinition<DryRunRequestOut, DryRunRequest>;
  'ledger.v1.DryRunResponse': MessageTypeDefinition<DryRunResponseOut, DryRunResponse>;
  'ledger.v1.Earnings': MessageTypeDefinition<EarningsOut, Earnings>;
  'ledger.v1.Event': MessageTypeDefinition<EventOut, Event>;
  'ledger.v1.EventAccount': MessageTypeDefinition<EventAccountOut, EventAccount>;
  'ledger.v1.EventBalance': MessageTypeDefinition<EventBalanceOut, EventBalance>;
  'ledger.v1.EventLabelChange': MessageTypeDefinition<EventLabelChangeOut, EventLabelChange>;
  'ledger.v1.EventList': MessageTypeDefinition<EventListOut, EventList>;
  'ledger.v1.EventPeriod': MessageTypeDefinition<EventPeriodOut, EventPeriod>;
  'ledger.v1.EventRequest': MessageTypeDefinition<EventRequestOut, EventRequest>;
  'ledger.v1.EventTransaction': MessageTypeDefinition<EventTransactionOut, EventTransaction>;
  'ledger.v1.EventTransfer': MessageTypeDefinition<EventTransferOut, EventTransfer>;
  'ledger.v1.EventsRequest': MessageTypeDefinition<EventsRequestOut, EventsRequest>;
  'ledger.v1.EventsResponse': MessageTypeDefinition<EventsResponseOut, EventsResponse>;
  'ledger.v1.ExchangeRate': MessageTypeDefinition<ExchangeRateOut, ExchangeRate>;
  'ledger.v1.ExpireHold': MessageTypeDefinition<ExpireHoldOut, ExpireHold>;
  'ledger.v1.ExportJournalRequest': MessageTypeDefinition<ExportJournalRequestOut, ExportJournalRequest>;
  'ledger.v1.ExportTrialBalanceRequest': MessageTypeDefinition<ExportTrialBalanceRequestOut, ExportTrialBalanceRequest>;
  'ledger.v1.FinishCrossings': MessageTypeDefinition<FinishCrossingsOut, FinishCrossings>;
  'ledger.v1.FollowUpRequest': MessageTypeDefinition<FollowUpRequestOut, FollowUpRequest>;
  'ledger.v1.Funds': MessageTypeDefinition<FundsOut, Funds>;
  'ledger.v1.GetAccountRequest': MessageTypeDefinition<GetAccountRequestOut, GetAccountRequest>;
  'ledger.v1.GetAccountResponse': MessageTypeDefinition<GetAccountResponseOut, GetAccountResponse>;
  'ledger.v1.GetBalanceProofRequest': MessageTypeDefinition<GetBalanceProofRequestOut, GetBalanceProofRequest>;
  'ledger.v1.GetBalanceProofResponse': MessageTypeDefinition<GetBalanceProofResponseOut, GetBalanceProofResponse>;
  'ledger.v1.GetBalanceRequest': MessageTypeDefinition<GetBalanceRequestOut, GetBalanceRequest>;
  'ledger.v1.GetBalanceResponse': MessageTypeDefinition<GetBalanceResponseOut, GetBalanceResponse>;
  'ledger.v1.GetBalancesRequest': MessageTypeDefinition<GetBalancesRequestOut, GetBalancesRequest>;
  'ledger.v1.GetBalancesResponse': MessageTypeDefinition<GetBalancesResponseOut, GetBalancesResponse>;
  'ledger.v1.GetChartRequest': MessageTypeDefinition<GetChartRequestOut, GetChartRequest>;
  'ledger.v1.GetCheckpointRequest': MessageTypeDefinition<GetCheckpointRequestOut, GetCheckpointRequest>;
  'ledger.v1.GetCheckpointResponse': MessageTypeDefinition<GetCheckpointResponseOut, GetCheckpointResponse>;
  'ledger.v1.GetConsistencyProofRequest': MessageTypeDefinition<GetConsistencyProofRequestOut, GetConsistencyProofRequest>;
  'ledger.v1.GetConsistencyProofResponse': MessageTypeDefinition<GetConsistencyProofResponseOut, GetConsistencyProofResponse>;
  'ledger.v1.GetDailyBalancesRequest': MessageTypeDefinition<GetDailyBalancesRequestOut, GetDailyBalancesRequest>;
  'ledger.v1.GetDailyBalancesResponse': MessageTypeDefinition<GetDailyBalancesResponseOut, GetDailyBalancesResponse>;
  'ledger.v1.GetHeadRequest': MessageTypeDefinition<GetHeadRequestOut, GetHeadRequest>;
  'ledger.v1.GetProofRequest': MessageTypeDefinition<GetProofRequestOut, GetProofRequest>;
  'ledger.v1.GetProofResponse': MessageTypeDefinition<GetProofResponseOut, GetProofResponse>;
  'ledger.v1.GetReportRequest': MessageTypeDefinition<GetReportRequestOut, GetReportRequest>;
  'ledger.v1.GetReportResponse': MessageTypeDefinition<GetReportResponseOut, GetReportResponse>;
  'ledger.v1.GetStatementRequest': MessageTypeDefinition<GetStatementRequestOut, GetStatementRequest>;
  'ledger.v1.GetStatementResponse': MessageTypeDefinition<GetStatementResponseOut, GetStatementResponse>;
  'ledger.v1.GetSumsRequest': MessageTypeDefinition<GetSumsRequestOut, GetSumsRequest>;
  'ledger.v1.GetSumsResponse': MessageTypeDefinition<GetSumsResponseOut, GetSumsResponse>;
  'ledger.v1.GetTimeZonesRequest': MessageTypeDefinition<GetTimeZonesRequestOut, GetTimeZonesRequest>;
  'ledger.v1.GetTimeZonesResponse': MessageTypeDefinition<GetTimeZonesResponseOut, GetTimeZonesResponse>;
  'ledger.v1.GetTotalsRequest': MessageTypeDefinition<GetTotalsRequestOut, GetTotalsRequest>;
  'ledger.v1.GetTotalsResponse': MessageTypeDefinition<GetTotalsResponseOut, GetTotalsResponse>;
  'ledger.v1.GetTransactionRequest': MessageTypeDefinition<GetTransactionRequestOut, GetTransactionRequest>;
  'ledger.v1.GetTransactionResponse': MessageTypeDefinition<GetTransactionResponseOut, GetTransactionResponse>;
  'ledger.v1.GetTransferRequest': MessageTypeDefinition<GetTransferRequestOut, GetTransferRequest>;
  'ledger.v1.GetTransferResponse': MessageTypeDefinition<GetTransferResponseOut, GetTransferResponse>;
  'ledger.v1.GrantBalance': MessageTypeDefinition<GrantBalanceOut, GrantBalance>;
  'ledger.v1.GrantTerms': MessageTypeDefinition<GrantTermsOut, GrantTerms>;
  'ledger.v1.GroupResult': MessageTypeDefinition<GroupResultOut, GroupResult>;
  'ledger.v1.Hold': MessageTypeDefinition<HoldOut, Hold>;
  'ledger.v1.ImportTurnRequest': MessageTypeDefinition<ImportTurnRequestOut, ImportTurnRequest>;
  'ledger.v1.ImportTurnResponse': MessageTypeDefinition<ImportTurnResponseOut, ImportTurnResponse>;
  'ledger.v1.ItemResult': MessageTypeDefinition<ItemResultOut, ItemResult>;
  'ledger.v1.JournalChunk': MessageTypeDefinition<JournalChunkOut, JournalChunk>;
  'ledger.v1.Label': MessageTypeDefinition<LabelOut, Label>;
  'ledger.v1.LabelChange': MessageTypeDefinition<LabelChangeOut, LabelChange>;
  'ledger.v1.LabelTransfer': MessageTypeDefinition<LabelTransferOut, LabelTransfer>;
  'ledger.v1.LabelTransferRequest': MessageTypeDefinition<LabelTransferRequestOut, LabelTransferRequest>;
  'ledger.v1.Labels': MessageTypeDefinition<LabelsOut, Labels>;
  'ledger.v1.LateChange': MessageTypeDefinition<LateChangeOut, LateChange>;
  'ledger.v1.LateChanges': MessageTypeDefinition<LateChangesOut, LateChanges>;
  'ledger.v1.LedgerInfo': MessageTypeDefinition<LedgerInfoOut, LedgerInfo>;
  'ledger.v1.LedgerSpec': MessageTypeDefinition<LedgerSpecOut, LedgerSpec>;
  'ledger.v1.ListAccountsRequest': MessageTypeDefinition<ListAccountsRequestOut, ListAccountsRequest>;
  'ledger.v1.ListAccountsResponse': MessageTypeDefinition<ListAccountsResponseOut, ListAccountsResponse>;
  'ledger.v1.ListClosedPeriodsRequest': MessageTypeDefinition<ListClosedPeriodsRequestOut, ListClosedPeriodsRequest>;
  'ledger.v1.ListClosedPeriodsResponse': MessageTypeDefinition<ListClosedPeriodsResponseOut, ListClosedPeriodsResponse>;
  'ledger.v1.ListHoldsRequest': MessageTypeDefinition<ListHoldsRequestOut, ListHoldsRequest>;
  'ledger.v1.ListHoldsResponse': MessageTypeDefinition<ListHoldsResponseOut, ListHoldsResponse>;
  'ledger.v1.ListLedgersRequest': MessageTypeDefinition<ListLedgersRequestOut, ListLedgersRequest>;
  'ledger.v1.ListLedgersResponse': MessageTypeDefinition<ListLedgersResponseOut, ListLedgersResponse>;
  'ledger.v1.ListSagasRequest': MessageTypeDefinition<ListSagasRequestOut, ListSagasRequest>;
  'ledger.v1.ListSagasResponse': MessageTypeDefinition<ListSagasResponseOut, ListSagasResponse>;
  'ledger.v1.ListTransfersRequest': MessageTypeDefinition<ListTransfersRequestOut, ListTransfersRequest>;
  'ledger.v1.ListTransfersResponse': MessageTypeDefinition<ListTransfersResponseOut, ListTransfersResponse>;
  'ledger.v1.ListedTransfer': MessageTypeDefinition<ListedTransferOut, ListedTransfer>;
  'ledger.v1.LockRows': MessageTypeDefinition<LockRowsOut, LockRows>;
  'ledger.v1.LogRecord': MessageTypeDefinition<LogRecordOut, LogRecord>;
  'ledger.v1.LoggedCondition': MessageTypeDefinition<LoggedConditionOut, LoggedCondition>;
  'ledger.v1.LoggedGrant': MessageTypeDefinition<LoggedGrantOut, LoggedGrant>;
  'ledger.v1.LoggedOffsetChange': MessageTypeDefinition<LoggedOffsetChangeOut, LoggedOffsetChange>;
  'ledger.v1.LoggedSpendingLimit': MessageTypeDefinition<LoggedSpendingLimitOut, LoggedSpendingLimit>;
  'ledger.v1.LoggedSpendingLimits': MessageTypeDefinition<LoggedSpendingLimitsOut, LoggedSpendingLimits>;
  'ledger.v1.LoggedTimeZone': MessageTypeDefinition<LoggedTimeZoneOut, LoggedTimeZone>;
  'ledger.v1.ManualMatch': MessageTypeDefinition<ManualMatchOut, ManualMatch>;
  'ledger.v1.MatchedLine': MessageTypeDefinition<MatchedLineOut, MatchedLine>;
  'ledger.v1.MovedId': MessageTypeDefinition<MovedIdOut, MovedId>;
  'ledger.v1.OpenAccount': MessageTypeDefinition<OpenAccountOut, OpenAccount>;
  'ledger.v1.OpenAccountResult': MessageTypeDefinition<OpenAccountResultOut, OpenAccountResult>;
  'ledger.v1.OpenAccountsRequest': MessageTypeDefinition<OpenAccountsRequestOut, OpenAccountsRequest>;
  'ledger.v1.OpenAccountsResponse': MessageTypeDefinition<OpenAccountsResponseOut, OpenAccountsResponse>;
  'ledger.v1.Outcome': MessageTypeDefinition<OutcomeOut, Outcome>;
  'ledger.v1.PlaceGroup': MessageTypeDefinition<PlaceGroupOut, PlaceGroup>;
  'ledger.v1.PointInTime': MessageTypeDefinition<PointInTimeOut, PointInTime>;
  'ledger.v1.Proposal': MessageTypeDefinition<ProposalOut, Proposal>;
  'ledger.v1.ReadPosition': MessageTypeDefinition<ReadPositionOut, ReadPosition>;
  'ledger.v1.ReconcileRequest': MessageTypeDefinition<ReconcileRequestOut, ReconcileRequest>;
  'ledger.v1.ReconcileResponse': MessageTypeDefinition<ReconcileResponseOut, ReconcileResponse>;
  'ledger.v1.ReconciledBalances': MessageTypeDefinition<ReconciledBalancesOut, ReconciledBalances>;
  'ledger.v1.ReconciliationReport': MessageTypeDefinition<ReconciliationReportOut, ReconciliationReport>;
  'ledger.v1.ReconciliationSummary': MessageTypeDefinition<ReconciliationSummaryOut, ReconciliationSummary>;
  'ledger.v1.RefusedLine': MessageTypeDefinition<RefusedLineOut, RefusedLine>;
  'ledger.v1.ReportRow': MessageTypeDefinition<ReportRowOut, ReportRow>;
  'ledger.v1.ReportWebhook': MessageTypeDefinition<ReportWebhookOut, ReportWebhook>;
  'ledger.v1.ReserveCrossing': MessageTypeDefinition<ReserveCrossingOut, ReserveCrossing>;
  'ledger.v1.ResolveCrossing': MessageTypeDefinition<ResolveCrossingOut, ResolveCrossing>;
  'ledger.v1.RevokeAccessKey': MessageTypeDefinition<RevokeAccessKeyOut, RevokeAccessKey>;
  'ledger.v1.RotateWebhookSecret': MessageTypeDefinition<RotateWebhookSecretOut, RotateWebhookSecret>;
  'ledger.v1.RoundDelivery': MessageTypeDefinition<RoundDeliveryOut, RoundDelivery>;
  'ledger.v1.RoundEffect': MessageTypeDefinition<RoundEffectOut, RoundEffect>;
  'ledger.v1.RowAmount': MessageTypeDefinition<RowAmountOut, RowAmount>;
  'ledger.v1.RowResult': MessageTypeDefinition<RowResultOut, RowResult>;
  'ledger.v1.Saga': MessageTypeDefinition<SagaOut, Saga>;
  'ledger.v1.SealPeriod': MessageTypeDefinition<SealPeriodOut, SealPeriod>;
  'ledger.v1.SeenOffset': MessageTypeDefinition<SeenOffsetOut, SeenOffset>;
  'ledger.v1.SendDestination': MessageTypeDefinition<SendDestinationOut, SendDestination>;
  'ledger.v1.SendRequest': MessageTypeDefinition<SendRequestOut, SendRequest>;
  'ledger.v1.SendSource': MessageTypeDefinition<SendSourceOut, SendSource>;
  'ledger.v1.SetAccessPolicy': MessageTypeDefinition<SetAccessPolicyOut, SetAccessPolicy>;
  'ledger.v1.SetChart': MessageTypeDefinition<SetChartOut, SetChart>;
  'ledger.v1.SetChartRequest': MessageTypeDefinition<SetChartRequestOut, SetChartRequest>;
  'ledger.v1.SetDedupAge': MessageTypeDefinition<SetDedupAgeOut, SetDedupAge>;
  'ledger.v1.SetReplication': MessageTypeDefinition<SetReplicationOut, SetReplication>;
  'ledger.v1.SetTimeZone': MessageTypeDefinition<SetTimeZoneOut, SetTimeZone>;
  'ledger.v1.SetTimeZoneRequest': MessageTypeDefinition<SetTimeZoneRequestOut, SetTimeZoneRequest>;
  'ledger.v1.SetTimeZoneResponse': MessageTypeDefinition<SetTimeZoneResponseOut, SetTimeZoneResponse>;
  'ledger.v1.SettleCrossing': MessageTypeDefinition<SettleCrossingOut, SettleCrossing>;
  'ledger.v1.SettleRequest': MessageTypeDefinition<SettleRequestOut, SettleRequest>;
  'ledger.v1.SettleResponse': MessageTypeDefinition<SettleResponseOut, SettleResponse>;
  'ledger.v1.SignedHead': MessageTypeDefinition<SignedHeadOut, SignedHead>;
  'ledger.v1.SignedSeal': MessageTypeDefinition<SignedSealOut, SignedSeal>;
  'ledger.v1.SpendingLimit': MessageTypeDefinition<SpendingLimitOut, SpendingLimit>;
  'ledger.v1.SpendingLimits': MessageTypeDefinition<SpendingLimitsOut, SpendingLimits>;
  'ledger.v1.Split': MessageTypeDefinition<SplitOut, Split>;
  'ledger.v1.SplitCover': MessageTypeDefinition<SplitCoverOut, SplitCover>;
  'ledger.v1.SplitDestination': MessageTypeDefinition<SplitDestinationOut, SplitDestination>;
  'ledger.v1.SplitListedHold': MessageTypeDefinition<SplitListedHoldOut, SplitListedHold>;
  'ledger.v1.SplitOpenHold': MessageTypeDefinition<SplitOpenHoldOut, SplitOpenHold>;
  'ledger.v1.SplitRequest': MessageTypeDefinition<SplitRequestOut, SplitRequest>;
  'ledger.v1.SplitSettlement': MessageTypeDefinition<SplitSettlementOut, SplitSettlement>;
  'ledger.v1.SplitSource': MessageTypeDefinition<SplitSourceOut, SplitSource>;
  'ledger.v1.SplitTarget': MessageTypeDefinition<SplitTargetOut, SplitTarget>;
  'ledger.v1.StartCrossing': MessageTypeDefinition<StartCrossingOut, StartCrossing>;
  'ledger.v1.StatementEntry': MessageTypeDefinition<StatementEntryOut, StatementEntry>;
  'ledger.v1.StatementRow': MessageTypeDefinition<StatementRowOut, StatementRow>;
  'ledger.v1.SubmitBatchRequest': MessageTypeDefinition<SubmitBatchRequestOut, SubmitBatchRequest>;
  'ledger.v1.SubmitBatchResponse': MessageTypeDefinition<SubmitBatchResponseOut, SubmitBatchResponse>;
  'ledger.v1.Sum': MessageTypeDefinition<SumOut, Sum>;
  'ledger.v1.SumValue': MessageTypeDefinition<SumValueOut, SumValue>;
  'ledger.v1.TransactionLeg': MessageTypeDefinition<TransactionLegOut, TransactionLeg>;
  'ledger.v1.TransactionMember': MessageTypeDefinition<TransactionMemberOut, TransactionMember>;
  'ledger.v1.TransactionResponse': MessageTypeDefinition<TransactionResponseOut, TransactionResponse>;
  'ledger.v1.TransactionTotals': MessageTypeDefinition<TransactionTotalsOut, TransactionTotals>;
  'ledger.v1.Transfer': MessageTypeDefinition<TransferOut, Transfer>;
  'ledger.v1.TransferCommand': MessageTypeDefinition<TransferCommandOut, TransferCommand>;
  'ledger.v1.TransferResult': MessageTypeDefinition<TransferResultOut, TransferResult>;
  'ledger.v1.TransferView': MessageTypeDefinition<TransferViewOut, TransferView>;
  'ledger.v1.TypeTotal': MessageTypeDefinition<TypeTotalOut, TypeTotal>;
  'ledger.v1.UncoveredAccounts': MessageTypeDefinition<UncoveredAccountsOut, UncoveredAccounts>;
  'ledger.v1.UnmatchedLine': MessageTypeDefinition<UnmatchedLineOut, UnmatchedLine>;
  'ledger.v1.UnmatchedTransfer': MessageTypeDefinition<UnmatchedTransferOut, UnmatchedTransfer>;
  'ledger.v1.UpdateAccount': MessageTypeDefinition<UpdateAccountOut, UpdateAccount>;
  'ledger.v1.UpdateAccountsRequest': MessageTypeDefinition<UpdateAccountsRequestOut, UpdateAccountsRequest>;
  'ledger.v1.UpdateAccountsResponse': MessageTypeDefinition<UpdateAccountsResponseOut, UpdateAccountsResponse>;
  'ledger.v1.UpdateConsumer': MessageTypeDefinition<UpdateConsumerOut, UpdateConsumer>;
  'ledger.v1.UpdateWebhook': MessageTypeDefinition<UpdateWebhookOut, UpdateWebhook>;
  'ledger.v1.UsePlacementKeys': MessageTypeDefinition<UsePlacementKeysOut, UsePlacementKeys>;
  'ledger.v1.WatchBalancesRequest': MessageTypeDefinition<WatchBalancesRequestOut, WatchBalancesRequest>;
  'ledger.v1.WatchBalancesResponse': MessageTypeDefinition<WatchBalancesResponseOut, WatchBalancesResponse>;
  'ledger.v1.ZoneSubject': MessageTypeDefinition<ZoneSubjectOut, ZoneSubject>;
}
