/**
 * Puts accounts with similar names into groups, such as `sellers:*:payable`. A segment becomes `*` once many different
 * segments have been seen after the same prefix. The grouping affects only the speed of reports: an account may be in
 * any group whose pattern matches the account's name.
 */
import { SEPARATOR, WILDCARD } from '../../ledger/accounting/name-pattern';
import { type Queries } from '../database';

/** The group number for accounts that fit into no group. Reports read such accounts one by one. */
export const NO_GROUP = 0;
export const MAX_NAME_GROUPS = 10_000;
const MAX_SEGMENTS = 12;
/**
 * The maximum number of different segments after a common prefix. If there are more, the segment is replaced by `*`.
 * The limit is lower for segments that contain a digit, because those segments are usually ids.
 */
const MAX_BRANCHES = { words: 64, ids: 8 };

export interface NameGroup {
  readonly number: number;
  readonly ledger: string;
  readonly pattern: string;
}

class Branch {
  readonly children = new Map<string, Branch>();
  group = NO_GROUP;

  child(segment: string): Branch {
    const child = this.children.get(segment) ?? new Branch();
    this.children.set(segment, child);
    return child;
  }
}

export class NameGroups {
  /** The tree of patterns. Its first level has the ledger codes, and each further level has one segment. */
  private readonly root = new Branch();
  private count = 0;

  /** Adds a group. Groups must be added in the order of their numbers. */
  add({ number, ledger, pattern }: NameGroup): void {
    pattern.split(SEPARATOR).reduce((branch, segment) => branch.child(segment), this.root.child(ledger)).group = number;
    this.count = number;
  }

  /**
   * Returns the number of an account's group, and creates the group if necessary.
   * @param onNewGroup called if the account is the first of its group
   */
  groupOf(ledger: string, name: string, onNewGroup: (group: NameGroup) => void): number {
    const segments = name.split(SEPARATOR);
    // A wildcard does not match an empty segment.
    if (segments.length > MAX_SEGMENTS || segments.includes('')) return NO_GROUP;
    const isFull = this.count >= MAX_NAME_GROUPS;
    let branch = this.root.children.get(ledger);
    const patternSegments = segments.map((segment, i) => {
      const limit = i > 0 && /\d/.test(segment) ? MAX_BRANCHES.ids : MAX_BRANCHES.words;
      const keepsSegment = branch?.children.has(segment) === true || (!isFull && (branch?.children.size ?? 0) < limit);
      branch = branch?.children.get(keepsSegment ? segment : WILDCARD);
      return keepsSegment ? segment : WILDCARD;
    });
    const existingGroupNumber = branch?.group ?? NO_GROUP;
    if (existingGroupNumber !== NO_GROUP || isFull) return existingGroupNumber;
    const group = { number: this.count + 1, ledger, pattern: patternSegments.join(SEPARATOR) };
    this.add(group);
    onNewGroup(group);
    return group.number;
  }

  /** Loads the groups from the database. */
  async load(queries: Queries): Promise<void> {
    const { rows } = await queries.query('SELECT number, ledger, pattern FROM ledger.name_groups ORDER BY number');
    for (const { number, ledger, pattern } of rows) {
      this.add({ number: Number(number), ledger: ledger ?? '', pattern: pattern ?? '' });
    }
  }
}
