/** Measures `ledger import`: single rows against transactions, and how time and memory grow with a journal's length. */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Command, Option } from 'commander';
import { ClusterProcess } from '../src/bench/cluster-process';
import { LedgerClient } from '../src/client';
import { buildRelease } from '../test/support/released-build';
import { parseInteger } from './arguments';
import { measureImportedHistory } from './imported-history';
import { LEDGER, measureCommand } from './measured-command';

const TRANSFER_HEADER = 'id,transaction,from,to,amount,effective_time';
const ENTRY_HEADER = 'transaction,account,amount,date';

interface ImportFlags {
  readonly rows: string;
  readonly nodes: string;
  readonly partitions: string;
  readonly against?: string;
  readonly history?: boolean;
  readonly postgres?: string;
}

export function addImportOptions(command: Command): Command {
  return command
    .description('ledger import with single rows, transactions of three rows, and journal entries')
    .option('--rows <n>', 'rows of each file; the long journal has ten times as many', '100000')
    .option('--nodes <n>', 'size of the cluster', '1')
    .option('--partitions <n>', 'partitions of the ledger', '1')
    .option('--against <checkout|commit>', 'compare the long journal with the command of a built checkout or a commit')
    .addOption(
      new Option(
        '--history',
        'instead, compare the history with the import, and verify --projection with a rebuild',
      ).conflicts(['nodes', 'against']),
    )
    .addOption(
      new Option('--postgres <url>', 'like --history, but in this database, whose ledger schemas are deleted')
        .implies({ history: true })
        .conflicts(['nodes', 'against']),
    );
}

function transfersOf(order: number, transaction: string): string[] {
  const payees = [`sellers:${order % 100}`, 'fees', 'tax'];
  return payees.map((to, i) => `row-${order}-${i},${transaction},customers:${order % 1000},${to},1.25,2025-06-01`);
}

function entriesOf(order: number): string[] {
  const entries = [`customers:${order % 1000},-12.50`, `sellers:${order % 100},11.25`, 'fees,1.25'];
  return entries.map((entry) => `order-${order},${entry},2025-06-01`);
}

export async function measureImport(flags: ImportFlags, signal: AbortSignal): Promise<string> {
  if (flags.history) {
    const rows = parseInteger('--rows', flags.rows, 100, 5_000_000);
    const partitions = parseInteger('--partitions', flags.partitions, 1, 16);
    return measureImportedHistory({ rows, partitions, url: flags.postgres, signal });
  }
  const orders = Math.ceil(parseInteger('--rows', flags.rows, 3, 500_000) / 3);
  if (flags.against !== undefined) return compareJournals(10 * orders, flags.against, flags, signal);
  const files: [string, string, number, (order: number) => string[]][] = [
    ['single rows', TRANSFER_HEADER, orders, (order) => transfersOf(order, '')],
    ['transactions of three', TRANSFER_HEADER, orders, (order) => transfersOf(order, `order-${order}`)],
    ['journal entries', ENTRY_HEADER, orders, entriesOf],
    ['journal entries', ENTRY_HEADER, 10 * orders, entriesOf],
  ];
  const lines = ['| file | rows | seconds | peak memory of the command, MiB |', '| --- | --- | --- | --- |'];
  const folder = mkdtempSync(join(tmpdir(), 'ledger-bench-import-'));
  try {
    for (const [name, header, count, rowsOf] of files) {
      const path = join(folder, 'rows.csv');
      writeFileSync(path, [header, ...Array.from({ length: count }, (_, i) => rowsOf(i).join('\n'))].join('\n'));
      const { seconds, peak } = await importIntoNewCluster(LEDGER, path, flags, signal);
      lines.push(`| ${name} | ${3 * count} | ${seconds.toFixed(1)} | ${peak} |`);
    }
  } finally {
    rmSync(folder, { recursive: true });
  }
  return lines.join('\n');
}

/**
 * Both commands import into nodes of this checkout. In the second case, the ledger already has other transactions with
 * the same accounts and days, all of which the search for an overlap must read.
 */
async function compareJournals(
  orders: number,
  other: string,
  flags: ImportFlags,
  signal: AbortSignal,
): Promise<string> {
  const lines = [
    '| ledger | entries | seconds | seconds of the other | ratio | peak memory, MiB | that of the other |',
    '| --- | --- | --- | --- | --- | --- | --- |',
  ];
  const folder = mkdtempSync(join(tmpdir(), 'ledger-bench-import-'));
  const [path, earlier] = [join(folder, 'rows.csv'), join(folder, 'earlier.csv')];
  try {
    const checkout = existsSync(other) ? other : join(folder, 'release');
    if (checkout !== other) buildRelease(other, checkout);
    const journal = (count: number): string =>
      [ENTRY_HEADER, ...Array.from({ length: count }, (_, i) => entriesOf(i).join('\n'))].join('\n');
    writeFileSync(path, journal(orders));
    const tenth = journal(Math.ceil(orders / 10));
    writeFileSync(
      earlier,
      tenth.replaceAll('order-', 'old:').replaceAll('12.50', '13.50').replaceAll('11.25', '12.25'),
    );
    for (const [name, before] of [['empty'], ['has a tenth as many', earlier]]) {
      const theirs = await importIntoNewCluster(
        join(checkout, 'dist', 'cli', 'ledger.js'),
        path,
        flags,
        signal,
        before,
      );
      const ours = await importIntoNewCluster(LEDGER, path, flags, signal, before);
      const times = [ours.seconds.toFixed(1), theirs.seconds.toFixed(1), (ours.seconds / theirs.seconds).toFixed(2)];
      lines.push(`| ${[name, 3 * orders, ...times, ours.peak, theirs.peak].join(' | ')} |`);
    }
  } finally {
    rmSync(folder, { recursive: true });
  }
  return lines.join('\n');
}

/** @param earlier a file that is imported first, into a cluster that then keeps a history */
async function importIntoNewCluster(
  program: string,
  path: string,
  { nodes, partitions }: ImportFlags,
  signal: AbortSignal,
  earlier?: string,
): Promise<{ seconds: number; peak: number }> {
  const flags = ['--partitions', partitions];
  const database = earlier === undefined ? 'off' : 'embedded';
  const cluster = await ClusterProcess.start({ nodes: parseInteger('--nodes', nodes, 1, 9), flags, database });
  const options = ['--ledger', 'SHOP', '--addr', cluster.addresses.join(), '--timeout', '2m'];
  if (readFileSync(path, 'utf8').startsWith(ENTRY_HEADER)) options.push('--credits', 'plus');
  try {
    const client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 600_000, refusals: 'return' });
    try {
      await client.createLedgers([{ code: 'SHOP', scale: 2, autoOpen: true, defaultMinBalance: null }]);
      if (earlier !== undefined) {
        await measureCommand([LEDGER, 'import', earlier, ...options], signal);
        // A read of the history waits until the projection has caught up.
        await client.listTransfers({ pageSize: 1 });
      }
    } finally {
      await client.close();
    }
    // The long journal lacks the earlier entries, which this version would otherwise ask about.
    if (earlier !== undefined && program === LEDGER) options.push('--trial-balance', 'none');
    return await measureCommand([program, 'import', path, ...options], signal);
  } finally {
    await cluster.close();
  }
}
