/** Measures how many bytes an order takes in a node's log and rows, in Postgres and in the archive. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { Client } from 'pg';
import { valueOf } from '../../src/bench/metrics-text';
import { beginsCompressed } from '../../src/row-store/compressed-format';
import { parseRunFileName, runBytes } from '../../src/row-store/run-format';
import { startPostgres } from '../peers/postgres';
import { onStep } from '../progress';
import { measureBlockReads } from './block-reads';
import { figure, markdownTable } from './markdown-table';
import { Shop, TIMEOUT_MS } from './shop';

const ORDERS_PER_STEP = 5_000;

export interface StorageOptions {
  readonly buyers: number;
  readonly inFlight: number;
  /** The path of the program `postgres`. */
  readonly postgres: string;
  readonly signal: AbortSignal;
}

/** Places orders until the node has written its first run of rows, and resolves to the tables. */
export async function measureStorage({ buyers, inFlight, postgres, signal }: StorageOptions): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'ledger-storage-'));
  const archive = join(folder, 'archive');
  mkdirSync(archive);
  const server = await startPostgres({ folder, command: postgres, signal }, []);
  let shop: Shop | undefined;
  try {
    const flags = ['--archive-url', archive, '--archive-interval', '1s'];
    shop = await Shop.start({ nodes: 1, partitions: 1, buyers, database: server.url, isSecure: false, flags });
    const before = await totalsOf(shop, archive);
    const ids = join(shop.cluster.node(0).dataDir, 'groups', '0', 'ids');
    while (!filesIn(ids, /\.index$/).length) await placeOrders(shop, inFlight, signal);
    const after = await totalsOf(shop, archive);
    const { orders } = shop;
    const perOrder = (key: keyof typeof after): number => (after[key] - before[key]) / orders;
    const runs = filesIn(ids, /\.rows$/);
    const isCompressed = async (): Promise<boolean> => runs.every((path) => beginsCompressed(readFileSync(path)));
    await shop.cluster.node(0).until('the runs to be compressed', TIMEOUT_MS, isCompressed);
    const names = runs.map((path) => parseRunFileName(basename(path))!);
    const perStoredOrder = (total: number): number => (total / sum(names.map(({ count }) => count))) * perOrder('rows');
    const bytes = [
      ['log and outcomes', perOrder('log')],
      ['compressed rows and their checksums', perStoredOrder(bytesOf([...runs, ...filesIn(`${ids}.checksums`, /./)]))],
      ['index of the rows', perStoredOrder(bytesOf(filesIn(ids, /\.index$/)))],
      ['plain rows, as in backups and the archive', perStoredOrder(sum(names.map(runBytes)))],
      ['Postgres', perOrder('postgres')],
      ['log and outcomes in the archive', perOrder('archive')],
    ] as const;
    const rows = bytes.map(([name, value]) => [name, figure(value)]);
    const reads = await measureBlockReads(runs[0]!, names[0]!, folder);
    return `${markdownTable([`${figure(orders)} orders`, 'bytes per order'], rows)}\n\n${reads}`;
  } finally {
    await shop?.close();
    await server.close();
    await rm(folder, { recursive: true, force: true, maxRetries: 3 });
  }
}

async function placeOrders(shop: Shop, inFlight: number, signal: AbortSignal): Promise<void> {
  onStep(`${figure(shop.orders)} orders`);
  const end = shop.orders + ORDERS_PER_STEP;
  const place = async (): Promise<void> => {
    while (shop.orders < end && !signal.aborted) await shop.order();
  };
  await Promise.all(Array.from({ length: inFlight }, place));
  signal.throwIfAborted();
}

async function totalsOf(shop: Shop, archive: string): Promise<Record<'rows' | 'log' | 'postgres' | 'archive', number>> {
  const node = shop.cluster.node(0);
  await shop.untilProjected();
  const idleSince = performance.now();
  const isArchived = async (): Promise<boolean> => {
    const idleMs = performance.now() - idleSince;
    return idleMs > 2_000 && 1_000 * valueOf(await node.metrics(), 'ledger_archive_lag_seconds') < idleMs;
  };
  await node.until('the archive to catch up', TIMEOUT_MS, isArchived);
  // Segments are preallocated with zeros.
  const usedBytes = (path: string): number => readFileSync(path).findLastIndex((byte) => byte !== 0) + 1;
  return {
    rows: valueOf(await node.metrics(), 'ledger_rows'),
    log: sum(filesIn(join(node.dataDir, 'groups', '0', 'log'), /\.log(\.outcomes)?$/).map(usedBytes)),
    postgres: await databaseBytes(shop.options.database),
    archive: bytesOf(filesIn(archive, /\/0\/log\//)),
  };
}

async function databaseBytes(url: string): Promise<number> {
  const client = new Client(url);
  await client.connect();
  try {
    const { rows } = await client.query<{ bytes: string }>('SELECT pg_database_size(current_database()) AS bytes');
    return Number(rows[0]?.bytes);
  } finally {
    await client.end();
  }
}

function filesIn(folder: string, pattern: RegExp): string[] {
  if (!statSync(folder, { throwIfNoEntry: false })) return [];
  const entries = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  return entries.map((entry) => join(entry.parentPath, entry.name)).filter((path) => pattern.test(path));
}

function bytesOf(paths: readonly string[]): number {
  return sum(paths.map((path) => statSync(path).size));
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}
