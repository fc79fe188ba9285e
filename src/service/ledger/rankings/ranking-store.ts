/** Keeps the rankings of a node's ordered lists between their pages. */
import { randomInt } from 'node:crypto';
import { z } from 'zod';
import { NodeError } from '../../../errors/node-error';
import { type Ledger } from '../../../partitions/ledger';
import { SlotQueue } from '../../../platform/slot-queue';
import { type Ranking } from './ranking';

/** An account takes 24 bytes. */
export const MAX_RANKED_ACCOUNTS = 2_000_000;
const MAX_KEPT_ACCOUNTS = 2 * MAX_RANKED_ACCOUNTS;
/** A short ranking counts as this many accounts, which limits the number of rankings. */
const MIN_WEIGHT = 1_000;
const IDLE_MS = 3_600_000;
/** A ranking also takes memory while it is built. */
const BUILD_LIMITS = { maxRunning: 2, maxRunningPerCaller: 1, maxWaiting: 256 };

/** Other nodes send this too. `key` identifies the list and its caller. */
export const RANKS_REQUEST_SCHEMA = z.object({
  ranking: z.int(),
  key: z.string(),
  from: z.int().nonnegative(),
  count: z.int().positive(),
});
export type RanksRequest = z.output<typeof RANKS_REQUEST_SCHEMA>;

/** `ranks` is null if the node does not have the ranking. */
export const RANKS_ANSWER_SCHEMA = z.object({
  ranks: z.object({ handles: z.array(z.int()), size: z.int() }).nullable(),
});
export type Ranks = z.output<typeof RANKS_ANSWER_SCHEMA>['ranks'];

interface Kept {
  readonly ranking: Ranking;
  readonly key: string;
  readonly owner: string;
  readonly timer: NodeJS.Timeout;
}

export class RankingStore {
  readonly builds = new SlotQueue({ ...BUILD_LIMITS, queueFull: busyError, abandoned: busyError });
  /** In the order of their last use. */
  private readonly kept = new Map<number, Kept>();

  constructor(private readonly capacity = MAX_KEPT_ACCOUNTS) {}

  /** Returns the number of the ranking. It is random, so that no token matches a ranking of a later process. */
  keep(ranking: Ranking, key: string, owner: string): number {
    const number = randomInt(2 ** 48 - 1);
    const timer = setTimeout(() => this.drop(number), IDLE_MS).unref();
    this.kept.set(number, { ranking, key, owner, timer });
    while (this.dropExcess(number));
    return number;
  }

  read({ ranking: number, key, from, count }: RanksRequest): Ranks {
    const kept = this.kept.get(number);
    const handles = kept?.key === key ? kept.ranking.read(from, count) : undefined;
    if (!kept || !handles) return null;
    this.kept.delete(number);
    this.kept.set(number, kept);
    kept.timer.refresh();
    return { handles, size: kept.ranking.size };
  }

  /** If the store is too full, drops the least recently used ranking of the caller that has the most. */
  private dropExcess(newest: number): boolean {
    const weights = new Map<string, number>();
    for (const { owner, ranking } of this.kept.values())
      weights.set(owner, (weights.get(owner) ?? 0) + Math.max(MIN_WEIGHT, ranking.size));
    if (weights.values().reduce((sum, weight) => sum + weight, 0) <= this.capacity) return false;
    const older = [...this.kept].filter(([number]) => number !== newest);
    const [dropped] = older.sort(([, a], [, b]) => weights.get(b.owner)! - weights.get(a.owner)!);
    if (dropped) this.drop(dropped[0]);
    return dropped !== undefined;
  }

  private drop(number: number): void {
    clearTimeout(this.kept.get(number)?.timer);
    this.kept.delete(number);
  }
}

const stores = new WeakMap<Ledger, RankingStore>();

export function rankingsOf(ledger: Ledger): RankingStore {
  return stores.getOrInsertComputed(ledger, () => new RankingStore());
}

function busyError(): NodeError {
  const message = 'Too many lists by balance are being ordered; try again, or leave out the order.';
  return new NodeError('OVERLOADED', message, { retryAfterMs: 500 });
}
