/** Runs the month of an example on three nodes, and kills the application and the leader in the middle of it. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { LedgerClient } from '../../src/client';
import { fences, read } from '../docs/documents';
import { ClusterInProcess, type ClusterProcess, FIRST_LEADER, STEADY } from '../support/cluster-process';
import { start as startPostgres } from '../support/postgres';
import { type SeededRandom } from '../support/seeded-random';
import { SLOW_HEARTBEATS } from '../support/slow-heartbeats';
import { testSize } from '../support/test-size';
import { eventually } from '../support/until';

export const MONTH_TIMEOUT_MS = 900_000;

export interface Application {
  readonly command: readonly [string, ...string[]];
  readonly env: Readonly<Record<string, string>>;
}

/** Returns the lines that an example's README shows as its output. */
export function shownLines(example: string): string[] {
  return fences(read(`examples/${example}/README.md`))
    .find(({ info }) => info === 'output')!
    .text.split('\n');
}

/** Only the first node is killed, so the others need a process only if they need a clock of their own. */
export async function withThreeNodes(
  { partitions, movesClock = false }: { partitions: number; movesClock?: boolean },
  work: (cluster: ClusterProcess, client: LedgerClient<'return'>) => Promise<void>,
): Promise<void> {
  const postgres = await startPostgres({ migrated: partitions === 1 });
  try {
    const flags = [...STEADY, ...SLOW_HEARTBEATS, '--partitions', String(partitions), '--placement-keys'];
    const processes = movesClock ? [0, 1, 2] : [FIRST_LEADER];
    const cluster = await ClusterInProcess.start({ nodes: 3, flags, database: postgres.url, processes });
    try {
      const client = await LedgerClient.connect({
        addresses: cluster.addresses,
        timeoutMs: 120_000,
        refusals: 'return',
      });
      await work(cluster, client).finally(() => client.close());
    } finally {
      await cluster.close();
    }
  } finally {
    await postgres.stop();
  }
}

interface Plan {
  /** The whole output, of which every run must print a beginning. */
  readonly expected: readonly string[];
  /** The index of the line that is printed before the application starts to close the month. */
  readonly closeAt: number;
  readonly random: SeededRandom;
  /** By day, a costly application is killed only once, and the run that loses its leader in the close finishes the month. */
  readonly isCostly?: boolean;
}

/** The indexes of the output lines after which the leader and the application are killed. */
interface Kills {
  readonly leader?: number;
  readonly application?: number;
  readonly delayMs?: number;
}

/**
 * Each run starts the month again and gets further than the one before, so that the kills interrupt new writes. The last
 * kills hit the close. Then one run finishes the month, and another repeats it.
 */
function drawKills({ closeAt, random, isCostly = false }: Plan): Kills[] {
  const quarter = Math.floor(closeAt / 4);
  const [first, second, third] = [1, 2, 3].map((n) => n * quarter - random.below(3)) as [number, number, number];
  // A line is printed between two requests, so a short delay moves the kill into the next one.
  const both = { leader: first + 1, application: second, delayMs: random.below(10) };
  if (isCostly && testSize(0, 1) === 0) return [both, { leader: closeAt }, {}];
  return [
    { application: first, delayMs: random.below(10) },
    both,
    ...[{ leader: second + 1, application: third, delayMs: random.below(10) }].slice(0, testSize(0, 1)),
    { leader: closeAt, application: closeAt, delayMs: random.below(1_000) },
    {},
    {},
  ];
}

async function returnLeadership(cluster: ClusterProcess, client: LedgerClient<'return'>): Promise<void> {
  await eventually('the first node to lead', async () => {
    if ((await cluster.leader()) === FIRST_LEADER) return true;
    await client.transferLeadership(cluster.node(FIRST_LEADER).name);
    return false;
  });
}

/** @param applicationFor gets the number of leaders that earlier runs have killed */
export async function runWithKills(
  cluster: ClusterProcess,
  client: LedgerClient<'return'>,
  plan: Plan,
  applicationFor: (killedLeaders: number) => Application,
): Promise<void> {
  const { expected, closeAt } = plan;
  let killedLeaders = 0;
  for (const [run, kills] of drawKills(plan).entries()) {
    if (kills.leader !== undefined) await returnLeadership(cluster, client);
    let failover: Promise<void> | undefined;
    const { lines, ending, errors } = await runOnce(applicationFor(killedLeaders), (index, kill) => {
      if (index === kills.leader) failover = cluster.kill9(FIRST_LEADER).then(() => cluster.restart(FIRST_LEADER));
      if (index === kills.application) setTimeout(kill, kills.delayMs);
    });
    await failover;
    if (failover) killedLeaders += 1;
    // A fast close can be over before its kill.
    const isKilled = kills.application === closeAt ? ending !== 0 : kills.application !== undefined;
    if (ending !== (isKilled ? 'SIGKILL' : 0))
      throw new Error(`Run ${run} with ${JSON.stringify(kills)} ended with ${ending}:\n${lines.join('\n')}\n${errors}`);
    expect(lines).toEqual(isKilled ? expected.slice(0, lines.length) : expected);
  }
}

async function runOnce(
  { command: [program, ...args], env }: Application,
  onLine: (index: number, kill: () => void) => void,
) {
  // In a process group of its own, so that a kill also ends its curl or its sweep.
  const child = spawn(program, args, {
    env: { ...process.env, ...env },
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const kill = (): void => {
    if (child.exitCode === null && child.signalCode === null) process.kill(-child.pid!, 'SIGKILL');
  };
  process.once('exit', kill);
  const lines: string[] = [];
  let errors = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => (errors += text));
  createInterface({ input: child.stdout }).on('line', (line) => onLine(lines.push(line) - 1, kill));
  const [status, signal] = await once(child, 'close');
  process.off('exit', kill);
  return { lines, ending: status ?? signal, errors };
}

/** Returns the posted balances of a ledger, and checks that nothing is still on hold or between partitions. */
export async function balancesOf(client: LedgerClient<'return'>, ledger: string): Promise<Record<string, string>> {
  const { accounts } = await client.listAccounts({ ledger, pageSize: 100 });
  expect(accounts.filter(({ balance }) => Number(balance.debitsPending) !== 0)).toEqual([]);
  const inTransit = accounts.filter(({ account }) => account.name.startsWith('in-transit:'));
  expect(inTransit.reduce((sum, { balance }) => sum + BigInt(balance.posted.replace('.', '')), 0n)).toBe(0n);
  const own = accounts.filter((one) => !inTransit.includes(one));
  return Object.fromEntries(own.map(({ account, balance }) => [account.name, balance.posted]));
}
