/** Follows the manual for a node whose memory is wrong or full. Each procedure has its own cluster, and ends with an audit. */
import { CHECK_INTERVAL_ENTRIES } from '../../src/group/integrity/log-tree';
import { eventually } from '../support/until';
import { FAULTY_PROGRAM, Operator, payment, THREE, WAIT_MS } from './operator';

jest.setTimeout(4 * WAIT_MS);
const MAX_MEMORY = 2 ** 30;
let operator: Operator;

/** Calls one node, whereas a client would turn to another one. */
async function call(slot: number, path: string, body?: object): Promise<string> {
  const post = { method: 'POST', body: JSON.stringify(body), headers: { 'content-type': 'application/json' } };
  const response = await fetch(`http://${operator.address(slot, 'http')}/api/v1/${path}`, body && post);
  return `${response.status} ${await response.text()}`;
}

async function flipBit(name: string, bit = 20): Promise<void> {
  // A linearizable read waits until the node has applied all payments.
  const hasApplied = async () => (await call(THREE.indexOf(name), 'accounts/shop')).startsWith('200');
  await eventually('the account to exist', hasApplied, WAIT_MS);
  operator.inject(name, 'flip', bit);
  await operator.pay();
  await eventually('the bit to flip', hasApplied, WAIT_MS);
}

/** Writes enough entries for a comparison of the states, and waits until node-2 has made it. */
async function compareStates(): Promise<void> {
  const before = await operator.metric('node-2', 'ledger_raft_last_index');
  await operator.withClient(async (client) => {
    for (let i = 0; i < CHECK_INTERVAL_ENTRIES; i++)
      await client.transfer({ ...payment(0), id: `${before}-${i}`, creditAccount: 'other' });
  });
  const hasCompared = async () => (await operator.metric('node-2', 'ledger_state_compared_index')) > before;
  await eventually('a comparison', hasCompared, WAIT_MS);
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
  await eventually(`${count} different hashes`, check, WAIT_MS);
}

beforeEach(async () => {
  operator = await Operator.create();
  operator.program = FAULTY_PROGRAM;
  operator.settings['MAX_MEMORY'] = '1GiB';
  await operator.startThree();
});
afterEach(() => operator.expectWholeBooks().finally(() => operator.close()));

test('A node whose state is wrong: a restart repairs its memory', async () => {
  await operator.lead('node-2');
  await flipBit('node-2');
  await compareStates();
  await operator.untilHealth('reports', 'state_diverged on node-2');
  expect(await call(1, 'accounts/shop')).toMatch(/STATE_DIVERGED/i);
  await operator.untilMetric('node-2', 'ledger_raft_is_leader', 0);
  await operator.pay();
  await operator.restart('node-2');
  await expectRightState();
});

test('A node whose state is wrong: its snapshot is wrong too; The audit fails: on one replica', async () => {
  await flipBit('node-2');
  await operator.run(['ledger', 'snapshot', 'node-2']);
  expect((await operator.attempt(['ledger', 'audit'])).output).toContain('ledger_unbalanced on node-2:');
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
  await flipBit('node-2', 20);
  await flipBit('node-3', 21);
  await compareStates();
  const hasLogged = (name: string) => operator.logOf(name).includes('no majority of the voters agrees');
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
  const hasExpired = async () => (await call(0, 'transfers/pay--1')).includes('"expired"');
  await eventually('the hold to expire', hasExpired, WAIT_MS);
});

test('Memory full', async () => {
  const fill = (share: number) => operator.inject('node-2', 'memory', Math.round(share * MAX_MEMORY));
  const open = (slot: number, name: string) => call(slot, 'accounts', { name, ledger: 'EUR' });
  const transfer = (id: string) => call(1, 'transfers', { id, from: 'bank', to: 'early', amount: '1' });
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
  expect(await call(1, 'accounts/shop')).toMatch(/^200/);
  expect(await operator.withClient((client) => client.transfer(payment(0)))).toMatchObject({ replayed: true });
  await operator.pay();

  await operator.rollingRestart('--max-memory', '2GiB');
  await operator.untilHealth('lacks', 'memory_');
  await eventually('the refused account', async () => (await open(1, `late-${attempt}`)).startsWith('20'), WAIT_MS);
  expect(await transfer(`late-${sent}`)).toMatch(/^20/);
});
