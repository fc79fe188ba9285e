/** The options of `ledger` for grants, `up_to` and an amount in one ledger, and `ledger sweep`. Each test has its own ledger. */
import { LedgerClient } from '../../../src/client';
import { MAX_LATE_ROWS } from '../../../src/projection/history/late-changes-query';
import { ClusterInProcess } from '../../support/cluster-process';
import { start, type TestPostgres } from '../../support/postgres';
import { type CommandOptions, ledger, matching } from './run-command';

const micros = (day: string): number => Date.parse(day) * 1000;
const JUNE = micros('2020-06-01');

let postgres: TestPostgres | undefined;
let cluster: ClusterInProcess;
let client: LedgerClient<'return'>;
let number = 0;
let [code, owner, issued, expired] = ['', '', '', ''];

const run = (words: string, options?: CommandOptions) =>
  ledger(['--addr', cluster.addresses.join(), '--timeout=120s', '--quiet', ...words.split(' ')], options);
const sweep = (flags = '', options?: CommandOptions) =>
  run(`--output json sweep --to ${expired} --prefix ${owner} ${flags}`.trim(), options);
const posted = async (...names: string[]) => (await client.balances(names)).balances.map((balance) => balance.posted);

async function print(words: string): Promise<string> {
  const result = await run(words);
  expect(result).toMatchObject({ exitCode: 0 });
  return result.stdout;
}

/** Opens grants that were funded in May 2020. */
async function openGrants(suffixes: readonly string[], amount: string, expiresAt = JUNE): Promise<string[]> {
  const names = suffixes.map((suffix) => `${owner}:${suffix}`);
  await client.openAccounts(names.map((name) => ({ name, ledger: code, grant: { of: owner, expiresAt } })));
  const funding = { debitAccount: issued, amount, effectiveTime: '2020-05-01' };
  await client.transfers(names.map((creditAccount) => ({ ...funding, creditAccount })));
  return names;
}

async function newLedger(): Promise<void> {
  number += 1;
  [code, owner, issued, expired] = [`L${number}`, `{c${number}}`, `issued-${number}`, `expired-${number}`];
  await client.createLedgers([{ code, scale: 2 }]);
  await client.openAccounts([
    { name: issued, ledger: code, minBalance: null },
    ...[owner, expired].map((name) => ({ name, ledger: code })),
  ]);
}

describe.each([
  { partitions: 1, hasHistory: false },
  { partitions: 4, hasHistory: true },
])('with $partitions partitions', ({ partitions, hasHistory }) => {
  beforeAll(async () => {
    postgres = hasHistory ? await start() : undefined;
    const flags = ['--partitions', `${partitions}`, ...(partitions > 1 ? ['--placement-keys'] : [])];
    cluster = await ClusterInProcess.start({ nodes: 1, flags, databases: [postgres?.url ?? 'off'] });
    client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 120_000, refusals: 'return' });
  });

  beforeEach(newLedger);

  afterAll(async () => {
    await client?.close();
    await cluster?.close();
    await postgres?.stop();
  });

  test('the command opens, fills, shows and spends a grant', async () => {
    const may = `${owner}:may`;
    const terms = `--grant-of ${owner} --expires-at 2090-06-01 --time-zone Europe/Berlin --priority 0`;
    await print(`account open ${may} --ledger ${code} ${terms}`);
    expect(await print(`account get ${may}`)).toMatch(/expires at +2090-05-31T22:00.*\nexpired +no\npriority +0\n/);
    await print(`send 130 --from ${issued} --to ${may} --up-to ${may}=100 --to ${owner}=remaining`);
    const spend = `send 40 --from ${owner} --grants ${owner} --to ${expired} --return-balances`;
    expect(await print(`${spend} --dry-run`)).toMatch(/held +spendable\n[^]*\} .* 90\.00/);
    const spent = await print(spend);
    expect(spent).toMatch(/available +spendable\n[^]*\} +30\.00 +30\.00 +90\.00/);
    expect(await print(`balance ${owner} --grants`)).toMatch(/spendable +90\.00\n[^]*:may +0 +2090.* 60\.00 +60\.00/);
    expect(JSON.parse(await print(`--output json balance ${issued} --grants`))).toMatchObject({
      spendable: null,
      grants: [],
    });
    for (const words of [
      `account open ${may} --priority 1`,
      `account open ${may} --grant-of ${owner} --expires-at 0`,
      `send 1 --from ${owner} --grants ${may} --to ${expired}`,
      `send 1 --from ${owner} --to ${expired} --up-to ${expired}`,
      `balance ${owner} --grants --before 2020-01-01`,
    ])
      expect([words, (await run(words)).exitCode]).toEqual([words, 2]);
  });

  test('the client refuses an expiry of 0, which would mean never', async () => {
    for (const expiresAt of [0, '0']) {
      const opening = client.openAccounts([{ name: `${owner}:zero`, ledger: code, grant: { of: owner, expiresAt } }]);
      await expect(opening).rejects.toThrow('grant.expiresAt must not be 0');
    }
  });

  test('the command refunds an amount in one ledger', async () => {
    const first = { debitAccount: issued, creditAccount: owner, amount: '100' };
    await newLedger();
    await client.transaction({
      id: code,
      transfers: [first, { debitAccount: issued, creditAccount: owner, amount: '10' }],
    });
    await print(`reverse-transaction ${code} 2.50 --ledger ${code}`);
    expect(await posted(first.creditAccount, owner)).toEqual(['75.00', '7.50']);
  });

  test('a sweep takes only expired money that is not on hold, and later what the hold releases', async () => {
    const [[may], [future]] = [await openGrants(['may'], '100'), await openGrants(['next'], '5', micros('2090-01-01'))];
    await client.hold({ id: code, debitAccount: may!, creditAccount: issued, amount: '60', force: true });
    const part = { grant: may, amount: '40.00', result: 'ok', effectiveTime: JUNE - 1 };
    const ledgers = [{ ledger: code, to: expired, grants: 1, amount: '40.00', grantsLeft: 0, amountLeft: '0.00' }];
    expect((await sweep('--dry-run')).json()).toMatchObject([
      { ...part, id: null },
      { dryRun: true, ledgers },
    ]);
    expect(await posted(expired)).toEqual(['0.00']);
    const [done, sums] = (await sweep()).json();
    expect([done, sums]).toMatchObject([part, { dryRun: false, ledgers }]);
    expect((await client.getTransaction(done!['id'] as string)).transfers[0]!.effectiveTime).toBe(JUNE - 1);
    expect((await sweep()).json()).toMatchObject([{ ledgers: [{ grants: 0, amount: '0.00' }] }]);
    expect(await client.post(code, { amount: '45' })).toMatchObject({ result: 'ok' });
    expect(await print(`sweep --to ${expired} --prefix ${owner}`)).toMatch(
      /:may +15\.00 L\d+ +dated 2020-05-31T23:59:59/,
    );
    expect(await posted(may!, future!, expired)).toEqual(['0.00', '5.00', '55.00']);
  });

  test('a frozen or closed grant is reported, and swept once that is possible', async () => {
    const [frozen, closed, forced] = await openGrants(['frozen', 'closed', 'forced', 'plain'], '10');
    await client.updateAccounts([
      { account: frozen!, frozen: 'debits' },
      { account: closed!, closed: true },
      { account: forced!, frozen: 'all' },
    ]);
    const first = await sweep();
    expect(first).toMatchObject({
      exitCode: 1,
      stderr: matching(/^ledger: debit_account_frozen: some grants were not/),
    });
    expect(first.json().at(-1)).toMatchObject({ ledgers: [{ grants: 1, grantsLeft: 3, amountLeft: '30.00' }] });
    await client.updateAccounts([
      { account: frozen!, frozen: 'none' },
      { account: closed!, closed: false },
    ]);
    expect((await sweep()).json().at(-1)).toMatchObject({ ledgers: [{ grants: 2, grantsLeft: 1 }] });
    expect(await sweep('--force')).toMatchObject({ exitCode: 0 });
    expect(await posted(expired)).toEqual(['40.00']);
  });

  test('each ledger needs its own account', async () => {
    const earlier = { code, expired, grants: await openGrants(['may'], '3') };
    await newLedger();
    await openGrants(['may'], '4');
    expect(await run(`sweep --to ${expired} --to ${issued}`)).toMatchObject({ exitCode: 2 });
    expect(await run('sweep --to nobody')).toMatchObject({ exitCode: 1, stderr: matching(/account_not_found/) });
    const note = `The ledger ${earlier.code} has expired grants too`;
    expect(await run(`sweep --to ${expired} --dry-run`)).toMatchObject({ exitCode: 0, stderr: matching(note) });
    await print(`sweep --to ${expired} --to ${earlier.expired}`);
    expect(await posted(earlier.expired, expired)).toEqual(['3.00', '4.00']);
  });

  test('an interrupted sweep, and two at once, move everything once', async () => {
    await openGrants(
      Array.from({ length: 230 }, (_, i) => `${i}`),
      '2',
    );
    const controller = new AbortController();
    const interrupted = await sweep('', { signal: controller.signal, onOutput: () => controller.abort() });
    expect(interrupted).toMatchObject({ exitCode: 1, stderr: matching(/interrupted/) });
    expect(await posted(expired)).toEqual(['400.00']);
    const both = await Promise.all([sweep(), sweep()]);
    expect(both.map(({ exitCode }) => exitCode)).toEqual([0, 0]);
    expect(both.flatMap((result) => result.json().slice(0, -1))).toHaveLength(30);
    expect(await posted(expired)).toEqual(['460.00']);
  });

  test('a grant of a closed period is swept at the start of the open one', async () => {
    const [may] = await openGrants(['may'], '10');
    await client.accounting.closePeriod(code, JUNE, { accept: ['uncovered_accounts', 'unswept_grants'] });
    expect((await sweep()).json()[0]).toMatchObject({ grant: may, amount: '10.00', result: 'ok', effectiveTime: JUNE });
  });

  if (!hasHistory) return;

  test('a refund after the expiry is swept with its own time', async () => {
    const [may] = await openGrants(['may'], '100');
    await client.transfer({
      id: code,
      debitAccount: may!,
      creditAccount: issued,
      amount: '80',
      effectiveTime: '2020-05-09',
    });
    const refund = await client.transaction({ transfers: ['24', '6'].map((amount) => ({ reverses: code, amount })) });
    const parts = [
      { amount: '20.00', effectiveTime: JUNE - 1 },
      { amount: '30.00', effectiveTime: (await client.getTransaction(refund.id)).timestamp },
    ];
    for (const flags of ['--dry-run', ''])
      expect((await sweep(flags)).json()).toMatchObject([...parts, { ledgers: [{ grants: 1, amount: '50.00' }] }]);
    const { timestamp } = await client.reverse(code, { amount: '5' });
    expect((await sweep()).json()[0]).toMatchObject({ amount: '5.00', effectiveTime: timestamp });
    expect((await client.balance(may!, { before: { time: JUNE, by: 'effective' } })).posted).toBe('0.00');
  });

  test.each([
    ['2020-05-01', ['20.00', '50.00', '55.00']],
    ['2020-06-01', ['0.00', '50.00', '55.00']],
    ['2020-07-01', ['0.00', '0.00', '55.00']],
  ])('refunds are swept in their months if the books are closed before %s', async (closed, expected) => {
    const [may] = await openGrants(['may'], '100');
    const charge = { debitAccount: may!, creditAccount: issued, amount: '80', effectiveTime: '2020-05-09' };
    await client.transfer({ ...charge, id: code });
    await client.reverse(code, { amount: '30', effectiveTime: '2020-06-13' });
    await client.reverse(code, { amount: '5', effectiveTime: '2020-07-02' });
    await client.accounting.closePeriod(code, micros(closed), { accept: ['uncovered_accounts', 'unswept_grants'] });
    await Promise.all([sweep(), sweep()]);
    const ends = ['2020-06-01', '2020-07-01', '2020-08-01'].map((day) =>
      client.balance(expired, { before: { time: micros(day), by: 'effective' } }),
    );
    expect((await Promise.all(ends)).map((balance) => balance.posted)).toEqual(expected);
    expect(await posted(may!, expired)).toEqual(['0.00', '55.00']);
  });

  test('the refund of a capture after the expiry is not dated back, with or without an open hold', async () => {
    const [captured, held] = await openGrants(['captured', 'held'], '100');
    const charge = { creditAccount: issued, amount: '60', force: true };
    await client.transfer({ ...charge, id: code, debitAccount: captured!, effectiveTime: '2020-06-10' });
    await client.reverse(code, { effectiveTime: '2020-07-10' });
    await client.hold({ ...charge, debitAccount: held! });
    await client.transfer({ debitAccount: issued, creditAccount: held!, amount: '30' });
    await sweep();
    const before = { time: micros('2020-07-01'), by: 'effective' } as const;
    const inJune = await Promise.all([captured!, held!, expired].map((name) => client.balance(name, { before })));
    expect(inJune.map((balance) => balance.posted)).toEqual(['0.00', '60.00', '80.00']);
    expect(await posted(captured!, held!, expired)).toEqual(['0.00', '60.00', '170.00']);
  });

  test('a page of grants has the late changes of their statements, so only a busy grant needs a query of its own', async () => {
    const names: string[] = [];
    // Each grant has its own owner, so that they are spread over the partitions.
    for (const kind of ['quiet', 'dated', 'undated', 'held', 'busy', 'boundary']) {
      owner = `{c${number}-${kind}}`;
      await client.openAccounts([{ name: owner, ledger: code }]);
      names.push(...(await openGrants(['may'], '100', kind === 'boundary' ? JUNE + 5 : JUNE)));
    }
    const [quiet, dated, undated, held, busy, boundary] = names;
    const credit = (creditAccount: string, amount: string, effectiveTime?: number) =>
      client.transfer({ debitAccount: issued, creditAccount, amount, ...(effectiveTime && { effectiveTime }) });
    const debit = { debitAccount: dated!, creditAccount: issued, force: true };
    for (const time of [JUNE, JUNE + 1, JUNE + 1, JUNE + 2]) await credit(dated!, '2.50', time);
    await client.transfer({ ...debit, amount: '2.50', effectiveTime: JUNE + 2 });
    await client.transfer({ ...debit, amount: '1', effectiveTime: JUNE + 3 });
    expect(await client.transfer({ ...debit, amount: '999', force: false })).toMatchObject({
      result: 'insufficient_funds',
    });
    await credit(undated!, '3');
    await client.send({ amount: '4', from: [{ account: issued }], to: [{ account: undated! }] });
    await client.hold({ ...debit, id: code, debitAccount: held!, amount: '60' });
    await client.post(code, { amount: '45' });
    for (const time of [JUNE + 4, JUNE + 5]) await credit(boundary!, '7', time);
    await client.transfers(
      Array.from({ length: MAX_LATE_ROWS }, () => ({ debitAccount: issued, creditAccount: busy!, amount: '1' })),
    );
    const { accounts } = await client.listAccounts({ unswept: true, ledger: code, withLateChanges: true });
    const late = Object.fromEntries(accounts.map(({ account, lateChanges }) => [account.name, lateChanges]));
    const changesOf = async (account: string) =>
      (await client.listTransfers({ account, by: 'effective', fromTime: JUNE })).transfers
        .map(({ timestamp, entry }) => ({ effectiveTime: timestamp, change: entry!.change }))
        .filter(({ change }) => change !== '0.00');
    expect(late).toEqual({
      [quiet!]: [],
      [dated!]: [
        { effectiveTime: JUNE, change: '2.50' },
        { effectiveTime: JUNE + 1, change: '5.00' },
        { effectiveTime: JUNE + 3, change: '-1.00' },
      ],
      [undated!]: await changesOf(undated!),
      [held!]: await changesOf(held!),
      [boundary!]: [{ effectiveTime: JUNE + 5, change: '7.00' }],
      [busy!]: undefined,
    });
    expect([late[undated!], late[held!]]).toMatchObject([
      [{ change: '3.00' }, { change: '4.00' }],
      [{ change: '-45.00' }],
    ]);
    owner = `{c${number}-`;
    const queries = jest.spyOn(LedgerClient.prototype, 'iterateTransfers');
    expect(await sweep()).toMatchObject({ exitCode: 0 });
    expect(queries.mock.calls.map(([options]) => options?.account)).toEqual([busy]);
    queries.mockRestore();
    expect(await posted(expired)).toEqual(['682.50']);
  });

  test('totals with subaccounts are in the ledger of the parent', async () => {
    await openGrants(['a', 'b'], '10');
    expect(await print(`totals ${owner} --subaccounts`)).toMatch(new RegExp(`ledger +${code}\\n[^]*posted +20\\.00`));
    expect(await run('totals nobody --subaccounts')).toMatchObject({ exitCode: 2, stderr: matching(/--ledger/) });
  });

  test('the dry run of a close counts the grants that expire in its period', async () => {
    await openGrants(['a', 'b'], '10');
    await openGrants(['later'], '10', JUNE + 1);
    const close = `period close --ledger ${code} --before 2020-06-01 --dry-run`;
    expect(await run(close)).toMatchObject({
      stdout: matching(/grants to sweep +2/),
      stderr: matching(/ledger sweep/),
    });
    const api = `http://${cluster.node(0).addresses.http}/api/v1`;
    const body = JSON.stringify({ before: '2020-06-01', dry_run: true });
    const response = await fetch(`${api}/ledgers/${code}/close`, { method: 'POST', body });
    expect(await response.json()).toMatchObject({ unswept_grants: 2 });
    expect(await (await fetch(`${api}/accounts?unswept=true&ledger=${code}`)).json()).toMatchObject({
      accounts: { length: 3 },
    });
    await sweep();
    expect(await client.accounting.previewClose(code, JUNE)).not.toHaveProperty('unsweptGrants');
  });
});
