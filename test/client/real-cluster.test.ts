/** Tests the client against a real cluster, whose first node has a process of its own. Requires `npm run build`. */
import { LedgerClient, LedgerError, packTransfers } from '../../src/client';
import { ClusterInProcess } from '../support/cluster-process';
import { LoadThrottle } from '../support/load-throttle';
import { eventually } from '../support/until';

/** Starting processes can be slow on a busy machine. */
const TEST_TIMEOUT = 240_000;
const LEDGER = 'USD';
const VICTIM = 0;

let cluster: ClusterInProcess;
let client: LedgerClient<'return'>;

beforeAll(async () => {
  cluster = await ClusterInProcess.start({ nodes: 3, processes: [VICTIM] });
  client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000, refusals: 'return' });
  await client.openAccounts([
    { name: 'source', ledger: LEDGER, minBalance: null },
    { name: 'target', ledger: LEDGER },
  ]);
}, TEST_TIMEOUT);

afterAll(async () => {
  await client.close();
  await cluster.close();
}, TEST_TIMEOUT);

/** Transfers leadership, with retries: it fails during an election, or while no follower has caught up. */
async function handOver(): Promise<void> {
  for (;;) {
    try {
      await client.transferLeadership();
      return;
    } catch (error) {
      if (!(error instanceof LedgerError && ['UNAVAILABLE', 'FAILED_PRECONDITION'].includes(error.code))) throw error;
    }
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}

async function lead(node: number): Promise<number> {
  await eventually(`node ${node} to lead`, async () => {
    if ((await cluster.leader()) === node) return true;
    await client.transferLeadership(cluster.node(node).name);
    return false;
  });
  return node;
}

const cents = (amount: string): number => Math.round(Number(amount) * 100);

test(
  'transfers survive kill -9 of the leader: each acknowledged one is done, exactly once, on every node',
  async () => {
    const before = cents((await client.balance('target')).posted);
    let acknowledged = 0;
    let stop = false;
    const throttle = new LoadThrottle();
    const caller = async (): Promise<void> => {
      while (!stop) {
        const outcome = await client.transfer({ debitAccount: 'source', creditAccount: 'target', amount: '0.01' });
        expect(outcome.result).toBe('ok');
        acknowledged += 1;
        await throttle.pace();
      }
    };
    const callers = Promise.all(Array.from({ length: 16 }, caller));
    const progress = async (): Promise<void> => {
      const until = acknowledged + 200;
      while (acknowledged < until) await new Promise((resolve) => setTimeout(resolve, 5));
    };
    await progress();
    const killed = await lead(VICTIM);
    await cluster.kill9(killed);
    await progress();
    await throttle.during(cluster.restart(killed));
    await progress();
    stop = true;
    await callers;
    const balances = await Promise.all(
      Array.from({ length: 6 }, () => client.balance('target').then(({ posted }) => cents(posted))),
    );
    expect(balances).toEqual(balances.map(() => before + acknowledged));
  },
  TEST_TIMEOUT,
);

test(
  'transfers continue when the leader hangs with its connection open',
  async () => {
    const before = cents((await client.balance('target')).posted);
    const suspended = await lead(VICTIM);
    cluster.node(suspended).suspend();
    const transfer = { debitAccount: 'source', creditAccount: 'target', amount: '0.01' };
    const outcomes = await Promise.all(Array.from({ length: 50 }, () => client.transfer(transfer)));
    expect(outcomes.every((outcome) => outcome.result === 'ok')).toBe(true);
    cluster.node(suspended).resume();
    expect(cents((await client.balance('target')).posted)).toBe(before + 50);
  },
  TEST_TIMEOUT,
);

test(
  'packed rows continue through a leadership transfer and a clean stop of the leader',
  async () => {
    const before = cents((await client.balance('target')).posted);
    const { account: source } = await client.account('source');
    const { account: target } = await client.account('target');
    const row = { debitHandle: source.handle, creditHandle: target.handle, amountMinor: 1n };
    const batch = (): Promise<number> =>
      client.submitRows(packTransfers(Array.from({ length: 100 }, () => row))).then(({ count, refused }) => {
        expect(refused).toEqual([]);
        return count;
      });
    const first = await Promise.all(Array.from({ length: 10 }, batch));
    await lead(VICTIM);
    await handOver();
    const second = Promise.all(Array.from({ length: 10 }, batch));
    const stopped = await cluster.leader();
    expect(await cluster.stop(stopped)).toEqual({ code: 0, signal: null });
    const third = Promise.all(Array.from({ length: 10 }, batch));
    const done = [...first, ...(await second), ...(await third)].reduce((a, b) => a + b);
    expect(cents((await client.balance('target')).posted)).toBe(before + done);
    await cluster.restart(stopped);
  },
  TEST_TIMEOUT,
);

test(
  'a record stream has no gaps or duplicates, whichever node is killed',
  async () => {
    const { nextOffset } = await client.logRange();
    const values = Array.from({ length: 60 }, (_, i) => `value ${i}`);
    const reading = (async (): Promise<string[]> => {
      const seen: string[] = [];
      for await (const record of client.consumeStream(nextOffset)) {
        if (record.type === 0) seen.push(record.value.toString());
        if (seen.at(-1) === values.at(-1)) return seen;
      }
      return seen;
    })();
    await lead(VICTIM + 1);
    for (const [i, value] of values.entries()) {
      // The idempotency key lets the client retry after an election without creating a duplicate.
      await client.produce(value, { idempotencyKey: value });
      if (i === 20) await cluster.kill9(VICTIM);
      if (i === 40) await cluster.restart(VICTIM);
    }
    expect(await reading).toEqual(values);
  },
  TEST_TIMEOUT,
);
