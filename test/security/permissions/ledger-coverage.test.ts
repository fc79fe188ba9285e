import { ledgerCoverage } from '../../../src/security/permissions/ledger-coverage';
import { Permissions } from '../../../src/security/permissions/permissions';
import { Policy } from '../../../src/security/permissions/policy';
import { SingleNodePort } from '../../support/single-node-port';

const grants = new Permissions(Policy.parse('p, shop, account/USD/shop:*, read\np, shop, credit/*, transfer')).of(
  'shop',
);

test('only the ledgers in which the policy names accounts are checked for each name', () => {
  const ledgers = [{ code: 'USD' }, ...Array.from({ length: 1000 }, (_, i) => ({ code: `USD${i}` }))];
  expect(ledgerCoverage(grants, 'read', ledgers)).toEqual({
    hasAllowedLedger: false,
    hasForbiddenLedger: true,
    dependingOnName: ['USD'],
  });
  expect(ledgerCoverage(grants, 'credit', ledgers)).toEqual({
    hasAllowedLedger: true,
    hasForbiddenLedger: false,
    dependingOnName: [],
  });
});

test('the result is reused until a ledger is added', () => {
  const port = new SingleNodePort();
  const coverage = () => ledgerCoverage(grants, 'read', port.reader.ledgers());
  expect(coverage().dependingOnName).toEqual([]);
  port.createUsd({ autoOpen: true, noMinimum: true });
  expect(coverage().dependingOnName).toEqual(['USD']);
  expect(coverage()).toBe(coverage());
});
