/**
 * The steps of every write of accounts, money or records, whatever its encoding: room, quota, permissions, rules version,
 * memory, its turn, the commit, and what the caller may see of the answer. docs/internals/overload.md describes the waits.
 */
import { NodeError, tooLateError } from '../errors/node-error';
import { memoryFullError } from '../group/memory-shortage';
import { type Limits } from '../group/limits';
import { type Command } from '../ledger/commands/commands';
import { ResultCode } from '../ledger/commands/result-codes';
import { type OutcomeRow } from '../ledger/records/outcome-row';
import { encodeProducedChunk, hasKeyOrProducer, NO_KEY, type ProducedRecord } from '../log/produced-record';
import { type EndWrite } from '../partitions/admission';
import { type GrowthRefusals } from '../partitions/growth-check';
import { type Ledger, type Write, type WriteOptions, type Written } from '../partitions/ledger';
import { commandsWrite } from '../partitions/outbox';
import { transferAt } from '../partitions/packed-rows';
import { type Answer, mapAnswer, onlyAnswer } from '../platform/answer';
import { asError } from '../platform/error-text';
import { type CallContext, confirmAccess } from './call-context';
import * as budgets from './deadline';
import { authorize, checkBytes, type Items, ItemsWrite, mergeOutcomes, type Submitted, type Writes } from './encode';
import { ApiError } from './errors';
import { concealOutcomes, concealRows, mayDisclose } from './ledger/foreign-results';
import { infoOf } from './ledger/item-error';
import { countIdConsumingRefusals, countIdConsumingRows, type RefusalQuota } from './ledger/refusal-quota';
import { requireRulesOf } from './ledger/require-rules';
import { asksForBalances, withReturnedBalances } from './ledger/returned-balances';
import { type StreamPartition } from './streams/partitions';
import { requireSameRecords } from './streams/resent-records';

export interface WriteTarget extends Pick<WriteOptions, 'defer'> {
  readonly ledger: Ledger;
  readonly limits?: Limits;
  /** Given for transfers, which also count towards the latency of writes, and whose outcomes may need concealing. */
  readonly quota?: RefusalQuota | undefined;
}

type Wait<T = void> = Promise<T> | undefined;
type CallWrite = Writes[number];
type Growth = GrowthRefusals | undefined;

/** Writes the requests of one caller, which have one form. They share the waits, but each ends on its own. */
export async function write(target: WriteTarget, writes: Writes, context: CallContext): Promise<Answer<Submitted>[]> {
  const [{ ledger, quota }, { access, budget }, first] = [target, context, writes[0]!];
  if (!first.produced) budget.timeline?.noteCommands(() => writes.flatMap(namedIn));
  const isEmpty = writes.every(({ count }) => count === 0);
  // The encoded forms are cheap to route, and need no room.
  const room = first.form === 'commands' && !isEmpty ? enterWindow(ledger, writes, context) : undefined;
  const leave = room instanceof Promise ? await room : room;
  try {
    if (room instanceof Promise) access.revalidate();
    quota?.admit(context.quotaOwner);
    const confirmation = isEmpty ? undefined : confirmAccess(context);
    if (confirmation) await confirmation;
    let growth: Growth;
    for (let isPermitted = false; !isPermitted;) {
      const { grants } = access;
      const authorizing = authorize(ledger, writes, context);
      if (authorizing) await authorizing;
      const checks = first.produced ? undefined : checkCommands(ledger, writes, budget);
      growth = checks && (await checks);
      let hasWaited = checks !== undefined;
      for (let turn; (turn = awaitTurn(ledger, first, isEmpty, context)); hasWaited = true) await turn;
      if (hasWaited) access.revalidate();
      isPermitted = !hasWaited || access.grants === grants;
    }
    const [options, admitted] = [writeOptions(target, first, context), admit(target, writes, growth, context)];
    const writing = admitted.length > 0 ? ledger.outbox.submit(admitted, options) : undefined;
    // A write that is refused before this keeps its turn until its stream has noted the refusal.
    context.turn?.end();
    const answers = (writing ? await budgets.withinBudget(writing, budget, 'write') : []).values();
    const retry = (late: readonly Command[]): Promise<Written> =>
      ledger.outbox.submit([commandsWrite(late)], options).then(onlyAnswer);
    return writes.map((one) => {
      const { denial, plan } = one;
      if (denial) return budgets.noteRefusal(budget, denial);
      let answer = one.count === 0 ? undefined : answers.next().value;
      if (answer && plan) answer = mapAnswer(answer, (written) => plan.withLateRetries(one.commands(), written, retry));
      if (answer instanceof Promise)
        answer = budgets.withTimeout(answer, budgets.remainingTimeoutMs(budget), 'write').catch(asError);
      return mapAnswer(answer, (written) => respond(target, one, context, written));
    });
  } finally {
    leave?.(budget.progress?.hasWritten);
  }
}

function commandsOf(writes: Writes): readonly Command[] {
  return writes.length === 1 ? writes[0]!.commands() : writes.flatMap((one) => one.commands());
}

/** Returns enough of what was asked for to name it in the log of slow calls. */
function namedIn(one: CallWrite): readonly Command[] {
  return one.asked?.commands ?? (one.form === 'rows' ? [transferAt(one.bytes(), 0)] : one.commands());
}

/** With several partitions, waits until the node may work on the writes. Rejects with OVERLOADED if that is too late. */
function enterWindow(ledger: Ledger, writes: Writes, context: CallContext): EndWrite | Wait<EndWrite> {
  const [{ deadline, progress, timeline }, { quotaOwner: caller, turn }] = [context.budget, context];
  // A refusal would leave the outcome of a call unknown once it has written something.
  if (!ledger.outbox.window || !deadline || progress?.hasWritten) return undefined;
  const all = commandsOf(writes);
  const room = ledger.outbox.window.enter({ caller, route: ledger.routeOf(all), commands: all.length, deadline, turn });
  if (room instanceof Promise) timeline?.record('order', room);
  return room;
}

/** Checks the rules version, the number of ledgers and the memory. The encoded forms need no new rules. */
export function checkCommands(ledger: Ledger, writes: Writes, budget: budgets.Budget): Wait<Growth> {
  const checkGrowth = (): Wait<Growth> => ledger.checkGrowth(() => commandsOf(writes), budgets.remainingWorkMs(budget));
  if (writes[0]?.form !== 'commands') return checkGrowth();
  const commands = commandsOf(writes);
  ledger.checkLedgerCount(commands);
  return requireRulesOf(ledger, commands, budget)?.then(checkGrowth) ?? checkGrowth();
}

/** Waits until the write may be handed over. Ask again after each wait, because this is the last chance to refuse it. */
function awaitTurn(ledger: Ledger, { produced }: Write, isEmpty: boolean, { budget, turn }: CallContext): Wait {
  const waiting = turn?.wait();
  if (!waiting) {
    if (produced || isEmpty || !budget.deadline) return undefined;
    if (budget.deadline.hasPassed || turn?.isBehindRefusal) throw tooLateError();
    return ledger.outbox.admit(budget.deadline);
  }
  budget.timeline?.record('order', waiting);
  // With one partition, a write must not lose its place because its predecessors wait for room. Each has a time limit.
  const keepsPlace = !produced && ledger.partitionCount === 1;
  if (keepsPlace && !budget.deadline) return waiting;
  const limited = budgets.withTimeout(waiting, budgets.remainingTimeoutMs(budget), 'read');
  return keepsPlace ? limited.catch(() => Promise.reject(tooLateError())) : limited;
}

/** Returns the writes that have something for a log, without the commands for which memory is short. */
function admit({ ledger, defer }: WriteTarget, writes: Writes, growth: Growth, { trace }: CallContext): Writes {
  let end = 0;
  return writes.filter((one) => {
    // The encoded forms have no outcome for a transfer that reaches no log.
    if (!(one instanceof ItemsWrite) && growth) throw memoryFullError(growth.shortage, 'these transfers');
    if (!(one instanceof ItemsWrite)) return true;
    if (growth) one.refuse(growth.byCommand.slice(end, (end += one.count)));
    if (one.count === 0) return false;
    one.destination = ledger.partitionCount === 1 ? 0 : defer && !trace ? ledger.destinationOf(one.list) : undefined;
    return true;
  });
}

function writeOptions({ limits, defer }: WriteTarget, first: CallWrite, context: CallContext): WriteOptions {
  const [{ caller, budget, trace }, { field }] = [context, first];
  return {
    subject: caller.subject,
    timeoutMs: budgets.remainingWorkMs(budget),
    deadline: budget.deadline,
    turn: first.produced ? undefined : context.importTurn,
    trace,
    waits: budget.timeline,
    defer,
    maxBytes: limits?.batchBytes,
    checkSize: limits && field !== undefined ? (bytes) => checkBytes(bytes, limits, field) : undefined,
    // The outcomes of items are read, so `respond` knows whether one of them has had an effect.
    onCommit: () => budgets.noteCommit(budget, !first.items),
  };
}

/** Counts a call, and conceals what its caller may not see. `written` is undefined if nothing has reached a log. */
function respond(target: WriteTarget, one: CallWrite, context: CallContext, written?: Written): Answer<Submitted> {
  const [{ ledger, quota }, { budget }] = [target, context];
  const rows = (written?.outcomes ?? []) as readonly OutcomeRow[];
  if (rows.some(({ result }) => result === ResultCode.OK) && one.items) budgets.noteCommit(budget);
  // Transcoded transfers are decoded only for an outcome that needs explaining or concealing.
  const items = one.items ?? (rows.some(needsCommand) ? one.commands() : undefined);
  const all = one instanceof ItemsWrite ? one.outcomesOf(rows) : rows;
  const outcomes = items ? mergeOutcomes(items, all, one.field!) : rows;
  budget.timeline?.noteOutcomes(all.length > 0 ? all : outcomes.map(infoOf));
  const position = written ? { token: written.token, offset: written.offset } : ledger.position();
  // The items of a plan do not have one record each.
  const submitted = { outcomes, committed: one.plan && written ? { ...written, baseOffset: -1 } : written, position };
  if (!quota) return submitted;
  ledger.writeTimes.add((performance.now() - context.receivedAt) / 1_000);
  const usedIds = written?.rows ? countIdConsumingRows(written.rows) : countIdConsumingRefusals(outcomes);
  quota.charge(context.quotaOwner, usedIds);
  if (written?.rows) {
    const concealing = concealRows(ledger, one.bytes(), written.rows, written.token, context);
    return concealing?.then((visible) => ({ ...submitted, committed: { ...written, rows: visible } })) ?? submitted;
  }
  const concealing = items && concealOutcomes(ledger, items, outcomes, position.token, context);
  const visible = concealing?.then((concealed) => ({ ...submitted, outcomes: concealed })) ?? submitted;
  if (!items?.some(asksForBalances)) return visible;
  return Promise.resolve(visible).then((result) => withReturnedBalances(ledger, items, result, context));
}

const needsCommand = ({ result }: OutcomeRow): boolean => result === ResultCode.CONDITION_FAILED || mayDisclose(result);

/** The target of all transfers of an API, which count against their callers' refusal quota. */
export class TransferWrites implements WriteTarget {
  constructor(
    readonly ledger: Ledger,
    readonly limits: Limits,
    readonly quota: RefusalQuota | undefined,
    readonly defer?: WriteTarget['defer'],
  ) {}

  /** @param field name of the repeated field, for errors that concern the whole batch */
  submit(items: Items, field: string, context: CallContext): Promise<Submitted> {
    return write(this, [new ItemsWrite(items, field, this.limits)], context).then(onlyAnswer);
  }
}

type ItemsCall = Parameters<TransferWrites['submit']>;

/** Like `TransferWrites.submit`, for a batch that has no transfers. */
export async function submitItems(ledger: Ledger, limits: Limits, ...call: ItemsCall): Promise<Submitted> {
  return new TransferWrites(ledger, limits, undefined).submit(...call);
}

/** The position of a producer's record. `replayed` says that it was in the log before this call. */
export interface AppendedRecord {
  readonly offset: number;
  readonly replayed: boolean;
}

/**
 * Appends records atomically, in order and contiguously. Duplicates keep their original offsets. If only some are
 * duplicates, the records are appended one at a time, and a refusal leaves the earlier ones in the log.
 */
export async function appendRecords(
  target: WriteTarget,
  to: Pick<StreamPartition, 'group' | 'port'>,
  records: readonly ProducedRecord[],
  call: CallContext,
): Promise<readonly AppendedRecord[]> {
  const budget = budgets.withDeadline(call.budget, target.ledger.time);
  const context = budget === call.budget ? call : { ...call, budget };
  // A record that is refused as a duplicate or as out of sequence fails its whole chunk, so it shares none.
  const mayBeRefused = records.some(({ producer, idempotencyKey }) => producer !== undefined || idempotencyKey !== '');
  const produced: Write = {
    form: records.some(hasKeyOrProducer) ? 'keyed values' : 'values',
    count: records.length,
    destination: mayBeRefused ? undefined : `group ${to.group}`,
    produced: { port: to.port, records },
    bytes: () => NO_KEY,
    commands: () => [],
  };
  const [answer] = (await write(target, [produced], context)) as [Submitted | Error];
  if (!(answer instanceof Error)) {
    const { baseOffset, replay } = answer.committed!;
    if (replay) await requireSameRecords(to.port, encodeProducedChunk(records), replay, budget.deadline);
    return records.map((_, i) => ({ offset: baseOffset + i, replayed: replay !== undefined }));
  }
  const reason = answer instanceof NodeError ? answer.reason : undefined;
  // This gets the same status as the error for a reused transfer id.
  if (reason === 'IDEMPOTENCY_KEY_REUSED') throw new ApiError(reason, answer.message);
  if (reason !== 'PARTLY_REPEATED' || records.length === 1) throw answer;
  const appended: AppendedRecord[] = [];
  for (const record of records) appended.push(...(await appendRecords(target, to, [record], context)));
  return appended;
}
