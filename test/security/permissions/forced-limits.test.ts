import { type Command } from '../../../src/ledger/commands/commands';
import { normaliseId } from '../../../src/ledger/commands/identifiers';
import { UTC } from '../../../src/ledger/spending/calendar';
import { Policy } from '../../../src/security/permissions/policy';
import { authorizeDryRun, authorizeWrites } from '../../../src/security/permissions/write-authorization';
import { createLedger, linked, openAccount, pending, post, reversal, update } from '../../ledger/ledger-under-test';
import { recordsOf, sendOf } from '../../ledger/money-flows/flow-drawer';
import { pay } from '../../partitions/funded-partitions';
import { InMemoryPartitions } from '../../partitions/in-memory-partitions';
import { accessUnder } from '../../support/policy-access';

const POLICY = 'p, cards, *, transfer\np, cards, *, read\np, cards, account/USD/a, force';
const changed = (command: Command, fields: object): Command => ({ ...command, ...fields });
const forced = (command: Command): Command => changed(command, { force: true });
const send = (from: string, to: string): Command[] => recordsOf({ ...sendOf(from, to, '9'), force: true });
const TIP = [forced(post({ id: 'tip', to: 'held', amount: '9' }))];
const CAPTURE = {
  action: 'post',
  transaction: normaliseId('order')!,
  keepRest: false,
  targets: [{ id: normaliseId('held')!, debit: 'a', credit: 'c', leg: 0 }],
} as const;
const frozen = changed(update('c', {}), { frozen: 'all' });
const limited = changed(update('c', {}), { spendingLimits: [{ per: 'day', count: 0, zone: UTC }] });

describe.each([1, 4])('with %i partitions, a caller who may force only the account a', (count) => {
  let partitions: InMemoryPartitions;

  beforeEach(async () => {
    partitions = new InMemoryPartitions(count);
    await partitions.submit(createLedger('USD', { autoOpen: true }));
    await partitions.submit(openAccount('a', { min: '-6' }), openAccount('c', { min: 'none' }));
    await partitions.submit(
      ...linked('order', pending({ id: 'held', from: 'a', to: 'c', amount: '5' }), pay('paid', 'a', 'c', '1')),
    );
  });

  afterEach(() => partitions.finish());

  test.each<[string, string, Command[], Command]>([
    ['credit_account_frozen', 'a transfer', [forced(pay('x', 'a', 'c'))], frozen],
    ['credit_account_frozen', 'a transaction', linked('t', forced(pay('x', 'a', 'c'))), frozen],
    ['credit_account_frozen', 'a send', send('a', 'c'), frozen],
    [
      'credit_account_frozen',
      'a capture',
      recordsOf({ ...sendOf('a', 'c', '9'), order: CAPTURE, force: true }),
      frozen,
    ],
    ['debit_account_frozen', 'a reversal', [forced(reversal({ id: 'x', to: 'paid' }))], frozen],
    ['spending_limit_exceeded', 'a transfer', [forced(pay('x', 'c', 'a'))], limited],
    ['insufficient_funds', 'a send', send('c', 'a'), update('c', { min: '0' })],
    ['exceeds_max_balance', 'a tip', TIP, update('c', { max: '9.99' })],
    ['ok', 'a tip within the new maximum', TIP, update('c', { max: '10' })],
    ['ok', 'a send', send('a', 'c'), changed(update('a', {}), { frozen: 'all' })],
    ['ok', 'a payment that opens its payee', [forced(pay('x', 'a', 'new', '1', 'USD'))], frozen],
  ])('gets %s for %s that a change overtakes after its authorization', async (result, _, commands, change) => {
    const authorized = authorizeDryRun(
      accessUnder(await Policy.read(POLICY), 'cards'),
      { commands, lookedUp: [] },
      partitions.ledger.reader,
    );
    expect(await partitions.results(change)).toEqual(['ok']);
    expect(await partitions.results(...authorized)).toEqual([result]);
    // The retry comes from a caller who may force everything.
    expect(await partitions.results(...commands)).toEqual([`${result} again`]);
  });

  test.each([
    ['transfer', [forced(pay('x', 'a', 'c'))]],
    ['tip', TIP],
  ])('may retry a forced %s after the payee was frozen', async (_, commands) => {
    const access = accessUnder(await Policy.read(POLICY), 'cards');
    const submit = () =>
      partitions.results(...authorizeDryRun(access, { commands, lookedUp: [] }, partitions.ledger.reader));
    expect([await submit(), await partitions.results(frozen), await submit()]).toEqual([['ok'], ['ok'], ['ok again']]);
  });

  test('has the limits of both accounts fetched in advance', async () => {
    const { reader } = partitions.ledger;
    const account = jest.fn();
    await authorizeWrites(
      accessUnder(await Policy.read(POLICY), 'cards'),
      { commands: [forced(pay('x', 'a', 'c'))], lookedUp: [] },
      {
        prefetch: (touch) => touch(Object.assign(Object.create(reader), { account })),
        lookUp: async (read) => read(reader),
        readCurrent: async (read) => read(reader),
        catchUp: async () => undefined,
      },
    );
    expect(new Set(account.mock.calls.flat())).toEqual(new Set(['a', 'c']));
  });

  test('may name an unknown handle, because it may transfer between all accounts', async () => {
    const commands = [forced(changed(pay('x', 'a', 'c'), { credit: { handle: 99 } }))];
    const access = accessUnder(await Policy.read(POLICY), 'cards');
    const authorized = authorizeDryRun(access, { commands, lookedUp: [] }, partitions.ledger.reader);
    expect(await partitions.results(...authorized)).toEqual(['credit_account_not_found']);
  });
});
