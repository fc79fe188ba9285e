/**
 * Checks that an example leaves no processes behind, and that its stored state does not cause wrong results on a new
 * cluster.
 */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { LedgerClient, newKsuid } from '../../src/client';
import { ROOT } from '../docs/documents';
import { ClusterInProcess } from '../support/cluster-process';
import { start as startPostgres } from '../support/postgres';
import { KilledPrograms } from './killed-programs';

const run = promisify(execFile);
const example = (path: string): string => join(ROOT, 'examples', path);
let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'ledger-examples-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

test.each([
  ['times out', `await Demonstration.begin('distributed-payment', { timeoutMs: 0 })`, 1],
  [
    'is terminated',
    `await Demonstration.begin('distributed-payment'); process.kill(process.pid); await new Promise(() => {})`,
    143,
  ],
])('a demonstration that %s ends its node and removes its files', async (_what, work, status) => {
  const script = `
    import { Demonstration } from './lib/demonstration.mjs';
    import { main } from './lib/program.mjs';
    await main('run', async () => { ${work} });`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', script], {
    cwd: example('.'),
    env: { ...process.env, TMPDIR: folder },
  });
  child.stdout.resume();
  child.stderr.resume();
  // The node inherits these pipes, so they close only when it has ended too.
  expect(await once(child, 'close')).toEqual([status, null]);
  expect(readdirSync(folder)).toEqual([]);
});

/** Returns the balance that an accountant with the stored state prints after the only payment of the cluster. */
async function payOnce(client: LedgerClient<'return'>, env: NodeJS.ProcessEnv): Promise<string> {
  await client.createStream('wallet.payment', 2);
  const payment = { account: 'Dora', direction: 'incoming', amount: '1.00', request_id: newKsuid() };
  await client.stream('wallet.payment').produce(JSON.stringify(payment), { partition: 0 });
  return (await run(example('distributed-payment/accountantd'), ['-until-end', `-data=${folder}`], { env })).stdout;
}

/** Returns the response of a signup server with the stored state to the only request on the cluster. */
async function signUp(
  client: LedgerClient<'return'>,
  address: string,
  pgport: string,
  username: string,
): Promise<unknown> {
  for (const name of ['request', 'response']) await client.createStream(`account.signup_${name}`, 3);
  const request = JSON.stringify({ username, request_id: newKsuid() });
  await client.stream('account.signup_request').produce(request, { partition: 0 });
  const server = new KilledPrograms(
    { server: [example('distributed-signup/signup-server'), pgport] },
    { LEDGER_ADDR: address },
  );
  server.keep('server');
  try {
    const signal = AbortSignal.timeout(100_000);
    for await (const { value } of client.stream('account.signup_response').consume({ partition: 0, from: 0, signal })) {
      return JSON.parse(value.toString());
    }
    throw new Error('The signup server gave no answer.');
  } finally {
    await server.stop();
  }
}

test('stored positions and balances of one cluster are not used with the next', async () => {
  const postgres = await startPostgres();
  try {
    const pgport = `-pgport=${new URL(postgres.url).port}`;
    await run(example('distributed-signup/schema'), [pgport]);
    for (const username of ['carl', 'dora']) {
      const cluster = await ClusterInProcess.start({ nodes: 1 });
      const address = cluster.addresses[0]!;
      const client = await LedgerClient.connect({ addresses: [address], timeoutMs: 60_000, refusals: 'return' });
      try {
        expect(await signUp(client, address, pgport, username)).toMatchObject({ username, success: true });
        expect(await payOnce(client, { ...process.env, LEDGER_ADDR: address })).toBe('Dora balance: 1.00 USD\n');
      } finally {
        await client.close();
        await cluster.close();
      }
    }
  } finally {
    await postgres.stop();
  }
});
