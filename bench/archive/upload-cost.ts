/** Measures what archiving costs while packed rows are written. */
import { runStep } from '../../src/bench/load/suite';
import { type Rounds, runAlternating } from '../load/alternating-runs';
import { cpuSecondsOf } from '../process-usage';
import { type LoadedCluster, untilArchived, withCluster } from './loaded-cluster';

const WARM_UP_SECONDS = 2;

interface Cost {
  readonly transfers: number;
  readonly rate: number;
  /** CPU time of all nodes per transfer, until the transfers are archived. */
  readonly cpuMicros: number;
}

export function measureUploadCost(url: string, rounds: Rounds): Promise<string[]> {
  return withCluster(3, [], rounds.signal, (plain) =>
    withCluster(3, ['--archive-url', url], rounds.signal, (archiving) => compare([plain, archiving], rounds)),
  );
}

/** Compares totals, because a median would leave out the rounds in which a snapshot is uploaded. */
async function compare(clusters: readonly LoadedCluster[], rounds: Rounds): Promise<string[]> {
  const loads = clusters.map(
    ({ workload }) =>
      (seconds: number) =>
        runStep(workload, 'packed-8', seconds),
  );
  const cpuSeconds = async (): Promise<number[]> => {
    // The last few MiB of the log wait for the next interval, and are not worth waiting for.
    for (const { cluster } of clusters) await untilArchived(cluster, Infinity);
    return clusters.map(({ cluster }) => cluster.nodes.reduce((sum, { pid }) => sum + cpuSecondsOf(pid), 0));
  };
  for (const load of loads) await load(WARM_UP_SECONDS);
  const before = await cpuSeconds();
  const results = await runAlternating(loads, rounds);
  const after = await cpuSeconds();
  const [without, archived] = results.map((ofCluster, i) => {
    const transfers = ofCluster.reduce((sum, { items }) => sum + items, 0);
    const seconds = ofCluster.reduce((sum, { items, perSecond }) => sum + items / perSecond, 0);
    return { transfers, rate: transfers / seconds, cpuMicros: ((after[i]! - before[i]!) * 1e6) / transfers };
  }) as [Cost, Cost];
  const ratio = (figure: keyof Cost): string => (archived[figure] / without[figure]).toFixed(3);
  return [
    `Packed rows on three nodes, totals of ${results[0]?.length} rounds.`,
    `without an archive: ${costText(without)}`,
    `with an archive: ${costText(archived)}`,
    `with an archive, the rate is ${ratio('rate')} and the CPU time ${ratio('cpuMicros')} times that without`,
  ];
}

function costText({ transfers, rate, cpuMicros }: Cost): string {
  const perSecond = Math.round(rate).toLocaleString('en');
  return `${transfers.toLocaleString('en')} transfers, ${perSecond}/s, ${cpuMicros.toFixed(2)} µs of CPU per transfer`;
}
