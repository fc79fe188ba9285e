/** Follows the manual for a node whose state is wrong, or whose memory is full. The procedures share a cluster, and each ends with an audit. */
import { CHECK_INTERVAL_ENTRIES } from '../../../src/group/integrity/log-tree';
import { eventually } from '../../support/until';
import { Operator, patiently, payment, THREE, WAIT_MS } from '../operator';

const MAX_MEMORY = 2 ** 30;
let operator: Operator;

async function flipBit(name: string, bit = 20): Promise<void> {
  // A linearizable read waits until the node has applied all payments.
  const hasApplied = async () => (await operator.call(name, 'accounts/shop')).startsWith('200');
  await eventually('the account to exist', hasApplied, WAIT_MS);
  operator.inject(name, 'flip', bit);
  await operator.pay();
  await eventually('the bit to flip', hasApplied, WAIT_MS);
}

/** Writes enough entries for a comparison of the states, and waits until node-2 has made it. */
async function compareStates(): Promise<void> {
  const before = await operator.metric('node-2', 'ledger_raft_last_index');
  await operator.withClient(async (client) => {
    for (let i = before % CHECK_INTERVAL_ENTRIES; i < CHECK_INTERVAL_ENTRIES; i++)
      await client.transfer({ ...payment(0), id: `${before}-${i}`, creditAccount: 'other' });
  });
  const hasCompared = async () => (await operator.metric('node-2', 'ledger_state_compared_index')) > before;
  await patiently('a comparison', hasCompared);
}

async function expectRightState(): Promise<void> {
  await compareStates();
  expect(await operator.metric('node-2', 'ledger_state_diverged')).toBe(0);
  await operator.untilHealth('lacks', 'state_diverged');
}

async function untilStateHashes(count: number): Promise<void> {
  const check = async () => {
    const hashes = (await operator.run(['ledger', 'status', '--state-hash', '--output', 'json'])).match(
      /"stateHash": ?"\w+"/g,
    );
    expect([hashes?.length, new Set(hashes).size]).toEqual([3, count]);
    return true;
  };
  await patiently(`${count} different hashes`, check);
}

describe('a node whose state or memory is wrong', () => {
  beforeAll(async () => {
    operator = await Operator.create();
    operator.ownProcesses = [];
    operator.hasFaults = true;
    await operator.startThree();
  });
  afterAll(() => operator.close());
  afterEach(() => operator.expectWholeBooks());

  test('A node whose state is wrong: a restart repairs its memory', async () => {
    await operator.lead('node-2');
    await flipBit('node-2');
    await compareStates();
    await operator.untilHealth('reports', 'state_diverged on node-2');
    expect(await operator.call(1, 'accounts/shop')).toMatch(/STATE_DIVERGED/i);
    await operator.untilMetric('node-2', 'ledger_raft_is_leader', 0);
    await operator.pay();
    await operator.restart('node-2');
    await expectRightState();
  });

  test('A node whose state is wrong: its snapshot is wrong too; The audit fails: on one replica', async () => {
    await flipBit('node-2');
    await operator.run(['ledger', 'snapshot', 'node-2']);
    expect((await operator.attempt(['ledger', 'audit'])).stdout).toContain('ledger_unbalanced on node-2:');
    await compareStates();
    await operator.untilMetric('node-2', 'ledger_state_diverged', 1);
    await operator.stop('node-2');
    // The node may notice the difference before it is ready.
    operator.launch(['--node-name', 'node-2']);
    await operator.untilMetric('node-2', 'ledger_state_diverged', 1);
    await operator.stop('node-2');
    await operator.addWithEmptyDisks('node-2');
    await expectRightState();
  });

  test('A node whose state is wrong: no majority agrees', async () => {
    const reportsOf = (name: string) => operator.logOf(name).split('no majority of the voters agrees').length;
    const earlier = THREE.map(reportsOf);
    await flipBit('node-2', 20);
    await flipBit('node-3', 21);
    await compareStates();
    const hasLogged = (name: string, at: number) => reportsOf(name) > earlier[at]!;
    await eventually('all nodes to log it', () => THREE.every(hasLogged), WAIT_MS);
    await untilStateHashes(3);
    for (const name of THREE) {
      await operator.stop(name);
      await operator.run(['ledger-node', 'verify', '--data-dir', operator.disk(name)]);
      await operator.start(name);
    }
    await untilStateHashes(1);
  });

  test('The audit fails: hold_overdue', async () => {
    // On all nodes, so that an election on a busy machine does not end the fault early.
    for (const name of THREE) operator.inject(name, 'no-expiry');
    await operator.withClient((client) => client.hold({ ...payment(-1), timeoutMs: 1 }));
    await operator.untilHealth('reports', 'hold_overdue');
    await operator.rollingRestart();
    const hasExpired = async () => (await operator.call(0, 'transfers/pay--1')).includes('"expired"');
    await eventually('the hold to expire', hasExpired, WAIT_MS);
  });

  test('Memory full', async () => {
    const fill = (share: number) => operator.inject('node-2', 'memory', Math.round(share * MAX_MEMORY));
    const open = (slot: number, name: string) => operator.call(slot, 'accounts', { name, ledger: 'EUR' });
    const transfer = (id: string) => operator.call(1, 'transfers', { id, from: 'bank', to: 'early', amount: '1' });
    // The limit applies to a whole process.
    operator.ownProcesses = ['node-2'];
    await operator.restart('node-2', '--max-memory', '1GiB');
    await operator.lead('node-2');
    fill(0.77);
    await operator.untilHealth('reports', 'memory_low on node-2');
    expect(await open(1, 'early')).toMatch(/^20/);

    fill(0.87);
    await operator.untilHealth('reports', 'memory_full on node-2');
    let attempt = 0;
    for (const slot of [0, 1, 2])
      await eventually('a refusal', async () => /memory_full/i.test(await open(slot, `late-${++attempt}`)), WAIT_MS);
    expect(await transfer('early')).toMatch(/^20/);

    fill(1.05);
    let sent = 0;
    const isRefused = async () => /memory_full/i.test(await transfer(`late-${++sent}`));
    await eventually('a refused transfer', isRefused, WAIT_MS);
    await operator.untilMetric('node-2', 'ledger_raft_is_leader', 0);
    expect(await operator.call(1, 'accounts/shop')).toMatch(/^200/);
    expect(await operator.withClient((client) => client.transfer(payment(0)))).toMatchObject({ replayed: true });
    await operator.pay();

    await operator.restart('node-2', '--max-memory', '2GiB');
    await operator.untilHealth('lacks', 'memory_');
    await eventually('the refused account', async () => (await open(1, `late-${attempt}`)).startsWith('20'), WAIT_MS);
    expect(await transfer(`late-${sent}`)).toMatch(/^20/);
  });
});
