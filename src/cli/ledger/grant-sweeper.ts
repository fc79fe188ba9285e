/**
 * Moves what is left in one expired grant, or moves a grant's debt to its owner. Each send succeeds only if the grant has
 * not changed since it was read, so a repeated or concurrent sweep can neither move anything twice nor give it a wrong
 * date. The sends get new ids: an id that was derived from the grant would stay refused after a freeze has been lifted,
 * and would not work with --dedup-age.
 */
import { type AccountPage, type LedgerClient, LedgerError, type ListOptions, type SendInput } from '../../client';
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
  /** The minor units that were moved, or that a refusal has left in the grant. A debt is negative. */
  readonly minor: bigint;
  /** Undefined for the time of the send itself. */
  readonly effectiveTime?: number;
  readonly id?: string;
}

/** A part of a grant's money, and the effective time with which it is swept. */
type Share = Pick<SweptPart, 'minor' | 'effectiveTime'>;

/** A grant that keeps changing is left for the next run after this many reads. */
const MAX_READS = 5;

export class GrantSweeper {
  private hasHistory = true;

  constructor(
    private readonly client: LedgerClient<'return'>,
    private readonly options: SweepOptions,
  ) {}

  /** Lists grants that need a sweep. The page has their changes, which saves a history query for each of them. */
  async list(page: Pick<ListOptions, 'prefix' | 'pageSize' | 'pageToken'>): Promise<AccountPage> {
    const options = { unswept: true, ...page };
    const listed = await this.ifHasHistory(() => this.client.listAccounts({ ...options, withLateChanges: true }));
    return listed ?? this.client.listAccounts(options);
  }

  /** @param target undefined if only a debt is to be moved */
  async sweep(listed: ListedAccount, target: SweepTarget | undefined): Promise<SweptPart[]> {
    const parts = await this.sweepAsRead(listed, target);
    for (let reads = 1; reads < MAX_READS && parts.at(-1)?.result === 'condition_failed'; reads++)
      parts.splice(-1, 1, ...(await this.sweepAsRead(await this.client.account(listed.account.name), target)));
    return parts;
  }

  private async sweepAsRead(grant: ListedAccount, target: SweepTarget | undefined): Promise<SweptPart[]> {
    const { closed, frozen } = grant.account;
    const free = freeAmountOf(grant.balance);
    if (free === 0n) return [];
    // These sends would be refused, and each run would add another refusal to the history.
    if (closed) return [{ result: 'debit_account_closed', message: 'Reopen the grant first.', minor: free }];
    if (free < 0n) return [await this.moveDebt(grant, free)];
    if (!this.options.force && (frozen === 'debits' || frozen === 'all'))
      return [{ result: 'debit_account_frozen', message: 'Lift its freeze, or give --force.', minor: free }];
    return target ? this.moveMoney(grant, target, free) : [];
  }

  /** The owner may have less than the debt, so this send is always forced. */
  private moveDebt({ account: { name, grant }, balance }: ListedAccount, minor: bigint): Promise<SweptPart> {
    const parties = { from: [{ account: grant?.of ?? '' }], to: [{ account: name }] };
    const conditions = [{ account: name, version: balance.version }];
    const amount = formatMinor(-minor, scaleOf(balance));
    return this.send({ amount, ...parties, if: conditions, dryRun: this.options.dryRun, force: true }, { minor });
  }

  private async moveMoney(grant: ListedAccount, target: SweepTarget, free: bigint): Promise<SweptPart[]> {
    const { name } = grant.account;
    const shares = await this.sharesOf(grant, free, target.closedBefore);
    const parts: SweptPart[] = [];
    let [due, left] = [0n, free];
    // What a close has refused meanwhile goes with the next share, and finally with the time of its send.
    for (const { minor, ...dated } of [...shares, { minor: 0n }]) {
      if ((due += minor) === 0n) continue;
      const [max, keep] = [formatMinor(due, target.scale), formatMinor(left - due, target.scale)];
      const parties = { from: [{ account: name, max, keep }], to: [{ account: target.account }] };
      const conditions = [{ account: name, version: grant.balance.version + (this.options.dryRun ? 0 : parts.length) }];
      const request = { amount: 'all', ...parties, if: conditions, ...dated, ...this.options };
      const part = await this.send(request, { minor: due, ...dated });
      if (part.result === 'period_closed' && minor > 0n) continue;
      if (part.result !== 'ok') return [...parts, { ...part, minor: left }];
      parts.push(part);
      [due, left] = [0n, left - due];
    }
    return parts;
  }

  /**
   * Divides the free money by the time since which it has been in the grant, oldest first. Holds and debits take the oldest
   * money, so what is left belongs to the newest credits. If a refund were swept with an earlier date, the grant would be
   * negative in the books until that refund. With a later date, the refund's month would be closed with expired credits.
   */
  private async sharesOf(grant: ListedAccount, free: bigint, closedBefore: number): Promise<Share[]> {
    const expiresAt = grant.account.grant?.expiresAt ?? 0;
    const oldest = Math.max(expiresAt - 1, closedBefore);
    const shares: Share[] = [];
    let rest = free;
    // The changes in closed periods make no difference, and may have been retired.
    const changes =
      grant.lateChanges?.map(({ effectiveTime, change }) => [effectiveTime, minorOf(change)] as const) ??
      (await this.ifHasHistory(() => this.changesSince(grant.account.name, Math.max(expiresAt, closedBefore))));
    for (const [effectiveTime, change] of [...(changes ?? [])].sort(([a], [b]) => b - a)) {
      const minor = smaller(change, rest);
      if (minor <= 0n || effectiveTime <= oldest) continue;
      shares.push({ minor, effectiveTime });
      rest -= minor;
    }
    if (rest > 0n) shares.push({ minor: rest, effectiveTime: oldest });
    return shares.reverse();
  }

  /** Returns the net change at each effective time. An earlier sweep of a refund has its time, and so cancels it. */
  private async changesSince(account: string, fromTime: number): Promise<ReadonlyMap<number, bigint>> {
    const changes = new Map<number, bigint>();
    for await (const transfer of this.client.iterateTransfers({ account, by: 'effective', fromTime })) {
      const time = transfer.effectiveTime || transfer.timestamp;
      changes.set(time, (changes.get(time) ?? 0n) + minorOf(transfer.entry!.change));
    }
    return changes;
  }

  /** Resolves to undefined if the cluster keeps no history. */
  private async ifHasHistory<T>(read: () => Promise<T>): Promise<T | undefined> {
    try {
      return this.hasHistory ? await read() : undefined;
    } catch (error) {
      if (!(error instanceof LedgerError) || error.reason !== 'NO_PROJECTION') throw error;
      this.hasHistory = false;
      return undefined;
    }
  }

  private async send(request: SendInput, share: Share): Promise<SweptPart> {
    try {
      const { id, result, message } = await this.client.send(request);
      return { result, message, ...share, ...(!this.options.dryRun && { id }) };
    } catch (error) {
      // The caller may be allowed to sweep the other grants.
      if (!(error instanceof LedgerError) || error.reason !== 'NOT_PERMITTED') throw error;
      return { result: 'not_permitted', message: error.message, minor: share.minor };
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
