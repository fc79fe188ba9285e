import { isNamePattern } from '../../ledger/accounting/name-pattern';
import { normaliseName } from '../../ledger/commands/identifiers';
import { invalid } from '../errors';

/** Normalises a pattern by the same rules as an account name. Throws if the pattern is invalid. */
export function checkedPattern(text: string, field: string): string {
  const pattern = normaliseName(text);
  if (pattern !== undefined && isNamePattern(pattern)) return pattern;
  const message = `${field} must be an account name in which * stands for a whole segment, such as sellers:*:payable.`;
  throw invalid(field, 'PATTERN_INVALID', message);
}
