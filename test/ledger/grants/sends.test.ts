/** Sends that spend an owner's grants. The amounts follow docs/rules-of-money.md, "Grants". */
import { Use } from '../../../src/ledger/commands/access-set';
import { type Command } from '../../../src/ledger/commands/commands';
import { accessOf } from '../../../src/ledger/commands/definitions';
import { normaliseId } from '../../../src/ledger/commands/identifiers';
import { ResultCode } from '../../../src/ledger/commands/result-codes';
import { type SplitRequest } from '../../../src/ledger/commands/split-command';
import { ownerOf, withGrants, withListedGrants } from '../../../src/ledger/grants/grant-listing';
import { spendableOf } from '../../../src/ledger/grants/spendable';
import { resultingBalances } from '../../../src/ledger/resulting-balances';
import { namedPayersOf, payersOf } from '../../../src/ledger/splits/split';
import { EvictingState } from '../evicting-state';
import { adjust, openAccount, packed, pending, post, reversal, transfer, update } from '../ledger-under-test';
import { recordsOf } from '../money-flows/flow-drawer';
import { listed, openGrant, sendRequest, submitSend } from '../money-flows/send-texts';
import { changeOf, Customer, JUNE, MAY } from './customer';

const SPEND = '120: c7 grants → used';
const BALANCES = { returnBalances: true };
const FORCE = { force: true };

const frozen = (name: string, side = 'debits'): Command => changeOf(name, { frozen: side });
const closed = (name: string): Command => changeOf(name, { closed: true });
const held = (from: string, amount: string): Command => pending({ id: `hold ${from}`, from, to: 'used', amount });
const overdrawn = (from: string, amount: string): Command =>
  ({ ...transfer({ id: `debt ${from}`, from, to: 'used', amount }), force: true }) as Command;

/** Submits a send with the given list instead of the current one. */
function sendWith(ledger: Customer, names: string[], id: string, text = SPEND, fields = {}): string {
  const request = sendRequest(id, text, fields);
  return submitSend(ledger, { ...request, order: withGrants(request.order, names) });
}

test.each([
  ['30: c7 grants → used', 'c7:may>used 30'],
  ['120: c7 grants → used', 'c7:may>used 100, c7:june>used 20'],
  ['650: c7 grants → used', 'c7:may>used 100, c7:june>used 50, c7>used 500'],
  ['651: c7 grants → used', 'insufficient_funds'],
  ['all: c7 grants → used', 'c7:may>used 100, c7:june>used 50, c7>used 500'],
  [
    '160: c7 grants → bank 110, used',
    'c7:may>bank 69, c7:may>used 31, c7:june>bank 35, c7:june>used 15, c7>bank 6, c7>used 4',
  ],
  ['160: c7:may, c7:june, c7 → bank 110, used', 'c7:may>bank 100, c7:june>bank 10, c7:june>used 40, c7>used 10'],
  [
    'all: c7 grants → used up to 90, bank up to 0 max 30',
    'c7:may>used 75, c7:may>bank 25, c7:june>used 15, c7:june>bank 5',
  ],
  ['110: bank max 5, c7 grants → used', 'bank>used 5, c7:may>used 100, c7:june>used 5'],
  ['651: c7 grants, bank → used', 'c7:may>used 100, c7:june>used 50, c7>used 500, bank>used 1'],
  ['all: c7 grants → used up to 120', 'c7:may>used 100, c7:june>used 20'],
  ['70: c7:may max 10, c7 grants → used', 'c7:may>used 10, c7:june>used 50, c7>used 10'],
  ['600: c7 grants, c7:may max 60 → used', 'c7:june>used 50, c7>used 500, c7:may>used 50'],
  ['120: c7 grants → used 1, c7:june', 'c7:may>used 1, c7:may>c7:june 99, c7>c7:june 20'],
  ['120: c7 → used', 'c7>used 120'],
  ['120: bank grants → used', 'bank>used 120'],
  ['1: nobody grants → used', 'debit_account_not_found'],
])('%s gives %s', (text, expected) => {
  const ledger = new Customer();
  expect(ledger.send(text, 'job')).toBe(expected);
  expect(ledger.send(text, 'job')).toBe(`${expected} again`);
});

test.each([
  [125, 125, 250],
  [126, 125, 251],
])('two payers of %i destinations: the first has %i legs of %i, also in a retry', (count, first, all) => {
  const ledger = new Customer();
  const shops = Array.from({ length: count }, (_, i) => `shop-${i}`);
  ledger.do(...shops.map((name) => openAccount(name)));
  ledger.fund({ 'c7:may': 25, 'c7:june': 99_950 });
  const destinations = [...shops.map((name) => `${name} 200`), 'used'];
  const text = `${count * 200}: bank max 0, c7 grants → ${destinations.join(', ')}`;
  const legs = ledger.send(text, 'job');
  expect([legs.match(/may>/g)!.length, legs.split(', ').length]).toEqual([first, all]);
  const amounts = legs.split(', ').map((leg) => Number(leg.split(' ')[1]));
  expect(amounts.reduce((sum, amount) => sum + amount)).toBe(count * 200);
  ledger.moveTo(JUNE);
  expect(sendWith(ledger, ['c7:may', 'c7:june'], 'job', text)).toBe(`${legs} again`);
});

test('priority comes before expiry', () => {
  expect(new Customer(10).send(SPEND)).toBe('c7:june>used 50, c7:may>used 70');
});

test.each<[string, Command[], Partial<SplitRequest>, string, bigint | undefined]>([
  ['a closed grant', [closed('c7:may')], {}, 'c7:june>used 50, c7>used 70', 550n],
  ['a frozen grant', [frozen('c7:may')], {}, 'c7:june>used 50, c7>used 70', 550n],
  ['a grant that is frozen entirely, and force', [frozen('c7:may', 'all')], FORCE, 'c7:june>used 50, c7>used 70', 550n],
  [
    'frozen credits',
    [frozen('c7:may', 'credits'), frozen('c7', 'credits')],
    {},
    'c7:may>used 100, c7:june>used 20',
    650n,
  ],
  ['holds', [held('c7:may', '90'), held('c7', '7')], {}, 'c7:may>used 10, c7:june>used 50, c7>used 60', 553n],
  ['an overdrawn owner', [overdrawn('c7', '510')], {}, 'c7:may>used 100, c7:june>used 20', 150n],
  ['an owner with credit', [update('c7', { min: '-9' })], {}, 'c7:may>used 100, c7:june>used 20', 659n],
  ['an unlimited owner', [update('c7', { min: 'none' })], {}, 'c7:may>used 100, c7:june>used 20', undefined],
  ['a closed owner', [closed('c7')], FORCE, 'debit_account_closed', 0n],
  ['a frozen owner', [frozen('c7')], {}, 'debit_account_frozen', 0n],
  ['a frozen owner and force', [frozen('c7')], FORCE, 'c7:may>used 100, c7:june>used 20', 0n],
  [
    'a frozen owner that cannot be forced',
    [frozen('c7')],
    { ...FORCE, unforcedAccounts: new Set(['c7']) },
    'debit_account_frozen',
    0n,
  ],
  [
    'a frozen owner that can be forced',
    [frozen('c7')],
    { ...FORCE, unforcedAccounts: new Set(['used']) },
    'c7:may>used 100, c7:june>used 20',
    0n,
  ],
])('a send of 120 with %s', (_, changes, fields, expected, spendable) => {
  const ledger = new Customer();
  expect(new Set(ledger.results(...changes))).toEqual(new Set(['ok']));
  expect(ledger.spendable()).toBe(spendable);
  expect(ledger.send(SPEND, 'job', { ...fields, ...BALANCES })).toBe(expected);
  expect(ledger.stored('job')!.balance?.spendable).toBe(expected.startsWith('debit') ? undefined : ledger.spendable());
});

test.each<[Command, string, bigint]>([
  [update('c7:may', { min: 'none' }), 'c7:may>used 100, c7:june>used 20', 650n],
  [overdrawn('c7:may', '130'), 'c7:june>used 50, c7>used 70', 550n],
])('a grant of rules version 8 offers only what it has above zero (%#)', (change, expected, spendable) => {
  const ledger = new Customer(50, 8);
  expect(ledger.results(change)).toEqual(['ok']);
  ledger.state.switchRules(9);
  expect([ledger.spendable(), ledger.send(SPEND)]).toEqual([spendable, expected]);
});

test('only a frozen account with grants stops a send that does not need it', () => {
  const ledger = new Customer();
  ledger.do(frozen('c7'));
  expect(ledger.send('1: bank keep -900, c7 → used')).toBe('bank>used 1');
  expect(ledger.send('1: bank, c7 grants → used')).toBe('debit_account_frozen');
});

test('force overdraws the owner and never a grant, and a funding repays that debt first', () => {
  const ledger = new Customer();
  ledger.moveTo(MAY);
  expect(ledger.send('560: c7 grants → used', 'forced', FORCE)).toBe('c7:june>used 50, c7>used 510');
  expect(ledger.spendable()).toBe(0n);
  expect(ledger.send('all: c7:may → used', 'rest', FORCE)).toBe('c7:may>used 100');
  expect(ledger.send('100: bank → c7 up to 0, c7:june')).toBe('bank>c7 10, bank>c7:june 90');
  expect(ledger.spendable()).toBe(90n);
});

test.each([
  [MAY - 1, 'c7:may>used 100, c7:june>used 20'],
  [MAY, 'c7:june>used 50, c7>used 70'],
  [JUNE, 'c7>used 120'],
])('at the time %i, a send that lists both grants gives %s', (time, expected) => {
  const ledger = new Customer();
  ledger.moveTo(time);
  expect(ledger.send(SPEND)).toBe(expected);
});

describe('an expired grant that a request names', () => {
  const usage = (id: string, fields: object = {}): Command => ({
    ...transfer({ id, from: 'c7:may', to: 'used', amount: '10' }),
    ...fields,
  });

  function expired(rules?: number): Customer {
    const ledger = new Customer(50, rules);
    ledger.do(usage('early'), held('c7:may', '20'), transfer({ id: 'gift', from: 'bank', to: 'c7:may', amount: '5' }));
    ledger.moveTo(MAY);
    return ledger;
  }

  test.each<[string, Command, string]>([
    ['a payment', usage('late'), 'insufficient_funds'],
    ['a hold', pending({ id: 'late', from: 'c7:may', to: 'used', amount: '1' }), 'insufficient_funds'],
    ['an increase of a hold', adjust({ id: 'late', to: 'hold c7:may', amount: '21' }), 'insufficient_funds'],
    ['a payment dated at the expiry', usage('late', { effectiveTime: MAY }), 'insufficient_funds'],
    ['a payment dated before the expiry', usage('late', { effectiveTime: MAY - 1 }), 'ok'],
    ['a forced payment', usage('late', FORCE), 'ok'],
    ['a retry', usage('early'), 'ok'],
    ['a capture', post({ id: 'late', to: 'hold c7:may' }), 'ok'],
    ['a decrease of a hold', adjust({ id: 'late', to: 'hold c7:may', amount: '19' }), 'ok'],
    ['a refund that it pays', reversal({ id: 'late', to: 'gift' }), 'ok'],
  ])('%s gets the result of the manual', (_, command, result) => {
    expect(expired().results(command)).toEqual([result]);
    expect(expired(9).results(command)).toEqual(['ok']);
  });

  test('does not pay a packed row', () => {
    const ledger = expired();
    const rows = ['c7:may', 'c7:june'].map((name, i) => packed(1 + i, ledger.handle(name), ledger.handle('used'), 1n));
    expect(ledger.rows(rows).map(({ result }) => result)).toEqual([ResultCode.INSUFFICIENT_FUNDS, ResultCode.OK]);
  });

  test.each<[string, Partial<SplitRequest>, string]>([
    ['10: c7:may → used', {}, 'insufficient_funds'],
    ['hold 10: c7:may → used', {}, 'insufficient_funds'],
    ['10: c7:may, c7 → used', {}, 'c7>used 10'],
    ['60: c7:may, c7 grants → used', {}, 'c7:june>used 50, c7>used 10'],
    ['all: c7:may → used', {}, 'nothing'],
    ['10: c7:may, c7 → used', { effectiveTime: MAY - 1 }, 'c7:may>used 10'],
    ['10: c7:may, c7 → used', FORCE, 'c7:may>used 10'],
    ['10: c7:may, c7 → used', { ...FORCE, unforcedAccounts: new Set(['c7:may']) }, 'c7>used 10'],
  ])('the send %s with %j gives %s', (text, fields, expected) => {
    expect(expired().send(text, 'job', fields)).toBe(expected);
  });

  test('is emptied by a sweep, which names the version that it has read', () => {
    const ledger = expired();
    const version = ledger.balance('c7:may').version;
    const conditions = [{ account: 'c7:may', test: 'version', value: String(version), number: 1 }] as const;
    expect(ledger.send('all: c7:may → used', 'sweep', { conditions })).toBe('c7:may>used 75');
  });
});

test('a read has each unexpired grant with its balance and its offer', () => {
  const ledger = new Customer();
  const { reader } = ledger.state;
  ledger.send('hold 120: c7 grants → used');
  const read = (time: number) => {
    const { grants, spendable } = spendableOf(reader, reader.account('c7')!, time);
    return [...grants.map(({ account, balance, offer }) => `${account.name} ${balance.posted} ${offer}`), spendable];
  };
  expect([MAY - 1, MAY, JUNE].map(read)).toEqual([
    ['c7:may 100 0', 'c7:june 50 30', 530n],
    ['c7:june 50 30', 530n],
    [500n],
  ]);
  ledger.do(frozen('c7'));
  expect(read(MAY)).toEqual(['c7:june 50 0', 0n]);
});

describe('the list of a send', () => {
  test('follows the named sources, and replaces an earlier list', () => {
    const { reader } = new Customer().state;
    const { order } = listed(sendRequest('job', '1: bank, c7 grants, used → c8'), reader);
    expect([ownerOf(order), namedPayersOf(order)]).toEqual(['c7', ['bank', 'c7', 'used']]);
    expect(payersOf(order)).toEqual(['bank', 'c7', 'used', 'c7:may', 'c7:june']);
    expect(payersOf(withListedGrants(order, reader, MAY))).toEqual(['bank', 'c7', 'used', 'c7:june']);
    const plain = sendRequest('job', '1: c7 → used').order;
    expect(withListedGrants(plain, reader)).toBe(plain);
  });

  test('leaves out the grants that the send names', () => {
    const { order } = listed(sendRequest('job', '9: c7 grants, c7:may → used 1, c7:june'), new Customer().state.reader);
    expect(payersOf(order)).toEqual(['c7', 'c7:may']);
  });

  test('is locked with the owner', () => {
    const request = listed(sendRequest('job', '1: bank, c7 grants → used'), new Customer().state.reader);
    const { DEBIT, EXCLUSIVE, CREDIT } = Use;
    expect(accessOf(recordsOf(request)).accounts.map(({ use }) => use)).toEqual([
      DEBIT,
      EXCLUSIVE,
      EXCLUSIVE,
      EXCLUSIVE,
      CREDIT,
    ]);
  });

  test('must have every unexpired grant, or nothing is stored', () => {
    const ledger = new Customer();
    for (const names of [[], ['c7:may'], ['c7:june']]) expect(sendWith(ledger, names, 'job')).toBe('grants_changed');
    const [first, ...others] = ledger.do(...recordsOf(sendRequest('job', '2: c7 grants → bank 1, used')));
    expect([first!.replayed, others.length, ledger.stored('job'), ledger.spendable()]).toEqual([
      true,
      1,
      undefined,
      650n,
    ]);
    expect(ledger.send(SPEND, 'job')).toBe('c7:may>used 100, c7:june>used 20');
  });

  test('decides neither the order nor what is a grant', () => {
    const names = ['nobody', 'bank', 'c7:june', 'c7:may', 'c7:june'];
    expect(sendWith(new Customer(), names, 'job', '160: c7 grants → used')).toBe(
      'c7:may>used 100, c7:june>used 50, c7>used 10',
    );
  });

  test('may have 100 grants that all pay', () => {
    const ledger = new Customer();
    const names = Array.from({ length: 98 }, (_, i) => `c7:${String(i).padStart(125, '-')}`);
    ledger.do(...names.map((name) => openGrant(name)));
    ledger.fund(Object.fromEntries(names.map((name) => [name, 1])));
    const legs = ledger.send('all: c7 grants → used', 'job');
    expect(legs.split(', ')).toHaveLength(101);
    expect(ledger.send('all: c7 grants → used', 'job')).toBe(`${legs} again`);
  });
});

describe('a retry', () => {
  const LEGS = 'c7:may>used 100, c7:june>used 20';

  test('needs only the grants that paid, in any order', () => {
    const ledger = new Customer();
    ledger.do(openGrant('c7:unused'));
    expect(ledger.send(SPEND, 'job', { labels: { job: '1' } })).toBe(LEGS);
    ledger.moveTo(MAY);
    ledger.do(openGrant('c7:promo', { priority: 1 }));
    expect(ledger.stored('job')).toEqual({ owner: 'c7', names: ['c7:may', 'c7:june'] });
    const retry = (names: string[], labels = { job: '1' }) => sendWith(ledger, names, 'job', SPEND, { labels });
    expect([ledger.grantNames(), ['c7:may']].map((names) => retry(names))).toEqual([
      'grants_changed',
      'grants_changed',
    ]);
    expect(retry(['c7:june', 'c7:promo', 'c7:may'])).toBe(`${LEGS} again`);
    expect(retry(['c7:may', 'c7:june'], { job: '2' })).toBe('exists_with_different_labels');
    expect(ledger.posted('used')).toBe(120n);
  });

  test('must repeat the owner and its grants flag', () => {
    const ledger = new Customer();
    ledger.send(SPEND, 'job');
    for (const text of ['120: c7 → used', '120: bank grants → used', '121: c7 grants → used'])
      expect(sendWith(ledger, [], 'job', text)).toBe('exists_with_different_transfers');
  });

  test('of a refused leg gets all the legs, and that of a refused send needs no list', () => {
    const ledger = new Customer();
    ledger.do(openAccount('small', { max: '110' }));
    const refusal = 'c7:may>small 100, c7:june>small 20: exceeds_max_balance';
    expect(ledger.send('120: c7 grants → small', 'leg', BALANCES)).toBe(refusal);
    expect(ledger.send('999: c7 grants → used', 'whole', BALANCES)).toBe('insufficient_funds');
    expect(['leg', 'whole'].map((id) => ledger.stored(id))).toEqual([
      { owner: 'c7', names: ['c7:may', 'c7:june'] },
      { owner: 'c7', names: [] },
    ]);
    ledger.moveTo(JUNE);
    expect(sendWith(ledger, ['c7:june', 'c7:may'], 'leg', '120: c7 grants → small')).toBe(`${refusal} again`);
    expect(sendWith(ledger, [], 'whole', '999: c7 grants → used')).toBe('insufficient_funds again');
  });

  test('gets the same answer from rows on disk, and after a restart', () => {
    const ledger = new Customer();
    ledger.send(SPEND, 'job', BALANCES);
    ledger.moveTo(JUNE);
    ledger.fund({ c7: 1 });
    expect(ledger.send(SPEND, 'job')).toBe('grants_changed');
    expect(sendWith(ledger, ['c7:june', 'c7:may'], 'job')).toBe(`${LEGS} again`);
    let state = new EvictingState(true);
    state.switchRules(ledger.state.rulesVersion);
    for (const { payload, outcomes, ...batch } of ledger.batches) {
      expect(state.apply(batch, payload)).toEqual(outcomes);
      state = state.restarted();
    }
    expect(state.reader.grantsOfSend(normaliseId('job')!)).toEqual(ledger.stored('job'));
  });
});

describe('with return_balances', () => {
  function balancesOf(ledger: Customer, id: string): string[] {
    const { members } = ledger.state.reader.transactionById(normaliseId(id)!)!;
    return resultingBalances(
      members.map(({ transfer }) => transfer),
      ledger.stored(id),
    ).map(({ account, ledger: { code }, posted, available, spendable, grants }) =>
      [account, code, posted, available ?? 'unlimited', spendable, grants].join(' ').trim(),
    );
  }

  test("the owner's balance directly after the send is kept, although it has paid nothing", () => {
    const ledger = new Customer();
    ledger.do(held('c7', '7'), update('c7', { min: '-2' }));
    ledger.send('30: c7 grants → used', 'first', BALANCES);
    ledger.moveTo(MAY);
    ledger.send('60: c7 grants → used', 'second', BALANCES);
    ledger.send('1: c7 grants → used', 'third');
    expect(['first', 'second', 'third'].map((id) => balancesOf(ledger, id))).toEqual([
      ['c7:may USD 70 70', 'used USD 30 unlimited', 'c7 USD 500 495 615 c7:may,c7:june'],
      ['c7:june USD 0 0', 'used USD 90 unlimited', 'c7 USD 490 485 485 c7:june'],
      [],
    ]);
  });

  test('a grant that the send names counts too', () => {
    const ledger = new Customer();
    expect(ledger.send('30: c7 grants → c7:may', 'job', BALANCES)).toBe('c7:june>c7:may 30');
    expect(balancesOf(ledger, 'job').at(-1)).toBe('c7 USD 500 500 650 c7:may,c7:june');
    expect(sendWith(ledger, [...ledger.stored('job')!.names], 'job', '30: c7 grants → c7:may')).toBe(
      'c7:june>c7:may 30 again',
    );
  });

  test('a send that moves nothing has a balance if its owner exists', () => {
    const ledger = new Customer();
    for (const owner of ['c7', 'used', 'new'])
      expect(ledger.send(`all: ${owner} grants → bank up to -999`, owner, { ...BALANCES, ledger: 'USD' })).toBe(
        'nothing',
      );
    expect(['c7', 'used', 'new'].map((id) => balancesOf(ledger, id))).toEqual([
      ['c7 USD 500 500 650 c7:may,c7:june'],
      ['used USD 0 unlimited'],
      [],
    ]);
  });

  test('a send whose first leg is refused has no balance', () => {
    const ledger = new Customer();
    ledger.do(frozen('used', 'credits'));
    expect(ledger.send('1: c7 grants → used', 'job', BALANCES)).toBe('c7:may>used 1: credit_account_frozen');
    expect(balancesOf(ledger, 'job')).toEqual([]);
  });

  test('a send without grants stores none', () => {
    const ledger = new Customer();
    ledger.send('1: c7 → used', 'job', BALANCES);
    expect([ledger.stored('job'), ledger.stored('unknown')]).toEqual([undefined, undefined]);
  });
});
