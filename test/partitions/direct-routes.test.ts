/** Transfers that are routed in their encoded form get the same outcomes as commands that take the general route. */
import { uuidForPartition } from '../../src/client';
import { encodeCommands } from '../../src/ledger/codecs/command-codec';
import { type Command } from '../../src/ledger/commands/commands';
import { type OutcomeRow } from '../../src/ledger/records/outcome-row';
import { partitionOfAccount, partitionOfEncodedName } from '../../src/placement/account-placement';
import { DirectRoutes } from '../../src/partitions/direct-routes';
import { createLedger, openAccount, transfer, update } from '../ledger/ledger-under-test';
import { InMemoryPartitions, nameOf } from './in-memory-partitions';
import { submitRecords } from '../support/ledger-writes';

const PLACEMENT = { partitions: 4, hasKeys: false };
let partitions: InMemoryPartitions;

/** Of four partitions, a and e are in 0, d and h in 1, c and g in 2, b and f in 3. Each starts with 100.00. */
beforeEach(async () => {
  partitions = new InMemoryPartitions(4);
  await partitions.submit(createLedger('USD'));
  await partitions.submit(openAccount('bank', { min: 'none' }), ...[...'abcdefgh'].map((name) => openAccount(name)));
  await partitions.submit(...[...'abcdefgh'].map((to) => pay('bank', to, '100', `fund ${to}`)));
});

afterEach(() => partitions.finish());

function pay(from: string, to: string, amount = '1', id = uuidForPartition(partitionOfAccount(from, PLACEMENT))) {
  return transfer({ id, from, to, amount, ledger: '' });
}

async function submitEncoded(...commands: Command[]): Promise<readonly OutcomeRow[]> {
  const options = { subject: '', timeoutMs: 20_000 };
  return (await submitRecords(partitions.ledger, [encodeCommands(commands)], commands.length, options)).outcomes;
}

test.each([
  [
    'ae1 db2 ea3 cg4 hf1 cg999',
    [
      [0, 2],
      [1, 4],
      [3, 5],
    ],
    ['exceeds_max_balance', 'insufficient_funds'],
  ],
  [
    'ae1 hd2 ea3 dh4 cf1 gb999',
    [
      [0, 2],
      [1, 3],
      [4, 5],
    ],
    ['exceeds_max_balance', 'insufficient_funds'],
  ],
  // These cross-partition transfers share accounts, so they need the general route to keep their order.
  [
    'ae1 dc2 ab3 cg4 ba5 af1 dh999 da999',
    undefined,
    ['ok', 'exceeds_max_balance', 'insufficient_funds', 'insufficient_funds'],
  ],
])('the transfers %s get the outcomes of the general route, in the order of the call', async (texts, parts, last) => {
  await partitions.submit(update('f', { max: '100' }));
  const payments = texts.split(' ').map((text) => [text[0]!, text[1]!, text.slice(2)] as const);
  const direct = payments.map(([from, to, amount]) => pay(from, to, amount));
  expect(DirectRoutes.of(encodeCommands(direct), PLACEMENT)?.parts.map(({ callIndexes }) => callIndexes)).toEqual(
    parts,
  );
  const general = await partitions.submit(
    ...payments.map(([from, to, amount], i) => pay(from, to, amount, `text ${i}`)),
  );
  const withoutPosition = (row: object) => ({ ...row, offset: 0, timestamp: 0 });
  expect((await submitEncoded(...direct)).map(withoutPosition)).toEqual(general.map(withoutPosition));
  expect(general.map(nameOf).slice(4)).toEqual(last);
});

test('an id that a call uses twice is paid once', async () => {
  const crossing = pay('a', 'b');
  expect((await submitEncoded(crossing, crossing)).map(nameOf)).toEqual(['ok', 'ok again']);
});

test('an id that another partition has claimed is not paid again in its home partition', async () => {
  const id = uuidForPartition(0);
  await partitions.submit(pay('d', 'h', '1', id));
  expect((await submitEncoded(pay('a', 'e', '1', id))).map(nameOf)).toEqual(['exists_with_different_debit_account']);
});

test('a missing payee is reported before the balance of the payer', async () => {
  const outcomes = await submitEncoded(pay('a', 'e'), pay('d', 'nobody', '999'), pay('c', 'nobody', '999'));
  expect(outcomes.map(nameOf)).toEqual(['ok', 'credit_account_not_found', 'credit_account_not_found']);
});

test('a transfer that has to wait for one in flight is submitted again', async () => {
  await partitions.submit(update('b', { max: '100' }));
  const outcomes = await submitEncoded(pay('a', 'b', '100'), pay('a', 'e', '100'));
  expect(outcomes.map(nameOf)).toEqual(['exceeds_max_balance', 'ok']);
});

test.each([
  { partitions: 4, hasKeys: false },
  { partitions: 9, hasKeys: false, skipsFirst: true },
  { partitions: 5, hasKeys: true },
])('an encoded name has the partition of the same text, with the placement %j', (placement) => {
  const partitionOf = (name: string) =>
    partitionOfEncodedName(Buffer.from(`<${name}>`), 1, 1 + Buffer.byteLength(name), placement);
  const names = ['a', 'Zoë', 'invoices', '{shop-7}:cash', 'x:{shop-7}', '{}', '口座', 'in-transit'];
  expect(names.map(partitionOf)).toEqual(names.map((name) => partitionOfAccount(name, placement)));
  expect(partitionOf('in-transit:1:2:USD')).toBe(-1);
});
