/** Holds every answer to a write against the books; see docs/internals/soak.md. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { LedgerClient } from '../../../src/client';
import { type Driver, goDriver, pythonDriver } from '../../languages/driver';
import { typescriptDriver } from '../../languages/typescript-driver';
import { SeededRandom } from '../../support/seeded-random';
import { type Finding, Findings } from '../findings';
import { SoakCluster } from '../soak-cluster';
import { FAULTS, inject, WRITE_TIMEOUT_MS } from './answer-faults';
import { LEDGER, type Order, OrderBook, PAYERS, STREAM } from './order-book';
import { grpcDriver, httpDriver } from './plain-drivers';
import { ROWS_SCRIPT, SCRIPTS, SEND } from './scripts';

const CALM_MS = 180_000;
const MAX_TRIES = 10;
/** More writes than a client keeps in flight. */
const MANY_ORDERS = 300;
const READING_POLICY = [
  ...['admin', 'read', 'open', 'transfer', 'produce', 'consume'].map((action) => `p, root, *, ${action}`),
  `p, tenant, account/${LEDGER}/t:*, read`,
];
const WRITING_POLICY = [
  ...READING_POLICY,
  `p, tenant, account/${LEDGER}/t:*, open`,
  `p, tenant, stream/${STREAM}, produce`,
  ...['debit', 'credit'].flatMap((side) =>
    ['t:*', 'fees'].map((name) => `p, tenant, ${side}/${LEDGER}/${name}, transfer`),
  ),
];
/** The clients of each driver, with their subject and the timeouts of a call and of an attempt. */
const CLIENTS = {
  patient: ['tenant', CALM_MS, 10_000],
  tenant: ['tenant', WRITE_TIMEOUT_MS, 1_000],
  root: ['root', WRITE_TIMEOUT_MS, 1_000],
} as const;

interface History {
  readonly cluster: SoakCluster;
  readonly operator: LedgerClient<'return'>;
}

export interface RoundOptions {
  readonly seed: number;
  readonly nodes: number;
  readonly partitions: number;
  /** Each kind of fault happens at least once, however short this is. */
  readonly seconds: number;
  /** The number of orders that begin at once during a fault. */
  readonly burstSize?: number;
  readonly signal?: AbortSignal;
  readonly onFault?: (text: string) => void;
}

type RoundReport = Pick<OrderBook, 'endings' | 'failures'> & { readonly findings: readonly Finding[] };

export async function answersRound(options: RoundOptions): Promise<RoundReport> {
  const findings = new Findings();
  const book = new OrderBook(findings);
  const flags = [
    '--partitions',
    String(options.partitions),
    '--max-calls-per-caller',
    '48',
    '--election-timeout',
    '2s',
    '--heartbeat-interval',
    '300ms',
  ];
  const cluster = await SoakCluster.start(options.nodes, new SeededRandom(options.seed), findings, flags);
  const drivers = [
    typescriptDriver(),
    httpDriver(cluster.nodes.map((node) => node.httpAddress)),
    grpcDriver(cluster.addresses),
  ];
  let history: History | undefined;
  try {
    drivers.push(goDriver(), await pythonDriver('asyncio'));
    history = await setUp(cluster);
    await Promise.all(drivers.map((driver) => connect(driver, cluster)));
    await book.prepare(history.operator, MANY_ORDERS);
    await Promise.all(drivers.map((driver) => requireAllDone(kindsOf(driver, book), findings)));
    await writeUnderFaults(history, drivers, book, options);
    await book.prepare(history.operator, MANY_ORDERS);
    await closeWhileWriting(drivers[0]!, book);
    await book.compare(history.operator);
    return { findings: findings.all, endings: book.endings, failures: book.failures };
  } finally {
    for (const driver of drivers) await driver.stop();
    await history?.operator.close();
    await cluster.close();
  }
}

async function setUp(cluster: SoakCluster): Promise<History> {
  const settings = { addresses: cluster.addresses, timeoutMs: CALM_MS };
  const client = await LedgerClient.connect({ ...settings, refusals: 'return' });
  try {
    await client.createLedgers([{ code: LEDGER, scale: 2 }]);
    await client.openAccounts([...PAYERS, 'fees'].map((name) => ({ name, ledger: LEDGER, minBalance: null })));
    await client.createStream(STREAM);
    const root = await client.createAccessKey('root');
    const operator = await LedgerClient.connect({ ...settings, accessToken: root, refusals: 'return' });
    const keys = { root, tenant: await operator.createAccessKey('tenant') };
    for (const [subject, key] of Object.entries(keys)) writeFileSync(join(cluster.folder, subject), key);
    await operator.setAccessPolicy(WRITING_POLICY.join('\n'));
    return { cluster, operator };
  } finally {
    await client.close();
  }
}

async function connect(driver: Driver, { addresses, folder }: SoakCluster): Promise<void> {
  for (const [client, [subject, timeoutMs, attemptTimeoutMs]] of Object.entries(CLIENTS)) {
    const request = {
      call: 'connect',
      client,
      addresses,
      tokenFile: join(folder, subject),
      timeoutMs,
      attemptTimeoutMs,
    };
    for (let tries = 1; (await driver.call(request, () => undefined)).error; tries++)
      if (tries === MAX_TRIES) throw new Error(`The ${driver.name} driver cannot connect.`);
  }
}

type Kind = (client: string) => Promise<Order>;

function kindsOf(driver: Driver, book: OrderBook): Kind[] {
  const scripts = driver.name === 'typescript' ? [...SCRIPTS, ROWS_SCRIPT] : SCRIPTS;
  const kinds = scripts.map(
    (script): Kind =>
      (client) =>
        book.place(driver, client, script),
  );
  const hasBatches = ['typescript', 'http', 'grpc'].includes(driver.name);
  return hasBatches ? [...kinds, (client) => book.placeBatch(driver, client, 8)] : kinds;
}

/** A kind of write that is always refused would pass the comparison without proving anything. */
async function requireAllDone(kinds: readonly Kind[], findings: Findings): Promise<void> {
  const firstOrders = await Promise.all(kinds.map((kind) => kind('patient')));
  for (const [i, kind] of kinds.entries()) {
    let order = firstOrders[i]!;
    for (let tries = 1; order.isStopped && tries < MAX_TRIES; tries++)
      order = await pause(50 * tries ** 2).then(() => kind('patient'));
    if (order.isStopped) findings.add('coverage', `${order.driver.name} always gets ${order.told.join(', ')}`);
  }
}

async function writeUnderFaults(
  { cluster, operator }: History,
  drivers: readonly Driver[],
  book: OrderBook,
  options: RoundOptions,
): Promise<void> {
  const random = new SeededRandom(options.seed + 1);
  const victims = new SeededRandom(options.seed + 2);
  const kinds = drivers.flatMap((driver) => kindsOf(driver, book));
  const orders: Promise<unknown>[] = [];
  const burst = (count: number): void => {
    for (let i = 0; i < count; i++) orders.push(random.pick(kinds)(random.pick(['root', 'tenant'])));
  };
  const sendBatches = (): void => {
    for (const driver of drivers.filter(({ name }) => ['http', 'grpc'].includes(name)))
      for (const _ of cluster.nodes) orders.push(book.placeBatch(driver, 'root', 8));
  };
  const permitTenant = (isPermitted: boolean): Promise<void> =>
    operator.setAccessPolicy((isPermitted ? WRITING_POLICY : READING_POLICY).join('\n'));
  try {
    const faults = Object.keys(FAULTS);
    const until = performance.now() + options.seconds * 1_000;
    for (let n = 0; (n < faults.length || performance.now() < until) && !options.signal?.aborted; n++) {
      const fault = faults[n] ?? victims.pick(faults);
      const node = victims.pick(cluster.nodes);
      await book.prepare(operator, 2 * MANY_ORDERS);
      options.onFault?.(`lost responses and ${fault} (${node.name})`);
      const coordinator = (await operator.partitions()).partitions[0]!.leader;
      await inject(fault, { cluster, node, burst, sendBatches, coordinator, permitTenant }, options.burstSize);
      for (const one of cluster.nodes) one.sample();
    }
  } finally {
    await Promise.all(orders);
  }
}

async function closeWhileWriting(driver: Driver, book: OrderBook): Promise<void> {
  const orders = Array.from({ length: MANY_ORDERS }, () => book.place(driver, 'patient', [SEND]));
  await Promise.all([...orders, driver.call({ call: 'close', client: 'patient' }, () => undefined)]);
}
