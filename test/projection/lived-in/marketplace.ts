import { OUTCOME_ROW_BYTES } from '../../../src/ledger/records/outcome-row';
import { BatchKind } from '../../../src/log/batch';
import { TransferKind } from '../../../src/proto/generated/ledger-v1';
import { InMemoryPartitions } from '../../partitions/in-memory-partitions';
import { type Call, serviceOf } from '../../support/service-calls';
import { History } from '../history';
import { until } from '../../support/until';

/** Every release that the tests upgrade from knows these rules. */
const RULES = 4;
const SHOPS = [...'abcdefgh'];

const transfers = (...items: object[]): Call => ({ method: 'CreateTransfers', request: { transfers: items } });

function newLog(partition: number): History {
  const log = new History(partition);
  log['time'] = 0;
  log.pollTimeoutMs = 500;
  log.switchRules(RULES);
  return log;
}

/** A ledger whose every day changes rows of the day before. It keeps the log of each partition. */
export class Marketplace {
  readonly logs: readonly History[];
  private readonly partitions: InMemoryPartitions;
  private day = 0;

  constructor(count: number) {
    this.partitions = new InMemoryPartitions(count, RULES);
    // The tokens of these groups name no partition, and the groups never lag.
    this.partitions.ledger['partitions']['positionsIn'] = () => [];
    this.logs = this.partitions.groups.map((_, partition) => newLog(partition));
  }

  async trade(): Promise<void> {
    const service = serviceOf(this.partitions.ledger, queueMicrotask);
    for (const call of this.callsOf(this.day++)) expect(await service(call, 60_000)).not.toHaveProperty('error');
    const { groups } = this.partitions;
    await until('nothing is in flight', () => groups.every(({ reader }) => reader.crossTransferStarts().length === 0));
    for (const log of this.logs) this.copyBatches(log);
  }

  /** Returns a function that restores the logs as they are now. */
  backUp(): () => History[] {
    const lengths = this.partitions.groups.map(({ batches }) => batches.length);
    return () =>
      this.logs.map((old, partition) => {
        const log = newLog(partition);
        this.copyBatches(log, lengths[partition]);
        log.appendRestore(old);
        return log;
      });
  }

  stop(): void {
    this.partitions.stop();
  }

  private copyBatches(log: History, end?: number): void {
    for (const { kind, time, payload, outcomes } of this.partitions.groups[log.group]!.batches.slice(
      log.lastIndex - 1,
      end,
    )) {
      if (kind === 'system') log.append(BatchKind.System, [payload], 0, time);
      else log.append(BatchKind.Records, [payload], outcomes.length / OUTCOME_ROW_BYTES, time);
    }
  }

  private *callsOf(day: number): Generator<Call> {
    if (day === 0) {
      yield { method: 'CreateLedgers', request: { ledgers: [{ code: 'EUR', scale: 2, auto_open: true }] } };
      const accounts = ['bank', ...SHOPS].map((name) => ({ name, ledger: 'EUR', no_min_balance: true }));
      yield { method: 'OpenAccounts', request: { accounts: [...accounts, { name: 'empty', ledger: 'EUR' }] } };
    }
    for (const shop of SHOPS) {
      const [sale, hold] = [(on: number) => `sale ${shop} ${on}`, (on: number) => `hold ${shop} ${on}`];
      const payment = { debit_account: shop, credit_account: `customer ${day}`, amount: '10', ledger: 'EUR' };
      yield transfers({ ...payment, id: sale(day), labels: [{ key: 'day', value: `${day}` }] });
      yield transfers({ ...payment, id: hold(day), kind: TransferKind.PENDING });
      yield transfers({ id: `more ${hold(day)}`, kind: TransferKind.ADJUST, pending_id: hold(day), amount: '12' });
      if (day === 0) continue;
      yield transfers({ id: `refund ${sale(day)}`, reverses: sale(day - 1), amount: '1' });
      yield transfers({ id: `post ${hold(day)}`, kind: TransferKind.POST, pending_id: hold(day - 1) });
      yield { method: 'LabelTransfer', request: { id: sale(day - 1), labels: [{ key: 'state', value: 'shipped' }] } };
    }
    yield transfers({ id: `fee ${day}`, debit_account: 'bank', credit_account: 'a', amount: '500' });
    yield transfers({
      id: `no ${day}`,
      group: `declined ${day}`,
      debit_account: 'empty',
      credit_account: 'a',
      amount: '1',
    });
  }
}
