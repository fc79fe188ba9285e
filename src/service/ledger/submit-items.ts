/** Submits the valid items of a batch to the ledger and returns a result for every item. */
import { catchUp, type ReadPosition, readAt } from './reads';
import { type Command } from '../../ledger/codecs/command-codec';
import { accessOf } from '../../ledger/commands/definitions';
import { ResultCode } from '../../ledger/commands/result-codes';
import { type OutcomeRow } from '../../ledger/records/outcome-row';
import { type CallContext } from '../call-context';
import { type Budget, noteCommit, noteRefusal, remainingTimeoutMs, remainingWorkMs, withTimeout } from '../deadline';
import { errorForResult, invalid } from '../errors';
import { ItemError, infoOf } from './item-error';
import { type GrowthRefusals } from '../../partitions/growth-check';
import { type CountCall, type WritePath, runWrite, writeOptions } from './write-sequence';
import { type Limits } from '../../group/limits';
import { type Committed } from '../../group/node-port';
import {
  authorizeCalls,
  authorizeWrites,
  type AuthorizationState,
  type Writes,
} from '../../security/permissions/write-authorization';
import { type CommandResults, type Outcome, type Ledger } from '../../partitions/ledger';
import { withFailedCondition } from './condition-items';
import { type PlannedCall, planRefunds } from './delayed-refunds';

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
 * Authorizes and submits the valid items of a batch that has no transfers.
 * @param field name of the repeated field, for errors that concern the whole batch
 */
export async function submitItems(
  ledger: Ledger,
  limits: Limits,
  items: Items,
  field: string,
  context: CallContext,
): Promise<SubmittedItems> {
  const path = new ItemsPath({ ledger, limits, writer: ledger }, [items], field, context);
  return onlyResult(await runWrite(ledger, path, context));
}

export function onlyResult([result]: readonly CallResult<SubmittedItems>[]): SubmittedItems | Promise<SubmittedItems> {
  if (result instanceof Promise) return result.then((late) => onlyResult([late]));
  if (result?.status !== 'fulfilled') throw result?.reason;
  return result.value;
}

export interface WriteTarget {
  readonly ledger: Ledger;
  readonly limits: Limits;
  /** Receives the writes once they have passed all checks. */
  readonly writer: Pick<Ledger, 'submit' | 'submitRecords' | 'submitRows'>;
}

type Results = CallResult<SubmittedItems>[];

/** The commands of one or more calls of a caller. The calls share the waits, but each succeeds or fails on its own. */
export class ItemsPath implements WritePath<Results, Results> {
  readonly isEmpty: boolean;
  readonly commandCount: number;
  private readonly writes: readonly Writes[];
  private authorized: readonly (readonly Command[] | Error)[] = [];
  private plans: readonly (PlannedCall | undefined)[] | undefined;

  constructor(
    protected readonly target: WriteTarget,
    protected readonly calls: readonly Items[],
    private readonly field: string,
    protected readonly context: CallContext,
  ) {
    for (const items of calls) checkCount(items.length, target.limits, field);
    this.writes = calls.map(writesOfItems);
    this.commandCount = this.writes.reduce((sum, { commands }) => sum + commands.length, 0);
    this.isEmpty = this.commandCount === 0;
  }

  describe(): readonly Command[] {
    return this.writes.flatMap(({ commands }) => commands);
  }

  async authorize(): Promise<void> {
    const { calls, target, writes } = this;
    const { access, budget } = this.context;
    const state = knownState(target.ledger, budget, () => accountNamesOf(calls.flat()));
    this.authorized =
      writes.length === 1
        ? [await authorizeWrites(access, writes[0] as Writes, state)]
        : await authorizeCalls(access, writes, state);
    const permitted = this.authorized.map((commands) => (commands instanceof Error ? [] : commands));
    const planning = planRefunds(target.ledger, permitted, this.context);
    this.plans = planning && (await planning);
    if (this.plans) this.authorized = this.authorized.map((commands, i) => this.plans?.[i]?.commands ?? commands);
  }

  commands(): readonly Command[] {
    const lists = this.authorized.filter((commands): commands is readonly Command[] => !(commands instanceof Error));
    return lists.length === 1 ? (lists[0] as readonly Command[]) : ([] as Command[]).concat(...lists);
  }

  submit(growth: GrowthRefusals | undefined): Promise<Results> {
    const { context, field } = this;
    const { ledger, limits, writer } = this.target;
    const options = writeOptions(context, (bytes) => checkBytes(bytes, limits, field), false);
    let end = 0;
    const submitted = this.authorized.map((commands, i): Promise<SubmittedItems> => {
      if (commands instanceof Error) return Promise.reject(noteRefusal(context.budget, commands));
      const refusals = growth?.byCommand.slice(end, (end += commands.length));
      const admitted = refusals ? commands.filter((_, at) => !refusals[at]) : commands;
      const plan = this.plans?.[i];
      const itemsOf = (results?: CommandResults): SubmittedItems =>
        this.itemsOf(this.calls[i] as Items, plan, refusals, results);
      if (admitted.length === 0) return Promise.resolve(itemsOf());
      const written = writer.submit(admitted, options);
      if (!plan) return written.then(itemsOf);
      return written
        .then((results) => plan.withLateRetries(admitted, results, (late) => writer.submit(late, options)))
        .then(itemsOf);
    });
    return ledger.partitionCount === 1 || submitted.length === 1
      ? Promise.allSettled(submitted)
      : settleFirst(submitted, context.budget);
  }

  respond(results: Results, _count: CountCall): Results {
    return results;
  }

  /** @param results undefined if nothing was written */
  private itemsOf(
    items: Items,
    plan: PlannedCall | undefined,
    refusals: GrowthRefusals['byCommand'] | undefined,
    results?: CommandResults,
  ): SubmittedItems {
    const written = results?.outcomes ?? [];
    let next = 0;
    const planned = refusals?.map((refusal) => refusal ?? (written[next++] as Outcome)) ?? written;
    const all = plan?.outcomesOf(planned) ?? planned;
    const outcomes = mergeOutcomes(items, all, this.field);
    this.context.budget.timeline?.noteOutcomes(all.length > 0 ? all : outcomes.map(infoOf));
    if (results === undefined) return { outcomes, committed: undefined, position: this.target.ledger.position() };
    if (written.some((one) => 'result' in one && one.result === ResultCode.OK)) noteCommit(this.context.budget);
    const { token, offset, baseOffset, time } = results;
    // The items of a plan do not have one record each.
    return { outcomes, committed: { baseOffset: plan ? -1 : baseOffset, time }, position: { token, offset } };
  }
}

/** The calls of one commit settle together. A call that its partition has left to the coordinator must not delay them. */
async function settleFirst(submitted: readonly Promise<SubmittedItems>[], budget: Budget): Promise<Results> {
  const all = withTimeout(Promise.allSettled(submitted), remainingTimeoutMs(budget), 'write');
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
export function knownState(
  ledger: Ledger,
  budget: Budget,
  names?: () => readonly string[] | undefined,
): AuthorizationState {
  const readCurrent: AuthorizationState['readCurrent'] = async (read) => {
    const known = names?.();
    return (await readAt(known ? ledger.ofSettings(known) : ledger, { level: 'LINEARIZABLE' }, budget, read)).value;
  };
  return {
    lookUp: (read) => ledger.lookUp(remainingWorkMs(budget), read),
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
