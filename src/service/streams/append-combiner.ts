/**
 * Commits the records of concurrent Produce calls as one chunk, which costs the leader, the followers and later readers
 * little more than a single record. Records keep the order of their calls.
 */
import { type AppendedRecord } from '../../group/append-once';
import { hasKeyOrProducer, type ProducedRecord } from '../../log/produced-record';
import { type Backend } from '../backend';
import { type CallContext } from '../call-context';
import { type Budget } from '../deadline';
import { commitRecords, confirmAppend } from './append-records';
import { type StreamPartition } from './partitions';

const MAX_CHUNK_BYTES = 256 * 1024;
const MAX_CHUNK_RECORDS = 4096;
/** A chunk has the deadline of its first call. A later call joins it only if its budget differs by at most this fraction. */
const BUDGET_TOLERANCE = 0.02;

/** Records that are waiting to be submitted to one partition. */
interface OpenChunk {
  readonly subject: string;
  readonly hasKeys: boolean;
  readonly budget: Budget;
  readonly records: ProducedRecord[];
  bytes: number;
  readonly committed: Promise<readonly AppendedRecord[]>;
  readonly submit: () => void;
}

export class AppendCombiner {
  /** The open chunk of each Raft group. */
  private readonly chunks = new Map<number, OpenChunk>();

  constructor(private readonly node: Backend) {}

  /** Like `appendRecords` for one record. */
  async append(to: StreamPartition, record: ProducedRecord, context: CallContext): Promise<AppendedRecord> {
    const confirming = confirmAppend(this.node, [record], context);
    if (confirming) await confirming;
    let chunk = this.chunks.get(to.group);
    // A chunk is refused as a whole, so a record that may be refused as a duplicate or out of sequence stays alone.
    const isAlone = record.producer !== undefined || record.idempotencyKey !== '' || context.trace !== undefined;
    if (chunk && (isAlone || !accepts(chunk, record, context))) {
      chunk.submit();
      chunk = undefined;
    }
    if (isAlone) return (await commitRecords(to.port, [record], context, context.receivedAt))[0]!;
    chunk ??= this.open(to, record, context);
    const index = chunk.records.push(record) - 1;
    chunk.bytes += sizeOf(record);
    return (await chunk.committed)[index]!;
  }

  private open({ group, port }: StreamPartition, first: ProducedRecord, context: CallContext): OpenChunk {
    let resolve: (places: Promise<readonly AppendedRecord[]>) => void;
    const chunk: OpenChunk = {
      subject: context.caller.subject,
      hasKeys: hasKeyOrProducer(first),
      budget: context.budget,
      records: [],
      bytes: 0,
      committed: new Promise((settle) => (resolve = settle)),
      submit: () => {
        if (this.chunks.get(group) !== chunk) return;
        this.chunks.delete(group);
        resolve(commitRecords(port, chunk.records, context, context.receivedAt));
      },
    };
    this.chunks.set(group, chunk);
    // The next tick follows all promise callbacks that are due, which include the other calls of the same batch.
    process.nextTick(chunk.submit);
    return chunk;
  }
}

function accepts(chunk: OpenChunk, record: ProducedRecord, { caller, budget }: CallContext): boolean {
  return (
    chunk.subject === caller.subject &&
    chunk.hasKeys === hasKeyOrProducer(record) &&
    chunk.records.length < MAX_CHUNK_RECORDS &&
    chunk.bytes + sizeOf(record) <= MAX_CHUNK_BYTES &&
    Math.abs(budget.workMs - chunk.budget.workMs) <= budget.workMs * BUDGET_TOLERANCE
  );
}

function sizeOf({ value, key }: ProducedRecord): number {
  return value.length + key.length;
}
