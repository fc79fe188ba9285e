/** The fields for the amount of a capture, a void or a refund. */
import { useState } from 'preact/hooks';
import { isPositive } from '../format/money';
import { ledgerTotals, type Payment, paymentTotals } from '../transactions/payment';
import { Field, SelectField } from '../ui/fields';

interface AmountFieldsProps {
  readonly payment: Payment;
  /** The total of which the amount is a part. */
  readonly of: 'held' | 'refundable';
  readonly mayExceed?: boolean;
}

/** The hint has no thousands separators, because the field refuses a comma, which could also be a decimal mark. */
function AmountField({ total, ledger, mayExceed }: { total: string; ledger: string | null; mayExceed?: boolean }) {
  return (
    <Field
      label={`Amount in ${ledger}`}
      name="amount"
      initial={total}
      hint={`At most ${total}${mayExceed ? ', unless you force it' : ''}.`}
      isAmount
      required
    />
  );
}

/** A transaction in several ledgers has no single total, so the user gives a share, or an amount in one of them. */
function ShareOrAmount({ payment, of }: AmountFieldsProps) {
  const [ledger, setLedger] = useState('');
  const choices = ledgerTotals(payment).filter((totals) => totals.ledger === ledger || isPositive(totals[of]));
  const chosen = choices.find((totals) => totals.ledger === ledger);
  const options = choices.map((totals) => [totals.ledger ?? '', `An amount in ${totals.ledger}`] as const);
  return (
    <>
      <SelectField
        label="Enter"
        name="ledger"
        initial=""
        options={{ '': 'A share of each currency', ...Object.fromEntries(options) }}
        {...(chosen && { hint: 'The other currencies follow in proportion.' })}
        onChange={setLedger}
      />
      {chosen ? (
        <AmountField key={ledger} total={chosen[of]} ledger={ledger} />
      ) : (
        <Field
          label="Share"
          name="share"
          initial="100%"
          hint="A part of what is left in each currency, such as 50% or 1/3."
          required
        />
      )}
    </>
  );
}

export function AmountFields({ payment, of, mayExceed = false }: AmountFieldsProps) {
  const totals = paymentTotals(payment);
  if (!totals) return <ShareOrAmount payment={payment} of={of} />;
  return <AmountField total={totals[of]} ledger={totals.ledger} mayExceed={mayExceed} />;
}
