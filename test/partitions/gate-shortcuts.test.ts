/** The gate's shortcuts for plain transfers must decide like its full check. */
import { AccessSet, LARGE_AMOUNT, Use } from '../../src/ledger/commands/access-set';
import { type Command } from '../../src/ledger/commands/commands';
import { accessOf } from '../../src/ledger/commands/definitions';
import { commandOfFields } from '../../src/ledger/codecs/transfer-command-codec';
import { Gate } from '../../src/ledger/locks/gate';
import { update } from '../ledger/ledger-under-test';
import { FundedPartitions, pay } from './funded-partitions';
import { letRequestsAdvance } from './in-memory-partitions';
import { oldLog, upgraded } from '../old-data/old-data';

const LARGE = String(LARGE_AMOUNT);
const { admits, admitsCredit, admitsTransfer } = Gate.prototype;

afterEach(() => jest.restoreAllMocks());

/** Records how the gates decide from now on. Whatever a shortcut admits also goes through the full check. */
function watchGates(): string[] {
  const decisions: string[] = [];
  const fullCheck = jest.spyOn(Gate.prototype, 'admits');
  const record = (gate: Gate, access: AccessSet, decide: () => boolean) => {
    fullCheck.mockClear();
    const isAdmitted = decide();
    if (fullCheck.mock.calls.length > 0) decisions.push(isAdmitted ? 'checked in full' : 'postponed');
    else decisions.push(admits.call(gate, access) ? 'admitted at once' : 'wrongly admitted');
    return isAdmitted;
  };
  jest.spyOn(Gate.prototype, 'admitsTransfer').mockImplementation(function (this: Gate, fields) {
    return record(this, accessOf([commandOfFields(fields)!]), () => admitsTransfer.call(this, fields));
  });
  jest.spyOn(Gate.prototype, 'admitsCredit').mockImplementation(function (this: Gate, fields, amount) {
    const access = new AccessSet();
    access.addAccount({ name: fields.text(fields.credit.nameStart, fields.credit.nameLength) }, Use.CREDIT);
    access.hasLargeAmount = amount >= LARGE_AMOUNT;
    return record(this, access, () => admitsCredit.call(this, fields, amount));
  });
  return decisions;
}

test.each<[string, string, Command, Command[]]>([
  ['a covered debit', 'admitted at once', pay('x', 'a', 'e', '40'), []],
  ['an uncovered debit', 'postponed', pay('x', 'a', 'e', '40.01'), []],
  ['a debit without a minimum', 'admitted at once', pay('x', 'a', 'e', '500'), [update('a', { min: 'none' })]],
  ['a large debit', 'postponed', pay('x', 'a', 'e', LARGE), [update('a', { min: 'none' })]],
  ['a payment to a large balance', 'postponed', pay('x', 'a', 'e'), [pay('large', 'bank', 'e', LARGE)]],
  ['a payment that returns balances', 'postponed', { ...pay('x', 'a', 'e'), returnBalances: true } as Command, []],
  ['a payment with the same id', 'postponed', pay('first', 'a', 'e'), []],
  ['a credit', 'admitted at once', pay('x', 'e', 'a'), []],
  ['a credit under a maximum', 'postponed', pay('x', 'e', 'a'), [update('a', { max: '100' })]],
  ['a cross-partition credit', 'admitted at once', pay('x', 'd', 'a'), []],
  ['a cross-partition credit under a maximum', 'postponed', pay('x', 'd', 'a'), [update('a', { max: '100' })]],
  ['a large cross-partition credit', 'postponed', pay('x', 'd', 'a', LARGE), [update('d', { min: 'none' })]],
])('while 60 of 100 are in flight, %s is %s', async (_, expected, command, setup) => {
  const partitions = await FundedPartitions.start();
  for (const step of setup) expect(await partitions.results(step)).toEqual(['ok']);
  await partitions.untilIdle();
  const reservation = partitions.holdBack(2, 'reserve_crossing');
  const first = partitions.results(pay('first', 'a', 'c', '60'));
  await reservation.arrived;

  const decisions = watchGates();
  const second = partitions.results(command);
  await letRequestsAdvance();
  const decision = decisions.at(-1);
  reservation.release();
  await Promise.all([first, second]);
  await partitions.finish();
  expect(decision).toBe(expected);
  expect(decisions).not.toContain('wrongly admitted');
});

test('a covered debit is postponed while a transfer of rules version 4 is in flight', async () => {
  const partitions = new FundedPartitions(...upgraded(oldLog('unreserved transfer')));
  const reservation = partitions.holdBack(2, 'reserve_crossing');
  await reservation.arrived;

  const decisions = watchGates();
  const second = partitions.results(pay('x', 'a', 'e'));
  await letRequestsAdvance();
  reservation.release();
  expect(await second).toEqual(['ok']);
  await partitions.submit(pay('first', 'a', 'c', '60'));
  expect(await partitions.balances('a')).toEqual(['3900/0/0']);
  await partitions.finish();
  expect(decisions[0]).toBe('postponed');
});
