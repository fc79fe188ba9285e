/** Measures `ledger sweep` on a node with the embedded Postgres, and compares it with another version. */
import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type Command } from 'commander';
import { ClusterProcess } from '../src/bench/cluster-process';
import { LedgerClient } from '../src/client';
import { buildRelease } from '../test/support/released-build';
import { parseInteger } from './arguments';
import { cpuSecondsOfChildren } from './process-usage';

const ROOT = join(__dirname, '..');
const EXPIRY = Date.UTC(2025, 5, 1) * 1000;
const BATCH_SIZE = 500;
/** One in this many grants gets a refund after its expiry. */
const REFUND_INTERVAL = 5;

interface SweepFlags {
  readonly grants: string;
  readonly partitions: string;
  readonly against?: string;
}

interface SweepRun {
  readonly seconds: number;
  readonly cpuSeconds: number;
  /** The grant, amount, result and date of each send, sorted. */
  readonly sends: readonly string[];
}

export function addSweepOptions(command: Command): Command {
  return command
    .description('ledger sweep with a history, where a fifth of the grants have a late refund')
    .option('--grants <n>', 'expired grants', '10000')
    .option('--partitions <n>', 'partitions of the ledger', '1')
    .option('--against <checkout|commit>', 'compare with a built checkout, or with only the command of a commit');
}

export async function measureSweep(flags: SweepFlags, signal: AbortSignal): Promise<string> {
  const grants = parseInteger('--grants', flags.grants, 1, 200_000);
  const partitions = parseInteger('--partitions', flags.partitions, 1, 16);
  const rowOf = (name: string, { sends, seconds, cpuSeconds }: SweepRun): string =>
    `| ${name} | ${grants} | ${sends.length} | ${seconds.toFixed(1)} | ${cpuSeconds.toFixed(1)} |`;
  const ours = await sweepNewCluster({ node: ROOT, command: ROOT }, grants, partitions, signal);
  const lines = ['| version | grants | sends | seconds | processor seconds |', '| --- | --: | --: | --: | --: |'];
  lines.push(rowOf('this version', ours));
  if (flags.against === undefined) return lines.join('\n');
  const folder = mkdtempSync(join(tmpdir(), 'ledger-bench-sweep-'));
  try {
    const checkout = existsSync(flags.against) ? flags.against : folder;
    if (checkout === folder) buildRelease(flags.against, folder);
    // The embedded Postgres of a commit needs the PGlite of its own time.
    const node = checkout === folder ? ROOT : checkout;
    const theirs = await sweepNewCluster({ node, command: checkout }, grants, partitions, signal);
    if (theirs.sends.join() !== ours.sends.join()) throw new Error('The two sweeps differ in an amount or a date.');
    const ratios = [ours.seconds / theirs.seconds, ours.cpuSeconds / theirs.cpuSeconds];
    lines.push(rowOf(flags.against, theirs), `| ratio | | | ${ratios.map((ratio) => ratio.toFixed(2)).join(' | ')} |`);
    return lines.join('\n');
  } finally {
    rmSync(folder, { recursive: true });
  }
}

async function sweepNewCluster(
  checkouts: Record<'node' | 'command', string>,
  grants: number,
  partitions: number,
  signal: AbortSignal,
): Promise<SweepRun> {
  const cluster = await ClusterProcess.start({
    nodes: 1,
    database: 'embedded',
    flags: ['--partitions', `${partitions}`, '--placement-keys'],
    program: join(checkouts.node, 'dist', 'cli', 'ledger-node.js'),
  });
  try {
    await fill(cluster, grants);
    const { pid } = cluster.node(0);
    // The node and the command are children of this process, and the projection is a child of the node.
    const cpuSeconds = (): number => cpuSecondsOfChildren([process.pid, pid!]);
    const [cpuBefore, startedAt] = [cpuSeconds(), performance.now()];
    const words = `--addr ${cluster.addresses.join()} --timeout 2m --output json sweep --to expired`.split(' ');
    const program = join(checkouts.command, 'dist', 'cli', 'ledger.js');
    const options = { signal, maxBuffer: Infinity };
    const { stdout } = await promisify(execFile)(process.execPath, [program, ...words], options);
    const [seconds, cpuAfter] = [(performance.now() - startedAt) / 1000, cpuSeconds()];
    const sends = stdout.trimEnd().split('\n').slice(0, -1);
    const withoutId = (line: string): string => JSON.stringify({ ...(JSON.parse(line) as object), id: undefined });
    return { seconds, cpuSeconds: cpuAfter - cpuBefore, sends: sends.map(withoutId).sort() };
  } finally {
    await cluster.close();
  }
}

/** Gives each customer a grant that was funded and partly spent before its expiry. */
async function fill(cluster: ClusterProcess, grants: number): Promise<void> {
  const client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 600_000, refusals: 'return' });
  const ledger = 'CREDITS';
  try {
    await client.createLedgers([{ code: ledger, scale: 2 }]);
    await client.openAccounts(['issued', 'used', 'expired'].map((name) => ({ name, ledger, minBalance: null })));
    for (let start = 0; start < grants; start += BATCH_SIZE) {
      const owners = Array.from({ length: Math.min(BATCH_SIZE, grants - start) }, (_, i) => `{c${start + i}}`);
      await client.openAccounts(owners.map((name) => ({ name, ledger })));
      await client.openAccounts(owners.map((of) => ({ name: `${of}:may`, ledger, grant: { of, expiresAt: EXPIRY } })));
      const funding = { debitAccount: 'issued', amount: '100', effectiveTime: '2025-05-01' };
      await client.transfers(owners.map((owner) => ({ ...funding, creditAccount: `${owner}:may` })));
      const usage = { creditAccount: 'used', amount: '62.50', effectiveTime: '2025-05-09' };
      const charges = await client.transfers(owners.map((owner) => ({ ...usage, debitAccount: `${owner}:may` })));
      const refunded = charges.filter((_, i) => i % REFUND_INTERVAL === 0);
      const refund = { amount: '10', effectiveTime: '2025-06-13' };
      const refunds = await client.transfers(refunded.map(({ id }) => ({ ...refund, reverses: id })));
      const refused = refunds.find(({ result }) => result !== 'ok');
      if (refused) throw new Error(`A refund was refused with ${refused.result}.`);
    }
    // A read of the history waits until the projection has caught up.
    await client.listTransfers({ pageSize: 1 });
  } finally {
    await client.close();
  }
}
