/** Counters of the nodes, read from their metrics. */
export interface Counters {
  /** Number of fsyncs on the leader. */
  readonly fsyncs: number;
  /** Number of batches appended on the leader. */
  readonly batches: number;
  /** Total CPU time of all nodes. */
  readonly serverCpuSeconds: number;
}

/**
 * Extracts the counters from the nodes' metrics.
 * @param leader the text of the leader's /metrics
 * @param all the texts of /metrics of all nodes, including the leader
 */
export function parseCounters(leader: string, all: readonly string[]): Counters {
  return {
    fsyncs: sumOf(leader, 'ledger_log_fsyncs_total'),
    batches: sumOf(leader, 'ledger_log_batches_total'),
    serverCpuSeconds: all.reduce((sum, metrics) => sum + sumOf(metrics, 'process_cpu_seconds_total'), 0),
  };
}

/** The sum of a metric over all its labels; NaN if it is missing. */
export function valueOf(metrics: string, name: string): number {
  return metrics.includes(`\n${name}`) ? sumOf(metrics, name) : Number.NaN;
}

function sumOf(metrics: string, name: string): number {
  let sum = 0;
  for (const line of metrics.split('\n')) {
    if (!line.startsWith(name)) continue;
    const rest = line.slice(name.length);
    if (rest.startsWith('{') || rest.startsWith(' ')) sum += Number(rest.slice(rest.lastIndexOf(' ')));
  }
  return sum;
}
