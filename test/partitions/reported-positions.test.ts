/** Besides its results, a call reports offsets and tokens, and takes the cheapest route. */
import { uuidForPartition } from '../../src/client';
import { encodeCommands } from '../../src/ledger/codecs/command-codec';
import { ResultCode } from '../../src/ledger/commands/result-codes';
import { CrossTransferDriver } from '../../src/partitions/cross/cross-transfer-driver';
import { LegacyRuns } from '../../src/partitions/legacy/legacy-runs';
import { decodePositions } from '../../src/placement/consistency-token';
import { systemTimeouts } from '../../src/platform/timers';
import { createLedger, linked, openAccount } from '../ledger/ledger-under-test';
import { recordedEvents } from '../node/recorded-events';
import { FundedPartitions, pay } from './funded-partitions';
import { submitCommands, submitRecords } from '../support/ledger-writes';

const OPTIONS = { subject: '', timeoutMs: 60_000 };
const LINEARIZABLE = { level: 'LINEARIZABLE' } as const;
/** Two accounts of each partition. */
const [PAYERS, PAYEES] = [[...'adcb'], [...'ehgf']];
let four: FundedPartitions;

beforeAll(async () => void (four = await FundedPartitions.start()));
beforeEach(() => four.untilIdle());
afterEach(() => jest.restoreAllMocks());
afterAll(() => four.finish());

test('a write reports the offset of its last command, and needs the coordinator only across partitions', async () => {
  const decide = jest.spyOn(four['coordinators'][0]!, 'decide');
  for (const [home, from] of PAYERS.entries())
    for (const [other, to] of PAYEES.entries()) {
      const commands = [1, 2].flatMap(() => linked(uuidForPartition(home), pay(uuidForPartition(home), from, to)));
      const { outcomes, offset } = await submitCommands(four.ledger, commands, OPTIONS);
      expect(outcomes.at(-1)).toMatchObject({ result: ResultCode.OK, offset });
      expect(decide.mock.calls.length > 0).toBe(home !== other);
      decide.mockClear();
      await four.untilIdle();
    }
});

test('the token of a read covers the partitions of all its accounts', async () => {
  for (let bits = 1; bits < 16; bits++) {
    const groups = [0, 1, 2, 3].filter((group) => bits & (1 << group));
    const { position } = await four.ledger
      .ofAccounts(groups.map((group) => PAYERS[group]!))
      .read(LINEARIZABLE, 60_000, () => 0);
    const positions = groups.map((group) => ({ group, index: four.groups[group]!.position().appliedIndex }));
    if (groups.length === 1) expect(position).toEqual(four.groups[groups[0]!]!.position());
    else expect(decodePositions(four.groups[0]!.info.clusterId, position.token)).toEqual(positions);
  }
});

test.each([0, 1, 2, 3])('a dry run reports no result if partition %i does not apply its part', async (partition) => {
  const group = four.groups[partition]!;
  const run = group.runDryRun.bind(group);
  jest
    .spyOn(group, 'runDryRun')
    .mockImplementation((work) =>
      run((apply) => work((chunk) => Buffer.from(apply(chunk)).fill(ResultCode.RECORD_UNUSED, 0, 1))),
    );
  const commands = linked('dry', ...PAYERS.map((from) => pay(`dry ${from}`, from, 'e')));
  await expect(four.read(() => four.ledger.dryRun(commands, (outcomes) => outcomes))).rejects.toMatchObject({
    reason: 'NOT_READY',
  });
});

test.each([false, true])('only a leader looks for open transfers (leader: %s)', (isLeader) => {
  const ledger = jest.fn(() => four.groups[0]!.reader);
  const driver = new CrossTransferDriver({
    partition: 0,
    olderSteps: LegacyRuns,
    ledger,
    partitionAt: jest.fn(),
    isLeader: () => isLeader,
    time: systemTimeouts,
    events: recordedEvents(),
  });
  driver.start();
  driver.stop();
  expect(ledger.mock.calls.length > 0).toBe(isLeader);
});

test('one partition logs encoded records of any kind as they are, in one chunk', async () => {
  const one = new FundedPartitions(1);
  const commands = [
    createLedger('USD'),
    openAccount('a', { min: 'none' }),
    openAccount('in-transit:a'),
    pay('x', 'a', 'in-transit:a'),
  ];
  const records = commands.map((command) => encodeCommands([command]));
  await submitRecords(one.ledger, records, commands.length, OPTIONS).finally(() => one.finish());
  expect(one.groups[0]!.submitted.map(({ chunk }) => chunk.includes(Buffer.concat(records)))).toEqual([true]);
});
