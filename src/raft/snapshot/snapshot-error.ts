import { FileSystemError, isDiskFull, isUnreadable } from '../../platform/files';

type SnapshotErrorCode =
  /** There is no such snapshot. */
  | 'MISSING'
  /** The file is incomplete or unreadable, or a checksum does not match. */
  | 'DAMAGED'
  /** The snapshot was written by a newer version of the program. */
  | 'NEWER_FORMAT'
  /** The snapshot belongs to another cluster or group. */
  | 'FOREIGN'
  /** The received bytes leave a gap. The message says which bytes were expected. */
  | 'GAP'
  /** The disk is full. Nothing has changed, so the call can be retried when there is space. */
  | 'DISK_FULL'
  /** A read, write or sync failed. */
  | 'FAILED';

export class SnapshotError extends Error {
  override readonly name = 'SnapshotError';

  constructor(
    readonly code: SnapshotErrorCode,
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}

/** Turns a FileSystemError into a SnapshotError. Other errors are returned as they are. */
export function asSnapshotError(error: unknown): unknown {
  if (!(error instanceof FileSystemError)) return error;
  if (error.code === 'ENOENT') return new SnapshotError('MISSING', error.message, { cause: error });
  if (isUnreadable(error)) return new SnapshotError('DAMAGED', error.message, { cause: error });
  return new SnapshotError(isDiskFull(error) ? 'DISK_FULL' : 'FAILED', error.message, { cause: error });
}

export function throwAsSnapshotError(error: unknown): never {
  throw asSnapshotError(error);
}
