/** Measures how soon the history follows an import, and compares `verify --projection` with a rebuild of that history. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { ClusterProcess } from '../src/bench/cluster-process';
import { PROGRAM_PATH } from '../src/bench/node-process';
import { LedgerClient, LedgerError } from '../src/client';
import { PostgresDatabase } from '../src/projection/postgres/postgres-database';
import { schemaOf } from '../src/projection/schema/union-schema';
import { LEDGER, measureCommand } from './measured-command';
import { onStep } from './progress';

interface HistoryBench {
  readonly rows: number;
  readonly partitions: number;
  /** URL of a Postgres server. Undefined selects the embedded Postgres. */
  readonly url: string | undefined;
  readonly signal: AbortSignal;
}

const FEW_ACCOUNTS = 100;
const YEAR_START_MS = Date.UTC(2025, 0, 1);
const SECONDS_PER_YEAR = 365 * 86_400;
/** A prime, so that the payers take turns in another order than the payees. */
const PAYER_STRIDE = 7_919;
const HISTORY_TIMEOUT_MS = 3_600_000;
const RETRY_MS = 50;

export async function measureImportedHistory(bench: HistoryBench): Promise<string> {
  const lines = [
    '| payers | dated | import, s | until history, s | ratio | rebuild, s | verify, s | ratio |',
    '| --: | --- | --: | --: | --: | --: | --: | --: |',
  ];
  for (const isDated of [true, false]) {
    for (const payers of [FEW_ACCOUNTS, Math.ceil(bench.rows / 2)]) {
      onStep(`${bench.rows} ${isDated ? 'dated' : 'undated'} transfers from ${payers} accounts`);
      const figures = await measureFile(bench, csvOf(bench.rows, payers, isDated));
      lines.push(`| ${[payers, isDated ? 'yes' : 'no', ...figures.map((figure) => figure.toFixed(2))].join(' | ')} |`);
    }
  }
  return lines.join('\n');
}

/** The dated transfers are spread over a year, so that nearly each one has its own moment and hour on both accounts. */
function csvOf(rows: number, payers: number, isDated: boolean): string {
  const lines = Array.from({ length: rows }, (_, i) => {
    const time = new Date(YEAR_START_MS + Math.floor((i / rows) * SECONDS_PER_YEAR) * 1_000);
    const parties = `customers:${(i * PAYER_STRIDE) % payers},sellers:${i % Math.ceil(payers / 10)}`;
    return `row-${i},${parties},${1 + (i % 500)}.25,${isDated ? time.toISOString() : ''}`;
  });
  return ['id,from,to,amount,effective_time', ...lines].join('\n');
}

async function measureFile({ partitions, signal, url }: HistoryBench, csv: string): Promise<number[]> {
  if (url) await dropSchemas(url, partitions);
  const flags = ['--partitions', String(partitions)];
  const cluster = await ClusterProcess.start({ nodes: 1, flags, database: url ?? 'embedded' });
  try {
    const path = join(cluster.folder, 'rows.csv');
    writeFileSync(path, csv);
    const { imported, followed } = await importAndFollow(cluster.addresses, path, signal);
    await cluster.stop(0);
    const options = ['--data-dir', cluster.node(0).dataDir, ...(url ? ['--database-url', url] : [])];
    // The check comes first, because a rebuild leaves fresh statistics, which an operator's database may lack.
    const verified = await measureCommand([PROGRAM_PATH, 'verify', '--projection', ...options], signal);
    const rebuilt = await measureCommand([PROGRAM_PATH, 'rebuild-projection', ...options], signal);
    const verifyRatio = verified.seconds / rebuilt.seconds;
    return [imported, followed, followed / imported, rebuilt.seconds, verified.seconds, verifyRatio];
  } finally {
    await cluster.close();
  }
}

/** Returns the seconds from the start of the import to its end, and to the first page of history after it. */
async function importAndFollow(
  addresses: string[],
  path: string,
  signal: AbortSignal,
): Promise<{ imported: number; followed: number }> {
  const client = await LedgerClient.connect({ addresses, timeoutMs: 600_000, refusals: 'return' });
  try {
    await client.createLedgers([{ code: 'SHOP', scale: 2, autoOpen: true, defaultMinBalance: null }]);
    await untilHistoryIsCurrent(client, signal);
    const startedAt = performance.now();
    const options = ['--ledger', 'SHOP', '--addr', addresses.join(), '--timeout', '2m'];
    const { seconds } = await measureCommand([LEDGER, 'import', path, ...options], signal);
    await untilHistoryIsCurrent(client, signal);
    return { imported: seconds, followed: (performance.now() - startedAt) / 1000 };
  } finally {
    await client.close();
  }
}

async function untilHistoryIsCurrent(client: LedgerClient<'return'>, signal: AbortSignal): Promise<void> {
  const deadline = performance.now() + HISTORY_TIMEOUT_MS;
  for (;;) {
    try {
      await client.listTransfers({ pageSize: 1 });
      return;
    } catch (error) {
      const isBehind = error instanceof LedgerError && error.reason === 'PROJECTION_BEHIND';
      if (!isBehind || performance.now() > deadline) throw error;
      await setTimeout(RETRY_MS, undefined, { signal });
    }
  }
}

async function dropSchemas(url: string, partitions: number): Promise<void> {
  const schemas = new Set(['ledger', ...Array.from({ length: partitions }, (_, i) => schemaOf(i, partitions))]);
  const database = await PostgresDatabase.connect(url);
  await database.script(`DROP SCHEMA IF EXISTS ${[...schemas].join(', ')} CASCADE`).finally(() => database.close());
}
