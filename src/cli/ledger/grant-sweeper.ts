/**
 * Moves what is left in one expired grant. Each send takes only what the grant has at that moment, so a repeated or
 * concurrent sweep cannot move anything twice. The sends get new ids: an id that was derived from the grant would stay
 * refused after a freeze has been lifted, and would not work with --dedup-age.
 */
import { type AccountPage, type LedgerClient, LedgerError } from '../../client';
import { formatMinor } from '../../ledger/commands/amounts';
import { smaller } from '../../ledger/splits/shares';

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

/** The grant has had at least `minor` from the effective time `since` until now. */
interface Floor {
  readonly minor: bigint;
  readonly since: number;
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
    const parts: SweptPart[] = [];
    let left = free;
    const floors = await this.floorsOf(name, grant?.expiresAt ?? 0, balance);
    for (const { minor, since } of inOpenPeriod(floors, target.closedBefore)) {
      const keep = free - minor;
      if (keep >= left) continue;
      const part = await this.send(name, target, left - keep, keep, since);
      if (part.result === 'period_closed') continue;
      if (part.result !== 'ok') return [...parts, { ...part, minor: left }];
      parts.push(part);
      left = keep;
    }
    return left > 0n ? [...parts, await this.send(name, target, left, 0n)] : parts;
  }

  /**
   * Returns the rising amounts that the grant has had since its expiry and since each later credit, less what is on hold.
   * If a refund were swept with an earlier date, the grant would be negative in the books until that refund. With a later
   * date, the refund's month would be closed with expired credits.
   */
  private async floorsOf(name: string, expiresAt: number, balance: ListedAccount['balance']): Promise<Floor[]> {
    const [listed, free] = [minorOf(balance.posted), freeAmountOf(balance)];
    const unchanged = [{ minor: free, since: expiresAt - 1 }];
    if (!this.hasHistory) return unchanged;
    const floors: Floor[] = [];
    try {
      const later = this.client.iterateTransfers({ account: name, by: 'effective', fromTime: expiresAt });
      for await (const { entry, effectiveTime, timestamp } of later) {
        const minor = minorOf(entry!.balance!);
        if (floors.length === 0) floors.push({ minor: minor - minorOf(entry!.change), since: expiresAt - 1 });
        let since = effectiveTime || timestamp;
        while (floors.length > 0 && floors.at(-1)!.minor >= minor) ({ since } = floors.pop()!);
        // The transfers of one refund need only one send.
        if (floors.at(-1)?.since === since) floors.pop();
        floors.push({ minor, since });
      }
    } catch (error) {
      if (!(error instanceof LedgerError) || error.reason !== 'NO_PROJECTION') throw error;
      this.hasHistory = false;
    }
    const last = floors.at(-1);
    if (last === undefined) return unchanged;
    // A hold that was captured after the grant was listed has already lowered the balance, and must not count twice.
    const held = last.minor < listed ? 0n : minorOf(balance.debitsPending);
    return floors.map(({ minor, since }) => ({ minor: smaller(minor - held, free), since }));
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

/** What has been in the grant since a closed period belongs to the first open one. */
function inOpenPeriod(floors: readonly Floor[], closedBefore: number): readonly Floor[] {
  const closed = floors.findLast(({ since }) => since < closedBefore);
  if (closed === undefined) return floors;
  return [{ minor: closed.minor, since: closedBefore }, ...floors.filter(({ since }) => since >= closedBefore)];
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
