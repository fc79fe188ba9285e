/** The framing of the two streams that carry only writes, and answer them in order. */
import { type ServerDuplexStream, type ServiceDefinition } from '@grpc/grpc-js';
import { NodeError } from '../../errors/node-error';
import * as packed from '../../ledger/codecs/packed-rows';
import { TransferFlag } from '../../ledger/codecs/transfer-fields';
import { wordsOf } from '../../ledger/codecs/words';
import { FRESH_OK_WORD, OUTCOME_ROW_BYTES, OUTCOME_ROW_WORDS, OutcomeFlag } from '../../ledger/records/outcome-row';
import { type ProducedRecord } from '../../log/produced-record';
import { onlyAnswer } from '../../platform/answer';
import { asError } from '../../platform/error-text';
import { type SubmitBatchRequest, type SubmitBatchResponseOut } from '../../proto/generated/ledger-v1';
import { type ProduceRequest, type ProduceResponseOut } from '../../proto/generated/log-v1';
import { clientDefinition } from '../../proto/load';
import { type OversizedRequest } from '../../proto/oversized';
import { streamObject } from '../../security/permissions/objects';
import { type CallContext } from '../../service/call-context';
import { failureOfCall } from '../../service/call-failure';
import { remainingWorkMs, withoutDeadline } from '../../service/deadline';
import * as encode from '../../service/encode';
import { ApiError, errorForResult, invalid, refusalInfo } from '../../service/errors';
import { TranscodedTransfers, TransferTranscoder } from '../../service/ledger/transcoded-transfers';
import { transferBatch } from '../../service/ledger/transfer-batch';
import { type RecordDestination, type StreamPartition } from '../../service/streams/partitions';
import { type AppendedRecord, appendRecords, write } from '../../service/write';
import { DuplexSession } from './calls/duplex-session';
import { undecodedRequestError } from './calls/undecoded-request';
import { type GrpcApi } from './grpc-api';
import { transferResult } from './ledger-codec';
import { ledgerLanes } from './list-handlers';
import { destinationOf, hasNoDeduplication, OWN_KEY_ADVICE, producedRecord, produceResponse } from './record-codec';

type Response = SubmitBatchResponseOut;
type Request = SubmitBatchRequest | TranscodedTransfers;

const UNKNOWN_OUTCOME = { code: 'UNAVAILABLE', reason: 'OUTCOME_UNKNOWN' } as const;
const decodeBatch = clientDefinition('ledger.v1.Ledger').SubmitBatches.requestDeserialize;

/** Returns a copy of the ledger's service definition, which transcodes a batch that has only plain transfers. */
export function withTranscodedBatches(definition: ServiceDefinition): ServiceDefinition {
  const { SubmitBatches } = definition;
  if (!SubmitBatches) throw new Error('The .proto files define no SubmitBatches.');
  const reader = new TransferTranscoder({ transfers: 3, sequence: 1 });
  const requestDeserialize = (bytes: Buffer): unknown => {
    const transcoded = reader.read(bytes);
    return transcoded?.transaction === '' ? transcoded : SubmitBatches.requestDeserialize(bytes);
  };
  return { ...definition, SubmitBatches: { ...SubmitBatches, requestDeserialize } };
}

export function submitBatches(api: GrpcApi): (call: ServerDuplexStream<Request, Response>) => void {
  return (call) => new BatchSession(api, call, 'SubmitBatches').serve();
}

/** `ledger.v1.Ledger.SubmitBatches` has several batches in flight. A failed one gets an error, and the stream goes on. */
class BatchSession extends DuplexSession<Request, Response> {
  /** Responses to the batches in flight, in request order. These promises never reject. */
  private readonly responses: Promise<Response>[] = [];

  /** Writes a batch in its turn, with a timeline of its own. */
  protected enqueue(received: Request): void {
    const { api, call } = this;
    const needsDecoding =
      received instanceof TranscodedTransfers &&
      (received.count > api.limits.batchItems ||
        !encode.mayStayTranscoded(api.node.ledger, received, api.accessOf(call)));
    const request = needsDecoding ? (decodeBatch(received.request) as SubmitBatchRequest) : received;
    // A batch may combine transfers from several callers, so it can belong to several traces.
    const parents = request instanceof TranscodedTransfers ? undefined : request.traceparents;
    const timeline = api.observer?.begin(call.getPath().slice(1), parents);
    // A batch carries no deadline, and the next one would overtake it if it were refused. The stream pauses instead.
    const context = api.contextOf(call, withoutDeadline({ ...api.stepBudget(call), timeline }));
    const turn = this.takeTurn(() => ledgerLanes(api.node.ledger, request));
    const fail = (error: unknown): Response => {
      turn.end();
      const failure = failureOfCall(error, context.budget);
      timeline?.end(failure);
      return errorResponse(request, api.apiError(failure, 'SubmitBatches'));
    };
    this.responses.push(writeBatch(api, request, { ...context, turn }).catch(fail));
  }

  protected override enqueueOversized(request: OversizedRequest): void {
    const partialRequest = request.decodeRest() as SubmitBatchRequest | undefined;
    const failure = undecodedRequestError(request);
    if (partialRequest === undefined) throw failure;
    const count = request.excess.field === 'transfers' ? request.excess.size : undefined;
    this.responses.push(Promise.resolve(errorResponse(partialRequest, failure, count)));
  }

  protected isFull(): boolean {
    return this.responses.length >= this.api.limits.batchesInFlight;
  }

  protected async answerNext(): Promise<boolean> {
    const next = this.responses[0];
    if (next === undefined) return false;
    await this.write(await next);
    void this.responses.shift();
    this.resumeUnlessFull();
    return true;
  }
}

async function writeBatch(api: GrpcApi, request: Request, context: CallContext): Promise<Response> {
  const batch = await encodeBatch(api, request, context);
  const { outcomes, committed, position } = await onlyAnswer(await write(api.batches, [batch], context));
  const results = committed?.rows
    ? rowResults(batch.bytes(), committed.rows)
    : { results: outcomes.map(transferResult) };
  const [base_offset, timestamp] = [committed?.baseOffset ?? -1, committed?.time ?? 0];
  context.budget.timeline?.end();
  return {
    ...results,
    sequence: request.sequence,
    count: countOf(request),
    base_offset,
    timestamp,
    token: position.token,
  };
}

async function encodeBatch({ batches }: GrpcApi, request: Request, context: CallContext): Promise<encode.CallWrite> {
  const { ledger, limits } = batches;
  if (request instanceof TranscodedTransfers) return encode.transcodedWrite(ledger, request, context);
  const { rows, transfers } = request;
  if (transfers.length > 0) {
    if (rows.length > 0) throw invalid('rows', 'BATCH_AMBIGUOUS', 'A batch has rows or transfers, not both.');
    encode.checkCount(transfers.length, limits, 'transfers');
    const batch = await ledger.lookUp(remainingWorkMs(context.budget), (reader) => transferBatch(transfers, reader));
    return new encode.ItemsWrite(batch.commands, 'transfers', limits);
  }
  if (countOf(request) > 0) encode.checkCount(countOf(request), limits, 'rows');
  const hasAge = ledger.reader.dedupAgeMs() > 0;
  const failure = packed.validateRows(rows) ?? (hasAge ? packed.findRowWithoutTimestamp(rows) : undefined);
  if (failure !== undefined) {
    const [{ row }, info] = [failure, refusalInfo(failure.error)];
    throw row === undefined
      ? errorForResult(info, 'rows', info.message)
      : errorForResult(info, `rows[${row}]`, `Row ${row}: ${info.message}`);
  }
  encode.checkBytes(rows.length, limits, 'rows');
  return encode.rowsWrite(ledger, rows, context);
}

function countOf(request: Request): number {
  if (request instanceof TranscodedTransfers) return request.count;
  return request.transfers.length + Math.floor(request.rows.length / packed.PACKED_ROW_BYTES);
}

function errorResponse(request: Request, failure: ApiError, count = countOf(request)): Response {
  const { grpcStatus: code, reason, message, retryAfterMs: retry_after_ms = 0 } = failure;
  return { sequence: request.sequence, count, base_offset: -1, error: { code, reason, message, retry_after_ms } };
}

/**
 * Collects the refused and the replayed rows, and the amounts that balancing rows have moved, of which the caller knows only
 * an upper bound. Nearly all rows are new and successful, and such a row is skipped after two comparisons.
 */
function rowResults(rows: Buffer, outcomes: Buffer): Required<Pick<Response, 'refused' | 'repeats' | 'amounts'>> {
  const results: ReturnType<typeof rowResults> = { refused: [], repeats: [], amounts: [] };
  const words = wordsOf(outcomes, outcomes.length);
  for (let row = 0, at = 0; at < outcomes.length; row++, at += OUTCOME_ROW_BYTES) {
    const flags = rows[row * packed.PACKED_ROW_BYTES + packed.PACKED_FLAGS_AT]!;
    if ((flags & TransferFlag.BALANCING) !== 0 && outcomes[at] === 0)
      results.amounts.push({ row, amount: Buffer.from(outcomes.subarray(at + 32, at + 48)) });
    if (words[row * OUTCOME_ROW_WORDS] === FRESH_OK_WORD) continue;
    const result = outcomes.readUInt8(at);
    const replayed = (outcomes.readUInt16LE(at + 2) & OutcomeFlag.REPLAYED) !== 0;
    if (result === 0 && !replayed) continue;
    const offset = Number(outcomes.readBigInt64LE(at + 24));
    results[result === 0 ? 'repeats' : 'refused'].push({ row, result, replayed, offset });
  }
  return results;
}

export function produceStream(api: GrpcApi): (call: ServerDuplexStream<ProduceRequest, ProduceResponseOut>) => void {
  return (call) => new ProduceSession(api, call, 'ProduceStream').serve();
}

/** The records that are appended to one partition together. */
interface Chunk {
  readonly to: StreamPartition;
  readonly records: ProducedRecord[];
  /** The positions of the committed records, or the error that prevented the commit. */
  places: readonly AppendedRecord[] | Error;
  answeredCount: number;
}

/**
 * `log.v1.Log.ProduceStream`. Values that arrive during a commit are committed together, so a fast producer gets large
 * chunks, while a slow one waits for only one commit. Each partition gets one atomic chunk at a time. So when the stream
 * ends with an error, no value after the failed one has been written to the same partition.
 */
class ProduceSession extends DuplexSession<ProduceRequest, ProduceResponseOut> {
  private readonly queue: { readonly record: ProducedRecord; readonly place: RecordDestination }[] = [];
  private queuedBytes = 0;
  private committedCount = 0;
  private lastOffset = -1;
  /** Whether records sent after the failed one may have been committed to other partitions. */
  private othersMayBeCommitted = false;

  protected enqueue(request: ProduceRequest): void {
    this.api.accessOf(this.call).authorize('produce', streamObject(request.stream));
    if (hasNoDeduplication(request)) this.refuseIdempotencyKey(OWN_KEY_ADVICE);
    const record = producedRecord(request, this.api.limits);
    this.queue.push({ record, place: destinationOf(request, record) });
    this.queuedBytes += sizeOf(record);
  }

  protected isFull(): boolean {
    return this.queue.length >= this.api.limits.batchItems || this.queuedBytes >= this.api.limits.batchBytes;
  }

  /** Commits as many records as fit in one chunk, and at least one. */
  protected async answerNext(): Promise<boolean> {
    const { api, call, queue } = this;
    let [bytes, count] = [0, 0];
    for (; count < Math.min(queue.length, api.limits.batchItems); bytes += sizeOf(queue[count++]!.record))
      if (count > 0 && bytes + sizeOf(queue[count]!.record) > api.limits.batchBytes) break;
    if (count === 0) return false;
    const taken = queue.splice(0, count);
    this.queuedBytes -= bytes;
    this.resumeUnlessFull();
    const [context, places] = [api.contextOf(call, api.stepBudget(call)), taken.map(({ place }) => place)];
    const chunks = new Map<number, Chunk>();
    const chunkPerRecord = (await api.partitions.choose(places, context.budget)).map((to, i) => {
      let chunk = chunks.get(to.group);
      if (!chunk) chunks.set(to.group, (chunk = { to, records: [], places: [], answeredCount: 0 }));
      chunk.records.push(taken[i]!.record);
      return chunk;
    });
    const append = async (chunk: Chunk): Promise<void> => {
      // Each chunk has an ending of its own.
      const own = { ...context, budget: withoutDeadline(context.budget) };
      const appending = appendRecords({ ledger: api.node.ledger }, chunk.to, chunk.records, own);
      chunk.places = await appending.catch((error: unknown) => asError(failureOfCall(error, own.budget)));
    };
    await Promise.all(Array.from(chunks.values(), append));
    for (const chunk of chunkPerRecord) {
      if (chunk.places instanceof Error) {
        this.othersMayBeCommitted = [...chunks.values()].some((other) => other !== chunk && mayBeCommitted(other));
        throw chunk.places;
      }
      const place = chunk.places[chunk.answeredCount++]!;
      this.committedCount++;
      this.lastOffset = place.offset;
      await this.write(produceResponse(place, chunk.to.partition));
    }
    return true;
  }

  /** Returns the error, extended with the number of this stream's records that were committed. */
  protected override failure(error: unknown): ApiError {
    const [apiError, { committedCount: count, lastOffset }] = [this.api.apiError(error, 'ProduceStream'), this];
    const { message, fieldViolations, retryAfterMs } = apiError;
    const { code, reason } = this.othersMayBeCommitted ? UNKNOWN_OUTCOME : apiError;
    const some = `the first ${count} of this stream are committed, the last at offset ${lastOffset}`;
    const later = reason === 'OUTCOME_UNKNOWN' ? '; the outcome of later records is unknown' : '';
    const text = `${message} In all, ${count === 0 ? 'nothing of this stream is committed' : some}${later}.`;
    const details = { ...apiError.details, committed: String(count), last_offset: String(lastOffset) };
    return new ApiError(reason, text, { code, fieldViolations, retryAfterMs, details });
  }
}

/** Whether unacknowledged records of the chunk may be in the log. */
function mayBeCommitted({ places, answeredCount, records }: Chunk): boolean {
  if (!(places instanceof Error)) return answeredCount < records.length;
  return places instanceof NodeError && places.reason === 'OUTCOME_UNKNOWN';
}

function sizeOf({ value, key }: ProducedRecord): number {
  return value.length + key.length;
}
