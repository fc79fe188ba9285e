/** The cluster that the suites of restarts.test.ts share. Each suite has its own accounts. */
import { LedgerClient } from '../../../src/client';
import { ClusterProcess, STEADY } from '../../support/cluster-process';
import { start, type TestPostgres } from '../../support/postgres';
import { SLOW_HEARTBEATS } from '../../support/slow-heartbeats';
import { WallClock } from '../../support/wall-clock';

export const clock = new WallClock();
export let cluster: ClusterProcess;
export let client: LedgerClient<'return'>;
/** The database of each node. */
export let urls: string[];

const nodeOptions = process.env['NODE_OPTIONS'];
let postgres: TestPostgres;

beforeAll(async () => {
  postgres = await start({ migrated: true });
  urls = [postgres.url, await postgres.createDatabase(), await postgres.createDatabase()];
  Object.assign(process.env, clock.environment);
  cluster = await ClusterProcess.start({ nodes: 3, databases: urls, flags: [...STEADY, ...SLOW_HEARTBEATS] });
  client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 120_000, refusals: 'return' });
});

afterAll(async () => {
  process.env['NODE_OPTIONS'] = nodeOptions;
  await client?.close();
  await cluster?.close();
  await postgres?.stop();
  clock.remove();
});

/** From their next start on, the nodes run without the process of their projection. */
export function switchOffDatabases(): void {
  for (const node of cluster.nodes) node.flags = node.flags.map((word) => (urls.includes(word) ? 'off' : word));
}

/** Opens a payer without a minimum balance, and a payee. */
export async function openPair(payer: string, payee: string): Promise<void> {
  await client.openAccounts([
    { name: payer, ledger: 'USD', minBalance: null },
    { name: payee, ledger: 'USD' },
  ]);
}
