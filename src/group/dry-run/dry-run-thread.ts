import { MessageChannel, Worker } from 'node:worker_threads';
import { NodeError } from '../../errors/node-error';
import { yieldToEventLoop } from '../../platform/waiting';
import { type DryRun } from '../node-port';
import { type AnyDryRunSource, piecesOf } from './dry-run-source';
import { packFoundRows } from './found-rows';
import {
  type SpillStoreRequest,
  type MessageFromWorker,
  type DryRunSetup,
  dryRunEndedError,
  dryRunTooLargeError,
  type MessageToWorker,
} from './dry-run-protocol';
import { messageOf } from '../../platform/error-text';

/** Maximum number of bytes that were sent to the worker but not yet acknowledged. */
const MAX_UNREAD_BYTES = 8 << 20;
/** Limit of the worker's JavaScript heap in MiB. The heap holds one batch as objects; the tables are off-heap. */
const HEAP_LIMIT_MIB = 512;

interface PendingResponse {
  readonly resolve: (bytes: Buffer | undefined) => void;
  readonly reject: (error: Error) => void;
}

/**
 * Runs writes against a copy of the state in a worker thread. The main thread only copies the state and looks up
 * spilled rows.
 */
export class DryRunThread implements DryRun {
  private readonly worker: Worker;
  private sources: readonly AnyDryRunSource[] = [];
  private readonly responses = new MessageChannel();
  private readonly hasResponse = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  private unreadBytes = 0;
  private pending: PendingResponse | undefined;
  private wake: (() => void) | undefined;
  private failure: NodeError | undefined;

  /**
   * Starts the worker thread.
   * @param program path of the worker's entry point, which calls `runDryRunWorker`
   */
  constructor(program: string) {
    this.worker = new Worker(program, {
      resourceLimits: { maxOldGenerationSizeMb: HEAP_LIMIT_MIB },
      name: 'dry run',
    });
    this.worker.on('message', (message: MessageFromWorker) => this.receive(message));
    this.worker.on('error', (error) => this.fail(toNodeError(error)));
    this.worker.on('exit', (status) => this.fail(dryRunEndedError(`its thread ended with status ${status}`)));
  }

  /**
   * Copies the state piece by piece, so that the main thread can do other work in between. Resolves when the worker is
   * ready for requests.
   * @param maxStateBytes a state with a larger snapshot is rejected
   */
  async copy(sources: readonly AnyDryRunSource[], setup: DryRunSetup, maxStateBytes: number): Promise<void> {
    this.sources = sources;
    const spillStore = { responses: this.responses.port2, hasResponse: this.hasResponse };
    this.worker.postMessage({ type: 'begin', setup, spillStore } satisfies MessageToWorker, [spillStore.responses]);
    await this.sendStates(maxStateBytes);
    await this.sendAndWait({ type: 'complete' });
  }

  private async sendStates(maxStateBytes: number): Promise<void> {
    let copiedBytes = 0;
    for await (const { partition, bytes } of piecesOfAll(this.sources)) {
      copiedBytes += bytes.length;
      if (copiedBytes > maxStateBytes) {
        throw dryRunTooLargeError(
          `The state of this node has more than ${maxStateBytes} bytes, the most that a dry run copies.`,
        );
      }
      this.unreadBytes += bytes.length;
      this.post({ type: 'state', partition, bytes });
      await yieldToEventLoop();
      while (this.unreadBytes > MAX_UNREAD_BYTES && !this.failure) {
        await new Promise<void>((resolve) => (this.wake = resolve));
      }
      if (this.failure) throw this.failure;
    }
  }

  async decide(request: Buffer): Promise<Buffer> {
    // The request may be a view of a larger buffer from the socket, which `postMessage` would send in full.
    const reply = await this.sendAndWait({ type: 'decide', request: new Uint8Array(request) });
    if (!reply) throw dryRunEndedError('its thread gave no answer');
    return reply;
  }

  balances(): Promise<Buffer | undefined> {
    return this.sendAndWait({ type: 'balances' });
  }

  /** Resolves when the thread has ended and its memory is free. */
  async close(): Promise<void> {
    this.end(dryRunEndedError('it was stopped'));
    for (const source of this.sources) source.close();
    this.responses.port1.close();
    await this.worker.terminate();
  }

  /** Makes the pending call and all later calls reject with `failure`. */
  end(failure: NodeError): void {
    this.failure ??= failure;
    const { pending, wake } = this;
    this.pending = undefined;
    this.wake = undefined;
    pending?.reject(this.failure);
    wake?.();
  }

  private sendAndWait(message: MessageToWorker): Promise<Buffer | undefined> {
    if (this.failure) return Promise.reject(this.failure);
    if (this.pending) return Promise.reject(new Error('A dry run handles one call at a time.'));
    return new Promise((resolve, reject) => {
      this.pending = { resolve, reject };
      this.post(message);
    });
  }

  private receive(message: MessageFromWorker): void {
    switch (message.type) {
      case 'taken':
        this.unreadBytes -= message.bytes;
        this.wake?.();
        break;
      case 'readSpillStore':
        this.readSpillStore(message.partition, message.request).catch((error: unknown) =>
          this.fail(lookUpFailedError(error)),
        );
        break;
      case 'ready':
        this.reply(undefined);
        break;
      case 'answer':
        this.reply(message.bytes && Buffer.from(message.bytes.buffer, 0, message.bytes.length));
        break;
      case 'failed':
        this.fail(new NodeError(message.reason, message.message));
        break;
    }
  }

  private async readSpillStore(partition: number, request: SpillStoreRequest): Promise<void> {
    const source = this.sources[partition];
    if (!source) throw new Error(`The dry run has no partition ${partition}.`);
    const { port1 } = this.responses;
    if (request.read === 'ids') {
      port1.postMessage(packFoundRows(await source.lookUp(request.ids)));
    } else {
      // The buffers are copied, because they may be views of large blocks, which `postMessage` would send in full.
      const { read, row } = request;
      port1.postMessage(
        read === 'row' ? new Uint32Array(await source.readRow(row)) : new Uint8Array(await source.readExtras(row)),
      );
    }
    Atomics.store(this.hasResponse, 0, 1);
    Atomics.notify(this.hasResponse, 0);
  }

  private reply(bytes: Buffer | undefined): void {
    const { pending } = this;
    this.pending = undefined;
    pending?.resolve(bytes);
  }

  private fail(failure: NodeError): void {
    this.end(failure);
    void this.worker.terminate();
  }

  /** Buffers are copied, because transferring one would make V8 discard most of the main thread's optimised code. */
  private post(message: MessageToWorker): void {
    this.worker.postMessage(message);
  }
}

async function* piecesOfAll(
  sources: readonly AnyDryRunSource[],
): AsyncGenerator<{ partition: number; bytes: Uint8Array }> {
  for (const [partition, source] of sources.entries()) {
    for await (const bytes of 'pieces' in source ? source.pieces : piecesOf(source.frames)) yield { partition, bytes };
  }
}

function toNodeError(error: unknown): NodeError {
  const { code, message } = error as NodeJS.ErrnoException;
  if (code === 'ERR_WORKER_OUT_OF_MEMORY')
    return dryRunTooLargeError('The thread of the dry run has used up its memory.');
  return dryRunEndedError(message, error);
}

function lookUpFailedError(error: unknown): NodeError {
  if (error instanceof NodeError) return error;
  return dryRunEndedError(messageOf(error), error);
}
