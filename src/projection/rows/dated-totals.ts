import { formatMinor } from '../../ledger/commands/amounts';
import { plus, type Quantity } from './exact-sum';
import { type CachedAccount } from './cached-account';
import type { UpdateRow } from './update-rows';

/** Bucket width of each level in microseconds: an exact moment, an hour and a day. */
const BUCKET_MICROS = [0, 3_600_000_000, 86_400_000_000] as const;

interface Total {
  readonly account: CachedAccount;
  readonly byEffective: boolean;
  /** Index in {@link BUCKET_MICROS}. */
  readonly level: number;
  /** Start of the bucket, in microseconds since the Unix epoch. */
  readonly at: number;
  debits: Quantity;
  credits: Quantity;
}

/**
 * Sums the amounts that transfers with an explicit effective time have moved on each account. There is one sum per
 * moment, per hour and per day (UTC). Each sum is kept twice: by effective time and by posting time. To get the balance
 * at an effective time, take the balance at the same posting time, add the sum by effective time, and subtract the sum
 * by posting time.
 */
export class DatedTotals {
  private readonly totals = new Map<string, Total>();

  get size(): number {
    return this.totals.size;
  }

  /**
   * Adds a transfer to the totals. Both times are in microseconds since the Unix epoch.
   * @param effective the transfer's effective time
   * @param posted the time of the transfer's batch, so that a sum up to a time is also a sum up to an offset
   */
  addTransfer(payer: CachedAccount, payee: CachedAccount, amount: Quantity, effective: number, posted: number): void {
    for (const [time, byEffective] of [
      [effective, true],
      [posted, false],
    ] as const) {
      // A time that is not a safe integer is stored as `infinity`, which no query can reach.
      if (!Number.isSafeInteger(time)) continue;
      for (const [level, width] of BUCKET_MICROS.entries()) {
        const at = width === 0 ? time : Math.floor(time / width) * width;
        const payerTotal = this.totalFor(payer, byEffective, level, at);
        payerTotal.debits = plus(payerTotal.debits, amount);
        const to = this.totalFor(payee, byEffective, level, at);
        to.credits = plus(to.credits, amount);
      }
    }
  }

  /**
   * Returns the amounts to add to the stored totals. There is one amount for each combination of account, time basis,
   * level and time.
   */
  updates(): UpdateRow[] {
    return Array.from(this.totals.values(), ({ account, at, byEffective, credits, debits, level }) => {
      const sums = [debits, credits].map((sum) => formatMinor(BigInt(sum), account.ledger.scale));
      return [account.handle, byEffective, level, at, ...sums];
    });
  }

  private totalFor(account: CachedAccount, byEffective: boolean, level: number, at: number): Total {
    const key = `${account.handle} ${byEffective} ${level} ${at}`;
    let total = this.totals.get(key);
    if (!total) {
      total = { account, byEffective, level, at, debits: 0, credits: 0 };
      this.totals.set(key, total);
    }
    return total;
  }
}
