/** A Raft invariant was violated, because of a bug or a disk that lost synced data. The process must exit. */
export class RaftInvariantError extends Error {
  override readonly name = 'RaftInvariantError';
}

/** A peer's message violates the protocol. The message has changed no state and can be dropped. */
export class RaftMessageError extends Error {
  override readonly name = 'RaftMessageError';
}

/**
 * Throws RaftInvariantError if the condition is false. `message` is a function, so that the text is only built on
 * failure.
 */
export function invariant(condition: boolean, message: () => string): asserts condition {
  if (!condition) throw new RaftInvariantError(message());
}
