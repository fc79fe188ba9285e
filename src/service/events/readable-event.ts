/** Reduces an event to what a caller may read. As in a lookup, one of a transfer's two accounts is enough. */
import { type EventBalance } from '../../proto/generated/ledger-v1';
import { accountObject } from '../../security/permissions/objects';
import { type Grants } from '../../security/permissions/permissions';
import { labelList } from '../ledger/label-items';
import { type Attempt, type EventMessage, type Leg } from './event-content';
import { requestOf } from './refused-request';

type MayRead = (ledger: string, name: string) => boolean;

export function readablePart(event: EventMessage, grants: Grants): EventMessage | undefined {
  if (grants.allowsAll('read')) return event;
  const { transfer, transaction, account, period, refusal } = event;
  const mayRead: MayRead = (ledger, name) =>
    ledger !== '' && name !== '' && grants.allows('read', accountObject('read', ledger, name));
  const mayReadLeg = (leg: Leg): boolean =>
    (leg.result !== 'debit_account_not_found' && mayRead(leg.ledger, leg.debit_account)) ||
    (leg.result !== 'credit_account_not_found' && mayRead(leg.ledger, leg.credit_account));
  const balances = readableBalances(event, mayRead);
  if (transaction) {
    // Only a request that was refused as a whole has an attempt with several payers. Its one transfer has the total.
    const hidesTotal = refusal?.attempts.some((one) => allPayersOf(one).length > 1 && !hasWholeSide(one, mayRead));
    // Clients parse every amount of a transfer, so the total is replaced by what was moved, which is zero.
    const transfers = transaction.transfers
      .filter(mayReadLeg)
      .map((leg) => (hidesTotal ? { ...leg, amount: leg.amount_moved } : leg));
    const attempts = refusal?.attempts.flatMap((attempt) => readableAttempt(attempt, mayRead) ?? []) ?? [];
    if (transfers.length + attempts.length === 0) return undefined;
    // The labels of a refused transaction are those of the transfer that failed.
    const labels = transfers.length > 0 ? transaction.labels : labelList(refusal?.labels);
    return {
      ...event,
      balances,
      refusal: refusal && { ...refusal, attempts },
      transaction: { ...transaction, labels, transfers, requested: refusal ? requestOf(attempts) : null },
    };
  }
  const isReadable =
    (transfer && mayReadLeg(transfer)) ??
    (account && mayRead(account.ledger, account.name)) ??
    (period && grants.allowsPrefix('read', accountObject('read', period.ledger, '')));
  return isReadable ? { ...event, balances } : undefined;
}

/** `spendable` would reveal the balance of a grant to a reader who knows the other balances. */
function readableBalances({ balances, countedGrants = [] }: EventMessage, mayRead: MayRead): EventBalance[] {
  return balances
    .filter(({ ledger, account }) => mayRead(ledger, account))
    .map((balance) => {
      const { spendable, ...rest } = balance;
      return spendable === undefined || countedGrants.every((name) => mayRead(balance.ledger, name)) ? balance : rest;
    });
}

function allPayersOf({ from, grants = [] }: Attempt): string[] {
  return [...from, ...grants];
}

function hasWholeSide(attempt: Attempt, mayRead: MayRead): boolean {
  return [allPayersOf(attempt), attempt.to].some((side) => side.every((name) => mayRead(attempt.ledger, name)));
}

/** An account sees the other side, but not who shares its own side. A payee of a share must not learn the total. */
function readableAttempt(attempt: Attempt, mayRead: MayRead): Attempt | undefined {
  const { from, to, ledger, amount } = attempt;
  const payers = from.filter((name) => mayRead(ledger, name));
  const payees = to.filter((name) => mayRead(ledger, name));
  if (payers.length + payees.length === 0) return undefined;
  return {
    from: payees.length > 0 ? from : payers,
    to: payers.length > 0 ? to : payees,
    ledger,
    amount: hasWholeSide(attempt, mayRead) ? amount : '',
  };
}
