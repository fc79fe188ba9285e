/** The cluster that the suites of three-nodes.test.ts share. Each suite has its own accounts. */
import { ClusterInProcess, STEADY } from '../../support/cluster-process';

export let cluster: ClusterInProcess;

beforeAll(async () => {
  cluster = await ClusterInProcess.start({ nodes: 3, flags: STEADY });
});

afterAll(() => cluster?.close());
