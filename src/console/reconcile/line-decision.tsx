/** Lets a person confirm, make or undo the match of one statement line, or book the line. */
import { type Parameters } from '../api/http';
import { type Reconciliation } from '../api/types';
import { FormDialog, type FormValues } from '../ui/dialog';
import { Field, SelectField } from '../ui/fields';
import { Amount } from '../ui/values';
import { reconcile, type Upload } from './statement-upload';

const MAX_OFFERED_TRANSFERS = 20;
const TRANSFER_FIELD = 'transfer ';

export type Line = Reconciliation['matched' | 'only_at_bank'][number];
type OpenLine = Reconciliation['only_at_bank'][number];

interface DecisionProps {
  readonly upload: Upload;
  readonly result: Reconciliation;
  readonly line: Line;
  readonly decided: (result: Reconciliation) => void;
  readonly close: () => void;
}

function parametersOf(key: string, { decision, others = '', book = '', ...boxes }: FormValues): Parameters {
  if (decision) return { [decision]: key };
  const ids = [...Object.values(boxes), ...others.split(/\s+/)].filter(Boolean);
  if (ids.length > 0 === (book.trim() !== ''))
    throw new Error('Either choose transfers, or name an account to book the line against.');
  return ids.length > 0 ? { match: ids.map((id) => `${key}=${id}`) } : { book_lines: key, book: book.trim() };
}

function TransferChoice({ line, result }: { line: OpenLine; result: Reconciliation }) {
  const open = new Map(result.only_in_ledger.map((row) => [row.transfer, row]));
  return (
    <>
      {[...new Set([...line.candidates, ...open.keys()])].slice(0, MAX_OFFERED_TRANSFERS).map((id) => {
        const row = open.get(id);
        return (
          <label key={id} class="check">
            <input type="checkbox" name={TRANSFER_FIELD + id} value={id} />
            <span>
              {id}{' '}
              {row && (
                <small>
                  {row.date} · <Amount value={row.amount} ledger={result.ledger} isChange />
                </small>
              )}
            </span>
          </label>
        );
      })}
      <Field
        label="Ids of other transfers"
        name="others"
        hint="Separate them with spaces. A line can also pay a part of one transfer."
      />
      <Field
        label="Or book the line against the account"
        name="book"
        hint="Only if the ledger lacks this payment."
        isAccount
      />
    </>
  );
}

export function LineDecision({ upload, result, line, decided, close }: DecisionProps) {
  const submit = async (values: FormValues): Promise<void> => {
    const next = await reconcile(upload, { ...parametersOf(line.key, values), money_in: result.money_in });
    close();
    decided(next);
  };
  return (
    <FormDialog title={`Decide line ${line.key}`} action="Save" close={close} submit={submit}>
      <p>
        {line.text} <Amount value={line.amount} ledger={result.ledger} isChange />
      </p>
      {'by' in line ? (
        <SelectField
          label="Decision"
          name="decision"
          hint="After an undo, the transfers are only matched by hand."
          options={{ ...(line.by !== 'earlier' && { confirm: 'Confirm the match' }), unmatch: 'Undo the match' }}
        />
      ) : (
        <>
          <p>
            Money that comes in is a {result.money_in} of {result.account}.
          </p>
          <TransferChoice line={line} result={result} />
        </>
      )}
    </FormDialog>
  );
}
