/** Rules version 4 opens accounts provisionally, until a transfer is accepted. Each test delays a step to force a race. */
import { type Command } from '../../src/ledger/commands/commands';
import { fullAccess } from '../../src/security/access';
import { authorizeWrites } from '../../src/security/permissions/write-authorization';
import { Permissions } from '../../src/security/permissions/permissions';
import { Policy } from '../../src/security/permissions/policy';
import {
  createLedger,
  LedgerUnderTest,
  linked,
  openAccount,
  pending,
  transfer,
  update,
} from '../ledger/ledger-under-test';
import { type HeldRecord, InMemoryPartitions, letRequestsAdvance, nameOf } from './in-memory-partitions';

/** Of four partitions, a and e are in 0, d, h and l in 1, c and g in 2, b and f in 3. Only b, c, e and h exist. */
const SETUP = [
  ...['USD', 'EUR'].map((code) => createLedger(code, { autoOpen: true, min: -1_000n })),
  ...[...'bceh'].map((name) => openAccount(name)),
];

let partitions: InMemoryPartitions;

beforeEach(async () => {
  partitions = new InMemoryPartitions(4, 4);
  for (const command of SETUP) await partitions.submit(command);
});

afterEach(async () => {
  await partitions.finish();
  expect(partitions.errors).toEqual([]);
  for (const group of partitions.groups) group['state'].assertInvariants();
});

const pay = (id: string, from: string, to: string, ledger = 'USD'): Command =>
  transfer({ id, from, to, amount: '1', ledger });

/** Returns the names of the accounts that a list shows, and checks that lookups agree with the list. */
function accounts(): Promise<string> {
  return partitions.read((reader) => {
    const listed = reader.accountsFrom(1, 100).filter(({ name }) => /^[a-h]$/.test(name));
    const names = listed.map(({ name }) => name).sort();
    expect([...'abcdefgh'].filter((name) => reader.account(name))).toEqual(names);
    return names.join('');
  });
}

/** Starts a payment from the new account d to b, and stops it before b's partition has checked it. */
async function startPayment(): Promise<{ held: HeldRecord; result: Promise<string[]> }> {
  const held = partitions.holdBack(3, 'reserve_crossing');
  const result = partitions.results(pay('first', 'd', 'b'));
  await held.arrived;
  return { held, result };
}

test('reads show the account of a new payer only once the payment is accepted', async () => {
  const { held, result } = await startPayment();
  expect(await accounts()).toBe('bceh');
  const decision = partitions.holdBack(1, 'decide_crossing');
  held.release();
  await decision.arrived;
  expect(await accounts()).toBe('bcdeh');
  decision.release();
  expect([await result, await accounts()]).toEqual([['ok'], 'bcdeh']);
});

test.each([pay('first', 'd', 'b'), pending({ id: 'first', from: 'd', to: 'b', amount: '1', ledger: 'USD' })])(
  'a payee that is closed in the meantime leaves no payer behind (flags $flags)',
  async (command) => {
    const held = partitions.holdBack(3, 'reserve_crossing');
    const result = partitions.results(command);
    await held.arrived;
    await partitions.submit(update('b', { closed: true }));
    held.release();
    expect([await result, await accounts()]).toEqual([['credit_account_closed'], 'bceh']);
    expect(await partitions.results(openAccount('d', { ledger: 'EUR' }))).toEqual(['ok']);
    expect(await partitions.results(command)).toEqual(['credit_account_closed again']);
  },
);

test('a transaction that is refused at its last payee leaves none of its other accounts behind', async () => {
  const held = partitions.holdBack(3, 'reserve_crossing');
  const result = partitions.results(...linked('order', pay('1', 'd', 'g'), pay('2', 'a', 'f'), pay('3', 'a', 'b')));
  await held.arrived;
  await partitions.submit(update('b', { closed: true }));
  held.release();
  expect(await result).toEqual(['linked_transfer_failed', 'linked_transfer_failed', 'credit_account_closed']);
  expect(await accounts()).toBe('bceh');
  expect(await partitions.results(pay('4', 'a', 'g', 'EUR'), pay('5', 'd', 'f', 'EUR'))).toEqual(['ok', 'ok']);
});

describe.each([true, false])(
  'while a payment opens an account (accepted: %s), the result is as with one partition',
  (isAccepted) => {
    const conditions = [{ account: 'd', test: 'posted_gte', number: 0, value: '-5' }];

    test.each([
      ['for opening it in another ledger', openAccount('d', { ledger: 'EUR' })],
      ['for changing it', update('d', { max: '5' })],
      ['for a local payment to it in another ledger', pay('next', 'l', 'd', 'EUR')],
      ['for a cross-partition payment to it in another ledger', pay('next', 'a', 'd', 'EUR')],
      ['for a local payment from it that names no ledger', pay('next', 'd', 'h', '')],
      ['for a cross-partition payment from it that names no ledger', pay('next', 'd', 'c', '')],
      ['for a condition on it', { ...pay('next', 'h', 'e'), conditions } as Command],
    ])('%s', async (_, command) => {
      const { held, result } = await startPayment();
      const next = partitions.results(command);
      await letRequestsAdvance();
      const closing = isAccepted ? [] : [update('b', { closed: true })];
      if (!isAccepted) await partitions.submit(...closing);
      held.release();
      const single = new LedgerUnderTest();
      single.do(...SETUP, ...closing);
      const expected = single.do(pay('first', 'd', 'b'), command).map(nameOf);
      expect([...(await result), ...(await next)]).toEqual(expected);
      expect(await accounts()).toBe([...'abcdefgh'].filter((name) => single.state.reader.account(name)).join(''));
    });
  },
);

test.each(['h', 'c'])('a payment from %s that opens the account in the same way does not wait', async (payer) => {
  const { held, result } = await startPayment();
  expect(await partitions.results(pay('next', payer, 'd'))).toEqual(['ok']);
  await partitions.submit(update('b', { closed: true }));
  held.release();
  expect([await result, await accounts()]).toEqual([['credit_account_closed'], 'bcdeh']);
  const balance = await partitions.read((reader) => reader.balance(reader.account('d')!.handle));
  expect(balance).toMatchObject({ posted: 100n, debitsPending: 0n, version: 1 });
});

test("a tenant's permission for a provisional account does not extend to the next account of that name", async () => {
  const { held, result } = await startPayment();
  const grants = new Permissions(Policy.parse('p, shop, account/USD/*, open')).of('shop');
  const access = Object.create(fullAccess(), { grants: { value: grants } });
  const { ledger } = partitions;
  const state = {
    lookUp: (read) => ledger.lookUp(20_000, read),
    prefetch: () => undefined,
    catchUp: async () => undefined,
  };
  const change = () => authorizeWrites(access, { commands: [update('d', { closed: true })], lookedUp: [] }, state);
  await expect(change()).rejects.toThrow('not permitted');
  held.release();
  await result;
  await expect(change()).resolves.toHaveLength(1);
});
