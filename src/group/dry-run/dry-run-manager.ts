import { NodeError } from '../../errors/node-error';
import { type NodePosition, type DryRun, type DryRunStart } from '../node-port';
import { dryRunEndedError } from './dry-run-protocol';
import { type AnyDryRunSource } from './dry-run-source';
import { DryRunThread } from './dry-run-thread';

/** Default maximum size of the state's snapshot. */
const DEFAULT_MAX_STATE_BYTES = 1 << 30;
/**
 * Default memory limit of the worker thread. The limit covers the copied state, the state's indexes and the writes that
 * are applied to the copy.
 */
const DEFAULT_MAX_MEMORY_BYTES = 3 * (1 << 30);
const RETRY_AFTER_MS = 2_000;
/** For this long after a caller was refused, the caller that was in its way cannot start another dry run. */
const YIELD_MS = 5_000;

export interface DryRunOptions {
  /** Path of the worker thread's entry point. */
  readonly program: string;
  readonly stateBytes?: number;
  readonly memoryBytes?: number;
}

/** The node whose state is copied. */
interface DryRunNode {
  barrier(): Promise<void>;
  /** Captures the state of all partitions. Local partitions are captured synchronously, so they match `position`. */
  sources(): Promise<readonly AnyDryRunSource[]>;
  position(): NodePosition;
}

/**
 * Allows only one dry run at a time, because each dry run copies the state, and the copy takes as much memory as the
 * original.
 */
export class DryRunManager {
  private isBusy = false;
  private lastTurn: { readonly caller: string | undefined; yieldsUntil: number } | undefined;
  private currentThread: DryRunThread | undefined;
  private stopError: NodeError | undefined;

  constructor(private readonly options: DryRunOptions) {}

  async begin(request: DryRunStart, node: DryRunNode): Promise<DryRun> {
    this.acquire(request.caller);
    try {
      await node.barrier();
      request.signal.throwIfAborted();
      if (this.stopError) throw this.stopError;
      const thread = new DryRunThread(this.options.program);
      this.currentThread = thread;
      const onAbort = (): void => thread.end(dryRunEndedError('the caller disconnected'));
      request.signal.addEventListener('abort', onAbort, { once: true });
      try {
        await this.copyStateToThread(thread, request, node);
      } catch (error) {
        await thread.close();
        throw error;
      } finally {
        request.signal.removeEventListener('abort', onAbort);
      }
      return {
        decide: (bytes) => thread.decide(bytes),
        balances: () => thread.balances(),
        close: () => thread.close().finally(() => this.release()),
      };
    } catch (error) {
      this.release();
      throw error;
    }
  }

  /** Ends the current dry run with this error, and refuses new ones. */
  stop(error: NodeError): void {
    this.stopError = error;
    this.currentThread?.end(error);
  }

  private acquire(caller: string | undefined): void {
    const { isBusy, lastTurn } = this;
    const now = performance.now();
    if (isBusy && lastTurn && lastTurn.caller !== caller) lastTurn.yieldsUntil = now + YIELD_MS;
    if (isBusy || (lastTurn && lastTurn.caller === caller && now < lastTurn.yieldsUntil)) throw dryRunInProgressError();
    this.isBusy = true;
    this.lastTurn = { caller, yieldsUntil: 0 };
  }

  private release(): void {
    this.isBusy = false;
    this.currentThread = undefined;
  }

  private async copyStateToThread(thread: DryRunThread, { limits }: DryRunStart, node: DryRunNode): Promise<void> {
    const { stateBytes = DEFAULT_MAX_STATE_BYTES, memoryBytes = DEFAULT_MAX_MEMORY_BYTES } = this.options;
    const { token, offset } = node.position();
    const sources = await node.sources();
    const partitions = sources.map(({ hashSeed, spilled, chain }) => ({ hashSeed, spilled, chain }));
    return thread.copy(sources, { partitions, limits, memoryBytes, position: { token, offset } }, stateBytes);
  }
}

function dryRunInProgressError(): NodeError {
  const message =
    'This node runs one dry run of this size at a time, and another is in progress or due next. Wait, or ask another node.';
  return new NodeError('DRY_RUN_UNDER_WAY', message, { retryAfterMs: RETRY_AFTER_MS });
}
