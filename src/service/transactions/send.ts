/** Turns a send request into a split, the command that moves money between several accounts (docs/splits.md). */
import { isLedgerCode, normaliseName } from '../../ledger/commands/identifiers';
import { ownerOf } from '../../ledger/grants/grant-listing';
import { type LedgerReader, type LedgerView } from '../../ledger/reader';
import {
  MAX_DESTINATIONS,
  MAX_SOURCES,
  type SplitCommand,
  type SplitRequest,
  payeesOf,
  payersOf,
} from '../../ledger/splits/split';
import { type SendRequest } from '../../proto/generated/ledger-v1';
import { type Access } from '../../security/access';
import { type CallContext } from '../call-context';
import { infoOf } from '../ledger/item-error';
import { missingVersion } from '../ledger/require-rules';
import { knownState } from '../encode';
import { splitRecords } from '../ledger/transfer-item';
import { coverableSourcesOf, coversOf } from './grant-covers';
import { retryOfComputedSplit } from './legacy/computed-split-retry';
import { type DecidedTransaction, runSplit, type WriteServices } from './run-transaction';
import { grantListerOf, sendWithGrants } from './send-grants';
import { type CheckedOrder, orderOf } from './send-order';
import { fieldError, sharedFieldsOf } from './split-request';
import { type Destination, type Ledger } from '../../partitions/ledger';
import { remainingWorkMs } from '../deadline';

type CheckedFields = ReturnType<typeof sharedFieldsOf>;

/** A valid send that has not been authorized yet. */
export class CheckedSend {
  readonly records: readonly SplitCommand[];
  /** Set with several partitions. */
  destination: Destination | undefined;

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
  const submit = ownerOf(finalOrder.order) === undefined ? submitSplit : sendWithGrants;
  const covered = split.force ? await withCovers(services.ledger, split, request.dry_run, context) : split;
  return submit(services, covered, request.dry_run, context);
}

export async function submitSplit(
  services: WriteServices,
  request: SplitRequest,
  isDryRun: boolean,
  context: CallContext,
): Promise<DecidedTransaction> {
  const result = await runSplit(services, request, isDryRun, context);
  return answerOfOlderSplit(services, request, result, isDryRun, context) ?? result;
}

/**
 * Checks whether a refused split is the retry of one that older rules have stored as an ordinary transaction. Returns
 * undefined if its result rules that out.
 */
export function answerOfOlderSplit(
  services: WriteServices,
  request: SplitRequest,
  result: DecidedTransaction,
  isDryRun: boolean,
  context: CallContext,
): Promise<DecidedTransaction> | undefined {
  if (services.ledger.partitionCount === 1 || infoOf(result.outcome).name !== 'exists_with_different_transfers')
    return undefined;
  return retryOfComputedSplit(services, request, isDryRun, context).then((older) => older ?? result);
}

/** Adds the owners of the sources that are grants to a forced send. */
export async function withCovers(
  ledger: Ledger,
  split: SplitRequest,
  isDryRun: boolean,
  { access, budget }: CallContext,
): Promise<SplitRequest> {
  const names = coverableSourcesOf(split);
  if (names.length === 0) return split;
  const find = (isCurrent: boolean): Promise<ReturnType<typeof coversOf> | undefined> =>
    ledger.lookUp(remainingWorkMs(budget), (reader) => {
      const sources = names.map((name) => reader.account(name));
      return isCurrent || !sources.includes(undefined) ? coversOf(reader, access, sources, isDryRun) : undefined;
    });
  const known = await find(false);
  if (known === undefined) await knownState(ledger, budget, () => [...names]).catchUp();
  return { ...split, order: { ...split.order, ...(known ?? (await find(true))) } };
}

/**
 * Validates a send as `send` does, but without waiting. Returns undefined if that takes a wait: this node does not know
 * the send's ledger, the send needs newer rules or may force a grant, or the caller may be unable to use one of its grants.
 * @param ledger must hold the partitions of the accounts that are looked up
 */
export function knownSend(request: SendRequest, ledger: Ledger, access: Access): CheckedSend | undefined {
  const { reader } = ledger;
  const sharedFields = checkedFieldsOf(request, reader);
  const found = ledgerOf(request, reader, access);
  if (found === undefined) return undefined;
  const checked = orderOf(request, found);
  const named = splitOf(sharedFields, checked, found.code);
  if (named.force && coverableSourcesOf(named).some((name) => (reader.account(name) ?? { grant: true }).grant))
    return undefined;
  const split = ownerOf(checked.order) === undefined ? named : grantListerOf(named, access, false)(reader);
  const send = split && new CheckedSend(split, reader);
  // A refusal for the rules version would fail all the calls that are submitted with this one.
  return send && !missingVersion(ledger, send.records) ? send : undefined;
}

/** Like `knownSend`, for a ledger with several partitions. Returns undefined if it cannot be combined. */
export function routedSend(request: SendRequest, ledger: Ledger, access: Access): CheckedSend | undefined {
  const isHeld = ({ account }: { account: string }): boolean =>
    ledger.holds(ledger.partitionOf(normaliseName(account) ?? ''));
  // The permission to force depends on the current limits of the accounts, which takes a read.
  if (request.force || (request.ledger === '' && !(request.from.every(isHeld) && request.to.every(isHeld))))
    return undefined;
  if (request.from.some((source) => source.grants && !isHeld(source))) return undefined;
  const send = knownSend(request, ledger, access);
  if (send) send.destination = ledger.destinationOf(send.records);
  return send?.destination === undefined ? undefined : send;
}

/** Validates the fields whose validity does not depend on the ledger's settings. */
function checkedFieldsOf(request: SendRequest, reader: LedgerReader): CheckedFields {
  const sharedFields = sharedFieldsOf(request, reader);
  checkParties(request);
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

export function checkParties({ from, to }: Pick<SendRequest, 'from' | 'to'>): void {
  checkLength(from, MAX_SOURCES, 'from');
  checkLength(to, MAX_DESTINATIONS, 'to');
}

function checkLength(list: readonly unknown[], limit: number, field: string): void {
  if (list.length === 0 || list.length > limit) {
    throw fieldError('send_invalid', field, `The list needs 1 to ${limit} accounts, not ${list.length}.`);
  }
}
