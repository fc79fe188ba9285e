/** Cross-partition requests that the random workloads rarely or never draw. */
import { uuidForPartition } from '../../src/client';
import { MAX_MINOR } from '../../src/ledger/commands/amounts';
import { type Command } from '../../src/ledger/commands/commands';
import { RULES_VERSIONS } from '../../src/ledger/rules-versions';
import { Epoch } from '../../src/partitions/coordinator/epoch';
import { chunkOf } from '../../src/partitions/requests';
import { createLedger, decodeRows, linked, reversal, transfer } from '../ledger/ledger-under-test';
import { FundedPartitions, pay } from './funded-partitions';
import { letRequestsAdvance, nameOf } from './in-memory-partitions';
import { until } from '../support/until';
import { Deadline } from '../../src/platform/deadline';
import { oldLog, upgraded } from '../old-data/old-data';

let partitions: FundedPartitions;

beforeEach(async () => void (partitions = await FundedPartitions.start()));
afterEach(() => partitions.finish());

const writeOf = (kind: 'records' | 'request', commands: Command[]) =>
  ({ type: 1, kind, subject: '', count: commands.length, chunk: chunkOf(commands) }) as const;

/** Hands the commands to the coordinator, as another node would. */
async function decide(...commands: Command[]): Promise<string[]> {
  const { outcomes } = await partitions['coordinators'][0]!.decide(
    writeOf('request', commands),
    new Deadline(performance, 20_000),
  );
  return decodeRows(outcomes).map(nameOf);
}

test('a retry joins its three-step transfer in flight without a round', async () => {
  const payment = pay(uuidForPartition(1), 'd', 'c');
  const credit = partitions.holdBack(2, 'reserve_crossing');
  const first = partitions.results(payment);
  await credit.arrived;
  const payer = partitions.groups[1]!;
  const { outcomes } = await payer.submit(payer.submitted.at(-1)!, new Deadline(performance, 20_000));
  credit.release();
  expect([await first, decodeRows(outcomes).map(nameOf)]).toEqual([['ok'], ['transfer_under_way again']]);
});

test('a close waits for the three-step transfers in flight', async () => {
  const credit = partitions.holdBack(2, 'reserve_crossing');
  const paid = partitions.results(pay(uuidForPartition(1), 'd', 'c'));
  await credit.arrived;
  const closed = partitions.results({ kind: 'close_period', ledger: 'USD', before: 10, salt: Buffer.alloc(32, 1) });
  const early = await Promise.race([closed, letRequestsAdvance()]);
  credit.release();
  expect([early, await paid, await closed]).toEqual([undefined, ['ok'], ['ok']]);
});

test('a payment that opens both its accounts cannot overflow the in-transit account', async () => {
  await partitions.submit(createLedger('GBP', { autoOpen: true, min: -MAX_MINOR }));
  const most = (from: string, to: string) => transfer({ id: from, from, to, amount: MAX_MINOR, ledger: 'GBP' });
  // l and p are in partition 1, and i and m in partition 0.
  expect(await partitions.results(most('l', 'i'))).toEqual(['ok']);
  expect(await partitions.results(most('p', 'm'))).toEqual(['overflow']);
});

test('if old rules let two partitions use an id, each reversal of a call finds its own transfer', async () => {
  await partitions.finish();
  partitions = new FundedPartitions(...upgraded(oldLog('funded'), undefined, 3));
  await partitions.groups[1]!.submit(writeOf('records', [pay('x', 'd', 'h', '1')]), new Deadline(performance, 20_000));
  await partitions.groups[2]!.submit(writeOf('records', [pay('x', 'c', 'g', '2')]), new Deadline(performance, 20_000));
  for (const group of partitions.groups) group.switchRules(RULES_VERSIONS.length);
  const back = (name: string) => ({ ...reversal({ id: `back ${name}`, to: 'x' }), debit: { name } }) as Command;
  expect(await decide(back('h'), back('g'))).toEqual(['ok', 'ok']);
  expect(await partitions.balances(...'dhcg')).toEqual(new Array(4).fill('10000/0/0'));
});

test('a round does not query a stalled partition on another node, which would delay all its requests', async () => {
  const wake = jest.spyOn(Epoch.prototype, 'wake');
  const lock = partitions.holdBack(2, 'lock_rows');
  const decided = decide(...linked('order', pay('x', 'd', 'c')));
  await lock.arrived;
  const epoch = wake.mock.contexts.at(-1) as Epoch;
  await until('the partition counts as stalled', () => epoch['link'](2).isStalled);
  const source = Object.assign(partitions['source'], { holds: (partition: number): boolean => partition !== 2 });
  const reader = jest.spyOn(epoch['partitions'], 'reader');
  await epoch['read']([], [1, 2]);
  const queried = new Set(reader.mock.calls.flat());
  source.holds = () => true;
  lock.release();
  expect([queried, await decided]).toEqual([new Set([0, 1]), ['ok']]);
});

test('a stopped coordinator decides nothing', async () => {
  partitions.stop();
  await expect(decide(...linked('order', pay('x', 'd', 'c')))).rejects.toMatchObject({ reason: 'NOT_LEADER' });
});
