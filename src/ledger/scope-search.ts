/** Finds the accounts that a caller may read, one block of handles at a time. */
import { BLOCK_SIZE, blockOf } from './tables/account-index';
import { type Tables } from './tables/tables';

/** The accounts that a caller may read, as `LEDGER/NAME` and as beginnings of that text. */
export interface ReadScope {
  readonly exact: readonly string[];
  readonly prefixes: readonly string[];
}

/** Each prefix may have to be compared with every name of a block, so a search cannot use a scope with more. */
export const MAX_SCOPE_PREFIXES = 1_000;
/** Two binary searches. */
const COMPARISONS_IF_SORTED = 2 * Math.log2(BLOCK_SIZE);

interface Pattern {
  /** The ledger's number, or undefined for any ledger. */
  readonly ledger: number | undefined;
  readonly name: Buffer;
}

export class ScopeSearch {
  /** The number of accounts that have been looked at. */
  work = 0;
  private readonly handles: readonly number[];
  private readonly patterns: readonly Pattern[];

  constructor(
    private readonly tables: Tables,
    { exact, prefixes }: ReadScope,
  ) {
    this.handles = exact.map((path) => tables.accounts.findText(path.slice(path.indexOf('/') + 1)));
    this.patterns = prefixes.map((path) => {
      const slash = path.indexOf('/');
      if (slash < 0) return { ledger: undefined, name: Buffer.alloc(0) };
      return {
        ledger: tables.ledgers.find(path.slice(0, slash))?.number ?? -1,
        name: Buffer.from(path.slice(slash + 1)),
      };
    });
  }

  /** Returns ascending positions that include all accounts of the scope. A position may be repeated. */
  find(block: number, size: number): Uint16Array {
    const { accounts } = this.tables;
    const first = block * BLOCK_SIZE + 1;
    const positions = this.handles.filter((handle) => blockOf(handle) === block).map((handle) => handle - first);
    for (const { ledger, name } of this.patterns) {
      const named = name.length > 0 ? accounts.nameIndex.find(block, size, name) : undefined;
      const count = named?.length ?? size;
      for (let i = 0; i < count; i++) {
        const position = named?.[i] ?? i;
        if (ledger === undefined || accounts.ledgerOf(first + position) === ledger) positions.push(position);
      }
      this.work += named && accounts.nameIndex.isSorted(block) ? COMPARISONS_IF_SORTED : size;
    }
    return Uint16Array.from(positions).sort();
  }
}
