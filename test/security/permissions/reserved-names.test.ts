/** Tests which accounts a caller without the `open` permission may open by paying them. */
import { Policy } from '../../../src/security/permissions/policy';

const PAYER = 'p, a, credit/*, transfer\n';

test.each([
  ['no line names it', 'p, b, account/USD/c:*, open', true],
  ['lines name every account alike', 'p, b, account/EUR/*, open\np, b, *, read', true],
  ['its owner cannot open it and relies on the payment', 'p, b, account/USD/b:*, read', true],
  ['its owner may open it', 'p, b, account/USD/b:*, open', false],
  ['its owner may open exactly this name', 'p, b, account/USD/b:1, open', false],
  ['only a longer name is taken', 'p, b, account/USD/b:10, open', true],
  ['its owner could not use it in this ledger', 'p, b, debit/EUR/b:*, transfer', false],
  ['its owner has permissions in both ledgers', 'p, b, debit/EUR/b:*, transfer\np, b, account/USD/b:*, read', true],
  ['another caller may only pay it', 'p, c, credit/EUR/b:*, transfer', true],
  ['a line of the payer names it as precisely', 'p, b, account/EUR/b:*, open\np, a, credit/USD/b:*, transfer', true],
  ['a role of the payer names it', 'p, b, account/USD/b:*, open\np, r, credit/USD/b:*, transfer\ng, a, r', true],
  ['the line of its owner is more precise', 'p, b, account/USD/b:*, open\np, a, credit/USD/b*, transfer', false],
  ['the payer may debit it', 'p, b, account/USD/b:*, open\np, a, debit/USD/*, transfer', true],
  ['the payer may debit it in a ledger of its own', 'p, b, account/EUR/b:*, open\np, a, debit/USD/*, transfer', false],
  ['the payer may open it', 'p, b, account/EUR/b:*, open\np, a, account/USD/*, open', true],
  ['the payer may transfer everything', 'p, b, account/EUR/b:*, open\np, a, *, transfer', true],
])('a payment to b:1 in USD, when %s', (_, lines, mayOpen) => {
  expect(
    Policy.parse(PAYER + lines)
      .grantsOf('a')
      .mayOpenByPaying('USD', 'b:1'),
  ).toBe(mayOpen);
});
