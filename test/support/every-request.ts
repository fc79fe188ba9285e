import assert from 'node:assert/strict';
import { type LedgerClient, partitionOfKey } from '../../src/client';

/** Runs one request, for example to measure it. */
export type RunRequest = <T>(kind: string, request: () => Promise<T>) => Promise<T>;

/**
 * Makes one request of each kind on new accounts, which are in four different partitions if the ledger has four. Rejects if
 * a request fails or the balances are wrong.
 * @param ledger the code of a ledger that does not exist yet, which also makes the names and ids unique
 */
export async function makeEveryRequest(
  client: LedgerClient<'return'>,
  ledger: string,
  run: RunRequest = (_, request) => request(),
) {
  const candidates = Array.from({ length: 100 }, (_, i) => `${ledger}-${i}`);
  const names = [1, 2, 3, 0].map((partition) => candidates.find((name) => partitionOfKey(name, 4) === partition)!);
  const [buyer, seller, fees, courier] = names as [string, string, string, string];
  const idOf = (kind: string): string => `${ledger}-${kind}`;
  const write = async (kind: string, request: (id: string) => Promise<{ result: string } | { result: string }[]>) => {
    for (const { result } of [await run(kind, () => request(idOf(kind)))].flat())
      assert.equal(result, 'ok', `${idOf(kind)} got ${result}`);
  };
  const payment = { debitAccount: buyer, creditAccount: seller, amount: '10' };
  const to = [
    { account: seller, share: '80%' },
    { account: fees, share: '10%' },
    { account: courier, share: 'remaining' },
  ];
  const order = { amount: '100', from: [{ account: buyer }], to, pending: true };

  await write('ledger', () => client.createLedgers([{ code: ledger, scale: 0 }]));
  await write('accounts', () => client.openAccounts(names.map((name) => ({ name, ledger, minBalance: null }))));
  await write('update', () => client.updateAccounts([{ account: seller, labels: { tier: 'gold' } }]));
  await write('payment', (id) => client.transfer({ id, ...payment }));
  await write('retry', () => client.transfer({ id: idOf('payment'), ...payment }));
  await write('reversal', (id) => client.reverse(idOf('payment'), { id }));
  await write('hold', (id) => client.hold({ id, ...payment }));
  await write('void', (id) => client.void(idOf('hold'), { id }));
  await write('transaction', (id) =>
    client.transaction({ id, transfers: [payment, { ...payment, creditAccount: fees }] }),
  );
  await write('order', (id) => client.send({ id, ...order }));
  await write('capture', (id) => client.postTransaction(idOf('order'), { id }));
  await write('refund', (id) => client.reverseTransaction(idOf('order'), { id, amount: '50' }));
  await write('dry-run', (id) => client.send({ id, ...order, dryRun: true }));
  await run('label', () => client.labelTransaction(idOf('order'), { status: 'returned' }));
  assert.equal((await run('lookup', () => client.getTransaction(idOf('order')))).reversed, '50');
  const { balances } = await run('balances', () => client.balances(names));
  assert.equal(balances.map(({ posted }) => posted).join(), '-70,50,15,5');
  const offset = await run('produce', () => client.produce(ledger));
  assert.equal(String((await run('consume', () => client.consume(offset))).value), ledger);
}
