/**
 * Sums the amounts that transfers with an explicit effective time have moved on each account. There is one sum per
 * moment, per hour and per day (UTC). Each sum is kept twice: by effective time and by posting time. To get the balance
 * at an effective time, take the balance at the same posting time, add the sum by effective time, and subtract the sum
 * by posting time.
 *
 * A transfer can need twelve rows, so they decide how fast the history follows an import. Rows that cannot exist yet are
 * written with COPY, which takes a third of the time of an upsert, and all rows are written in the order of the key.
 */
import { formatMinor } from '../../ledger/commands/amounts';
import { type Write } from '../database';
import { type CachedAccount, type TimeRange } from './cached-account';
import { CopyRows } from './copy-rows';
import { plus, type Quantity } from './exact-sum';
import { countCheck, rowUpdates, type UpdateRow } from './update-rows';

const TABLE = 'ledger.dated_totals';
const COLUMNS = ['account', 'by_effective', 'level', 'at', 'debits', 'credits'];

const MICROS_PER_DAY = 86_400_000_000;
/** Bucket width of each level in microseconds: an exact moment, an hour and a day. */
const BUCKET_MICROS = [1, 3_600_000_000, MICROS_PER_DAY] as const;

/** Adds to the existing totals, and inserts the totals that are missing. */
const ADD_SQL = `INSERT INTO ${TABLE} AS t (${COLUMNS.join(', ')})
     SELECT account, by_effective, level, timestamptz 'epoch' + micros * interval '1 microsecond', debits, credits
       FROM (SELECT unnest($1::text::bigint[]), unnest($2::text::boolean[]), unnest($3::text::smallint[]),
                    unnest($4::text::bigint[]), unnest($5::text::numeric[]), unnest($6::text::numeric[]))
            AS d (account, by_effective, level, micros, debits, credits)
     ON CONFLICT (account, by_effective, level, at) DO UPDATE
        SET debits = t.debits + excluded.debits, credits = t.credits + excluded.credits`;

/**
 * Returns SQL for a time in microseconds that no dated total of the account by effective time exceeds, or null if the
 * account has no dated totals. The last key is that of the last day, which is never retired.
 */
export function datedUntilSql(account: string): string {
  return `(SELECT (extract(epoch FROM d.at)::bigint * 1000000 + ${MICROS_PER_DAY - 1})::text FROM ${TABLE} d
            WHERE d.account = ${account} ORDER BY d.by_effective DESC, d.level DESC, d.at DESC LIMIT 1)`;
}

interface Total {
  /** Start of the bucket, in microseconds since the Unix epoch. */
  readonly at: number;
  debits: Quantity;
  credits: Quantity;
}

/** What one change set adds to an account at each moment. A moment may occur more than once. */
interface Moments {
  readonly byEffective: Total[];
  readonly byPosting: Total[];
}

export class DatedTotals {
  private readonly accounts = new Map<CachedAccount, Moments>();
  /** The most rows that the totals can have. Each moment may need one on every level. */
  size = 0;

  /**
   * Adds a transfer to the totals. Both times are in microseconds since the Unix epoch.
   * @param effective the transfer's effective time
   * @param posted the time of the transfer's batch, so that a sum up to a time is also a sum up to an offset
   */
  addTransfer(payer: CachedAccount, payee: CachedAccount, amount: Quantity, effective: number, posted: number): void {
    const [from, to] = [this.momentsOf(payer), this.momentsOf(payee)];
    this.add(from.byEffective, effective, amount, 0);
    this.add(from.byPosting, posted, amount, 0);
    this.add(to.byEffective, effective, 0, amount);
    this.add(to.byPosting, posted, 0, amount);
  }

  /**
   * Returns the writes that add the amounts to the stored totals, and extends each account's `datedRange`. Call it once
   * for each change set, in their order.
   */
  writes(): Write[] {
    if (this.size === 0) return [];
    const rows = new TotalRows();
    for (const [account, { byEffective, byPosting }] of [...this.accounts].sort(([a], [b]) => a.handle - b.handle)) {
      const stored = account.datedRange;
      // Every batch has a time of its own.
      rows.add(account, false, byPosting, (level) => stored !== undefined && level > 0);
      byEffective.sort((a, b) => a.at - b.at);
      rows.add(account, true, byEffective, (level, at) => stored !== undefined && overlaps(stored, level, at));
      account.datedRange = {
        first: Math.min(stored?.first ?? Infinity, byEffective[0]?.at ?? Infinity),
        last: Math.max(stored?.last ?? -Infinity, byEffective.at(-1)?.at ?? -Infinity),
      };
    }
    return rows.writes();
  }

  private momentsOf(account: CachedAccount): Moments {
    let moments = this.accounts.get(account);
    if (!moments) this.accounts.set(account, (moments = { byEffective: [], byPosting: [] }));
    return moments;
  }

  private add(moments: Total[], at: number, debits: Quantity, credits: Quantity): void {
    // A time that is not a safe integer is stored as `infinity`, which no query can reach.
    if (Number.isSafeInteger(at) && addToLast(moments, at, debits, credits)) this.size += BUCKET_MICROS.length;
  }
}

class TotalRows {
  private readonly copied = new CopyRows(COLUMNS.length);
  private readonly upserted: UpdateRow[] = [];

  /**
   * Adds an account's totals of every level.
   * @param moments in the order of time
   */
  add(
    { handle, ledger: { scale } }: CachedAccount,
    byEffective: boolean,
    moments: readonly Total[],
    mayExist: (level: number, at: number) => boolean,
  ): void {
    const { copied } = this;
    for (const [level, width] of BUCKET_MICROS.entries()) {
      const totals: Total[] = [];
      for (const { at, debits, credits } of moments) addToLast(totals, Math.floor(at / width) * width, debits, credits);
      for (const { at, debits, credits } of totals) {
        if (mayExist(level, at)) {
          const sums = [formatMinor(BigInt(debits), scale), formatMinor(BigInt(credits), scale)];
          this.upserted.push([handle, byEffective, level, at, ...sums]);
          continue;
        }
        copied.row();
        copied.int8(handle);
        copied.bool(byEffective);
        copied.int2(level);
        copied.timestamptz(at);
        copied.numeric(debits, scale);
        copied.numeric(credits, scale);
      }
    }
  }

  writes(): Write[] {
    const { copied, upserted } = this;
    const copy = { table: TABLE, columns: COLUMNS, rows: copied.finish(), check: countCheck(TABLE, copied.count) };
    return [...(copied.count > 0 ? [copy] : []), ...rowUpdates(TABLE, ADD_SQL, upserted)];
  }
}

/** Adds amounts to the last total if it has this time. Otherwise appends a total, and returns true. */
function addToLast(totals: Total[], at: number, debits: Quantity, credits: Quantity): boolean {
  const last = totals.at(-1);
  if (last?.at !== at) {
    totals.push({ at, debits, credits });
    return true;
  }
  last.debits = plus(last.debits, debits);
  last.credits = plus(last.credits, credits);
  return false;
}

function overlaps({ first, last }: TimeRange, level: number, at: number): boolean {
  return at <= last && at + BUCKET_MICROS[level]! > first;
}
