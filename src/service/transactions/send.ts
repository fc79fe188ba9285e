/** Turns a send request into a split, the command that moves money between several accounts (docs/money-flows.md). */
import { minorFromLimit, normaliseLimit } from '../../ledger/commands/amounts';
import { isLedgerCode, normaliseName } from '../../ledger/commands/identifiers';
import { type LedgerReader, type LedgerView } from '../../ledger/reader';
import { MAX_TIMEOUT_MS } from '../../ledger/rules/transfer-validator';
import { parseShare, REMAINING, weightsOf } from '../../ledger/splits/shares';
import {
  type Destination,
  MAX_DESTINATIONS,
  MAX_SOURCES,
  type Send,
  type Source,
  type SplitCommand,
  type SplitRequest,
  payeesOf,
  payersOf,
} from '../../ledger/splits/split';
import { type SendDestination, type SendRequest } from '../../proto/generated/ledger-v1';
import { type Access } from '../../security/access';
import { type CallContext } from '../call-context';
import { knownState } from '../ledger/submit-items';
import { submitSplit } from './submit-split';
import { type DecidedTransaction, type WriteServices, splitRecords } from './run-transaction';
import { decimalOf, fieldError, positiveDecimalOf, sharedFieldsOf } from './split-request';
import { type Ledger } from '../../partitions/ledger';
import { remainingWorkMs } from '../deadline';

/** The special amount that means "everything that the sources have available". */
const ALL_AVAILABLE_AMOUNT = 'all';

type CheckedFields = ReturnType<typeof sharedFieldsOf>;

interface CheckedOrder {
  readonly order: Send;
  readonly amount: string | undefined;
}

/** A valid send that has not been authorized yet. */
export class CheckedSend {
  readonly records: readonly SplitCommand[];
  /** With several partitions, the one that decides the send alone. */
  partition: number | undefined;

  constructor(
    readonly split: SplitRequest,
    reader: LedgerReader,
  ) {
    this.records = splitRecords(split, reader);
  }

  get count(): number {
    return this.records.length;
  }
}

export async function send(
  services: WriteServices,
  request: SendRequest,
  context: CallContext,
): Promise<DecidedTransaction> {
  const sharedFields = checkedFieldsOf(request, services.ledger.reader);
  const findLedger = (): Promise<LedgerView | undefined> =>
    services.ledger.lookUp(remainingWorkMs(context.budget), (state) => ledgerOf(request, state, context.access));
  const foundLedger = await findLedger();
  const initialOrder = orderOf(request, foundLedger);
  const names = (): string[] => [...payersOf(initialOrder.order), ...payeesOf(initialOrder.order)];
  // The accounts may have been opened so recently that this node does not have them yet.
  if (foundLedger === undefined) await knownState(services.ledger, context.budget, names).catchUp();
  const ledger = foundLedger ?? (await findLedger());
  const finalOrder = ledger === foundLedger ? initialOrder : orderOf(request, ledger);
  const split = splitOf(sharedFields, finalOrder, ledger?.code ?? request.ledger);
  return submitSplit(services, split, request.dry_run, context);
}

/**
 * Validates a send as `send` does, but without waiting. Returns undefined if the reader does not know the send's
 * ledger.
 * @param reader must contain all accounts
 */
export function knownSend(request: SendRequest, reader: LedgerReader, access: Access): CheckedSend | undefined {
  const sharedFields = checkedFieldsOf(request, reader);
  const ledger = ledgerOf(request, reader, access);
  return ledger && new CheckedSend(splitOf(sharedFields, orderOf(request, ledger), ledger.code), reader);
}

/** Like `knownSend`, for a ledger with several partitions. Returns undefined unless the send is local to one of them. */
export function localSend(request: SendRequest, ledger: Ledger, access: Access): CheckedSend | undefined {
  const isHeld = ({ account }: { account: string }): boolean =>
    ledger.holds(ledger.partitionOf(normaliseName(account) ?? ''));
  // The permission to force depends on the current limits of the accounts, which takes a read.
  if (request.force || (request.ledger === '' && !(request.from.every(isHeld) && request.to.every(isHeld))))
    return undefined;
  const send = knownSend(request, ledger.reader, access);
  if (send) send.partition = ledger.localPartitionOf(send.records);
  return send?.partition === undefined ? undefined : send;
}

/** Validates the fields whose validity does not depend on the ledger's settings. */
function checkedFieldsOf(request: SendRequest, reader: LedgerReader): CheckedFields {
  const sharedFields = sharedFieldsOf(request, reader);
  checkLength(request.from, MAX_SOURCES, 'from');
  checkLength(request.to, MAX_DESTINATIONS, 'to');
  if (request.ledger !== '' && !isLedgerCode(request.ledger)) throw fieldError('ledger_code_invalid', 'ledger');
  return sharedFields;
}

function splitOf(sharedFields: CheckedFields, { order, amount }: CheckedOrder, ledger: string): SplitRequest {
  const { id, code, userData, metadata, effectiveTime, labels, conditions, force, returnBalances } = sharedFields;
  return {
    id,
    order,
    amount,
    ledger,
    code,
    userData,
    metadata,
    effectiveTime,
    labels,
    conditions,
    force,
    returnBalances,
    listsRefusal: true,
  };
}

/**
 * Returns the ledger of a send. An account that the caller may not use is treated as missing, so that no error reveals
 * which ledger the account is in.
 */
function ledgerOf({ ledger, from, to }: SendRequest, reader: LedgerReader, { grants }: Access): LedgerView | undefined {
  if (ledger !== '') return reader.ledger(ledger);
  const findLedgerOfParties = (
    parties: readonly { account: string }[],
    side: 'debit' | 'credit',
  ): LedgerView | undefined => {
    for (const { account: name } of parties) {
      const account = reader.account(normaliseName(name) ?? '');
      if (account && grants.allowsAccount(side, account)) return account.ledger;
    }
    return undefined;
  };
  return findLedgerOfParties(from, 'debit') ?? findLedgerOfParties(to, 'credit');
}

function checkLength(list: readonly unknown[], limit: number, field: string): void {
  if (list.length === 0 || list.length > limit) {
    throw fieldError('send_invalid', field, `The list needs 1 to ${limit} accounts, not ${list.length}.`);
  }
}

function orderOf(request: SendRequest, ledger: LedgerView | undefined): CheckedOrder {
  const amount =
    request.amount === ALL_AVAILABLE_AMOUNT ? undefined : positiveDecimalOf(request.amount, 'amount', ledger);
  const sources = sourcesOf(request, ledger);
  const destinations = request.to.map((destination, i) =>
    destinationOf(destination, i, request.to.length === 1, ledger),
  );
  const repeatedAccountIndex = destinations.findIndex(({ account }) =>
    sources.some((source) => source.account === account),
  );
  if (repeatedAccountIndex >= 0)
    throw fieldError(
      'accounts_must_be_different',
      `to[${repeatedAccountIndex}].account`,
      'This account is also a source.',
    );
  checkMaximums(destinations);
  checkShares(destinations, amount);
  const timeoutMs = Number(request.timeout_ms);
  if (timeoutMs > (request.pending ? MAX_TIMEOUT_MS : 0)) throw fieldError('timeout_invalid', 'timeout_ms');
  return { amount, order: { action: 'send', sources, destinations, isPending: request.pending, timeoutMs } };
}

function sourcesOf({ from }: SendRequest, ledger: LedgerView | undefined): Source[] {
  const sources: Source[] = [];
  for (const [i, { account: name, max, keep }] of from.entries()) {
    const account = normaliseName(name);
    if (account === undefined) throw fieldError('debit_account_invalid', `from[${i}].account`);
    if (sources.some((source) => source.account === account)) {
      throw fieldError('send_invalid', `from[${i}].account`, 'An account can be a source only once.');
    }
    sources.push({
      account,
      max: max === undefined ? undefined : decimalOf(max, `from[${i}].max`, ledger),
      keep: keep === undefined ? undefined : keptBalanceOf(keep, `from[${i}].keep`, ledger),
    });
  }
  return sources;
}

/** Like a balance limit, a kept balance is never rounded. */
function keptBalanceOf(text: string, field: string, ledger: LedgerView | undefined): string {
  const side = text.startsWith('-') ? 'min' : 'max';
  const balance = normaliseLimit(text, side);
  if (balance === undefined)
    throw fieldError('amount_invalid', field, 'The balance must be a decimal, such as 0, 10.00 or -5.');
  const minor = ledger && minorFromLimit(balance, side, ledger.scale);
  if (typeof minor === 'string') throw fieldError(minor, field);
  return balance;
}

/**
 * Validates one destination of a send.
 * @param isOnly whether this is the only destination. A sole destination needs neither an amount nor a share
 */
function destinationOf(
  { account: name, amount, share, max: maxText }: SendDestination,
  index: number,
  isOnly: boolean,
  ledger: LedgerView | undefined,
): Destination {
  const account = normaliseName(name);
  if (account === undefined) throw fieldError('credit_account_invalid', `to[${index}].account`);
  const max = maxText === undefined ? undefined : decimalOf(maxText, `to[${index}].max`, ledger);
  if (share === undefined && (amount ?? max) !== undefined) {
    return {
      account,
      amount: amount === undefined ? undefined : decimalOf(amount, `to[${index}].amount`, ledger),
      share,
      max,
    };
  }
  if (amount !== undefined || (share === undefined && !isOnly)) {
    throw fieldError('send_invalid', `to[${index}]`, 'A destination needs either an amount or a share.');
  }
  if (share === undefined || share === REMAINING) return { account, amount, share: REMAINING, max };
  const fraction = parseShare(share);
  if (fraction === undefined) {
    throw fieldError(
      'send_invalid',
      `to[${index}].share`,
      'A share is a percentage such as 2.9%, a ratio such as 1/3, or "remaining".',
    );
  }
  return { account, amount, share: fraction.text, max };
}

function checkMaximums(destinations: readonly Destination[]): void {
  const capped = destinations.findLastIndex(({ max }) => max !== undefined);
  if (capped < 0) return;
  const remaining = destinations.findIndex(({ share }) => share === REMAINING);
  if (remaining < 0)
    throw fieldError(
      'send_invalid',
      `to[${capped}].max`,
      'Add a destination with the share "remaining", which gets the excess.',
    );
  if (destinations[remaining]?.max !== undefined)
    throw fieldError(
      'send_invalid',
      `to[${remaining}].max`,
      'The "remaining" destination gets every excess, so it cannot have a max.',
    );
}

function checkShares(destinations: readonly Destination[], amount: string | undefined): void {
  const shares = destinations.map(({ share }) => share).filter((share) => share !== undefined);
  if (shares.length === 0 && amount === undefined) {
    throw fieldError('send_invalid', 'to', 'To send everything, at least one destination needs a share.');
  }
  if (shares.length > 0 && weightsOf(shares) === undefined) {
    throw fieldError('send_invalid', 'to', 'The shares must sum to 100%, and at most one share can be "remaining".');
  }
}
