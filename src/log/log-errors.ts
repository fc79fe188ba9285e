import type { LogBoundary } from './log-store';

/**
 * Thrown if a batch does not continue the log, or an argument is invalid. This is a bug in the caller, and nothing was
 * changed.
 */
export class LogContinuityError extends Error {
  override readonly name = 'LogContinuityError';
}

export type LogRangeReason =
  /** The entry comes before the log's first entry. It was dropped because a snapshot covers it. */
  | 'compacted'
  /** The entry was dropped by `truncateSuffix` or `reset` while it was being read. */
  | 'truncated';

/** The log no longer contains the requested entry. */
export class LogRangeError extends Error {
  override readonly name = 'LogRangeError';

  constructor(
    readonly reason: LogRangeReason,
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}

export class LogClosedError extends Error {
  override readonly name = 'LogClosedError';

  constructor(description: string) {
    super(`The log is closed, so it is not possible ${description}. Open it again.`);
  }
}

/**
 * A write or fsync failed, so the contents of the disk are unknown. The process must exit. Recovery runs when the log
 * is next opened.
 */
export class LogFailedError extends Error {
  override readonly name = 'LogFailedError';
}

/** The files of the log were deleted or replaced while the log was open, so any further writes would be lost. */
export class LogRemovedError extends LogFailedError {
  constructor(path: string) {
    super(
      `${path} was deleted or replaced while this node was using it, so nothing more is acknowledged. Put the data` +
        ' directory back and start the node again. If it is lost, start the node with an empty one and --start-join-addrs.',
    );
  }
}

/** The log was written by a newer version of the program. */
export class LogVersionError extends Error {
  override readonly name = 'LogVersionError';
}

/** Where a log is damaged, and which entries are missing. */
export interface LogDamage {
  readonly file: string;
  /** Where the damage begins in the file, in bytes. */
  readonly position: number;
  /** First and last entry that are damaged or missing. */
  readonly fromIndex: number;
  readonly toIndex: number;
}

/**
 * Thrown if durable entries can no longer be read. Nothing was removed. {@link LogDamage} says which entries have to be
 * replaced.
 */
export class LogDamageError extends Error {
  override readonly name = 'LogDamageError';

  constructor(
    readonly damage: LogDamage,
    description: string,
    /** The end of the log before the damaged segment, if the previous segment shows it. */
    readonly before?: LogBoundary,
  ) {
    const { file, position, fromIndex, toIndex } = damage;
    super(
      `${description} Damaged: ${file} from byte ${position} on, entries ${fromIndex} to ${toIndex}.` +
        ' Nothing was removed. Get these entries from another node, or restore the file.',
    );
  }
}
