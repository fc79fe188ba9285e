/** Signals a state that only a bug or memory corruption can cause. For a ledger, stopping is safer than continuing. */
export class InvariantViolation extends Error {
  override readonly name = 'InvariantViolation';
}

/** Asserts a condition, also in production. `message` is a full sentence, and must be a constant on hot paths. */
export function invariant(condition: boolean, message: string): asserts condition {
  if (!condition) throw new InvariantViolation(message);
}
