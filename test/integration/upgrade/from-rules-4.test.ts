import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PROGRAM_PATH } from '../../../src/bench/node-process';
import { LedgerClient } from '../../../src/client';
import { RULES_VERSIONS } from '../../../src/ledger/rules-versions';
import { type GroupStatus } from '../../../src/proto/generated/cluster-v1';
import { expectEventsToGiveBalances } from '../../events/event-ledger';
import { ClusterProcess, STEADY } from '../../support/cluster-process';
import { testUnless } from '../../support/optional-tests';
import { buildRelease, missingCommit } from '../../support/released-build';
import { Caller } from './caller';
import { GrpcNodes } from './grpc-nodes';
import { until } from '../../support/until';

const RELEASE = '7baa989';
const NODES = [0, 1, 2];
/** Each caller prepares one of these under the old rules, and makes the calls under the new rules. */
const LATER_CALLS = [
  ['adjust', 'label', 'post'],
  ['post', 'void'],
  ['label', 'reversal', 'reversal'],
  ['capture', 'refund', 'release'],
  ['refund', 'refund'],
  ['release', 'capture'],
  ['capture', 'capture', 'refund'],
];

let folder: string | undefined;
let cluster: ClusterProcess;
let nodes: GrpcNodes;

afterAll(async () => {
  nodes?.close();
  await cluster?.close();
  if (folder) rmSync(folder, { recursive: true });
});

function groupsByNode(state_hash = false): Promise<GroupStatus[][]> {
  return Promise.all(
    NODES.map(async (i) => (await nodes.answer({ method: 'Status', request: { state_hash } }, i)).groups),
  );
}

async function rulesVersions(): Promise<string> {
  return [...new Set((await groupsByNode()).flat().map((group) => group.rules_version))].join();
}

async function upgrade(callers: readonly Caller[]): Promise<void> {
  const logs = (): string => cluster.logs();
  const untilAllProgress = (): Promise<void> => {
    const before = callers.map(({ scenes }) => scenes);
    return until(
      'every caller has made progress',
      () => callers.every(({ scenes }, i) => scenes > before[i]! + 1),
      logs,
    );
  };
  for (const i of NODES) {
    await untilAllProgress();
    expect(await rulesVersions()).toBe('4');
    // A node that is killed leaves its requests half done, and a node of either release may have to finish them.
    await (i === 0 ? cluster.stop(i) : cluster.kill9(i));
    cluster.node(i).program = PROGRAM_PATH;
    await cluster.restart(i);
  }
  await until('the newest rules are active', async () => (await rulesVersions()) === `${RULES_VERSIONS.length}`, logs);
  await untilAllProgress();
}

testUnless(
  missingCommit(RELEASE),
  'a rolling upgrade loses and repeats none of the cross-partition requests in flight',
  async () => {
    folder = mkdtempSync(join(tmpdir(), 'ledger-release-'));
    const program = buildRelease(RELEASE, folder);
    cluster = await ClusterProcess.start({ nodes: NODES.length, program, flags: ['--partitions', '4', ...STEADY] });
    nodes = new GrpcNodes(cluster.addresses);
    const callers = LATER_CALLS.map((_, number) => new Caller(nodes, number));
    const laterCalls = await Promise.all(callers.map((caller, i) => caller.prepare(LATER_CALLS[i]!)));

    let isOver = false;
    const load = callers.map((caller) => caller.run(() => isOver));
    await Promise.all([...load, upgrade(callers).finally(() => (isOver = true))]);
    await Promise.all(laterCalls.map((makeCalls) => makeCalls()));
    await Promise.all(callers.map((caller) => caller.repeatAll()));
    for (const caller of callers) await caller.expectAnswersOfOnePartition();

    await until(
      'nothing is in flight',
      async () => (await nodes.answer({ method: 'ListSagas', request: {} })).sagas.length === 0,
    );
    const client = await LedgerClient.connect({
      addresses: cluster.addresses,
      timeoutMs: 120_000,
      attemptTimeoutMs: 60_000,
    });
    await expectEventsToGiveBalances(client).finally(() => client.close());
    await until('the nodes have equal states', async () => {
      const states = (await groupsByNode(true)).map((groups) =>
        groups
          .map((group) => group.state_hash)
          .sort()
          .join(),
      );
      return new Set(states).size === 1;
    });
    // This node ran the old release longest, so the replay checks the most outcomes of that release.
    await cluster.stop(2);
    const verified = spawnSync(process.execPath, [PROGRAM_PATH, 'verify', '--data-dir', cluster.node(2).dataDir], {
      encoding: 'utf8',
    });
    expect([verified.stdout, verified.status]).toEqual([expect.stringContaining('clean'), 0]);
  },
);
