/** The rules themselves enforce their limits, whatever the APIs have checked before. */
import { type Command, decodeCommand, encodeCommand } from '../../src/ledger/codecs/command-codec';
import { resultName } from '../../src/ledger/commands/result-codes';
import { HOT_PAGE_SHIFT } from '../../src/ledger/tables/account-table';
import { encodeValues, RecordType } from '../../src/log/chunk';
import {
  createLedger,
  LedgerUnderTest,
  linked,
  openAccount,
  packed,
  pending,
  post,
  reversal,
  transfer,
  update,
  voids,
} from './ledger-under-test';

const PAYMENT = { id: 'paid', from: 'bank', to: 'a', amount: '1' };
const text = (bytes: number): string => 'é'.repeat(bytes >> 1) + 'x'.repeat(bytes & 1);

test.each<[string, number, number, (size: number) => Command[]]>([
  ['the name of an account', 1, 128, (size) => [openAccount(text(size))]],
  ['the name of a new payer', 1, 128, (size) => [transfer({ ...PAYMENT, from: text(size), to: 'new', ledger: 'EUR' })]],
  ['the name of a new payee', 1, 128, (size) => [transfer({ ...PAYMENT, from: 'new', to: text(size), ledger: 'EUR' })]],
  ['the id of a transfer', 1, 64, (size) => [transfer({ ...PAYMENT, id: text(size) })]],
  ['the id of a transaction', 1, 64, (size) => linked(text(size), transfer(PAYMENT))],
  ['the scale of a ledger', 0, 18, (scale) => [createLedger('NEW', { scale })]],
  ['the rounding of a ledger', 0, 1, (rounding) => [createLedger('NEW', { rounding })]],
  ['the metadata of an account', 0, 1024, (size) => [openAccount('new', { metadata: Buffer.alloc(size) })]],
  ['the metadata of a transfer', 0, 1024, (size) => [transfer({ ...PAYMENT, metadata: Buffer.alloc(size) })]],
])('%s ranges from %i to %i', (_, min, max, commandsOf) => {
  for (const size of [0, 1, max - 1, max, max + 1]) {
    const ledger = LedgerUnderTest.withAccounts('a');
    ledger.do(createLedger('EUR', { autoOpen: true, min: undefined }));
    expect([size, ledger.results(...commandsOf(size))[0] === 'ok']).toEqual([size, size >= min && size <= max]);
  }
});

test.each([transfer, pending])(
  'an account that a payment opens has the limits of one that was opened before (%#)',
  (pay) => {
    for (const [limits, refusal] of [
      [{ min: -100n }, 'insufficient_funds'],
      [{ min: undefined, max: 100n }, 'exceeds_max_balance'],
    ] as const)
      for (const opened of [[], ['bank'], ['a'], ['bank', 'a']])
        for (const amount of [99n, 100n, 101n]) {
          const ledger = new LedgerUnderTest();
          // The first ledger has other limits, so that a rule cannot pass by reading row 0.
          ledger.do(createLedger('EUR'));
          ledger.do(createLedger('USD', { autoOpen: true, ...limits }), ...opened.map((name) => openAccount(name)));
          expect(ledger.results(pay({ ...PAYMENT, amount, ledger: 'USD' }))).toEqual([amount > 100n ? refusal : 'ok']);
        }
  },
);

test('a transaction moves nothing if any byte makes one of its records malformed', () => {
  const ledger = LedgerUnderTest.withAccounts('a');
  const members = ['first', 'second'].map(
    (id) => ({ ...transfer({ ...PAYMENT, id }), labels: { key: 'value' } }) as Command,
  );
  const records = linked('order', ...members).map(encodeCommand);
  const results = new Set<string>();
  for (const [member, record] of records.entries())
    for (let at = 0; at < record.length; at++) {
      const broken = Buffer.from(record).fill(0xff, at, at + 1);
      if (decodeCommand(broken)) continue;
      for (const { result } of ledger.apply(encodeValues(RecordType.Ledger, records.with(member, broken))))
        results.add(resultName(result));
    }
  expect([results.size > 0, results.has('ok'), ledger.posted('a')]).toEqual([true, false, 0n]);
});

test('no kind of write changes a snapshot in progress, although its accounts are in different pages', () => {
  const ledger = LedgerUnderTest.withAccounts();
  for (let first = 0; first < 2 ** HOT_PAGE_SHIFT; first += 4_096)
    ledger.do(...Array.from({ length: 4_096 }, (_, i) => openAccount(`${first + i}`)));
  ledger.do(openAccount('a'), pending({ ...PAYMENT, id: 'other' }));
  const commands = [
    transfer(PAYMENT),
    pending({ ...PAYMENT, id: 'held' }),
    post({ id: 'post', to: 'held' }),
    voids({ id: 'void', to: 'other' }),
    reversal({ id: 'back', to: 'paid' }),
    update('a', { max: '9' }),
  ];
  const bytesOf = (snapshot: Iterable<Buffer>): Buffer =>
    Buffer.concat(Array.from(snapshot, (piece) => Buffer.from(piece)));
  for (const command of [undefined, ...commands]) {
    const [before, snapshot] = [bytesOf(ledger.state.snapshot()), ledger.state.snapshot()];
    const [outcome] = command
      ? ledger.do(command)
      : ledger.rows([packed(1, ledger.handle('bank'), ledger.handle('a'), 1n)]);
    expect([command, resultName(outcome!.result), bytesOf(snapshot).equals(before)]).toEqual([command, 'ok', true]);
  }
});
