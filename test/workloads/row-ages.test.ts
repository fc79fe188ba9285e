/** Every variant of every request is made, retried and looked up, wherever its own rows and those it refers to are. */
import '../support/small-tables';
import { TransferKind } from '../../src/proto/generated/ledger-v1';
import { hasId } from '../partitions/races/kinds';
import { expectModel } from '../partitions/races/model-check';
import { checkBooks, newPartitions } from '../partitions/races/race';
import { finalReads, FIRST_TIME } from '../partitions/races/race-plan';
import { transfers } from '../partitions/races/scene';
import { differenceOf } from '../partitions/races/serial-orders';
import { show } from '../partitions/races/trace';
import { World } from '../partitions/races/world';
import { type Answer, type Call, hasSucceeded, resultsOf } from '../support/service-calls';
import { testSize } from '../support/test-size';
import { Fixture, LIMITS } from './fixture';
import { REQUEST_KINDS } from './request-kinds';
import { EXPIRE_HOLDS, HOLD_TIMEOUT_MS, PASS_TIMEOUT } from './situations';
import { callOf, variantsOf } from './variants';

/** How many spilled rows stay in memory. Every row is spilled right after its batch. */
const AGES = { 'in memory and on disk': Infinity, 'partly in memory': 128, 'only on disk': 0 };

/** Holds leave their table in blocks, once all holds of a block have ended. */
function endHolds({ transferIds, transactionIds }: Fixture): Call[] {
  return [
    ...transferIds.map((id) => transfers({ id: `end ${id}`, kind: TransferKind.VOID, pending_id: id })),
    ...transactionIds.map((id) => ({ method: 'VoidTransaction', request: { id: `end ${id}`, transaction: id } })),
  ];
}

/** The nodes restart between the phases. */
async function answersOf(world: World, phases: readonly Call[][]): Promise<Answer[]> {
  const answers: Answer[] = [];
  for (const calls of phases) {
    answers.push(...(await world.run(world.answers(calls))));
    await world.settle();
    for (const { leader } of world.partitions) leader.restart();
  }
  await checkBooks(world);
  return answers;
}

/** Returns the answer to a request whose holds have expired, and are only on disk. */
async function answerAfterExpiry(kind: string): Promise<Answer> {
  const fixture = Object.assign(new Fixture(0, 'none'), { holdTimeoutMs: HOLD_TIMEOUT_MS });
  const request = callOf({ kind, options: [] }, fixture);
  const world = new World(newPartitions({ partitions: 1 }, true), FIRST_TIME);
  return (await answersOf(world, [[...fixture.setup, PASS_TIMEOUT, EXPIRE_HOLDS], [request]])).at(-1);
}

async function expectSameAtEveryAge(kind: string): Promise<void> {
  const variants = variantsOf(kind);
  const fixtures = variants.map((_, number) => new Fixture(number, LIMITS[number % LIMITS.length]!));
  const requests = variants.map((variant, i) => callOf(variant, fixtures[i]!));
  const firstUse = fixtures.flatMap(({ setup }, i) => [...setup, requests[i]!, requests[i]!]);
  const phases = [
    [...firstUse, ...fixtures.flatMap(endHolds), ...requests],
    [...requests, ...fixtures.flatMap(finalReads)],
  ];
  const calls = phases.flat();
  const inMemory = await answersOf(new World(newPartitions({ partitions: 1 }), FIRST_TIME), phases);
  for (const call of requests.filter((one) => hasId(one) && !one.request.dry_run)) {
    const [first, ...retries] = inMemory.filter((_, i) => calls[i] === call);
    const replayed = resultsOf(first).map((result) => ({ ...result, replayed: true }));
    if (hasSucceeded(first)) for (const retry of retries) expect([call, resultsOf(retry)]).toEqual([call, replayed]);
  }
  for (const [age, keptRows] of Object.entries(AGES)) {
    // The coordinator reads rows as the rules do, so an ordinary run gives it only the hardest age.
    for (const partitions of [1, 4].slice(0, keptRows === 0 ? 2 : testSize(1, 2))) {
      const answers = await answersOf(new World(newPartitions({ partitions }, true, keptRows), FIRST_TIME), phases);
      const differences = calls.flatMap((call, i) => {
        const difference = differenceOf(answers[i], inMemory[i], []);
        return difference ? `${age}, ${partitions} partitions, ${show(call)}: ${show(difference)}` : [];
      });
      expect(differences).toEqual([]);
    }
  }
}

/** These only swap the accounts of a payment and of a withdrawal, so they are left to nightly runs. */
const MIRRORED = ['payment back', 'deposit'].slice(testSize(0, Infinity));
const KINDS = Object.keys(REQUEST_KINDS).filter((kind) => !MIRRORED.includes(kind));

test.each(KINDS)('the kind "%s" gets the same answers at every age of its rows', expectSameAtEveryAge);

test('the holds of an expired reservation are read from disk before its settlement is applied', async () => {
  expect(await answerAfterExpiry('settlement')).toMatchObject({ result: { result: 'ok' }, posted: '0' });
});

const DAY = 86_400_000_000;
const MOVING_KINDS = Object.keys(REQUEST_KINDS).filter((kind) => REQUEST_KINDS[kind]!.needs[0]!.startsWith('debit'));

// Each request refers to something from an earlier period of a spending limit, or is retried in a later one.
test.each(MOVING_KINDS)('the kind "%s" matches the model on the same day and on later days', async (kind) => {
  for (const days of [0, 1, 2, 3]) {
    const world = new World(newPartitions({ partitions: 1 }), FIRST_TIME);
    const wait = { method: 'AdvanceClock', request: { micros: days * DAY } };
    for (const [number, variant] of variantsOf(kind).entries()) {
      const fixture = new Fixture(number, 'spending');
      const call = callOf(variant, fixture);
      // The first payment begins the new period, and the later ones show what is left of it.
      const pay = (count: number) => transfers(...Array.from({ length: count }, () => fixture.payment()));
      await world.run(world.answers([...fixture.setup, wait, pay(1), call, pay(3), wait, call, pay(3)]));
    }
    expectModel(world.partitions[0]!);
    await checkBooks(world);
  }
});
