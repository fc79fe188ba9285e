import { type Command, encodeCommand, type TransferCommand } from '../../src/ledger/codecs/command-codec';
import { encodeValues } from '../../src/log/chunk';
import { ledger } from '../cli/ledger/run-command';
import { InMemoryCluster } from '../client/in-memory-cluster';
import { openAccount, transfer, uuid } from '../ledger/ledger-under-test';
import { HttpTestServer } from '../support/api-servers';
import { Deadline } from '../../src/platform/deadline';

let cluster: InMemoryCluster;
let http: HttpTestServer;

/**
 * Sets up partition 0 with three cross-partition payments: one posted here but not yet in the payee's partition, one
 * undecided, and one incoming. Only rules version 4 has all of these states, and an upgraded ledger must still show them.
 */
beforeEach(async () => {
  cluster = await InMemoryCluster.start(1, undefined, 4);
  http = await new HttpTestServer(cluster.shared).listen();
  if (!cluster.shared.ledger.ledger('USD')) cluster.shared.createUsd();
  const start = (id: string, to: string): Command => {
    const command = transfer({ id, from: 'alice', to, amount: '1.5' }) as TransferCommand;
    return { kind: 'start_crossing', transfer: command, from: 0, to: 2 };
  };
  await submit('root', openAccount('alice', { min: 'none' }));
  await submit('shop', start('rent', 'bob'), start(uuid(1), 'dora'));
  const [first = 0] = cluster.shared.ledger.crossTransferStarts();
  await submit('', { kind: 'decide_crossing', start: first, result: 0 });
  const arriving = { from: 1, start: 9, oldest: 9, to: 0, ledger: 'USD', scale: 2, amount: 7n, subject: '' };
  const received = transfer({ id: 'gift', from: 'erin', to: 'alice', amount: '0.07' }) as TransferCommand;
  await submit('', { kind: 'reserve_crossing', ...arriving, transfer: received });
  await submit('', { kind: 'settle_crossing', from: 1, start: 10, oldest: 9, posts: false });
  cluster.shared.switchRules(5);
});

afterEach(async () => {
  await http.close();
  await cluster.close();
  expect([...cluster.unexpectedErrors, ...http.unexpectedErrors.errors]).toEqual([]);
});

async function submit(subject: string, ...commands: Command[]): Promise<void> {
  const chunk = encodeValues(1, commands.map(encodeCommand));
  await cluster.shared.submit(
    { type: 1, kind: 'records', chunk, count: commands.length, subject },
    new Deadline(performance, 1_000),
  );
}

const run = (args: string): ReturnType<typeof ledger> =>
  ledger(['--addr', cluster.addresses.join(','), ...args.split(' ')]);

test('HTTP shows both sides of in-flight transfers', async () => {
  const answer = await fetch(`${http.url}/api/v1/sagas`);
  const payer = {
    side: 'payer',
    from: 0,
    to: 2,
    subject: 'shop',
    amount: '1.50',
    ledger: 'USD',
    debit_account: 'alice',
  };
  const payee = { side: 'payee', from: 1, out_of_order: false };
  expect(await answer.json()).toMatchObject({
    sagas: [
      { ...payer, status: 'posting', id: 'rent', credit_account: 'bob', reason: '' },
      { ...payer, status: 'trying', id: uuid(1), credit_account: 'dora' },
      { ...payee, status: 'held', id: 'gift', debit_account: 'erin', credit_account: 'alice', amount: '0.07' },
      { ...payee, status: 'cancelled', out_of_order: true, start: 10, id: '', amount: '' },
    ],
    offset: 5,
  });
  const one = await fetch(`${http.url}/api/v1/sagas?id=${uuid(1).toUpperCase()}`);
  expect(await one.json()).toMatchObject({ sagas: [{ id: uuid(1) }] });
  expect((await fetch(`${http.url}/api/v1/sagas?partition=7`)).status).toBe(404);
});

test('the command lists them, and shows one', async () => {
  const { stdout } = await run('saga list');
  expect(stdout).toMatch(/payer +0 +\d+ +posting +rent +alice +bob +1\.50/);
  expect((await run('--output json saga list')).json()).toMatchObject([{ sagas: [{ id: 'rent' }, {}, {}, {}] }]);
  expect((await run('--output json saga show gift')).json()).toMatchObject([{ side: 'payee', from: 1, start: 9 }]);
  expect((await run('saga show rent')).stdout).toMatch(/status +posting/);
  const [start = 0] = cluster.shared.ledger.crossTransferStarts();
  await submit('', { kind: 'finish_crossings', starts: [start] });
  expect((await run('--output json saga show rent')).json()).toMatchObject([
    { side: 'payer', start, status: 'posted' },
  ]);
  expect(await run('saga show other')).toMatchObject({ exitCode: 1 });
  expect(await run('saga list --partition 7')).toMatchObject({ exitCode: 1 });
});
