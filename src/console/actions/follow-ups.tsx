/** Captures, voids, releases, refunds and label changes of a transfer or of a whole transaction. */
import { apiPath, get } from '../api/http';
import { inParallel } from '../api/in-parallel';
import { type Access, type Transfer } from '../api/types';
import { useAccess, useIsAllowed } from '../api/use-access';
import { useAsync } from '../api/use-loaded';
import { isPositive } from '../format/money';
import { isOpenHold, isPayment } from '../transactions/delays';
import { delayEvents, expiredTotal, ledgerTotals, type Payment, paymentTotals } from '../transactions/payment';
import { distinct } from '../transactions/transfer-groups';
import { type FormValues, WithDialog } from '../ui/dialog';
import { Field, SelectField } from '../ui/fields';
import { AmountFields } from './amount-fields';
import { ChangeLabels } from './change-labels';
import { ForceField } from './force-field';
import { MoneyDialog, type MoneyRequest } from './money-dialog';
import { Settle } from './settle';

type Action = 'post' | 'void' | 'reverse';

function requestOf(
  { id: target, isTransaction, transfers }: Payment,
  action: Action,
  values: FormValues,
  id: string,
): MoneyRequest {
  const { amount = '', ledger = '', share = '', reason = '', divide = '', keep, force } = values;
  const body = {
    request_id: id,
    ...(amount !== '' && { amount }),
    ...(ledger !== '' && { ledger }),
    ...(share !== '' && { share }),
    ...(reason.trim() !== '' && { labels: { reason: reason.trim() } }),
    ...(divide !== '' && { divide }),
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
  const parties = [action === 'reverse' ? { from: to, to: from } : { from, to }];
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

const ORDER_TITLES = {
  post: { inOrder: 'Use up the first payer first', withGrants: 'Grants pay first' },
  reverse: { inOrder: 'Pay back the last payer first', withGrants: 'Grants are paid back last' },
};

/**
 * Offers `divide: in_order` if several accounts have paid, and none of them passes money on. If a grant has paid, the
 * node keeps the order of the payers by default, and the proportional division is offered instead.
 */
function OrderField({ payment, action }: { payment: Payment; action: keyof typeof ORDER_TITLES }) {
  const { inOrder, withGrants } = ORDER_TITLES[action];
  const transfers = payment.delays.length > 0 ? payment.transfers.filter(isPayment) : payment.transfers;
  const payers = distinct(transfers.map(({ from }) => from));
  const ledgers = distinct(transfers.map(({ ledger }) => ledger));
  if (payers.length <= ledgers.length || transfers.some(({ to }) => payers.includes(to))) return null;
  if (payment.grants.length > 0)
    return (
      <SelectField
        label="Division"
        name="divide"
        options={{ '': withGrants, proportional: 'In proportion to what each paid' }}
      />
    );
  return (
    <label class="check">
      <input type="checkbox" name="divide" value="in_order" /> {inOrder}
    </label>
  );
}

function dialogProps(payment: Payment, action: Action, title: string, close: () => void) {
  return { title, close, requestOf: (values: FormValues, id: string) => requestOf(payment, action, values, id) };
}

/** Only a forced capture can follow the expiry of a hold. The node refuses it if a grant pays. */
function LateCapture({ payment }: { payment: Payment }) {
  const expiredHolds = payment.transfers.filter(({ hold }) => hold?.status === 'expired');
  const mayCapture = useMayTransfer(expiredHolds, false);
  if (!useIsAllowed('force') || !mayCapture || payment.grants.length > 0) return null;
  const ledger = paymentTotals(payment)?.ledger;
  return (
    <WithDialog label="Capture late">
      {(close) => (
        <MoneyDialog {...dialogProps(payment, 'post', 'Capture the expired hold', close)}>
          {ledger && (
            <Field label={`Amount in ${ledger}`} name="amount" initial={expiredTotal(payment)} isAmount required />
          )}
          <ForceField required />
        </MoneyDialog>
      )}
    </WithDialog>
  );
}

/** Returns a request that voids the given holds in one transaction. */
function releaseOf(delays: readonly Transfer[], id: string): MoneyRequest {
  const transfers = delays.map(({ request_id: target }) => ({ kind: 'void', pending_id: target }));
  const commit = [apiPath(['transactions']), { id, transfers }] as const;
  return {
    dryRun: commit,
    commit,
    parties: delays.map(({ from, to }) => ({ from, to })),
  };
}

/** Names each delay, because a void of the whole transaction would end its other holds too. */
function Release({ payment, openDelays }: { payment: Payment; openDelays: readonly Transfer[] }) {
  return (
    <WithDialog label="Release">
      {(close) => (
        <MoneyDialog
          {...dialogProps(payment, 'void', 'Release the delayed funds', close)}
          compute={(_, id) => releaseOf(openDelays, id)}
        >
          <p>The delayed money becomes available to the payee now. The sale stays paid.</p>
        </MoneyDialog>
      )}
    </WithDialog>
  );
}

function VoidAndCapture({ payment, isPrimary }: { payment: Payment; isPrimary: boolean }) {
  const totals = paymentTotals(payment);
  // The node refuses a forced capture that could overdraw a grant.
  const mayForce = useIsAllowed('force') && payment.grants.length === 0;
  return (
    <>
      <WithDialog label="Void">
        {(close) => (
          <MoneyDialog {...dialogProps(payment, 'void', 'Void the hold', close)}>
            <p>The money on hold becomes available to the payer again.</p>
            {!totals && <AmountFields payment={payment} of="held" />}
          </MoneyDialog>
        )}
      </WithDialog>
      <WithDialog label="Capture" isPrimary={isPrimary}>
        {(close) => (
          <MoneyDialog {...dialogProps(payment, 'post', 'Capture the hold', close)}>
            <AmountFields payment={payment} of="held" mayExceed={mayForce} />
            <label class="check">
              <input type="checkbox" name="keep" /> Keep the rest on hold
            </label>
            <OrderField payment={payment} action="post" />
            {mayForce && <ForceField />}
          </MoneyDialog>
        )}
      </WithDialog>
    </>
  );
}

interface RefundProps {
  readonly payment: Payment;
  readonly payments: readonly Transfer[];
  readonly isPrimary: boolean;
}

function Refund({ payment, payments, isPrimary }: RefundProps) {
  return (
    <WithDialog label="Refund" isPrimary={isPrimary}>
      {(close) => (
        <MoneyDialog {...dialogProps(payment, 'reverse', 'Refund', close)}>
          <AmountFields payment={payment} of="refundable" />
          {payments.length > 1 && <p class="muted">The review shows what each payee gives back.</p>}
          {payment.delays.some(isOpenHold) && <p class="muted">The refund comes out of the delayed funds first.</p>}
          <OrderField payment={payment} action="reverse" />
          <Field label="Reason" name="reason" hint="It becomes the label “reason” of the refund." />
          <ForceField />
        </MoneyDialog>
      )}
    </WithDialog>
  );
}

export function FollowUps({ payment }: { payment: Payment }) {
  const { transfers, isTransaction, holdEvents, delays } = payment;
  const takenBack = new Set(delayEvents(payment));
  // For a single hold, leave out the hold's captures. Each capture is refunded from its own page.
  const refundableTransfers = [...transfers, ...(isTransaction ? holdEvents : [])].filter(
    (transfer) => transfer.kind !== 'reversal' && isPositive(transfer.amount_moved ?? '') && !takenBack.has(transfer),
  );
  const openDelays = delays.filter(isOpenHold);
  // A capture of the transaction would include its delays, so each other hold is then captured from its own page.
  const capturable = delays.length > 0 ? [] : transfers;
  const mayResolve = useMayTransfer(capturable.filter(isOpenHold), false);
  const maySettle = useMayTransfer(
    capturable.filter(({ hold }) => hold?.status === 'pending' || hold?.status === 'expired'),
    false,
  );
  const mayRelease = useMayTransfer(openDelays, false);
  const mayRefund =
    useMayTransfer(refundableTransfers, true) && ledgerTotals(payment).some(({ refundable }) => isPositive(refundable));
  const mayLabel = useMayTransfer(transfers, false) && payment.result === 'ok';
  const isCaptureNext = mayResolve && !transfers.some(isPayment);
  return (
    <>
      {mayLabel && <ChangeLabels payment={payment} />}
      {!mayResolve && delays.length === 0 && !payment.overrun && <LateCapture payment={payment} />}
      {maySettle && !payment.overrun && <Settle payment={payment} />}
      {mayResolve && <VoidAndCapture payment={payment} isPrimary={isCaptureNext} />}
      {mayRelease && <Release payment={payment} openDelays={openDelays} />}
      {mayRefund && <Refund payment={payment} payments={refundableTransfers} isPrimary={!isCaptureNext} />}
    </>
  );
}
