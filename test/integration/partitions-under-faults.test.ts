import { randomUUID } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { LedgerClient, partitionOfKey } from '../../src/client';
import { BalanceReads, type Totals } from '../support/balance-reads';
import { ClusterProcess } from '../support/cluster-process';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';
import { LoadThrottle } from '../support/load-throttle';
import { SingleAttempts } from '../soak/single-attempts';
import { SLOW_HEARTBEATS } from '../support/slow-heartbeats';

const PARTITIONS = 4;
const ACCOUNTS = [...'abcdefgh'];
const WRITERS = 4;
/** Each phase lasts until this many further transfers and reads have been answered. */
const CALLS_PER_PHASE = 40;
const SEED = testSeed('PARTITION_FAULTS_SEED');

let cluster: ClusterProcess;
let client: LedgerClient<'return'>;
const reads = new BalanceReads(ACCOUNTS);
const random = new SeededRandom(SEED);
const problems: string[] = [];
const answered = { writes: 0, reads: 0 };
const throttle = new LoadThrottle();
let isBusy = true;

beforeAll(async () => {
  const flags = ['--partitions', String(PARTITIONS), '--election-timeout', '1s-2s', ...SLOW_HEARTBEATS];
  cluster = await ClusterProcess.start({ nodes: 3, databases: ['off', 'off', 'off'], flags });
  client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 120_000, refusals: 'return' });
  await client.openAccounts(ACCOUNTS.map((name) => ({ name, ledger: 'USD', minBalance: null })));
});

afterAll(async () => {
  await client?.close();
  await cluster?.close();
});

function drawTransfer(): { debitAccount: string; creditAccount: string; amount: string } {
  const from = random.below(ACCOUNTS.length);
  const to = (from + 1 + random.below(ACCOUNTS.length - 1)) % ACCOUNTS.length;
  return { debitAccount: ACCOUNTS[from]!, creditAccount: ACCOUNTS[to]!, amount: '0.01' };
}

/** Repeats a write while its ending is unknown. */
async function decided<T extends { readonly result: string }>(write: () => Promise<T>): Promise<T> {
  for (;;) {
    const outcome = await write();
    if (outcome.result !== 'transfer_under_way') return outcome;
  }
}

async function payTwiceWithOneId(): Promise<void> {
  const id = randomUUID();
  const [one, other] = [drawTransfer(), drawTransfer()];
  const transfers = one.debitAccount === other.debitAccount ? [one] : [one, other];
  const paid = transfers.map(async (transfer) => {
    const { result } = await decided(() => client.transfer({ ...transfer, id }));
    if (result === 'ok') reads.acknowledge(transfer.debitAccount, transfer.creditAccount, 1n);
    return result;
  });
  const results = await Promise.all(paid);
  if (results.filter((result) => result === 'ok').length !== 1)
    problems.push(`${id} had the results ${results.join()}`);
}

async function payInTransaction(): Promise<void> {
  const transaction = { id: randomUUID(), transfers: [drawTransfer(), drawTransfer()] };
  const { result } = await decided(() => client.transaction(transaction));
  if (result !== 'ok') problems.push(`transaction ${transaction.id} had the result ${result}`);
  else
    for (const { debitAccount, creditAccount } of transaction.transfers)
      reads.acknowledge(debitAccount, creditAccount, 1n);
}

async function write(): Promise<void> {
  while (isBusy) {
    await (random.chance(0.3) ? payInTransaction() : payTwiceWithOneId());
    answered.writes++;
    await throttle.pace();
  }
}

function totalsOf(balance: Readonly<Record<string, string>>): Totals {
  const minor = (field: string): bigint => BigInt(balance[field]!.replace('.', ''));
  return {
    debitsPosted: minor('debits_posted'),
    creditsPosted: minor('credits_posted'),
    debitsPending: minor('debits_pending'),
    creditsPending: minor('credits_pending'),
  };
}

/** Returns undefined if the node is down, paused or without a leader. */
async function balancesAt(node: number, names: readonly string[]): Promise<Map<string, Totals> | undefined> {
  const url = `http://${cluster.node(node).addresses.http}/api/v1/balances?${names.map((name) => `account=${name}`).join('&')}`;
  const answer = await fetch(url)
    .then(async (response) => ({ status: response.status, text: await response.text() }))
    .catch(() => undefined);
  if (answer === undefined || answer.status >= 503) return undefined;
  const { balances } = JSON.parse(answer.text) as { balances: Record<string, string>[] };
  return new Map(names.map((name, i) => [name, totalsOf(balances[i]!)]));
}

async function read(node: number): Promise<void> {
  while (isBusy) {
    const check = reads.begin();
    const balances = await balancesAt(node, random.chance(0.5) ? ACCOUNTS : [ACCOUNTS[random.below(ACCOUNTS.length)]!]);
    const problem = balances && check(balances);
    if (problem) problems.push(`node ${node + 1} says that ${problem}`);
    if (balances) answered.reads++;
    await pause(balances ? 15 : 50);
    await throttle.pace();
  }
}

async function untilProgress(): Promise<void> {
  const { writes, reads: readsBefore } = answered;
  while (isBusy && (answered.writes < writes + CALLS_PER_PHASE || answered.reads < readsBefore + CALLS_PER_PHASE))
    await pause(20);
}

async function injectFaults(): Promise<void> {
  await untilProgress();
  const paused = random.below(3);
  cluster.node(paused).suspend();
  await untilProgress();
  cluster.node(paused).resume();
  await untilProgress();
  const killed = await cluster.leader();
  await cluster.kill9(killed);
  await untilProgress();
  await throttle.during(cluster.restart(killed));
  await untilProgress();
}

test('ids stay unique and reads show one state, while nodes are paused and killed', async () => {
  expect(new Set(ACCOUNTS.map((name) => partitionOfKey(name, PARTITIONS))).size).toBe(PARTITIONS);
  const single = await SingleAttempts.open(client, cluster.addresses);
  const work = [single.during(injectFaults()), ...Array.from({ length: WRITERS }, write), ...[0, 1, 2].map(read)];
  await Promise.all(work.map((one) => one.finally(() => (isBusy = false))));
  expect(problems.map((problem) => `${problem} (to repeat: PARTITION_FAULTS_SEED=${SEED})`)).toEqual([]);
  await single.expectNoDeniedPayment();
}, 600_000);
