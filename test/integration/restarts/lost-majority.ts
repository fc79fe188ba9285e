import { LedgerClient, LedgerError } from '../../../src/client';
import { client, cluster, openPair } from './three-processes';

describe('a cluster that loses its majority', () => {
  beforeAll(() => openPair('sponsor', 'Carol'));

  const pay = () => client.transfer({ debitAccount: 'sponsor', creditAccount: 'Carol', amount: '0.01' });

  test('all three killed at once: everything acknowledged is there afterwards', async () => {
    const before = await client.balance('Carol');
    const outcomes = await Promise.all(Array.from({ length: 500 }, pay));
    expect(outcomes.filter((outcome) => outcome.result === 'ok')).toHaveLength(500);
    await Promise.all([0, 1, 2].map((node) => cluster.kill9(node)));
    for (const node of cluster.nodes) node.start();
    await Promise.all(cluster.nodes.map((node) => node.untilReady(120_000)));
    const expected = Number(before.posted) + 5;
    for (const address of cluster.addresses) {
      const one = await LedgerClient.connect({ addresses: [address], timeoutMs: 60_000, refusals: 'return' });
      expect((await one.balance('Carol')).posted).toBe(expected.toFixed(2));
      await one.close();
    }
  });

  test('with two of three nodes down, writes time out as UNAVAILABLE and stale reads continue', async () => {
    const before = (await client.balance('Carol')).posted;
    await cluster.kill9(1);
    await cluster.kill9(2);
    const survivor = await LedgerClient.connect({
      addresses: [cluster.addresses[0] as string],
      timeoutMs: 60_000,
      refusals: 'return',
    });
    const [refusal, read] = await Promise.all([
      survivor.createLedgers([{ code: 'EUR', scale: 2 }], { timeoutMs: 10_000 }).catch((error: unknown) => error),
      survivor.balance('Carol', { timeoutMs: 10_000 }).catch((error: unknown) => error),
    ]);
    expect(refusal).toBeInstanceOf(LedgerError);
    expect(refusal).toMatchObject({ code: 'UNAVAILABLE' });
    expect((await survivor.balance('Carol', { consistency: 'stale' })).posted).toBe(before);
    expect(read).toMatchObject({ code: 'UNAVAILABLE' });
    await survivor.close();
    await cluster.restart(1);
    expect((await client.balance('Carol')).posted).toBe(before);
  });
});
