/** A partition applies a committed round whole, or undoes it and stops. No request is decided a second time. */
import { type Command, decodeCommand, encodeCommand } from '../../src/ledger/codecs/command-codec';
import { type ApplyRoundCommand } from '../../src/ledger/commands/round-commands';
import { SideRules } from '../../src/ledger/participant/side-rules';
import { UTC } from '../../src/ledger/spending/calendar';
import { LedgerState } from '../../src/ledger/state';
import { RecordType, countRecords, encodeValues, iterateChunks } from '../../src/log/chunk';
import { NO_EFFECT } from '../../src/partitions/coordinator/deliveries';
import { chunkOf } from '../../src/partitions/requests';
import { createLedger, decodeRows, linked, openAccount, update } from '../ledger/ledger-under-test';
import { clusterOfSeed } from '../support/new-cluster';
import { SeededRandom } from '../support/seeded-random';
import { type Call, serviceOf } from '../support/service-calls';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';
import { FundedPartitions, pay } from './funded-partitions';
import { nameOf } from './in-memory-partitions';
import { KINDS } from './races/kinds';
import { Scene } from './races/scene';
import { until } from '../support/until';
import { Deadline } from '../../src/platform/deadline';
import { submitCommands } from '../support/ledger-writes';

const SEED = testSeed('LEDGER_SEED');
const SCENES = testSize(4, 60);
/** A chart and a close have deliveries of one record. */
const DRAWN_KINDS = Object.keys(KINDS).filter((kind) => !/close-period|backdated|chart/.test(kind));

let partitions: FundedPartitions;

afterEach(async () => {
  jest.restoreAllMocks();
  await partitions.finish();
});

/** Returns the payload with one more effect, whose record does not fit or is missing. */
function spoiled(payload: Buffer, hasRecord: boolean): Buffer | undefined {
  const records = iterateChunks(payload).flatMap((chunk) =>
    Array.from({ length: chunk.count }, (_, i) => chunk.record(i)),
  );
  const header = decodeCommand(records[0]!) as ApplyRoundCommand | undefined;
  if (header?.kind !== 'apply_round') return undefined;
  const longer = { ...header, effects: [...header.effects, NO_EFFECT], positions: undefined };
  const misfit = hasRecord ? [encodeCommand(pay('misfit', 'nobody', 'nobody else'))] : [];
  return encodeValues(RecordType.Ledger, [
    encodeCommand(longer),
    ...records.slice(1, header.effects.length + 1),
    ...misfit,
  ]);
}

test(`an undone delivery leaves no trace: LEDGER_SEED=${SEED} npm test -- whole-deliveries`, async () => {
  partitions = new FundedPartitions(clusterOfSeed(4, SEED));
  partitions.ledger['partitions']['positionsIn'] = () => [];
  let undone = 0;
  for (const group of partitions.groups)
    group.beforeCommit = ({ chunk }) => {
      const payload = spoiled(chunk, undone % 3 > 0);
      if (payload === undefined) return undefined;
      const [tried, control] = [0, 1].map(() => LedgerState.restore(group['state'].snapshot())) as [
        LedgerState,
        LedgerState,
      ];
      const apply = (state: LedgerState, bytes: Buffer, delay: number): Buffer =>
        state.apply({ time: group['time'] + delay, baseOffset: state.nextOffset, kind: 'records' }, bytes);
      const outcomes = decodeRows(apply(tried, payload, 1));
      apply(
        control,
        encodeValues(
          RecordType.Value,
          outcomes.map(() => Buffer.of(1)),
        ),
        1,
      );
      const isSkipped = outcomes.every(({ replayed }) => replayed) && tried.reader.rounds.status().refusedDelivery > 0;
      Object.assign(control['tables'].rounds, { refusedDelivery: tried.reader.rounds.status().refusedDelivery });
      const isUndone = tried.hash() === control.hash();
      const [results, hashes] = [
        [tried, control].map((state) => apply(state, chunk, 2)),
        [tried.hash(), control.hash()],
      ];
      tried.assertInvariants();
      if (!isSkipped || !isUndone || !results[0]!.equals(results[1]!) || hashes[0] !== hashes[1])
        partitions.errors.push({
          isSkipped,
          isUndone,
          records: countRecords(chunk),
          outcomes: results.map((rows) => decodeRows(rows).map(nameOf)),
        });
      undone++;
      return undefined;
    };
  const [service, random] = [serviceOf(partitions.ledger, queueMicrotask), new SeededRandom(SEED)];
  for (let number = 0; number < SCENES; number++) {
    const [scene, calls] = [new Scene(random, number), new Array<Call>()];
    for (const kind of DRAWN_KINDS) calls.push(KINDS[kind]!(scene, 0, calls));
    for (const call of scene.setup) await service(call, 60_000);
    await Promise.all(calls.map((call) => service(call, 60_000)));
  }
  // Changes of accounts reach the coordinator only if a partition has postponed them.
  const spendingLimits = [{ per: 'day', count: 1, zone: UTC }] as const;
  for (const command of [
    createLedger('GBP'),
    openAccount('w', { ledger: 'GBP' }),
    update('w', { min: '-1' }),
    update('w', { min: '-2', closed: true }),
    { ...update('w', {}), spendingLimits, frozen: 'all', labels: { tier: 'gold' } } as Command,
  ]) {
    const write = { type: 1, kind: 'request', subject: '', count: 1, chunk: chunkOf([command]) } as const;
    if (command.kind === 'create_ledger') await partitions.submit(command);
    else
      expect(
        decodeRows(
          (await partitions.ledger.partition(0).submit(write, new Deadline(performance, 60_000))).outcomes,
        ).map(nameOf),
      ).toEqual(['ok']);
  }
  await partitions.untilIdle();
  expect(undone).toBeGreaterThan(SCENES * 4);
});

test('a partition that cannot apply a delivery stops until it can, and the others go on', async () => {
  partitions = await FundedPartitions.start();
  const status = () => partitions.groups[2]!.reader.rounds.status();
  const { decodeIncoming } = SideRules.prototype;
  const bug = jest.spyOn(SideRules.prototype, 'decodeIncoming').mockImplementation(function (this: SideRules, ...step) {
    return !step[0].includes('second leg') && decodeIncoming.apply(this, step);
  });
  const order = linked('order', pay('first leg', 'd', 'c', '10'), pay('second leg', 'd', 'c', '5'));
  const briefly = async (...commands: typeof order): Promise<string[]> =>
    (await submitCommands(partitions.ledger, commands, { subject: '', timeoutMs: 300 })).outcomes.map(nameOf);
  const first = partitions.results(...order);
  await until('the delivery is refused', () => status().refusedDelivery > 0);
  const { reader } = partitions.groups[2]!;
  expect(reader.balance(reader.account('c')!.handle)!.posted).toBe(10_000n);
  expect(await partitions.balances('d', 'c')).toEqual(['8500/0/0', '11500/0/0']);
  expect(await partitions.results(...linked('other', pay('elsewhere', 'h', 'b')))).toEqual(['ok']);
  partitions.replaceCoordinator();
  for (const refused of [order, [pay('in', 'a', 'g')], [pay('out', 'g', 'a')]])
    expect(await briefly(...refused).catch(() => [])).not.toContain('ok');

  bug.mockRestore();
  await until('the delivery is applied', () => status().refusedDelivery === 0);
  await first;
  expect(await partitions.results(...order)).toEqual(['ok again', 'ok again']);
  expect(await partitions.balances('d', 'c', 'g')).toEqual(['8500/0/0', '11500/0/0', '10000/0/0']);
});
