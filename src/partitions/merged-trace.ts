import { type WriteTrace } from '../group/node-port';

/**
 * Merges the traces of several calls that share one write, ignoring duplicates. Returns undefined if no call is traced.
 */
export function mergedTrace(traces: readonly WriteTrace[]): WriteTrace | undefined {
  if (traces.length <= 1) return traces[0];
  const distinct = [...new Set(traces)];
  return {
    parents: distinct.flatMap(({ parents }) => parents),
    onApplied: (group, index, phases) => distinct.forEach((trace) => trace.onApplied(group, index, phases)),
  };
}
