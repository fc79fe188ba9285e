/**
 * - UNAUTHENTICATED: the caller's identity is unknown.
 * - PERMISSION_DENIED: the caller lacks a permission.
 * - UNAVAILABLE: the credentials or permissions cannot be checked right now.
 */
export type RefusalCode = 'UNAUTHENTICATED' | 'PERMISSION_DENIED' | 'UNAVAILABLE';

/** A call was refused by authentication or authorization. */
export class RefusedError extends Error {
  override readonly name = 'RefusedError';

  constructor(
    readonly code: RefusalCode,
    /** A stable identifier in UPPER_SNAKE_CASE. */
    readonly reason: string,
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}
