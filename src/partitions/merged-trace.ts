import { type WriteTrace } from '../group/node-port';

/**
 * Merges the traces of several calls that share one write, ignoring duplicates. Returns undefined if no call is traced.
 */
export function mergedTrace(traces: readonly WriteTrace[]): WriteTrace | undefined {
  if (traces.length <= 1) return traces[0];
  const different = [...new Set(traces)];
  return {
    parents: different.flatMap(({ parents }) => parents),
    wrote: (group, index, parts) => different.forEach((trace) => trace.wrote(group, index, parts)),
  };
}
