/** What a send with `grants` can take from an owner and its grants. All amounts are in minor units. */
import { invariant } from '../invariant';
import { type AccountView, type BalanceView, type LedgerReader } from '../reader';
import { sumOf } from '../splits/shares';
import { type GrantTerms } from './grant-terms';
import { isUnexpired } from './stored-grants';

export interface Funds extends Pick<BalanceView, 'posted' | 'debitsPending' | 'available'> {
  /** False if the account is closed, or its debits are frozen. */
  readonly mayPay: boolean;
}

export interface GrantOffer {
  readonly account: AccountView;
  readonly balance: BalanceView;
  readonly offer: bigint;
}

export interface Spendable {
  /** Undefined if there is no limit, because the owner has no minimum balance. */
  readonly spendable: bigint | undefined;
  /** The unexpired grants and those with a debt, in spending order. */
  readonly grants: readonly GrantOffer[];
}

export function offerOfGrant({ mayPay, posted, debitsPending }: Funds): bigint {
  return mayPay && posted > debitsPending ? posted - debitsPending : 0n;
}

/** Adds the owner's own offer to those of its grants. An owner that cannot pay also stops its grants from paying. */
export function spendableWith({ mayPay, available }: Funds, offersOfGrants: bigint): bigint | undefined {
  if (!mayPay) return 0n;
  return available === undefined ? undefined : offersOfGrants + (available > 0n ? available : 0n);
}

/**
 * Reads an owner's grants and what it can spend. With several partitions, call this in a read of `Ledger.ofGrants`.
 * @param time the current time, in microseconds since the Unix epoch
 */
export function spendableOf(reader: LedgerReader, owner: AccountView, time: number): Spendable {
  // A read of another node's partition finds no account until the answers have arrived, and is then repeated.
  const listed = reader.grantsOf(owner.name, time, { withDebts: true });
  const accounts = listed.flatMap(({ name }) => reader.account(name) ?? []);
  const funds = fundsOf(owner, balanceOf(reader, owner));
  const grants = accounts.map((account) => {
    const balance = balanceOf(reader, account);
    const mayPay = funds.mayPay && isUnexpired(account.grant as GrantTerms, time);
    return { account, balance, offer: mayPay ? offerOfGrant(fundsOf(account, balance)) : 0n };
  });
  const offers = sumOf(grants.map(({ offer }) => offer));
  return { grants, spendable: spendableWith(funds, offers) };
}

function balanceOf(reader: LedgerReader, { handle }: AccountView): BalanceView {
  const balance = reader.balance(handle);
  invariant(balance !== undefined, 'Every account must have a balance.');
  return balance;
}

export function isOpenToDebits({ closed, frozen }: AccountView): boolean {
  return !closed && frozen !== 'debits' && frozen !== 'all';
}

function fundsOf(account: AccountView, balance: BalanceView): Funds {
  return { ...balance, mayPay: isOpenToDebits(account) };
}
