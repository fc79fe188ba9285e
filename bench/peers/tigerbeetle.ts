/** TigerBeetle: batches of transfers, made by its own load generator. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { freePorts } from '../../src/bench/free-ports';
import { type LoadResult } from '../../src/bench/load/closed-loop';
import { type Peer, type PeerCluster, type PeerOptions } from './peer';
import { PeerProcess } from './peer-process';

const run = promisify(execFile);
const ACCOUNTS = 1_000;
const CALIBRATION_TRANSFERS = 500_000;
const BATCH = 8_190;

export const tigerbeetle: Peer = { command: 'tigerbeetle', steps: [['packed-8', 8]], start };

async function start({ nodes, folder, command, signal }: PeerOptions): Promise<PeerCluster> {
  const ports = await freePorts(nodes);
  const addresses = ports.map((port) => `127.0.0.1:${port}`).join(',');
  const files = ports.map((_, i) => join(folder, `0_${i}.tigerbeetle`));
  for (const [i, file] of files.entries()) {
    await run(command, ['format', '--cluster=0', `--replica=${i}`, `--replica-count=${nodes}`, file], { signal });
  }
  const processes = files.map((file) =>
    PeerProcess.start(command, ['start', `--addresses=${addresses}`, '--cache-grid=1GiB', file], `${file}.log`),
  );
  let perSecond: number | undefined;
  const load = (transfers: number, clients: number): Promise<LoadResult> =>
    measure(command, addresses, { transfers, clients }, signal);
  return {
    run: async (inFlight, seconds) => {
      // TigerBeetle's load generator takes a number of transfers rather than a duration, so estimate the number from
      // the last rate.
      perSecond ??= (await load(CALIBRATION_TRANSFERS, inFlight)).perSecond;
      const result = await load(Math.ceil(perSecond * seconds), inFlight);
      ({ perSecond } = result);
      return result;
    },
    close: async () => {
      await Promise.all(processes.map((child) => child.kill()));
    },
  };
}

async function measure(
  command: string,
  addresses: string,
  { transfers, clients }: { readonly transfers: number; readonly clients: number },
  signal: AbortSignal,
): Promise<LoadResult> {
  const size = [`--account-count=${ACCOUNTS}`, `--transfer-count=${transfers}`, `--clients=${clients}`];
  const args = ['benchmark', `--addresses=${addresses}`, ...size, '--query-count=0', '--no-history'];
  const { stdout } = await run(command, args, { signal });
  return parseBenchmarkOutput(stdout, transfers);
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
