import { PatternList, WILDCARD, isNamePattern } from '../../ledger/accounting/name-pattern';
import { checkedAccountName } from '../ledger/readable';

/** The accounts of a filter, given as names and as patterns such as `wallets:*`. */
export class AccountSelection {
  readonly names: ReadonlySet<string>;
  readonly patterns: readonly string[];
  private readonly patternList: PatternList;

  /** Throws INVALID_ARGUMENT for `field` if an item is no valid name. */
  constructor(items: readonly string[], field: string) {
    const checked = items.map((item) => checkedAccountName(item, field));
    this.names = new Set(checked.filter((item) => !hasWildcardSegment(item)));
    this.patterns = checked.filter(hasWildcardSegment);
    this.patternList = new PatternList(this.patterns);
  }

  get isEmpty(): boolean {
    return this.names.size + this.patterns.length === 0;
  }

  readonly includes = (name: string): boolean =>
    this.names.has(name) || (this.patterns.length > 0 && this.patternList.indexOf(name) >= 0);
}

export const ALL_ACCOUNTS = new AccountSelection([], '');

/** A `*` within a segment is an ordinary character of a name. */
function hasWildcardSegment(text: string): boolean {
  return text.includes(WILDCARD) && isNamePattern(text);
}
