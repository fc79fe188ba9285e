import { type Committed, type SubmitRequest } from '../group/node-port';
import { encodeCommands } from '../ledger/codecs/command-codec';
import { type Command } from '../ledger/commands/commands';
import { RecordType, encodeRecords } from '../log/chunk';
import { OUTCOME_ROW_BYTES } from '../log/outcome-size';
import { type GroupPosition } from '../placement/consistency-token';
import { Deadline } from '../platform/deadline';
import { type CommandResults, type WriteOptions } from './ledger';
import { type PartitionSet } from './partition-set';

/** Commits the chunks of one call, and keeps track of its deadline and of the log positions that it has reached. */
export class CallWriter {
  readonly deadline: Deadline;
  readonly positions: GroupPosition[] = [];
  protected chunks = 0;
  protected baseOffset = -1;
  protected time = 0;

  constructor(
    readonly partitions: PartitionSet,
    readonly options: WriteOptions,
  ) {
    this.deadline = options.deadline ?? new Deadline(partitions.time, options.timeoutMs);
  }

  encode(commands: readonly Command[]): Buffer {
    return this.toChunk([encodeCommands(commands)], commands.length);
  }

  /** @param records parts of the chunk's body, which together contain `count` records */
  toChunk(records: readonly Buffer[], count: number): Buffer {
    const chunk = encodeRecords(RecordType.Ledger, records, count);
    if (this.chunks === 0) this.options.checkSize?.(chunk.length);
    return chunk;
  }

  /**
   * Commits one chunk of ledger records, and records its log position.
   * @param onCommit replaces `WriteOptions.onCommit`
   */
  async commit(group: number, chunk: Buffer, count: number, onCommit?: (outcomes: Buffer) => void): Promise<Committed> {
    const { subject, trace } = this.options;
    const request: SubmitRequest = { type: 1, kind: 'records', chunk, count, subject, ...(trace && { trace }) };
    const committed = await this.submit(group, request, onCommit);
    if (committed.outcomes.length !== count * OUTCOME_ROW_BYTES) {
      throw new Error(`The node answered ${committed.outcomes.length} bytes of outcomes for ${count} records.`);
    }
    this.positions.push({ group, index: committed.index }, ...(committed.others ?? []));
    // A call that was written as several chunks has no single base offset.
    this.baseOffset = this.chunks++ === 0 ? committed.baseOffset : -1;
    this.time = Math.max(this.time, committed.time);
    return committed;
  }

  summary(): Pick<CommandResults, 'token' | 'baseOffset' | 'time'> {
    const { partitions, positions, baseOffset, time } = this;
    return {
      token: partitions.tokenOf(positions.length > 0 ? positions : partitions.appliedPositions()),
      baseOffset,
      time,
    };
  }

  remainingMs(): number {
    return this.deadline.remainingMs();
  }

  /** Every chunk of the call goes through here. Claims of ids and copies of ledgers do not, because they move nothing. */
  protected async submit(
    group: number,
    request: SubmitRequest,
    onCommit = (_outcomes: Buffer) => this.options.onCommit?.(),
  ): Promise<Committed> {
    const { turn } = this.options;
    const port = this.partitions.port(group);
    const committed = await port.submit(turn === undefined ? request : { ...request, turn }, this.deadline);
    onCommit(committed.outcomes);
    return committed;
  }
}
