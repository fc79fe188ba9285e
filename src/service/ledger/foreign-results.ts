/**
 * Hides details of other callers' transfers. Transfer ids are shared by all callers, so any caller can learn that an id
 * is taken. Some results would also reveal what kind of transfer has the id. A transfer is foreign if the caller has no
 * access to its accounts. For a foreign transfer, such a result is replaced by a result that says only that the
 * accounts differ.
 */
import { NodeError } from '../../errors/node-error';
import { type Command } from '../../ledger/commands/commands';
import { type TransferId } from '../../ledger/commands/identifiers';
import { FRESH_OK_WORD, OUTCOME_ROW_BYTES, OUTCOME_ROW_WORDS, type OutcomeRow } from '../../ledger/records/outcome-row';
import { PACKED_ROW_BYTES, readPackedRow } from '../../ledger/codecs/packed-rows';
import { ResultCode, resultCodeByName, resultInfo } from '../../ledger/commands/result-codes';
import { wordsOf } from '../../ledger/codecs/words';
import { type LedgerReader } from '../../ledger/reader';
import { type Access } from '../../security/access';
import { type CallContext } from '../call-context';
import { remainingWorkMs } from '../deadline';
import { ItemError } from './item-error';
import { type Ledger } from '../../partitions/ledger';
import { NO_PARTS } from '../../ledger/transfer-parts';

type Outcome = OutcomeRow | ItemError;

/** Results that reveal something about an existing transfer that has the same id as the command. */
const SAME_ID_RESULTS: ReadonlySet<ResultCode | undefined> = new Set([
  ResultCode.EXISTS_WITH_DIFFERENT_FLAGS,
  ResultCode.EXISTS_WITH_DIFFERENT_PENDING_ID,
  ResultCode.EXISTS_WITH_DIFFERENT_REVERSES,
]);
/** Maps each result that reveals something about the referenced transfer to the result that is reported instead. */
const REFERENCE_RESULT_REPLACEMENTS: ReadonlyMap<ResultCode | undefined, ResultCode> = new Map([
  [ResultCode.PENDING_TRANSFER_NOT_PENDING, ResultCode.PENDING_TRANSFER_HAS_DIFFERENT_ACCOUNTS],
  [ResultCode.REVERSED_TRANSFER_NOT_POSTED, ResultCode.REVERSED_TRANSFER_HAS_DIFFERENT_ACCOUNTS],
]);

/** Whether `concealOutcomes` might replace this result. */
export function mayDisclose(result: ResultCode): boolean {
  return result !== ResultCode.OK && (SAME_ID_RESULTS.has(result) || REFERENCE_RESULT_REPLACEMENTS.has(result));
}

/** How a result is concealed if it concerns a foreign transfer. */
export interface Concealment {
  /** Whether the result concerns the referenced transfer, rather than the one with the command's own id. */
  readonly isOfReference: boolean;
  readonly replacement: ResultCode;
}

export function concealmentOf(result: ResultCode | undefined): Concealment | undefined {
  const replacement = REFERENCE_RESULT_REPLACEMENTS.get(result);
  if (replacement !== undefined) return { isOfReference: true, replacement };
  if (!SAME_ID_RESULTS.has(result)) return undefined;
  return { isOfReference: false, replacement: ResultCode.EXISTS_WITH_DIFFERENT_DEBIT_ACCOUNT };
}

/** A result that reveals information about the transfer with this id. */
interface Disclosure {
  /** Index of the item in the call. */
  readonly at: number;
  readonly id: TransferId;
  readonly replacement: ResultCode;
}

/**
 * Resolves to the outcomes as the caller may see them. Returns undefined if nothing has to be concealed.
 * @param token the consistency token of the write
 */
export function concealOutcomes(
  ledger: Ledger,
  items: readonly (Command | ItemError)[],
  outcomes: readonly Outcome[],
  token: string,
  context: CallContext,
): Promise<readonly Outcome[]> | undefined {
  const found = canSeeAllTransfers(context.access) ? [] : findDisclosures(items, outcomes);
  if (found.length === 0) return undefined;
  return filterForeign(ledger, found, token, context).then((foreignDisclosures) =>
    withReplacements(outcomes, foreignDisclosures),
  );
}

/**
 * Like `concealOutcomes`, for a dry run. If a transfer is missing from the state, it must have been created by an
 * earlier item of the same dry run.
 */
export function concealDryRunOutcomes(
  reader: LedgerReader,
  access: Access,
  items: readonly (Command | ItemError)[],
  outcomes: readonly Outcome[],
): readonly Outcome[] {
  if (canSeeAllTransfers(access)) return outcomes;
  const foreignDisclosures = findDisclosures(items, outcomes).filter(
    ({ id }) => isCallersTransfer(reader, access, id) === false,
  );
  return withReplacements(outcomes, foreignDisclosures);
}

/** Like `concealOutcomes`, for packed rows. The given outcomes are not changed, because the log may share them. */
export function concealRows(
  ledger: Ledger,
  rows: Buffer,
  outcomes: Buffer,
  token: string,
  context: CallContext,
): Promise<Buffer> | undefined {
  if (canSeeAllTransfers(context.access)) return undefined;
  const words = wordsOf(outcomes, outcomes.length);
  const found: Disclosure[] = [];
  for (let at = 0; at < words.length / OUTCOME_ROW_WORDS; at++) {
    if (words[at * OUTCOME_ROW_WORDS] === FRESH_OK_WORD || !SAME_ID_RESULTS.has(outcomes[at * OUTCOME_ROW_BYTES]))
      continue;
    const id = { kind: 'uuid', bytes: Buffer.from(readPackedRow(rows, at * PACKED_ROW_BYTES).id) } as const;
    found.push({ at, id, replacement: ResultCode.EXISTS_WITH_DIFFERENT_DEBIT_ACCOUNT });
  }
  if (found.length === 0) return undefined;
  return filterForeign(ledger, found, token, context).then((foreignDisclosures) => {
    const copy = Buffer.alloc(outcomes.length, outcomes);
    for (const { at, replacement } of foreignDisclosures) copy[at * OUTCOME_ROW_BYTES] = replacement;
    return copy;
  });
}

export function canSeeAllTransfers({ grants }: Access): boolean {
  return grants.allowsAll('read') || grants.allowsAll('transfer');
}

function findDisclosures(items: readonly (Command | ItemError)[], outcomes: readonly Outcome[]): Disclosure[] {
  const found: Disclosure[] = [];
  outcomes.forEach((outcome, at) => {
    const result = outcome instanceof ItemError ? resultCodeByName(outcome.info.name) : outcome.result;
    const item = items[at];
    if (result === ResultCode.OK || item instanceof ItemError) return;
    if (item?.kind !== 'transfer' && item?.kind !== 'refer') return;
    const concealment = concealmentOf(result);
    if (!concealment) return;
    const { isOfReference, replacement } = concealment;
    if (!isOfReference) found.push({ at, id: item.id, replacement });
    else if (item.kind === 'refer') found.push({ at, id: item.to, replacement });
  });
  return found;
}

async function filterForeign(
  ledger: Ledger,
  found: readonly Disclosure[],
  token: string,
  { access, budget }: CallContext,
): Promise<readonly Disclosure[]> {
  const findForeign = (): Promise<readonly Disclosure[]> =>
    ledger.lookUp(remainingWorkMs(budget), (reader) =>
      found.filter(({ id }) => isCallersTransfer(reader, access, id) !== true),
    );
  try {
    await ledger.barrier({ level: 'AT_LEAST', token }, remainingWorkMs(budget));
    const foreign = await findForeign();
    if (foreign.length === 0 || ledger.partitionCount === 1) return foreign;
    // The token need not cover the partitions of the other transfers and of their accounts.
    await ledger.barrier({ level: 'LINEARIZABLE' }, remainingWorkMs(budget));
    return await findForeign();
  } catch (error) {
    if (!(error instanceof NodeError)) throw error;
    // A guess would either disclose another caller's transfer, or give its owner a wrong and final result.
    const message = 'The write was decided, but this node is too far behind to report it. Repeat it with the same ids.';
    throw new NodeError('OUTCOME_UNKNOWN', message, { cause: error });
  }
}

/** Whether the caller may read or debit an account of the transfer. Undefined if the reader has no such transfer. */
export function isCallersTransfer(reader: LedgerReader, access: Access, id: TransferId): boolean | undefined {
  const { grants } = access;
  try {
    const view = reader.transferById(id, NO_PARTS);
    if (!view) return undefined;
    return [view.debitHandle, view.creditHandle].some((handle) => {
      const account = reader.accountByHandle(handle);
      return account !== undefined && (access.mayRead(account) || grants.allowsAccount('debit', account));
    });
  } catch (error) {
    if (error instanceof NodeError && error.reason === 'ID_AMBIGUOUS') return false;
    throw error;
  }
}

function withReplacements(outcomes: readonly Outcome[], foreignDisclosures: readonly Disclosure[]): readonly Outcome[] {
  const visibleOutcomes = [...outcomes];
  for (const { at, replacement } of foreignDisclosures) {
    const outcome = outcomes[at] as Outcome;
    visibleOutcomes[at] =
      outcome instanceof ItemError
        ? new ItemError(resultInfo(replacement), outcome.field)
        : { ...outcome, result: replacement };
  }
  return visibleOutcomes;
}
