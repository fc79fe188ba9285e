import { codeOf, type Reason } from '../errors/catalogue';
import type { ErrorCode } from '../errors/reason-table';

/** Thrown if authentication or authorization refuses a call. */
export class RefusedError extends Error {
  override readonly name = 'RefusedError';
  /**
   * - UNAUTHENTICATED: the caller's identity is unknown.
   * - PERMISSION_DENIED: the caller lacks a permission.
   * - UNAVAILABLE: the credentials or permissions cannot be checked right now.
   */
  readonly code: ErrorCode;

  constructor(
    readonly reason: Reason,
    message: string,
    options?: ErrorOptions & { readonly code?: ErrorCode },
  ) {
    super(message, options);
    this.code = options?.code ?? codeOf(reason);
  }
}
