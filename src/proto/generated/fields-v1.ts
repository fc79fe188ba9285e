// Generated from proto/ledger/v1 by `npm run generate`. Do not edit.

/** The tables leave this field out, because it is read before the rest of a command; see guard-codec.ts. */
export const GUARD_FIELD = 99;

export const TransferField = {
  ID: 1,
  DEBIT_ACCOUNT: 2,
  CREDIT_ACCOUNT: 3,
  AMOUNT: 4,
  LEDGER: 5,
  CODE: 6,
  USER_DATA: 7,
  METADATA: 8,
  DEBIT_HANDLE: 9,
  CREDIT_HANDLE: 10,
  KIND: 11,
  PENDING_ID: 12,
  TIMEOUT_MS: 13,
  BALANCING: 14,
  REVERSES: 15,
  EFFECTIVE_TIME: 16,
  IMPORTED_TIME: 17,
  GROUP: 18,
  LABELS: 40,
  CONDITIONS: 41,
  KEEP_REST: 42,
  GROUP_CONDITIONS: 43,
  FORCE: 44,
  RETURN_BALANCES: 45,
  WHOLE_TRANSACTION: 46,
} as const;

export const ConditionField = {
  ACCOUNT: 1,
  VERSION: 2,
  AVAILABLE_GTE: 3,
  POSTED_GTE: 4,
  POSTED_LTE: 5,
  POSTED_LESS_HOLDS_GTE: 6,
} as const;

export const LogRecordField = {
  CREATE_LEDGER: 1,
  OPEN_ACCOUNT: 2,
  TRANSFER: 3,
  UNDECODABLE: 4,
  EXPIRE_HOLD: 5,
  UPDATE_ACCOUNT: 6,
  SET_DEDUP_AGE: 7,
  CREATE_ACCESS_KEY: 8,
  REVOKE_ACCESS_KEY: 9,
  SET_ACCESS_POLICY: 10,
  OUTCOME: 15,
  SEEN: 16,
  CREATE_STREAM: 20,
  DELETE_STREAM: 21,
  PLACE_GROUP: 22,
  COMMIT_POSITIONS: 23,
  CREATE_WEBHOOK: 24,
  DELETE_WEBHOOK: 25,
  REPORT_WEBHOOK: 26,
  ROTATE_WEBHOOK_SECRET: 27,
  DELETE_CONSUMER: 28,
  UPDATE_WEBHOOK: 29,
  START_CROSSING: 30,
  RESERVE_CROSSING: 31,
  DECIDE_CROSSING: 32,
  SETTLE_CROSSING: 33,
  FINISH_CROSSINGS: 34,
  RESOLVE_CROSSING: 35,
  CLAIM_ID: 36,
  CHECK_CROSSING: 37,
  SPLIT: 40,
  LABEL_TRANSFER: 41,
  LOCK_ROWS: 50,
  COMMIT_ROUND: 51,
  APPLY_ROUND: 52,
  SET_CHART: 60,
  CLOSE_PERIOD: 61,
  SEAL_PERIOD: 62,
  SET_TIME_ZONE: 63,
  USE_PLACEMENT_KEYS: 70,
  SET_REPLICATION: 110,
  UPDATE_CONSUMER: 111,
} as const;

export const SeenOffsetField = {
  PARTITION: 1,
  NEXT_OFFSET: 2,
} as const;

export const CreateLedgerField = {
  CODE: 1,
  SCALE: 2,
  AUTO_OPEN: 3,
  ROUNDING: 4,
  DEFAULT_MIN_BALANCE: 5,
  DEFAULT_MAX_BALANCE: 6,
  TIME_ZONE: 7,
} as const;

export const OpenAccountField = {
  NAME: 1,
  LEDGER: 2,
  MIN_KIND: 3,
  MAX_KIND: 4,
  MIN_BALANCE: 5,
  MAX_BALANCE: 6,
  USER_DATA: 7,
  METADATA: 8,
  IMPORTED_TIME: 9,
  SPENDING_LIMITS: 10,
  GRANT: 11,
  LABELS: 40,
} as const;

export const LoggedGrantField = {
  OWNER: 1,
  EXPIRES_AT: 2,
  PRIORITY: 3,
} as const;

export const UpdateAccountField = {
  ACCOUNT: 1,
  HANDLE: 2,
  MIN_KIND: 3,
  MAX_KIND: 4,
  MIN_BALANCE: 5,
  MAX_BALANCE: 6,
  CLOSED: 7,
  FROZEN: 8,
  SPENDING_LIMITS: 9,
  FREEZE_LOCKED: 10,
  LIMITS_LOCKED: 11,
  KEPT_SIDE: 12,
  LABELS: 40,
} as const;

export const LoggedSpendingLimitsField = {
  LIMITS: 1,
  FROM_CHART: 2,
} as const;

export const LoggedSpendingLimitField = {
  AMOUNT: 1,
  COUNT_PLUS_ONE: 2,
  PER: 3,
  ZONE: 4,
} as const;

export const LoggedTimeZoneField = {
  NAME: 1,
  FIRST_OFFSET: 2,
  CHANGES: 3,
} as const;

export const LoggedOffsetChangeField = {
  FIRST_YEAR: 1,
  LAST_YEAR: 2,
  MINUTE_OF_YEAR: 3,
  MINUTE_OF_WEEK: 4,
  OFFSET: 5,
} as const;

export const ExpireHoldField = {
} as const;

export const UsePlacementKeysField = {
  PLACES_IDS: 1,
} as const;

export const SetReplicationField = {
  REPLICAS: 1,
  CLUSTER_ID: 2,
} as const;

export const SetDedupAgeField = {
  AGE_MS: 1,
} as const;

export const CreateAccessKeyField = {
  NAME: 1,
  HASH: 2,
  CREATED_BY: 3,
} as const;

export const RevokeAccessKeyField = {
  NAME: 1,
} as const;

export const SetAccessPolicyField = {
  POLICY: 1,
} as const;

export const CreateStreamField = {
  NAME: 1,
  PARTITIONS: 2,
  RETENTION_BYTES: 3,
  RETENTION_MS: 4,
  IS_UPDATE: 5,
} as const;

export const DeleteStreamField = {
  NAME: 1,
} as const;

export const PlaceGroupField = {
  GROUP: 1,
  MEMBERS: 2,
} as const;

export const CommitPositionsField = {
  CONSUMER: 1,
  STREAM: 2,
  POSITIONS: 3,
} as const;

export const ConsumerPositionField = {
  PARTITION: 1,
  EPOCH: 2,
  NEXT_OFFSET: 3,
} as const;

export const DeleteConsumerField = {
  CONSUMER: 1,
  STREAM: 2,
} as const;

export const UpdateConsumerField = {
  CONSUMER: 1,
  STREAM: 2,
  FILTER: 3,
  IS_ADOPTION: 4,
  REPLACES_MAX_AGE: 5,
  MAX_AGE_MS: 6,
  KEPT_LISTS: 7,
} as const;

export const ConsumerFilterField = {
  EVENTS: 1,
  EVENT_TYPES: 2,
  ACCOUNTS: 3,
  LEDGERS: 4,
} as const;

export const CreateWebhookField = {
  NAME: 1,
  URL: 2,
  SECRET: 3,
  FILTER: 4,
  FROM: 5,
  CREATED_BY: 6,
  OTHERS: 7,
} as const;

export const UpdateWebhookField = {
  NAME: 1,
  URL: 2,
  REPLACES_FILTER: 3,
  FILTER: 4,
  BATCH_SIZE: 5,
  CONCURRENCY: 6,
  KEPT_LISTS: 7,
} as const;

export const DeleteWebhookField = {
  NAME: 1,
} as const;

export const ReportWebhookField = {
  NAME: 1,
  STATE: 2,
  REASON: 3,
} as const;

export const RotateWebhookSecretField = {
  NAME: 1,
  SECRET: 2,
  OVERLAP_MS: 3,
} as const;

export const StartCrossingField = {
  TRANSFER: 1,
  FROM: 2,
  TO: 3,
  REVERSED: 4,
  GROUP_DIGEST: 5,
  PROPOSAL: 6,
  TRANSACTION_DIGEST: 7,
  PAYEE_REFUSAL: 8,
  PLAIN: 9,
  START: 10,
  IS_TENTATIVE: 100,
  ALLOWANCE_MINOR: 101,
  FOLLOWS: 102,
  IS_CANCELLED: 103,
  IS_ORDERED: 104,
  IS_LOCAL: 105,
  IS_RETRY: 106,
  AVAILABLE_MINOR: 107,
  PAYEE_LEDGER: 108,
  PAYEE_ALLOWANCE_MINOR: 109,
  IS_COMPUTED: 111,
} as const;

export const CheckCrossingField = {
  CONDITION: 1,
  CHANGE_MINOR: 2,
  TRANSACTION: 3,
  FROM: 4,
  START: 5,
  TO: 6,
} as const;

export const ClaimIdField = {
  ID: 1,
  TEXT_ID: 2,
  IS_TRANSACTION: 3,
  FROM: 4,
  TO: 5,
  GENERATION: 6,
} as const;

export const ProposalField = {
  PARTITION: 1,
  START: 2,
  OLDEST: 3,
  SUBJECT: 4,
} as const;

export const ReserveCrossingField = {
  FROM: 1,
  START: 2,
  OLDEST: 3,
  TO: 4,
  TRANSFER: 5,
  LEDGER: 6,
  SCALE: 7,
  AMOUNT_MINOR: 8,
  SUBJECT: 9,
  SETTLES: 10,
  TIME: 11,
  ALLOWANCE_MINOR: 101,
} as const;

export const DecideCrossingField = {
  START: 1,
  RESULT: 2,
  FINISHES: 3,
  COUNTS_ONCE: 4,
  KEEPS_ID_FREE: 100,
  NAMES_TRANSACTION: 101,
  FAILED_CONDITION: 102,
} as const;

export const SettleCrossingField = {
  FROM: 1,
  START: 2,
  OLDEST: 3,
  POSTS: 4,
  COUNTS_ONCE: 5,
  HOLD: 40,
} as const;

export const ResolveCrossingField = {
  FROM: 1,
  START: 2,
  OLDEST: 3,
  HOLD: 4,
  AMOUNT_MINOR: 5,
  TRANSFER: 6,
  SUBJECT: 7,
  TIME: 8,
} as const;

export const FinishCrossingsField = {
  STARTS: 1,
} as const;

export const TransferCommandField = {
  ID: 1,
  TEXT_ID: 2,
  DEBIT_ACCOUNT: 3,
  CREDIT_ACCOUNT: 4,
  DEBIT_HANDLE: 5,
  CREDIT_HANDLE: 6,
  AMOUNT: 7,
  AMOUNT_MINOR: 8,
  LEDGER: 9,
  CODE: 10,
  USER_DATA: 11,
  METADATA: 12,
  FLAGS: 13,
  TIMEOUT_MS: 14,
  PENDING_ID: 15,
  PENDING_TEXT_ID: 16,
  REVERSES: 17,
  REVERSES_TEXT_ID: 18,
  EFFECTIVE_TIME: 19,
  IMPORTED_TIME: 20,
  GROUP_ID: 21,
  GROUP_TEXT_ID: 22,
  GROUP_INDEX: 23,
  GROUP_SIZE: 24,
  LABELS: 40,
  CONDITIONS: 41,
  FORCE: 42,
  RETURN_BALANCES: 43,
  UNFORCED_SIDES: 44,
} as const;

export const LabelField = {
  KEY: 1,
  VALUE: 2,
} as const;

export const LabelsField = {
  OWN: 1,
  INHERITED: 2,
} as const;

export const LabelChangeField = {
  SET: 1,
  DELETED: 2,
} as const;

export const LabelTransferField = {
  ID: 1,
  OFFSET: 2,
  CHANGE: 3,
  INCOMING: 4,
  FROM: 5,
  START: 6,
  TRANSACTION: 7,
  INDEX: 8,
  SIZE: 9,
  SEEN: 10,
} as const;

export const ConditionsField = {
  CONDITIONS: 1,
} as const;

export const LoggedConditionField = {
  ACCOUNT: 1,
  TEST: 2,
  VALUE: 3,
  NUMBER: 4,
  PARTITION: 5,
} as const;

export const SplitField = {
  ID: 1,
  INDEX: 2,
  SIZE: 3,
  REQUEST: 4,
} as const;

export const SplitRequestField = {
  ID: 1,
  ACTION: 2,
  AMOUNT: 3,
  CODE: 4,
  USER_DATA: 5,
  METADATA: 6,
  EFFECTIVE_TIME: 7,
  SOURCES: 8,
  DESTINATIONS: 9,
  PENDING: 10,
  TIMEOUT_MS: 11,
  TRANSACTION: 12,
  KEEP_REST: 13,
  TARGETS: 14,
  LEDGER: 15,
  LABELS: 16,
  CONDITIONS: 17,
  PARTITIONS: 18,
  OPEN_HOLDS: 19,
  FORCE: 20,
  RETURN_BALANCES: 21,
  UNFORCED_ACCOUNTS: 22,
  SHARE: 23,
  IN_ORDER: 24,
  LISTED_HOLDS: 25,
  AMOUNT_LEDGER: 26,
  LISTED_GRANTS: 27,
  PER_PAYEE: 28,
  COVERS: 29,
  RECHARGE: 35,
  SINGLE: 36,
  SETTLEMENT: 40,
  MAY_WAIT: 100,
  LISTS_REFUSAL: 105,
  RESULT_WITHOUT_LEGS: 107,
} as const;

export const SplitCoverField = {
  GRANT: 1,
  OWNER: 2,
} as const;

export const SplitSettlementField = {
  RESERVED_AT: 1,
  INHERITED_KEYS: 2,
  ENDED_WITH_CAPTURE: 3,
} as const;

export const SplitOpenHoldField = {
  ID: 1,
  AMOUNT: 2,
} as const;

export const SplitListedHoldField = {
  ID: 1,
  POST_COUNT: 2,
  DEBIT_ACCOUNT: 3,
  CREDIT_ACCOUNT: 4,
} as const;

export const SplitSourceField = {
  ACCOUNT: 1,
  MAX: 2,
  KEEP: 3,
  GRANTS: 4,
} as const;

export const SplitDestinationField = {
  ACCOUNT: 1,
  AMOUNT: 2,
  SHARE: 3,
  MAX: 4,
  UP_TO: 5,
} as const;

export const SplitTargetField = {
  ID: 1,
  DEBIT_ACCOUNT: 2,
  CREDIT_ACCOUNT: 3,
  LEG: 4,
  STEP: 5,
} as const;

export const OutcomeField = {
  RESULT: 1,
  REPLAYED: 2,
  DEBIT_HANDLE: 3,
  CREDIT_HANDLE: 4,
  AMOUNT_MOVED: 5,
  LEDGER: 6,
  SCALE: 7,
  OFFSET: 8,
  TIMESTAMP: 9,
  OPENED_DEBIT: 10,
  OPENED_CREDIT: 11,
  AMOUNT_HELD: 12,
  AMOUNT_RELEASED: 13,
  HOLD: 14,
  HOLD_ID: 15,
  HOLD_TEXT_ID: 16,
  DEBIT_ACCOUNT: 17,
  CREDIT_ACCOUNT: 18,
  UNCHANGED: 19,
  KEPT_SIDE_FROZEN: 20,
} as const;

export const SetChartField = {
  LEDGER: 1,
  STRICT: 2,
  ENTRIES: 3,
  REVISION: 4,
} as const;

export const ChartEntryField = {
  PATTERN: 1,
  TYPE: 2,
  AUTO_OPEN: 3,
  DEFAULT_MIN_BALANCE: 4,
  DEFAULT_MAX_BALANCE: 5,
  SPENDING_LIMITS: 6,
  LOCKED: 7,
} as const;

export const ClosePeriodField = {
  LEDGER: 1,
  BEFORE: 2,
  SALT: 3,
} as const;

export const SealPeriodField = {
  LEDGER: 1,
  BEFORE: 2,
  ROOT: 3,
  ACCOUNTS: 4,
  TOTALS: 5,
} as const;

export const SetTimeZoneField = {
  LEDGER: 1,
  TIME_ZONE: 2,
} as const;

export const LockRowsField = {
  EPOCH: 1,
  SEQUENCE: 2,
  KEYS: 3,
  USES: 4,
} as const;

export const CommitRoundField = {
  EPOCH: 1,
  DELIVERIES: 2,
} as const;

export const RoundDeliveryField = {
  PARTITION: 1,
  NUMBER: 2,
  MAY_OPEN_ACCOUNTS: 3,
  CHUNKS: 4,
} as const;

export const ApplyRoundField = {
  NUMBER: 1,
  TIME: 2,
  EFFECTS: 3,
  MOVED_IDS: 4,
  POSITIONS: 5,
} as const;

export const RoundEffectField = {
  RESULT: 1,
  STORED: 2,
  HAS_DEBIT: 3,
  HAS_CREDIT: 4,
  LEDGER_NUMBER: 5,
  REQUESTED_UNITS: 6,
  MOVED_UNITS: 7,
  DETAIL: 8,
  PENDING_UNITS: 9,
  TRANSACTION_NOTE: 10,
  SPLIT_NOTE: 11,
  BALANCES: 12,
} as const;

export const MovedIdField = {
  ID: 1,
  TRANSACTION: 2,
  TO: 3,
} as const;

export const ChangeGuardField = {
  KEY: 1,
  OBEYS_LOCKS: 2,
  KEEPS_LIMITS: 3,
} as const;

/** The number of each command in LogRecord, and the numbers of its own fields. */
export const COMMAND_FIELDS = {
  create_ledger: [1, CreateLedgerField],
  open_account: [2, OpenAccountField],
  transfer: [3, TransferCommandField],
  expire_hold: [5, ExpireHoldField],
  update_account: [6, UpdateAccountField],
  set_dedup_age: [7, SetDedupAgeField],
  create_access_key: [8, CreateAccessKeyField],
  revoke_access_key: [9, RevokeAccessKeyField],
  set_access_policy: [10, SetAccessPolicyField],
  create_stream: [20, CreateStreamField],
  delete_stream: [21, DeleteStreamField],
  place_group: [22, PlaceGroupField],
  commit_positions: [23, CommitPositionsField],
  create_webhook: [24, CreateWebhookField],
  delete_webhook: [25, DeleteWebhookField],
  report_webhook: [26, ReportWebhookField],
  rotate_webhook_secret: [27, RotateWebhookSecretField],
  delete_consumer: [28, DeleteConsumerField],
  update_webhook: [29, UpdateWebhookField],
  start_crossing: [30, StartCrossingField],
  reserve_crossing: [31, ReserveCrossingField],
  decide_crossing: [32, DecideCrossingField],
  settle_crossing: [33, SettleCrossingField],
  finish_crossings: [34, FinishCrossingsField],
  resolve_crossing: [35, ResolveCrossingField],
  set_chart: [60, SetChartField],
  close_period: [61, ClosePeriodField],
  seal_period: [62, SealPeriodField],
  set_time_zone: [63, SetTimeZoneField],
  claim_id: [36, ClaimIdField],
  check_crossing: [37, CheckCrossingField],
  split: [40, SplitField],
  label_transfer: [41, LabelTransferField],
  lock_rows: [50, LockRowsField],
  commit_round: [51, CommitRoundField],
  apply_round: [52, ApplyRoundField],
  use_placement_keys: [70, UsePlacementKeysField],
  set_replication: [110, SetReplicationField],
  update_consumer: [111, UpdateConsumerField],
} as const;

/** One letter per field number, as `MessageFields.read` takes them: `b` for bytes, `n` for a varint, `-` if unused. */
export const WIRE_TYPES = {
  Transfer: 'bbbbbnnbnnnbnnbnnb---------------------bbnbnnn',
  Condition: 'bnbbbb',
  LogRecord: 'bbbbbbbbbb----bb---bbbbbbbbbbbbbbbbbb--bb--------bbb-------bbbb------b---------------------------------------bb',
  SeenOffset: 'nn',
  CreateLedger: 'bnnnbbb',
  OpenAccount: 'bbnnbbnbnbb----------------------------b',
  LoggedGrant: 'bnn',
  UpdateAccount: 'bnnnbbnnbnnn---------------------------b',
  LoggedSpendingLimits: 'bn',
  LoggedSpendingLimit: 'bnnb',
  LoggedTimeZone: 'bnb',
  LoggedOffsetChange: 'nnnnn',
  ExpireHold: '',
  UsePlacementKeys: 'n',
  SetReplication: 'nb',
  SetDedupAge: 'n',
  CreateAccessKey: 'bbb',
  RevokeAccessKey: 'b',
  SetAccessPolicy: 'b',
  CreateStream: 'bnnnn',
  DeleteStream: 'b',
  PlaceGroup: 'nb',
  CommitPositions: 'bbb',
  ConsumerPosition: 'nnn',
  DeleteConsumer: 'bb',
  UpdateConsumer: 'bbbnnnn',
  ConsumerFilter: 'nbbb',
  CreateWebhook: 'bbbbnbb',
  UpdateWebhook: 'bbnbnnn',
  DeleteWebhook: 'b',
  ReportWebhook: 'bnb',
  RotateWebhookSecret: 'bbn',
  StartCrossing: 'bnnnbbbnnn-----------------------------------------------------------------------------------------nbnnnnnbnb-n',
  CheckCrossing: 'bbbnnn',
  ClaimId: 'bbnnnn',
  Proposal: 'nnnb',
  ReserveCrossing: 'nnnnbbnbbnn-----------------------------------------------------------------------------------------b',
  DecideCrossing: 'nnnn-----------------------------------------------------------------------------------------------nnn',
  SettleCrossing: 'nnnnn----------------------------------n',
  ResolveCrossing: 'nnnnbbbn',
  FinishCrossings: 'b',
  TransferCommand: 'bbbbnnbbbnnbnnbbbbnnbbnn---------------bbnnn',
  Label: 'bb',
  Labels: 'bb',
  LabelChange: 'bb',
  LabelTransfer: 'bnbnnnbnnb',
  Conditions: 'b',
  LoggedCondition: 'bnbnn',
  Split: 'bnnb',
  SplitRequest: 'bnbnnbnbbnnbnbbbbbbnnbbnbbbnb-----nn---b-----------------------------------------------------------n----n-n',
  SplitCover: 'bb',
  SplitSettlement: 'nbn',
  SplitOpenHold: 'bb',
  SplitListedHold: 'bnbb',
  SplitSource: 'bbbn',
  SplitDestination: 'bbbbb',
  SplitTarget: 'bbbnn',
  Outcome: 'nnnnbbnnnnnbbnbbbbnn',
  SetChart: 'bnbn',
  ChartEntry: 'bnnbbbn',
  ClosePeriod: 'bnb',
  SealPeriod: 'bnbnb',
  SetTimeZone: 'bb',
  LockRows: 'nnbb',
  CommitRound: 'nb',
  RoundDelivery: 'nnnb',
  ApplyRound: 'nnbbb',
  RoundEffect: 'nnnnnbbnbbbb',
  MovedId: 'bnn',
  ChangeGuard: 'bnn',
} as const;
