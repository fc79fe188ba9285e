import { useRef, useState } from 'preact/hooks';
import { type Reconciliation } from '../api/types';
import { useIsAllowed } from '../api/use-access';
import { useRoute } from '../shell/router';
import { Field, SelectField } from '../ui/fields';
import { focusAfterRender } from '../ui/focus';
import { Card } from '../ui/layout';
import { Empty, Notice, Skeleton } from '../ui/states';
import { ApplyReconciliation } from './apply-dialog';
import { Comparison } from './comparison';
import { type Line, LineDecision } from './line-decision';
import { readUpload, reconcile, type Upload } from './statement-upload';

const DETECT_OPTION = { '': 'Detect' };
const DATE_ORDERS = { ...DETECT_OPTION, dmy: 'Day, month, year', mdy: 'Month, day, year', ymd: 'Year, month, day' };

/**
 * The fields for optional settings. Their hints name the flags of `ledger reconcile`, because the node's error messages
 * use those names.
 */
function Options() {
  return (
    <details>
      <summary>Options for reading and matching</summary>
      <div class="options">
        <SelectField
          label="Source"
          name="profile"
          hint="--profile"
          options={{
            '': 'A bank',
            adyen: 'Adyen',
            mercury: 'Mercury',
            paypal: 'PayPal',
            shopify: 'Shopify',
            stripe: 'Stripe',
            wise: 'Wise',
          }}
        />
        <SelectField label="Order in dates" name="dates" hint="--dates" options={DATE_ORDERS} />
        <SelectField
          label="Decimal mark"
          name="decimal"
          hint="--decimal"
          options={{ ...DETECT_OPTION, point: 'Point', comma: 'Comma' }}
        />
        <Field label="Encoding" name="encoding" hint="--encoding" placeholder="utf-8" />
        <Field label="Sheet of a workbook" name="sheet" hint="--sheet" placeholder="The first" />
        <Field label="Meaning of columns" name="map" hint="--map" placeholder="amount=Total" />
        <Field label="Unused columns" name="unused" hint="--unused" placeholder="Category, Team" />
        <Field label="Missing header" name="columns" hint="--columns" placeholder="Date,Text,Amount" />
        <SelectField
          label="Money that comes in"
          name="money_in"
          hint="--money-in"
          options={{ ...DETECT_OPTION, debit: 'Is a debit', credit: 'Is a credit' }}
        />
        <Field label="Tolerance in days" name="days" hint="--days" placeholder="3" />
      </div>
    </details>
  );
}

interface State {
  readonly isBusy?: boolean;
  readonly error?: Error;
  readonly compared?: { readonly upload: Upload; readonly result: Reconciliation };
}

function useComparison() {
  const [state, setState] = useState<State>({});
  const latestAttempt = useRef(0);
  /** Clears the result when the form changes, because the result no longer matches the form. */
  const clear = (): void => {
    latestAttempt.current++;
    setState({});
  };
  const show = (nextState: State): void => {
    setState(nextState);
    if (nextState.compared) focusAfterRender(() => document.querySelector('.comparison .notice'));
  };
  const compare = async (form: HTMLFormElement): Promise<void> => {
    const thisAttempt = ++latestAttempt.current;
    setState({ isBusy: true });
    const nextState = await readUpload(new FormData(form))
      .then(async (upload): Promise<State> => ({ compared: { upload, result: await reconcile(upload) } }))
      .catch((error: Error): State => ({ error }));
    if (thisAttempt === latestAttempt.current) show(nextState);
  };
  return { ...state, clear, show, compare };
}

function Result({
  changed,
  ...compared
}: NonNullable<State['compared']> & { changed: (result: Reconciliation) => void }) {
  const [line, setLine] = useState<Line>();
  return (
    <Comparison result={compared.result} decide={useIsAllowed('transfer') ? setLine : undefined}>
      <ApplyReconciliation {...compared} applied={changed} />
      {line && <LineDecision {...compared} line={line} decided={changed} close={() => setLine(undefined)} />}
    </Comparison>
  );
}

export function ReconcileView() {
  const { isBusy = false, error, compared, clear, show, compare } = useComparison();
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    if (!isBusy) void compare(event.target as HTMLFormElement);
  };
  return (
    <>
      <Card title="Compare a bank statement with an account">
        <form class="stack inset" onSubmit={submit} onInput={clear}>
          <div class="upload">
            <Field
              label="Account"
              name="account"
              initial={useRoute().query['account'] ?? ''}
              placeholder="bank:eur"
              isAccount
              required
            />
            <Field label="Statement file" name="file" type="file" required />
            <button class={compared ? undefined : 'primary'} aria-disabled={isBusy}>
              Compare
            </button>
          </div>
          <Options />
        </form>
      </Card>
      {error && (
        <Notice tone="bad">
          <strong>The statement could not be compared.</strong>
          <p class="lines">{error.message.charAt(0).toUpperCase() + error.message.slice(1)}</p>
        </Notice>
      )}
      {isBusy && <Skeleton />}
      {compared && <Result {...compared} changed={(result) => show({ compared: { ...compared, result } })} />}
      {!error && !isBusy && !compared && (
        <Card>
          <Empty title="No statement yet">
            Choose a CSV, Excel, CAMT.053, MT940 or OFX file. Comparing changes nothing in the ledger.
          </Empty>
        </Card>
      )}
    </>
  );
}
