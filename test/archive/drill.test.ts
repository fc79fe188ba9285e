/**
 * The restore of docs/recovery.md against a real S3 server: lose every node, and come back to just before a bad import.
 */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { LedgerClient, type TransferInput, verifyProof } from '../../src/client';
import { PostgresDatabase } from '../../src/projection/postgres/postgres-database';
import { schemaOf } from '../../src/projection/schema/union-schema';
import { runOffline } from '../offline/run-offline';
import { ClusterInProcess, STEADY } from '../support/cluster-process';
import { describeUnless } from '../support/optional-tests';
import { start as startPostgres, type TestPostgres } from '../support/postgres';
import { dumpRows } from '../support/projected-rows';
import { S3_ENVIRONMENT, S3_MISSING, S3Server } from '../support/s3-server';
import { testSize } from '../support/test-size';
import { fillLog, firstIndexes, restoreInto, SHORT_RETENTION, TIMEOUT_MS, withNode } from './restored-node';
import { eventually } from '../support/until';

const ACCOUNTS = Array.from({ length: 6 }, (_, i) => `account-${i}`);
/** Several partitions are the harder layout, because a restore must cut all of them at one point. */
const LAYOUTS = [testSize(2, 4), 1].slice(0, testSize(1, 2));
const LOAD_REST_MS = testSize(5_000, 1_000);
const ARCHIVE_INTERVAL = `${testSize(3, 1)}s`;
const FAULT_ROUNDS = testSize(1, 10);
const DRILL_TIMEOUT_MS = 5 * TIMEOUT_MS * FAULT_ROUNDS;

let s3: S3Server;
let postgres: TestPostgres;
let folder: string;

/** Like `eventually`, for a check that keeps all nodes busy. */
function slowly(what: string, check: () => Promise<boolean>, restMs = 1_000): Promise<unknown> {
  return eventually(what, () => setTimeout(restMs).then(check), TIMEOUT_MS);
}

/** Every ordered pair of accounts occurs, so with several partitions most payments cross them. */
function payment(n: number): TransferInput {
  const [from, step] = [n % 6, 1 + (Math.floor(n / 6) % 5)];
  const accounts = { debitAccount: ACCOUNTS[from]!, creditAccount: ACCOUNTS[(from + step) % 6]! };
  return { id: `payment ${n}`, ...accounts, amount: `${1 + (n % 7)}.25`, ...(n % 11 === 10 && { kind: 'pending' }) };
}

/** Pays in rounds until it is stopped. */
function startLoad(
  client: LedgerClient<'return'>,
  sent: TransferInput[],
): { readonly sent: TransferInput[]; stop(): Promise<void> } {
  let isStopped = false;
  const running = (async () => {
    while (!isStopped) {
      const round = Array.from({ length: 30 }, (_, i) => payment(sent.length + i));
      // After a change of leader, a transfer between partitions may still be in flight when it is repeated.
      const isDone = async () => (await client.transfers(round)).every(({ result }) => result === 'ok');
      await eventually('a round of payments', isDone);
      sent.push(...round);
      await setTimeout(LOAD_REST_MS);
    }
  })();
  return { sent, stop: () => ((isStopped = true), running) };
}

/** Changes holds and labels in every way that updates an existing row, which a restore then has to undo. */
async function changeEarlierRows(client: LedgerClient<'return'>, round: number): Promise<void> {
  const results: string[] = [];
  for (const id of ['payment 10', 'payment 21', 'payment 32']) {
    results.push((await client.adjust(id, { amount: `${20 * round}` })).result);
    results.push((await client.adjust(id, { timeoutMs: round * 3_600_000 })).result);
    results.push((await client.adjust(id, { amount: `${10 * round}` })).result);
    results.push((await client.post(id, { amount: '1', keepRest: round === 1 || id === 'payment 10' })).result);
    await client.labelTransfer(id, { round: String(round) });
  }
  const [changed] = await client.updateAccounts([{ account: ACCOUNTS[0]!, labels: { [`round${round}`]: 'yes' } }]);
  expect(new Set([...results, changed?.result])).toEqual(new Set(['ok']));
}

async function books(client: LedgerClient<'return'>): Promise<unknown[]> {
  const found: unknown[] = [];
  for (const account of ACCOUNTS) {
    const { posted, available } = await client.balance(account);
    const transfers: unknown[] = [];
    for (let pageToken: string | undefined = ''; pageToken !== undefined;) {
      const page = await eventually('the rows', () => client.listTransfers({ account, pageSize: 500, pageToken }));
      transfers.push(...page.transfers);
      pageToken = page.nextPageToken || undefined;
    }
    expect(transfers.length).toBeGreaterThan(0);
    found.push({ account, posted, available, transfers });
  }
  return found;
}

/** Verifies a proof of the first payment, and returns what it shows without the node that signed it. */
async function provenPayment(client: LedgerClient<'return'>): Promise<unknown> {
  const nodes = (await client.status()).flatMap(({ status }) => status ?? []);
  const keys = new Map(nodes.map(({ nodeId, publicKey }) => [nodeId, Buffer.from(publicKey, 'base64')]));
  const proven = verifyProof(await client.proof('payment 0'), { clusterId: client.clusterId, keys });
  const { id, offset, timestamp, result, amount, entry } = proven;
  return { id, offset, timestamp, result, amount, entry };
}

async function inDatabase<T>(url: string, work: (database: PostgresDatabase) => Promise<T>): Promise<T> {
  const database = await PostgresDatabase.connect(url);
  return work(database).finally(() => database.close());
}

async function newDatabase(name: string): Promise<string> {
  await inDatabase(postgres.url, (database) => database.script(`CREATE DATABASE ${name}`));
  return Object.assign(new URL(postgres.url), { pathname: `/${name}` }).href;
}

async function killLeader({ cluster, client }: Running): Promise<void> {
  await fillLog(client, 2);
  // Only the first node has a process that can be killed.
  await eventually('the first node to lead', async () => {
    if ((await cluster.leader()) === 0) return true;
    await client.transferLeadership(cluster.node(0).name);
    return false;
  });
  await cluster.kill9(0);
  await cluster.restart(0);
}

/** Grows the log beyond its retention limit while the S3 server is down. Returns an index that is not archived. */
async function outgrowRetention({ client }: Running): Promise<number> {
  const { commitIndex } = (await client.status()).find(({ status }) => status)!.status!.groups[0]!;
  await fillLog(client, 4);
  const isFailing = async () =>
    (await client.status()).some(({ status }) => status?.archive.startsWith('failing: s3://'));
  await slowly('the failure in the status', isFailing);
  expect(Math.max(...(await firstIndexes(client)))).toBeLessThanOrEqual(commitIndex + 2);
  return commitIndex + 2;
}

async function untilDropped({ client }: Running, index: number): Promise<void> {
  const isDropped = async () => {
    if (Math.min(...(await firstIndexes(client))) > index) return true;
    await fillLog(client, 0.25);
    return false;
  };
  await slowly('retention on every node', isDropped, 3_000);
}

async function injectFaults(running: Running): Promise<void> {
  await killLeader(running);
  await s3.kill9();
  const unarchived = await outgrowRetention(running);
  await s3.restart();
  await untilDropped(running, unarchived);
}

function describeDrill(partitions: number): void {
  describeUnless(S3_MISSING, `a cluster with ${partitions} partitions that archives to S3`, () => {
    let drill: Drill;
    let past: Past;

    beforeAll(async () => {
      Object.assign(process.env, S3_ENVIRONMENT);
      folder = mkdtempSync(join(tmpdir(), 'ledger-drill-'));
      writeFileSync(join(folder, 'key'), randomBytes(32).toString('base64'), { mode: 0o600 });
      [s3, postgres] = await Promise.all([S3Server.start(), startPostgres()]);
      drill = new Drill(partitions, await newDatabase('original'));
    }, 2 * TIMEOUT_MS);
    afterAll(async () => {
      await Promise.all([s3?.close(), postgres?.stop()]);
      rmSync(folder, { recursive: true, force: true });
    }, TIMEOUT_MS);

    test(
      'keeps working while its leader and the S3 server are killed, and archives a bad import',
      async () => {
        try {
          const running = await drill.start();
          for (let round = 0; round < FAULT_ROUNDS; round++) await injectFaults(running);
          past = await drill.makeBadImport(running);
        } finally {
          await drill.loseEverything();
        }
      },
      DRILL_TIMEOUT_MS,
    );

    test('comes back to the moment before a bad import', () => drill.restoreBeforeImport(past), DRILL_TIMEOUT_MS);
    test('comes back to a moment amid payments', () => drill.restoreAmidPayments(past), DRILL_TIMEOUT_MS);
  });
}

interface Running {
  readonly cluster: ClusterInProcess;
  readonly client: LedgerClient<'return'>;
  /** Talks to the node that has the rows. */
  readonly reader: LedgerClient<'return'>;
  readonly load: ReturnType<typeof startLoad>;
}

interface Past {
  readonly clusterId: string;
  readonly sent: readonly TransferInput[];
  readonly books: unknown[];
  readonly proof: unknown;
  /** Log times, in microseconds. */
  readonly importedAt: number;
  readonly amidPayments: number;
}

class Drill {
  private readonly key: readonly string[];
  private readonly url: string;
  private readonly flags: readonly string[];
  private readonly cleanups: (() => Promise<unknown>)[] = [];

  constructor(
    readonly partitions: number,
    private readonly database: string,
  ) {
    this.key = partitions > 1 ? ['--archive-key-file', join(folder, 'key')] : [];
    this.url = s3.url(`drill/${partitions}`);
    this.flags = ['--archive-url', this.url, '--archive-interval', ARCHIVE_INTERVAL, ...this.key, ...SHORT_RETENTION];
  }

  async start(): Promise<Running> {
    const flags = [...this.flags, ...STEADY, '--heartbeat-interval', '500ms', '--partitions', String(this.partitions)];
    const cluster = await ClusterInProcess.start({
      nodes: 3,
      processes: [0],
      databases: [this.database, 'off', 'off'],
      flags,
    });
    this.cleanups.push(() => cluster.close());
    const client = await LedgerClient.connect({
      addresses: cluster.addresses,
      timeoutMs: TIMEOUT_MS,
      refusals: 'return',
    });
    const reader = await LedgerClient.connect({
      addresses: cluster.addresses.slice(0, 1),
      timeoutMs: TIMEOUT_MS,
      refusals: 'return',
    });
    this.cleanups.push(() => Promise.all([client.close(), reader.close()]));
    await client.openAccounts(ACCOUNTS.map((name) => ({ name, ledger: 'USD', minBalance: null })));
    const early = Array.from({ length: 36 }, (_, n) => payment(n));
    await client.transfers(early);
    await changeEarlierRows(client, 1);
    const load = startLoad(client, early);
    // A failure of the load is reported by `makeBadImport`.
    this.cleanups.push(() => Promise.allSettled([load.stop()]));
    return { cluster, client, reader, load };
  }

  async makeBadImport({ cluster, client, reader, load }: Running): Promise<Past> {
    await load.stop();
    await changeEarlierRows(client, 2);
    const before = { books: await books(reader), proof: await provenPayment(client) };
    const bad = await client.transfers(load.sent.slice(0, 30).map((one) => ({ ...one, id: `bad ${one.id}` })));
    expect(bad.map(({ result }) => result)).toEqual(Array(30).fill('ok'));
    await books(reader);
    const times = await this.batchTimes();
    // Each run of `verify` costs seconds, so the metrics are asked first.
    for (const node of cluster.nodes) {
      await slowly('the uploads', async () => /^ledger_archive_lag_seconds 0$/m.test(await node.metrics()));
    }
    await eventually(
      'the import in the archive',
      async () => {
        const { stdout } = await runOffline(['verify', '--from', this.url, '--json', ...this.key]);
        return Date.parse((JSON.parse(stdout) as { until: string }).until) * 1_000 > times.importedAt;
      },
      TIMEOUT_MS,
    );
    return { clusterId: client.clusterId, sent: load.sent, ...before, ...times };
  }

  /** Stops the nodes and deletes their disks. */
  async loseEverything(): Promise<void> {
    for (const cleanup of this.cleanups.splice(0).reverse()) await cleanup();
  }

  /** With several partitions, transfers are in flight at both times, so both restores have to move back. */
  private async batchTimes(): Promise<Pick<Past, 'importedAt' | 'amidPayments'>> {
    const micros = (time: string): string => `round(extract(epoch FROM ${time}) * 1000000)::bigint`;
    const sql = `SELECT (SELECT ${micros('min(time)')} FROM ledger.transfers WHERE id LIKE 'bad %') AS imported,
                        (SELECT ${micros('max(time)')} FROM ledger.transfers WHERE id IN ('payment 40', 'payment 41')) AS amid`;
    const [row] = (await inDatabase(this.database, (database) => database.query(sql))).rows;
    return { importedAt: Number(row?.['imported']), amidPayments: Number(row?.['amid']) };
  }

  async restoreBeforeImport(past: Past): Promise<void> {
    const name = `before-import-${this.partitions}`;
    const { groups } = await restoreInto(folder, name, [
      '--from',
      this.url,
      '--until',
      String(past.importedAt),
      ...this.key,
    ]);
    expect(groups).toHaveLength(this.partitions);
    expect(groups[0]?.snapshotIndex).toBeGreaterThan(0);
    await withNode(folder, name, [...this.flags, '--database-url', this.database], async (client) => {
      expect(await books(client)).toEqual(past.books);
      const repeats = await client.transfers(past.sent.slice(-1_000));
      expect(repeats.filter(({ result, replayed }) => result !== 'ok' || !replayed)).toEqual([]);
      expect(await provenPayment(client)).toEqual(past.proof);
      const { rows } = await client.sql(`SELECT count(*) FROM ledger.transfers WHERE id LIKE 'bad %'`);
      expect(rows).toEqual([['0']]);
    });
  }

  /** Restores further back, and compares the rows that were taken back with rows that are rebuilt from the archive. */
  async restoreAmidPayments({ clusterId, amidPayments }: Past): Promise<void> {
    const name = `amid-payments-${this.partitions}`;
    await restoreInto(folder, name, [
      '--from',
      this.url,
      '--until',
      String(amidPayments),
      '--cluster',
      clusterId,
      ...this.key,
    ]);
    await withNode(folder, name, [...this.flags, '--database-url', this.database], async (client) => {
      await eventually('the end of the transfers in flight', async () => (await client.sagas()).length === 0);
      const balances = await Promise.all(ACCOUNTS.map((account) => client.balance(account)));
      expect(balances.reduce((sum, { posted }) => sum + BigInt(posted.replace('.', '')), 0n)).toBe(0n);
      await eventually('the rows', async () => {
        const { projection, projectionLagRecords } = (await client.status())[0]!.status!;
        return projection === 'running' && projectionLagRecords === 0;
      });
    });
    const rebuilt = await newDatabase(`rebuilt_${this.partitions}`);
    const dump = (url: string) =>
      inDatabase(url, async (database) => {
        const dumps: unknown[] = [];
        for (let i = 0; i < this.partitions; i++) dumps.push(await dumpRows(database, schemaOf(i, this.partitions)));
        return dumps;
      });
    await withNode(
      folder,
      name,
      [...this.flags, '--database-url', rebuilt],
      async (client) => void (await books(client)),
    );
    expect(await dump(this.database)).toEqual(await dump(rebuilt));
  }
}

for (const partitions of LAYOUTS) describeDrill(partitions);
