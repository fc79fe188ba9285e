/** Measures how the time and memory of a restore depend on the history, the snapshot and the log after it. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Archive } from '../../src/archive/archive';
import { planRestore } from '../../src/archive/restore-source';
import { RowMaker } from '../../src/bench/load/row-maker';
import { PACKED_ROW_BYTES } from '../../src/ledger/codecs/packed-rows';
import { memoryOf } from '../process-memory';
import { type LoadedCluster, TIMEOUT_MS, untilArchived, withCluster } from './loaded-cluster';

const PROGRAM = resolve(__dirname, '..', '..', 'dist', 'cli', 'ledger-node.js');
const MIB = 1 << 20;
const POLL_MS = 20;
const ROWS_PER_BATCH = 8_000;
const IN_FLIGHT = 4;
const RECORD_BYTES = 512 << 10;
const COLUMNS = ['transfers', 'history, MiB', 'snapshot, MiB', 'log after it, MiB', 'seconds', 'peak memory, MiB'];

interface GrowthOptions {
  /** The size of the first history. */
  readonly transfers: number;
  readonly signal: AbortSignal;
  readonly onStep: (name: string) => void;
}

/** Each restore differs from the one before it in one respect. */
export function measureRestores(folder: string, { transfers, signal, onStep }: GrowthOptions): Promise<string[]> {
  const url = mkdtempSync(join(folder, 'history-'));
  // The benchmark takes the snapshots itself.
  const flags = ['--archive-url', url, '--archive-interval', '1s', '--snapshot-bytes', '1024GiB'];
  return withCluster(1, flags, signal, async (loaded) => {
    const history = await History.open(loaded, url, signal);
    const tail = Math.ceil(transfers / 5);
    const snapshotAfter = async (writing: Promise<void>): Promise<void> => {
      await writing;
      await history.takeSnapshot();
      await history.addTransfers(tail);
    };
    const steps: [string, () => Promise<void>][] = [
      ['base', () => snapshotAfter(history.addTransfers(transfers - tail))],
      ['ten times the history', () => snapshotAfter(history.addRecords(9 * transfers * PACKED_ROW_BYTES))],
      ['ten times the transfers', () => snapshotAfter(history.addTransfers(9 * transfers - 2 * tail))],
      ['ten times the log after the snapshot', () => history.addTransfers(9 * tail)],
    ];
    const lines = [`| restore | ${COLUMNS.join(' | ')} |`, `| --- |${' ---: |'.repeat(COLUMNS.length)}`];
    for (const [name, grow] of steps) {
      onStep(`restore: ${name}`);
      await grow();
      await untilArchived(loaded.cluster);
      lines.push(
        `| ${[name, ...history.sizes(), ...(await timeRestore(url, join(folder, 'restored')))].join(' | ')} |`,
      );
    }
    return lines;
  });
}

/** Writes to a node, and counts the bytes of the records and of the newest snapshot with its runs of ids. */
class History {
  private transfers = 0;
  private bytes = 0;
  private snapshot = { bytes: 0, historyBytes: 0 };

  private constructor(
    private readonly loaded: LoadedCluster,
    private readonly archive: Archive,
    private readonly rows: RowMaker,
    private readonly signal: AbortSignal,
  ) {}

  static async open(loaded: LoadedCluster, path: string, signal: AbortSignal): Promise<History> {
    const { client, names } = loaded.workload;
    const handles = (await client.accountHandles(names)).map(({ handle }) => handle);
    const archive = await Archive.open({ location: { kind: 'folder', path }, keyFile: undefined }, {});
    return new History(loaded, archive, new RowMaker(Buffer.alloc(8, 1), handles), signal);
  }

  /** The ids are random, which is the more expensive kind to look up. */
  async addTransfers(count: number): Promise<void> {
    const end = this.transfers + count;
    const send = async (): Promise<void> => {
      while (this.transfers < end) {
        this.signal.throwIfAborted();
        const rows = this.rows.rows(this.transfers, Math.min(ROWS_PER_BATCH, end - this.transfers), { ids: 'random' });
        this.transfers += rows.length / PACKED_ROW_BYTES;
        this.bytes += rows.length;
        const { refused } = await this.loaded.workload.client.submitRows(rows);
        if (refused.length > 0) throw new Error(`${refused.length} transfers were refused.`);
      }
    };
    await Promise.all(Array.from({ length: IN_FLIGHT }, send));
  }

  /** Adds records that make the log longer, but not the state. */
  async addRecords(bytes: number): Promise<void> {
    const value = Buffer.alloc(RECORD_BYTES);
    for (const end = this.bytes + bytes; this.bytes < end; this.bytes += value.length) {
      this.signal.throwIfAborted();
      await this.loaded.workload.client.produce(value);
    }
  }

  async takeSnapshot(): Promise<void> {
    const { cluster, workload } = this.loaded;
    await untilArchived(cluster);
    await workload.client.takeSnapshot();
    await cluster.node(0).until('the snapshot in the archive', TIMEOUT_MS, async () => {
      const [{ snapshot, end }] = await planRestore(this.archive, workload.client.clusterId, undefined);
      if (snapshot?.last.nextOffset !== end.nextOffset) return false;
      const bytes = [snapshot.file, ...snapshot.attachments].reduce((sum, file) => sum + file.bytes, 0);
      this.snapshot = { bytes, historyBytes: this.bytes };
      return true;
    });
  }

  sizes(): string[] {
    const { transfers, bytes, snapshot } = this;
    const mebibytes = [bytes, snapshot.bytes, bytes - snapshot.historyBytes].map((size) => Math.round(size / MIB));
    return [transfers, ...mebibytes].map((figure) => figure.toLocaleString('en'));
  }
}

async function timeRestore(url: string, dataDir: string): Promise<[seconds: string, peakMemory: number]> {
  const startedAt = performance.now();
  const flags = ['restore', '--from', url, '--data-dir', dataDir, '--quiet'];
  const child = spawn(process.execPath, [PROGRAM, ...flags], {
    stdio: ['ignore', 'ignore', 'inherit'],
    timeout: TIMEOUT_MS,
  });
  let peak = 0;
  const polling = setInterval(() => (peak = Math.max(peak, memoryOf(child.pid).peak)), POLL_MS);
  await once(child, 'exit').finally(() => clearInterval(polling));
  if (child.exitCode !== 0) throw new Error(`The restore failed with status ${child.exitCode}.`);
  const seconds = (performance.now() - startedAt) / 1_000;
  rmSync(dataDir, { recursive: true });
  return [seconds.toFixed(1), peak];
}
