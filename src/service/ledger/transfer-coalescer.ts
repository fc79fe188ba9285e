/**
 * Submits the transfers, transactions and sends of concurrent calls as one chunk. Routing, forwarding and proposing
 * then happen once for all of them. Each call has been authorized separately, and the calls of one subject keep their
 * order.
 */
import { type Command } from '../../ledger/commands/commands';
import { type CommandResults, type Ledger, type RecordResults, type WriteOptions } from '../../partitions/ledger';
import { canShareDeadline } from '../deadline';
import { ApiError } from '../errors';

/** Maximum number of commands in a combined chunk. Larger chunks would save little. */
const MAX_COMMANDS = 1024;

interface WaitingCall {
  readonly commands: readonly Command[];
  readonly options: WriteOptions;
  readonly resolve: (results: CommandResults | Promise<CommandResults>) => void;
  readonly reject: (error: unknown) => void;
}

/** The calls that one subject has made in this turn of the event loop. The chunk uses the first call's options. */
interface OpenChunk {
  readonly options: WriteOptions;
  readonly calls: WaitingCall[];
  readonly commands: Command[];
}

export class TransferCoalescer {
  private readonly chunks = new Map<string, OpenChunk>();

  /**
   * Creates the coalescer.
   * @param defer runs a task at the end of the event loop iteration
   */
  constructor(
    private readonly ledger: Pick<Ledger, 'submit' | 'submitRecords' | 'partitionCount' | 'memoryShortage'>,
    private readonly defer: (task: () => void) => void = setImmediate,
  ) {}

  submit(commands: readonly Command[], options: WriteOptions): Promise<CommandResults> {
    // Calls are not combined if there are several partitions, because a slow partition would delay calls to the other
    // partitions.
    const mustSubmitAlone =
      commands.length > MAX_COMMANDS || options.trace !== undefined || this.ledger.partitionCount > 1;
    const open = this.chunks.get(options.subject);
    if (open && (mustSubmitAlone || !canJoinChunk(open, commands, options))) this.flush(open);
    if (mustSubmitAlone) return this.ledger.submit(commands, options);
    const chunk = this.chunks.get(options.subject) ?? this.open(options);
    for (const command of commands) chunk.commands.push(command);
    return new Promise((resolve, reject) => chunk.calls.push({ commands, options, resolve, reject }));
  }

  /** Submits the records as a chunk of their own, after the calls that are waiting. */
  submitRecords(records: readonly Buffer[], count: number, options: WriteOptions): Promise<RecordResults> {
    const open = this.chunks.get(options.subject);
    if (open) this.flush(open);
    return this.ledger.submitRecords(records, count, options);
  }

  private open(options: WriteOptions): OpenChunk {
    const chunk: OpenChunk = { options, calls: [], commands: [] };
    this.chunks.set(options.subject, chunk);
    this.defer(() => this.flush(chunk));
    return chunk;
  }

  private flush(chunk: OpenChunk): void {
    const { calls, options } = chunk;
    if (this.chunks.get(options.subject) !== chunk) return;
    this.chunks.delete(options.subject);
    // Some of the calls may then be refused without a record, which the offsets below do not allow for.
    if (this.ledger.memoryShortage())
      return calls.forEach((call) => call.resolve(this.ledger.submit(call.commands, call.options)));
    const onResults = ({ outcomes, token, baseOffset, time }: CommandResults): void => {
      let end = 0;
      for (const { commands, resolve } of calls) {
        const start = end;
        end += commands.length;
        const offset = baseOffset + end - 1;
        resolve({ outcomes: outcomes.slice(start, end), token, offset, baseOffset: baseOffset + start, time });
      }
    };
    const onError = (error: unknown): void => {
      // If the combined chunk is too large, resubmit the calls separately, because a call must not be refused for the
      // size of other calls. Resubmitting is safe, because the size is checked before anything is written.
      const isTooLarge = error instanceof ApiError && error.reason === 'BATCH_TOO_LARGE';
      for (const call of calls) {
        if (isTooLarge) call.resolve(this.ledger.submit(call.commands, call.options));
        else call.reject(error);
      }
    };
    this.ledger.submit(chunk.commands, options).then(onResults, onError);
  }
}

function canJoinChunk(chunk: OpenChunk, commands: readonly Command[], { deadlineMs }: WriteOptions): boolean {
  return (
    chunk.commands.length + commands.length <= MAX_COMMANDS && canShareDeadline(chunk.options.deadlineMs, deadlineMs)
  );
}
