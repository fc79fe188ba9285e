import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { LedgerClient, partitionOfKey, type TransactionOutcome } from '../../src/client';
import { ledgerOutput } from '../cli/ledger/run-command';
import { ClusterInProcess, FIRST_LEADER, STEADY } from '../support/cluster-process';
import { until } from '../support/until';

const PARTITIONS = 3;
const GROUPS = 60;
const IN_FLIGHT = 6;

/** One account in each partition. */
const [a, b, c] = Array.from({ length: PARTITIONS }, (_, partition) =>
  Array.from({ length: 100 }, (_, i) => `account-${i}`).find((name) => partitionOfKey(name, PARTITIONS) === partition),
) as [string, string, string];

describe('transactions with payers in several partitions, on three nodes', () => {
  let cluster: ClusterInProcess;
  let client: LedgerClient<'return'>;

  beforeAll(async () => {
    const flags = [...STEADY, '--partitions', String(PARTITIONS)];
    cluster = await ClusterInProcess.start({ nodes: 3, flags, processes: [FIRST_LEADER] });
    client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000, refusals: 'return' });
    const opened = await client.openAccounts([a, b, c].map((name) => ({ name, ledger: 'USD', minBalance: '-100' })));
    expect(opened.map(({ result }) => result)).toEqual(['ok', 'ok', 'ok']);
  }, 180_000);

  afterAll(async () => {
    await client?.close();
    await cluster?.close();
  }, 60_000);

  async function postedOn(node: number): Promise<string[]> {
    const one = await LedgerClient.connect({
      addresses: [cluster.addresses[node]!],
      timeoutMs: 60_000,
      refusals: 'return',
    });
    try {
      return await Promise.all([a, b, c].map(async (name) => (await one.balance(name)).posted));
    } finally {
      await one.close();
    }
  }

  /** Sends a transaction in which each account pays the next one. */
  function round(id: string, amount: string, last = amount): Promise<TransactionOutcome> {
    const pay = (from: string, to: string, much: string) => ({
      id: `${id} ${from}`,
      debitAccount: from,
      creditAccount: to,
      amount: much,
    });
    return client.transaction({ id, transfers: [pay(a, b, amount), pay(b, c, amount), pay(c, a, last)] });
  }

  test('every API applies them and returns the same result', async () => {
    const before = await postedOn(0);
    expect(before).toEqual(['0.00', '0.00', '0.00']);
    expect(await round('big', '1.00', '200.00')).toMatchObject({
      result: 'insufficient_funds',
      transfers: [
        { result: 'linked_transfer_failed' },
        { result: 'linked_transfer_failed' },
        { result: 'insufficient_funds' },
      ],
    });
    const first = await round('round', '1.00', '3.00');
    expect(first).toMatchObject({ result: 'ok', replayed: false });
    const again = await round('round', '1.00', '3.00');
    expect(again).toMatchObject({ result: 'ok', replayed: true });
    const placesOf = ({ transfers }: TransactionOutcome) =>
      transfers.map(({ offset, timestamp }) => [offset, timestamp]);
    expect(placesOf(again)).toEqual(placesOf(first));
    expect(await round('round', '1.00', '2.00')).toMatchObject({ result: 'exists_with_different_transfers' });
    const part = { id: 'round a', debitAccount: a, creditAccount: b, amount: '1.00' };
    expect(await client.transaction({ id: 'round', transfers: [part] })).toMatchObject({
      result: 'exists_with_different_transfers',
    });
    const transfers = [
      { request_id: 'http 1', from: a, to: c, amount: '2.00' },
      { request_id: 'http 2', from: b, to: c, amount: '1.00' },
    ];
    const answer = await fetch(`http://${cluster.node(1).addresses.http}/api/v1/transactions`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ id: 'http', transfers }),
    });
    expect([answer.status, await answer.json()]).toEqual([201, expect.objectContaining({ result: 'ok' })]);
    const folder = await mkdtemp(join(tmpdir(), 'linked-'));
    const file = join(folder, 'transaction.json');
    const typed = transfers.map((one) => ({ ...one, request_id: one.request_id.replace('http', 'typed') }));
    await writeFile(file, JSON.stringify({ id: 'typed', transfers: typed }));
    const ledger = (...args: string[]) => ledgerOutput(['--addr', cluster.addresses[2]!, 'transaction', ...args, file]);
    expect(await ledger('--dry-run')).toContain('ok');
    expect(await ledger()).toContain('ok');
    await rm(folder, { recursive: true });
    for (const node of [0, 1, 2]) expect(await postedOn(node)).toEqual(['-2.00', '-2.00', '4.00']);
  }, 180_000);

  test('all are applied in all partitions while a node is killed', async () => {
    const before = await postedOn(0);
    let next = 0;
    const worker = async (): Promise<void> => {
      while (next < GROUPS) {
        const id = `killed ${next++}`;
        let outcome = await round(id, '0.01', '0.02');
        // A partition may be without a leader for longer than the other partitions wait for it.
        while (['partition_unavailable', 'transfer_under_way'].includes(outcome.result)) {
          await pause(50);
          outcome = await round(id, '0.01', '0.02');
        }
        if (outcome.result !== 'ok') throw new Error(`Group ${id} was refused: ${outcome.result}.`);
      }
    };
    const kill = async (): Promise<void> => {
      await until('a quarter is sent', () => next >= GROUPS / 4);
      await cluster.kill9(FIRST_LEADER);
      await cluster.restart(FIRST_LEADER);
    };
    await Promise.all([kill(), ...Array.from({ length: IN_FLIGHT }, worker)]);
    const moved = [GROUPS, 0, -GROUPS].map((cents) => cents / 100);
    const after = before.map((posted, i) => (Number(posted) + (moved[i] as number)).toFixed(2));
    for (const node of [0, 1, 2]) expect(await postedOn(node)).toEqual(after);
  }, 300_000);
});
