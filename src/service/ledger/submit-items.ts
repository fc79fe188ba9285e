/** Submits the valid items of a batch as one chunk and returns a result for every item. */
import { encodeValues, RecordType } from '../../log/chunk';
import { type Command, encodeCommand } from '../../ledger/commands/command-codec';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES, type OutcomeRow } from '../../ledger/commands/outcome-row';
import { type CallContext } from '../call-context';
import { type Budget, withTimeout } from '../deadline';
import { errorForResult, invalid } from '../errors';
import { ItemError } from './item-error';
import { type Limits } from '../../group/limits';
import { type Committed, type LedgerPartitions, type NodePort } from '../../group/node-port';
import { authorizeWrites, type LedgerState, type Writes } from '../../security/permissions/write-authorization';

/** The position of a write in the log, which a later read can wait for. */
export interface WritePosition {
  readonly token: string;
  /** Offset of the last record; -1 if the log has no records. */
  readonly offset: number;
}

export interface SubmittedItems {
  /** One outcome per item, in the same order. */
  readonly outcomes: readonly (OutcomeRow | ItemError)[];
  /** Undefined if every item failed validation, so that nothing reached the log. */
  readonly committed: Pick<Committed, 'baseOffset' | 'time'> | undefined;
  readonly position: WritePosition;
}

/** @param field name of the repeated field, for errors that concern the whole batch */
export async function submitItems(
  port: NodePort,
  limits: Limits,
  items: readonly (Command | ItemError)[],
  field: string,
  context: CallContext,
): Promise<SubmittedItems> {
  checkCount(items.length, limits, field);
  const writes = writesIn(items);
  const confirming = writes.commands.length > 0 ? context.access.confirm(context.budget.workMs) : undefined;
  if (confirming) await confirming;
  const commands = await authorizeWrites(context.access, writes, knownState(port, context.budget));
  const records = commands.map(encodeCommand);
  if (records.length === 0) {
    return { outcomes: items as readonly ItemError[], committed: undefined, position: port.position() };
  }
  const chunk = encodeValues(RecordType.Ledger, records);
  checkBytes(chunk.length, limits, field);
  if (port.partitions) return submitToPartitions(port.partitions, items, commands, field, context);
  const committed = await submitChunk(port, chunk, records.length, context);
  let row = 0;
  const outcomes = items.map((item) =>
    item instanceof ItemError ? item : decodeOutcomeRow(committed.outcomes, OUTCOME_ROW_BYTES * row++),
  );
  return { outcomes, committed, position: positionOf(port, committed, records.length) };
}

async function submitToPartitions(
  partitions: LedgerPartitions,
  items: readonly (Command | ItemError)[],
  commands: readonly Command[],
  field: string,
  { caller, budget, trace }: CallContext,
): Promise<SubmittedItems> {
  const submitted = partitions.submit(commands, caller.subject, budget.workMs, trace);
  const {
    outcomes: answers,
    token,
    offset,
    baseOffset,
    time,
  } = await withTimeout(submitted, budget.timeoutMs, 'write');
  let next = 0;
  const outcomes = items.map((item) => {
    if (item instanceof ItemError) return item;
    const answer = answers[next++];
    if (answer === undefined) throw new Error(`The node answered ${answers.length} of ${commands.length} commands.`);
    return 'result' in answer ? answer : new ItemError(answer, field);
  });
  return { outcomes, committed: { baseOffset, time }, position: { token, offset } };
}

/** Rejects with the error of an invalid item, or with PERMISSION_DENIED if that error would reveal a foreign account. */
export async function refuseItem(
  port: NodePort,
  invalidItem: ItemError,
  { access, budget }: CallContext,
): Promise<never> {
  await authorizeWrites(access, writesIn([invalidItem]), knownState(port, budget));
  throw errorForResult(invalidItem.info, invalidItem.field);
}

/** Returns the writes and account lookups that must be authorized for these items. */
export function writesIn(items: readonly (Command | ItemError)[]): Writes {
  const commands = items.filter((item): item is Command => !(item instanceof ItemError));
  const isAllValid = commands.length === items.length;
  const lookedUp = isAllValid ? [] : items.flatMap((item) => (item instanceof ItemError ? item.lookedUp : []));
  return { commands, lookedUp };
}

/** Returns the state in which authorization looks up the accounts of a write. */
export function knownState(port: NodePort, { workMs, timeoutMs }: Budget): LedgerState {
  return {
    reader: port.ledger,
    catchUp: () => withTimeout(port.barrier({ level: 'LINEARIZABLE' }, workMs), timeoutMs, 'read'),
  };
}

/** Commits one chunk of ledger records and checks that each has an outcome. */
export async function submitChunk(
  port: NodePort,
  chunk: Buffer,
  count: number,
  { caller, budget, trace }: CallContext,
): Promise<Committed> {
  const request = { type: 1, kind: 'records', chunk, count, subject: caller.subject } as const;
  const submitted = port.submit(trace ? { ...request, trace } : request, budget.workMs);
  const committed = await withTimeout(submitted, budget.timeoutMs, 'write');
  if (committed.outcomes.length !== count * OUTCOME_ROW_BYTES) {
    throw new Error(`The node answered ${committed.outcomes.length} bytes of outcomes for ${count} records.`);
  }
  return committed;
}

export function positionOf(port: NodePort, committed: Committed, count: number): WritePosition {
  return { token: port.tokenFor(committed.index), offset: committed.baseOffset + count - 1 };
}

export function checkCount(count: number, limits: Limits, field: string): void {
  if (count === 0) throw invalid(field, 'BATCH_EMPTY', 'A batch must have at least one item.');
  if (count > limits.batchItems) {
    const message = `The batch has ${count} items; at most ${limits.batchItems} are allowed.`;
    throw invalid(field, 'BATCH_TOO_LARGE', message);
  }
}

export function checkBytes(bytes: number, limits: Limits, field: string): void {
  // A chunk with a single record of maximum size is larger than the record by its framing.
  if (bytes > limits.batchBytes + 64) {
    const message = `The batch takes ${bytes} bytes in the log; at most ${limits.batchBytes} are allowed. Send it in parts.`;
    throw invalid(field, 'BATCH_TOO_LARGE', message);
  }
}
