import { createHash } from 'node:crypto';

const SAMPLE_SIZE = 3;

export const FREQUENT_BUGS: readonly string[] = ['id-not-looked-for', 'payment-only-acknowledged', 'money-appears-in-a-partition'];

/** The same key gives the same bugs, and each bug is equally likely. */
export function sampleFor(key: string): readonly string[] {
  const rankOf = (name: string): string => createHash('sha256').update(`${key} ${name}`).digest('hex');
  return FREQUENT_BUGS.toSorted((a, b) => (rankOf(a) < rankOf(b) ? -1 : 1)).slice(0, SAMPLE_SIZE);
}
