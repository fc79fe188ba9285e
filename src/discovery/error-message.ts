/**
 * Returns the message of an error. Checks for a `message` property instead of using `instanceof Error`, because a
 * system error may come from a different JavaScript realm.
 */
export function messageOf(error: unknown): string {
  return typeof error === 'object' && error !== null && 'message' in error ? String(error.message) : String(error);
}
