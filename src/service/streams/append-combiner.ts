/**
 * Commits the records of concurrent Produce calls as one chunk. For the leader, the followers and later readers, a
 * chunk costs little more than a single record. Records keep the order of their calls.
 */
import { type AppendedRecord } from '../../group/append-once';
import { hasKeyOrProducer, type ProducedRecord } from '../../log/produced-record';
import { type Backend } from '../backend';
import { type CallContext, confirmAccess } from '../call-context';
import { type Budget, canShareDeadline, deadlineOf, noteCommit, remainingWorkMs } from '../deadline';
import { commitRecords } from './append-records';
import { type StreamPartition } from './partitions';

const MAX_CHUNK_BYTES = 256 * 1024;
const MAX_CHUNK_RECORDS = 4096;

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

  /**
   * Like `appendRecords`. If `records` has several entries, either all or none of them must have a key, and none may be
   * a record that could be refused as a duplicate.
   */
  async append(
    to: StreamPartition,
    records: readonly ProducedRecord[],
    context: CallContext,
  ): Promise<readonly AppendedRecord[]> {
    const confirmation = confirmAccess(context);
    if (confirmation) await confirmation;
    const predecessors = context.turn?.wait(context.budget);
    if (predecessors) {
      await predecessors;
      context.access.revalidate();
    }
    // The successors continue only after this function has added the records to a chunk.
    context.turn?.end();
    const firstRecord = records[0]!;
    const bytes = records.reduce((sum, { value, key }) => sum + value.length + key.length, 0);
    let chunk = this.chunks.get(to.group);
    // A record that may be refused as a duplicate or as out of sequence gets its own chunk, because a refusal fails the
    // whole chunk.
    const mustAppendAlone =
      firstRecord.producer !== undefined || firstRecord.idempotencyKey !== '' || context.trace !== undefined;
    if (chunk && (mustAppendAlone || !canJoinChunk(chunk, records, bytes, context))) {
      chunk.submit();
      chunk = undefined;
    }
    if (mustAppendAlone)
      return commitRecords(to.port, records, context, deadlineOf(context.budget, this.node.ledger.time));
    chunk ??= this.open(to, firstRecord, context);
    const end = chunk.records.push(...records);
    chunk.bytes += bytes;
    const appended = await chunk.committed;
    // The chunk was committed with the budget of its first call.
    noteCommit(context.budget);
    return appended.slice(end - records.length, end);
  }

  private open({ group, port }: StreamPartition, firstRecord: ProducedRecord, context: CallContext): OpenChunk {
    const { promise: committed, resolve } = Promise.withResolvers<readonly AppendedRecord[]>();
    const chunk: OpenChunk = {
      subject: context.caller.subject,
      hasKeys: hasKeyOrProducer(firstRecord),
      budget: context.budget,
      records: [],
      bytes: 0,
      committed,
      submit: () => {
        if (this.chunks.get(group) !== chunk) return;
        this.chunks.delete(group);
        resolve(commitRecords(port, chunk.records, context, deadlineOf(context.budget, this.node.ledger.time)));
      },
    };
    this.chunks.set(group, chunk);
    // Submit on the next tick. By then all pending promise callbacks have run, including the other calls of the same
    // batch.
    process.nextTick(chunk.submit);
    return chunk;
  }
}

function canJoinChunk(
  chunk: OpenChunk,
  records: readonly ProducedRecord[],
  bytes: number,
  { caller, budget }: CallContext,
): boolean {
  return (
    chunk.subject === caller.subject &&
    chunk.hasKeys === hasKeyOrProducer(records[0]!) &&
    chunk.records.length + records.length <= MAX_CHUNK_RECORDS &&
    chunk.bytes + bytes <= MAX_CHUNK_BYTES &&
    canShareDeadline(remainingWorkMs(chunk.budget), remainingWorkMs(budget))
  );
}
