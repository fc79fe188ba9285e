/** The errors of the client, and whether a retry can help. */
import { status, type ServiceError } from '@grpc/grpc-js';
import { statusOf } from '../proto/rpc-status';
import { type TransferOutcome } from './types';

/** Names of the canonical gRPC codes. */
export type ErrorCode = keyof typeof status;

interface LedgerErrorOptions {
  readonly retryAfterMs?: number | undefined;
  readonly details?: Readonly<Record<string, string>> | undefined;
  readonly address?: string | undefined;
  readonly cause?: unknown;
  readonly id?: string | undefined;
  readonly ids?: readonly string[] | undefined;
  readonly outcomes?: LedgerError['outcomes'];
}

/**
 * A call failed. A transfer that the ledger refuses is no failure but an outcome. Other refusals, such as that of an unknown
 * account in a read, are errors.
 */
export class LedgerError extends Error {
  /** How long to wait before the next attempt, if the server said so. */
  readonly retryAfterMs: number | undefined;
  /** Facts for programs, such as `first_offset`. */
  readonly details: Readonly<Record<string, string>>;
  /** The server that reported the error; undefined if it comes from the client. */
  readonly address: string | undefined;
  /**
   * Id of the transfer or transaction, even if the client made it. With this id it can be sent again without being done twice.
   */
  readonly id: string | undefined;
  /** For several items in one call: ids of transfers, names of accounts or codes of ledgers, in order. */
  readonly ids: readonly string[] | undefined;
  /** For `transfers()`: the outcome or error of each transfer, in order. */
  readonly outcomes: readonly (TransferOutcome | LedgerError)[] | undefined;

  constructor(
    /** Canonical gRPC code. */
    readonly code: ErrorCode,
    /** UPPER_SNAKE and stable: `ledger errors REASON` explains it. */
    readonly reason: string,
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
    this.outcomes = options.outcomes;
  }

  /** `true` if the write, or part of it, may have been done. `false`: it was not done and won't be. */
  get outcomeUnknown(): boolean {
    return this.reason === 'OUTCOME_UNKNOWN';
  }
}

/** Reasons of errors that come from the client itself. */
export const ClientReason = {
  /** No known address answered. */
  NO_CLUSTER: 'NO_CLUSTER',
  /** The server at this address belongs to another cluster. No request was sent to it. */
  OTHER_CLUSTER: 'OTHER_CLUSTER',
  /** The connection failed during the call, before an answer came. */
  CONNECTION_LOST: 'CONNECTION_LOST',
  /** There was no connection to the server, so nothing was sent. */
  NOT_CONNECTED: 'NOT_CONNECTED',
  /** The call's time limit has passed. */
  DEADLINE: 'DEADLINE',
  OUTCOME_UNKNOWN: 'OUTCOME_UNKNOWN',
  CLIENT_CLOSED: 'CLIENT_CLOSED',
  /** The caller's `signal` was aborted. */
  ABORTED: 'ABORTED',
  /** Too many calls are already waiting. */
  BACKLOG_FULL: 'BACKLOG_FULL',
  INVALID_ARGUMENT: 'INVALID_ARGUMENT',
} as const;

/** Codes with which grpc-js ends a call when the connection or the server is lost. */
const TRANSPORT_CODES = new Set<number>([
  status.UNAVAILABLE,
  status.CANCELLED,
  status.UNKNOWN,
  status.INTERNAL,
  status.ABORTED,
]);

/** Converts the error of a gRPC call. Errors without a reason come from the transport, not from the server's code. */
export function fromServiceError(error: ServiceError, address: string): LedgerError {
  const details = statusOf(error);
  const code = (status[error.code] ?? 'UNKNOWN') as ErrorCode;
  if (details?.errorInfo) {
    const { reason, metadata } = details.errorInfo;
    const { retryAfterMs, message } = details;
    return new LedgerError(code, reason, message, { retryAfterMs, details: metadata, address, cause: error });
  }
  const reason = transportReason(error) ?? code;
  return new LedgerError(code, reason, `${address}: ${transportText(error.details)}`, { address, cause: error });
}

/**
 * Messages of grpc-js that mean that nothing was sent, or that the server refused the whole stream (REFUSED_STREAM: it processed
 * nothing, RFC 9113, 8.7). If the wording changes, such an error counts as CONNECTION_LOST, which is the safe side.
 */
const NOTHING_SENT =
  /^(No connection established|Name resolution failed|Stream refused by server|Channel closed before call started)/;

/** grpc-js passes on what OpenSSL said, which doesn't tell a user what to change. */
function transportText(details: string): string {
  if (!NOTHING_SENT.test(details)) return details;
  const text = details.replace(/\s*Resolution note:\s*$/, '');
  if (text.includes('wrong version number')) {
    return 'The server does not use TLS. Leave out the authority: caFile, or ledger --ca.';
  }
  const fault = /Last error: (?:Error: )?(.*certificate.*)$/i.exec(text)?.[1];
  if (fault === undefined) return text;
  return `The certificate of the server is not accepted: ${fault}. Check the authority: caFile, or ledger --ca.`;
}

function transportReason(error: ServiceError): string | undefined {
  if (error.code === status.DEADLINE_EXCEEDED) return ClientReason.DEADLINE;
  if (!TRANSPORT_CODES.has(error.code)) return undefined;
  return NOTHING_SENT.test(error.details) ? ClientReason.NOT_CONNECTED : ClientReason.CONNECTION_LOST;
}

/** What can help after an error. */
type Remedy =
  /** Another server, or this one a little later. */
  | 'elsewhere'
  /** The same server, once it is less busy. */
  | 'later'
  /** Nothing: a retry would fail again. */
  | 'none';

export function remedyOf(error: LedgerError): Remedy {
  // The server works, and its rows are catching up.
  if (error.reason === 'PROJECTION_BEHIND') return 'later';
  if (error.reason === ClientReason.CONNECTION_LOST || error.code === 'UNAVAILABLE') return 'elsewhere';
  // gRPC uses this code for messages that are too large, too, but without a reason. Waiting doesn't help there.
  if (error.code === 'RESOURCE_EXHAUSTED' && error.reason !== error.code) return 'later';
  return error.code === 'DEADLINE_EXCEEDED' ? 'elsewhere' : 'none';
}

/**
 * Whether to report a full disk now instead of trying again. An attempt that is still in flight at the deadline would
 * turn the certain refusal into an unknown outcome, so the last quarter of the timeout has none.
 */
export function isLastDiskFull(error: LedgerError, leftMs: number, timeoutMs: number): boolean {
  return error.reason === 'DISK_FULL' && leftMs - (error.retryAfterMs ?? 0) < timeoutMs / 4;
}

/** A write that fails with these codes may have been done. */
const IN_THE_MIDDLE: ReadonlySet<ErrorCode> = new Set([
  ...(['CANCELLED', 'UNKNOWN', 'DEADLINE_EXCEEDED', 'ABORTED', 'INTERNAL', 'DATA_LOSS'] as const),
]);

/** Whether a write may have been done although it failed. */
export function mayHaveHappened(error: LedgerError): boolean {
  return error.outcomeUnknown || error.reason === ClientReason.CONNECTION_LOST || IN_THE_MIDDLE.has(error.code);
}

/**
 * Whether a server refused the caller: it has no credentials or not the right ones. Nothing of the call was done, or nothing more
 * than what the server answered before, if it was a stream.
 */
export function isCallerRefused({ code }: LedgerError): boolean {
  return code === 'UNAUTHENTICATED' || code === 'PERMISSION_DENIED';
}

/** The error of a write that may have been done by one of its attempts. `last` is the error of the last one. */
export function unknownOutcome(last: LedgerError): LedgerError {
  if (last.outcomeUnknown) return last;
  const message = `It is not known whether this was done. The last error was ${last.reason}: ${last.message}`;
  return new LedgerError('UNAVAILABLE', ClientReason.OUTCOME_UNKNOWN, message, { cause: last, address: last.address });
}

/** How to send a write again without doing it twice. */
export interface Repeat {
  readonly id?: string;
  readonly ids?: readonly string[];
  /** A sentence for writes whose outcome is unknown. */
  readonly advice: string;
}

export function repeatWithId(id: string): Repeat {
  return { id, advice: `Send it again with the id ${id}: it is not done twice.` };
}

/** Adds to the error of a write how to send it again. */
export function ofWrite(error: LedgerError, { id, ids, advice }: Repeat): LedgerError {
  const { address, cause, code, details, outcomeUnknown, reason, retryAfterMs } = error;
  const message = outcomeUnknown ? `${error.message} ${advice}` : error.message;
  return new LedgerError(code, reason, message, { address, cause, details, retryAfterMs, id, ids });
}

/** The error of `transfers()`, if at least one transfer has no outcome. */
export function errorOfList(results: readonly PromiseSettledResult<TransferOutcome>[]): LedgerError {
  const outcomes = results.map((one) => (one.status === 'fulfilled' ? one.value : (one.reason as LedgerError)));
  const failures = outcomes.filter((one) => one instanceof LedgerError);
  const inDoubt = failures.filter((one) => one.outcomeUnknown);
  const first = inDoubt[0] ?? failures[0]!;
  const { address, code, details, reason, retryAfterMs } = first;
  const options = { address, details, retryAfterMs, outcomes, cause: first, ids: outcomes.map(({ id }) => id ?? '') };
  const answered = outcomes.length - failures.length;
  if (answered + inDoubt.length === 0) {
    return new LedgerError(
      code,
      reason,
      `None of the ${outcomes.length} transfers was done. ${first.message}`,
      options,
    );
  }
  const message =
    `Of ${outcomes.length} transfers ${answered} were answered, ${inDoubt.length} may have been done, and ` +
    `${failures.length - inDoubt.length} were not done; \`outcomes\` has each of them. Send the list again with the same ` +
    `ids: nothing is done twice. The first without an answer: ${first.message}`;
  return new LedgerError('UNAVAILABLE', ClientReason.OUTCOME_UNKNOWN, message, options);
}

/** The error of a call whose time is over. `last` is the error of its last attempt. */
export function outOfTime(timeoutMs: number, unknown: boolean, last: LedgerError | undefined): LedgerError {
  const because = last === undefined ? '' : ` The last attempt failed with ${last.reason}: ${last.message}`;
  const options = { cause: last, address: last?.address, details: last?.details };
  if (unknown) {
    const message = `No answer within ${timeoutMs} ms; it is not known whether this was done.${because}`;
    return new LedgerError('UNAVAILABLE', ClientReason.OUTCOME_UNKNOWN, message, options);
  }
  if (last === undefined) {
    return new LedgerError('DEADLINE_EXCEEDED', ClientReason.DEADLINE, `No answer within ${timeoutMs} ms.`);
  }
  const message = `Gave up after ${timeoutMs} ms; nothing was done.${because}`;
  return new LedgerError(last.code, last.reason, message, options);
}

export function abortedError(signal: AbortSignal): LedgerError {
  const message = 'The call was aborted by its signal.';
  return new LedgerError('CANCELLED', ClientReason.ABORTED, message, { cause: signal.reason });
}

export function closedError(): LedgerError {
  return new LedgerError('CANCELLED', ClientReason.CLIENT_CLOSED, 'This client is closed; connect a new one.');
}

/** @param details `field` is the path of the wrong argument, such as `transfers[3].amount` */
export function invalidArgument(message: string, details: { readonly field?: string } = {}): LedgerError {
  return new LedgerError('INVALID_ARGUMENT', ClientReason.INVALID_ARGUMENT, message, { details });
}
