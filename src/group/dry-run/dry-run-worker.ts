/** The worker side of a dry run: receives a copy of the state and runs requests against it. */
import { parentPort, type MessagePort, receiveMessageOnPort } from 'node:worker_threads';
import { NodeError } from '../../errors/node-error';
import { errorText } from '../../platform/error-text';
import { lowerPriority } from '../../platform/tuning/thread-priority';
import { invariant } from '../../ledger/invariant';
import { SnapshotReader } from '../../ledger/snapshot/snapshot-reader';
import { bufferOf } from '../../platform/values';
import { DryRunState } from './dry-run-state';
import {
  type SpillStoreChannel,
  type SpillStoreRequest,
  type SpillStoreResponses,
  type MessageFromWorker,
  type DryRunSetup,
  dryRunTooLargeError,
  type MessageToWorker,
} from './dry-run-protocol';
import { RemoteSpillStore } from './remote-spill-store';

/** Decodes requests, applies them to the copy of the state, and encodes the responses. */
interface DryRunProgram {
  decide(request: Buffer): Buffer;
  /** The next page of balances; undefined after the last one. */
  balances(): Buffer | undefined;
}

type MakeDryRunProgram = (partitions: readonly DryRunState[], setup: DryRunSetup) => DryRunProgram;

/** Called by the worker thread's entry point. */
export function runDryRunWorker(makeProgram: MakeDryRunProgram): void {
  invariant(parentPort !== null, 'A dry run must run in a worker thread.');
  lowerPriority();
  const worker = new DryRunWorker(parentPort, makeProgram);
  parentPort.on('message', (message: MessageToWorker) => worker.receive(message));
}

class DryRunWorker {
  private setup: DryRunSetup | undefined;
  private incomingStates: { readonly reader: SnapshotReader; readonly spillStore: RemoteSpillStore | undefined }[] = [];
  private program: DryRunProgram | undefined;

  constructor(
    private readonly port: MessagePort,
    private readonly makeProgram: MakeDryRunProgram,
  ) {}

  receive(message: MessageToWorker): void {
    try {
      this.handle(message);
    } catch (error) {
      this.fail(error);
    }
  }

  private handle(message: MessageToWorker): void {
    switch (message.type) {
      case 'begin':
        this.begin(message.setup, message.spillStore);
        break;
      case 'state':
        this.incomingStates[message.partition]?.reader.push(bufferOf(message.bytes));
        this.send({ type: 'taken', bytes: message.bytes.length });
        break;
      case 'complete':
        this.start();
        this.send({ type: 'ready' });
        break;
      case 'decide':
        this.respond(this.requireProgram().decide(bufferOf(message.request)));
        this.checkMemory();
        break;
      case 'balances':
        this.respond(this.requireProgram().balances());
        break;
    }
  }

  private begin(setup: DryRunSetup, channel: SpillStoreChannel): void {
    this.setup = setup;
    this.incomingStates = setup.partitions.map((partition, number) => {
      const spillStore =
        partition.spilled > 0
          ? new RemoteSpillStore(partition, (request) => this.readSpillStore(channel, number, request))
          : undefined;
      return { reader: new SnapshotReader(partition.hashSeed, spillStore), spillStore };
    });
  }

  private start(): void {
    invariant(this.setup !== undefined, 'The begin message must arrive before the complete message.');
    const states = this.incomingStates.map(({ reader, spillStore }) => new DryRunState(reader.finish(), spillStore));
    this.incomingStates = [];
    this.program = this.makeProgram(states, this.setup);
  }

  private requireProgram(): DryRunProgram {
    invariant(this.program !== undefined, 'A dry run needs a complete copy of the state.');
    return this.program;
  }

  /**
   * Blocks until the node responds. If the node cannot read the spill store, the node terminates this thread instead of
   * responding.
   */
  private readSpillStore<Request extends SpillStoreRequest>(
    { responses, hasResponse }: SpillStoreChannel,
    partition: number,
    request: Request,
  ): SpillStoreResponses[Request['read']] {
    Atomics.store(hasResponse, 0, 0);
    this.send({ type: 'readSpillStore', partition, request });
    while (Atomics.load(hasResponse, 0) === 0) Atomics.wait(hasResponse, 0, 0);
    return receiveMessageOnPort(responses)?.message as SpillStoreResponses[Request['read']];
  }

  /** Stops the dry run before it uses memory that the node needs. Called after the response to a request was sent. */
  private checkMemory(): void {
    const { heapUsed, arrayBuffers } = process.memoryUsage();
    const memoryBytes = this.setup?.memoryBytes ?? 0;
    if (heapUsed + arrayBuffers <= memoryBytes) return;
    throw dryRunTooLargeError(
      `A dry run takes at most ${memoryBytes} bytes of memory, the copy of the state included.`,
    );
  }

  private respond(bytes: Buffer | undefined): void {
    this.send({ type: 'answer', ...(bytes && { bytes: new Uint8Array(bytes) }) });
  }

  private fail(error: unknown): void {
    const { reason, message } = error instanceof NodeError ? error : toNodeError(error);
    this.send({ type: 'failed', reason, message });
  }

  private send(message: MessageFromWorker): void {
    this.port.postMessage(message);
  }
}

/**
 * Converts an exception to a NodeError. When off-heap memory runs out, the thread is not terminated but gets an
 * exception, which this function recognizes.
 */
function toNodeError(error: unknown): NodeError {
  const text = errorText(error);
  if (/array buffer allocation failed/i.test(text))
    return dryRunTooLargeError('The dry run could not allocate more memory.');
  return new NodeError('DRY_RUN_ENDED', `The dry run has ended: ${text}. Nothing was done.`);
}
