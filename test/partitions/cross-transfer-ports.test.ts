import { NodeError } from '../../src/errors/node-error';
import { type Committed } from '../../src/group/node-port';
import { type Command, encodeCommand, type TransferCommand } from '../../src/ledger/codecs/command-codec';
import { resultName } from '../../src/ledger/commands/result-codes';
import { encodeValues } from '../../src/log/chunk';
import { CrossTransferDriver, MAX_CROSS_TRANSFERS } from '../../src/partitions/cross/cross-transfer-driver';
import { LegacyRuns } from '../../src/partitions/legacy/legacy-runs';
import { completingWrite, partitionOf } from '../../src/partitions/cross/cross-transfer-ports';
import { systemTimeouts } from '../../src/platform/timers';
import { transactionDigest } from '../../src/ledger/commands/transaction-digest';
import { decodeRows, linked, openAccount, transfer, type TransferOptions } from '../ledger/ledger-under-test';
import { SingleNodePort } from '../support/single-node-port';
import { eventually } from '../support/until';
import { linkOutcomes } from './old-transaction-outcomes';
import { Deadline } from '../../src/platform/deadline';

const QUIET = { debug: () => undefined, info: () => undefined, warn: () => undefined, error: () => undefined };

let ports: SingleNodePort[];
let driver: CrossTransferDriver;
/** A transaction is cancelled if a partition does not respond within this time. */
let responseTimeoutMs: number;

beforeEach(async () => {
  ports = [0, 1, 2].map(() => new SingleNodePort(4));
  for (const port of ports) port.createUsd();
  await submit(0, openAccount('bank', { min: 'none' }), openAccount('alice'), openAccount('carol'));
  await submit(0, transfer({ id: 'fund', from: 'bank', to: 'alice', amount: '10' }));
  await submit(1, openAccount('bob'));
  await submit(2, openAccount('dora'));
  responseTimeoutMs = 60_000;
  driver = new CrossTransferDriver({
    partition: 0,
    olderSteps: LegacyRuns,
    ledger: () => at(0).ledger,
    partitionAt: (partition) => partitionOf(at(partition)),
    isLeader: () => true,
    time: systemTimeouts,
    events: QUIET,
    get responseTimeoutMs() {
      return responseTimeoutMs;
    },
  });
  driver.start();
});

afterEach(() => driver.stop());

function at(partition: number): SingleNodePort {
  return ports[partition] as SingleNodePort;
}

function requestOf(commands: Command[]) {
  const chunk = encodeValues(1, commands.map(encodeCommand));
  return { type: 1, kind: 'records', chunk, count: commands.length, subject: '' } as const;
}

function submit(partition: number, ...commands: Command[]): Promise<Committed> {
  return at(partition).submit(requestOf(commands), new Deadline(performance, 1_000));
}

/** Writes commands the way the leader of the payers' partition does. */
async function write(...commands: Command[]): Promise<{ results: string[]; index: number; others: unknown }> {
  const completing = completingWrite((request, deadline) => at(0).submit(request, deadline), driver);
  const { outcomes, index, others } = await completing(requestOf(commands), new Deadline(performance, 60_000));
  if (commands.some((one) => one.kind === 'start_crossing' && one.transfer.group)) linkOutcomes(outcomes);
  return { results: decodeRows(outcomes).map(({ result }) => resultName(result)), index, others };
}

function start(to: number, options: Partial<TransferOptions>, command?: Command): Command {
  const plain = transfer({ id: 'x', from: 'alice', to: 'bob', amount: '1', ...options });
  return { kind: 'start_crossing', transfer: (command ?? plain) as TransferCommand, from: 0, to };
}

test('a chunk with transfers to several partitions gets their final results and log positions', async () => {
  const local = transfer({ id: 'local', from: 'alice', to: 'carol', amount: '1' });
  const answer = await write(
    start(1, {}),
    local,
    start(2, { id: 'y', to: 'dora' }),
    start(2, { id: 'z', to: 'nobody' }),
  );
  expect(answer).toEqual({
    results: ['ok', 'ok', 'ok', 'credit_account_not_found'],
    // The index is that of the last decision, not of the start records, because that is when the payer has paid.
    index: at(0).position().appliedIndex,
    others: [
      { group: 1, index: at(1).position().appliedIndex },
      { group: 2, index: expect.any(Number) as number },
    ],
  });
  expect([at(0).posted('alice'), at(1).posted('bob'), at(2).posted('dora')]).toEqual(['7.00', '1.00', '1.00']);
  expect((await write(local)).others).toBeUndefined();
});

test('a transaction is applied in all partitions or in none', async () => {
  const group = (id: string, last: string): Command[] => {
    const to = [
      ['bob', 1],
      ['carol', 0],
      [last, 2],
    ] as const;
    const members = to.map(([name], i) => transfer({ id: `${id}${i}`, from: 'alice', to: name, amount: '1' }));
    return linked(id, ...members).map((member, i) => start(to[i]?.[1] ?? 0, {}, member));
  };
  expect((await write(...group('a', 'nobody'))).results).toEqual([
    'linked_transfer_failed',
    'linked_transfer_failed',
    'credit_account_not_found',
  ]);
  expect([at(0).posted('alice'), at(1).posted('bob')]).toEqual(['10.00', '0.00']);
  expect((await write(...group('b', 'dora'))).results).toEqual(['ok', 'ok', 'ok']);
  expect([at(0).posted('alice'), at(0).posted('carol'), at(2).posted('dora')]).toEqual(['7.00', '1.00', '1.00']);
});

describe('a transaction with payers in several partitions', () => {
  const PLACES: Readonly<Record<string, number>> = { alice: 0, carol: 0, bob: 1, dora: 2, nobody: 2 };
  const group = (id: string, ...payments: (readonly [from: string, to: string, amount: string])[]): Command[] => {
    const members = payments.map(([from, to, amount], i) => transfer({ id: `${id}${i}`, from, to, amount }));
    const transfers = linked(id, ...members) as TransferCommand[];
    const spread = { digest: transactionDigest(transfers) };
    return payments.map(([from, to], i) => ({
      kind: 'start_crossing',
      transfer: transfers[i] as TransferCommand,
      multiPayer: spread,
      from: PLACES[from] as number,
      to: PLACES[to] as number,
    }));
  };
  const posted = (): string[] =>
    ['alice', 'carol', 'bob', 'dora'].map((name) => at(PLACES[name] as number).posted(name));

  test('is applied in all of them or in none, and the failing transfer gives the reason', async () => {
    const refused = group('a', ['alice', 'dora', '1'], ['bob', 'carol', '1'], ['dora', 'bob', '0.5']);
    const results = ['linked_transfer_failed', 'insufficient_funds', 'linked_transfer_failed'];
    expect((await write(...refused)).results).toEqual(results);
    expect(posted()).toEqual(['10.00', '0.00', '0.00', '0.00']);
    await write(start(1, { id: 'to bob' }), start(2, { id: 'to dora', to: 'dora' }));
    const done = await write(...group('b', ['alice', 'dora', '2'], ['bob', 'carol', '1'], ['dora', 'nobody', '0.5']));
    expect(done.results).toEqual(['linked_transfer_failed', 'linked_transfer_failed', 'credit_account_not_found']);
    const answer = await write(...group('c', ['alice', 'dora', '2'], ['bob', 'carol', '1'], ['dora', 'bob', '0.5']));
    expect(answer.results).toEqual(['ok', 'ok', 'ok']);
    expect(posted()).toEqual(['6.00', '1.00', '0.50', '2.50']);
  });

  test('has one result, and its id covers all of its transfers', async () => {
    await write(start(1, { id: 'to bob' }));
    const [first, second] = [
      ['alice', 'dora', '2'],
      ['bob', 'carol', '1'],
    ] as const;
    expect((await write(...group('g', first, second))).results).toEqual(['ok', 'ok']);
    expect((await write(...group('g', first, second))).results).toEqual(['ok', 'ok']);
    const other = 'exists_with_different_transfers';
    expect((await write(...group('g', first, ['bob', 'carol', '0.5']))).results).toEqual([other, other]);
    expect((await write(...group('g', first, second, ['alice', 'bob', '1']))).results).toEqual([other, other, other]);
    expect(posted()).toEqual(['7.00', '1.00', '0.00', '2.00']);
  });

  test('is cancelled if a partition does not respond, and succeeds when it is back', async () => {
    await write(start(1, { id: 'to bob' }));
    const both = group('g', ['alice', 'dora', '2'], ['bob', 'carol', '1']);
    responseTimeoutMs = 1_000;
    at(1).beforeCommit = () => {
      throw new NodeError('NO_LEADER', 'There is no leader.');
    };
    const cancelled = await eventually('the decision', async () => {
      const { results } = await write(...both);
      return results.includes('transfer_under_way') ? undefined : results;
    });
    expect(cancelled).toEqual(['linked_transfer_failed', 'partition_unavailable']);
    responseTimeoutMs = 60_000;
    at(1).beforeCommit = () => undefined;
    // The first attempt completes once its partition is reachable again.
    const again = await eventually('the group', async () => {
      const { results } = await write(...both);
      const isOpen = results.includes('partition_unavailable') || results.includes('transfer_under_way');
      return isOpen ? undefined : results;
    });
    expect(again).toEqual(['ok', 'ok']);
    expect(posted()).toEqual(['7.00', '1.00', '0.00', '2.00']);
  });
});

test('a payment waits for a partition that does not respond, and a transaction is cancelled', async () => {
  responseTimeoutMs = 100;
  at(1).beforeCommit = () => {
    throw new NodeError('NO_LEADER', 'There is no leader.');
  };
  const group = linked('g', transfer({ id: 'linked', from: 'alice', to: 'bob', amount: '1' })).map((member) =>
    start(1, {}, member),
  );
  const payment = write(start(1, {}));
  expect((await write(...group)).results).toEqual(['partition_unavailable']);
  expect(at(0).ledger.balance(at(0).ledger.account('alice')?.handle ?? 0)).toMatchObject({ debitsPending: 100n });
  at(1).beforeCommit = () => undefined;
  expect((await payment).results).toEqual(['ok']);
  responseTimeoutMs = 60_000;
  expect((await write(...group)).results).toEqual(['ok']);
  expect(at(1).posted('bob')).toBe('2.00');
});

test('the number of in-flight transfers is limited', () => {
  expect(() => driver.assertCapacity(MAX_CROSS_TRANSFERS + 1)).toThrow(
    expect.objectContaining({ reason: 'OVERLOADED' }) as Error,
  );
});
