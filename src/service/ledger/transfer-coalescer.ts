/**
 * Submits the single transfers of concurrent calls as one chunk. Routing, forwarding and proposing then happen once for
 * all of them, which saves about a tenth of the CPU time of an HTTP payment. Each call has been authorized by itself.
 */
import { type Command } from '../../ledger/commands/commands';
import { type CommandResults, type Ledger, type Outcome, type WriteOptions } from '../../partitions/ledger';
import { ApiError } from '../errors';

/** Maximum number of transfers in one chunk. More would save little. */
const MAX_TRANSFERS = 256;

interface WaitingCall {
  readonly command: Command;
  readonly resolve: (results: CommandResults | Promise<CommandResults>) => void;
  readonly reject: (error: unknown) => void;
}

export class TransferCoalescer {
  /** The calls of this turn of the event loop. A chunk has one subject and one deadline, which form the key. */
  private readonly waiting = new Map<string, WaitingCall[]>();

  constructor(private readonly ledger: Pick<Ledger, 'submit' | 'partitionCount'>) {}

  submit(commands: readonly Command[], options: WriteOptions): Promise<CommandResults> {
    const [command] = commands;
    const isSingle = commands.length === 1 && command?.kind === 'transfer' && command.group === undefined;
    // With several partitions, one that is slow or down would hold up the calls for the others.
    if (!isSingle || options.trace || this.ledger.partitionCount > 1) return this.ledger.submit(commands, options);
    return new Promise((resolve, reject) => this.callsLike(options).push({ command, resolve, reject }));
  }

  private callsLike(options: WriteOptions): WaitingCall[] {
    const key = `${options.deadlineMs} ${options.subject}`;
    const known = this.waiting.get(key);
    if (known && known.length < MAX_TRANSFERS) return known;
    const calls: WaitingCall[] = [];
    this.waiting.set(key, calls);
    setImmediate(() => {
      if (this.waiting.get(key) === calls) this.waiting.delete(key);
      this.submitTogether(calls, options);
    });
    return calls;
  }

  private submitTogether(calls: readonly WaitingCall[], options: WriteOptions): void {
    const onResults = ({ outcomes, token, baseOffset, time }: CommandResults): void =>
      calls.forEach(({ resolve }, i) => {
        const offset = baseOffset + i;
        resolve({ outcomes: [outcomes[i] as Outcome], token, offset, baseOffset: offset, time });
      });
    const onError = (error: unknown): void => {
      // The size is checked before anything is written, and no call may be refused for the size of the others.
      const isTooLarge = error instanceof ApiError && error.reason === 'BATCH_TOO_LARGE';
      for (const { command, resolve, reject } of calls) {
        if (isTooLarge) resolve(this.ledger.submit([command], options));
        else reject(error);
      }
    };
    const commands = calls.map(({ command }) => command);
    this.ledger.submit(commands, options).then(onResults, onError);
  }
}
