/** A card scheme repeats its messages and delivers them in any order. The card pays each clearing exactly once. */
import { TransferKind } from '../../../src/proto/generated/ledger-v1';
import { SeededRandom } from '../../support/seeded-random';
import { type Call } from '../../support/service-calls';
import { testSeed } from '../../support/test-seed';
import { testSize } from '../../support/test-size';
import { checkBooks } from './race';
import { Till } from './till';

const SEED = testSeed('LEDGER_SEED');

/** Returns the messages about one purchase, and what else may happen meanwhile. */
function messagesOf(random: SeededRandom, card: string, clearings: readonly number[]): Call[] {
  const pending_id = `${card} authorization`;
  const message = (name: string, fields: object): Call => ({
    method: 'CreateTransfers',
    request: { transfers: [{ id: `${card} ${name}`, debit_account: card, credit_account: 'scheme', ...fields }] },
  });
  const optional = [
    message('increase', { kind: TransferKind.ADJUST, pending_id, amount: '70' }),
    message('partial reversal', { kind: TransferKind.VOID, pending_id, amount: '10', keep_rest: true }),
    message('reversal', { kind: TransferKind.VOID, pending_id }),
    { method: 'UpdateAccounts', request: { accounts: [{ account: card, frozen: 'all' }] } },
    { method: 'AdvanceClock', request: { micros: 120_000_000 } },
    { method: 'ExpireHolds', request: { micros: 120_000_000 } },
  ];
  const clearing = { kind: TransferKind.POST, pending_id, force: true };
  return [
    message('authorization', { kind: TransferKind.PENDING, amount: '40', timeout_ms: 60_000 }),
    ...clearings.map((n, i) =>
      message(`clearing ${i}`, { ...clearing, amount: `${n}`, keep_rest: random.chance(0.4) }),
    ),
    ...optional.filter(() => random.chance(0.4)),
  ];
}

test.each([1, 4])(
  `with %i partitions (repeat with LEDGER_SEED=${SEED})`,
  async (partitions) => {
    const [till, random] = [await Till.open({ partitions }), new SeededRandom(SEED + partitions)];
    await till.openAccounts(['scheme']);
    let total = 0;
    for (let i = 0; i < testSize(200, 2_000) / partitions; i++) {
      const card = `card${i}`;
      await till.openAccounts([card], { no_min_balance: false, min_balance: `-${30 + random.below(100)}` });
      const clearings = Array.from({ length: 1 + random.below(3) }, () => 1 + random.below(50));
      const messages = messagesOf(random, card, clearings);
      if (random.chance(0.5)) await till.call(messages[0]!.method, messages[0]!.request);
      for (const left = [...messages, ...messages]; left.length > 0;) {
        const { method, request } = left.splice(random.below(left.length), 1)[0]!;
        const { results } = await till.call(method, request);
        if (request.transfers?.[0].force) expect([request, results[0].result.result]).toEqual([request, 'ok']);
      }
      const cleared = clearings.reduce((a, b) => a + b);
      expect(await till.balances([card, 'scheme'])).toEqual([-cleared, (total += cleared)]);
    }
    await till.call('ExpireHolds', { micros: 120_000_000 });
    expect(await till.balances(['scheme'], 'credits_pending')).toEqual([0]);
    await checkBooks(till.world);
  },
  300_000,
);

test.each([1, 4])('with %i partitions, a clearing without a hold opens accounts', async (partitions) => {
  const till = await Till.open({ partitions });
  await till.call('CreateLedgers', { ledgers: [{ code: 'N', scale: 0, auto_open: true }] });
  const fields = { kind: TransferKind.POST, pending_id: 'unknown', amount: '5', ledger: 'N', force: true };
  for (const replayed of [false, true])
    for (const id of ['ab', 'ae', 'ac', 'dh']) {
      const transfers = [{ ...fields, id, debit_account: id[0], credit_account: id[1] }];
      const { results } = await till.call('CreateTransfers', { transfers });
      expect(results[0].result).toMatchObject({ result: 'ok', replayed });
    }
  expect(await till.balances([...'abcdeh'])).toEqual([-15, 5, 5, -5, 5, 5]);
  await checkBooks(till.world);
});
