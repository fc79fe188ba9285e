import { LedgerClient, type ListedTransfer, partitionOfKey } from '../../src/client';
import { checkProjection, rebuildProjection } from '../../src/offline/projection';
import { NodeFiles } from '../../src/platform/node-files';
import { PostgresDatabase } from '../../src/projection/postgres/postgres-database';
import { ClusterInProcess } from '../support/cluster-process';
import { auditAndClose } from '../support/final-audit';
import { start, type TestPostgres } from '../support/postgres';
import { testSize } from '../support/test-size';
import { until } from '../support/until';

const PARTITIONS = 3;
const START_TIMEOUT_MS = 480_000;

/** Returns the first name of this form that maps to the partition. */
function nameIn(partition: number, kind: string): string {
  for (let i = 0; ; i++) if (partitionOfKey(`${kind}-${i}`, PARTITIONS) === partition) return `${kind}-${i}`;
}

const [payer, other, shop, near] = [nameIn(0, 'payer'), nameIn(1, 'payer'), nameIn(2, 'shop'), nameIn(0, 'shop')];
const [small, closed, poor, euro] = [nameIn(1, 'small'), nameIn(1, 'closed'), nameIn(2, 'poor'), nameIn(1, 'euro')];
/** Moves 1.00 from one partition to another. */
const PAYMENT = { from: payer, to: shop, amount: '1' };
const VIEWS = [
  `SELECT id, kind, debit_account, credit_account, amount, result, refers_to, hold_status FROM transfer_history
    WHERE '${payer}' IN (debit_account, credit_account) AND result = 'ok' ORDER BY time, kind, id`,
  ...[payer, shop].map(
    (account) => `SELECT id, kind, side, other_account, change, pending_change, balance_after FROM account_statement
    WHERE account = '${account}' AND kind <> 'expiry' ORDER BY time`,
  ),
  `SELECT account, side, other_account, change, pending_change FROM account_statement
    WHERE kind = 'expiry' AND account IN ('${payer}', '${shop}') ORDER BY side`,
];
const KINDS = ['plain', 'pending', 'post', 'void', 'reversal', 'expiry'] as const;

/** A ledger with some accounts. */
class Ledger {
  private ids = 0;

  private constructor(
    readonly client: LedgerClient<'return'>,
    private readonly url: string,
  ) {}

  static async on(cluster: ClusterInProcess): Promise<Ledger> {
    // There is no other node that a slow query could go to.
    const timeouts = { timeoutMs: 120_000, attemptTimeoutMs: 60_000 };
    const client = await LedgerClient.connect({ addresses: cluster.addresses, ...timeouts, refusals: 'return' });
    const ledger = new Ledger(client, `http://${cluster.node(0).addresses.http}/api/v1`);
    await client.createLedgers([{ code: 'EUR', scale: 2 }]);
    const opened = await client.openAccounts([
      ...[payer, other].map((name) => ({ name, ledger: 'USD', minBalance: '-1000' })),
      ...[shop, near, closed, poor].map((name) => ({ name, ledger: 'USD' })),
      { name: small, ledger: 'USD', maxBalance: '5' },
      { name: euro, ledger: 'EUR' },
    ]);
    expect(opened.map(({ result }) => result)).toEqual(opened.map(() => 'ok'));
    expect((await ledger.call(`accounts/${closed}`, { closed: true }, 'PATCH')).status).toBe(200);
    return ledger;
  }

  /** Returns a new id. Every ledger generates the same sequence. */
  id(): string {
    return `00000000-0000-4000-8000-${String(++this.ids).padStart(12, '0')}`;
  }

  /** Sends the transfers in order, and returns the status, result and replay flag of each. */
  async send(...bodies: readonly Record<string, unknown>[]): Promise<string[]> {
    const results: string[] = [];
    for (const body of bodies) {
      const answer = await this.call('transfers', { request_id: this.id(), ...body });
      const { code = 'ok' } = (await answer.json()) as { readonly code?: string };
      results.push(`${answer.status} ${code}${answer.headers.has('idempotency-replayed') ? ' again' : ''}`);
    }
    return results;
  }

  /** Sends the transfers as one transaction, and returns its status and result. */
  async link(id: string, ...transfers: readonly Record<string, unknown>[]): Promise<string> {
    const answer = await this.call('transactions', { id, transfers });
    const { code = 'ok' } = (await answer.json()) as { readonly code?: string };
    return `${answer.status} ${code}${answer.headers.has('idempotency-replayed') ? ' again' : ''}`;
  }

  /** Lists all pages of transfers, without the fields that depend on their position in a log. */
  async list(filter: Parameters<LedgerClient['listTransfers']>[0]): Promise<unknown[]> {
    const transfers: ListedTransfer[] = [];
    for (let pages = 0, pageToken = ''; pages === 0 || pageToken !== ''; pages++) {
      expect(pages).toBeLessThan(100);
      const page = await this.client.listTransfers({ ...filter, pageToken });
      transfers.push(...page.transfers);
      pageToken = page.nextPageToken;
    }
    return transfers.map(({ changedHold, hold = changedHold, ...transfer }: ListedTransfer) => {
      const { amount, status, resolvedBy, expiresAt } = hold ?? {};
      const held = { amount, status, resolvedBy, expires: expiresAt !== undefined };
      return { ...transfer, offset: 0, timestamp: 0, debitHandle: 0n, creditHandle: 0n, held };
    });
  }

  private call(path: string, body: Record<string, unknown>, method = 'POST'): Promise<Response> {
    return fetch(`${this.url}/${path}`, { method, body: JSON.stringify(body) });
  }
}

describe('a ledger of several partitions answers like one of a single partition', () => {
  let server: TestPostgres;
  let clusters: readonly ClusterInProcess[] = [];
  let one: Ledger;
  let several: Ledger;
  let databaseOfSeveral: string;

  beforeAll(async () => {
    server = await start();
    // The embedded Postgres runs the same statements at a much higher cost.
    databaseOfSeveral = [await server.createDatabase(), 'embedded'][testSize(0, 1)]!;
    clusters = await Promise.all([
      ClusterInProcess.start({ nodes: 1, database: server.url }),
      ClusterInProcess.start({ nodes: 1, database: databaseOfSeveral, flags: ['--partitions', String(PARTITIONS)] }),
    ]);
    [one, several] = (await Promise.all(clusters.map((cluster) => Ledger.on(cluster)))) as [Ledger, Ledger];
    // On a busy machine, the start of the embedded Postgres can outlast the client's timeout.
    await clusters[1]!.node(0).until('the projection', START_TIMEOUT_MS, async () => {
      return (await several.client.status())[0]?.status?.projection === 'running';
    });
  });

  afterAll(async () => {
    await Promise.all([one, several].map((ledger) => ledger?.client.close()));
    await Promise.all(clusters.map((cluster) => cluster.close()));
    await server?.stop();
  });

  /** Runs the same request on both ledgers, checks that the responses are equal, and returns the response. */
  async function alike<T>(ask: (ledger: Ledger) => Promise<T>): Promise<T> {
    const expected = await ask(one);
    expect(await ask(several)).toEqual(expected);
    return expected;
  }

  test('to payments', async () => {
    const results = await alike(async (ledger) => {
      const request_id = ledger.id();
      const again = { ...PAYMENT, request_id };
      return ledger.send(
        again,
        again,
        { ...again, amount: '2' },
        { ...again, from: other },
        { ...again, from: other, kind: 'pending' },
        ...[
          { from: 'nobody' },
          { to: 'nobody' },
          { from: poor, to: payer },
          { to: small, amount: '6' },
          { to: closed },
        ].map((change) => ({ ...PAYMENT, ...change })),
        ...[{ to: euro }, { amount: '0.001' }].map((change) => ({ ...PAYMENT, ...change })),
      );
    });
    expect(results.slice(0, 4)).toEqual([
      '201 ok',
      '201 ok again',
      '409 exists_with_different_amount',
      '409 exists_with_different_debit_account',
    ]);
  });

  test('for transfers that follow a payment or a hold', async () => {
    const results = await alike(async (ledger) => {
      const [hold, request_id, back] = [ledger.id(), ledger.id(), ledger.id()];
      const [post, again] = [
        { kind: 'post', pending_id: hold },
        { reverses: request_id, request_id: back, amount: '1' },
      ];
      return ledger.send(
        { ...PAYMENT, request_id: hold, kind: 'pending', amount: '5' },
        { ...post, amount: '6' },
        { ...post, from: other },
        { ...post, request_id, amount: '2' },
        { ...post, request_id, amount: '2' },
        { ...post, request_id, from: other },
        post,
        { reverses: hold },
        again,
        again,
        { ...again, request_id: ledger.id(), amount: '1.01' },
        { reverses: request_id, from: payer, to: shop },
      );
    });
    expect(results[2]).toBe('422 pending_transfer_has_different_accounts');
  });

  test('for an id that a transfer of any kind has used', async () => {
    const results = await alike(async (ledger) => {
      const [hold, paid, posted, back, away] = Array.from({ length: 5 }, () => ledger.id());
      const first = await ledger.send(
        { ...PAYMENT, request_id: hold, kind: 'pending' },
        { ...PAYMENT, request_id: paid },
        { request_id: posted, kind: 'post', pending_id: hold },
        { request_id: back, reverses: paid, amount: '0.50' },
        { request_id: away, from: other, to: near, amount: '1' },
        { ...PAYMENT, kind: 'pending', request_id: ledger.id() },
      );
      expect(first).toEqual(first.map(() => '201 ok'));
      const pending_id = ledger.id();
      await ledger.send({ ...PAYMENT, request_id: pending_id, kind: 'pending' });
      const seconds = [hold, paid, posted, back, away].flatMap((request_id) => [
        { request_id, kind: 'post', pending_id },
        { request_id, kind: 'void', pending_id },
        { request_id, reverses: paid, amount: '0.10' },
        { request_id, from: other, to: shop, amount: '1' },
      ]);
      return ledger.send(...seconds);
    });
    expect(results.filter((result) => !result.startsWith('409 exists_with_different_'))).toEqual([]);
  });

  test('for transactions that are retried in whole or in part', async () => {
    const results = await alike(async (ledger) => {
      const [first, second, third] = [shop, near, shop].map((to) => ({ ...PAYMENT, to, request_id: ledger.id() }));
      const alone = { ...PAYMENT, request_id: ledger.id() };
      const [a, b, c] = [first!, second!, third!];
      return [
        await ledger.link('whole', a, b, c),
        await ledger.link('whole', a, b, c),
        await ledger.link('whole', a, b),
        await ledger.link('whole', a),
        await ledger.link('whole', b, c),
        await ledger.link('whole', b, a, c),
        await ledger.link('other', a, b, c),
        await ledger.link('twice', alone, alone),
        ...(await ledger.send(alone)),
        await ledger.link('alone', alone),
      ];
    });
    const differs = '409 exists_with_different_transfers';
    const expected = ['201 ok', '201 ok again', differs, differs, differs, differs, '409 exists', '409 exists'];
    expect(results).toEqual([...expected, '201 ok', '409 exists']);
  });

  test('in lists of transfers and statements', async () => {
    const fromTime = Date.now() * 1_000;
    const lists = await alike(async (ledger) => {
      const { client } = ledger;
      const payment = { debitAccount: payer, creditAccount: shop, amount: '4' };
      await client.transfer({ ...payment, id: 'paid' });
      await client.reverse('paid', { id: 'back', amount: '1' });
      await client.hold({ ...payment, id: 'held', timeoutMs: 60_000 });
      await client.post('held', { id: 'posted', amount: '2' });
      await client.hold({ ...payment, id: 'dropped' });
      await client.void('dropped', { id: 'voided' });
      await client.hold({ ...payment, id: 'late', timeoutMs: 1 });
      const list = (filter: object): Promise<unknown[]> => ledger.list({ fromTime, ...filter });
      for (const account of [payer, shop])
        await until('the expiry', async () => (await list({ account, kinds: ['expiry'] })).length > 0);
      const filters = [
        {},
        { account: payer },
        { account: shop },
        { account: payer, newestFirst: true },
        { ids: ['back', 'held'] },
      ];
      const ofKinds = KINDS.flatMap((kind) => [{ kinds: [kind] }, { account: shop, kinds: [kind] }]);
      const found: unknown[][] = [];
      for (const filter of [...filters, ...ofKinds]) found.push(await list(filter));
      return found;
    });
    const expired = { kind: 'expiry', pendingId: 'late', debitAccount: payer, creditAccount: shop };
    const some = (transfer: object): unknown => expect.objectContaining(transfer);
    for (const list of lists.slice(0, 4)) {
      const back = some({ id: 'back', reverses: 'paid', pendingId: '' });
      const held = some({ id: 'late', kind: 'pending', held: some({ status: 'expired' }) });
      expect(list).toEqual(expect.arrayContaining([back, held, some(expired)]));
    }
  });

  test('in the lists of a payee, with the refused payments from all partitions', async () => {
    const fromTime = Date.now() * 1_000;
    const lists = await alike(async (ledger) => {
      const to = small;
      await ledger.send(
        { from: poor, to, amount: '1' },
        { from: payer, to, amount: '2' },
        { from: payer, to, amount: '9' },
        { from: other, to, amount: '9' },
        { from: small, to: shop, amount: '1' },
        { from: 'nobody', to, amount: '1' },
        { from: poor, to, amount: '1', kind: 'pending' },
        { from: other, to, amount: '1' },
      );
      const members = [payer, poor].map((from) => ({ from, to, amount: '1', request_id: ledger.id() }));
      await ledger.link('short', ...members);
      const orders = [{}, { newestFirst: true }, { by: 'effective' }] as const;
      const filters = [
        ...orders.flatMap((order) => [1, 3, 100].map((pageSize) => ({ ...order, pageSize }))),
        { side: 'credit' },
        { side: 'debit' },
        { results: ['insufficient_funds'] },
        { minAmount: '9' },
        { account: payer },
        { account: poor },
        { ids: [members[1]!.request_id] },
      ];
      const found: unknown[][] = [];
      for (const filter of filters)
        found.push(await ledger.list({ account: small, fromTime, results: ['any'], ...(filter as object) }));
      return found;
    });
    expect(lists[0]).toHaveLength(9);
    expect(lists[1]).toEqual(lists[0]);
  });

  test('in the SQL views, which also show how a cross-partition hold ended', async () => {
    const rows = await alike(({ client }) => Promise.all(VIEWS.map(async (sql) => (await client.sql(sql)).rows)));
    expect(rows.map((view) => view.length > 0)).toEqual(VIEWS.map(() => true));
    const ids = ['held', 'dropped', 'late'];
    const { rows: sagas } = await several.client.sql(
      `SELECT id, phase FROM sagas WHERE id IN ('held', 'dropped', 'late') ORDER BY began_at`,
    );
    const ended = ['posted', 'voided', 'expired'];
    expect(sagas).toEqual(ids.map((id, i) => [id, ended[i]]));
    const sides = await Promise.all(ids.map((id) => several.client.sagas({ id })));
    expect(sides.map((both) => both.map(({ status }) => status))).toEqual(ended.map((status) => [status, status]));
  });

  test('and its rows, in the embedded Postgres and on a server, can be verified and rebuilt', async () => {
    await Promise.all(clusters.map((cluster) => auditAndClose(cluster.nodes, () => cluster.stop(0))));
    const node = { dataDir: clusters[1]!.node(0).dataDir, files: new NodeFiles(), onProgress: () => undefined };
    const embedded = { ...node, database: { kind: 'embedded' } } as const;
    const live =
      databaseOfSeveral === 'embedded'
        ? embedded
        : { ...node, database: { kind: 'postgres', url: databaseOfSeveral } as const };
    const report = await checkProjection(live);
    expect(report).toMatchObject({ differences: [], comparedFrom: 0 });
    expect(report?.transfers).toBeGreaterThan(20);
    await rebuildProjection(embedded);
    expect(await checkProjection(embedded)).toMatchObject({ differences: [], accounts: report?.accounts });

    const onServer = { ...node, database: { kind: 'postgres', url: server.url } } as const;
    await expect(rebuildProjection(onServer)).rejects.toThrow('The database holds the rows of cluster');
    const database = await PostgresDatabase.connect(server.url);
    try {
      await database.script('DROP SCHEMA ledger CASCADE');
      await rebuildProjection(onServer);
      await database.script(`
        UPDATE ledger_0.crossings
           SET status = 'cancelled', payee_partition = 9, ledger = 'XXX', amount = 777, subject = 'x', began_at = 'epoch'
         WHERE id = 'paid';
        UPDATE ledger_2.transfers SET unknown_debit = 'other' WHERE id = 'paid'`);
      expect((await checkProjection(onServer))?.differences).toEqual([
        ...['status cancelled', 'payee_partition 9', 'ledger XXX', 'amount 777', 'subject x', 'began_at 1970'].map(
          (value) => expect.stringMatching(`^Partition 0: The side of a cross-partition transfer .* has ${value}`),
        ),
        expect.stringMatching(/^Partition 2: The transfer .* has unknown_debit other/),
      ]);
      await rebuildProjection(onServer);
      expect(await checkProjection(onServer)).toMatchObject({ differences: [], accounts: report?.accounts });
      const { rows } = await database.query(`SELECT phase FROM ledger.sagas WHERE id = 'paid'`);
      expect(rows).toEqual([{ phase: 'posted' }]);
    } finally {
      await database.close();
    }
  });
});
