/** A transfer gets the same result in the client's batch as it gets alone. */
import { type LedgerClient, type LedgerError, type TransferInput } from '../../src/client';
import { type GuardedCluster, guardedCluster } from './guarded-cluster';

const PAYMENT = { debitAccount: 'Alice', creditAccount: 'Bob', amount: '0.01', ledger: 'USD' };
const FORBIDDEN = { ...PAYMENT, debitAccount: 'Carol' };
let cluster: GuardedCluster;
let root: LedgerClient<'return'>;
let tenant: LedgerClient<'return'>;

beforeEach(async () => {
  cluster = await guardedCluster(['p, nobody, debit/USD/Alice, transfer', 'p, nobody, credit/USD/Bob, transfer']);
  root = await cluster.apiCluster.connect({ accessToken: cluster.keys.root, timeoutMs: 60_000 });
  tenant = await cluster.apiCluster.connect({ accessToken: cluster.keys.nobody, timeoutMs: 60_000 });
  await root.transfer(PAYMENT);
});

afterEach(async () => {
  await Promise.all([root.close(), tenant.close()]);
  await cluster.apiCluster.close();
  expect(cluster.apiCluster.unexpectedErrors).toEqual([]);
});

const resultsOf = (client: LedgerClient<'return'>, transfers: readonly TransferInput[]): Promise<string[]> =>
  Promise.all(
    transfers.map((transfer) =>
      client.transfer(transfer).then(
        ({ result }) => result,
        ({ reason }: LedgerError) => reason,
      ),
    ),
  );

test.each([
  ['labels', { labels: { order: '1', customer: 'anna', channel: 'web' } }],
  [
    'conditions that grow in the log',
    { if: Array.from({ length: 12 }, () => ({ account: 'Bob', postedGte: '0', postedLte: '99' })) },
  ],
])('3,000 transfers with %s all succeed', async (_, fields) => {
  const results = await resultsOf(root, Array<TransferInput>(3000).fill({ ...PAYMENT, ...fields }));
  expect(new Set(results)).toEqual(new Set(['ok']));
});

test('invalid transfers fail alone', async () => {
  const invalid: Partial<TransferInput>[] = [
    ...['id', 'debitAccount', 'creditAccount', 'amount', 'ledger', 'reverses'].map((name) => ({ [name]: '1\0' })),
    { kind: 'post', pendingId: '1\0' },
    { labels: { note: '\0' } },
    { labels: { note: '€'.repeat(16_000) } },
    { if: [{ account: 'Bob\0', postedGte: '0' }] },
  ];
  for (const fields of invalid) {
    const results = await resultsOf(root, [PAYMENT, { ...PAYMENT, ...fields }, PAYMENT]);
    expect(results).toEqual(['ok', expect.stringMatching(/_(invalid|too_large)$/), 'ok']);
  }
});

test('forbidden transfers fail alone, and the others keep their order even while the client closes', async () => {
  const isForbidden = (i: number): boolean => i % 290 === 7;
  const calls = Array.from({ length: 600 }, (_, i) => tenant.transfer(isForbidden(i) ? FORBIDDEN : PAYMENT));
  const [results] = await Promise.all([Promise.allSettled(calls), tenant.close()]);
  const refusal = { reason: { reason: 'NOT_PERMITTED', outcomeUnknown: false } };
  expect(results).toMatchObject(
    calls.map((_, i) => (isForbidden(i) ? refusal : { value: { result: 'ok', replayed: false } })),
  );
  const offsets = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value.offset] : []));
  expect(offsets).toEqual(offsets.toSorted((a, b) => a - b));
});
