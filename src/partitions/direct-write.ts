/** Commits the requests that need no coordinator: local ones, and the starts of three-step transfers. */
import { settleWrites } from '../errors/settle-writes';
import { encodeCommands } from '../ledger/codecs/command-codec';
import { WireWriter } from '../ledger/codecs/wire';
import { homeOfId } from '../ledger/commands/id-placement';
import { ResultCode } from '../ledger/commands/result-codes';
import { type OutcomeRow } from '../ledger/records/outcome-row';
import { type DirectPart, DirectRoutes } from './direct-routes';
import { outcomesOfDirectPart } from './global-outcomes';
import { type WantedId } from './id-claims';
import { type Outcome } from './ledger';
import { ledgerNamedBy } from './ledger-setup';
import { type RoutedWriter } from './routed-writer';
import { type DirectRequest, directRequests, isUsedElsewhere } from './routing';
import { NOT_WRITTEN_OUTCOME, type WriteRequest, isUnfinished, outcomeAfterRetry } from './write-request';

/** Routes the requests, claims their ids, and commits those that have a direct route. The others stay unfinished. */
export async function writeDirectly(requests: readonly WriteRequest[], writer: RoutedWriter): Promise<void> {
  const { partitions, pathCounts } = writer.routing;
  const route = (denied?: ReadonlySet<WriteRequest>): Promise<DirectRequest[]> =>
    partitions.lookUp(writer.remainingMs(), () => directRequests(requests, partitions, denied));
  let direct = await route();
  if (direct.length === 0) return;
  // A call that is too large must be refused before any part of it is written.
  if (direct.length < requests.length) writer.encode(requests.flatMap(({ commands }) => commands));
  const denials = await writer.timed('claim_ids', writer.claim(direct.flatMap(({ ids }) => ids)));
  if (denials.size > 0) {
    const granted = new Map(
      direct.filter(({ ids }) => !ids.some((id) => denials.has(id))).map((one) => [one.request, one]),
    );
    const stillDirect = await route(new Set(requests.filter((request) => !granted.has(request))));
    direct = stillDirect.flatMap(({ request }) => granted.get(request) ?? []);
  }
  const rows = await commitParts(partsOf(direct), writer);
  const isAtHome = ({ id, partition }: WantedId): boolean =>
    homeOfId(id, partitions.combinedReader.placement) === partition;
  for (const { request, ids, records } of direct) {
    request.outcomes = request.outcomes.map((earlier, i) =>
      outcomeAfterRetry(rows[request.first + i] as OutcomeRow, earlier),
    );
    if (isUnfinished(request.outcomes[0] as Outcome)) continue;
    if (records[0]?.kind === 'start_crossing') pathCounts.plain++;
    else pathCounts[ids.every(isAtHome) ? 'local' : 'claimed']++;
  }
}

/**
 * Commits transfers without decoding them. Resolves to their outcomes, of which some may be unfinished. Unless all of
 * them have direct routes and need no claims, it writes nothing and resolves to undefined.
 */
export async function writeEncoded(
  records: Buffer,
  count: number,
  writer: RoutedWriter,
): Promise<readonly Outcome[] | undefined> {
  const { partitions, pathCounts } = writer.routing;
  await writer.prepare();
  const routes = DirectRoutes.of(records, partitions.combinedReader.placement);
  if (!routes || (!partitions.hasOnlyClaimedIds && (await unusedElsewhere(routes.ids(), writer)).length < count))
    return undefined;
  const outcomes = (await commitParts(routes.parts, writer)).map((row) => outcomeAfterRetry(row, NOT_WRITTEN_OUTCOME));
  const isDecided = (callIndex: number): boolean => !isUnfinished(outcomes[callIndex] as Outcome);
  for (const { callIndexes, crossTransfers } of routes.parts) {
    const threeStepCount = crossTransfers.filter(({ index }) => isDecided(callIndexes[index] as number)).length;
    pathCounts.plain += threeStepCount;
    pathCounts.local += callIndexes.filter(isDecided).length - threeStepCount;
  }
  return outcomes;
}

/** Leaves out the ids that another partition has used without a claim. */
export async function unusedElsewhere(ids: readonly WantedId[], writer: RoutedWriter): Promise<readonly WantedId[]> {
  const { partitions } = writer;
  if (partitions.hasOnlyClaimedIds) return ids;
  return partitions.lookUp(writer.remainingMs(), () => ids.filter((wanted) => !isUsedElsewhere(partitions, wanted)));
}

/** Commits the parts concurrently. In the result, each outcome has the index that its command has in the call. */
async function commitParts(parts: readonly DirectPart[], writer: RoutedWriter): Promise<readonly OutcomeRow[]> {
  const { partitions } = writer;
  const chunks = parts.map((part) => writer.toChunk([part.records.finish()], part.callIndexes.length));
  const outcomes = new Array<OutcomeRow>(Math.max(0, ...parts.map(({ callIndexes }) => (callIndexes.at(-1) ?? 0) + 1)));
  const commit = async (part: DirectPart, i: number): Promise<void> => {
    const { partition, callIndexes, crossTransfers } = part;
    const copying = writer.provideLedgers(partition, part.ledgers);
    if (copying) await copying;
    const committed = await writer.commit(partition, chunks[i] as Buffer, callIndexes.length);
    const read = (): Promise<readonly OutcomeRow[]> =>
      partitions.lookUp(writer.remainingMs(), () =>
        outcomesOfDirectPart(part, committed.outcomes, partitions.combinedReader),
      );
    let rows = await read();
    // This node may not know a new payee yet.
    if (crossTransfers.some(({ index }) => rows[index]?.result === ResultCode.OK && rows[index].creditHandle === 0)) {
      await partitions.reach(writer.positions, writer.remainingMs());
      rows = await read();
    }
    withRetriesUnconfirmed(part, rows).forEach((row, at) => (outcomes[callIndexes[at] as number] = row));
    writer.noteOffset(callIndexes.at(-1) ?? -1, committed.baseOffset + rows.length - 1);
  };
  await settleWrites(parts.map(commit));
  return outcomes;
}

/**
 * Leaves the retries of successful cross-partition transfers to the coordinator. The payer's partition knows neither
 * whether a round has reached the payee yet, nor the payee's log position, which the consistency token needs.
 */
function withRetriesUnconfirmed({ crossTransfers }: DirectPart, rows: readonly OutcomeRow[]): readonly OutcomeRow[] {
  const result = [...rows];
  for (const { index } of crossTransfers) {
    const row = rows[index] as OutcomeRow;
    if (row.replayed && row.result === ResultCode.OK)
      result[index] = { ...row, result: ResultCode.TRANSFER_UNDER_WAY, amount: 0n, amountMoved: 0n };
  }
  return result;
}

function partsOf(requests: readonly DirectRequest[]): DirectPart[] {
  const parts = new Map<number, DirectPart>();
  for (const { partition, request, records } of requests) {
    const part: DirectPart = parts.get(partition) ?? {
      partition,
      callIndexes: [],
      records: new WireWriter(),
      crossTransfers: [],
      ledgers: new Set(),
    };
    parts.set(partition, part);
    if (records[0]?.kind === 'start_crossing')
      part.crossTransfers.push({ index: part.callIndexes.length, ...records[0].transfer });
    part.records.raw(encodeCommands(records));
    for (const command of request.commands) part.ledgers.add(ledgerNamedBy(command));
    records.forEach((_, i) => part.callIndexes.push(request.first + i));
  }
  return [...parts.values()];
}
