import { expiryRecords } from '../../src/group/hold-expiry';
import { type Command } from '../../src/ledger/commands/commands';
import { LedgerState } from '../../src/ledger/state';
import { createLedger, openAccount, transfer } from '../ledger/ledger-under-test';
import { InMemoryPartitions } from './in-memory-partitions';
import { until } from '../support/until';
import { Deadline } from '../../src/platform/deadline';

export function pay(id: string, from: string, to: string, amount = '1', ledger = ''): Command {
  return transfer({ id, from, to, amount, ledger });
}

/** Of four partitions, a and e are in 0, d and h in 1, c and g in 2, b and f in 3. Each starts with 100.00. */
export class FundedPartitions extends InMemoryPartitions {
  static async start(rules?: number): Promise<FundedPartitions> {
    const partitions = new FundedPartitions(4, rules);
    await partitions.submit(createLedger('USD'), createLedger('EUR', { autoOpen: true }));
    await partitions.submit(openAccount('bank', { min: 'none' }), ...[...'abcdefgh'].map((name) => openAccount(name)));
    await partitions.submit(...[...'abcdefgh'].map((to) => pay(`fund ${to}`, 'bank', to, '100')));
    return partitions;
  }

  /** Returns `posted/debits pending/credits pending` of each account, in cents. */
  async balances(...names: string[]): Promise<string[]> {
    const { value } = await this.ledger.ofAccounts(names).read({ level: 'LINEARIZABLE' }, 60_000, (reader) =>
      names.map((name) => {
        const { posted, debitsPending, creditsPending } = reader.balance(reader.account(name)!.handle)!;
        return `${posted}/${debitsPending}/${creditsPending}`;
      }),
    );
    return value;
  }

  /** Advances the clocks, and releases the expired holds as the leaders would. Resolves to their number. */
  async expireAfter(ms: number): Promise<number> {
    let count = 0;
    for (const group of this.groups) {
      const records = expiryRecords(group.reader, (group['time'] += ms * 1_000));
      if (records)
        await group.submit({ type: 1, kind: 'records', subject: '', ...records }, new Deadline(performance, 60_000));
      count += records?.count ?? 0;
    }
    return count;
  }

  untilIdle(): Promise<void> {
    return until('nothing is locked or in flight', () =>
      this.groups.every(({ reader }) => reader.crossTransferStarts().length === 0 && !reader.rounds.status().hasLocks),
    );
  }

  /** Also checks the states of the partitions, and their snapshots. */
  override async finish(): Promise<void> {
    await super.finish();
    expect(this.errors).toEqual([]);
    for (const group of this.groups) {
      group['state'].assertInvariants();
      expect(LedgerState.restore(group['state'].snapshot()).hash()).toBe(group['state'].hash());
    }
  }
}
