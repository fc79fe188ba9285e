/** Measures sends, and searches, reports and reconciliation on a large history. */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { ClusterProcess } from '../src/bench/cluster-process';
import { runClosedLoop } from '../src/bench/load/closed-loop';
import { valueOf } from '../src/bench/metrics-text';
import { LedgerClient, packTransfers } from '../src/client';
import { LedgerCluster } from './comparison/ledger-cluster';
import { median, medianRatio, type Rounds, runAlternating } from './load/alternating-runs';
import { expectOk, sendCall, transactionCall } from './load/client-calls';

const LEDGER_PROGRAM = resolve(__dirname, '..', 'dist', 'cli', 'ledger.js');
const TIMEOUT_MS = 3_600_000;
const LEDGER = 'EUR';
const BATCH = 8_000;
const IN_FLIGHT = 256;
const REPEATS = 5;
const CHART = [
  { pattern: 'bank:*', type: 'asset', minBalance: null, autoOpen: true },
  { pattern: 'sellers:*:payable', type: 'liability', minBalance: null },
] as const;

export interface AccountingOptions extends Rounds {
  /** An empty database, or undefined for the embedded Postgres. */
  readonly postgres: string | undefined;
  readonly transfers: number;
  readonly accounts: number;
  /** Lines of the shorter bank statement. The longer one has ten times as many. */
  readonly lines: number;
  readonly onStep: (name: string) => void;
}

export async function measureAccounting(options: AccountingOptions): Promise<string> {
  const rows = [...(options.rounds > 0 ? [await measureSends(options)] : []), ...(await measureHistory(options))];
  return ['| measurement | result |', '| --- | ---: |', ...rows.map((cells) => `| ${cells.join(' | ')} |`)].join('\n');
}

type Row = readonly [what: string, result: string];

async function measureSends(options: AccountingOptions): Promise<Row> {
  const { signal } = options;
  options.onStep('sends and transactions, in alternating rounds');
  const cluster = await LedgerCluster.start({ nodes: 3, accounts: 1_000, database: 'off', signal });
  try {
    const loads = [sendCall(cluster.workload), transactionCall(cluster.workload)].map(
      (call) => (seconds: number) => runClosedLoop({ inFlight: IN_FLIGHT, seconds, signal, call }),
    );
    await runAlternating(loads, { ...options, rounds: 2 });
    const [sends = [], transactions = []] = await runAlternating(loads, options);
    return ['rate of sends, relative to transactions of three transfers', medianRatio(sends, transactions).toFixed(2)];
  } finally {
    await cluster.close();
  }
}

async function measureHistory(options: AccountingOptions): Promise<Row[]> {
  const database = options.postgres ?? 'embedded';
  const cluster = await ClusterProcess.start({ nodes: 1, database, flags: ['--log-level', 'warn'] });
  const client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: TIMEOUT_MS });
  try {
    await client.createLedgers([{ code: LEDGER, scale: 2 }]);
    await client.accounting.setChart(LEDGER, { accounts: [...CHART] });
    options.onStep('writing the history');
    const statements = [options.lines, 10 * options.lines];
    await writeRows(client, await openSellers(client, options.accounts), options);
    for (const lines of statements) await writeStatement(client, lines, join(cluster.folder, `${lines}.csv`));
    options.onStep('waiting for the projection');
    const node = cluster.node(0);
    await node.until('the projection to catch up', TIMEOUT_MS, async () => {
      return options.signal.aborted || valueOf(await node.metrics(), 'ledger_projection_lag_records') === 0;
    });
    options.onStep('queries');
    const rows = await measureQueries(client);
    for (const lines of statements) {
      options.onStep(`reconciling ${lines} lines`);
      const seconds = (await millisOf(() => reconcile(cluster, lines))) / 1_000;
      rows.push([`\`ledger reconcile\` of ${lines.toLocaleString('en')} lines`, `${seconds.toFixed(1)} s`]);
    }
    return rows;
  } finally {
    await client.close();
    await cluster.close();
  }
}

const seller = (n: number): string => `sellers:${n}:payable`;

/** Returns the accounts' handles. */
async function openSellers(client: LedgerClient, count: number): Promise<bigint[]> {
  const handles: bigint[] = [];
  for (let first = 0; first < count; first += BATCH) {
    const accounts = Array.from({ length: Math.min(BATCH, count - first) }, (_, n) => ({
      name: seller(first + n),
      ledger: LEDGER,
    }));
    for (const { handle } of await client.openAccounts(accounts)) handles.push(handle);
  }
  return handles;
}

async function writeRows(client: LedgerClient, handles: readonly bigint[], options: AccountingOptions): Promise<void> {
  const handle = (n: number): bigint => handles[n % handles.length]!;
  for (let first = 0; first < options.transfers && !options.signal.aborted; first += BATCH) {
    const rows = Array.from({ length: Math.min(BATCH, options.transfers - first) }, (_, n) => ({
      debitHandle: handle(first + n),
      creditHandle: handle(first + n + 1),
      amountMinor: BigInt(1 + (n % 500)),
    }));
    const { refused } = await client.submitRows(packTransfers(rows));
    if (refused.length > 0) throw new Error(`${refused.length} rows were refused.`);
  }
}

/** Pays labelled orders into a bank account, and writes the bank's statement of them. */
async function writeStatement(client: LedgerClient, lines: number, file: string): Promise<void> {
  const today = new Date().toISOString().slice(0, 10);
  const text = ['Date,Description,Amount'];
  for (let first = 0; first < lines; first += BATCH) {
    const payments = Array.from({ length: Math.min(BATCH, lines - first) }, async (_, n) => {
      const order = `order-${lines}-${first + n}`;
      const amount = `${1 + (n % 500)}.00`;
      text.push(`${today},Payment ${order},${amount}`);
      const accounts = { debitAccount: `bank:${lines}`, creditAccount: seller(n % 2) };
      expectOk('transfer', (await client.transfer({ ...accounts, ledger: LEDGER, amount, labels: { order } })).result);
    });
    await Promise.all(payments);
  }
  writeFileSync(file, text.join('\n'));
}

async function measureQueries(client: LedgerClient): Promise<Row[]> {
  const [{ labels = {} } = {}] = (await client.listTransfers({ newestFirst: true, pageSize: 1 })).transfers;
  const queries: Record<string, () => Promise<unknown>> = {
    'search for a label': () => client.listTransfers({ labels }),
    'totals of a pattern that matches all sellers': () => client.accounting.totals(LEDGER, 'sellers:*:payable'),
    'trial balance of the whole history, at depth 1': () => client.accounting.trialBalance(LEDGER, { depth: 1 }),
  };
  const rows: Row[] = [];
  for (const [name, query] of Object.entries(queries)) {
    const runs: { millis: number }[] = [];
    while (runs.length < REPEATS) runs.push({ millis: await millisOf(query) });
    rows.push([name, `${Math.round(median(runs, 'millis')).toLocaleString('en')} ms`]);
  }
  return rows;
}

async function reconcile({ addresses, folder }: ClusterProcess, lines: number): Promise<void> {
  const options = ['--addr', addresses.join(), '--timeout', `${TIMEOUT_MS}ms`, '--output', 'json'];
  const command = [LEDGER_PROGRAM, ...options, 'reconcile', join(folder, `${lines}.csv`), '--account', `bank:${lines}`];
  const { stdout } = await promisify(execFile)(process.execPath, command, { maxBuffer: 2 ** 29 });
  const { matched } = JSON.parse(stdout) as { matched: unknown[] };
  if (matched.length !== lines) throw new Error(`Only ${matched.length} of ${lines} lines were matched.`);
}

async function millisOf(work: () => Promise<unknown>): Promise<number> {
  const start = performance.now();
  await work();
  return performance.now() - start;
}
