/** Records what a call waits for, so that a slow call can be explained in the log and in its trace. */
import { type Command } from '../ledger/commands/commands';
import { formatId } from '../ledger/commands/identifiers';
import { ResultCode, resultName } from '../ledger/commands/result-codes';
import { type Outcome, type WaitRecorder } from '../partitions/ledger';
import { type CallTrace } from './call-trace';

/** The times are from `performance.now()`. */
export interface Wait {
  readonly name: string;
  readonly start: number;
  /** Undefined while the wait lasts. */
  end: number | undefined;
}

export interface CallObserver {
  /**
   * Starts the timeline of a call.
   * @param name name of the call, such as `ledger.v1.Ledger/SubmitBatches`
   * @param parents the `traceparent` values
   */
  begin(name: string, parents?: readonly string[]): CallTimeline;
}

const MAX_WAITS = 64;
const MAX_IDS = 10;
const MAX_ID_LENGTH = 128;

export class CallTimeline implements WaitRecorder {
  readonly start = performance.now();
  readonly waits: Wait[] = [];
  private requestId: string | undefined;
  private commands: (() => readonly Command[]) | undefined;
  private refusal: string | undefined;

  /** @param trace present only if the caller marked the call as sampled */
  constructor(
    readonly name: string,
    readonly trace: CallTrace | undefined,
    private readonly onEnd: (timeline: CallTimeline, error?: unknown) => void,
  ) {}

  /** The first few ids of the transfers, transactions or sends. */
  get ids(): string[] {
    const ids = new Set(this.requestId ? [this.requestId] : []);
    for (const command of ids.size === 0 ? (this.commands?.() ?? []) : []) {
      const id = callersIdOf(command);
      if (id !== undefined && ids.add(id).size === MAX_IDS) break;
    }
    return [...ids];
  }

  /** The first result other than `ok`, if there is one. */
  get result(): string {
    return this.refusal ?? 'ok';
  }

  /** Takes the id from a request that has one. The request has not been validated yet. */
  noteRequest(request: unknown): void {
    const id = (request as { readonly id?: unknown } | null | undefined)?.id;
    if (typeof id === 'string' && id.length <= MAX_ID_LENGTH) this.requestId ??= id;
  }

  /** @param commands called only if the call is slow or traced, because decoding them is costly */
  noteCommands(commands: () => readonly Command[]): void {
    this.commands ??= commands;
  }

  noteOutcomes(outcomes: readonly Outcome[]): void {
    const refused = outcomes.find((one) => !('result' in one) || !isIncidental(one.result));
    if (refused) this.refusal ??= 'result' in refused ? resultName(refused.result) : refused.name;
  }

  /** The caller still awaits `work` itself, because an extra step would change the order of concurrent writes. */
  record(name: string, work: Promise<unknown> | undefined): void {
    if (!work || this.waits.length === MAX_WAITS) return;
    const wait: Wait = { name, start: performance.now(), end: undefined };
    const end = (): void => void (wait.end = performance.now());
    this.waits.push(wait);
    work.then(end, end);
  }

  /** Ends the timeline when `work` settles. */
  end(error?: unknown): void {
    this.onEnd(this, error);
  }
}

/** Whether a result says nothing about why a request has failed. */
function isIncidental(result: ResultCode): boolean {
  return (
    result === ResultCode.OK || result === ResultCode.LINKED_TRANSFER_FAILED || result === ResultCode.RECORD_UNUSED
  );
}

function callersIdOf(command: Command): string | undefined {
  if (command.kind === 'split') return command.request && formatId(command.request.id);
  const hasId = command.kind === 'transfer' || command.kind === 'refer' || command.kind === 'label_transfer';
  return hasId ? formatId(command.group?.id ?? command.id) : undefined;
}
