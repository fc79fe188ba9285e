import { loadavg } from 'node:os';
import { ClusterProcess } from '../../src/bench/cluster-process';
import { SteadyWriter } from '../load/steady-writer';

const NODES = 3;
const CALLERS = 16;
/** The measurement fails if a write gets no response for this long. */
const TIMEOUT_MS = 30_000;
/** The cluster counts as recovered after this many acknowledged transfers. */
const RECOVERY_TRANSFERS = 200;

/** How the leader's process ends. */
type StopMethod = 'killed' | 'stopped';

interface FailoverOptions {
  readonly kills: number;
  readonly stops: number;
  /** Flags for every node. */
  readonly flags?: readonly string[];
  readonly signal: AbortSignal;
  readonly onStep: (name: string) => void;
}

interface FailoverRun {
  readonly loss: StopMethod;
  /** For each leader failure, the longest time in milliseconds without an acknowledged write. */
  readonly silences: readonly number[];
  /** The machine's one-minute load average at the end. */
  readonly load: number;
}

/**
 * Repeatedly stops the leader while writes continue, first with SIGKILL and then with SIGTERM, and measures how long no
 * write is acknowledged. After each failure, it restarts the node and waits until it is ready.
 */
export async function measureFailover(options: FailoverOptions): Promise<FailoverRun[]> {
  options.onStep(`start of ${NODES} nodes`);
  const cluster = await ClusterProcess.start({
    nodes: NODES,
    flags: ['--log-level', 'info', ...(options.flags ?? [])],
  });
  try {
    const writer = await SteadyWriter.start(cluster.addresses, CALLERS, TIMEOUT_MS);
    const runs = [
      await stopLeaders('killed', options.kills, cluster, writer, options),
      await stopLeaders('stopped', options.stops, cluster, writer, options),
    ];
    await writer.stop();
    return runs.filter((run) => run.silences.length > 0);
  } catch (error) {
    throw new Error(`The measurement failed.\n${cluster.logs()}`, { cause: error });
  } finally {
    await cluster.close();
  }
}

async function stopLeaders(
  loss: StopMethod,
  times: number,
  cluster: ClusterProcess,
  writer: SteadyWriter,
  { signal, onStep }: FailoverOptions,
): Promise<FailoverRun> {
  const silences: number[] = [];
  for (let n = 1; n <= times && !signal.aborted; n++) {
    await writer.untilAcknowledged(RECOVERY_TRANSFERS, TIMEOUT_MS);
    const leader = await cluster.leader();
    writer.beginWatch();
    await (loss === 'killed' ? cluster.kill9(leader) : cluster.stop(leader));
    await writer.untilAcknowledged(RECOVERY_TRANSFERS, TIMEOUT_MS);
    const { from, to } = writer.endWatch();
    silences.push(to - from);
    onStep(`leader ${loss}, ${n} of ${times}: ${Math.round(to - from)} ms`);
    await cluster.restart(leader);
    await cluster.untilVoters(NODES);
  }
  return { loss, silences, load: loadavg()[0]! };
}

/** Returns one line for each way of stopping the leader. */
export function failoverText(runs: readonly FailoverRun[]): string {
  return runs
    .map(({ loss, silences, load }) => {
      const sorted = [...silences].sort((a, b) => a - b);
      const percentile = (share: number): number => Math.round(sorted[Math.ceil(share * sorted.length) - 1]!);
      const how = loss === 'killed' ? 'kill -9' : 'SIGTERM';
      return (
        `${sorted.length} leaders, ${how}: without an acknowledged write for ${percentile(0.5)} ms (median), ` +
        `${percentile(0.9)} ms (90th percentile), ${percentile(1)} ms (worst); load average ${load.toFixed(1)}`
      );
    })
    .join('\n');
}
