import { MAX_CLOSED_PERIODS } from '../../src/ledger/accounting/accounting-rules';
import { type ChartEntry } from '../../src/ledger/accounting/chart';
import { PatternList } from '../../src/ledger/accounting/name-pattern';
import { type Command, decodeCommand, encodeCommand } from '../../src/ledger/codecs/command-codec';
import { TransferFlag } from '../../src/ledger/codecs/transfer-fields';
import { LedgerState } from '../../src/ledger/state';
import { Tables } from '../../src/ledger/tables/tables';
import {
  createLedger,
  LedgerUnderTest,
  linked,
  openAccount,
  pending,
  post,
  reversal,
  transfer,
} from '../ledger/ledger-under-test';

const entry = (pattern: string, more: Partial<ChartEntry> = {}): ChartEntry => ({
  pattern,
  type: 'liability',
  autoOpen: true,
  defaultMinBalance: 0n,
  defaultMaxBalance: undefined,
  ...more,
});
const chart = (strict: boolean, ...entries: ChartEntry[]) =>
  ({ kind: 'set_chart', ledger: 'USD', strict, entries, revision: 0 }) as const;
const close = (before: number): Command => ({ kind: 'close_period', ledger: 'USD', before, salt: Buffer.alloc(32, 1) });
const seal = (before: number, fill: number): Command => ({
  kind: 'seal_period',
  ledger: 'USD',
  before,
  root: Buffer.alloc(32, fill),
  accounts: 2,
  totals: [0n, -(10n ** 45n), 10n ** 45n, 0n, 0n, 0n],
});
let ids = 0;
const pay = (from: string, to: string, amount = '1', more = {}): Command =>
  transfer({ id: `t${ids++}`, from, to, amount, ledger: 'USD', ...more });

test.each([
  ['a:*:c', 'a:b:c', true],
  ['a:*:c', 'a::c', false],
  ['a:*:c', 'a:b:b:c', false],
  ['a:*', 'a:b:c', false],
  ['*', 'a', true],
  ['a', 'ab', false],
])('the pattern %s and the name %s match: %s', (pattern, name, matches) => {
  expect(new PatternList([pattern]).indexOf(name) === 0).toBe(matches);
});

describe('a chart', () => {
  test('opens matching names at their first use, with its own limits', () => {
    const ledger = LedgerUnderTest.withAccounts();
    const limited = entry('gift:*', { defaultMaxBalance: 500n });
    ledger.do(
      chart(false, limited, entry('credit:*', { defaultMinBalance: -300n }), entry('manual:*', { autoOpen: false })),
    );
    const balancing = { flags: TransferFlag.BALANCING };
    expect(
      ledger.results(
        pay('bank', 'gift:1', '5.01'),
        pay('bank', 'gift:1', '5'),
        pay('credit:1', 'bank', '3.01'),
        pay('credit:2', 'bank', '9', balancing),
        pay('bank', 'manual:1'),
        pay('bank', 'other'),
        pay('bank', 'gift:2', '1', { ledger: '' }),
      ),
    ).toEqual(['exceeds_max_balance', 'ok', 'insufficient_funds', 'ok', ...Array(3).fill('credit_account_not_found')]);
    expect(ledger.posted('credit:2')).toBe(-300n);
    expect(ledger.state.reader.account('gift:1')).toMatchObject({ maxBalance: 500n });
    ledger.state.assertInvariants();
  });

  test('in strict mode refuses new names without a pattern, and does not use up the id', () => {
    const ledger = new LedgerUnderTest();
    ledger.do(createLedger('USD', { autoOpen: true, min: undefined }), openAccount('old'));
    ledger.do(chart(true, entry('sellers:*')));
    const typo = pay('old', 'seller:1');
    const refused = ledger.results(typo, pay('seller:1', 'old'), openAccount('seller:1'));
    expect(refused).toEqual(Array(3).fill('account_not_in_chart'));
    expect(ledger.results(pay('old', 'sellers:1'), openAccount('old'))).toEqual(['ok', 'ok']);
    ledger.do(chart(true, entry('seller:*')));
    expect(ledger.results(typo)).toEqual(['ok']);
  });

  test('leaves existing accounts as they are, and still recognises a retry of their opening', () => {
    const ledger = LedgerUnderTest.withAccounts('a:1');
    ledger.do(chart(false, entry('a:*', { defaultMinBalance: -100n })));
    expect(
      ledger.results(openAccount('a:1'), openAccount('a:2'), openAccount('a:2'), openAccount('a:3', { min: '0' })),
    ).toEqual(Array(4).fill('ok'));
    expect(['a:1', 'a:2', 'a:3'].map((name) => ledger.state.reader.account(name)!.minBalance)).toEqual([0n, -100n, 0n]);
  });

  test('is not replaced by a late copy of an older one, and a retry changes nothing', () => {
    const ledger = LedgerUnderTest.withAccounts();
    const rows = ledger.do(
      { ...chart(true, entry('new')), revision: 9 },
      { ...chart(false), revision: 8 },
      chart(true, entry('new')),
    );
    expect(rows.map(({ replayed }) => replayed)).toEqual([false, true, true]);
    expect(ledger.state.reader.books('USD').chart).toMatchObject({ strict: true, revision: 9 });
  });

  test('is refused if it is invalid, or if the rules are too old', () => {
    const ledger = LedgerUnderTest.withAccounts();
    const invalid = [chart(true, entry('a*')), chart(true, entry('a', { defaultMinBalance: 1n }))];
    expect(ledger.results(...invalid, { ...chart(true), ledger: 'EUR' })).toEqual([
      'malformed_record',
      'malformed_record',
      'ledger_not_found',
    ]);
    const old = new LedgerUnderTest(new Tables(0), 3);
    expect(old.results(createLedger('USD'), chart(true), close(1))).toEqual([
      'ok',
      'malformed_record',
      'malformed_record',
    ]);
  });
});

describe('a closed period', () => {
  test('refuses every kind of transfer that is dated in it, but replays earlier ones', () => {
    const ledger = LedgerUnderTest.withAccounts('a');
    const early = transfer({ id: 'early', from: 'bank', to: 'a', amount: '5', effectiveTime: 10 });
    ledger.do(early, pending({ id: 'hold', from: 'a', to: 'bank', amount: '1' }), close(500));
    const dated = (command: Command, effectiveTime: number) => ({ ...command, effectiveTime }) as Command;
    expect(
      ledger.results(
        early,
        dated(pay('bank', 'a'), 499),
        dated(post({ id: 'post', to: 'hold' }), 499),
        dated(reversal({ id: 'back', to: 'early', amount: '1' }), 499),
        ...linked('both', pay('bank', 'a'), dated(pay('bank', 'a'), 499)),
        dated(pay('bank', 'a'), 500),
        post({ id: 'post', to: 'hold' }),
      ),
    ).toEqual([
      'ok',
      'period_closed',
      'period_closed',
      'period_closed',
      'linked_transfer_failed',
      'period_closed',
      'ok',
      'ok',
    ]);
    expect(ledger.state.periodMovements().get('USD')).toEqual([
      new Map([
        ['bank', -500n],
        ['a', 500n],
      ]),
    ]);
  });

  test('is refused once the ledger has the maximum number of closes', () => {
    const ledger = LedgerUnderTest.withAccounts();
    for (let before = 1; before <= MAX_CLOSED_PERIODS; before++) expect(ledger.results(close(before))).toEqual(['ok']);
    expect(ledger.results(close(MAX_CLOSED_PERIODS + 1), close(MAX_CLOSED_PERIODS))).toEqual([
      'too_many_closed_periods',
      'ok',
    ]);
  });

  test('only moves forward, never ends in the future, and keeps its first seal', () => {
    const ledger = LedgerUnderTest.withAccounts();
    expect(ledger.results(close(500), close(400), close(ledger.time + 5000), close(600), close(500))).toEqual([
      'ok',
      'period_closed',
      'close_time_in_future',
      'ok',
      'ok',
    ]);
    expect(ledger.results(seal(500, 1), seal(500, 2), seal(550, 1))).toEqual(['ok', 'ok', 'malformed_record']);
    expect(ledger.state.reader.books('USD').periods.map((period) => period.seal?.root[0])).toEqual([1, undefined]);
  });
});

test('charts and closed periods survive a snapshot, and are part of the state hash', () => {
  const ledger = LedgerUnderTest.withAccounts();
  const commands = [
    close(100),
    chart(true, entry('a:*', { defaultMaxBalance: 7n })),
    close(200),
    close(300),
    seal(200, 3),
    chart(false, entry('b:*')),
  ];
  const hashes = new Set([ledger.state.hash()]);
  for (const command of commands) {
    expect(decodeCommand(encodeCommand(command))).toEqual(command);
    ledger.do(command);
    const restored = LedgerState.restore(ledger.state.snapshot());
    expect(restored.reader.books('USD')).toEqual(ledger.state.reader.books('USD'));
    expect(restored.hash()).toBe(ledger.state.hash());
    hashes.add(restored.hash());
  }
  expect(hashes.size).toBe(commands.length + 1);
});
