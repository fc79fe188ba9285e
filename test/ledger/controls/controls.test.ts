import { type Freeze } from '../../../src/ledger/commands/freezes';
import { normaliseId } from '../../../src/ledger/commands/identifiers';
import { resultName } from '../../../src/ledger/commands/result-codes';
import { type Destination, type Send } from '../../../src/ledger/commands/split-command';
import { SnapshotReader } from '../../../src/ledger/snapshot/snapshot-reader';
import { writeSnapshot } from '../../../src/ledger/snapshot/snapshot-writer';
import { LedgerState } from '../../../src/ledger/state';
import { allowancesOf } from '../../../src/ledger/spending/allowances';
import { UTC } from '../../../src/ledger/spending/calendar';
import { type SpendingLimit } from '../../../src/ledger/spending/spending-limits';
import { chunkOf } from '../../../src/partitions/requests';
import { timeZoneOf } from '../../../src/text/time-zones';
import { FundedPartitions, pay } from '../../partitions/funded-partitions';
import {
  EXPIRE,
  LedgerUnderTest,
  linked,
  openAccount,
  packed,
  pending,
  post,
  reversal,
  update,
  voids,
} from '../ledger-under-test';
import { recordsOf, sendOf } from '../money-flows/flow-drawer';
import { type Command } from '../../../src/ledger/commands/commands';

const changed = (command: Command, fields: object): Command => ({ ...command, ...fields });
const forced = (command: Command): Command => changed(command, { force: true });
const limit = (name: string, fields: Partial<SpendingLimit>): Command =>
  changed(update(name, {}), { spendingLimits: [{ per: 'day', zone: UTC, ...fields }] });
const hold = (id: string, amount: string, timeoutMs = 0): Command =>
  pending({ id, from: 'card', to: 'shop', amount, timeoutMs });
const spend = (id: string, amount: string): Command => pay(id, 'card', 'shop', amount);
const EXCEEDED = 'spending_limit_exceeded';

function send(order: Partial<Send>, amount?: string): Command[] {
  const request = sendOf('card', 'shop', '1');
  return recordsOf({ ...request, amount, order: { ...(request.order as Send), ...order } });
}

const to = (account: string, share?: string, max?: string): Destination => ({ account, amount: undefined, share, max });

let ledger: LedgerUnderTest;
beforeEach(() => {
  ledger = LedgerUnderTest.withAccounts('card', 'shop', 'fees');
  ledger.do(pay('fund', 'bank', 'card', '100'));
});
afterEach(() => ledger.state.assertInvariants());

describe('a forced request', () => {
  test('overdraws an account, which then accepts only what moves it towards its limits', () => {
    ledger.do(hold('meal', '100'), forced(post({ id: 'tip', to: 'meal', amount: '120' })));
    expect(ledger.balance('card').available).toBe(-2_000n);
    expect(
      ledger.results(
        spend('more', '1'),
        pay('repay', 'bank', 'card', '5'),
        update('card', { min: '-1' }),
        update('card', { min: '0' }),
      ),
    ).toEqual(['insufficient_funds', 'ok', 'ok', 'limit_violated']);
  });

  test.each([[[EXPIRE]], [[]]])(
    'posts an expired hold once for each id, unless an account is closed (after %j)',
    (expiry) => {
      ledger.do(hold('fuel', '10', 1));
      ledger.do(...expiry, update('shop', { closed: true }));
      const late = (id: string): Command => forced(post({ id, to: 'fuel' }));
      expect(
        ledger.results(late('closed'), update('shop', { closed: false }), late('first'), late('first'), late('rest')),
      ).toEqual(['credit_account_closed', 'ok', 'ok', 'ok', 'pending_transfer_already_posted']);
      ledger.do(changed(late('second'), { amount: { minor: 1_000n } }));
      expect(ledger.balance('card')).toMatchObject({ posted: 8_000n, debitsPending: 0n });
    },
  );

  test('is no retry of a request that was not forced', () => {
    const [large, all] = [spend('large', '500'), sendOf('card', 'shop', '500')];
    expect(ledger.results(large, forced(large), ...recordsOf(all), ...recordsOf({ ...all, force: true }))).toEqual([
      'insufficient_funds',
      'exists_with_different_flags',
      'insufficient_funds',
      'exists_with_different_transfers',
    ]);
  });
});

test('a freeze of debits accepts the salary and the post of an earlier hold, and its refusal burns the id', () => {
  const freeze = (frozen: Freeze): Command => changed(update('card', {}), { frozen });
  ledger.do(hold('before', '1'), freeze('debits'));
  expect(
    ledger.results(
      spend('x', '1'),
      pay('salary', 'bank', 'card'),
      post({ id: 'p', to: 'before' }),
      freeze('none'),
      spend('x', '1'),
    ),
  ).toEqual(['debit_account_frozen', 'ok', 'ok', 'ok', 'debit_account_frozen']);
});

describe('a spending limit', () => {
  test('gets back what a hold releases, but nothing from a refund, and keeps its usage when it is raised', () => {
    ledger.do(
      limit('card', { amount: '50' }),
      hold('h', '50'),
      post({ id: 'p', to: 'h', amount: '30' }),
      reversal({ id: 'r', to: 'p' }),
      limit('card', { amount: '60' }),
    );
    expect(ledger.results(spend('over', '30.01'), spend('rest', '30'))).toEqual([EXCEEDED, 'ok']);
  });

  test('counts a transaction once, until all of its holds are voided', () => {
    ledger.do(limit('card', { count: 1 }), ...linked('order', hold('a', '1'), hold('b', '1')));
    expect(
      ledger.results(voids({ id: 'va', to: 'a' }), spend('x', '1'), voids({ id: 'vb', to: 'b' }), spend('y', '1')),
    ).toEqual(['ok', EXCEEDED, 'ok', 'ok']);
  });

  test("lasts 25 hours when summer time ends, and gets nothing from the previous day's holds", () => {
    const at = (time: string, ...commands: Command[]): string[] => {
      ledger.time = Date.parse(time) * 1000 - 1000;
      return ledger.results(...commands);
    };
    at(
      '2026-10-24T22:00Z',
      limit('card', { amount: '10', zone: timeZoneOf('Europe/Berlin', Date.UTC(2026, 0))! }),
      hold('h', '10'),
    );
    expect(at('2026-10-25T22:59:59.999Z', spend('a', '1'))).toEqual([EXCEEDED]);
    expect(allowancesOf(ledger.state.reader.account('card')!, ledger.time)).toMatchObject([
      { amountLeft: 0n, resetsAt: ledger.time + 1000 },
    ]);
    expect(at('2026-10-25T23:00Z', spend('b', '10'), voids({ id: 'v', to: 'h' }), spend('c', '1'))).toEqual([
      'ok',
      'ok',
      EXCEEDED,
    ]);
  });

  test('counts a transaction that voids its own hold before it pays', () => {
    ledger.do(
      limit('card', { count: 1 }),
      ...linked('t', hold('h', '1'), voids({ id: 'v', to: 'h' }), spend('a', '1')),
    );
    expect(ledger.results(spend('b', '1'))).toEqual([EXCEEDED]);
  });

  const inZones = (...names: string[]) =>
    changed(update('card', {}), {
      spendingLimits: names.map((name) => ({ per: 'day', amount: '10', zone: timeZoneOf(name, Date.UTC(2026, 0)) })),
    });
  const left = () => allowancesOf(ledger.state.reader.account('card')!, ledger.time).map((one) => one.amountLeft);

  test.each([5, 6])('counts each payment once through any changes of its zones, from rules version %i on', (rules) => {
    const [india, alias, other] = ['Asia/Kolkata', 'Asia/Colombo', 'Asia/Dubai'];
    const lists = [[india], [alias], ['UTC', india], [alias, 'UTC'], [other, alias, 'UTC']];
    for (const [first, ...later] of lists.flatMap((a) => lists.flatMap((b) => lists.map((c) => [a, b, c])))) {
      ledger = LedgerUnderTest.underRules(rules, 'card', 'shop');
      ledger.time = Date.parse('2026-05-01T10:00Z') * 1000;
      ledger.do(pay('fund', 'bank', 'card', '100'), inZones(...first!), hold('h', '4'));
      ledger.state.switchRules(6);
      later.forEach((zones, i) => ledger.do(inZones(...zones), spend(`p${i}`, '3')));
      expect(ledger.results(spend('more', '0.01'), voids({ id: 'v', to: 'h' }))).toEqual([EXCEEDED, 'ok']);
      expect(left()).toEqual(later[1]!.map(() => 400n));
    }
  });

  test('keeps the usage of each of two zones when they are renamed and reordered', () => {
    ledger.time = Date.parse('2026-05-01T20:00Z') * 1000;
    ledger.do(inZones('Asia/Kolkata', 'UTC'), spend('a', '4'));
    ledger.time = Date.parse('2026-05-02T01:00Z') * 1000;
    ledger.do(spend('b', '1'), inZones('Africa/Abidjan', 'Asia/Colombo'));
    expect(left()).toEqual([900n, 500n]);
  });

  test('of a chart applies to packed rows, and to the transfer that opens an account', () => {
    const entry = {
      pattern: '*',
      type: 'liability',
      autoOpen: true,
      defaultMinBalance: undefined,
      defaultMaxBalance: undefined,
    } as const;
    ledger.do({
      kind: 'set_chart',
      ledger: 'USD',
      strict: false,
      revision: 0,
      entries: [{ ...entry, spendingLimits: [{ per: 'day', amount: '1', zone: UTC }] }],
    });
    expect(ledger.rows([packed(1, 2, 3, 100n), packed(2, 2, 3, 1n)]).map(({ result }) => resultName(result))).toEqual([
      'ok',
      EXCEEDED,
    ]);
    expect(ledger.results(...['2', '1', '0.5'].map((amount) => pay(amount, 'new', 'shop', amount, 'USD')))).toEqual([
      EXCEEDED,
      'ok',
      EXCEEDED,
    ]);
  });

  test('is never rounded, and is compared when an account is opened again', () => {
    expect(
      ledger.results(
        limit('card', { amount: '0.001' }),
        limit('card', {}),
        changed(openAccount('card'), { spendingLimits: [] }),
      ),
    ).toEqual(['amount_precision', 'malformed_record', 'exists_with_different_limits']);
  });

  test('is not compared with a repeated opening that does not mention it', () => {
    expect(ledger.results(openAccount('new'), limit('new', { count: 1 }), openAccount('new'))).toEqual([
      'ok',
      'ok',
      'ok',
    ]);
  });

  test('is not used by a dry run', () => {
    ledger.do(limit('card', { amount: '50' }), hold('h', '5'));
    ledger.state.dryRun(0, chunkOf([voids({ id: 'v', to: 'h' }), forced(hold('x', '500'))]), () => undefined);
    ledger.do(spend('y', '1'));
    expect(ledger.state.hash()).toBe(ledger.replayed().hash());
  });
});

test('ended holds, late posts and resulting balances leave nothing in the tables that stay in memory', () => {
  const { arena, holds, notes, spending } = ledger.tables;
  ledger.do(limit('card', { count: 9 }));
  const sizes = Array.from({ length: 48 }, (_, day) => {
    ledger.do(hold(`h${day}`, '1', 1));
    ledger.wait(86_400_000_000);
    ledger.do(EXPIRE, changed(post({ id: `p${day}`, to: `h${day}` }), { force: true, returnBalances: true }));
    return [arena.bytes, holds.rows.rows, notes.rows.rows, spending.rows.rows];
  });
  expect(sizes[47]).toEqual(sizes[7]);
});

test('a send keeps a balance after holds, repays a debt first, and caps a fee', () => {
  ledger.do(update('card', { min: '-1000' }), hold('h', '15'));
  ledger.do(
    ...send({
      sources: [{ account: 'card', max: undefined, keep: '0' }],
      destinations: [to('bank', undefined, '30'), to('fees', '1/10', '2.5'), to('shop', 'remaining')],
    }),
  );
  expect(['card', 'bank', 'fees', 'shop'].map((name) => ledger.posted(name))).toEqual([1_500n, -7_000n, 250n, 5_250n]);
});

test('the list of open holds survives an upgrade, rollbacks and a snapshot', () => {
  ledger = LedgerUnderTest.underRules(4, 'card', 'shop');
  ledger.do(pay('fund', 'bank', 'card', '100'), hold('old', '1'), hold('ended', '1'), voids({ id: 'v', to: 'ended' }));
  ledger.tables.switchRules(5);
  ledger.do(
    ...linked('fails', voids({ id: 'w', to: 'old' }), hold('undone', '1'), spend('x', '999')),
    hold('new', '1'),
  );
  ledger.state.dryRun(0, chunkOf([voids({ id: 'dry', to: 'new' }), hold('tried', '1')]), () => undefined);
  ledger.do(hold('short', '1'), post({ id: 'p', to: 'short' }));
  const snapshot = new SnapshotReader(1);
  for (const frame of writeSnapshot(ledger.tables)) snapshot.push(frame);
  for (const { reader } of [ledger.state, new LedgerState(snapshot.finish())])
    expect(reader.openHolds(ledger.handle('shop'), { after: 0, limit: 9 }).transfers.map(({ id }) => id)).toEqual([
      'old',
      'new',
    ]);
});

test('open holds are listed in pages, by side', () => {
  ledger.do(
    hold('a', '1'),
    hold('b', '1'),
    hold('c', '1'),
    pending({ id: 'in', from: 'bank', to: 'card', amount: '1' }),
    voids({ id: 'v', to: 'a' }),
  );
  const list = (after: number) =>
    ledger.state.reader.openHolds(ledger.handle('card'), { after, limit: 1, side: 'debit' });
  expect([list(0), list(list(0).next!)]).toMatchObject([
    { transfers: [{ id: 'b' }] },
    { transfers: [{ id: 'c' }], next: undefined },
  ]);
});

test.each([
  ['one partition', 'e'],
  ['several partitions', 'c'],
])('the labels of a transaction in %s change together or not at all', async (_, other) => {
  const partitions = await FundedPartitions.start();
  const [id, labels] = [normaliseId('order')!, { note: 'x'.repeat(2_000) }];
  await partitions.submit(...linked('order', pay('first', 'a', other), changed(pay('second', other, 'a'), { labels })));
  const find = () => partitions.ledger.reader.transactionById(id)!;
  const label = (status: string) =>
    partitions.results(
      ...find().members.map(({ index, transfer }): Command => ({
        kind: 'label_transfer',
        id: normaliseId(transfer.id)!,
        offset: transfer.offset,
        change: { status },
        group: { id, index, size: 2 },
      })),
    );
  expect(await label('shipped')).toEqual(['ok', 'ok']);
  expect(await label('x'.repeat(99))).toEqual(['linked_transfer_failed', 'labels_too_large']);
  expect([find(), ...find().members.map(({ transfer }) => transfer)].map((one) => one.labels?.['status'])).toEqual([
    'shipped',
    'shipped',
    'shipped',
  ]);
  await partitions.finish();
});

test('rules version 4 refuses every control as malformed, as a node of that version does', () => {
  const conditions = [{ account: 'card', test: 'posted_less_holds_gte', value: '0', number: 1 }];
  const commands = [
    forced(spend('a', '1')),
    changed(spend('b', '1'), { returnBalances: true }),
    ...linked('t', spend('c', '1'), changed(spend('d', '1'), { conditions })),
    changed(update('card', {}), { frozen: 'all' }),
    limit('card', { count: 1 }),
    changed(openAccount('new'), { spendingLimits: [] }),
    ...send({ sources: [{ account: 'card', max: undefined, keep: '0' }] }),
    ...send({ destinations: [to('fees', undefined, '1'), to('shop', 'remaining')] }),
  ];
  expect(new Set(LedgerUnderTest.underRules(4, 'card', 'shop').results(...commands))).toEqual(
    new Set(['malformed_record']),
  );
});
