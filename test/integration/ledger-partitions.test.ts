import { randomUUID } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { type BalanceView, LedgerClient, partitionOfKey, verifyConsistency, verifyProof } from '../../src/client';
import { decodePositions, encodeToken } from '../../src/placement/consistency-token';
import { joinProofs, splitProof } from '../../src/proof/two-record-proof';
import { ledgerOutput } from '../cli/ledger/run-command';
import { ClusterInProcess, FIRST_LEADER, STEADY } from '../support/cluster-process';
import { start, type TestPostgres } from '../support/postgres';
import { testSize } from '../support/test-size';
import { until } from '../support/until';

const PARTITIONS = 2;
const TRANSFERS = testSize(120, 400);
const IN_FLIGHT = 16;

/** Returns the first names of this form that map to the partition. */
function namesIn(partition: number, prefix: string, count: number): string[] {
  const names: string[] = [];
  for (let i = 0; names.length < count; i++) {
    if (partitionOfKey(`${prefix}-${i}`, PARTITIONS) === partition) names.push(`${prefix}-${i}`);
  }
  return names;
}

const [payerA, payerB] = [0, 1].map((partition) => namesIn(partition, 'payer', 1)[0]!) as [string, string];
const [shopA, shopB] = [0, 1].map((partition) => namesIn(partition, 'shop', 1)[0]!) as [string, string];

describe('a ledger of two partitions on three nodes', () => {
  let postgres: TestPostgres;
  let cluster: ClusterInProcess;
  let client: LedgerClient<'return'>;

  beforeAll(async () => {
    postgres = await start();
    const databases = ['off', 'off', postgres.url];
    cluster = await ClusterInProcess.start({
      nodes: 3,
      databases,
      processes: [FIRST_LEADER],
      flags: [...STEADY, '--partitions', String(PARTITIONS)],
    });
    client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000, refusals: 'return' });
    const opened = await client.openAccounts([
      ...[payerA, payerB].map((name) => ({ name, ledger: 'USD', minBalance: '-1000' })),
      ...[shopA, shopB].map((name) => ({ name, ledger: 'USD' })),
    ]);
    expect(opened.map(({ result }) => result)).toEqual(['ok', 'ok', 'ok', 'ok']);
  });

  afterAll(async () => {
    await client?.close();
    await cluster?.close();
    await postgres?.stop();
  });

  function ledger(node: number, ...args: string[]): Promise<string> {
    return ledgerOutput(['--addr', cluster.addresses[node]!, '--timeout', '60s', ...args]);
  }

  async function postedOn(node: number, account: string): Promise<string> {
    const one = await LedgerClient.connect({
      addresses: [cluster.addresses[node]!],
      timeoutMs: 60_000,
      refusals: 'return',
    });
    try {
      return (await one.balance(account)).posted;
    } finally {
      await one.close();
    }
  }

  test('moves money inside a partition and between them, whichever node is asked', async () => {
    const transfers = [
      [payerA, shopA],
      [payerA, shopB],
      [payerB, shopA],
    ] as const;
    for (const [node, [from, to]] of transfers.entries()) {
      const id = randomUUID();
      const first = await ledger(node, 'transfer', from, to, '1.50', '--id', id);
      const again = await ledger((node + 1) % 3, 'transfer', from, to, '1.50', '--id', id);
      for (const said of [first, again]) expect(said).toMatch(/^result +ok\b/m);
    }
    for (const node of [0, 1, 2]) {
      const balances = await Promise.all([payerA, payerB, shopA, shopB].map((name) => postedOn(node, name)));
      expect(balances).toEqual(['-3.00', '-1.50', '3.00', '1.50']);
    }
  });

  test('holds money for a payee in another partition, and reverses a payment', async () => {
    const [payer, shop] = [payerA, shopB];
    const before = await Promise.all([payer, shop].map((name) => client.balance(name)));
    const moved = async (): Promise<string[]> => {
      const now = await Promise.all([payer, shop].map((name) => client.balance(name)));
      return now.map(({ posted, debitsPending, creditsPending }, i) => {
        const change = (Number(posted) - Number(before[i]!.posted)).toFixed(2);
        return `${change} and ${debitsPending}/${creditsPending} on hold`;
      });
    };
    const hold = (amount: string, timeoutMs?: number) =>
      client.hold({ debitAccount: payer, creditAccount: shop, amount, ...(timeoutMs && { timeoutMs }) });
    const [posted, voided] = [await hold('5.00'), await hold('2.00')];
    expect(posted).toMatchObject({ result: 'ok', amountHeld: '5.00', amountMoved: '0.00' });
    expect(await moved()).toEqual(['0.00 and 7.00/0.00 on hold', '0.00 and 0.00/7.00 on hold']);
    const payment = await client.post(posted.id, { id: randomUUID(), amount: '3.00' });
    expect(payment).toMatchObject({ result: 'ok', amountMoved: '3.00' });
    expect(await client.post(posted.id, { id: payment.id, amount: '3.00' })).toMatchObject({
      result: 'ok',
      replayed: true,
      amountMoved: '3.00',
      offset: payment.offset,
    });
    expect(await client.post(posted.id)).toMatchObject({ result: 'pending_transfer_already_posted' });
    expect(await client.void(voided.id)).toMatchObject({ result: 'ok', amountMoved: '0.00' });
    expect(await moved()).toEqual(['-3.00 and 0.00/0.00 on hold', '3.00 and 0.00/0.00 on hold']);
    // The payer's partition removes the transfer from its open list shortly after the response.
    let sides = await client.sagas({ id: payment.id });
    while (sides[0]?.status === 'posting') sides = await client.sagas({ id: payment.id });
    expect(sides).toMatchObject([
      { side: 'payer', status: 'posted', amount: '3.00' },
      { side: 'payee', status: 'posted' },
    ]);
    const back = await client.reverse(payment.id, { amount: '1.00' });
    expect(back).toMatchObject({ result: 'ok', amountMoved: '1.00' });
    expect(await client.reverse(payment.id)).toMatchObject({ result: 'reversed_transfer_amount_exceeded' });
    expect(await client.getTransfer(payment.id)).toMatchObject({ kind: 'post', reversedBy: [back.id] });
    const expiring = await hold('1.00', 300);
    const deadline = performance.now() + 120_000;
    while ((await moved()).join() !== '-2.00 and 0.00/0.00 on hold,2.00 and 0.00/0.00 on hold') {
      if (performance.now() > deadline) throw new Error(`The hold has not ended: ${(await moved()).join()}`);
      await pause(50);
    }
    expect(await client.getTransfer(expiring.id)).toMatchObject({ hold: { status: 'expired' } });
  });

  test('gives the same results over HTTP and through the command', async () => {
    const http = `http://${cluster.node(1).addresses.http}/api/v1`;
    const before = await client.balance(shopB);
    const body = JSON.stringify({ request_id: randomUUID(), from: payerA, to: shopB, amount: '2.00', code: 7 });
    const send = async (): Promise<[number, unknown, string | null]> => {
      const headers = { 'content-type': 'application/json' };
      const answer = await fetch(`${http}/transfers`, { method: 'POST', headers, body });
      return [answer.status, await answer.json(), answer.headers.get('idempotency-replayed')];
    };
    const done = { from: payerA, to: shopB, amount_moved: '2.00', result: 'ok' };
    expect(await send()).toEqual([201, expect.objectContaining(done), null]);
    expect(await send()).toEqual([201, expect.objectContaining(done), 'true']);
    const get = async (path: string): Promise<unknown> => (await fetch(`${http}/${path}`)).json();
    const posted = (Number(before.posted) + 2).toFixed(2);
    expect(await get(`accounts/${shopB}/balance`)).toMatchObject({ account: shopB, posted });
    expect(await get('accounts')).toMatchObject({ accounts: expect.arrayContaining([expect.anything()]) as unknown });
  });

  test('takes a snapshot of every partition', async () => {
    await ledger(0, 'snapshot');
    const servers = await client.status();
    const { groups = [] } = servers.find(({ address }) => address === cluster.addresses[0])?.status ?? {};
    expect(groups.slice(0, PARTITIONS).map(({ snapshotIndex }) => snapshotIndex > 0)).toEqual([true, true]);
  });

  test('shows the rows of all partitions to SQL', async () => {
    const id = randomUUID();
    const { token } = await client.transfer({ id, debitAccount: payerB, creditAccount: shopA, amount: '0.75' });
    const select = (sql: string): Promise<string> => ledger(2, 'sql', '--csv', '--token', token, sql);
    expect(await select(`SELECT phase, debit_account, credit_account, amount FROM sagas WHERE id = '${id}'`)).toBe(
      `phase,debit_account,credit_account,amount\nposted,${payerB},${shopA},0.75\n`,
    );
    const { posted } = await client.balance(shopA);
    expect(await select(`SELECT posted FROM account_balances WHERE account = '${shopA}'`)).toBe(`posted\n${posted}\n`);
  });

  test('shows transactions with payers in both partitions in SQL and in lists', async () => {
    const pay = (id: string, debitAccount: string, creditAccount: string, amount: string) => {
      return { id: `${id} ${debitAccount}`, debitAccount, creditAccount, amount };
    };
    const both = (id: string, last: string) => {
      return { id, transfers: [pay(id, payerA, shopB, '0.20'), pay(id, payerB, shopA, last)] };
    };
    expect(await client.transaction(both('too much', '5000.00'))).toMatchObject({ result: 'insufficient_funds' });
    const { result, token } = await client.transaction(both('linked', '0.30'));
    expect(result).toBe('ok');
    const sagas = 'SELECT id, phase, debit_account, credit_account, amount FROM sagas';
    const text = await ledger(2, 'sql', '--csv', '--token', token, `${sagas} WHERE id LIKE 'linked %' ORDER BY id`);
    expect(text.trim().split('\n').slice(1)).toEqual(
      [`linked ${payerA},posted,${payerA},${shopB},0.20`, `linked ${payerB},posted,${payerB},${shopA},0.30`].sort(),
    );
    const reader = await LedgerClient.connect({
      addresses: [cluster.addresses[2]!],
      timeoutMs: 60_000,
      refusals: 'return',
    });
    for (const [account, amount, payer] of [
      [shopB, '0.20', payerA],
      [shopA, '0.30', payerB],
    ] as const) {
      const page = await reader.listTransfers({
        account,
        newestFirst: true,
        pageSize: 1,
        consistency: { atLeast: token },
      });
      expect(page.transfers).toMatchObject([
        { id: `linked ${payer}`, amountMoved: amount, debitAccount: payer, kind: 'plain' },
      ]);
    }
    await reader.close();
  });

  test('shows the history of accounts in all partitions', async () => {
    const reader = await LedgerClient.connect({
      addresses: [cluster.addresses[2]!],
      timeoutMs: 60_000,
      refusals: 'return',
    });
    const before = await client.balance(shopB);
    const { token } = await client.transfer({ debitAccount: payerA, creditAccount: shopB, amount: '0.10', code: 9 });
    const after = await client.balance(shopB);
    const options = { consistency: { atLeast: token } } as const;
    const page = await reader.listTransfers({ account: shopB, newestFirst: true, pageSize: 1, ...options });
    const [last] = page.transfers;
    const balance = after.posted;
    expect(last).toMatchObject({
      debitAccount: payerA,
      creditAccount: shopB,
      kind: 'plain',
      code: 9,
      entry: { balance },
    });
    const at = { offset: last!.offset - 1 };
    expect(await reader.balance(shopB, { at, ...options })).toMatchObject({ posted: before.posted });
    const next = await reader.listTransfers({
      account: shopB,
      newestFirst: true,
      pageSize: 1,
      pageToken: page.nextPageToken,
    });
    expect(next.transfers[0]).toMatchObject({ entry: { balance: before.posted } });
    for (const newestFirst of [false, true]) {
      const whole = await reader.listTransfers({ newestFirst, pageSize: 100, ...options });
      const all = whole.transfers.map(({ id }) => id);
      expect(all).toContain(last!.id);
      const times = whole.transfers.map(({ timestamp }) => (newestFirst ? -timestamp : timestamp));
      expect(times).toEqual([...times].sort((a, b) => a - b));
      const paged: string[] = [];
      for (let pageToken = ''; paged.length === 0 || pageToken !== '';) {
        const part = await reader.listTransfers({ newestFirst, pageSize: 2, pageToken, ...options });
        paged.push(...part.transfers.map(({ id }) => id));
        pageToken = part.nextPageToken;
      }
      expect(paged).toEqual(all);
    }
    await reader.close();
  });

  test('dry-runs cross-partition transfers', async () => {
    const before = await client.balance(shopA);
    const pay = (debitAccount: string, creditAccount: string, amount: string) => {
      return { id: randomUUID(), debitAccount, creditAccount, amount };
    };
    const transfers = [pay(payerB, shopA, '7'), pay(shopA, shopB, '7'), pay(payerA, 'nobody', '1')];
    const tried = await client.dryRun({ transfers });
    expect(tried.transfers.map(({ result }) => result)).toEqual(['ok', 'ok', 'credit_account_not_found']);
    expect(tried.balances.find(({ account }) => account === shopA)).toMatchObject({ posted: before.posted });
    expect(await client.balance(shopA)).toMatchObject({ posted: before.posted, version: before.version });
  });

  test('dry-runs several batches in a row on a copy of all partitions', async () => {
    const accounts = namesIn(1, 'tried', 1).map((name) => ({ name, ledger: 'USD' }));
    const tried = accounts[0]!.name;
    const first = { id: 'tried', debitAccount: payerA, creditAccount: tried, amount: '7' };
    const second = [
      first,
      { id: 'tried back', debitAccount: tried, creditAccount: shopA, amount: '5' },
      { id: 'tried too much', debitAccount: tried, creditAccount: shopA, amount: '5' },
    ];
    const trial = client.dryRunStream();
    try {
      await trial.send({ accounts, transfers: [first] });
      const { transfers } = await trial.send({ transfers: second });
      expect(transfers.map(({ result, replayed }) => [result, replayed])).toEqual([
        ['ok', true],
        ['ok', false],
        ['insufficient_funds', false],
      ]);
      const balances: BalanceView[] = [];
      for await (const page of trial.balances()) balances.push(...page);
      expect(balances.map(({ account }) => account)).toEqual([tried, payerA, shopA]);
      expect(balances[0]).toMatchObject({ posted: '2.00' });
    } finally {
      trial.cancel();
    }
    await expect(client.balance(tried)).rejects.toMatchObject({ reason: 'ACCOUNT_NOT_FOUND' });
  });

  test('proves transfers and signs heads in each partition', async () => {
    const nodes = (await client.status()).flatMap(({ status }) => status ?? []);
    const keys = new Map(nodes.map(({ nodeId, publicKey }) => [nodeId, Buffer.from(publicKey, 'base64')]));
    const published = { clusterId: client.clusterId, keys };
    const older = await client.head('', { partition: 1 });
    const inside = await client.transfer({ debitAccount: payerB, creditAccount: shopB, amount: '0.20' });
    const proof = await client.proof(inside.id);
    expect(proof.head.group).toBe(1);
    expect(verifyProof(proof, published)).toMatchObject({ id: inside.id, result: 'ok', amount: '0.20' });
    const longer = await client.consistencyProof(older);
    expect(longer.newer).toMatchObject({ group: 1 });
    verifyConsistency(longer, published);
    const crossTransfer = await client.transfer({ debitAccount: payerB, creditAccount: shopA, amount: '0.20' });
    const both = await client.proof(crossTransfer.id, { wholeBatch: true });
    const command = { kind: 'transfer', credit: { name: shopA } };
    expect(verifyProof(both, published)).toMatchObject({ kind: 'batch', result: 'ok', amount: '0.20', command });
    const excerpt = await client.proof(crossTransfer.id);
    expect(verifyProof(excerpt, published)).toMatchObject({ kind: 'excerpt', result: 'ok', amount: '0.20', command });
    const { start, decision } = splitProof(both)!;
    expect(() => verifyProof(start, published)).toThrow('does not have its decision');
    expect(() => verifyProof(decision, published)).toThrow('is not the transfer');
    const refused = { id: 'far too much', debitAccount: payerB, creditAccount: shopA, amount: '1000000' };
    await client.transfers([refused]);
    const refusal = await client.proof(refused.id);
    expect(verifyProof(refusal, published)).toMatchObject({ result: 'insufficient_funds', amount: '0.00' });
    const other = splitProof(
      await client.proof((await client.transfer({ ...refused, id: 'next', amount: '0.01' })).id),
    )!;
    expect(() => verifyProof(joinProofs(other.start, other.start), published)).toThrow('does not decide');
    await expect(client.head('', { partition: 2 })).rejects.toMatchObject({ reason: 'GROUP_NOT_FOUND' });
  });

  test("creates a ledger in all partitions, and reads at a token's positions", async () => {
    await client.createLedgers([{ code: 'EUR', scale: 3 }]);
    const names = [0, 1].map((partition) => namesIn(partition, 'euro', 1)[0]!);
    const opened = await client.openAccounts(names.map((name) => ({ name, ledger: 'EUR', minBalance: '-5' })));
    expect(opened.map(({ result }) => result)).toEqual(['ok', 'ok']);
    const [from, to] = names as [string, string];
    const { result } = await client.transfer({ debitAccount: from, creditAccount: to, amount: '0.125' });
    expect(result).toBe('ok');
    const { accounts } = await client.listAccounts({ ledger: 'EUR', consistency: 'at-least' });
    const posted = new Map(accounts.map(({ account, balance }) => [account.name, balance.posted]));
    expect(names.map((name) => posted.get(name))).toEqual(['-0.125', '0.125']);
  });

  test("tracks a client's writes in each partition", async () => {
    const one = await LedgerClient.connect({
      addresses: [cluster.addresses[0]!],
      timeoutMs: 60_000,
      refusals: 'return',
    });
    const pay = (from: string, to: string) => one.transfer({ debitAccount: from, creditAccount: to, amount: '0.25' });
    // Both transfers are in one batch.
    await Promise.all([pay(payerA, shopA), pay(payerB, shopB)]);
    expect(decodePositions(one.clusterId, one.newestToken)).toEqual([
      { group: 0, index: expect.any(Number) as number },
      { group: 1, index: expect.any(Number) as number },
    ]);
    await one.close();
  });

  test('accepts a multi-partition token for one partition, and refuses one that names an unknown partition', async () => {
    const { token } = await client.transfer({ debitAccount: payerA, creditAccount: shopB, amount: '0.25' });
    // A completed transfer is listed only until the payer's partition finishes it. The test timeout ends this loop
    // otherwise.
    while ((await client.sagas({ partition: 1, consistency: { atLeast: token } })).length > 0);
    const stranger = encodeToken(client.clusterId, { group: 2, index: 1 });
    const reason = { reason: 'TOKEN_INVALID', message: expect.stringContaining('group 2') as unknown };
    await expect(client.balance(shopA, { consistency: { atLeast: stranger } })).rejects.toMatchObject(reason);
  });

  test('shows balance changes in all partitions to watchers', async () => {
    const one = await LedgerClient.connect({
      addresses: [cluster.addresses[2]!],
      timeoutMs: 60_000,
      refusals: 'return',
    });
    const watch = one.watchBalances([shopA, shopB]);
    const seen = new Map<string, string>();
    /** Polls until the account has this balance. The test timeout ends the loop otherwise. */
    const shows = async (account: string, posted: string): Promise<void> => {
      while (seen.get(account) !== posted) {
        const { value } = await watch.next();
        for (const balance of value?.balances ?? []) seen.set(balance.account, balance.posted);
      }
    };
    for (const shop of [shopB, shopA, shopB]) {
      const { posted } = await client.balance(shop);
      await shows(shop, posted);
      await client.transfer({ debitAccount: payerA, creditAccount: shop, amount: '0.50' });
      await shows(shop, (Number(posted) + 0.5).toFixed(2));
    }
    await watch.return();
    await one.close();
  });

  test('applies every transfer once while a node is killed', async () => {
    const before = await Promise.all([shopA, shopB].map((name) => client.balance(name)));
    let next = 0;
    const worker = async (): Promise<void> => {
      while (next < TRANSFERS) {
        const i = next++;
        const [from, to] = [i % 2 === 0 ? payerA : payerB, i % 4 < 2 ? shopA : shopB];
        const transfer = { id: randomUUID(), debitAccount: from, creditAccount: to, amount: '0.01' };
        let { result } = await client.transfer(transfer);
        // Retry while the other partition has no leader. The test timeout ends this loop if it never gets one.
        while (result === 'transfer_under_way') ({ result } = await pause(50).then(() => client.transfer(transfer)));
        if (result !== 'ok') throw new Error(`Transfer ${i} was refused: ${result}.`);
      }
    };
    const kill = async (): Promise<void> => {
      await until('a quarter is sent', () => next >= TRANSFERS / 4);
      await cluster.kill9(FIRST_LEADER);
      await cluster.restart(FIRST_LEADER);
    };
    await Promise.all([kill(), ...Array.from({ length: IN_FLIGHT }, worker)]);
    const more = (posted: string): string => (Number(posted) + TRANSFERS / 200).toFixed(2);
    for (const node of [0, 1, 2]) {
      const balances = await Promise.all([shopA, shopB].map((name) => postedOn(node, name)));
      expect(balances).toEqual(before.map(({ posted }) => more(posted)));
    }
  });
});
