/** Shows a preview, then stores the matches of a reconciliation and optionally books the unmatched statement lines. */
import { useState } from 'preact/hooks';
import { apiPath, CallError, getIfExists } from '../api/http';
import { type Account, type Reconciliation } from '../api/types';
import { useIsAllowed } from '../api/use-access';
import { isPositive, negate } from '../format/money';
import { countWithNoun } from '../format/text';
import { FormDialog, type FormValues, WithDialog } from '../ui/dialog';
import { Field } from '../ui/fields';
import { Notice } from '../ui/states';
import { type Column, LongTable } from '../ui/table';
import { Amount, Name } from '../ui/values';
import { LINE_COLUMN } from './comparison';
import { pendingActions, reconcile, type Upload } from './statement-upload';

interface ApplyProps {
  readonly upload: Upload;
  readonly result: Reconciliation;
  readonly applied: (result: Reconciliation) => void;
}

interface Review {
  readonly result: Reconciliation;
  /** The counter account for the lines that are booked. Empty if no lines are to be booked. */
  readonly book: string;
  readonly isBookUnknown: boolean;
}

function Preview({ result, book, isBookUnknown }: Review) {
  const { account, ledger, money_in: moneyIn } = result;
  const { matches, lines } = pendingActions(result);
  const linesToBook = book === '' ? [] : lines;
  const renderParties = ({ amount }: { amount: string }) => {
    const [from, to] = isPositive(amount) === (moneyIn === 'debit') ? [account, book] : [book, account];
    return (
      <>
        <Amount value={isPositive(amount) ? amount : negate(amount)} ledger={ledger} />
        <small>
          <Name name={from} /> → <Name name={to} />
        </small>
      </>
    );
  };
  const columns: Column<(typeof lines)[number]>[] = [
    LINE_COLUMN,
    { title: 'New transfer', isNumber: true, cell: renderParties },
  ];
  return (
    <>
      <Notice tone="info">
        Confirming marks {countWithNoun(matches.length, 'transfer')} as reconciled, and books{' '}
        {countWithNoun(linesToBook.length, 'line')}. Nothing changes until then.
      </Notice>
      {isBookUnknown && (
        <Notice tone="warning">
          {book} was not found. The lines will be refused, unless the ledger opens accounts at their first use.
        </Notice>
      )}
      <div>
        <LongTable label="New transfers" columns={columns} rows={linesToBook} />
      </div>
    </>
  );
}

async function apply(upload: Upload, { result, book }: Review): Promise<Reconciliation> {
  try {
    // The preview has already shown the direction in which the money moves. Send that direction, so that the node does
    // not choose it again.
    return await reconcile(upload, { apply: true, book, money_in: result.money_in });
  } catch (error) {
    if (!(error instanceof CallError && error.isOutcomeUnknown)) throw error;
    throw new Error(`${error.message} Confirm again to finish; no line is booked twice.`, { cause: error });
  }
}

function ApplyDialog({ upload, result, applied, close }: ApplyProps & { close: () => void }) {
  const [review, setReview] = useState<Review>();
  const { matches, lines } = pendingActions(result);
  const submit = async (values: FormValues): Promise<void> => {
    if (review) {
      applied(await apply(upload, review));
      return close();
    }
    const book = values['book']?.trim() ?? '';
    // The ledger may have changed since the comparison on the page was made.
    const [fresh, other] = await Promise.all([
      reconcile(upload),
      book && getIfExists<Account>(apiPath(['accounts', book])),
    ]);
    setReview({ result: fresh, book, isBookUnknown: other === undefined });
  };
  return (
    <FormDialog
      title={`Reconcile ${result.account}`}
      action={review ? 'Confirm' : 'Review'}
      close={close}
      back={review && (() => setReview(undefined))}
      submit={submit}
    >
      <div class="stack" hidden={review !== undefined}>
        {matches.length > 0 && (
          <p>{countWithNoun(matches.length, 'transfer')} will get a label that marks the match.</p>
        )}
        {lines.length > 0 && (
          <Field
            label={`Book ${countWithNoun(lines.length, 'line')} without a transfer against the account`}
            name="book"
            isAccount
            hint={
              matches.length > 0 ? 'Leave it empty to book nothing.' : 'Each line becomes a transfer with its date.'
            }
            required={matches.length === 0}
          />
        )}
      </div>
      {review && <Preview {...review} />}
    </FormDialog>
  );
}

export function ApplyReconciliation(props: ApplyProps) {
  const { matches, lines } = pendingActions(props.result);
  if (!useIsAllowed('transfer') || matches.length + lines.length === 0) return null;
  return (
    <WithDialog label="Apply" isPrimary>
      {(close) => <ApplyDialog {...props} close={close} />}
    </WithDialog>
  );
}
