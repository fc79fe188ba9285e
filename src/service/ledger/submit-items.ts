/** Submits the valid items of a batch to the ledger and returns a result for every item. */
import { catchUp, type ReadPosition, readAt } from './reads';
import { type Command } from '../../ledger/codecs/command-codec';
import { accessOf } from '../../ledger/commands/definitions';
import { type OutcomeRow } from '../../ledger/records/outcome-row';
import { type CallContext, confirmAccess } from '../call-context';
import { type Budget, withinBudget } from '../deadline';
import { errorForResult, invalid } from '../errors';
import { ItemError } from './item-error';
import { requireRulesOf } from './require-rules';
import { type Limits } from '../../group/limits';
import { type Committed } from '../../group/node-port';
import {
  authorizeCalls,
  authorizeWrites,
  type LedgerState,
  type Writes,
} from '../../security/permissions/write-authorization';
import { type CommandResults, type Outcome, type WriteOptions, type Ledger } from '../../partitions/ledger';
import { withFailedCondition } from './condition-items';

/** The items of one call, after validation. */
export type Items = readonly (Command | ItemError)[];

/** The result of one of several calls. It is a promise, which never rejects, if the call takes longer than the others. */
export type CallResult<T> = PromiseSettledResult<T> | Promise<PromiseSettledResult<T>>;

export interface SubmittedItems {
  /** One outcome per item, in the same order. */
  readonly outcomes: readonly (OutcomeRow | ItemError)[];
  /** The position and time of the write. Undefined if every item failed validation, so that nothing reached the log. */
  readonly committed: Pick<Committed, 'baseOffset' | 'time'> | undefined;
  readonly position: ReadPosition;
}

/**
 * Authorizes and submits the valid items of a batch.
 * @param field name of the repeated field, for errors that concern the whole batch
 * @param writer receives the commands once they are authorized
 */
export async function submitItems(
  ledger: Ledger,
  limits: Limits,
  items: Items,
  field: string,
  context: CallContext,
  writer: Pick<Ledger, 'submit'> = ledger,
): Promise<SubmittedItems> {
  checkCount(items.length, limits, field);
  const writes = writesOfItems(items);
  context.budget.timeline?.noteCommands(() => writes.commands);
  const confirmation = writes.commands.length > 0 ? confirmAccess(context) : undefined;
  if (confirmation) await confirmation;
  const state = knownState(ledger, context.budget, () => accountNamesOf(items));
  const commands = await authorizeWrites(context.access, writes, state);
  if (commands.length === 0) return withoutWrite(ledger, items, context.budget);
  const upgrade = requireRulesOf(ledger, commands, context.budget);
  if (upgrade) await upgrade;
  const checkSize = (bytes: number): void => checkBytes(bytes, limits, field);
  const submitted = writer.submit(commands, writeOptions(context, checkSize));
  return submittedItems(items, field, await withinBudget(submitted, context.budget, 'write'), context.budget);
}

/**
 * Like `submitItems`, for several calls of one caller. They share the waits and the timer, but each succeeds or fails
 * on its own. The number of items in each call must have been checked, and rules version 5 or later must be active.
 */
export async function submitCalls(
  ledger: Ledger,
  limits: Limits,
  calls: readonly Items[],
  field: string,
  context: CallContext,
  writer: Pick<Ledger, 'submit'>,
): Promise<CallResult<SubmittedItems>[]> {
  const { access, budget } = context;
  budget.timeline?.noteCommands(() => writesOfItems(calls.flat()).commands);
  const confirmation = confirmAccess(context);
  if (confirmation) await confirmation;
  const state = knownState(ledger, budget, () => accountNamesOf(calls.flat()));
  const authorized = await authorizeCalls(access, calls.map(writesOfItems), state);
  const options = writeOptions(context, (bytes) => checkBytes(bytes, limits, field));
  const submitted = authorized.map((commands, i) => {
    const items = calls[i] as Items;
    if (commands instanceof Error) return Promise.reject(commands);
    if (commands.length === 0) return Promise.resolve(withoutWrite(ledger, items, budget));
    return writer.submit(commands, options).then((results) => submittedItems(items, field, results, budget));
  });
  const all = withinBudget(Promise.allSettled(submitted), budget, 'write');
  if (ledger.partitionCount === 1) return all;
  // The calls of one commit settle together. A call that its partition has left to the coordinator must not delay them.
  const settled: PromiseSettledResult<SubmittedItems>[] = [];
  await Promise.race([all, ...submitted.map(async (one, i) => (settled[i] = await settle(one)))]);
  return submitted.map((one, i) => settled[i] ?? settle(Promise.race([one, all.then(() => one)])));
}

export function settle<T>(work: Promise<T>): Promise<PromiseSettledResult<T>> {
  return work.then(
    (value) => ({ status: 'fulfilled', value }),
    (reason: unknown) => ({ status: 'rejected', reason }),
  );
}

/** The result of a call whose items are all invalid. */
function withoutWrite(ledger: Ledger, items: Items, budget: Budget): SubmittedItems {
  budget.timeline?.noteOutcomes((items as readonly ItemError[]).map(({ info }) => info));
  return { outcomes: items as readonly ItemError[], committed: undefined, position: ledger.position() };
}

function submittedItems(items: Items, field: string, results: CommandResults, budget: Budget): SubmittedItems {
  budget.timeline?.noteOutcomes(results.outcomes);
  const { outcomes, token, offset, baseOffset, time } = results;
  return {
    outcomes: mergeOutcomes(items, outcomes, field),
    committed: { baseOffset, time },
    position: { token, offset },
  };
}

export function writeOptions(
  { caller, budget, trace }: CallContext,
  checkSize?: WriteOptions['checkSize'],
): WriteOptions {
  return { subject: caller.subject, deadlineMs: budget.workMs, trace, waits: budget.timeline, checkSize };
}

/** Returns the outcome of every item, given the outcomes of the items that passed validation. */
export function mergeOutcomes(
  items: Items,
  outcomes: readonly Outcome[],
  field: string,
): readonly (OutcomeRow | ItemError)[] {
  let nextOutcomeIndex = 0;
  return items.map((item) => {
    if (item instanceof ItemError) return item;
    const outcome = outcomes[nextOutcomeIndex++] as Outcome;
    if (!('result' in outcome)) return new ItemError(outcome, field);
    return outcome.condition !== undefined && 'conditions' in item
      ? withFailedCondition(outcome, item.conditions)
      : outcome;
  });
}

/**
 * Rejects with the error of an invalid item, or with PERMISSION_DENIED if that error would reveal an account that the
 * caller may not use.
 */
export async function refuseItem(
  ledger: Ledger,
  invalidItem: ItemError,
  { access, budget }: CallContext,
): Promise<never> {
  await authorizeWrites(access, writesOfItems([invalidItem]), knownState(ledger, budget));
  throw errorForResult(invalidItem.info, invalidItem.field);
}

/** Returns the writes and account lookups that must be authorized for these items. */
export function writesOfItems(items: Items): Writes {
  const isCommand = (item: Command | ItemError): item is Command => !(item instanceof ItemError);
  if (items.every(isCommand)) return { commands: items, lookedUp: [] };
  const lookedUp = items.flatMap((item) => (item instanceof ItemError ? item.lookedUp : []));
  return { commands: items.filter(isCommand), lookedUp };
}

/**
 * Returns the state in which authorization looks up the accounts of a write.
 * @param names returns all accounts of the write, if they are known. The state then waits for no other partitions
 */
export function knownState(ledger: Ledger, budget: Budget, names?: () => readonly string[] | undefined): LedgerState {
  const readCurrent: LedgerState['readCurrent'] = async (read) => {
    const known = names?.();
    return (await readAt(known ? ledger.ofSettings(known) : ledger, { level: 'LINEARIZABLE' }, budget, read)).value;
  };
  return {
    lookUp: (read) => ledger.lookUp(budget.workMs, read),
    prefetch: (touch) => ledger.prefetch(touch),
    catchUp: () => (names && ledger.reader.placesIds() ? readCurrent(() => undefined) : catchUp(ledger, budget)),
    readCurrent,
  };
}

/** Returns undefined unless all items are payments that name all of their accounts. */
function accountNamesOf(items: Items): readonly string[] | undefined {
  const isPayment = (item: Command | ItemError): item is Command =>
    !(item instanceof ItemError) && (item.kind === 'transfer' || item.kind === 'split');
  const accounts = items.every(isPayment) ? accessOf(items).accounts.map(({ account }) => account) : undefined;
  return accounts?.every((account) => 'name' in account) ? accounts.map(({ name }) => name) : undefined;
}

export function checkCount(count: number, limits: Limits, field: string): void {
  if (count === 0) throw invalid(field, 'BATCH_EMPTY', 'A batch must have at least one item.');
  if (count > limits.batchItems) {
    const message = `The batch has ${count} items; at most ${limits.batchItems} are allowed.`;
    throw invalid(field, 'BATCH_TOO_LARGE', message);
  }
}

export function checkBytes(bytes: number, limits: Limits, field: string): void {
  // The 64 extra bytes allow for the chunk's framing around a single record of maximum size.
  if (bytes > limits.batchBytes + 64) {
    const message = `The batch takes ${bytes} bytes in the log; at most ${limits.batchBytes} are allowed. Send it in parts.`;
    throw invalid(field, 'BATCH_TOO_LARGE', message);
  }
}
