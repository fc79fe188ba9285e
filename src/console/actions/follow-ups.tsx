/** Captures, voids, refunds and label changes of a transfer or of a whole transaction. */
import { apiPath, get } from '../api/http';
import { inParallel } from '../api/in-parallel';
import { type Access, type Transfer } from '../api/types';
import { useAccess, useIsAllowed } from '../api/use-access';
import { useAsync } from '../api/use-loaded';
import { formatAmount, halveAmount, isPositive } from '../format/money';
import { type Payment, paymentTotals } from '../transactions/payment';
import { distinct } from '../transactions/transfer-groups';
import { type FormValues, WithDialog } from '../ui/dialog';
import { Field } from '../ui/fields';
import { ChangeLabels } from './change-labels';
import { ForceField } from './force-field';
import { MoneyDialog, type MoneyRequest } from './money-dialog';

type Action = 'post' | 'void' | 'reverse';

function requestOf(
  { id: target, isTransaction, transfers }: Payment,
  action: Action,
  values: FormValues,
  id: string,
): MoneyRequest {
  const { amount = '', share = '', reason = '', order, keep, force } = values;
  const body = {
    request_id: id,
    ...(amount !== '' && { amount }),
    ...(share !== '' && { share }),
    ...(reason.trim() !== '' && { labels: { reason: reason.trim() } }),
    ...(order !== undefined && { divide: 'in_order' }),
    ...(keep !== undefined && { keep_rest: true }),
    ...(force !== undefined && { force: true }),
  };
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
 * takes a share instead.
 */
function AmountField({
  total,
  ledger,
  mayExceed = false,
}: {
  total: string | undefined;
  ledger: string | null | undefined;
  mayExceed?: boolean;
}) {
  if (total === undefined)
    return (
      <Field
        label="Share"
        name="share"
        placeholder="100%"
        hint="A part of what is left in each currency, such as 50% or 1/3."
      />
    );
  return (
    <Field
      label={`Amount in ${ledger}`}
      name="amount"
      initial={total}
      hint={`At most ${formatAmount(total)}${mayExceed ? ', unless you force it' : ''}. Half is ${formatAmount(halveAmount(total))}.`}
      isAmount
      required
    />
  );
}

/** Offers `divide: in_order` if several accounts have paid, and none of them passes money on. */
function OrderField({ payment: { transfers }, label }: { payment: Payment; label: string }) {
  const payers = distinct(transfers.map(({ from }) => from));
  const ledgers = distinct(transfers.map(({ ledger }) => ledger));
  if (payers.length <= ledgers.length || transfers.some(({ to }) => payers.includes(to))) return null;
  return (
    <label class="check">
      <input type="checkbox" name="order" /> {label}
    </label>
  );
}

function dialogProps(payment: Payment, action: Action, title: string, close: () => void) {
  return { title, close, requestOf: (values: FormValues, id: string) => requestOf(payment, action, values, id) };
}

/** Only a forced capture can follow the expiry of a hold. */
function LateCapture({ payment }: { payment: Payment }) {
  const expiredHolds = payment.transfers.filter(({ hold }) => hold?.status === 'expired');
  const mayCapture = useMayTransfer(expiredHolds, false);
  if (!useIsAllowed('force') || !mayCapture) return null;
  const ledger = paymentTotals(payment)?.ledger;
  return (
    <WithDialog label="Capture late">
      {(close) => (
        <MoneyDialog {...dialogProps(payment, 'post', 'Capture the expired hold', close)}>
          {ledger && <Field label={`Amount in ${ledger}`} name="amount" placeholder="All that expired" isAmount />}
          <ForceField required />
        </MoneyDialog>
      )}
    </WithDialog>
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
  const mayForce = useIsAllowed('force');
  const mayLabel = useMayTransfer(transfers, false) && payment.result === 'ok';
  return (
    <>
      {mayLabel && <ChangeLabels payment={payment} />}
      {!mayResolve && <LateCapture payment={payment} />}
      {mayResolve && (
        <>
          <WithDialog label="Void">
            {(close) => (
              <MoneyDialog {...dialogProps(payment, 'void', 'Void the hold', close)}>
                <p>The money on hold becomes available to the payer again.</p>
              </MoneyDialog>
            )}
          </WithDialog>
          <WithDialog label="Capture" isPrimary>
            {(close) => (
              <MoneyDialog {...dialogProps(payment, 'post', 'Capture the hold', close)}>
                <AmountField total={totals?.held} ledger={totals?.ledger} mayExceed={mayForce} />
                {totals && (
                  <label class="check">
                    <input type="checkbox" name="keep" /> Keep the rest on hold
                  </label>
                )}
                <OrderField payment={payment} label="Use up the first payer first" />
                <ForceField />
              </MoneyDialog>
            )}
          </WithDialog>
        </>
      )}
      {mayRefund && (
        <WithDialog label="Refund" isPrimary={!mayResolve}>
          {(close) => (
            <MoneyDialog {...dialogProps(payment, 'reverse', 'Refund', close)}>
              <AmountField total={totals?.refundable} ledger={totals?.ledger} />
              {refundableTransfers.length > 1 && <p class="muted">Each payee gives back its share of the amount.</p>}
              <OrderField payment={payment} label="Pay back the last payer first" />
              <Field label="Reason" name="reason" hint="It becomes the label “reason” of the refund." />
              <ForceField />
            </MoneyDialog>
          )}
        </WithDialog>
      )}
    </>
  );
}
