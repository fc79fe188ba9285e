/**
 * Writes to a ledger with several partitions. A request is refused, or is committed by its partition, or else goes to the
 * coordinator. docs/internals/cross-partition.md describes the protocols.
 */
import { isOverloaded, NodeError } from '../errors/node-error';
import { settleWrites } from '../errors/settle-writes';
import { encodeCommands } from '../ledger/codecs/command-codec';
import { PACKED_ROW_BYTES } from '../ledger/codecs/packed-rows';
import { type Command } from '../ledger/commands/commands';
import { accessOf } from '../ledger/commands/definitions';
import { homeOfId } from '../ledger/commands/id-placement';
import { ResultCode } from '../ledger/commands/result-codes';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES, type OutcomeRow } from '../ledger/records/outcome-row';
import { encodeRows } from '../log/chunk';
import { type Answer } from '../platform/answer';
import { asError } from '../platform/error-text';
import { answerAfter, decodeAnswer, verdictAfter } from './coordinator/answers';
import { type DirectPart, DirectRoutes, newDirectPart } from './direct-routes';
import { globalOutcomeOfLocalTransfer, outcomesOfDirectPart } from './global-outcomes';
import { type WantedId } from './id-claims';
import { type Destination, type Outcome, type Write, type WriteOptions, type Written } from './ledger';
import { isCopiedToPartitions, ledgerNamedBy } from './ledger-setup';
import { adoptStoredIds, answerFromStoredRows, reopenWithStoredIds } from './legacy/older-requests';
import * as packed from './packed-rows';
import * as routed from './routed-writer';
import { isUnfinished, mayHaveOtherIds, outcomesOf, RoutedWriter, WriteRequest } from './routed-writer';
import { type DirectRequest, directRequests, isUsedElsewhere, refusalsOfRequest } from './routing';

type RowsPart = packed.RowsPart;
type Requests = readonly WriteRequest[];

/** Rows and transfers stay encoded unless one of them needs a claim or the coordinator. */
export async function routeAlone(write: Write, writer: RoutedWriter): Promise<Written> {
  if (write.form === 'rows') return { rows: await writePackedRows(write.bytes(), writer), ...writer.resultsOf([]) };
  const isPlain = (one: Command): boolean => one.kind === 'transfer' && one.id.kind === 'uuid' && !one.group;
  const mayBeDirect = write.form === 'records' || write.commands().every(isPlain);
  let outcomes = mayBeDirect ? await writeEncoded(write, writer) : undefined;
  if (outcomes?.some(isUnfinished) && writer.hasTime) {
    const requests = WriteRequest.allOf(write.commands(), outcomes);
    await coordinate(requests, writer);
    outcomes = outcomesOf(requests);
  }
  const written = outcomes ? writer.resultsOf(outcomes) : await writeCommands(write.commands(), false, writer);
  return write.form === 'records' ? { ...written, outcomes: written.outcomes.map(packed.asRow) } : written;
}

/**
 * Writes sends or transactions with the same destination as one chunk, for their partition or for the coordinator. One that
 * needs further steps goes on alone, so that it does not delay the others.
 * @param callers the options of each write
 */
export async function routeTogether(
  writes: readonly Write[],
  callers: readonly WriteOptions[],
  to: Destination,
  routing: routed.Routing,
): Promise<Answer<Written>[]> {
  const onCommit = (): void => callers.forEach((caller) => caller.onCommit?.());
  const writer = new RoutedWriter(routing, { ...callers[0]!, onCommit });
  const optionsOf = (call: number): WriteOptions => ({ ...callers[call]!, deadline: writer.deadline });
  const requests = writes.map((write) => new WriteRequest(0, write.commands()));
  const alone = (call: number, isPostponed: boolean): Answer<Written> =>
    writeCommands(requests[call]!.given, isPostponed, new RoutedWriter(routing, optionsOf(call))).catch(asError);
  await writer.prepare();
  await adoptStoredIds(requests, writer);
  if (requests.some(({ commands, given }) => commands !== given)) return requests.map((_, call) => alone(call, false));
  const [bodies, count] = [writes.map((write) => write.bytes()), writes.reduce((sum, write) => sum + write.count, 0)];
  const chunk = writer.toChunk(bodies, count);
  if (typeof to === 'string') {
    storeAnswers(requests, await writer.coordinate(chunk, count), writer);
    const shared = writer.resultsOf([]);
    return requests.map((request, call) => {
      const { outcomes } = request;
      const offset = outcomes.reduce((last, one) => ('result' in one && one.offset >= 0 ? one.offset : last), -1);
      if (!outcomes.some((outcome) => isUnfinished(outcome) || mayHaveOtherIds(outcome))) {
        routing.pathCounts.coordinated++;
        return { ...shared, outcomes, offset };
      }
      const own = writer.fork(optionsOf(call));
      own.noteOffset(0, offset);
      const finishing = coordinate([request], own).then(() => resultsAfterRetries([request], own));
      return finishing.catch(asError);
    });
  }
  const copying = writer.provideLedgers(to, new Set(requests.flatMap(({ given }) => given.map(ledgerNamedBy))));
  if (copying) await copying;
  const { baseOffset, time } = await writer.commit(to, chunk, count, (rows) => {
    let row = 0;
    const next = (): OutcomeRow => globalOutcomeOfLocalTransfer(to, decodeOutcomeRow(rows, row++ * OUTCOME_ROW_BYTES));
    for (const [call, request] of requests.entries()) {
      const outcomes = (request.outcomes = request.given.map(next));
      // A call whose records were all postponed has done nothing yet.
      if (outcomes.some(({ result }) => result !== ResultCode.PARTITION_UNAVAILABLE)) callers[call]!.onCommit?.();
    }
  });
  const { token } = writer.resultsOf([]);
  let end = baseOffset;
  return requests.map(({ outcomes }, call) => {
    end += outcomes.length;
    const isPostponed = outcomes.some(isUnfinished);
    if (isPostponed || outcomes.some(mayHaveOtherIds)) return alone(call, isPostponed);
    routing.pathCounts.local++;
    return { outcomes, token, offset: end - 1, baseOffset: end - outcomes.length, time };
  });
}

async function writeCommands(commands: routed.Commands, isPostponed: boolean, writer: RoutedWriter): Promise<Written> {
  const requests = WriteRequest.allOf(commands);
  if (commands.some(({ kind }) => kind === 'close_period')) await writer.partitions.catchUp(writer.remainingMs());
  await decide(requests, isPostponed, writer);
  if (commands.some(({ kind }) => kind === 'update_account')) writer.partitions.recentAccounts.clear();
  if (commands.some(({ kind }) => isCopiedToPartitions(kind))) await writer.copyLedgers();
  return resultsAfterRetries(requests, writer);
}

/** Repeats the refused requests whose first attempt is stored with other ids, and resolves to the results of all. */
async function resultsAfterRetries(requests: Requests, writer: RoutedWriter): Promise<Written> {
  const results = writer.resultsOf(outcomesOf(requests));
  if (!results.outcomes.some(mayHaveOtherIds)) return results;
  const retries = await reopenWithStoredIds(requests, writer);
  if (retries.length > 0) await decide(retries, false, writer);
  return { ...results, outcomes: outcomesOf(requests), token: writer.resultsOf([]).token };
}

/**
 * Gives each request its outcomes: by a refusal, by its partition, or else by the coordinator.
 * @param isPostponed whether a partition has already postponed these requests
 */
async function decide(requests: Requests, isPostponed: boolean, writer: RoutedWriter): Promise<void> {
  await writer.prepare(requests.some(({ commands }) => commands.some((command) => 'id' in command)));
  await adoptStoredIds(requests, writer);
  for (const request of requests) {
    // The placement of accounts is unknown until the first ledger exists.
    if (request.commands[0]?.kind === 'create_ledger') continue;
    request.outcomes = refusalsOfRequest(request, writer.partitions.combinedReader.placement) ?? request.outcomes;
  }
  if (!isPostponed) await writeDirectly(routed.unfinishedOf(requests), writer);
  await coordinate(requests, writer);
}

/** Routes the requests, claims their ids, and commits those that have a direct route. The others stay unfinished. */
async function writeDirectly(requests: Requests, writer: RoutedWriter): Promise<void> {
  const { partitions, pathCounts } = writer.routing;
  const route = (denied?: ReadonlySet<WriteRequest>): Promise<DirectRequest[]> =>
    partitions.lookUp(writer.remainingMs(), () => directRequests(requests, partitions, denied));
  let direct = await route();
  if (direct.length === 0) return;
  // A call that is too large must be refused before any part of it is written.
  if (direct.length < requests.length) writer.encode(requests.flatMap(({ commands }) => commands));
  const denials = await writer.timed('claim_ids', writer.claim(direct.flatMap(({ ids }) => ids)));
  if (denials.size > 0) {
    const granted = direct.filter(({ ids }) => !ids.some((id) => denials.has(id)));
    const byRequest = new Map(granted.map((one) => [one.request, one]));
    const stillDirect = await route(new Set(requests.filter((request) => !byRequest.has(request))));
    direct = stillDirect.flatMap(({ request }) => byRequest.get(request) ?? []);
  }
  const rows = await commitParts(partsOf(direct), writer);
  const isAtHome = ({ id, partition }: WantedId): boolean =>
    homeOfId(id, partitions.combinedReader.placement) === partition;
  for (const { request, ids, records } of direct) {
    const { first, outcomes } = request;
    request.outcomes = outcomes.map((earlier, i) => routed.outcomeAfterRetry(rows[first + i]!, earlier));
    if (isUnfinished(request.outcomes[0] as Outcome)) continue;
    if (records[0]?.kind === 'start_crossing') pathCounts.plain++;
    else pathCounts[ids.every(isAtHome) ? 'local' : 'claimed']++;
  }
}

/**
 * Commits transfers without decoding them. Resolves to their outcomes, of which some may be unfinished. Unless all of
 * them have direct routes and need no claims, it writes nothing and resolves to undefined.
 */
async function writeEncoded(write: Write, writer: RoutedWriter): Promise<readonly Outcome[] | undefined> {
  const { partitions, pathCounts } = writer.routing;
  await writer.prepare();
  const routes = DirectRoutes.of(write.bytes(), partitions.combinedReader.placement);
  if (!routes || (!partitions.hasOnlyClaimedIds && (await unusedElsewhere(routes.ids(), writer)).length < write.count))
    return undefined;
  const rows = await commitParts(routes.parts, writer);
  const outcomes = rows.map((row) => routed.outcomeAfterRetry(row, routed.NOT_WRITTEN_OUTCOME));
  const isDecided = (callIndex: number): boolean => !isUnfinished(outcomes[callIndex] as Outcome);
  for (const { callIndexes, crossTransfers } of routes.parts) {
    const threeStepCount = crossTransfers.filter(({ index }) => isDecided(callIndexes[index] as number)).length;
    pathCounts.plain += threeStepCount;
    pathCounts.local += callIndexes.filter(isDecided).length - threeStepCount;
  }
  return outcomes;
}

/** Leaves out the ids that another partition has used without a claim. */
async function unusedElsewhere(ids: readonly WantedId[], writer: RoutedWriter): Promise<readonly WantedId[]> {
  const { partitions } = writer;
  if (partitions.hasOnlyClaimedIds) return ids;
  return partitions.lookUp(writer.remainingMs(), () => ids.filter((wanted) => !isUsedElsewhere(partitions, wanted)));
}

/** Commits the parts concurrently. In the result, each outcome has the index that its command has in the call. */
async function commitParts(parts: readonly DirectPart[], writer: RoutedWriter): Promise<readonly OutcomeRow[]> {
  const [{ partitions }, reader] = [writer, writer.partitions.combinedReader];
  const chunks = parts.map((part) => writer.toChunk([part.records.finish()], part.callIndexes.length));
  const outcomes = new Array<OutcomeRow>(Math.max(0, ...parts.map(({ callIndexes }) => (callIndexes.at(-1) ?? 0) + 1)));
  const commit = async (part: DirectPart, i: number): Promise<void> => {
    const { partition, callIndexes, crossTransfers } = part;
    const copying = writer.provideLedgers(partition, part.ledgers);
    if (copying) await copying;
    const committed = await writer.commit(partition, chunks[i] as Buffer, callIndexes.length);
    const decode = (): readonly OutcomeRow[] => outcomesOfDirectPart(part, committed.outcomes, reader);
    let rows = await partitions.lookUp(writer.remainingMs(), decode);
    // This node may not know a new payee yet.
    if (crossTransfers.some(({ index }) => rows[index]?.result === ResultCode.OK && rows[index].creditHandle === 0)) {
      await partitions.reach(writer.positions, writer.remainingMs());
      rows = await partitions.lookUp(writer.remainingMs(), decode);
    }
    rows.forEach((row, at) => (outcomes[callIndexes[at]!] = row));
    // The retry of a successful cross-partition transfer is left to the coordinator. The payer's partition knows neither
    // whether a round has reached the payee yet, nor the payee's log position, which the consistency token needs.
    for (const { index } of crossTransfers) {
      const row = rows[index]!;
      if (row.replayed && row.result === ResultCode.OK)
        outcomes[callIndexes[index]!] = { ...row, result: ResultCode.TRANSFER_UNDER_WAY, amount: 0n, amountMoved: 0n };
    }
    writer.noteOffset(callIndexes.at(-1) ?? -1, committed.baseOffset + rows.length - 1);
  };
  await settleWrites(parts.map(commit));
  return outcomes;
}

function partsOf(requests: readonly DirectRequest[]): DirectPart[] {
  const parts = new Map<number, DirectPart>();
  for (const { partition, request, records } of requests) {
    const part = parts.get(partition) ?? newDirectPart(partition);
    parts.set(partition, part);
    if (records[0]?.kind === 'start_crossing')
      part.crossTransfers.push({ index: part.callIndexes.length, ...records[0].transfer });
    part.records.raw(encodeCommands(records));
    for (const command of request.commands) part.ledgers.add(ledgerNamedBy(command));
    records.forEach((_, i) => part.callIndexes.push(request.first + i));
  }
  return [...parts.values()];
}

/**
 * Writes packed rows to several partitions, and resolves to their outcome rows. Rows whose accounts and id all belong
 * to one partition stay packed, and the other rows are converted to commands. So is a row that shares an account with an
 * earlier converted one, which it would otherwise overtake.
 */
async function writePackedRows(rows: Buffer, writer: RoutedWriter): Promise<Buffer> {
  await writer.prepare();
  const count = rows.length / PACKED_ROW_BYTES;
  const outcomes = Buffer.alloc(count * OUTCOME_ROW_BYTES);
  const unpack = async (rowIndexes: readonly number[], isPostponed: boolean): Promise<void> => {
    if (rowIndexes.length === 0) return;
    const requests = WriteRequest.allOf(rowIndexes.map((rowIndex) => packed.transferAt(rows, rowIndex)));
    await decide(requests, isPostponed, writer);
    const written = outcomesOf(requests);
    rowIndexes.forEach((rowIndex, i) => packed.writeOutcome(outcomes, rowIndex, written[i] as Outcome));
  };
  const { localRows, crossPartitionRows } = packed.splitRows(rows, writer.partitions.count);
  const all = crossPartitionRows.length === 0 ? [] : new Array<undefined>(count).keys();
  const later = packed.withFollowers(rows, all, new Set(crossPartitionRows));
  const kept = later.size === 0 ? localRows : localRows.map((own) => own.filter((rowIndex) => !later.has(rowIndex)));
  const writes = kept.map((rowIndexes, partition) => writeLocalRows(rows, { partition, rowIndexes }, outcomes, writer));
  if (later.size === 0 || !packed.shareAccount(rows, [...later], kept.flat())) {
    await settleWrites([...writes.map(async (left) => unpack(await left, true)), unpack([...later], false)]);
    return outcomes;
  }
  await settleWrites(writes);
  const left = [...later, ...(await Promise.all(writes)).flat()].sort((a, b) => a - b);
  if (writer.hasTime) await unpack(left, false);
  else for (const rowIndex of left) packed.writeOutcome(outcomes, rowIndex, routed.NOT_WRITTEN_OUTCOME);
  return outcomes;
}

/** Commits rows of one partition as they are, and fills in their outcomes. Resolves to the rows that are left undecided. */
async function writeLocalRows(rows: Buffer, part: RowsPart, outcomes: Buffer, writer: RoutedWriter): Promise<number[]> {
  const { partitions, pathCounts } = writer.routing;
  const [{ partition }, { hasOnlyClaimedIds }] = [part, partitions];
  const isAtHome = (rowIndex: number): boolean => packed.homeOfRow(rows, rowIndex, partitions.count) === partition;
  // An id that is at home needs no claim, and an object for each such row would cost more than applying the row.
  const checkedRows = part.rowIndexes.filter((rowIndex) => !hasOnlyClaimedIds || !isAtHome(rowIndex));
  const ids = checkedRows.map((row): WantedId => ({ id: packed.rowId(rows, row), isTransaction: false, partition }));
  const freeIds = new Set(await unusedElsewhere(ids, writer));
  for (const denied of await writer.claim([...freeIds])) freeIds.delete(denied);
  const deniedRows = new Set(checkedRows.filter((_, i) => !freeIds.has(ids[i] as WantedId)));
  const heldBack = deniedRows.size === 0 ? deniedRows : packed.withFollowers(rows, part.rowIndexes, deniedRows);
  const rowIndexes = part.rowIndexes.filter((rowIndex) => !heldBack.has(rowIndex));
  if (rowIndexes.length > 0) {
    const chunk = encodeRows(packed.copyRowsForPartition(rows, rowIndexes, partition));
    const committed = await writer.commit(partition, chunk, rowIndexes.length);
    packed.placeOutcomes({ partition, rowIndexes }, committed.outcomes, outcomes);
  }
  const left: number[] = [];
  for (const rowIndex of part.rowIndexes) {
    if (heldBack.has(rowIndex) || routed.mustRepeat(outcomes[rowIndex * OUTCOME_ROW_BYTES])) left.push(rowIndex);
    else if (isAtHome(rowIndex)) pathCounts.local++;
    else pathCounts.claimed++;
  }
  return left;
}

/** Sends the requests without a final outcome, until they have one or the deadline has passed. */
async function coordinate(requests: Requests, writer: RoutedWriter): Promise<void> {
  const backoff = routed.retryBackoff();
  let pending = routed.unfinishedOf(requests);
  writer.routing.pathCounts.coordinated += pending.length;
  while (pending.length > 0 && writer.hasTime) {
    await writer.prepare();
    const commands = pending.flatMap((request) => request.commands);
    const answers = await writer.coordinate(writer.encode(commands), commands.length).catch((error: unknown) => {
      // The refusal would make the whole call unknown. The outcomes so far say exactly what is done and what is not.
      if (!isOverloaded(error) || !writer.hasWritten) throw error;
    });
    const oldRetries = answers ? storeAnswers(pending, answers, writer) : [];
    if (oldRetries.length > 0) await answerFromStoredRows(oldRetries, writer);
    pending = routed.unfinishedOf(pending);
    if (pending.length > 0 && !(await writer.pauseBetweenRounds(backoff.next()))) break;
  }
}

/** Returns the requests that have met a transaction of rules version 3 or 4. */
function storeAnswers(requests: Requests, rows: Buffer, writer: RoutedWriter): WriteRequest[] {
  let next = 0;
  return requests.filter((request) => {
    const { first, commands } = request;
    const answers = commands.map(() => decodeAnswer(rows, next++));
    request.outcomes = request.outcomes.map((earlier, i) => {
      const answer = answers[i];
      if (answer === undefined || !('result' in answer)) return verdictAfter(earlier, answer);
      // Without an id of its own, a repeated command could undo a later change.
      if (answer.result === ResultCode.TRANSFER_UNDER_WAY && accessOf(commands.slice(0, 1)).ids.length === 0) {
        const message = 'The change may have been made, but a partition did not confirm it. Repeat the call.';
        throw new NodeError('OUTCOME_UNKNOWN', message, { retryAfterMs: 200 });
      }
      if (answer.offset >= 0) writer.noteOffset(first + i, answer.offset);
      return answerAfter(earlier, answer);
    });
    return answers[0] === undefined;
  });
}
