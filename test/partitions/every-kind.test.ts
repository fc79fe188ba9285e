/** Random calls of every kind on four partitions, under the conditions that the races leave out. */
import { uuidForPartition } from '../../src/client';
import { RULES_VERSIONS } from '../../src/ledger/rules-versions';
import { MachineWithRuns, MIN_RUN_OPTIONS } from '../row-store/machine-with-runs';
import { createLedger } from '../ledger/ledger-under-test';
import { clusterOfSeed } from '../support/new-cluster';
import { SeededRandom } from '../support/seeded-random';
import { type Call, serviceOf } from '../support/service-calls';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';
import { FundedPartitions, pay } from './funded-partitions';
import { BatchingPort, EvictingPort } from './port-variants';
import { hasId, KINDS } from './races/kinds';
import { Scene } from './races/scene';

const SEED = testSeed('LEDGER_SEED');
const SCENES = testSize(12, 600);
const CALLS_PER_SCENE = 8;
/** The other kinds depend on the clock. */
const DRAWN_KINDS = Object.keys(KINDS).filter((kind) => kind !== 'close-period' && kind !== 'backdated');
/** The fields of a response that do not depend on where and when a record was written. */
const COMPARED_FIELDS =
  'error groups results result replayed transfers transfer amount amount_moved debit_account credit_account balances balance posted available version labels key value'.split(
    ' ',
  );

class Served extends FundedPartitions {
  private readonly service = serviceOf(this.ledger, queueMicrotask);

  constructor(...options: ConstructorParameters<typeof FundedPartitions>) {
    super(...options);
    started.push(this);
    // The tokens of these groups name no partition, and the groups never lag.
    this.ledger['partitions']['positionsIn'] = () => [];
  }

  /** Makes the calls in order, and returns each with its answer. */
  async answers(calls: readonly Call[]): Promise<string[]> {
    const answers: string[] = [];
    for (const call of calls) answers.push(`${JSON.stringify(call)}: ${await this.answer(call)}`);
    return answers;
  }

  async answer(call: Call): Promise<string> {
    return JSON.stringify(await this.service(call, 60_000), COMPARED_FIELDS);
  }

  upgrade(): void {
    for (const group of this.groups) group.switchRules(RULES_VERSIONS.length);
  }
}

const started: Served[] = [];

afterEach(() => Promise.all(started.splice(0).map((served) => served.finish())));

const random = new SeededRandom(SEED);
/** Scenes share no accounts or ids. Their last call reads all balances. */
const scenes = Array.from({ length: SCENES }, (_, number) => {
  const [scene, calls] = [new Scene(random, number), new Array<Call>()];
  while (calls.length < CALLS_PER_SCENE) calls.push(KINDS[scene.pick(DRAWN_KINDS)]!(scene, 0, calls));
  return { setup: scene.setup, calls: [...calls, KINDS['read-balances']!(scene, 0, calls)] };
});
const setup = scenes.flatMap((scene) => scene.setup);
const calls = scenes.flatMap((scene) => scene.calls);

function dryRunOf({ method, request }: Call): Call {
  return method === 'CreateTransfers'
    ? { method: 'DryRun', request }
    : { method, request: { ...request, dry_run: true } };
}

describe(`LEDGER_SEED=${SEED} npm test -- test/partitions/every-kind`, () => {
  test('a dry run has the result that it has with one partition, and changes nothing', async () => {
    const [one, four] = [new Served(1), new Served(clusterOfSeed(4, SEED))];
    const all = [...setup, ...calls.flatMap((call) => (hasId(call) ? [dryRunOf(call), call, dryRunOf(call)] : call))];
    expect(await four.answers(all)).toEqual(await one.answers(all));
    await four.untilIdle();
    const hashes = (): string[] => four.groups.map((group) => group['state'].hash());
    const before = hashes();
    const fresh = calls
      .filter(({ method }) => method === 'Send')
      .map(({ method, request }) => dryRunOf({ method, request: { ...request, id: 'new' } }));
    expect(await four.answers(fresh)).toEqual(await one.answers(fresh));
    expect(hashes()).toEqual(before);
  });

  test('calls have the same results if their records share log entries with those of other calls', async () => {
    const [one, four] = [new Served(1), new Served(clusterOfSeed(4, SEED + 1), undefined, () => new BatchingPort())];
    for (const served of [one, four]) await served.answers(setup);
    const answers = await Promise.all(scenes.map((scene) => four.answers(scene.calls)));
    expect(answers.flat()).toEqual(await one.answers(calls));
  });

  test('calls and their retries have the same results if the earlier rows are on disk', async () => {
    const machines = await Promise.all([0, 1, 2, 3].map(() => MachineWithRuns.open()));
    const [one, four] = [
      new Served(1),
      new Served(clusterOfSeed(4, SEED), undefined, (partition) => new EvictingPort(machines[partition]!)),
    ];
    await four.submit(createLedger('FILL', { autoOpen: true, min: undefined }));
    const evict = async (): Promise<void> => {
      for (const [partition, [from, to]] of ['ae', 'dh', 'cg', 'bf'].entries()) {
        const filler = () => pay(uuidForPartition(partition), from!, to!, '1', 'FILL');
        await four.submit(...Array.from({ length: MIN_RUN_OPTIONS.runRows }, filler));
        await four.submit(filler());
        expect(machines[partition]!.machine.rowsInMemory).toBeLessThanOrEqual(MIN_RUN_OPTIONS.runRows);
      }
    };
    const steps = scenes[0]!.calls.map((_, i) => scenes.map((scene) => scene.calls[i]!));
    for (const step of [setup, ...steps, calls.filter(hasId).map(dryRunOf), calls]) {
      expect(await four.answers(step)).toEqual(await one.answers(step));
      await evict();
    }
    await four.untilIdle();
    expect(machines.map(({ machine }) => machine.hash())).toEqual(four.groups.map((group) => group['state'].hash()));
  });

  test('payments, holds and orders of rules version 5 can be changed after the upgrade', async () => {
    const [one, four] = [new Served(1, 5), new Served(clusterOfSeed(4, SEED + 1), 5)];
    for (const served of [one, four]) {
      await served.answers(setup);
      served.upgrade();
    }
    expect(await four.answers(calls)).toEqual(await one.answers(calls));
  });
});
