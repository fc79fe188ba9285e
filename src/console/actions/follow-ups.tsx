/** Captures, voids and refunds of a transfer or of a whole transaction. */
import { apiPath, get } from '../api/http';
import { inParallel } from '../api/in-parallel';
import { type Access, type Transfer } from '../api/types';
import { useAccess } from '../api/use-access';
import { useAsync } from '../api/use-loaded';
import { formatAmount, halveAmount, isPositive } from '../format/money';
import { type Payment, paymentTotals } from '../transactions/payment';
import { distinct } from '../transactions/transfer-groups';
import { type FormValues, WithDialog } from '../ui/dialog';
import { Field } from '../ui/fields';
import { MoneyDialog, type MoneyRequest } from './money-dialog';

type Action = 'post' | 'void' | 'reverse';

function requestOf(
  { id: target, isTransaction, transfers }: Payment,
  action: Action,
  values: FormValues,
  id: string,
): MoneyRequest {
  const { amount = '', keep } = values;
  const body = { request_id: id, ...(amount !== '' && { amount }), ...(keep !== undefined && { keep_rest: true }) };
  const commit = [apiPath([isTransaction ? 'transactions' : 'transfers', target, action]), body] as const;
  if (isTransaction) return { dryRun: commit, commit };
  // Only transactions have dry runs, so a single transfer is tried as a transaction with one member.
  const { from, to } = transfers[0]!;
  const dryRunTransfer = {
    ...body,
    ...(action === 'reverse' ? { reverses: target } : { kind: action, pending_id: target }),
  };
  const parties = action === 'reverse' ? { from: to, to: from } : { from, to };
  return { dryRun: [apiPath(['transactions']), { id, transfers: [dryRunTransfer] }], commit, parties };
}

/**
 * Whether the caller may make all of these transfers. If `isReversed` is true, checks the reversals of the transfers
 * instead.
 */
function useMayTransfer(transfers: readonly Transfer[], isReversed: boolean): boolean {
  const paths = transfers.map(({ ledger, from, to }) =>
    apiPath(['access'], { ledger: ledger ?? '', ...(isReversed ? { from: to, to: from } : { from, to }) }),
  );
  const { everywhere = [], somewhere = [] } = useAccess() ?? {};
  const isRestricted = somewhere.includes('transfer') && !everywhere.includes('transfer');
  const pathsToCheck = isRestricted ? distinct(paths) : [];
  const { value: answers } = useAsync(pathsToCheck.join(), () => inParallel(pathsToCheck, get<Access>));
  if (paths.length === 0) return false;
  return isRestricted ? (answers?.every(({ transfer }) => transfer) ?? false) : everywhere.includes('transfer');
}

/**
 * The input field for the amount. `total` is undefined if the transfers are in several ledgers. In that case the action
 * can only apply to the full amount of each transfer.
 */
function AmountField({ total, ledger }: { total: string | undefined; ledger: string | null | undefined }) {
  if (total === undefined) return <p>This applies to the full amount of every transfer.</p>;
  return (
    <Field
      label={`Amount in ${ledger}`}
      name="amount"
      initial={total}
      hint={`At most ${formatAmount(total)}. Half is ${formatAmount(halveAmount(total))}.`}
      isAmount
      required
    />
  );
}

export function FollowUps({ payment }: { payment: Payment }) {
  const { transfers, isTransaction, holdEvents } = payment;
  const totals = paymentTotals(payment);
  // For a single hold, leave out the hold's captures. Each capture is refunded from its own page.
  const refundableTransfers = [...transfers, ...(isTransaction ? holdEvents : [])].filter(
    ({ kind, amount_moved: moved }) => kind !== 'reversal' && isPositive(moved ?? ''),
  );
  const mayResolve = useMayTransfer(
    transfers.filter(({ hold }) => hold?.status === 'pending'),
    false,
  );
  const mayRefund = useMayTransfer(refundableTransfers, true) && (!totals || isPositive(totals.refundable));
  const dialogProps = (action: Action, title: string, close: () => void) => ({
    title,
    close,
    requestOf: (values: FormValues, id: string) => requestOf(payment, action, values, id),
  });
  return (
    <>
      {mayResolve && (
        <>
          <WithDialog label="Void">
            {(close) => (
              <MoneyDialog {...dialogProps('void', 'Void the hold', close)}>
                <p>The money on hold becomes available to the payer again.</p>
              </MoneyDialog>
            )}
          </WithDialog>
          <WithDialog label="Capture" isPrimary>
            {(close) => (
              <MoneyDialog {...dialogProps('post', 'Capture the hold', close)}>
                <AmountField total={totals?.held} ledger={totals?.ledger} />
                {totals && (
                  <label class="check">
                    <input type="checkbox" name="keep" /> Keep the rest on hold
                  </label>
                )}
              </MoneyDialog>
            )}
          </WithDialog>
        </>
      )}
      {mayRefund && (
        <WithDialog label="Refund" isPrimary={!mayResolve}>
          {(close) => (
            <MoneyDialog {...dialogProps('reverse', 'Refund', close)}>
              <AmountField total={totals?.refundable} ledger={totals?.ledger} />
              {refundableTransfers.length > 1 && <p class="muted">Each payee gives back its share of the amount.</p>}
            </MoneyDialog>
          )}
        </WithDialog>
      )}
    </>
  );
}
