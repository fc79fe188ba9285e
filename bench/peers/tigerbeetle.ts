/** TigerBeetle: batches of transfers, made by its own load generator. */
import { execFile } from 'node:child_process';
import { rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { freePorts } from '../../src/bench/free-ports';
import { type LoadResult } from '../../src/bench/load/closed-loop';
import { type Peer, type PeerCluster, type PeerOptions } from './peer';
import { PeerProcess } from './peer-process';

const run = promisify(execFile);
const FIRST_RUN_TRANSFERS = 200_000;
const MAX_RUN_TRANSFERS = 1_000_000;
const BATCH = 8_190;
/** A replica's file never shrinks. Once it exceeds this size, the next run gets a new cluster. */
const RENEWAL_BYTES = 3 * 2 ** 30;
/** A replica exits rather than let its file grow beyond this size. */
const STORAGE_LIMIT = '8GiB';
/** The load generator waits forever for replicas that have exited. */
const RUN_TIMEOUT_MS = 300_000;
const BLOCK_BYTES = 512;
/** A million accounts would only just fit into the default cache, whose sets overflow before it is full. */
const CACHES = ['--cache-grid=1GiB', '--cache-accounts=512MiB'];

export const tigerbeetle: Peer = {
  title: 'TigerBeetle',
  program: { name: 'tigerbeetle', versionArgument: 'version' },
  start,
};

interface Replicas {
  readonly addresses: string;
  isFull(): boolean;
  /** Stops the replicas and removes their files. */
  remove(): Promise<void>;
}

async function start(options: PeerOptions): Promise<PeerCluster> {
  let replicas = await startReplicas(options);
  let perSecond: number | undefined;
  const load = async (transfers: number, clients: number): Promise<LoadResult> => {
    const size = [`--account-count=${options.accounts}`, `--transfer-count=${transfers}`, `--clients=${clients}`];
    const args = ['benchmark', `--addresses=${replicas.addresses}`, ...size, '--query-count=0', '--no-history'];
    const { stdout } = await run(options.command, args, { signal: options.signal, timeout: RUN_TIMEOUT_MS });
    return parseBenchmarkOutput(stdout, transfers);
  };
  return {
    async prepare({ inFlight }) {
      return async (seconds) => {
        if (replicas.isFull()) {
          await replicas.remove();
          replicas = await startReplicas(options);
          perSecond = undefined;
        }
        // The load generator takes a number of transfers, not a duration. The first run gives the rate from which that
        // number is estimated, and warms up a new cluster.
        perSecond ??= (await load(FIRST_RUN_TRANSFERS, inFlight)).perSecond;
        const result = await load(Math.min(MAX_RUN_TRANSFERS, Math.ceil(perSecond * seconds)), inFlight);
        ({ perSecond } = result);
        return result;
      };
    },
    close: () => replicas.remove(),
  };
}

async function startReplicas({ nodes, folder, command, signal }: PeerOptions): Promise<Replicas> {
  const ports = await freePorts(nodes);
  const addresses = ports.map((port) => `127.0.0.1:${port}`).join(',');
  const files = ports.map((_, i) => join(folder, `0_${i}.tigerbeetle`));
  for (const [i, file] of files.entries()) {
    await run(command, ['format', '--cluster=0', `--replica=${i}`, `--replica-count=${nodes}`, file], { signal });
  }
  const flags = [`--addresses=${addresses}`, ...CACHES, '--experimental', `--limit-storage=${STORAGE_LIMIT}`];
  const processes = files.map((file) => PeerProcess.start(command, ['start', ...flags, file], `${file}.log`));
  return {
    addresses,
    isFull: () => files.some((file) => statSync(file).blocks * BLOCK_BYTES > RENEWAL_BYTES),
    async remove() {
      await Promise.all(processes.map((child) => child.kill()));
      for (const file of files) rmSync(file, { force: true });
    },
  };
}

/** Parses the output of `tigerbeetle benchmark`. */
export function parseBenchmarkOutput(text: string, transfers: number): LoadResult {
  const numberAfter = (pattern: RegExp): number => {
    const [, found] = pattern.exec(text) ?? [];
    if (found === undefined) throw new Error(`TigerBeetle's benchmark printed no ${pattern.source}:\n${text}`);
    return Number(found);
  };
  const perSecond = numberAfter(/load accepted = (\d+) tx\/s/);
  return {
    items: transfers,
    calls: Math.ceil(transfers / BATCH),
    seconds: transfers / perSecond,
    perSecond,
    p50Ms: numberAfter(/batch latency p50 *= (\d+)/),
    p99Ms: numberAfter(/batch latency p99 *= (\d+)/),
  };
}
