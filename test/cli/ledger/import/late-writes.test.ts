/** The write of an import is held back on real nodes, while its lease expires and another import gets the account. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { LedgerClient } from '../../../../src/client';
import type { GroupRuntime } from '../../../../src/group/group-runtime';
import type { SubmitRequest } from '../../../../src/group/node-port';
import { partitionOfAccount } from '../../../../src/placement/account-placement';
import { TURN_LEASE_MS } from '../../../../src/service/backend';
import { built } from '../../../support/built-module';
import { ClusterInProcess, STEADY } from '../../../support/cluster-process';
import { start, type TestPostgres } from '../../../support/postgres';
import { until } from '../../../support/until';
import { type CommandResult, ledger, matching } from '../run-command';

const prototypeOf = (path: string, name: string): any => built<any>(path)[name].prototype;
const locks = () => prototypeOf('node/peers/reconciliation-locks', 'ReconciliationLocks');
const LOST = { reason: 'IMPORT_TURN_LOST', outcomeUnknown: false };

let postgres: TestPostgres;
let cluster: ClusterInProcess;
let client: LedgerClient<'return'>;
const cleanUps: (() => unknown)[] = [];

/** Holds back the first matching call of a method of the nodes, before it runs or once it has its result. */
function hold(prototype: any, method: string, when: 'before' | 'after', matches: (...args: any[]) => boolean) {
  const original = prototype[method];
  let isUsed = false;
  const [reached, released] = [Promise.withResolvers<any>(), Promise.withResolvers<void>()];
  jest.spyOn(prototype, method).mockImplementation(async function (this: unknown, ...args: unknown[]) {
    if (isUsed || !matches(...args)) return original.apply(this, args);
    isUsed = true;
    const result = when === 'after' ? await original.apply(this, args) : undefined;
    reached.resolve(this);
    await released.promise;
    return when === 'after' ? result : original.apply(this, args);
  });
  cleanUps.push(released.resolve);
  return { reached: reached.promise, release: released.resolve };
}

/** Begins an import that has compared its file, and whose lease has expired whenever another one asks. */
async function firstImport(account: string, timeoutMs = 120_000) {
  await client.openAccounts([account, payerOf(account)].map((name) => ({ name, ledger: 'CAD' })));
  const { key } = await client.accounting.importTurn('take', { id: account, accounts: [account], isJournal: false });
  const turns = prototypeOf('node/peers/import-turns', 'ImportTurns');
  const { free } = turns;
  jest.spyOn(turns, 'free').mockImplementation(function (this: any, names) {
    for (const turn of this.turns.values()) if (turn.key === key) turn.until -= TURN_LEASE_MS;
    return free.call(this, names);
  });
  const sender = await LedgerClient.connectInTurn(
    { addresses: cluster.addresses, attemptTimeoutMs: 120_000, refusals: 'return' },
    key,
  );
  cleanUps.push(() => sender.close());
  const wages = { debitAccount: payerOf(account), creditAccount: account, amount: '900', ledger: 'CAD' };
  const pay = (returnBalances = false): Promise<unknown> =>
    sender
      .batch([{ ...wages, id: account, effectiveTime: Date.UTC(2025, 4, 2) * 1000, returnBalances }], { timeoutMs })
      .then(
        ([outcome]) => outcome,
        (error: unknown) => error,
      );
  return { key, pay };
}

/** With several partitions, the payer is in another one than the account. */
function payerOf(account: string): string {
  const [own, ...others] = [account, ...Array.from({ length: 20 }, (_, i) => `${account}-payer${i}`)];
  const partitionOf = (name: string): number => partitionOfAccount(name, client.layout.placement);
  return others.find((name) => partitionOf(name) !== partitionOf(own)) ?? others[0]!;
}

function second(kind: 'import' | 'reconcile', account: string): Promise<CommandResult> {
  const path = join(cluster.folder, `${account}.csv`);
  writeFileSync(path, 'Date,Description,Amount\n2025-05-02,Wages,900');
  const args =
    kind === 'import'
      ? `import ${path} --ledger CAD --derive-ids ${account} --own-account ${account} --set counter_account=boss`
      : `reconcile ${path} --account ${account} --apply --book boss --money-in credit`;
  return ledger(['--addr', cluster.addresses.join(), ...`--timeout 120s ${args} --profile bank`.split(' ')]);
}

/** Checks that no turn begins until `release`, and that the next import then finds the payment. */
async function expectWaitAndNoSecondPayment(account: string, release: () => void): Promise<void> {
  const rival = { id: `${account}-rival`, accounts: [account], isJournal: false };
  await expect(client.accounting.importTurn('take', rival, { timeoutMs: 1_000 })).rejects.toThrow();
  release();
  expect(await client.accounting.importTurn('take', rival)).toMatchObject({ granted: true });
  await client.accounting.importTurn('end', rival);
  expect(await second('import', account)).toMatchObject({ exitCode: 1, stderr: matching(/--overlap/) });
  expect(await posted(account)).toBe('900.00');
}

const posted = async (account: string): Promise<string> => (await client.balance(account)).posted;

describe.each([1, 4])('with %i partitions, a write', (partitions) => {
  const groups = new Set<GroupRuntime>();

  beforeAll(async () => {
    const { GroupRuntime: runtime } = built<any>('group/group-runtime');
    const opened = jest.spyOn(runtime, 'open');
    postgres = await start();
    const flags = [...STEADY, '--partitions', `${partitions}`];
    cluster = await ClusterInProcess.start({ nodes: 3, flags, database: postgres.url });
    await cluster.untilSettled();
    for (const { value } of opened.mock.results) groups.add(await value);
    const admin = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 120_000, refusals: 'return' });
    await admin.createLedgers([{ code: 'CAD', scale: 2, autoOpen: true, defaultMinBalance: null }]);
    await admin.close();
    client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 120_000, refusals: 'return' });
    await client.describeStream();
  });
  afterEach(async () => {
    for (const cleanUp of cleanUps.splice(0).reverse()) await cleanUp();
    jest.restoreAllMocks();
  });
  afterAll(async () => {
    await client?.close();
    await cluster?.close();
    await postgres?.stop();
  });

  test('that reaches its leader after another import is refused', async () => {
    const { key, pay } = await firstImport('delayed');
    const forwarding = prototypeOf('group/write', 'WriteForwarding');
    const { reached, release } = hold(forwarding, 'submit', 'before', ({ turn }: SubmitRequest) => turn === key);
    const payment = pay();
    await reached;
    expect(await second('import', 'delayed')).toMatchObject({ exitCode: 0 });
    release();
    expect([await payment, await posted('delayed')]).toMatchObject([LOST, '900.00']);
  });

  test('that its leader has confirmed is seen by the next import', async () => {
    const { key, pay } = await firstImport('confirmed');
    const { reached, release } = hold(locks(), 'confirmWrite', 'after', (asked) => asked === key);
    const payment = pay();
    await reached;
    await expectWaitAndNoSecondPayment('confirmed', release);
    expect(await payment).toMatchObject({ result: 'ok' });
  });

  if (partitions > 1)
    test.each([
      ['three-step', 'cross/cross-transfer-driver', 'CrossTransferDriver', 'reserveStandalone', () => true],
      ['commit', 'coordinator/epoch-writer', 'EpochWriter', 'write', (_: 0, step: any) => step.deliveries?.length > 0],
      ['delivery', 'coordinator/epoch-writer', 'EpochWriter', 'write', (...args: any[]) => args[2]?.length > 0],
    ])(
      'that has timed out between partitions is seen by the next import: %s',
      async (step, path, name, method, matches) => {
        const { pay } = await firstImport(step, 3_000);
        const { reached, release } = hold(prototypeOf(`partitions/${path}`, name), method, 'before', matches);
        await Promise.all([pay(step !== 'three-step'), reached]);
        await expectWaitAndNoSecondPayment(step, release);
      },
    );

  test.each(['import', 'reconcile'] as const)(
    'that a former leader has confirmed is refused after %s',
    async (kind) => {
      const account = `after-${kind}`;
      const { key, pay } = await firstImport(account);
      const { reached, release } = hold(locks(), 'confirmWrite', 'after', (asked) => asked === key);
      const payment = pay();
      const { id } = (await reached).options.replica;
      const ledGroups = (): GroupRuntime[] =>
        [...groups].filter(({ replica }) => replica.id === id && replica.isLeader);
      const abdicate = (): Promise<unknown> =>
        Promise.allSettled(ledGroups().map(({ leadership }) => leadership.handOver('', 5_000)));
      await until('the node leads nothing', async () => (await abdicate(), ledGroups().length === 0));
      let result: CommandResult | undefined;
      const running = second(kind, account).then((ended) => (result = ended));
      // The cluster gives a node its share of the leaders back.
      await until('the command has ended', async () => (await abdicate(), result !== undefined));
      expect(await running).toMatchObject({ exitCode: 0 });
      // The node leads again, so only its term tells it that the confirmation is worthless.
      for (const group of groups)
        if (group.replica.id === id && group.id < partitions)
          await until('the node leads again', async () => {
            await Promise.allSettled([group.leadership.handOver(id, 5_000)]);
            return group.isLeader;
          });
      release();
      expect([await payment, await posted(account)]).toMatchObject([LOST, '900.00']);
    },
  );
});
