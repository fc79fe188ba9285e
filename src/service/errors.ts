/**
 * Errors of the gRPC and HTTP APIs. Every exception is converted to an `ApiError`, which carries the canonical gRPC
 * code, the HTTP status, the reason and the retry delay, so that an error has the same name in both APIs.
 *
 * Ledger result codes are defined in src/ledger/commands/result-codes.ts. All other reasons are defined in
 * src/errors/reasons/.
 */
import { status } from '@grpc/grpc-js';
import {
  type ResultInfo,
  resultInfo,
  type ResultCode,
  VALIDATION_ERRORS,
  type ValidationErrorName,
} from '../ledger/commands/result-codes';
import { type FieldViolation } from '../proto/rpc-status';
import { NodeError } from '../errors/node-error';
import { RefusedError } from '../security/refused';
import { codeOf, type Reason } from '../errors/catalogue';
import { type ErrorCode } from '../errors/reason-table';

/**
 * An error reason. It is either a reason from the catalogue, or the upper-case name of a ledger result or validation
 * error.
 */
export type ApiReason = Reason | keyof typeof ResultCode | Uppercase<ValidationErrorName>;

export const HTTP_STATUS: Readonly<Record<ErrorCode, number>> = {
  INVALID_ARGUMENT: 400,
  UNAUTHENTICATED: 401,
  PERMISSION_DENIED: 403,
  NOT_FOUND: 404,
  ALREADY_EXISTS: 409,
  OUT_OF_RANGE: 400,
  FAILED_PRECONDITION: 422,
  RESOURCE_EXHAUSTED: 429,
  INTERNAL: 500,
  UNIMPLEMENTED: 501,
  UNAVAILABLE: 503,
  DEADLINE_EXCEEDED: 504,
};

/** Default delay before a retry, by status code. For UNAVAILABLE it is about the duration of an election. */
const RETRY_AFTER_MS: Partial<Record<ErrorCode, number>> = { UNAVAILABLE: 1000, RESOURCE_EXHAUSTED: 1000 };

/** Reasons for which a plain retry is not appropriate: the caller has to check the state first. */
const NON_RETRYABLE_REASONS = new Set(['OUTCOME_UNKNOWN']);

/** Maximum length of an error message. It is limited because the message is sent in a header, percent-encoded. */
const MAX_MESSAGE_LENGTH = 512;

export interface ApiErrorOptions {
  /** Overrides the code that the catalogue has for the reason. */
  readonly code?: ErrorCode;
  readonly fieldViolations?: readonly FieldViolation[];
  readonly retryAfterMs?: number | undefined;
  readonly details?: Readonly<Record<string, string>>;
  /** Overrides the HTTP status that the code maps to by default. */
  readonly httpStatus?: number;
  /** The specific problem, for errors whose `message` is fixed text. */
  readonly detail?: string;
}

/** An error that is returned to the caller. */
export class ApiError extends Error {
  override readonly name = 'Fault';
  readonly code: ErrorCode;
  readonly fieldViolations: readonly FieldViolation[];
  readonly retryAfterMs: number | undefined;
  readonly details: Readonly<Record<string, string>>;
  readonly httpStatus: number;
  readonly detail: string | undefined;

  constructor(reason: Reason, message: string, options?: ApiErrorOptions);
  constructor(reason: ApiReason, message: string, options: ApiErrorOptions & { readonly code: ErrorCode });
  constructor(
    /** The reason in UPPER_SNAKE_CASE. HTTP responses carry it in lower case as `code`. */
    readonly reason: ApiReason,
    message: string,
    options: ApiErrorOptions = {},
  ) {
    super(sanitizeMessage(message));
    // The constructor's overloads guarantee that `options.code` is set if the reason is not in the catalogue.
    const code = options.code ?? codeOf(reason as Reason);
    this.code = code;
    this.fieldViolations = options.fieldViolations ?? [];
    this.retryAfterMs = options.retryAfterMs ?? (NON_RETRYABLE_REASONS.has(reason) ? undefined : RETRY_AFTER_MS[code]);
    this.details = options.details ?? {};
    this.detail = options.detail === undefined ? undefined : sanitizeMessage(options.detail);
    this.httpStatus = options.httpStatus ?? HTTP_STATUS[code];
  }

  /** Number of the canonical gRPC code. */
  get grpcStatus(): number {
    return status[this.code];
  }
}

/** Creates an INVALID_ARGUMENT error. `field` is the path of the offending field. */
export function invalid(field: string, reason: ApiReason, message: string): ApiError {
  return new ApiError(reason, message, {
    code: 'INVALID_ARGUMENT',
    fieldViolations: [{ field, description: message }],
  });
}

export function notFound(reason: ApiReason, message: string): ApiError {
  return new ApiError(reason, message, { code: 'NOT_FOUND' });
}

export function shuttingDownError(): ApiError {
  return new ApiError('SHUTTING_DOWN', 'This node is stopping; ask another one.');
}

/** Looks up a refusal by result code or, for invalid requests, by name. */
export function refusalInfo(result: ResultCode | ValidationErrorName): ResultInfo {
  return typeof result === 'number' ? resultInfo(result) : VALIDATION_ERRORS[result];
}

/** Converts a result other than `ok` into an error that fails the whole call. `message` overrides the default text. */
export function errorForResult(info: ResultInfo, field?: string, message = info.message): ApiError {
  if (info.grpc === 'OK') throw new Error('The result ok must not be returned as an error.');
  return new ApiError(info.name.toUpperCase() as ApiReason, message, {
    code: info.grpc,
    httpStatus: info.http,
    ...(field === undefined ? {} : { fieldViolations: [{ field, description: message }] }),
  });
}

/** Callback for every unexpected exception, so that it is logged as well as returned to the caller. */
export type OnUnexpectedError = (error: unknown, where: string) => void;

/** Converts any thrown value into an ApiError. Unexpected errors are reported and become INTERNAL. */
export function toApiError(error: unknown, where: string, onUnexpectedError: OnUnexpectedError): ApiError {
  if (error instanceof ApiError) return error;
  if (error instanceof RefusedError) return new ApiError(error.reason, error.message, { code: error.code });
  if (error instanceof NodeError) {
    return new ApiError(error.reason, error.message, {
      code: error.code,
      details: error.details,
      ...(error.field === undefined ? {} : { fieldViolations: [{ field: error.field, description: error.message }] }),
      retryAfterMs: error.retryAfterMs,
    });
  }
  onUnexpectedError(error, where);
  return new ApiError('INTERNAL', 'The server failed on this request; see its log for details.');
}

/** Truncates the text and replaces unpaired surrogates, so that it is safe in a header. */
function sanitizeMessage(message: string): string {
  const truncated = message.length > MAX_MESSAGE_LENGTH ? `${message.slice(0, MAX_MESSAGE_LENGTH)}…` : message;
  return truncated.replace(/\p{Surrogate}/gu, '\ufffd');
}

/** Returns the error for a value that is given but empty, and which must not count as absent. */
export function emptyValue(field: string, kind: 'empty' | 'null' = 'empty'): ApiError {
  return invalid(field, 'VALUE_EMPTY', `${field} is ${kind}, so nothing was done. Give a value, or leave it out.`);
}
