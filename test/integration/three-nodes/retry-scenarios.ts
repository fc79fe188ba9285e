import { ClientProxy } from '../../support/client-proxy';
import { LedgerClient, LedgerError } from '../../../src/client';
import { Connection } from '../../../src/client/transport/connection';
import { TransferKind, type TransferOut } from '../../../src/proto/generated/ledger-v1';
import { clientDefinition } from '../../../src/proto/load';
import { NodeConnections, type Outcome } from '../node-connections';
import { cluster } from './running-cluster';

const { CreateTransfers } = clientDefinition('ledger.v1.Ledger');
const { PENDING, POST, VOID } = TransferKind;
const NODES = [0, 1, 2];
const RACES = 30;

let apis: NodeConnections;

beforeAll(async () => {
  apis = new NodeConnections(cluster);
  const client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000, refusals: 'return' });
  const wallet = (name: string): { name: string; ledger: string } => ({ name, ledger: 'USD' });
  const wallets = ['lost', 'whole', 'poor', 'holder', 'racer', 'payer', 'shop', 'other'].map(wallet);
  await client.openAccounts([{ ...wallet('funding'), minBalance: null }, ...wallets]);
  await client.close();
});

afterAll(() => apis?.close());

async function fund(account: string, amount: string): Promise<void> {
  const outcome = await apis.create(0, {
    debit_account: 'funding',
    credit_account: account,
    amount,
    id: `fund-${account}`,
  });
  expect(outcome).toMatchObject([{ result: 'ok' }]);
}

/** Retries the transfers on every node, and returns each node's outcomes. */
async function repeats(...transfers: TransferOut[]): Promise<Outcome[][]> {
  return Promise.all(NODES.map((node) => apis.create(node, ...transfers)));
}

const again = (first: readonly Outcome[]): Outcome[][] =>
  NODES.map(() => first.map((one) => ({ ...one, replayed: true })));

test('a transfer whose response is lost is applied once, although it is retried on every other node', async () => {
  await fund('lost', '10');
  const transfer = { id: 'lost-1', debit_account: 'lost', credit_account: 'shop', amount: '4' };
  for (const node of NODES) {
    const one = { ...transfer, id: `lost-${node}`, amount: '2' };
    const proxy = new ClientProxy();
    proxy.target = cluster.node(node).addresses.rpc;
    await proxy.listen();
    const connection = new Connection(proxy.address, { leaderNamed: () => undefined, admit: () => undefined });
    // Establish the connection first, so that only the response is lost.
    await connection.unary(CreateTransfers, { transfers: [{ ...one, amount: '0' }] }, 60_000);
    proxy.mode = 'losing-responses';
    const asked = connection.unary(CreateTransfers, { transfers: [one] }, 60_000);
    const lost = expect(asked).rejects.toBeInstanceOf(LedgerError);
    await cluster.node(node).until('the transfer to be done', 60_000, async () => {
      return (await apis.posted(node, 'lost')) === `${8 - 2 * node}.00`;
    });
    connection.close();
    proxy.close();
    await lost;
    const answers = await repeats(one);
    expect(answers).toEqual(again(answers[0]!));
    expect(answers[0]).toMatchObject([{ result: 'ok', moved: '2.00' }]);
  }
  for (const node of NODES) expect(await apis.posted(node, 'lost')).toBe('4.00');
});

test('a transaction that is retried on every node returns all its original results', async () => {
  await fund('whole', '10');
  const group = [
    { id: 'g-1', group: 'g', debit_account: 'whole', credit_account: 'shop', amount: '6' },
    { id: 'g-2', group: 'g', debit_account: 'shop', credit_account: 'other', amount: '1' },
    { id: 'g-3', group: 'g', debit_account: 'whole', credit_account: 'other', amount: '3', kind: PENDING },
  ];
  const first = await apis.create(1, ...group);
  expect(first).toMatchObject(group.map(() => ({ result: 'ok', replayed: false })));
  expect(await repeats(...group)).toEqual(again(first));
  // A refused transaction stays refused on retry, even if it could succeed by then.
  const poor = [
    { id: 'h-1', group: 'h', debit_account: 'whole', credit_account: 'shop', amount: '1' },
    { id: 'h-2', group: 'h', debit_account: 'whole', credit_account: 'shop', amount: '1' },
  ];
  const refused = await apis.create(2, ...poor);
  expect(refused.map(({ result }) => result)).toEqual(['linked_transfer_failed', 'insufficient_funds']);
  await apis.create(0, { id: 'more', debit_account: 'funding', credit_account: 'whole', amount: '50' });
  expect(await repeats(...poor)).toEqual(again(refused));
  // The same transfers in another order are a different transaction.
  const turned = [...group].reverse();
  expect((await apis.create(0, ...turned)).map(({ result }) => result)).toEqual(
    turned.map(() => 'exists_with_different_transfers'),
  );
  for (const node of NODES) expect(await apis.posted(node, 'whole')).toBe('54.00');
});

test('a refused id stays refused when it is retried after the funds arrive', async () => {
  const transfer = { id: 'poor-1', debit_account: 'poor', credit_account: 'shop', amount: '5' };
  const first = await apis.create(1, transfer);
  expect(first).toMatchObject([{ result: 'insufficient_funds', replayed: false }]);
  await fund('poor', '10');
  expect(await repeats(transfer)).toEqual(again(first));
  expect(await apis.create(2, { ...transfer, id: 'poor-2' })).toMatchObject([{ result: 'ok' }]);
  for (const node of NODES) expect(await apis.posted(node, 'poor')).toBe('5.00');
});

test('a hold is posted only once, whether by a retry or by a concurrent post with another id', async () => {
  await fund('holder', '10');
  const hold = { id: 'hold-1', kind: PENDING, debit_account: 'holder', credit_account: 'shop', amount: '6' };
  await apis.create(0, hold);
  const post = { id: 'post-1', kind: POST, pending_id: 'hold-1', amount: '4' };
  const first = await apis.create(1, post);
  expect(await repeats(post)).toEqual(again(first));
  expect(await apis.create(2, { ...post, id: 'post-2' })).toMatchObject([
    { result: 'pending_transfer_already_posted' },
  ]);
  await apis.create(0, { ...hold, id: 'hold-2' });
  const rivals = await Promise.all(
    NODES.map((node) =>
      apis.create(node, { id: `rival-${node}`, kind: node === 2 ? VOID : POST, pending_id: 'hold-2' }),
    ),
  );
  const results = rivals.map(([outcome]) => outcome!.result);
  expect(results.filter((result) => result === 'ok')).toHaveLength(1);
  const winner = results.indexOf('ok');
  const lost = winner === 2 ? 'pending_transfer_already_voided' : 'pending_transfer_already_posted';
  expect(results.filter((result) => result !== 'ok')).toEqual([lost, lost]);
  expect((await apis.lookUp(1, 'hold-2')).hold!.resolved_by).toBe(`rival-${winner}`);
  for (const node of NODES) expect(await apis.posted(node, 'holder')).toBe(winner === 2 ? '6.00' : '0.00');
});

test('a post that races the expiry of its hold has the same outcome on every node', async () => {
  await fund('racer', String(RACES));
  const races = Array.from({ length: RACES }, (_, i) => i);
  const outcomes = await Promise.all(
    races.map(async (i) => {
      // The holds expire one after the other while the posts arrive, so that both outcomes of the race occur.
      const hold = { id: `race-${i}`, kind: PENDING, debit_account: 'racer', credit_account: 'shop', amount: '1' };
      await apis.create(i % 3, { ...hold, timeout_ms: 1 + i * i });
      const [outcome] = await apis.create((i + 1) % 3, { id: `race-post-${i}`, kind: POST, pending_id: hold.id });
      return outcome!.result;
    }),
  );
  const won = races.filter((i) => outcomes[i] === 'ok');
  expect(outcomes.filter((result) => !['ok', 'pending_transfer_expired'].includes(result))).toEqual([]);
  await cluster.node(0).until('every hold to be posted or let go', 60_000, async () => {
    return (await apis.pending('racer')).every((pending) => pending === '0.00');
  });
  for (const node of NODES) {
    expect(await apis.posted(node, 'racer')).toBe(`${RACES - won.length}.00`);
    const views = await Promise.all(races.map((i) => apis.lookUp(node, `race-${i}`)));
    expect(views.map(({ hold }) => hold!.resolved_by)).toEqual(
      races.map((i) => (won.includes(i) ? `race-post-${i}` : '')),
    );
  }
  // A post that lost the race did not use up its id, but a retry still can't succeed.
  await apis.create(0, {
    id: 'gone',
    kind: PENDING,
    debit_account: 'funding',
    credit_account: 'shop',
    amount: '1',
    timeout_ms: 1,
  });
  await cluster.node(0).until('the hold to be let go', 60_000, async () => {
    return (await apis.pending('funding')).every((pending) => pending === '0.00');
  });
  const late = { id: 'too-late', kind: POST, pending_id: 'gone' };
  for (let tries = 0; tries < 2; tries++) {
    expect(await repeats(late)).toMatchObject(
      NODES.map(() => [{ result: 'pending_transfer_expired', replayed: false }]),
    );
  }
});

test('the same id with another payee is refused on every node, and moves nothing', async () => {
  await fund('payer', '10');
  const transfer = { id: 'pay-1', debit_account: 'payer', credit_account: 'shop', amount: '3' };
  const first = await apis.create(0, transfer);
  const other = { ...transfer, credit_account: 'other' };
  expect(await repeats(other)).toMatchObject(
    NODES.map(() => [{ result: 'exists_with_different_credit_account', replayed: false }]),
  );
  expect(await repeats(transfer)).toEqual(again(first));
  for (const node of NODES) expect(await apis.posted(node, 'payer')).toBe('7.00');
});

test('in the end all nodes have the same state', async () => {
  const hashes = await apis.stateHashes();
  expect(hashes).toHaveLength(3);
  expect(new Set(hashes).size).toBe(1);
});
