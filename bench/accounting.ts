/** Measures sends, and searches, reports and reconciliation on a large history. */
import { execFile } from 'node:child_process';
import { resolve } from 'node:path';
import { promisify } from 'node:util';
import { runClosedLoop } from '../src/bench/load/closed-loop';
import { LedgerClient } from '../src/client';
import { LedgerCluster } from './comparison/ledger-cluster';
import {
  type LargeHistory,
  type LargeHistoryOptions,
  TIMEOUT_MS,
  withLargeHistory,
} from './large-history/large-history';
import { bank, BUYERS, CUSTOMER, FEES, LEDGER, reportFile, statementFile } from './large-history/marketplace';
import { median, medianRatio, type Rounds, runAlternating } from './load/alternating-runs';
import { sendCall, transactionCall } from './load/client-calls';

const LEDGER_PROGRAM = resolve(__dirname, '..', 'dist', 'cli', 'ledger.js');
const IN_FLIGHT = 256;
const REPEATS = 5;

export type AccountingOptions = Rounds & LargeHistoryOptions;

export async function measureAccounting(options: AccountingOptions): Promise<string> {
  const rows = [
    ...(options.rounds > 0 ? [await measureSends(options)] : []),
    ...(await withLargeHistory(options, (history) => measureHistory(history, options.onStep))),
  ];
  return ['| measurement | result |', '| --- | ---: |', ...rows.map((cells) => `| ${cells.join(' | ')} |`)].join('\n');
}

type Row = readonly [what: string, result: string];

const count = (number: number): string => Math.round(number).toLocaleString('en');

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

async function measureHistory(history: LargeHistory, onStep: (name: string) => void): Promise<Row[]> {
  const rows: Row[] = [['transfers, accounts', `${count(history.transfers)}, ${count(history.accounts)}`]];
  const client = await LedgerClient.connect({
    addresses: [history.node.addresses.rpc],
    timeoutMs: TIMEOUT_MS,
    refusals: 'return',
  });
  try {
    onStep('queries');
    for (const [name, query] of Object.entries(queriesOf(client, history))) {
      const runs: { millis: number }[] = [];
      while (runs.length < REPEATS) runs.push({ millis: await millisOf(query) });
      rows.push([name, `${count(median(runs, 'millis'))} ms`]);
    }
    const delay = await longestReadDuring(client, () => client.listAccounts({ ledger: LEDGER, order: '-available' }));
    rows.push(['slowest read of a balance while all accounts are ordered', `${count(delay)} ms`]);
  } finally {
    await client.close();
  }
  for (const lines of history.statements) {
    onStep(`reconciling ${lines} lines`);
    const statement = statementFile(history.folder, lines);
    const inputs = { lines: [statement], 'lines of a Stripe report': [reportFile(statement), '--profile', 'stripe'] };
    for (const [name, input] of Object.entries(inputs)) {
      const seconds = (await millisOf(() => reconcile(history, lines, input))) / 1_000;
      rows.push([`\`ledger reconcile\` of ${count(lines)} ${name}`, `${seconds.toFixed(1)} s`]);
    }
  }
  return rows;
}

function queriesOf(
  client: LedgerClient<'return'>,
  { from, to, order }: LargeHistory,
): Record<string, () => Promise<unknown>> {
  const { accounting } = client;
  const totalsBy = (by: 'posting' | 'effective') => () => accounting.totals(LEDGER, BUYERS, { at: { time: to, by } });
  return {
    'search for a label that one transfer has': async () => {
      const { transfers } = await client.listTransfers({ labels: { order } });
      if (transfers.length !== 1) throw new Error(`The search found ${transfers.length} transfers instead of one.`);
    },
    'search for a label that 1.5 % of the transfers have': () => client.listTransfers({ labels: { channel: 'web' } }),
    'first page of sellers by balance': () =>
      client.listAccounts({ ledger: LEDGER, pattern: 'sellers:*:payable', minAvailable: '0.01', order: '-available' }),
    'the same for all accounts': () => client.listAccounts({ ledger: LEDGER, order: '-available' }),
    "one customer's 3,000 transfers by label and day": () =>
      accounting.sums(LEDGER, CUSTOMER, { subaccounts: true, sumBy: ['model', 'day'], timeZone: 'America/New_York' }),
    'totals of all buyers': () => accounting.totals(LEDGER, BUYERS),
    'the same after two thirds of the history, by posting time': totalsBy('posting'),
    'the same by effective time': totalsBy('effective'),
    'trial balance at depth 1': () => accounting.trialBalance(LEDGER, { depth: 1 }),
    'the same for the middle third of the history': () => accounting.trialBalance(LEDGER, { depth: 1, from, to }),
  };
}

/** Bounds how long the work blocks the node's main thread. */
async function longestReadDuring(client: LedgerClient<'return'>, work: () => Promise<unknown>): Promise<number> {
  let [longest, isDone] = [0, false];
  const probe = async (): Promise<void> => {
    while (!isDone) longest = Math.max(longest, await millisOf(() => client.balance(FEES, { consistency: 'stale' })));
  };
  await Promise.all([work().finally(() => (isDone = true)), probe()]);
  return longest;
}

async function reconcile({ node }: LargeHistory, lines: number, input: readonly string[]): Promise<void> {
  const options = ['--addr', node.addresses.rpc, '--timeout', `${TIMEOUT_MS}ms`, '--output', 'json'];
  const command = [LEDGER_PROGRAM, ...options, 'reconcile', ...input, '--account', bank(lines)];
  const { stdout } = await promisify(execFile)(process.execPath, command, { maxBuffer: 2 ** 29 });
  const { matched } = JSON.parse(stdout) as { matched: unknown[] };
  if (matched.length !== lines) throw new Error(`Only ${matched.length} of ${lines} lines were matched.`);
}

async function millisOf(work: () => Promise<unknown>): Promise<number> {
  const start = performance.now();
  await work();
  return performance.now() - start;
}
