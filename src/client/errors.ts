/** The client's errors, and the rules that decide whether a retry can help. */
import { status, type ServiceError } from '@grpc/grpc-js';
import { endingOfReason, REQUEST_UNREAD, REQUEST_UNREAD_DETAILS } from '../errors/endings';
import { type ErrorInfo, type RpcStatus, statusOf } from '../proto/rpc-status';
import { fieldsInStack, keepInStack } from './stack-fields';
import { type Reconciliation } from './accounting/accounting-types';
import { type FlowOutcome, type Settlement } from './flows/flow-types';
import { type ErrorReason, type ResultName } from './names';
import {
  type ItemOutcome,
  type OpenAccountOutcome,
  type RowsOutcome,
  type TransactionOutcome,
  type TransferOutcome,
} from './types';

/** Names of the canonical gRPC codes. */
export type ErrorCode = keyof typeof status;

export interface LedgerErrorOptions {
  readonly retryAfterMs?: number | undefined;
  readonly details?: Readonly<Record<string, string>> | undefined;
  readonly address?: string | undefined;
  readonly cause?: unknown;
  readonly id?: string | undefined;
  readonly ids?: readonly string[] | undefined;
  readonly result?: ResultName | undefined;
  readonly outcome?: LedgerError['outcome'];
  readonly outcomes?: LedgerError['outcomes'];
}

/** The error of a call that has failed, or of a write that the ledger has refused. Only the latter has a `result`. */
export class LedgerError extends Error {
  /** How long to wait before the next attempt, if the server specified a delay. */
  readonly retryAfterMs: number | undefined;
  /** Machine-readable details, such as `first_offset`. */
  readonly details: Readonly<Record<string, string>>;
  /** Address of the server that reported the error, or undefined if the error originated in the client. */
  readonly address: string | undefined;
  /**
   * Id of the transfer or transaction, including an id that the client generated. A write that is resent with this id
   * is never applied twice.
   */
  readonly id: string | undefined;
  /** For a call with several items: the transfer ids, account names or ledger codes, in order. */
  readonly ids: readonly string[] | undefined;
  /**
   * Why the ledger refused the write or, in a list, the first of the refused items. `reason` is the same in upper case.
   *
   * @example
   * if (error instanceof LedgerError && error.result === 'insufficient_funds') console.log('declined');
   */
  readonly result: ResultName | undefined;
  /** What a call without a list would have resolved to with `refusals: 'return'`. */
  readonly outcome:
    | TransferOutcome
    | TransactionOutcome
    | FlowOutcome
    | Settlement
    | RowsOutcome
    | Reconciliation
    | undefined;
  /**
   * For a call with a list: the outcome of each item, in order. Those with the result `ok` have been applied. In
   * `transfers()`, a transfer that got no outcome has its error here.
   */
  readonly outcomes:
    | readonly ((ItemOutcome & Partial<TransferOutcome & OpenAccountOutcome>) | LedgerError)[]
    | undefined;
  /**
   * True if the write, or part of it, may have been applied. False if it was not applied and never will be, or if the
   * error has the outcome of each of its items.
   *
   * @example
   * if (error instanceof LedgerError && error.outcomeUnknown) await client.transfer({ ...payment, id: error.id });
   */
  readonly outcomeUnknown: boolean;

  constructor(
    /** Canonical gRPC code. */
    readonly code: ErrorCode,
    /** Stable identifier in UPPER_SNAKE_CASE. `ledger errors REASON` explains it. */
    readonly reason: ErrorReason,
    message: string,
    options: LedgerErrorOptions = {},
  ) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.name = 'LedgerError';
    this.retryAfterMs = options.retryAfterMs;
    this.details = options.details ?? {};
    this.address = options.address;
    this.id = options.id;
    this.ids = options.ids;
    this.result = options.result;
    this.outcome = options.outcome;
    this.outcomes = options.outcomes;
    this.outcomeUnknown = reason === 'OUTCOME_UNKNOWN' || this.details.period_closed === 'true';
    keepInStack(this, {
      code,
      reason,
      id: options.id,
      result: options.result,
      period_closed: this.details.period_closed,
    });
  }

  /** Also recognizes the errors of another copy of this package, which bundlers such as that of Next.js create. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    if (Object.prototype.isPrototypeOf.call(this.prototype, value as object)) return true;
    const { name, outcomeUnknown } = (value ?? {}) as Partial<LedgerError>;
    return this === LedgerError && name === 'LedgerError' && typeof outcomeUnknown === 'boolean';
  }

  /**
   * Restores an error that has passed through JSON, `postMessage` or `structuredClone`. The last two keep only its code,
   * reason, result, message and id. Returns undefined for any other value.
   *
   * @example
   * const error = LedgerError.from(thrown);
   */
  static from(value: unknown): LedgerError | undefined {
    const copy = (value ?? {}) as Partial<LedgerError>;
    const fields: Partial<LedgerError> = value instanceof LedgerError ? value : fieldsInStack(copy.stack);
    if (fields.code === undefined || fields.reason === undefined) return undefined;
    const outcomes = fields.outcomes?.map((outcome) => LedgerError.from(outcome) ?? outcome);
    return new LedgerError(fields.code, fields.reason, copy.message ?? '', { ...fields, outcomes, cause: copy.cause });
  }

  /** Adds the message, which `JSON.stringify` omits from an error, and writes the bigints of outcomes as text. */
  toJSON(): object {
    const withoutBigint = (_: string, value: unknown): unknown => (typeof value === 'bigint' ? String(value) : value);
    return JSON.parse(JSON.stringify({ ...this, message: this.message }, withoutBigint)) as object;
  }
}

/** Reasons for errors that originate in the client. */
export const ClientReason = {
  /** No known address answered. */
  NO_CLUSTER: 'NO_CLUSTER',
  /** The server at this address belongs to another cluster. No request was sent to it. */
  OTHER_CLUSTER: 'OTHER_CLUSTER',
  /** The connection failed during the call, before a response arrived. */
  CONNECTION_LOST: 'CONNECTION_LOST',
  /** There was no connection to the server, so nothing was sent. */
  NOT_CONNECTED: 'NOT_CONNECTED',
  /** The call timed out. */
  DEADLINE: 'DEADLINE',
  OUTCOME_UNKNOWN: 'OUTCOME_UNKNOWN',
  CLIENT_CLOSED: 'CLIENT_CLOSED',
  /** The caller's `signal` was aborted. */
  ABORTED: 'ABORTED',
  /** Too many calls are already waiting. */
  BACKLOG_FULL: 'BACKLOG_FULL',
  INVALID_ARGUMENT: 'INVALID_ARGUMENT',
} as const;

/** Status codes with which grpc-js ends a call when the connection or the server is lost. */
const TRANSPORT_CODES = new Set<number>([
  status.UNAVAILABLE,
  status.CANCELLED,
  status.UNKNOWN,
  status.INTERNAL,
  status.ABORTED,
]);

/**
 * Converts a gRPC error to a LedgerError. An error without a reason comes from the transport, not from the server's
 * code.
 * @param hasOneRequest false for a stream of requests. If grpc-js refuses to send one, it abandons the earlier ones
 */
export function fromServiceError(error: ServiceError, address: string, hasOneRequest = false): LedgerError {
  const details = statusOf(error);
  const code = (status[error.code] ?? 'UNKNOWN') as ErrorCode;
  if (details?.errorInfo) return fromRpcStatus(details, details.errorInfo, address, error);
  const reason = transportReason(error) ?? code;
  const isUnread =
    reason === 'RESOURCE_EXHAUSTED' &&
    (error.details.endsWith(REQUEST_UNREAD) ||
      (hasOneRequest && error.details.startsWith('Attempted to send message')));
  const options = { address, cause: error, details: isUnread ? REQUEST_UNREAD_DETAILS : undefined };
  return new LedgerError(code, reason, `${address}: ${transportMessage(error.details)}`, options);
}

/** Converts an error that the server reported to a LedgerError. */
export function fromRpcStatus(
  { code, message, retryAfterMs }: RpcStatus,
  { reason, metadata }: ErrorInfo,
  address: string,
  cause?: ServiceError,
): LedgerError {
  const name = (status[code] ?? 'UNKNOWN') as ErrorCode;
  return new LedgerError(name, reason, message, { retryAfterMs, details: metadata, address, cause });
}

/**
 * Matches the grpc-js messages that mean nothing was sent, or that the server refused the stream without processing any
 * of it (REFUSED_STREAM, RFC 9113, 8.7). If grpc-js changes its wording, such errors are treated as CONNECTION_LOST,
 * which is the safe fallback.
 */
const NOTHING_SENT_PATTERN =
  /^(No connection established|Name resolution failed|Stream refused by server|Channel closed before call started)/;

/** Rewrites TLS errors. grpc-js passes on OpenSSL's message, which doesn't tell the user what to change. */
function transportMessage(details: string): string {
  if (!NOTHING_SENT_PATTERN.test(details)) return details;
  const text = details.replace(/\s*Resolution note:\s*$/, '');
  if (text.includes('wrong version number')) {
    return 'The server does not use TLS. Leave out the authority: caFile, or ledger --ca.';
  }
  const problem = /Last error: (?:Error: )?(.*certificate.*)$/i.exec(text)?.[1];
  if (problem === undefined) return text;
  return `The certificate of the server is not accepted: ${problem}. Check the authority: caFile, or ledger --ca.`;
}

function transportReason(error: ServiceError): string | undefined {
  if (error.code === status.DEADLINE_EXCEEDED) return ClientReason.DEADLINE;
  // grpc-js gives this code to a stream that was reset with ENHANCE_YOUR_CALM, which may have been processed.
  if (error.code === status.RESOURCE_EXHAUSTED && error.details.startsWith('Bandwidth exhausted'))
    return ClientReason.CONNECTION_LOST;
  if (!TRANSPORT_CODES.has(error.code)) return undefined;
  return NOTHING_SENT_PATTERN.test(error.details) ? ClientReason.NOT_CONNECTED : ClientReason.CONNECTION_LOST;
}

/** How a call should be retried after an error. */
type RetryStrategy =
  /** Retry on another server, or on the same one after a short delay. */
  | 'elsewhere'
  /** Retry on the same server once it is less busy. */
  | 'later'
  /** Don't retry, because the call would fail again. */
  | 'none';

export function retryStrategyOf(error: LedgerError): RetryStrategy {
  // This lasts until an operator acts, and retries would hold up the batches that follow.
  if (error.reason === 'MEMORY_FULL') return 'none';
  // The server is healthy, and its projection is catching up.
  if (error.reason === 'PROJECTION_BEHIND') return 'later';
  if (error.reason === ClientReason.CONNECTION_LOST || error.code === 'UNAVAILABLE') return 'elsewhere';
  // gRPC also uses RESOURCE_EXHAUSTED for an oversized message, and that error has no `reason`. Waiting does not help
  // in that case.
  if (error.code === 'RESOURCE_EXHAUSTED' && error.reason !== error.code) return 'later';
  return error.code === 'DEADLINE_EXCEEDED' ? 'elsewhere' : 'none';
}

/** Returns true if a write may have been applied despite this error. */
export function mayHaveBeenApplied({ reason, code, details }: LedgerError): boolean {
  return endingOfReason(reason, code, details) === 'unknown';
}

/**
 * Returns true if the server rejected the caller's credentials or permissions. The call then had no effect. On a
 * stream, however, requests that were already answered did take effect.
 */
export function isAuthError({ code }: LedgerError): boolean {
  return code === 'UNAUTHENTICATED' || code === 'PERMISSION_DENIED';
}

/**
 * Returns the OUTCOME_UNKNOWN error for a write that may have been applied by one of the attempts. `last` is the error
 * of the final attempt.
 */
export function unknownOutcome(lastError: LedgerError): LedgerError {
  if (lastError.outcomeUnknown) return lastError;
  const message = `It is not known whether this was done.${describeAttempt(lastError, true)}`;
  return new LedgerError('UNAVAILABLE', ClientReason.OUTCOME_UNKNOWN, message, {
    cause: lastError,
    address: lastError.address,
  });
}

/** A refusal says that nothing was done, which must not be read as the outcome of the whole call. */
function describeAttempt(error: LedgerError, isOutcomeUnknown: boolean): string {
  return isOutcomeUnknown && !mayHaveBeenApplied(error)
    ? ` One attempt may have succeeded. Another failed with ${error.reason}, which applies only to that attempt: "${error.message}"`
    : ` The last attempt failed with ${error.reason}: ${error.message}`;
}

/** Tells the caller how to retry a write without applying it twice. */
export interface RetryAdvice {
  readonly id?: string;
  readonly ids?: readonly string[];
  /** A sentence that is appended to the error message if the outcome is unknown. */
  readonly advice: string;
}

export function retryWithId(id: string): RetryAdvice {
  return { id, advice: `Send it again with the id ${id}: it is not done twice.` };
}

/** Returns a copy of a write's error with the ids and advice needed to retry the write. */
export function withRetryAdvice(error: LedgerError, { id, ids, advice }: RetryAdvice): LedgerError {
  const { address, cause, code, details, outcomeUnknown, reason, retryAfterMs } = error;
  const message = outcomeUnknown ? `${error.message} ${advice}` : error.message;
  return new LedgerError(code, reason, message, { address, cause, details, retryAfterMs, id, ids });
}

/** Builds the error that `transfers()` rejects with when at least one transfer has no outcome. */
export function transferListError(results: readonly PromiseSettledResult<TransferOutcome>[]): LedgerError {
  const outcomes = results.map((item) => (item.status === 'fulfilled' ? item.value : (item.reason as LedgerError)));
  const failures = outcomes.filter((item) => item instanceof LedgerError);
  const unknownOutcomes = failures.filter((item) => item.outcomeUnknown);
  const firstFailure = unknownOutcomes[0] ?? failures[0]!;
  const { address, code, details, reason, retryAfterMs } = firstFailure;
  const options = {
    address,
    details,
    retryAfterMs,
    outcomes,
    cause: firstFailure,
    ids: outcomes.map(({ id }) => id ?? ''),
  };
  const successCount = outcomes.length - failures.length;
  if (successCount + unknownOutcomes.length === 0) {
    const message = `None of the ${outcomes.length} transfers was done. ${firstFailure.message}`;
    return new LedgerError(code, reason, message, options);
  }
  const message =
    `Of ${outcomes.length} transfers ${successCount} were answered, ` +
    `${unknownOutcomes.length} may have been done, and ` +
    `${failures.length - unknownOutcomes.length} were not done; ` +
    `\`outcomes\` has each of them. Send the list again with the same ` +
    `ids: nothing is done twice. The first without an answer: ${firstFailure.message}`;
  return new LedgerError('UNAVAILABLE', ClientReason.OUTCOME_UNKNOWN, message, options);
}

/** Builds the error for a call that timed out. `last` is the error of its final attempt. */
export function timeoutError(
  timeoutMs: number,
  isOutcomeUnknown: boolean,
  lastError: LedgerError | undefined,
): LedgerError {
  const lastAttemptText = lastError === undefined ? '' : describeAttempt(lastError, isOutcomeUnknown);
  const options = { cause: lastError, address: lastError?.address, details: lastError?.details };
  if (isOutcomeUnknown) {
    const message = `No answer within ${timeoutMs} ms; it is not known whether this was done.${lastAttemptText}`;
    return new LedgerError('UNAVAILABLE', ClientReason.OUTCOME_UNKNOWN, message, options);
  }
  if (lastError === undefined) {
    return new LedgerError('DEADLINE_EXCEEDED', ClientReason.DEADLINE, `No answer within ${timeoutMs} ms.`);
  }
  // With SEAL_IN_PROGRESS the period has already been closed, so "nothing was done" would be wrong.
  const effectText = lastError.reason === 'SEAL_IN_PROGRESS' ? '' : '; nothing was done';
  const message = `Gave up after ${timeoutMs} ms${effectText}.${lastAttemptText}`;
  return new LedgerError(lastError.code, lastError.reason, message, options);
}

/** The error of a write that is not sent, because it has spent too much of its timeout behind other writes. */
export function overloadedError(): LedgerError {
  const message = 'The call waited too long behind other writes to be answered in time. Nothing was done; try again.';
  return new LedgerError('RESOURCE_EXHAUSTED', 'OVERLOADED', message, { retryAfterMs: 200 });
}

export function abortedError(signal: AbortSignal): LedgerError {
  const message = 'The call was aborted by its signal.';
  return new LedgerError('CANCELLED', ClientReason.ABORTED, message, { cause: signal.reason });
}

export function closedError(): LedgerError {
  return new LedgerError('CANCELLED', ClientReason.CLIENT_CLOSED, 'This client is closed; connect a new one.');
}

/**
 * Creates an INVALID_ARGUMENT error.
 * @param details `field` is the path of the invalid argument, such as `transfers[3].amount`
 */
export function invalidArgument(message: string, details: { readonly field?: string } = {}): LedgerError {
  return new LedgerError('INVALID_ARGUMENT', ClientReason.INVALID_ARGUMENT, message, { details });
}
