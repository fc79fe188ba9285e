import { type AccountRef } from '../../../src/ledger/codecs/command-codec';
import { isInClosedPeriod, openingOf } from './books';
import { MAX_AMOUNT, minorOf, readDecimal, strip } from './decimals';
import { maySpend, paymentOf } from './spending';
import {
  type Content,
  type Facts,
  type ModelAccount,
  type ModelHold,
  type ModelLedger,
  type StoredTransfer,
  textOf,
} from './facts';

/** The result of evaluating a transfer, and the effects that it would have. */
export interface Decision {
  result: string;
  debit: ModelAccount | undefined;
  credit: ModelAccount | undefined;
  ledger: ModelLedger | undefined;
  minor: bigint | undefined;
  /** The amount to move or hold. For a balancing transfer, it can be less than the requested amount. */
  amount: bigint;
  hold: ModelHold | undefined;
  reversed: StoredTransfer | undefined;
  ownerOf(grant: ModelAccount): ModelAccount;
}

export function find(facts: Facts, ref: AccountRef | undefined): ModelAccount | undefined {
  if (ref === undefined) return undefined;
  return 'handle' in ref ? facts.accounts[ref.handle - 1] : facts.accounts.find((one) => one.name === ref.name);
}

/** The parts of rule 1 (validation) that the random histories can violate. */
export function validationError(facts: Facts, content: Content): string | undefined {
  const { amount, debit, credit } = content;
  if (amount !== undefined) {
    if ('text' in amount ? readDecimal(amount.text).coefficient === 0n : amount.minor === 0n) {
      return 'amount_must_not_be_zero';
    }
    if ('minor' in amount && amount.minor > MAX_AMOUNT) return 'amount_too_large';
    if ('text' in amount && (amount.text.split('.')[0] as string).length > 38) return 'amount_too_large';
  }
  if (debit === undefined || credit === undefined) return undefined;
  const same = JSON.stringify(debit) === JSON.stringify(credit);
  const account = find(facts, debit);
  return same || (account !== undefined && account === find(facts, credit)) ? 'accounts_must_be_different' : undefined;
}

/** Rules 3 to 6. */
export function decide(facts: Facts, content: Content, time: number): Decision {
  const named = facts.ledgers.get(content.ledger);
  const debit = find(facts, content.debit);
  const credit = find(facts, content.credit);
  const decision: Decision = {
    result: 'ok',
    debit,
    credit,
    ledger: content.ledger === '' ? (debit ?? credit)?.ledger : named,
    minor: content.amount !== undefined && 'minor' in content.amount ? content.amount.minor : undefined,
    amount: 0n,
    hold: undefined,
    reversed: undefined,
    ownerOf: ({ grant }) => find(facts, { name: grant!.owner })!,
  };
  decision.result = firstError(facts, content, time, decision);
  return decision;
}

function isCompleteClearing({ force, kind, debit, credit, amount }: Content): boolean {
  return Boolean(force && kind === 'post' && debit && credit && amount);
}

function firstError(facts: Facts, content: Content, time: number, decision: Decision): string {
  const { debit, credit } = decision;
  const refers = content.to !== '';
  const isUnheld = facts.transfers.get(content.to)?.outcome.result !== 'ok';
  const missing = (ref: AccountRef | undefined, notFound: string): string | undefined => {
    if (refers && !(isCompleteClearing(content) && isUnheld && facts.ledgers.get(content.ledger)?.hasRules6))
      return ref === undefined ? undefined : notFound;
    return missingAccountError(facts.ledgers.get(content.ledger), ref as AccountRef, notFound);
  };
  const accountError =
    (debit ? undefined : missing(content.debit, 'debit_account_not_found')) ??
    (credit ? undefined : missing(content.credit, 'credit_account_not_found'));
  if (accountError !== undefined) return accountError;
  const nothingNamed = debit === undefined && credit === undefined && content.ledger === '';
  const others = [debit, credit].some((one) => one !== undefined && one.ledger !== decision.ledger);
  if (!(refers && nothingNamed) && (decision.ledger === undefined || others)) {
    return 'accounts_must_have_the_same_ledger';
  }
  if (content.imported > time) return 'imported_time_in_future';
  if (['post', 'void', 'adjust'].includes(content.kind)) return holdError(facts, content, time, decision);
  const why = content.kind === 'reverse' ? reversalError(facts, content, decision) : amountError(content, decision);
  if (why !== 'ok') return why;
  return isInClosedPeriod(decision.ledger!, content.effective, time)
    ? 'period_closed'
    : newAmountError(content, decision, time);
}

/** Returns undefined if a transfer that names this ledger opens the account. */
export function missingAccountError(
  named: ModelLedger | undefined,
  ref: AccountRef,
  notFound: string,
): string | undefined {
  if (named === undefined || !('name' in ref)) return notFound;
  const opening = openingOf(named, ref.name);
  if (opening === undefined) return 'account_not_in_chart';
  return opening.autoOpen ? undefined : notFound;
}

/** The limits and totals of an account that a transfer is about to open. */
export function emptyAccount(ledger: ModelLedger, ref: AccountRef | undefined) {
  const { name } = ref as { name: string };
  const { min, max } = openingOf(ledger, name)!;
  return { name, ledger, min, max, debits: 0n, credits: 0n, debitsHeld: 0n, creditsHeld: 0n };
}

function newAmountError(content: Content, decision: Decision, time: number): string {
  if (decision.debit?.closed === true) return 'debit_account_closed';
  if (decision.credit?.closed === true) return 'credit_account_closed';
  if (!content.forces.debit && ['debits', 'all'].includes(decision.debit?.frozen ?? '')) return 'debit_account_frozen';
  if (!content.forces.credit && ['credits', 'all'].includes(decision.credit?.frozen ?? ''))
    return 'credit_account_frozen';
  return limitError(content, decision, time);
}

function amountError(content: Content, decision: Decision): string {
  if (content.amount === undefined) return 'ok';
  const minor = minorOf(content.amount, decision.ledger as ModelLedger);
  if (typeof minor === 'string') return minor;
  if (minor === 0n) return 'amount_must_not_be_zero';
  decision.minor = decision.amount = minor;
  return 'ok';
}

/** Copies the accounts and the ledger from the referenced transfer, unless the command specifies different accounts. */
function inheritAccounts(decision: Decision, from: ModelAccount, to: ModelAccount, different: string): string {
  const { debit = from, credit = to, ledger = from.ledger } = decision;
  if (debit !== from || credit !== to) return different;
  if (ledger !== from.ledger) return 'accounts_must_have_the_same_ledger';
  Object.assign(decision, { debit, credit, ledger });
  return 'ok';
}

function holdError(facts: Facts, content: Content, time: number, decision: Decision): string {
  const target = facts.transfers.get(content.to);
  const isForcedPost = content.force && content.kind === 'post';
  const asPayment = (): string =>
    isInClosedPeriod(decision.ledger!, content.effective, time)
      ? 'period_closed'
      : newAmountError(content, decision, time);
  if (target === undefined || target.outcome.result !== 'ok') {
    if (!isCompleteClearing(content) || !decision.ledger!.hasRules6) return 'pending_transfer_not_found';
    const error = amountError(content, decision);
    return error === 'ok' ? asPayment() : error;
  }
  const hold = facts.holdOf.get(content.to);
  if (hold === undefined) return 'pending_transfer_not_pending';
  const accounts = inheritAccounts(decision, hold.debit, hold.credit, 'pending_transfer_has_different_accounts');
  if (accounts !== 'ok') return accounts;
  decision.minor = decision.amount = hold.amount;
  const why = amountError(content, decision);
  if (why !== 'ok') return why;
  if (decision.amount > hold.amount && content.kind !== 'adjust' && !isForcedPost)
    return 'pending_transfer_amount_exceeded';
  const { hasRules6 } = hold.debit.ledger;
  if (isForcedPost && !content.amount && hold.isSettled && hold.debit.ledger.hasRules7)
    return 'pending_transfer_already_posted';
  if (hold.status === 'posted' || hold.status === 'voided')
    return isForcedPost && hasRules6 && (content.amount || hold.status === 'voided')
      ? asPayment()
      : `pending_transfer_already_${hold.status}`;
  const isLate = hold.status === 'expired' || hold.expiresAt <= time;
  if (isLate && (!isForcedPost || (content.keepRest && !hasRules6))) return 'pending_transfer_expired';
  if (isInClosedPeriod(hold.debit.ledger, content.effective, time)) return 'period_closed';
  decision.hold = hold;
  if (isLate) return newAmountError(content, decision, time);
  if (decision.amount <= hold.amount) return 'ok';
  // An increase is checked like a new hold.
  return newAmountError(content, { ...decision, amount: decision.amount - hold.amount }, time);
}

function reversalError(facts: Facts, content: Content, decision: Decision): string {
  const target = facts.transfers.get(content.to);
  if (target === undefined) return 'reversed_transfer_not_found';
  if (content.isUnplanned && target.credit?.debitsHeld) return 'reversed_transfer_not_found';
  if (target.moved === 0n) return 'reversed_transfer_not_posted';
  const [from, to] = [target.credit as ModelAccount, target.debit as ModelAccount];
  const accounts = inheritAccounts(decision, from, to, 'reversed_transfer_has_different_accounts');
  if (accounts !== 'ok') return accounts;
  decision.minor = decision.amount = target.moved;
  const why = amountError(content, decision);
  if (why !== 'ok') return why;
  if (target.reversed + decision.amount > target.moved) return 'reversed_transfer_amount_exceeded';
  decision.reversed = target;
  return 'ok';
}

function limitError(content: Content, decision: Decision, time: number): string {
  const ledger = decision.ledger as ModelLedger;
  const payer = decision.debit ?? emptyAccount(ledger, content.debit);
  const payee = decision.credit ?? emptyAccount(ledger, content.credit);
  if (payer.min !== undefined) {
    const available = payer.credits - payer.debits - payer.debitsHeld - payer.min;
    if (content.balancing && available < decision.amount) decision.amount = available;
    if (decision.amount <= 0n || (decision.amount > available && !content.forces.debit)) return 'insufficient_funds';
  }
  const { expiresAt = Infinity } = (ledger.hasRules10 && decision.debit?.grant) || {};
  const isExempt = content.forces.debit || content.kind === 'reverse' || content.isLeg;
  if (expiresAt <= time && expiresAt <= (content.effective || time) && !isExempt) return 'insufficient_funds';
  const payment = decision.hold?.payment ?? paymentOf(payer, content.id, content.transaction);
  if (!content.forces.debit && !maySpend(payer, payment, decision.hold?.amount ?? 0n, decision.amount, time))
    return 'spending_limit_exceeded';
  const grantError = decision.debit?.grant && ledger.hasRules9 && errorOfGrant(content, decision, time);
  if (grantError) return grantError;
  const received = payee.credits + payee.creditsHeld - payee.debits + decision.amount;
  if (payee.max !== undefined && received > payee.max && !content.forces.credit) return 'exceeds_max_balance';
  const debits = payer.debits + payer.debitsHeld + decision.amount;
  const credits = payee.credits + payee.creditsHeld + decision.amount;
  return debits > MAX_AMOUNT || credits > MAX_AMOUNT ? 'overflow' : 'ok';
}

/** Checks what force cannot ignore for a grant, and the spending limits of its owner. */
function errorOfGrant(content: Content, decision: Decision, time: number): string | undefined {
  const { amount, hold } = decision;
  const grant = decision.debit!;
  const isDue = hold?.status === 'pending' && hold.expiresAt <= time;
  if (amount > grant.credits - grant.debits - grant.debitsHeld + (isDue ? hold.amount : 0n)) return 'grant_overdrawn';
  const counted = hold?.status === 'pending' ? hold.ownersPayment : undefined;
  if (counted ? content.forces.debit : content.forcesOwner !== false) return undefined;
  const owner = decision.ownerOf(grant);
  const payment = counted?.payment ?? paymentOf(owner, content.id, content.transaction);
  return maySpend(owner, payment, counted ? hold!.amount : 0n, amount, time) ? undefined : 'spending_limit_exceeded';
}

/** Rule 2: returns the first difference from the original transfer with this id, or undefined if there is none. */
export function difference(facts: Facts, first: StoredTransfer, content: Content): string | undefined {
  const then = first.content;
  const kind = (one: Content): string => (one.kind === 'reverse' ? 'plain' : one.kind);
  if (kind(then) !== kind(content) || then.balancing !== content.balancing || then.keepRest !== content.keepRest)
    return 'flags';
  if (then.force !== content.force) return 'flags';
  if (then.to !== content.to) return ['post', 'void', 'adjust'].includes(then.kind) ? 'pending_id' : 'reverses';
  if (!sameAccount(facts, first.debit, then.debit, content.debit)) return 'debit_account';
  if (!sameAccount(facts, first.credit, then.credit, content.credit)) return 'credit_account';
  const code = first.ledger?.code ?? then.ledger;
  if (content.ledger !== '' && code !== '' && content.ledger !== code) return 'ledger';
  if (!sameAmount(facts, first, content)) return 'amount';
  if (then.code !== content.code) return 'code';
  if (then.userData !== content.userData) return 'user_data';
  if (then.metadata !== content.metadata) return 'metadata';
  if (then.timeoutMs !== content.timeoutMs) return 'timeout';
  if (then.effective !== content.effective) return 'effective_time';
  if (then.imported !== content.imported) return 'imported_time';
  return textOf(then.labels) === textOf(content.labels) ? undefined : 'labels';
}

/** Whether both refer to the same account, or use the same name or handle for an account that did not exist. */
function sameAccount(
  facts: Facts,
  then: ModelAccount | undefined,
  thenRef: AccountRef | undefined,
  ref: AccountRef | undefined,
): boolean {
  if (then !== undefined) return ref === undefined || then === find(facts, ref);
  if (ref === undefined || thenRef === undefined) return ref === thenRef;
  if (JSON.stringify(thenRef) === JSON.stringify(ref)) return true;
  const account = find(facts, ref);
  if (account === undefined) return false;
  return 'name' in thenRef ? thenRef.name === account.name : find(facts, thenRef) === account;
}

function sameAmount(facts: Facts, first: StoredTransfer, content: Content): boolean {
  const then = first.content.amount;
  const asked = content.amount;
  if (content.kind === 'adjust' && (then === undefined || asked === undefined)) return then === asked;
  if (first.minor === undefined) {
    if (then === undefined || asked === undefined) return then === asked;
    if ('text' in asked && 'text' in then) return strip(asked.text) === strip(then.text);
  }
  const named = content.ledger === '' ? undefined : facts.ledgers.get(content.ledger);
  const now = named ?? (find(facts, content.debit) ?? find(facts, content.credit))?.ledger;
  const ledger = first.ledger ?? now;
  const inMinor = (amount: Content['amount']): bigint | undefined => {
    if (amount === undefined) return fullAmountOf(facts, content);
    if ('text' in amount && ledger === undefined) return undefined;
    const minor = minorOf(amount, ledger as ModelLedger);
    return typeof minor === 'bigint' ? minor : undefined;
  };
  const before = first.minor ?? inMinor(then);
  return before !== undefined && before === inMinor(asked);
}

/** Returns the amount of a transfer that specifies none: the full amount of the referenced transfer. */
function fullAmountOf(facts: Facts, content: Content): bigint | undefined {
  if (content.kind === 'reverse') return facts.transfers.get(content.to)?.moved;
  return facts.holdOf.get(content.to)?.amount;
}
