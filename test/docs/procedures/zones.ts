/** Follows docs/members.md on zones and failed nodes. The steps build on each other, and each ends with an audit. */
import { type LedgerClient } from '../../../src/client';
import { Operator, patiently, THREE } from '../operator';

const ZONES: Record<string, string> = { 'node-1': 'a', 'node-2': 'a', 'node-3': 'b', 'node-4': 'c' };
const ZONE_A = ['node-1', 'node-2'];
let operator: Operator;

const zoneFlag = (name: string) => ['--zone', ZONES[name]!];

/** Waits until the voters and the replicas are one in each zone, and returns the voter of zone a. */
function untilSpread(without = ''): Promise<string> {
  const check = async (client: LedgerClient<'return'>) => {
    const voters = (await client.members()).filter(({ suffrage }) => suffrage === 'voter').map(({ name }) => name);
    const { partitions } = await client.partitions();
    // Partition 0 is on all nodes.
    for (const names of [voters, ...partitions.slice(1).map(({ nodes }) => nodes)]) {
      expect(names.map((name) => ZONES[name]).sort()).toEqual(['a', 'b', 'c']);
      expect(names).not.toContain(without);
    }
    expect(partitions.filter(({ moving }) => moving)).toEqual([]);
    const inZoneA = partitions.slice(1).flatMap(({ nodes }) => nodes.filter((name) => ZONE_A.includes(name)));
    expect(new Set(inZoneA)).toEqual(new Set(ZONE_A.filter((name) => name !== without)));
    return voters.find((name) => ZONE_A.includes(name));
  };
  return operator.withClient((client) => patiently('one node in each zone', () => check(client)));
}

async function payInAllPartitions(): Promise<void> {
  await operator.pay();
  const transfers = [...'abcdefghijkl'].map((creditAccount) => ({
    debitAccount: 'bank',
    creditAccount,
    ledger: 'EUR',
    amount: '1',
  }));
  const outcomes = await operator.withClient((client) => client.transfers(transfers));
  expect(outcomes.filter(({ result }) => result !== 'ok')).toEqual([]);
}

describe('zones', () => {
  beforeAll(async () => {
    operator = await Operator.create({ PARTITIONS: '3', PARTITION_REPLICAS: '3' });
    operator.ownProcesses = ZONE_A;
  });
  afterAll(() => operator.close());
  afterEach(() => operator.expectWholeBooks());

  test('with two zones, all nodes vote and health asks for a third', async () => {
    await operator.start('node-1', '--bootstrap', ...zoneFlag('node-1'));
    await Promise.all(THREE.slice(1).map((name) => operator.join(name, ...zoneFlag(name))));
    await operator.untilVoters(...THREE);
    await payInAllPartitions();
    await operator.untilHealth('reports', 'zone_needed');
  });

  test('with three zones, one node of zone a is a learner', async () => {
    await operator.join('node-4', ...zoneFlag('node-4'));
    await untilSpread();
    await operator.untilHealth('lacks', 'zone_needed');
    const members = await operator.run(['ledger', 'members']);
    for (const [name, zone] of Object.entries(ZONES)) expect(members).toMatch(new RegExp(`${name} .* ${zone}\\b`));
  });

  test('every partition survives the loss of the largest zone', async () => {
    await Promise.all(ZONE_A.map((name) => operator.stop(name, 'SIGKILL')));
    await payInAllPartitions();
    operator.ownProcesses = [];
    await Promise.all(ZONE_A.map((name) => operator.start(name, ...zoneFlag(name))));
    await untilSpread();
  });

  test('the learner takes the vote and the replicas of a failed node, which can return', async () => {
    operator.settings['REPLACE_FAILED_AFTER'] = '3s';
    operator.ownProcesses = ZONE_A;
    for (const name of Object.keys(ZONES)) await operator.restart(name, ...zoneFlag(name));
    const voter = await untilSpread();
    await operator.stop(voter, 'SIGKILL');
    operator.ownProcesses = [];
    await untilSpread(voter);
    await operator.untilFailed(voter);
    await payInAllPartitions();
    await operator.start(voter, ...zoneFlag(voter));
    await untilSpread();
  });

  test('the learner also replaces a failed voter whose zone no running node knows', async () => {
    const voter = await untilSpread();
    await operator.killAll();
    const others = Object.keys(ZONES).filter((name) => name !== voter);
    await Promise.all(others.map((name) => operator.start(name, ...zoneFlag(name))));
    await untilSpread(voter);
    await operator.start(voter, ...zoneFlag(voter));
    await untilSpread();
  });
});
