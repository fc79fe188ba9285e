/**
 * The requests of a call that share an account keep their order, although one partition could take a later one directly.
 * A request that refers to a cross-partition transfer names no account, but changes both accounts of that transfer.
 */
import { encodeCommands } from '../../src/ledger/codecs/command-codec';
import { type Outcome } from '../../src/partitions/ledger';
import { adjust, decodeRows, packed, pending, post, reversal, update, uuid, voids } from '../ledger/ledger-under-test';
import { encodePackedRows } from '../support/record-bytes';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';
import { until } from '../support/until';
import { FundedPartitions, pay } from './funded-partitions';
import { nameOf } from './in-memory-partitions';
import { submitRecords, submitRows } from '../support/ledger-writes';

const SEED = testSeed('LEDGER_SEED');
const OPTIONS = { subject: '', timeoutMs: 20_000 };

let partitions: FundedPartitions;

// Now a has 40 available and c has 130. With the hold, c has reached its maximum.
beforeEach(async () => {
  partitions = await FundedPartitions.start();
  await partitions.submit(pay('paid', 'a', 'c', '30'), pending({ id: 'hold', from: 'a', to: 'c', amount: '30' }));
  await partitions.submit(update('c', { max: '160' }));
  await partitions.untilIdle();
});
afterEach(() => partitions.finish());

const id = 'first';

test.each([
  ['a reversal', 'payer', reversal({ id, to: 'paid' }), pay('next', 'a', 'e', '70'), 'ok'],
  ['a reversal', 'payee', reversal({ id, to: 'paid' }), pay('next', 'c', 'g', '130'), 'insufficient_funds'],
  ['a void', 'payer', voids({ id, to: 'hold' }), pay('next', 'a', 'e', '70'), 'ok'],
  ['a void', 'payee', voids({ id, to: 'hold' }), pay('next', 'g', 'c', '30'), 'ok'],
  ['a post', 'payee', post({ id, to: 'hold' }), pay('next', 'c', 'g', '160'), 'ok'],
  ['a decrease', 'payer', adjust({ id, to: 'hold', amount: '10' }), pay('next', 'a', 'e', '60'), 'ok'],
])("%s is applied before a later payment in the %s's partition", async (_, __, first, next, result) => {
  expect(await partitions.results(first, next)).toEqual(['ok', result]);
});

type Payment = readonly [id: number, from: string, to: string, amount: number];

const commandsOf = (batch: readonly Payment[]) =>
  batch.map(([number, from, to, amount]) => pay(uuid(number), from, to, String(amount)));
const handleOf = (name: string): number => partitions.ledger.reader.account(name)!.handle;

const WAYS: Record<string, (batch: readonly Payment[]) => Promise<readonly Outcome[]>> = {
  commands: (batch) => partitions.submit(...commandsOf(batch)),
  'encoded records': async (batch) =>
    (await submitRecords(partitions.ledger, [encodeCommands(commandsOf(batch))], batch.length, OPTIONS)).outcomes,
  async 'packed rows'(batch) {
    const rows = batch.map(([number, from, to, amount]) =>
      packed(number, handleOf(from), handleOf(to), BigInt(100 * amount)),
    );
    return decodeRows((await submitRows(partitions.ledger, encodePackedRows(rows), OPTIONS)).outcomes);
  },
};

describe.each(Object.entries(WAYS))('a batch of %s', (_, submit) => {
  test('passes money along a chain of partitions', async () => {
    const chain: Payment[] = [
      [100, 'b', 'd', 100],
      [101, 'd', 'h', 200],
      [102, 'h', 'e', 300],
      [103, 'e', 'f', 400],
      [104, 'f', 'b', 501],
    ];
    expect((await submit(chain)).map(nameOf)).toEqual(['ok', 'ok', 'ok', 'ok', 'insufficient_funds']);
  });

  test(`is decided like one payment after another (LEDGER_SEED=${SEED} npm test -- call-order)`, async () => {
    const random = new SeededRandom(SEED);
    const balances = new Map([...'bdefgh'].map((name) => [name, 100]));
    const names = [...balances.keys()];
    for (let round = 0; round < testSize(25, 500); round++) {
      const batch = Array.from({ length: 2 + random.below(7) }, (_one, i): Payment => {
        const payer = random.below(6);
        // The last byte of an id decides its home partition.
        return [
          100 + 64 * round + 8 * i + random.below(4),
          names[payer]!,
          names[(payer + 1 + random.below(5)) % 6]!,
          1 + random.below(150),
        ];
      });
      const expected = batch.map(([, from, to, amount]) => {
        if (balances.get(from)! < amount) return 'insufficient_funds';
        balances.set(from, balances.get(from)! - amount).set(to, balances.get(to)! + amount);
        return 'ok';
      });
      expect([batch, (await submit(batch)).map(nameOf)]).toEqual([batch, expected]);
    }
  });

  test('does not hold up a payment that shares no account', async () => {
    const credit = partitions.holdBack(1, 'reserve_crossing');
    const outcomes = submit([
      [103, 'b', 'd', 1],
      [104, 'e', 'a', 1],
    ]);
    await credit.arrived;
    await until('e has paid', () => partitions.ledger.reader.balance(handleOf('e'))!.posted === 9_900n);
    credit.release();
    expect((await outcomes).map(nameOf)).toEqual(['ok', 'ok']);
  });
});
