/** Wrapping never changes a decision: every kind of request, with each option and in each situation. */
import '../support/small-tables';
import { ResultCode } from '../../src/ledger/commands/result-codes';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';
import { type Case, expectSameDecisions, type Observation, observePlainly } from './cases';
import { DISTINCT_KINDS, PACKED_KINDS, REQUEST_KINDS } from './request-kinds';
import { casesOf } from './situation-cases';
import { LAYOUTS } from './stage';
import { variantsOf } from './variants';
import { WRAPPINGS } from './wrappings';

const SEED = testSeed('LEDGER_SEED');

const NOT_PROVOKED = [
  // These are no decisions about a request.
  'malformed_record',
  'record_unused',
  'transfer_under_way',
  'partition_unavailable',
  'linked_transfer_failed',
  'grants_changed',
  // Only a request with an idempotency key gets this result.
  'exists_with_different_change',
  // These need a cluster that forgets ids, or 10,000 closes.
  'id_expired',
  'id_must_carry_time',
  'too_many_closed_periods',
  // This needs hundreds of destinations; see test/api/parts-of-transactions.test.ts.
  'too_many_transfers',
];

/** The results that the other kinds must provoke. All further ones must come from transfers. */
const NOT_OF_TRANSFERS = [
  'exists_with_different_scale',
  'exists_with_different_options',
  'exists_with_different_limits',
  'exists_with_different_grant',
  'exists_with_different_ledger',
  'exists_with_different_transfers',
  'labels_too_large',
  'ledger_not_found',
  'account_not_found',
  'limit_violated',
  'setting_locked',
  'spending_limit_dropped',
  'grant_invalid',
  'too_many_grants',
  'source_unlimited',
  'source_may_overdraw',
  'send_amounts_mismatch',
  'amount_not_divisible',
  'close_time_in_future',
];

const TRANSFER_KINDS = DISTINCT_KINDS.filter((kind) => REQUEST_KINDS[kind]!.method === 'CreateTransfers');

const plainRuns = new Map<string, Map<Case, Observation>>();

async function plainRunOf(kind: string): Promise<Map<Case, Observation>> {
  if (!plainRuns.has(kind)) plainRuns.set(kind, await observePlainly(casesOf(kind)));
  return plainRuns.get(kind)!;
}

async function expectSameInEveryWrapping(kind: string): Promise<void> {
  const random = new SeededRandom(SEED + DISTINCT_KINDS.indexOf(kind));
  const seen = new Set<string>();
  // Every run takes each option, each refusal and each situation of a tenant once. A nightly run adds half of the rest.
  const chosen = [...(await plainRunOf(kind))].filter(([{ title, variant, policy }, { decisions }]) => {
    const sort =
      policy && variant.options.length === 0 ? title : (decisions[0] === 'ok' ? variant.options : decisions).join();
    const isFirst = !seen.has(sort);
    seen.add(sort);
    return isFirst || random.chance(testSize(0, 0.5));
  });
  await expectSameDecisions(new Map(chosen), random, undefined, undefined, testSize(2, 1));
}

/** Lists the results of the rules that no situation of these kinds provokes. */
async function unprovokedBy(kinds: readonly string[]): Promise<string[]> {
  const missing = new Set(
    Object.values(ResultCode).flatMap((name) => (typeof name === 'string' ? name.toLowerCase() : [])),
  );
  for (const kind of kinds)
    for (const { decisions } of (await plainRunOf(kind)).values()) missing.delete(decisions[0]!);
  return [...missing];
}

describe(`LEDGER_SEED=${SEED} npm test -- test/workloads/wrapping`, () => {
  test.each(DISTINCT_KINDS)('the kind "%s" gets the same decision in every wrapping', expectSameInEveryWrapping);

  test('situations.ts provokes every result of transfers', async () => {
    const missing = (await unprovokedBy(TRANSFER_KINDS)).filter((result) => !NOT_OF_TRANSFERS.includes(result));
    expect(new Set(missing)).toEqual(new Set(NOT_PROVOKED));
  });

  test('situations.ts provokes every other result of the rules', async () => {
    const missing = await unprovokedBy(DISTINCT_KINDS.filter((kind) => !TRANSFER_KINDS.includes(kind)));
    expect(missing.filter((result) => NOT_OF_TRANSFERS.includes(result))).toEqual([]);
    expect(missing).toEqual(expect.arrayContaining(NOT_PROVOKED));
  });

  test.each(PACKED_KINDS)('the kind "%s" gets the same decision as a packed row, in every layout', async (kind) => {
    const packed = WRAPPINGS['as packed rows']!;
    const variants = variantsOf(kind).map(({ options }) => ({ kind, options: ['uuid', ...options] }));
    const plain = await observePlainly(casesOf(kind, variants).filter(({ call }) => packed.takes(call)));
    expect(plain.size).toBeGreaterThan(20);
    for (const layout of LAYOUTS)
      await expectSameDecisions(plain, new SeededRandom(SEED), [layout], { 'as packed rows': packed });
  });
});
