/** Measures how fast rows are written to, rebuilt in and read from a database. */
import { loadavg, tmpdir } from 'node:os';
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type Database, type ProjectionTarget } from '../../src/projection/database';
import { EmbeddedDatabase } from '../../src/projection/embedded/embedded-database';
import { PostgresDatabase } from '../../src/projection/postgres/postgres-database';
import { rebuild } from '../../src/projection/rebuild';
import { queryBalance } from '../../src/projection/history/balance-query';
import { type HistoryDatabase } from '../../src/projection/history/history-database';
import { EmbeddedHistory } from '../../src/projection/history/embedded-history';
import { ServerHistory } from '../../src/projection/history/server-history';
import { Backoff } from '../../src/platform/backoff';
import { systemRandom } from '../../src/platform/environment';
import { Projector } from '../../src/projection/projector';
import { type ProjectionStatus } from '../../src/projection/source';
import { accountName, GeneratedLog, GeneratedSource, type IdOrder } from './generated-log';

interface ProjectionBench {
  readonly transfers: number;
  readonly accounts: number;
  readonly ids: IdOrder;
  /** Number of point-in-time reads of each kind. */
  readonly reads: number;
  /** URL of a Postgres server, whose schema "ledger" will be deleted. Undefined selects the embedded Postgres. */
  readonly url: string | undefined;
  readonly signal: AbortSignal;
  readonly onStep: (name: string) => void;
}

export interface ProjectionFigures {
  readonly database: string;
  readonly transfers: number;
  /** Rate for the first 90% of the log, which already exists when the projection starts. */
  readonly caughtUpPerSecond: number;
  /** Rate for the last 10% of the log, which is appended while the projection runs. */
  readonly asTheyComePerSecond: number;
  readonly rebuiltPerSecond: number;
  /** Latencies in milliseconds, using the node's own queries. */
  readonly atOffset: Percentiles;
  readonly atTime: Percentiles;
  /** Latencies using the SQL function `ledger.posting_balance_at`. */
  readonly inSql: Percentiles;
  readonly load: number;
}

interface Percentiles {
  readonly p50: number;
  readonly p99: number;
}

const IDENTITY = { clusterId: 'b'.repeat(32), group: 0, projector: 'bench' };
/** The fraction of the log that exists when the projection starts. */
const INITIAL_FRACTION = 0.9;

export async function measureProjection(bench: ProjectionBench): Promise<ProjectionFigures> {
  const folder = mkdtempSync(join(tmpdir(), 'ledger-bench-'));
  const { url, onStep, transfers, accounts, ids } = bench;
  const target: ProjectionTarget = url
    ? { kind: 'postgres', url }
    : { kind: 'embedded', dir: join(folder, 'projection') };
  const name = url ? 'server' : 'embedded';
  try {
    onStep(`${name}: generating ${transfers} transfers`);
    const log = new GeneratedLog(transfers, accounts, ids);
    const before = Math.max(1, Math.floor(log.batches.length * INITIAL_FRACTION));
    const database = await open(target);
    await database.script('DROP SCHEMA IF EXISTS ledger CASCADE').finally(() => database.close());
    onStep(`${name}: catching up`);
    const caughtUpPerSecond = await project(bench, target, log, { from: 0, to: before, isBehind: true });
    onStep(`${name}: as they come`);
    const part = { from: before, to: log.batches.length, isBehind: false };
    const asTheyComePerSecond = await project(bench, target, log, part);
    onStep(`${name}: past balances`);
    const reads = await read(bench, target, log);
    onStep(`${name}: rebuild`);
    const rebuiltPerSecond = await rebuildAll(bench, target, log);
    const load = loadavg()[0] ?? 0;
    return { database: name, transfers, caughtUpPerSecond, asTheyComePerSecond, rebuiltPerSecond, ...reads, load };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function open(target: ProjectionTarget): Promise<Database> {
  return target.kind === 'postgres' ? PostgresDatabase.connect(target.url) : EmbeddedDatabase.open(target.dir);
}

/** Runs the projector as a node does, but in this process. */
async function project(
  { signal }: ProjectionBench,
  target: ProjectionTarget,
  log: GeneratedLog,
  { from, to, isBehind }: { readonly from: number; readonly to: number; readonly isBehind: boolean },
): Promise<number> {
  const source = new GeneratedSource(log, to, isBehind);
  const done = new AbortController();
  const stop = (): void => done.abort();
  signal.addEventListener('abort', stop);
  let status: ProjectionStatus | undefined;
  let finishedAt = 0;
  const projector = new Projector({
    identity: IDENTITY,
    openDatabase: () => open(target),
    openExtraConnection: target.kind === 'postgres' ? () => open(target) : undefined,
    source,
    onStatus: (now) => {
      status = now;
      if (now.state === 'paused' || now.checkpointIndex === to) stop();
      if (now.checkpointIndex === to) finishedAt ||= performance.now();
    },
    monotonic: () => performance.now(),
    backoff: new Backoff(systemRandom, 1, 1),
  });
  await projector.run(done.signal);
  signal.removeEventListener('abort', stop);
  signal.throwIfAborted();
  if (status?.checkpointIndex !== to) throw new Error(`The projection is ${status?.state}: ${status?.why}.`);
  const first = from === 0 ? 0 : log.offsetAfter(from);
  return perSecond(log.offsetAfter(to) - first, finishedAt - (source.firstFetchAt ?? finishedAt));
}

async function read(
  { accounts, reads, signal, url }: ProjectionBench,
  target: ProjectionTarget,
  log: GeneratedLog,
): Promise<Pick<ProjectionFigures, 'atOffset' | 'atTime' | 'inSql'>> {
  const database = await open(target);
  const embedded = new EmbeddedHistory();
  embedded.use(database);
  const history: HistoryDatabase = url ? new ServerHistory(url) : embedded;
  const randomBelow = (limit: number): number => Math.floor(Math.random() * limit);
  const first = log.lastTime - 40_000 * (log.batches.length - 2);
  const randomTime = (): number => first + randomBelow(log.lastTime - first);
  const account = (): number => 1 + randomBelow(accounts);
  const timed = async (query: () => Promise<unknown>): Promise<Percentiles> => {
    const times: number[] = [];
    for (let i = 0; i < reads && !signal.aborted; i++) {
      const startedAt = performance.now();
      const answer = await query();
      times.push(performance.now() - startedAt);
      if (answer === undefined) throw new Error('A past balance was not found.');
    }
    times.sort((a, b) => a - b);
    const at = (part: number): number => times[Math.floor((times.length - 1) * part)] ?? 0;
    return { p50: at(0.5), p99: at(0.99) };
  };
  const balanceAt = async (at: { offset: number } | { time: number; by: 'posting' }): Promise<unknown> =>
    (await queryBalance(history, IDENTITY.group, account(), at))?.balance;
  try {
    const atOffset = await timed(() =>
      balanceAt({ offset: accounts + 1 + randomBelow(log.nextOffset - accounts - 1) }),
    );
    const atTime = await timed(() => balanceAt({ time: randomTime(), by: 'posting' }));
    const inSql = await timed(async () => {
      const sql = `SELECT * FROM ledger.posting_balance_at($1, timestamptz 'epoch' + $2::text::bigint * interval '1 microsecond')`;
      return (await database.query(sql, [accountName(account()), String(randomTime())])).rows[0];
    });
    return { atOffset, atTime, inSql };
  } finally {
    if (url) await history.close();
    await database.close();
  }
}

async function rebuildAll(bench: ProjectionBench, target: ProjectionTarget, log: GeneratedLog): Promise<number> {
  const source = new GeneratedSource(log, log.batches.length, true);
  const onProgress = (): void => bench.signal.throwIfAborted();
  await rebuild({ identity: IDENTITY, target, source, onProgress });
  return perSecond(log.nextOffset, performance.now() - (source.firstFetchAt ?? 0));
}

function perSecond(count: number, ms: number): number {
  return Math.round((count * 1000) / ms);
}

export function projectionText(
  figures: readonly ProjectionFigures[],
  { accounts, ids }: Pick<ProjectionBench, 'accounts' | 'ids'>,
): string {
  const head = `Transfers between ${accounts} accounts, ids: ${ids}`;
  const ms = ({ p50, p99 }: Percentiles): string => `p50 ${p50.toFixed(2)} ms, p99 ${p99.toFixed(2)} ms`;
  const lines = figures.flatMap((entry) => [
    `${entry.database}, ${entry.transfers} transfers (load average ${entry.load.toFixed(1)})`,
    `  rows, catching up       ${entry.caughtUpPerSecond}/s`,
    `  rows as they come       ${entry.asTheyComePerSecond}/s`,
    `  rebuild                 ${entry.rebuiltPerSecond} records/s`,
    `  balance at an offset    ${ms(entry.atOffset)}`,
    `  balance at a time       ${ms(entry.atTime)}`,
    `  the same in SQL         ${ms(entry.inSql)}`,
  ]);
  return [head, ...lines].join('\n');
}
