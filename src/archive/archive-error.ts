/** Thrown if the archive cannot be reached, or an object in it is missing or damaged. The message names the object. */
export class ArchiveError extends Error {
  override readonly name = 'ArchiveError';
}

/** Thrown if an object is encrypted and no key was given. */
export class MissingKeyError extends ArchiveError {}

/** Thrown if no node can tell yet whether the cluster continues the archived log of a partition. */
export class UnknownHistoryError extends ArchiveError {}

/** Thrown if a request to the store fails. That says nothing about the objects, so it must never count as damage. */
export class ArchiveUnavailableError extends ArchiveError {}

/** Whether an error shows that an object is missing, or that its content cannot be used. */
export function isObjectError(error: unknown): error is ArchiveError {
  return error instanceof ArchiveError && !(error instanceof ArchiveUnavailableError);
}

/** A `catch` handler that returns the error of a missing or unusable object, and throws any other error. */
export function returnObjectError(error: unknown): ArchiveError {
  if (isObjectError(error)) return error;
  throw error;
}
