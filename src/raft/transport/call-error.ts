interface CallErrorOptions {
  /** Whether any byte of the request may have been sent. See CallError.sent. */
  readonly sent: boolean;
  /** Whether the peer returned this error. See CallError.remote. */
  readonly remote?: boolean;
  /** Additional facts, such as the first retained offset. */
  readonly details?: Readonly<Record<string, string>>;
  readonly cause?: unknown;
}

/**
 * The error of a failed call. If a handler throws a CallError, the caller receives its code, reason, message and
 * details.
 *
 * The transport itself uses these reasons:
 * - never sent: `PEER_UNKNOWN`, `PEER_UNREACHABLE`, `PEER_REFUSED`, `QUEUE_FULL`, `REQUEST_TOO_LARGE`,
 *   `DEADLINE_BEFORE_SENT`, `TRANSPORT_CLOSED`
 * - sent, outcome unknown: `CONNECTION_LOST`, `NO_ANSWER`
 * - sent, but the peer's handler did not run: `METHOD_UNKNOWN`, `GROUP_UNKNOWN`, `PEER_OVERLOADED`
 * - the handler threw an unexpected error: `HANDLER_FAILED`
 */
export class CallError extends Error {
  override readonly name = 'CallError';
  /**
   * Whether any byte of the request may have been sent. If `sent` is false, the peer has certainly not executed the
   * request, so the request can be sent again. If `sent` is true and `remote` is false, the outcome is unknown.
   */
  readonly sent: boolean;
  /** Whether the peer returned this error. */
  readonly remote: boolean;
  readonly details: Readonly<Record<string, string>>;

  /**
   * Creates the error. `code` is the name of a gRPC status code. `reason` is a stable identifier in UPPER_SNAKE_CASE.
   */
  constructor(
    readonly code: string,
    readonly reason: string,
    message: string,
    options: CallErrorOptions,
  ) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.sent = options.sent;
    this.remote = options.remote ?? false;
    this.details = options.details ?? {};
  }
}
