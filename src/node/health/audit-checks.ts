import { ADVICE, describe, type Difference } from '../../audit/difference';
import type { Finding } from './finding';

export function checkAudit(differences: readonly Difference[]): Finding[] {
  return differences.map((one) => ({ cause: one.cause, message: describe(one), advice: ADVICE[one.cause] }));
}
