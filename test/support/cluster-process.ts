/** Real clusters for tests: the same processes that the benchmark measures. Build first (`npm run build`). */
export { ClusterProcess, type ClusterOptions } from '../../src/bench/cluster-process';

/**
 * Flags that keep the leader stable however busy the machine is, for tests that must not have unplanned elections. A
 * leader whose process exits is still replaced as quickly as with the default flags.
 */
export const STEADY: readonly string[] = ['--election-timeout', '5s-10s'];
