/** Grants, `up_to`, an amount in one ledger and settlements, in every client. */
import { LedgerClient } from '../../src/client';
import { ClusterInProcess } from '../support/cluster-process';
import { reportSkipped } from '../support/optional-tests';
import { testSize } from '../support/test-size';
import { type Answer, type Driver, goDriver, pythonDriver } from './driver';
import { MISSING_GO, MISSING_PYTHON } from './toolchains';
import { typescriptDriver } from './typescript-driver';

const [PAST, FUTURE] = [Date.UTC(2020, 5) * 1000, Date.UTC(2090, 5) * 1000];
const TIMEOUTS = { timeoutMs: 120_000, attemptTimeoutMs: 60_000 };

type Step = { call: string } & Record<string, unknown>;

const drivers: Driver[] = [typescriptDriver()];
let cluster: ClusterInProcess;
let client: LedgerClient<'return'>;
let number = 0;

if (MISSING_GO) reportSkipped('credits with the Go client', MISSING_GO);
if (MISSING_PYTHON) reportSkipped('credits with the Python clients', MISSING_PYTHON);

beforeAll(async () => {
  if (!MISSING_GO) drivers.push(goDriver());
  // The blocking client calls the asynchronous one, so it tests both.
  const modes = (['blocking', 'asyncio'] as const).slice(0, testSize(1, 2));
  for (const mode of MISSING_PYTHON ? [] : modes) drivers.push(await pythonDriver(mode));
});

afterAll(async () => {
  for (const driver of drivers) await driver.stop();
});

async function call(driver: Driver, step: Step): Promise<Answer> {
  const items: string[] = [];
  const answer = await driver.call({ ...step, client: 'main' }, (item) => items.push(item));
  return { refused: null, error: null, ...answer, items };
}

async function expectAnswer(driver: Driver, step: Step, answer: object): Promise<void> {
  const expected = { refused: null, error: null, ...answer };
  expect([driver.name, step, await call(driver, step)]).toMatchObject([driver.name, step, expected]);
}

const forAll = <T>(run: (driver: Driver) => Promise<T>): Promise<T[]> => Promise.all(drivers.map(run));

async function connect(): Promise<void> {
  const { addresses } = cluster;
  client = await LedgerClient.connect({ addresses, ...TIMEOUTS, refusals: 'return' });
  await forAll((driver) => expectAnswer(driver, { call: 'connect', addresses, ...TIMEOUTS }, {}));
  await client.createLedgers([
    { code: 'EUR', scale: 2 },
    { code: 'JPY', scale: 0 },
  ]);
  await client.openAccounts(['issued', 'used', 'fees'].map((name) => ({ name, ledger: 'EUR', minBalance: null })));
}

async function disconnect(): Promise<void> {
  await forAll((driver) => call(driver, { call: 'close' }));
  await client?.close();
  await cluster?.close();
}

const fund = (creditAccount: string, amount: string) =>
  client.transfer({ debitAccount: 'issued', creditAccount, amount });

async function newCustomer(): Promise<string> {
  const name = `{c${++number}}`;
  await client.openAccounts([{ name, ledger: 'EUR' }]);
  await fund(name, '500');
  return name;
}

describe.each([4, 1].slice(0, testSize(1, 2)))('with %i partitions, every client', (partitions) => {
  beforeAll(async () => {
    const flags = ['--partitions', `${partitions}`, ...(partitions > 1 ? ['--placement-keys'] : [])];
    cluster = await ClusterInProcess.start({ nodes: 1, flags });
    await connect();
  });

  afterAll(disconnect);

  test('opens, shows and spends grants', () =>
    forAll(async (driver) => {
      const owner = await newCustomer();
      const [old, may, plan] = [`${owner}:old`, `${owner}:may`, `${owner}:plan`];
      const open = { call: 'openGrant', ledger: 'EUR', of: owner };
      await expectAnswer(driver, { ...open, account: old, expiresAt: PAST }, {});
      await expectAnswer(driver, { ...open, account: may, expiresAt: FUTURE }, {});
      await expectAnswer(driver, { ...open, account: plan, priority: 0 }, {});
      await expectAnswer(driver, { ...open, account: plan }, { refused: 'exists_with_different_grant' });
      await Promise.all([fund(old, '7'), fund(may, '100'), fund(plan, '30')]);
      await expectAnswer(driver, { call: 'account', account: old }, { grant: [owner, PAST, 50, true] });
      await expectAnswer(driver, { call: 'account', account: plan }, { grant: [owner, 0, 0, false] });
      await expectAnswer(driver, { call: 'accounts', prefix: owner, unswept: true }, { items: [old] });
      const send = { call: 'send', from: owner, grants: true, to: 'used', fee: 'fees', amount: '50' };
      const balances = { [owner]: '500.00 500.00 580.00', [may]: '80.00 80.00' };
      await expectAnswer(
        driver,
        { ...send, returnBalances: true },
        { moved: ['27.00', '3.00', '18.00', '2.00'], balances },
      );
      const grants = [
        [plan, 0, 0, '0.00', '0.00'],
        [may, FUTURE, 50, '80.00', '80.00'],
      ];
      await expectAnswer(driver, { call: 'grants', account: owner }, { spendable: '580.00', grants });
    }));

  test('fills a destination up to a balance', () =>
    forAll(async (driver) => {
      const send = { call: 'send', from: 'issued', to: await newCustomer(), fee: 'fees', amount: '100', upTo: '515' };
      await expectAnswer(driver, send, { moved: ['15.00', '85.00'] });
    }));

  test('refunds an amount in one ledger, at the scale of that ledger', () =>
    forAll(async (driver) => {
      const payer = await newCustomer();
      const [exchange, payee, of] = [`${payer}:exchange`, `${payer}:yen`, `trade-${payer}`];
      await client.openAccounts([exchange, payee].map((name) => ({ name, ledger: 'JPY', minBalance: null })));
      const transfers = [
        { debitAccount: exchange, creditAccount: payee, amount: '16000' },
        { debitAccount: payer, creditAccount: 'used', amount: '100' },
      ];
      await client.transaction({ id: of, transfers });
      const refund = { call: 'reverseTransaction', of };
      await expectAnswer(driver, { ...refund, amount: '30.25', ledger: 'EUR' }, { moved: ['4840', '30.25'] });
      await expectAnswer(driver, { ...refund, amount: '1600', ledger: 'JPY' }, { moved: ['1600', '10.00'] });
    }));

  // partitions/settlements.test.ts has the cases, which the server decides.
  test('settles a reservation', () =>
    forAll(async (driver) => {
      const owner = await newCustomer();
      const [of, hold] = [`job-${owner}`, `hold-${owner}`];
      await client.openAccounts([{ name: `${owner}:may`, ledger: 'EUR', grant: { of: owner } }]);
      await fund(`${owner}:may`, '120');
      const parties = { from: [{ account: owner, grants: true }], to: [{ account: 'used' }] };
      await client.send({ id: of, amount: '100', ...parties, pending: true });
      const settle = {
        call: 'settle',
        of,
        from: owner,
        to: 'used',
        grants: true,
        amount: '150.5',
        labels: { team: 'a' },
      };
      const parts = { posted: '100.00', sent: '50.50' };
      await expectAnswer(driver, { ...settle, amount: '150.001' }, { error: 'AMOUNT_PRECISION' });
      await expectAnswer(driver, { ...settle, to: 'nobody' }, { refused: 'credit_account_not_found', index: 0 });
      await expectAnswer(driver, settle, { ...parts, replayed: false });
      await forAll((other) => expectAnswer(other, settle, { ...parts, replayed: true }));
      await expectAnswer(driver, { ...settle, amount: '60' }, { refused: 'exists_with_different_transfers' });
      await client.hold({ id: hold, debitAccount: owner, creditAccount: 'used', amount: '10' });
      await expectAnswer(driver, { call: 'settle', of: hold, amount: '4' }, { posted: '4.00', sent: '0.00' });
      expect((await client.balance(owner)).available).toBe('465.50');
    }));
});
