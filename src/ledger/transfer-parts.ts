/**
 * Finds the parts of a transfer: the changes and posts that did not end its hold, or its reversals. A hold cannot be
 * reversed, so no transfer has both. Each part's row refers to the previous part, and their number is unlimited.
 */
import { type Tables } from './tables/tables';
import { TransferExtras } from './tables/transfer-extras';
import { newestPartOfHold } from './tables/hold-status';

/** Selects the newest `limit` parts, or the newest ones that precede the part with the canonical id `before`. */
export interface PartsPage {
  readonly limit: number;
  readonly before?: string | undefined;
  /** Also asks for `TransferView.origin`. */
  readonly withOrigin?: boolean;
  /** With `withOrigin`: the time for `TransferOrigin.changed`. */
  readonly labelsAt?: number | undefined;
}

/** Every lookup on the path of a write uses this, so that the write's cost does not grow with the number of parts. */
export const NO_PARTS: PartsPage = { limit: 0 };

/** Selects the oldest partial posts of all holds of a transaction together, at most this many in each partition. */
export interface OldestPosts {
  readonly oldestPosts: number;
}

/** Returns at most `limit` rows in log order. They end with `newest`, which is -1 if there are no parts. */
export function rowsOfParts({ transfers }: Tables, newest: number, limit: number): number[] {
  const rows: number[] = [];
  for (let row = newest; row >= 0 && rows.length < limit; row = previousPart(transfers, row)) rows.push(row);
  return rows.reverse();
}

const scratch = new TransferExtras();

/** Returns the row of the previous part of the same transfer, or -1. */
export function previousPart(transfers: Tables['transfers'], row: number): number {
  return transfers.readExtras(row, scratch).previousReversal - 1;
}

/** With the 1,001 posts that a refund asks for, the remembered searches take at most 16 MB. */
const MAX_REMEMBERED_HOLDS = 4096;
/** A shorter search is cheap to repeat, and must not displace a long one. */
const MIN_REMEMBERED_PARTS = 16;

interface Search {
  /** Row of the newest part that was visited. */
  readonly newest: number;
  readonly limit: number;
  readonly posts: Float64Array;
}

/**
 * Finds the oldest partial posts of holds. They are at the far end of a hold's parts, so long searches are remembered,
 * and the next search visits only the parts that were added since. Don't use it during a dry run, whose rows are
 * removed again.
 */
export class PostFinder {
  /** By hold number, with the least recently used search first. */
  private readonly searches = new Map<number, Search>();

  constructor(private readonly tables: Tables) {}

  /** Returns the rows of each hold's posts in log order, limited to the oldest `limit` posts of all the holds. */
  oldest(holds: readonly number[], limit: number): ReadonlyMap<number, readonly number[]> {
    const found = holds.map((hold) => [hold, [...this.oldestOfHold(hold, limit)]] as const);
    const end = Float64Array.from(found.flatMap(([, rows]) => rows)).sort()[limit] ?? Infinity;
    return new Map(found.map(([hold, rows]) => [hold, rows.filter((row) => row < end)]));
  }

  private oldestOfHold(hold: number, limit: number): Float64Array {
    const { transfers } = this.tables;
    const remembered = this.searches.get(hold);
    const earlier = remembered?.limit === limit ? remembered : undefined;
    const newest = earlier?.posts.length === limit ? earlier.newest : newestPartOfHold(this.tables, hold);
    const added: number[] = [];
    let visited = 0;
    for (let row = newest; row > (earlier?.newest ?? -1); row = previousPart(transfers, row), visited++)
      if (transfers.moved(row) > 0n) added.push(row);
    const posts = Float64Array.from([...(earlier?.posts ?? []), ...added.slice(-limit).reverse()].slice(0, limit));
    if (earlier || visited >= MIN_REMEMBERED_PARTS) this.remember(hold, { newest, limit, posts });
    return posts;
  }

  private remember(hold: number, search: Search): void {
    this.searches.delete(hold);
    this.searches.set(hold, search);
    const [leastRecent] = this.searches.keys();
    if (leastRecent !== undefined && this.searches.size > MAX_REMEMBERED_HOLDS) this.searches.delete(leastRecent);
  }
}
