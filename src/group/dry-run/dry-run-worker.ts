/** The worker side of a dry run: receives a copy of the state and runs requests against it. */
import { existsSync, readlinkSync } from 'node:fs';
import { constants, setPriority } from 'node:os';
import { parentPort, type MessagePort } from 'node:worker_threads';
import { NodeError } from '../../errors/node-error';
import { errorText } from '../../platform/error-text';
import { invariant } from '../../ledger/invariant';
import { type ArchivedRow } from '../../ledger/tables/row-archive';
import { SnapshotReader } from '../../ledger/snapshot/snapshot-reader';
import { unpackFound } from './found-rows';
import { DryRunState } from './dry-run-state';
import { type FromDryRun, type DryRunSetup, tooLarge, type ToDryRun } from './dry-run-protocol';

/** Decodes requests, applies them to the copy of the state, and encodes the responses. */
interface DryRunProgram {
  decide(request: Buffer): Promise<Buffer>;
  /** The next page of balances; undefined after the last one. */
  balances(): Buffer | undefined;
}

type MakeDryRunProgram = (state: DryRunState, setup: DryRunSetup) => DryRunProgram;

/** Called by the worker thread's entry point. */
export function runDryRunWorker(makeProgram: MakeDryRunProgram): void {
  invariant(parentPort !== null, 'A dry run must run in a worker thread.');
  lowerPriority();
  const worker = new DryRunWorker(parentPort, makeProgram);
  parentPort.on('message', (message: ToDryRun) => worker.receive(message));
}

class DryRunWorker {
  private setup: DryRunSetup | undefined;
  private reader: SnapshotReader | undefined;
  private program: DryRunProgram | undefined;
  private found: ((rows: readonly ArchivedRow[]) => void) | undefined;

  constructor(
    private readonly port: MessagePort,
    private readonly makeProgram: MakeDryRunProgram,
  ) {}

  receive(message: ToDryRun): void {
    this.handle(message).catch((error: unknown) => this.fail(error));
  }

  private async handle(message: ToDryRun): Promise<void> {
    switch (message.type) {
      case 'begin':
        this.setup = message.setup;
        this.reader = new SnapshotReader(message.setup.hashSeed, DryRunState.archiveOf(message.setup));
        break;
      case 'state':
        this.reader?.push(bufferOf(message.bytes));
        this.send({ type: 'taken', bytes: message.bytes.length });
        break;
      case 'complete':
        this.start();
        this.send({ type: 'ready' });
        break;
      case 'decide':
        this.respond(await this.requireProgram().decide(bufferOf(message.request)));
        this.checkMemory();
        break;
      case 'found':
        this.found?.(unpackFound(message.found));
        break;
      case 'balances':
        this.respond(this.requireProgram().balances());
        break;
    }
  }

  private start(): void {
    const { reader, setup } = this;
    invariant(
      reader !== undefined && setup !== undefined,
      'The begin message must arrive before the complete message.',
    );
    const state = new DryRunState(reader.finish(), (ids) => this.lookUp(ids));
    this.reader = undefined;
    this.program = this.makeProgram(state, setup);
  }

  private requireProgram(): DryRunProgram {
    invariant(this.program !== undefined, 'A dry run needs a complete copy of the state.');
    return this.program;
  }

  private lookUp(ids: Uint32Array): Promise<readonly ArchivedRow[]> {
    return new Promise((resolve) => {
      this.found = resolve;
      this.send({ type: 'lookUp', ids });
    });
  }

  /** Stops the dry run before it uses memory that the node needs. Called after the response to a request was sent. */
  private checkMemory(): void {
    const { heapUsed, arrayBuffers } = process.memoryUsage();
    const memoryBytes = this.setup?.memoryBytes ?? 0;
    if (heapUsed + arrayBuffers <= memoryBytes) return;
    throw tooLarge(`A dry run takes at most ${memoryBytes} bytes of memory, the copy of the state included.`);
  }

  private respond(bytes: Buffer | undefined): void {
    this.send({ type: 'answer', ...(bytes && { bytes: new Uint8Array(bytes) }) });
  }

  private fail(error: unknown): void {
    const { reason, message } = error instanceof NodeError ? error : toNodeError(error);
    this.send({ type: 'failed', reason, message });
  }

  private send(message: FromDryRun): void {
    this.port.postMessage(message);
  }
}

function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/**
 * Converts an exception to a NodeError. Running out of off-heap memory throws instead of ending the thread, so that
 * case is recognized here.
 */
function toNodeError(error: unknown): NodeError {
  const text = errorText(error);
  if (/array buffer allocation failed/i.test(text)) return tooLarge('The dry run could not allocate more memory.');
  return new NodeError('DRY_RUN_ENDED', `The dry run has ended: ${text}. Nothing was done.`);
}

/**
 * Lowers this thread's priority, so that consensus gets the CPU first on a busy machine. Only Linux has per-thread
 * priorities.
 */
function lowerPriority(): void {
  const thisThread = '/proc/thread-self';
  if (process.platform !== 'linux' || !existsSync(thisThread)) return;
  setPriority(Number(readlinkSync(thisThread).split('/').at(-1)), constants.priority.PRIORITY_BELOW_NORMAL);
}
