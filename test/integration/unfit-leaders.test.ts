/** Real nodes give way and keep paying. test/group/leader-handover.test.ts has the whole table of combinations. */
import { type LedgerClient } from '../../src/client';
import type { GroupRuntime } from '../../src/group/group-runtime';
import { Rules } from '../../src/ledger/rules-versions';
import { systemClock } from '../../src/platform/environment';
import { NodesInProcess } from '../node/node-in-process';
import { eventually } from '../support/until';
import { testSize } from '../support/test-size';

const NAMES = ['a', 'b', 'c'];
const TIMEOUT_MS = 300_000;

describe.each([4, 1].slice(0, testSize(1, 2)))('with %i partitions', (partitions) => {
  const nodes = new NodesInProcess({
    partitions: String(partitions),
    'election-timeout': '1s-2s',
    'heartbeat-interval': '200ms',
  });
  const groupsOf = (name: string): GroupRuntime[] => [nodes.node(name)['group'], ...nodes.node(name)['groups'].all()];
  let isDamaged = false;
  const faults: Record<string, (name: string) => unknown> = {
    disk_full: (name) => groupsOf(name).map(({ space }) => jest.spyOn(space, 'full', 'get').mockReturnValue(true)),
    memory_full: (name) =>
      jest
        .spyOn(nodes.node(name)['processMemory'], 'measure')
        .mockReturnValue([{ kind: 'container', used: 99, limit: 100 }]),
    clock_ahead(name) {
      const clock = { ...systemClock, wallMicros: () => systemClock.wallMicros() + 10e6 };
      for (const group of groupsOf(name)) {
        jest.replaceProperty(group.replica['clockGuard'] as any, 'clock', clock);
        jest.spyOn(group.peerMonitor['options'], 'wallMicros').mockImplementation(clock.wallMicros);
      }
    },
    file_damaged(name) {
      isDamaged = true;
      const repair = async () => expect(isDamaged).toBe(false);
      for (const { repairs } of groupsOf(name)) repairs.start(`${nodes.folder}/${name}/rows`, 'It is short.', repair);
    },
  };
  let client: LedgerClient<'return'>;

  beforeAll(async () => {
    for (const name of NAMES) await nodes.start(name, new Rules());
    const hasAllVoters = ({ replica }: GroupRuntime) => replica.voters.length === NAMES.length;
    await eventually('all replicas', () => NAMES.flatMap(groupsOf).filter(hasAllVoters).length === 3 * partitions);
    client = await nodes.client('a');
    await client.createLedgers([{ code: 'EUR', scale: 2 }]);
    await client.openAccounts([...'stuvwxyz'].map((name) => ({ name, ledger: 'EUR', minBalance: null })));
  }, TIMEOUT_MS);

  afterEach(() => {
    jest.restoreAllMocks();
    isDamaged = false;
  });

  afterAll(async () => {
    await client?.close();
    await nodes.close();
  });

  test.each([
    ['clock_ahead', 'memory_full'],
    ['disk_full', 'clock_ahead'],
    ['file_damaged', 'disk_full'],
  ])(
    'with %s on the leader and %s on a follower, the third node leads and pays',
    async (ofLeader, ofFollower) => {
      const leader = await eventually('a leader', () => NAMES.find((name) => groupsOf(name)[0].isLeader));
      const [follower, third] = NAMES.filter((name) => name !== leader);
      faults[ofLeader](leader);
      faults[ofFollower](follower);
      await eventually('the handovers', () => groupsOf(third).every(({ isLeader }) => isLeader));
      const payer = await nodes.client(third);
      try {
        for (const creditAccount of 'tuvwxyz') {
          const payment = { debitAccount: 's', creditAccount, ledger: 'EUR', amount: '1' };
          expect((await payer.transfer(payment)).result).toBe('ok');
        }
        await eventually('both problems', async () => {
          const problems = JSON.stringify(await payer.health());
          return [ofLeader, ofFollower].every((cause) => problems.includes(`"${cause}"`));
        });
      } finally {
        await payer.close();
      }
    },
    TIMEOUT_MS,
  );
});
