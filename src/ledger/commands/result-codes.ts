/**
 * All command results, and how gRPC and HTTP report them.
 *
 * `ResultCode` mirrors `ledger.v1.ResultCode` in proto/ledger/v1/record.proto, whose numbers are stored in the log and
 * in outcome rows. Validation errors have a name but no number, because invalid commands never reach the log.
 */

/** The gRPC status codes that results are mapped to. */
export type ResultGrpcCode =
  | 'OK'
  | 'INVALID_ARGUMENT'
  | 'ALREADY_EXISTS'
  | 'NOT_FOUND'
  | 'FAILED_PRECONDITION'
  | 'RESOURCE_EXHAUSTED'
  | 'UNAVAILABLE';

export interface ResultInfo {
  /**
   * The name of the `ResultCode` in lower case, as both gRPC and HTTP report it. `ErrorInfo.reason` has the same name
   * in upper case.
   */
  readonly name: string;
  /** A one-sentence description of the result; empty for `ok`. */
  readonly message: string;
  readonly grpc: ResultGrpcCode;
  readonly http: number;
  /** Whether the refusal uses up ("burns") the id, so that every retry with that id gets the same refusal. */
  readonly burns: boolean;
}

type ResultDetails = Omit<ResultInfo, 'name'>;

const refusalDetails = (message: string): ResultDetails => ({
  message,
  grpc: 'FAILED_PRECONDITION',
  http: 422,
  burns: false,
});
const burningRefusal = (message: string): ResultDetails => ({ ...refusalDetails(message), burns: true });
const notFound = (message: string, burns: boolean): ResultDetails => ({ message, grpc: 'NOT_FOUND', http: 422, burns });
const accountNotFound = (side: 'debit' | 'credit'): ResultDetails =>
  notFound(`The ${side} account does not exist. For auto_open to open it, the transfer must name its ledger.`, true);
const conflictDetails = (difference: string): ResultDetails => ({
  message: `This already exists with ${difference}; nothing was changed.`,
  grpc: 'ALREADY_EXISTS',
  http: 409,
  burns: false,
});
const unavailable = (message: string): ResultDetails => ({ message, grpc: 'UNAVAILABLE', http: 503, burns: false });
const malformed = (message: string): ResultDetails => ({ message, grpc: 'INVALID_ARGUMENT', http: 400, burns: false });

const VALIDATION_MESSAGES = {
  id_invalid: 'An id is a UUID (not all zeros or all ones) or any other text of 1 to 64 bytes.',
  account_name_invalid: 'An account name is 1 to 128 bytes of UTF-8 without U+0000.',
  debit_account_required: 'The debit account (the payer) is missing, or is given both by name and by handle.',
  debit_account_invalid: 'The debit account is not a valid account name.',
  credit_account_required: 'The credit account (the payee) is missing, or is given both by name and by handle.',
  credit_account_invalid: 'The credit account is not a valid account name.',
  amount_invalid: 'The amount must be a plain decimal, such as 12 or 12.50.',
  amount_must_not_be_zero: "The amount must be above zero at the ledger's scale.",
  amount_too_large: "The amount has more than 38 digits at the ledger's scale.",
  amount_precision: 'The amount has more decimal places than the ledger allows.',
  accounts_must_be_different: 'The debit and credit accounts must be different.',
  flags_invalid: 'The transfer has a kind or flag that is unknown or not allowed here.',
  id_must_carry_time:
    'This cluster remembers ids for a limited time, so an id must contain its time: use a UUIDv7, ULID or KSUID.',
  pending_id_invalid: 'A post or a void needs a valid pending id; no other transfer has one.',
  reverses_invalid: 'Only a plain transfer can reverse another one, which it names by a valid id.',
  timeout_invalid: 'Only a pending transfer that is not imported has a timeout, of at most 100 years.',
  amount_not_allowed: 'A void releases the whole hold and takes no amount, unless it has keep_rest.',
  balancing_not_allowed: 'Only plain and pending transfers can be balancing.',
  time_invalid:
    'A time is microseconds since the Unix epoch, below 2^53. Seconds, milliseconds and dates in digits are refused.',
  group_invalid: 'A transaction (linked group) needs a valid id and 1 to 8,190 consecutive transfers in one call.',
  metadata_too_large: 'Metadata is at most 1,024 bytes.',
  ledger_code_invalid: 'A ledger code is 1 to 32 letters, digits, "_", "-" or ".".',
  scale_invalid: 'A scale is a whole number from 0 to 18.',
  rounding_invalid: 'Rounding is ROUNDING_REJECT or ROUNDING_HALF_UP.',
  limits_invalid: 'A minimum is a decimal of at most zero, a maximum one of at least zero, each with up to 38 digits.',
  change_empty: 'Nothing would change: give a limit, or say whether the account is closed.',
  rows_length_invalid: 'Packed rows are one or more whole rows of 64 bytes.',
  batch_empty: 'A batch needs at least one item.',
  batch_too_large: 'A batch has at most 8,190 items.',
  partitions_must_be_same: 'A transaction that spans several ledger partitions can contain at most 1,000 transfers.',
  labels_invalid:
    'Labels are key-value pairs of strings without NUL characters. Each key has 1 to 64 bytes and appears only once.',
  condition_invalid:
    'A condition names an account and at least one of version, available_gte, posted_less_holds_gte, posted_gte and posted_lte.',
  send_invalid: 'A send needs 1 to 32 different sources and 1 to 250 destinations, whose shares sum to 100%.',
  keep_rest_invalid: 'Only a post or a void of a hold can keep the rest, and it needs an amount.',
  id_ambiguous: 'Payers in several partitions of the ledger have used this id. Specify the accounts of the transfer.',
  // The REST endpoint for transfers uses the following names and messages for some of the errors above.
  request_id_invalid: 'transfer request ID must be valid UUID',
  from_required: 'transfer sender account is required',
  to_required: 'transfer recipient account is required',
  amount_lt_min: 'The amount is below the smallest unit of the ledger.',
} as const;

export type ValidationErrorName = keyof typeof VALIDATION_MESSAGES;

/** A node gives this result before the transfer reaches the log. Other calls fail with the reason MEMORY_FULL. */
export const MEMORY_FULL_RESULT: ResultInfo = {
  name: 'memory_full',
  message: "A node's memory is nearly full. Nothing was done.",
  grpc: 'RESOURCE_EXHAUSTED',
  http: 429,
  burns: false,
};

/** Errors that can be detected without reading the state. The command is refused before it reaches the log. */
export const VALIDATION_ERRORS = Object.fromEntries(
  Object.entries(VALIDATION_MESSAGES).map(([name, message]) => [name, { name, ...malformed(message) }]),
) as Readonly<Record<ValidationErrorName, ResultInfo>>;

export enum ResultCode {
  OK = 0,
  DEBIT_ACCOUNT_NOT_FOUND = 1,
  CREDIT_ACCOUNT_NOT_FOUND = 2,
  ACCOUNTS_MUST_HAVE_THE_SAME_LEDGER = 3,
  DEBIT_ACCOUNT_CLOSED = 4,
  CREDIT_ACCOUNT_CLOSED = 5,
  INSUFFICIENT_FUNDS = 6,
  EXCEEDS_MAX_BALANCE = 7,
  OVERFLOW = 8,
  EXISTS_WITH_DIFFERENT_DEBIT_ACCOUNT = 9,
  EXISTS_WITH_DIFFERENT_CREDIT_ACCOUNT = 10,
  EXISTS_WITH_DIFFERENT_AMOUNT = 11,
  EXISTS_WITH_DIFFERENT_CODE = 12,
  EXISTS_WITH_DIFFERENT_USER_DATA = 13,
  EXISTS_WITH_DIFFERENT_METADATA = 14,
  EXISTS_WITH_DIFFERENT_FLAGS = 15,
  LEDGER_NOT_FOUND = 16,
  EXISTS_WITH_DIFFERENT_LEDGER = 17,
  EXISTS_WITH_DIFFERENT_LIMITS = 18,
  EXISTS_WITH_DIFFERENT_SCALE = 19,
  EXISTS_WITH_DIFFERENT_OPTIONS = 20,
  MALFORMED_RECORD = 21,
  AMOUNT_PRECISION = 22,
  AMOUNT_MUST_NOT_BE_ZERO = 23,
  AMOUNT_TOO_LARGE = 24,
  ACCOUNTS_MUST_BE_DIFFERENT = 25,
  PENDING_TRANSFER_NOT_FOUND = 26,
  PENDING_TRANSFER_NOT_PENDING = 27,
  PENDING_TRANSFER_HAS_DIFFERENT_ACCOUNTS = 28,
  PENDING_TRANSFER_AMOUNT_EXCEEDED = 29,
  PENDING_TRANSFER_ALREADY_POSTED = 30,
  PENDING_TRANSFER_ALREADY_VOIDED = 31,
  PENDING_TRANSFER_EXPIRED = 32,
  LINKED_TRANSFER_FAILED = 33,
  LIMIT_VIOLATED = 34,
  ID_EXPIRED = 35,
  ACCOUNT_NOT_FOUND = 36,
  REVERSED_TRANSFER_NOT_FOUND = 37,
  REVERSED_TRANSFER_NOT_POSTED = 38,
  REVERSED_TRANSFER_HAS_DIFFERENT_ACCOUNTS = 39,
  REVERSED_TRANSFER_AMOUNT_EXCEEDED = 40,
  EXISTS = 41,
  EXISTS_WITH_DIFFERENT_PENDING_ID = 42,
  EXISTS_WITH_DIFFERENT_REVERSES = 43,
  EXISTS_WITH_DIFFERENT_TIMEOUT = 44,
  EXISTS_WITH_DIFFERENT_EFFECTIVE_TIME = 45,
  EXISTS_WITH_DIFFERENT_IMPORTED_TIME = 46,
  EXISTS_WITH_DIFFERENT_TRANSFERS = 47,
  ID_MUST_CARRY_TIME = 48,
  IMPORTED_TIME_IN_FUTURE = 49,
  TRANSFER_UNDER_WAY = 50,
  PARTITION_UNAVAILABLE = 51,
  EXISTS_WITH_DIFFERENT_LABELS = 52,
  LABELS_TOO_LARGE = 53,
  CONDITION_FAILED = 54,
  SOURCE_UNLIMITED = 55,
  SEND_AMOUNTS_MISMATCH = 56,
  RECORD_UNUSED = 57,
  ACCOUNT_NOT_IN_CHART = 70,
  PERIOD_CLOSED = 71,
  CLOSE_TIME_IN_FUTURE = 72,
  TOO_MANY_CLOSED_PERIODS = 73,
  DEBIT_ACCOUNT_FROZEN = 80,
  CREDIT_ACCOUNT_FROZEN = 81,
  SPENDING_LIMIT_EXCEEDED = 82,
  AMOUNT_NOT_DIVISIBLE = 83,
  SETTING_LOCKED = 84,
  EXISTS_WITH_DIFFERENT_CHANGE = 85,
  GRANT_INVALID = 86,
  TOO_MANY_GRANTS = 87,
  EXISTS_WITH_DIFFERENT_GRANT = 88,
  GRANTS_CHANGED = 89,
  SOURCE_MAY_OVERDRAW = 90,
  GRANT_OVERDRAWN = 91,
  EXISTS_WITH_DIFFERENT_KIND = 92,
  TOO_MANY_TRANSFERS = 95,
  SPENDING_LIMIT_DROPPED = 100,
}

/**
 * The replicated state counts the transfers for each result code below this number. This number is part of the state
 * hash, so it must not change. Transfers with higher codes are counted in memory only.
 */
export const RESULT_CODE_COUNT = 50;

const RESULT_DETAILS: Record<ResultCode, ResultDetails> = {
  [ResultCode.OK]: { message: '', grpc: 'OK', http: 201, burns: false },
  [ResultCode.DEBIT_ACCOUNT_NOT_FOUND]: accountNotFound('debit'),
  [ResultCode.CREDIT_ACCOUNT_NOT_FOUND]: accountNotFound('credit'),
  [ResultCode.ACCOUNTS_MUST_HAVE_THE_SAME_LEDGER]: refusalDetails(
    'The accounts are in different ledgers, or not in the ledger that the transfer names. If a transaction is in several ledgers, the amount of a post, void or refund needs a ledger.',
  ),
  [ResultCode.DEBIT_ACCOUNT_CLOSED]: burningRefusal('The debit account is closed.'),
  [ResultCode.CREDIT_ACCOUNT_CLOSED]: burningRefusal('The credit account is closed.'),
  [ResultCode.INSUFFICIENT_FUNDS]: burningRefusal(
    'The debit account has less available than the amount of the transfer.',
  ),
  [ResultCode.EXCEEDS_MAX_BALANCE]: burningRefusal('The credit account would exceed its maximum balance.'),
  [ResultCode.OVERFLOW]: refusalDetails("An account's total debits or credits would exceed 38 digits."),
  [ResultCode.EXISTS_WITH_DIFFERENT_DEBIT_ACCOUNT]: conflictDetails('another debit account'),
  [ResultCode.EXISTS_WITH_DIFFERENT_CREDIT_ACCOUNT]: conflictDetails('another credit account'),
  [ResultCode.EXISTS_WITH_DIFFERENT_AMOUNT]: conflictDetails('another amount'),
  [ResultCode.EXISTS_WITH_DIFFERENT_CODE]: conflictDetails('another code'),
  [ResultCode.EXISTS_WITH_DIFFERENT_USER_DATA]: conflictDetails('other user data'),
  [ResultCode.EXISTS_WITH_DIFFERENT_METADATA]: conflictDetails('other metadata'),
  [ResultCode.EXISTS_WITH_DIFFERENT_FLAGS]: conflictDetails('other flags'),
  [ResultCode.LEDGER_NOT_FOUND]: notFound('The ledger does not exist.', false),
  [ResultCode.EXISTS_WITH_DIFFERENT_LEDGER]: conflictDetails('another ledger'),
  [ResultCode.EXISTS_WITH_DIFFERENT_LIMITS]: conflictDetails('other limits'),
  [ResultCode.EXISTS_WITH_DIFFERENT_SCALE]: conflictDetails('another scale'),
  [ResultCode.EXISTS_WITH_DIFFERENT_OPTIONS]: conflictDetails('another auto_open or rounding'),
  [ResultCode.MALFORMED_RECORD]: malformed('The record could not be decoded and changed nothing.'),
  [ResultCode.AMOUNT_PRECISION]: VALIDATION_ERRORS.amount_precision,
  [ResultCode.AMOUNT_MUST_NOT_BE_ZERO]: VALIDATION_ERRORS.amount_must_not_be_zero,
  [ResultCode.AMOUNT_TOO_LARGE]: VALIDATION_ERRORS.amount_too_large,
  [ResultCode.ACCOUNTS_MUST_BE_DIFFERENT]: VALIDATION_ERRORS.accounts_must_be_different,
  [ResultCode.PENDING_TRANSFER_NOT_FOUND]: refusalDetails('There is no pending transfer with this id.'),
  [ResultCode.PENDING_TRANSFER_NOT_PENDING]: refusalDetails('The transfer with this id is not a pending one.'),
  [ResultCode.PENDING_TRANSFER_HAS_DIFFERENT_ACCOUNTS]: refusalDetails(
    'The hold is between different accounts than the ones given.',
  ),
  [ResultCode.PENDING_TRANSFER_AMOUNT_EXCEEDED]: refusalDetails(
    'The amount exceeds what is held. For a transaction, give what its payers pay, and not the sum of its transfers.',
  ),
  [ResultCode.PENDING_TRANSFER_ALREADY_POSTED]: refusalDetails('The hold has already been posted.'),
  [ResultCode.PENDING_TRANSFER_ALREADY_VOIDED]: refusalDetails('The hold has already been voided.'),
  [ResultCode.PENDING_TRANSFER_EXPIRED]: refusalDetails('The hold has expired.'),
  [ResultCode.LINKED_TRANSFER_FAILED]: refusalDetails(
    'Another transfer in the transaction failed, so none of its transfers were applied.',
  ),
  [ResultCode.LIMIT_VIOLATED]: refusalDetails("The account's balance, including holds, is outside the new limits."),
  [ResultCode.ID_EXPIRED]: refusalDetails(
    'The id is older than the cluster remembers ids, so it may have been used before.',
  ),
  [ResultCode.ACCOUNT_NOT_FOUND]: notFound('The account does not exist.', false),
  [ResultCode.REVERSED_TRANSFER_NOT_FOUND]: refusalDetails(
    'There is no transfer with the id to reverse. For a send or a transaction, use the call for transactions.',
  ),
  [ResultCode.REVERSED_TRANSFER_NOT_POSTED]: refusalDetails(
    'The transfer to reverse moved no money: it was refused, is pending, or is a void.',
  ),
  [ResultCode.REVERSED_TRANSFER_HAS_DIFFERENT_ACCOUNTS]: refusalDetails(
    "A reversal goes from the original transfer's payee back to its payer.",
  ),
  [ResultCode.REVERSED_TRANSFER_AMOUNT_EXCEEDED]: refusalDetails(
    'All reversals of a transfer together cannot exceed what it moved. For a transaction, give what its payers get back, or no amount to refund the rest. After a won dispute, reverse the win instead of the payment. If a dispute exceeds the payment, reverse the rest and transfer the difference.',
  ),
  [ResultCode.EXISTS]: {
    ...conflictDetails(''),
    message: 'A transfer with this id already exists outside this transaction, so the transaction was not applied.',
  },
  [ResultCode.EXISTS_WITH_DIFFERENT_PENDING_ID]: conflictDetails('another pending id'),
  [ResultCode.EXISTS_WITH_DIFFERENT_REVERSES]: conflictDetails('another transfer to reverse'),
  [ResultCode.EXISTS_WITH_DIFFERENT_TIMEOUT]: conflictDetails('another timeout'),
  [ResultCode.EXISTS_WITH_DIFFERENT_EFFECTIVE_TIME]: conflictDetails('another effective time'),
  [ResultCode.EXISTS_WITH_DIFFERENT_IMPORTED_TIME]: conflictDetails('another imported time'),
  [ResultCode.EXISTS_WITH_DIFFERENT_TRANSFERS]: conflictDetails('other transfers, or in another order'),
  [ResultCode.ID_MUST_CARRY_TIME]: VALIDATION_ERRORS.id_must_carry_time,
  [ResultCode.IMPORTED_TIME_IN_FUTURE]: refusalDetails("The imported time is later than the ledger's own time."),
  [ResultCode.TRANSFER_UNDER_WAY]: unavailable(
    'The cross-partition transfer is in progress and may still succeed. Retry with the same id to get its result.',
  ),
  [ResultCode.PARTITION_UNAVAILABLE]: unavailable(
    'The transfer had to wait for another partition of the ledger, which did not answer in time. Nothing was done; try again.',
  ),
  [ResultCode.EXISTS_WITH_DIFFERENT_LABELS]: conflictDetails('other labels'),
  [ResultCode.LABELS_TOO_LARGE]: malformed(
    'A transfer or an account has at most 32 labels, with 2,048 bytes of keys and values in all, including inherited ones.',
  ),
  [ResultCode.CONDITION_FAILED]: burningRefusal('A condition of the request was not met.'),
  [ResultCode.SOURCE_UNLIMITED]: malformed('To send everything, each source needs a minimum balance, a keep or a max.'),
  [ResultCode.SEND_AMOUNTS_MISMATCH]: malformed(
    'The fixed amounts must not exceed the amount, and must add up to it if no destination has a share.',
  ),
  [ResultCode.RECORD_UNUSED]: refusalDetails(
    'The record was reserved for a transfer that turned out not to be needed.',
  ),
  [ResultCode.ACCOUNT_NOT_IN_CHART]: refusalDetails(
    "The account does not exist, and its name matches no pattern of the ledger's chart.",
  ),
  [ResultCode.PERIOD_CLOSED]: refusalDetails('The effective time is in a closed period. Give a later one, or none.'),
  [ResultCode.CLOSE_TIME_IN_FUTURE]: refusalDetails(
    "A period cannot be closed before it has ended by the ledger's clock.",
  ),
  [ResultCode.TOO_MANY_CLOSED_PERIODS]: refusalDetails('A ledger has at most 10,000 closed periods.'),
  [ResultCode.DEBIT_ACCOUNT_FROZEN]: burningRefusal('The debit account is frozen for debits.'),
  [ResultCode.CREDIT_ACCOUNT_FROZEN]: burningRefusal('The credit account is frozen for credits.'),
  [ResultCode.SPENDING_LIMIT_EXCEEDED]: burningRefusal('The debit account would exceed one of its spending limits.'),
  [ResultCode.AMOUNT_NOT_DIVISIBLE]: refusalDetails(
    'This part cannot be divided among the transfers: no account is a net payer, the share is less than one unit, or divide is in_order or per_payee for several payers whose money passes through an account.',
  ),
  [ResultCode.SETTING_LOCKED]: refusalDetails(
    'The freeze or the limits are locked, so only an administrator can change them, or close the account or its grants. Spending limits from the chart must be locked in the chart.',
  ),
  [ResultCode.SPENDING_LIMIT_DROPPED]: refusalDetails(
    'The request leaves out a spending limit of the account or the chart, or gives it another time zone. List all present limits with their zones, or set replace_limits (--replace-limits) to drop the others.',
  ),
  [ResultCode.EXISTS_WITH_DIFFERENT_CHANGE]: {
    ...conflictDetails(''),
    message: 'The idempotency key was used for another change; nothing was changed.',
  },
  [ResultCode.GRANT_INVALID]: refusalDetails(
    "The owner of a grant must exist in the same ledger and partition and must not be a grant, the grant's name must begin with the owner's name and a colon, and its minimum balance can only be 0.",
  ),
  [ResultCode.TOO_MANY_GRANTS]: refusalDetails(
    'The owner already has 100 open and unexpired grants. Add the credits to one of those, or close one.',
  ),
  [ResultCode.EXISTS_WITH_DIFFERENT_GRANT]: conflictDetails('other terms of a grant'),
  [ResultCode.EXISTS_WITH_DIFFERENT_KIND]: {
    ...conflictDetails(''),
    message:
      'Another kind of request has used this id, and may have paid: a send or transaction if this is a transfer, and otherwise a transfer. Nothing was changed. Look that request up before you pay under a new id.',
  },
  [ResultCode.SOURCE_MAY_OVERDRAW]: refusalDetails(
    'A source has a negative minimum balance, so sending everything would include its overdraft. Give that source a keep of 0 to send only what it has, a negative keep to use the overdraft, or a max.',
  ),
  [ResultCode.GRANT_OVERDRAWN]: refusalDetails(
    'A grant cannot fall below zero, even with force. Force a send from the grant or a reversal of a whole transaction instead, and its owner pays the rest if you may force the owner too. For a hold, add the owner as the last source.',
  ),
  [ResultCode.GRANTS_CHANGED]: unavailable(
    "The owner's grants changed while the send was on its way. Nothing was done; try again.",
  ),
  [ResultCode.TOO_MANY_TRANSFERS]: refusalDetails(
    'The send would make more than 1,000 transfers, because each grant pays each destination. Send smaller amounts, or pay one account and divide its money with a second send.',
  ),
};

const INFO_BY_CODE = Object.fromEntries(
  Object.entries(RESULT_DETAILS).map(([code, details]) => [
    code,
    { ...details, name: ResultCode[Number(code)]?.toLowerCase() },
  ]),
) as Record<ResultCode, ResultInfo>;

const INFO_BY_NAME = new Map<string, ResultInfo>(
  [MEMORY_FULL_RESULT, ...Object.values(VALIDATION_ERRORS), ...Object.values(INFO_BY_CODE)].map((info) => [
    info.name,
    info,
  ]),
);
const CODE_BY_NAME = new Map<string, ResultCode>(
  Object.entries(INFO_BY_CODE).map(([code, info]) => [info.name, Number(code) as ResultCode]),
);

/** Throws a RangeError for an unknown result code, which only a bug can cause. */
export function resultInfo(code: ResultCode): ResultInfo {
  const info = INFO_BY_CODE[code] as ResultInfo | undefined;
  if (info === undefined) throw new RangeError(`There is no result with the number ${String(code)}.`);
  return info;
}

/** Whether this program knows a result with this number. */
export function isResultCode(code: number): code is ResultCode {
  return code in INFO_BY_CODE;
}

/** Returns the lower-case name of a result, such as `insufficient_funds` for `ResultCode.INSUFFICIENT_FUNDS`. */
export function resultName(code: ResultCode): string {
  return resultInfo(code).name;
}

/** Returns the code of a result name, or undefined for an unknown name or a validation error, which has no code. */
export function resultCodeByName(name: string): ResultCode | undefined {
  return CODE_BY_NAME.get(name);
}

/** Looks up a result or a validation error. Returns undefined for an unknown name. */
export function resultInfoByName(name: string): ResultInfo | undefined {
  return INFO_BY_NAME.get(name);
}

/** Whether a transfer with this result uses up its id, so that every retry gets the same refusal. */
export function burnsId(code: ResultCode): boolean {
  return INFO_BY_CODE[code].burns;
}
