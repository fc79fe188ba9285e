/**
 * A ledger with several partitions applies the transfers of one call in order only if their payers are in the same
 * partition. This module ends a call before any row that depends on an earlier row in that call, because the row could
 * otherwise be refused permanently.
 */
import { type Decimal } from 'decimal.js';
import { type LedgerClient, LedgerError } from '../../../client';
import { type ImportRow } from '../../../readers/import-row';
import { parseExact, ZERO } from '../../../readers/statement/exact';

const NAMES_PER_CALL = 1000;

export class PartitionOrder {
  private isPartitioned: Promise<boolean> | undefined;

  constructor(private readonly client: LedgerClient) {}

  /** Splits rows into calls. The caller must wait for each call's response before requesting the next one. */
  async *callsOf(rows: readonly ImportRow[]): AsyncGenerator<readonly ImportRow[]> {
    if (rows.length < 2 || !(await (this.isPartitioned ??= this.hasPartitions()))) {
      yield rows;
      return;
    }
    const funds = await this.fundsOfPayers(rows);
    const receivedByAccount = new Map<string, Decimal>();
    const ids = new Set<string>();
    let start = 0;
    for (const [i, { transfer }] of rows.entries()) {
      if (!transfer) continue;
      const { id, debitAccount = '', creditAccount = '', pendingId, reverses, balancing, kind } = transfer;
      const amount = parseExact(transfer.amount ?? '') ?? ZERO;
      const needsFunds =
        receivedByAccount.has(debitAccount) && (balancing === true || funds.get(debitAccount)?.lt(amount));
      // The accounts of a post, void or reversal are unknown here, so the next row must wait until such a transfer has
      // been applied.
      const previous = rows[i - 1]?.transfer;
      const comesAfterFollowUpRow =
        i > start && (previous?.pendingId ?? previous?.reverses) !== undefined && !pendingId && !reverses;
      // A forced row takes another path than its neighbours, and must not use up the funds of an earlier row.
      const changesForce = i > start && Boolean(transfer.force) !== Boolean(previous?.force);
      if (changesForce || needsFunds || comesAfterFollowUpRow || ids.has(id) || ids.has(pendingId ?? reverses ?? '')) {
        yield rows.slice(start, i);
        start = i;
        for (const [name, sum] of receivedByAccount)
          if (funds.has(name)) funds.set(name, sum.plus(funds.get(name) ?? 0));
        receivedByAccount.clear();
        ids.clear();
      }
      ids.add(id);
      // Changes to the same hold depend on each other.
      if (pendingId !== undefined) ids.add(pendingId);
      if (funds.has(debitAccount)) funds.set(debitAccount, (funds.get(debitAccount) ?? ZERO).minus(amount));
      const creditsFullAmount = kind !== 'pending' && balancing !== true;
      receivedByAccount.set(
        creditAccount,
        (receivedByAccount.get(creditAccount) ?? ZERO).plus(creditsFullAmount ? amount : 0),
      );
    }
    yield rows.slice(start);
  }

  private async hasPartitions(): Promise<boolean> {
    // Unlike other calls, a status is not retried, so its failure must neither end the import nor decide the order.
    const servers = await this.client.status().catch((error: unknown) => {
      if (error instanceof LedgerError && error.code === 'UNAVAILABLE') return [];
      throw error;
    });
    if (servers.length > 0 && servers.every(({ status }) => status?.groups.length === 1)) return false;
    // The additional Raft groups may belong to streams instead of ledger partitions.
    const stream = await unlessDenied(this.client.describeStream());
    return stream === undefined || stream.partitions.length > 1;
  }

  /**
   * Returns the available balance of each account that both pays and receives in these rows. Accounts without a minimum
   * balance are omitted.
   */
  private async fundsOfPayers(rows: readonly ImportRow[]): Promise<Map<string, Decimal>> {
    const payees = new Set(rows.map(({ transfer }) => transfer?.creditAccount));
    const names = [...new Set(rows.flatMap(({ transfer }) => transfer?.debitAccount ?? []))].filter((name) =>
      payees.has(name),
    );
    const funds = new Map(names.map((name) => [name, ZERO]));
    for (let i = 0; i < names.length; i += NAMES_PER_CALL) {
      const part = names.slice(i, i + NAMES_PER_CALL);
      const { balances = [] } = (await unlessDenied(this.client.balances(part))) ?? {};
      for (const [n, { ledger, available }] of balances.entries()) {
        if (available !== undefined) funds.set(part[n] ?? '', parseExact(available) ?? ZERO);
        else if (ledger !== '') funds.delete(part[n] ?? '');
      }
    }
    return funds;
  }
}

/**
 * Returns undefined if the lookup is denied or invalid. The import then assumes the worst case and makes more calls. An
 * invalid account name is reported later, when its row is refused.
 */
async function unlessDenied<T>(response: Promise<T>): Promise<T | undefined> {
  try {
    return await response;
  } catch (error) {
    if (error instanceof LedgerError && ['PERMISSION_DENIED', 'INVALID_ARGUMENT'].includes(error.code))
      return undefined;
    throw error;
  }
}
