import { join } from 'node:path';
import { MessageChannel, Worker } from 'node:worker_threads';
import { CHAIN_ROWS } from '../ledger/tables/row-chain';
import { TRANSFER_WORDS } from '../ledger/tables/transfer-row';
import { ThreadHasher } from '../platform/thread-hasher';
import { compressInThread } from './compression-thread';
import { IdFilter } from './id-filter';
import type { FileIndex } from './id-index';
import type { ShardJob } from './levels/shard-job';
import { writeShardInThread } from './levels/shard-thread';
import type { WrittenIndex, RunMaker } from './run-maker';
import {
  deserializeError,
  type MessageFromThread,
  type RunThreadData,
  type RunWorkerData,
  type MessageToThread,
} from './run-thread-protocol';
import type { RunSource } from './run-writer';

/** Number of rows per chunk that is sent to the thread. Copying one chunk takes a quarter of a millisecond. */
const CHUNK_ROWS = 128 * CHAIN_ROWS;
const CHUNK_BYTES = CHUNK_ROWS * TRANSFER_WORDS * Uint32Array.BYTES_PER_ELEMENT;
/** A chunk ends early after about this many bytes of extras. */
const CHUNK_EXTRAS_BYTES = 512 << 10;
/**
 * Limit of the thread's JavaScript heap in MiB. Rows, hashes and filters are stored off-heap and take about 60 bytes
 * per row of a run.
 */
const HEAP_LIMIT_MIB = 128;

const MAX_GARBAGE_BYTES = 24 << 20;

interface Job {
  /** The rows to write; undefined for a merge. */
  readonly source: RunSource | undefined;
  /** The next row to send. */
  next: number;
  /** Promise chain that ensures that chunks are sent one at a time. */
  sending: Promise<void>;
  readonly resolve: (index: WrittenIndex) => void;
  readonly reject: (error: Error) => void;
}

/**
 * Writes, sorts and merges runs in a separate thread, so that the main thread only has to copy the rows. The thread is
 * started when it is first needed, and is restarted if it has exited. While it runs, it also computes the
 * group's other large hashes.
 */
export class RunThread implements RunMaker {
  hasher: ThreadHasher | undefined;
  private worker: Worker | undefined;
  private job: Job | undefined;

  constructor(
    private readonly data: RunThreadData,
    /** Path of the thread's entry point. Defaults to the one next to this file. */
    private readonly entry = join(__dirname, 'run-thread-main.js'),
  ) {}

  /** The options with which a node opens its IdStore. */
  static readonly defaultStoreOptions = {
    maker: (data: RunThreadData): RunMaker => new RunThread(data),
    compressor: compressInThread,
  };

  write(source: RunSource): Promise<WrittenIndex> {
    const { first, count, chainBefore, lengthsFrom } = source;
    return this.run(source, { type: 'write', first, count, chainBefore, lengthsFrom });
  }

  async merge(indexes: readonly FileIndex[]): Promise<WrittenIndex> {
    const merged = await this.run(undefined, { type: 'merge', names: indexes.map(({ name }) => name) });
    // An idle thread collects no garbage, so it would keep its copies of the old filters.
    if (merged.filter.bytes > MAX_GARBAGE_BYTES) await this.close();
    return merged;
  }

  writeShard(job: ShardJob, signal?: AbortSignal): Promise<void> {
    const { directory, seed } = this.data;
    return writeShardInThread(this.entry, { directory, seed, job }, signal);
  }

  async close(): Promise<void> {
    const { worker, hasher } = this;
    if (!worker) return;
    this.handleEnd(worker, new Error('it was stopped'));
    await hasher?.finish();
    await worker.terminate();
  }

  private run(source: RunSource | undefined, message: MessageToThread): Promise<WrittenIndex> {
    if (this.job) return Promise.reject(new Error('The thread that writes runs of ids is busy.'));
    return new Promise((resolve, reject) => {
      this.job = { source, next: source?.first ?? 0, sending: Promise.resolve(), resolve, reject };
      const worker = (this.worker ??= this.start());
      // Keeps the process alive until the job is done.
      worker.ref();
      worker.postMessage(message);
    });
  }

  private start(): Worker {
    const { directory, seed } = this.data;
    const { port1: ownPort, port2: hashPort } = new MessageChannel();
    this.hasher = new ThreadHasher(ownPort);
    const worker = new Worker(this.entry, {
      workerData: { directory, seed, hashPort } satisfies RunWorkerData,
      transferList: [hashPort],
      resourceLimits: { maxOldGenerationSizeMb: HEAP_LIMIT_MIB },
      name: 'runs of ids',
    });
    worker.on('message', (message: MessageFromThread) => this.handleMessage(worker, message));
    worker.on('error', (error: Error) => this.handleEnd(worker, error));
    worker.on('exit', (status) => this.handleEnd(worker, new Error(`it ended with status ${status}`)));
    return worker;
  }

  private handleMessage(worker: Worker, message: MessageFromThread): void {
    const { job } = this;
    if (!job || worker !== this.worker) return;
    switch (message.type) {
      case 'more':
        job.sending = job.sending.then(() => this.sendRows(worker, job, message.used));
        job.sending.catch((error: unknown) => {
          // Terminate the thread, because it would otherwise wait for these rows forever.
          this.handleEnd(worker, error as Error);
          void worker.terminate();
        });
        break;
      case 'done':
        this.finish(worker);
        job.resolve({ name: message.name, filter: new IdFilter(message.filter) });
        break;
      case 'failed':
        this.finish(worker);
        job.reject(deserializeError(message.failure));
        break;
    }
  }

  private async sendRows(worker: Worker, job: Job, reusableBuffer: Uint32Array | undefined): Promise<void> {
    const { source } = job;
    if (!source || job !== this.job) return;
    const from = job.next;
    const maxRows = Math.min(CHUNK_ROWS, source.first + source.count - from);
    if (maxRows === 0) return;
    // The memory is shared instead of transferred. When a thread first transfers an ArrayBuffer, V8 discards all of that
    // thread's optimised code that uses typed arrays, and compiling it again takes seconds.
    const chunkBuffer = new Uint32Array(reusableBuffer?.buffer ?? new SharedArrayBuffer(CHUNK_BYTES));
    const unitExtras: Uint8Array[] = [];
    let [rows, bytes] = [0, 0];
    for (; rows < maxRows && bytes < CHUNK_EXTRAS_BYTES; rows += CHAIN_ROWS) {
      const result = source.unit(from + rows);
      const unit = result instanceof Promise ? await result : result;
      chunkBuffer.set(unit.words, rows * TRANSFER_WORDS);
      unitExtras.push(unit.extras);
      bytes += unit.extras.length;
    }
    job.next += rows;
    const words = chunkBuffer.subarray(0, rows * TRANSFER_WORDS);
    const extras = new Uint8Array(bytes);
    for (let i = 0, at = 0; i < unitExtras.length; at += unitExtras[i]!.length, i++) extras.set(unitExtras[i]!, at);
    worker.postMessage({ type: 'rows', words, extras } satisfies MessageToThread);
  }

  private finish(worker: Worker): void {
    this.job = undefined;
    worker.unref();
  }

  private handleEnd(worker: Worker, error: Error): void {
    if (worker !== this.worker) return;
    this.worker = undefined;
    this.hasher = undefined;
    const { job } = this;
    this.job = undefined;
    job?.reject(new Error(`The thread that writes runs of ids has ended: ${error.message}.`, { cause: error }));
  }
}
