/**
 * Moves what is left in one expired grant. Each send takes only what the grant has at that moment, so a repeated or
 * concurrent sweep cannot move anything twice. The sends get new ids: an id that was derived from the grant would stay
 * refused after a freeze has been lifted, and would not work with --dedup-age.
 */
import { type AccountPage, type LedgerClient, LedgerError } from '../../client';
import { formatMinor } from '../../ledger/commands/amounts';

export type ListedAccount = AccountPage['accounts'][number];

export interface SweepOptions {
  readonly dryRun: boolean;
  readonly force: boolean;
}

/** Where the expired grants of one ledger go. */
export interface SweepTarget {
  readonly account: string;
  readonly scale: number;
  /** The end of the ledger's last closed period, or 0. */
  readonly closedBefore: number;
}

/** One send of a sweep, or the reason why the grant was left alone. */
export interface SweptPart {
  readonly result: string;
  readonly message: string;
  /** The minor units that were moved, or that a refusal has left in the grant. */
  readonly minor: bigint;
  /** Undefined for the time of the send itself. */
  readonly effectiveTime?: number;
  readonly id?: string;
}

export class GrantSweeper {
  private hasHistory = true;

  constructor(
    private readonly client: LedgerClient,
    private readonly options: SweepOptions,
  ) {}

  async sweep({ account, balance }: ListedAccount, target: SweepTarget): Promise<SweptPart[]> {
    const { name, closed, frozen, grant } = account;
    const free = freeAmountOf(balance);
    // These sends would be refused, and each run would add another refusal to the history.
    if (closed) return [{ result: 'debit_account_closed', message: 'Reopen the grant first.', minor: free }];
    if (!this.options.force && (frozen === 'debits' || frozen === 'all'))
      return [{ result: 'debit_account_frozen', message: 'Lift its freeze, or give --force.', minor: free }];
    const expiresAt = grant?.expiresAt ?? 0;
    const early = expiresAt > target.closedBefore ? await this.partAtExpiry(name, expiresAt, balance) : 0n;
    const first = early > 0n ? await this.send(name, target, early, free - early, expiresAt - 1) : undefined;
    if (first === undefined || first.result === 'period_closed') return [await this.send(name, target, free, 0n)];
    if (first.result !== 'ok') return [{ ...first, minor: free }];
    return early === free ? [first] : [first, await this.send(name, target, free - early, 0n)];
  }

  /**
   * Returns how much the grant has had at all times since it expired, less what is on hold. If a later refund were dated
   * back too, the grant would be negative in the books until that refund.
   */
  private async partAtExpiry(name: string, expiresAt: number, balance: ListedAccount['balance']): Promise<bigint> {
    const free = freeAmountOf(balance);
    if (!this.hasHistory) return free;
    try {
      const listed = minorOf(balance.posted);
      let [lowest, last] = [listed, listed];
      const later = this.client.iterateTransfers({ account: name, by: 'effective', fromTime: expiresAt });
      for await (const { entry } of later) {
        last = minorOf(entry!.balance!);
        for (const posted of [last - minorOf(entry!.change), last]) if (posted < lowest) lowest = posted;
      }
      // A hold that was captured after the grant was listed has already lowered the balance, and must not count twice.
      if (last < listed) return lowest < free ? lowest : free;
      return lowest - minorOf(balance.debitsPending);
    } catch (error) {
      if (!(error instanceof LedgerError) || error.reason !== 'NO_PROJECTION') throw error;
      this.hasHistory = false;
      return free;
    }
  }

  private async send(
    grant: string,
    { account, scale }: SweepTarget,
    max: bigint,
    keep: bigint,
    effectiveTime?: number,
  ): Promise<SweptPart> {
    const dated = effectiveTime === undefined ? {} : { effectiveTime };
    const from = [{ account: grant, max: formatMinor(max, scale), keep: formatMinor(keep, scale) }];
    try {
      const send = { amount: 'all', from, to: [{ account }], ...dated, ...this.options };
      const { id, result, message, transfers } = await this.client.send(send);
      const minor = result === 'ok' ? minorOf(transfers[0]?.amountMoved ?? '0') : max;
      return { result, message, minor, ...dated, ...(!this.options.dryRun && { id }) };
    } catch (error) {
      // The caller may be allowed to sweep the other grants.
      if (!(error instanceof LedgerError) || error.reason !== 'NOT_PERMITTED') throw error;
      return { result: 'not_permitted', message: error.message, minor: max };
    }
  }
}

/** A hold outlives the expiry, so its money is left for the capture. */
export function freeAmountOf({ posted, debitsPending }: ListedAccount['balance']): bigint {
  return minorOf(posted) - minorOf(debitsPending);
}

/** The ledger writes amounts with all their decimal places. */
function minorOf(amount: string): bigint {
  return BigInt(amount.replace('.', ''));
}

export function scaleOf({ posted }: ListedAccount['balance']): number {
  return posted.split('.')[1]?.length ?? 0;
}
