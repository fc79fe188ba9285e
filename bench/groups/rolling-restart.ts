import { setTimeout as pause } from 'node:timers/promises';
import { LedgerClient, LedgerError, type LogStream } from '../../src/client';
import { ClusterProcess } from '../../src/bench/cluster-process';

const NODES = 3;
const STREAM = 'rolling';
const TIMEOUT_MS = 120_000;
/** Delay between two records of one partition. */
const WRITE_INTERVAL_MS = 20;
/** Number of records written to each partition between two steps of the restart. */
const RECORDS_PER_STEP = 20;
const POLL_INTERVAL_MS = 50;

interface RollingRestartOptions {
  readonly partitions: number;
  readonly signal: AbortSignal;
  readonly onStep: (name: string) => void;
}

interface RollingRestartRun {
  readonly acknowledged: number;
  /** Number of acknowledged records that are missing from a node. */
  readonly lost: number;
  /** For each partition, the longest time in milliseconds without an acknowledged record. */
  readonly pauses: readonly number[];
}

/** Writes to one partition, one record at a time. */
class PartitionWriter {
  readonly acknowledged = new Map<number, string>();
  longestPause = 0;
  private stopped = false;
  private readonly writing: Promise<void>;

  constructor(
    private readonly stream: LogStream,
    readonly partition: number,
  ) {
    this.writing = this.write();
  }

  async stop(): Promise<void> {
    this.stopped = true;
    await this.writing;
  }

  private async write(): Promise<void> {
    const { stream, partition } = this;
    let last = performance.now();
    for (let i = 0; !this.stopped; i++) {
      await pause(WRITE_INTERVAL_MS);
      const value = `${partition}:${i}`;
      try {
        const { offset } = await stream.produce(value, { partition, idempotencyKey: value });
        this.acknowledged.set(offset, value);
      } catch (error) {
        if (!(error instanceof LedgerError)) throw error;
        continue;
      }
      const now = performance.now();
      if (i > RECORDS_PER_STEP) this.longestPause = Math.max(this.longestPause, now - last);
      last = now;
    }
  }
}

/**
 * Restarts the nodes one at a time while writing to all partitions, and then checks that no acknowledged record was
 * lost.
 */
export async function measureRollingRestart(options: RollingRestartOptions): Promise<RollingRestartRun> {
  const { partitions, signal, onStep } = options;
  onStep(`start of ${NODES} nodes`);
  const cluster = await ClusterProcess.start({ nodes: NODES });
  try {
    const client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: TIMEOUT_MS });
    await client.createStream(STREAM, partitions);
    const stream = client.stream(STREAM);
    const writers = Array.from({ length: partitions }, (_, partition) => new PartitionWriter(stream, partition));
    await untilWritten(writers);
    for (let node = 0; node < NODES && !signal.aborted; node++) {
      onStep(`restart of node ${node + 1}`);
      await cluster.stop(node);
      await untilWritten(writers);
      await cluster.restart(node);
      await untilWritten(writers);
    }
    await Promise.all(writers.map((writer) => writer.stop()));
    onStep('reading all records at every node');
    let lost = 0;
    for (const address of cluster.addresses) lost += await countMissing(address, writers);
    await client.close();
    const acknowledged = writers.reduce((sum, writer) => sum + writer.acknowledged.size, 0);
    return { acknowledged, lost, pauses: writers.map(({ longestPause }) => longestPause) };
  } catch (error) {
    throw new Error(`The measurement failed.\n${cluster.logs()}`, { cause: error });
  } finally {
    await cluster.close();
  }
}

/** Resolves when each partition has acknowledged another RECORDS_PER_STEP records. */
async function untilWritten(writers: readonly PartitionWriter[]): Promise<void> {
  const wanted = writers.map(({ acknowledged }) => acknowledged.size + RECORDS_PER_STEP);
  const deadline = performance.now() + TIMEOUT_MS;
  for (;;) {
    const waiting = writers.filter(({ acknowledged }, i) => acknowledged.size < wanted[i]!);
    if (waiting.length === 0) return;
    if (performance.now() > deadline) {
      const which = waiting.map(({ partition }) => partition).join(', ');
      throw new Error(`These partitions took too few records within ${TIMEOUT_MS} ms: ${which}.`);
    }
    await pause(POLL_INTERVAL_MS);
  }
}

async function countMissing(address: string, writers: readonly PartitionWriter[]): Promise<number> {
  const client = await LedgerClient.connect({ addresses: [address], timeoutMs: TIMEOUT_MS });
  let missing = 0;
  try {
    const stream = client.stream(STREAM);
    for (const { partition, acknowledged } of writers) {
      const { nextOffset } = await stream.range(partition);
      const found = new Map<number, string>();
      for await (const { offset, value } of stream.consume({ partition })) {
        found.set(offset, value.toString());
        if (offset === nextOffset - 1) break;
      }
      for (const [offset, value] of acknowledged) if (found.get(offset) !== value) missing += 1;
    }
  } finally {
    await client.close();
  }
  return missing;
}

export function rollingRestartText({ acknowledged, lost, pauses }: RollingRestartRun): string {
  const sorted = [...pauses].sort((a, b) => a - b);
  const percentile = (share: number): number => Math.round(sorted[Math.ceil(share * sorted.length) - 1]!);
  return [
    `longest pause of each partition in ms: ${pauses.map((ms) => Math.round(ms)).join(' ')}`,
    `median ${percentile(0.5)}, 90th percentile ${percentile(0.9)}, worst ${percentile(1)}`,
    `${acknowledged} records were acknowledged, ${lost} of them are missing at a node`,
  ].join('\n');
}
