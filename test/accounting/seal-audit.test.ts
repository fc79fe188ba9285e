import { encodeCommand } from '../../src/ledger/codecs/command-codec';
import { encodeValues, RecordType } from '../../src/log/chunk';
import { type Finding } from '../../src/offline/finding';
import { SealAudit } from '../../src/offline/seal-audit';
import { SealTree } from '../../src/proof/period-seal';
import { LedgerUnderTest, transfer } from '../ledger/ledger-under-test';

const salt = Buffer.alloc(32, 1);

/** Closes two periods, and seals the second one with this balance for the account `a`. */
function findings(balance: bigint, partitions = 1): Finding[] {
  const ledger = LedgerUnderTest.withAccounts('a');
  const tree = new SealTree({ salt, chart: undefined });
  tree.add('a', balance);
  tree.add('bank', -balance);
  ledger.do(
    ...[50, 150, 200].map((effectiveTime) =>
      transfer({ id: `t${effectiveTime}`, from: 'bank', to: 'a', amount: 7n, effectiveTime }),
    ),
    ...[100, 200].map((before) => ({ kind: 'close_period', ledger: 'USD', before, salt }) as const),
    { kind: 'seal_period', ledger: 'USD', before: 200, ...tree.seal },
  );
  const audit = new SealAudit();
  audit.add(0, ledger.state);
  const found: Finding[] = [];
  audit.check('log', partitions, (finding) => found.push(finding));
  return found;
}

test('a seal of the balances in the log passes, and any other one is damage', () => {
  expect(findings(14n)).toEqual([]);
  expect(findings(21n)).toMatchObject([{ kind: 'damage', what: expect.stringContaining('seal of the ledger USD') }]);
});

test('a node that lacks a partition cannot confirm a seal, and says so', () => {
  expect(findings(21n, 2)).toMatchObject([{ kind: 'note', what: expect.stringContaining('not confirmed') }]);
});

test.each(['state', 'last entry'])('a seal in the %s is reported if it has only one side of a transfer', (place) => {
  const tree = new SealTree({ salt, chart: undefined });
  tree.add('bank', -7n);
  const [payer, payee] = [LedgerUnderTest.withAccounts('in-transit:0:1:USD'), LedgerUnderTest.withAccounts()];
  payer.do(transfer({ id: 'sale', from: 'bank', to: 'in-transit:0:1:USD', amount: 7n, effectiveTime: 99 }));
  for (const partition of [payer, payee]) partition.do({ kind: 'close_period', ledger: 'USD', before: 100, salt });
  const seal = { kind: 'seal_period', ledger: 'USD', before: 100, ...tree.seal } as const;
  const audit = new SealAudit();
  if (place === 'state') payer.do(seal);
  else audit.addUnapplied(0, encodeValues(RecordType.Ledger, [encodeCommand(seal)]));
  [payer, payee].forEach(({ state }, group) => audit.add(group, state));
  const found: Finding[] = [];
  audit.check('log', 2, (finding) => found.push(finding));
  expect(found).toMatchObject([{ kind: 'note', what: expect.stringMatching(/USD .* does not balance.* -0\.07 /) }]);
});
