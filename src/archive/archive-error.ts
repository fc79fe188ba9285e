/** Thrown if the archive cannot be reached, or an object in it is missing or damaged. The message names the object. */
export class ArchiveError extends Error {
  override readonly name = 'ArchiveError';
}

/** Thrown if an object is encrypted and no key was given. */
export class MissingKeyError extends ArchiveError {}
