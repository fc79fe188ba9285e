/**
 * `log.v1.Log.ProduceStream`: receives values and returns their offsets in the same order. Values that arrive while
 * others are being committed are committed together, so a fast producer gets large chunks, while a slow producer waits
 * for only one commit.
 *
 * Each partition gets one chunk at a time, and a chunk is committed atomically. So when the stream ends with an error,
 * no value after the failed one has been written to the same partition.
 */
import { type ServerDuplexStream } from '@grpc/grpc-js';
import { type ProducedRecord } from '../../../log/produced-record';
import { asError } from '../../../platform/error-text';
import { type ProduceRequest, type ProduceResponseOut } from '../../../proto/generated/log-v1';
import { streamObject } from '../../../security/permissions/objects';
import { type AppendedRecord } from '../../../group/append-once';
import { NodeError } from '../../../errors/node-error';
import { type GroupPort } from '../../../group/node-port';
import { appendRecords } from '../../../service/streams/append-records';
import { type CallContext } from '../../../service/call-context';
import { failureOfCall } from '../../../service/call-failure';
import { withoutDeadline } from '../../../service/deadline';
import { ApiError } from '../../../service/errors';
import { type RecordDestination } from '../../../service/streams/partitions';
import { type GrpcApi } from '../grpc-api';
import { DuplexSession } from '../calls/duplex-session';
import { destinationOf, hasNoDeduplication, OWN_KEY_ADVICE, produceResponse, producedRecord } from '../record-codec';

type Call = ServerDuplexStream<ProduceRequest, ProduceResponseOut>;

export function produceStream(api: GrpcApi): (call: Call) => void {
  return (call) => new ProduceSession(api, call, 'ProduceStream').serve();
}

interface QueuedRecord {
  readonly record: ProducedRecord;
  readonly place: RecordDestination;
}

/** The records that are appended to one partition together. */
interface Chunk {
  readonly port: GroupPort;
  readonly partition: number;
  readonly records: ProducedRecord[];
  /** The positions of the committed records, or the error that prevented the commit. */
  places: readonly AppendedRecord[] | Error;
  answeredCount: number;
}

class ProduceSession extends DuplexSession<ProduceRequest, ProduceResponseOut> {
  private readonly queue: QueuedRecord[] = [];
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

  protected async answerNext(): Promise<boolean> {
    if (this.queue.length === 0) return false;
    await this.commit(this.next());
    return true;
  }

  /** Dequeues as many records as fit in one chunk, and at least one. */
  private next(): QueuedRecord[] {
    let bytes = 0;
    let count = 0;
    for (const { record } of this.queue) {
      const size = sizeOf(record);
      if (count > 0 && (bytes + size > this.api.limits.batchBytes || count === this.api.limits.batchItems)) break;
      bytes += size;
      count++;
    }
    const next = this.queue.splice(0, count);
    this.queuedBytes -= bytes;
    this.resumeUnlessFull();
    return next;
  }

  private async commit(queuedRecords: readonly QueuedRecord[]): Promise<void> {
    const { api, call } = this;
    const context = api.contextOf(call, api.stepBudget(call));
    const places = queuedRecords.map(({ place }) => place);
    const chosenPartitions = await api.partitions.choose(places, context.budget);
    const chunks = new Map<number, Chunk>();
    const chunkPerRecord = chosenPartitions.map(({ group, port, partition }, i) => {
      let chunk = chunks.get(group);
      if (!chunk) chunks.set(group, (chunk = { port, partition, records: [], places: [], answeredCount: 0 }));
      chunk.records.push(queuedRecords[i]!.record);
      return chunk;
    });
    await Promise.all(Array.from(chunks.values(), (chunk) => this.append(chunk, context)));
    for (const chunk of chunkPerRecord) {
      if (chunk.places instanceof Error) {
        this.othersMayBeCommitted = [...chunks.values()].some((other) => other !== chunk && mayBeCommitted(other));
        throw chunk.places;
      }
      await this.answer(chunk.places[chunk.answeredCount++]!, chunk.partition);
    }
  }

  private async append(chunk: Chunk, context: CallContext): Promise<void> {
    // Each chunk has an ending of its own.
    const budget = withoutDeadline(context.budget);
    try {
      chunk.places = await appendRecords(this.api.node, chunk.port, chunk.records, { ...context, budget });
    } catch (error) {
      chunk.places = asError(failureOfCall(error, budget));
    }
  }

  private answer(place: AppendedRecord, partition: number): Promise<void> | undefined {
    this.committedCount++;
    this.lastOffset = place.offset;
    return this.write(produceResponse(place, partition));
  }

  /** Returns the error, extended with the number of this stream's records that were committed. */
  protected override failure(error: unknown): ApiError {
    const apiError = this.api.apiError(error, 'ProduceStream');
    const committedText =
      this.committedCount === 0
        ? 'nothing of this stream is committed'
        : `the first ${this.committedCount} of this stream are committed, the last at offset ${this.lastOffset}`;
    const { othersMayBeCommitted } = this;
    const isOutcomeUnknown = apiError.reason === 'OUTCOME_UNKNOWN' || othersMayBeCommitted;
    const unknownOutcomeText = isOutcomeUnknown ? '; the outcome of later records is unknown' : '';
    const [code, reason] = othersMayBeCommitted
      ? (['UNAVAILABLE', 'OUTCOME_UNKNOWN'] as const)
      : [apiError.code, apiError.reason];
    return new ApiError(reason, `${apiError.message} In all, ${committedText}${unknownOutcomeText}.`, {
      code,
      fieldViolations: apiError.fieldViolations,
      retryAfterMs: apiError.retryAfterMs,
      details: { ...apiError.details, committed: String(this.committedCount), last_offset: String(this.lastOffset) },
    });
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
