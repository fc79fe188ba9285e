/** Three nodes that begin with an earlier release, and that are restarted with other programs while they serve. */
import { spawnSync } from 'node:child_process';
import { PROGRAM_PATH } from '../../../src/bench/node-process';
import { LedgerClient } from '../../../src/client';
import { type GroupStatus } from '../../../src/proto/generated/cluster-v1';
import { expectEventsToGiveBalances } from '../../events/event-ledger';
import { type ClusterOptions, ClusterProcess, STEADY } from '../../support/cluster-process';
import { until } from '../../support/until';
import { Caller } from './caller';
import { GrpcNodes } from './grpc-nodes';
import { SLOW_HEARTBEATS } from '../../support/slow-heartbeats';
import { testSize } from '../../support/test-size';

export const NODES = [0, 1, 2];
/** Each caller begins this many scenes between two restarts, and one more during each restart. */
const SCENES_PER_STEP = testSize(1, 4);

export class ServingCluster {
  readonly nodes: GrpcNodes;
  private callers: readonly Caller[] = [];

  private constructor(readonly cluster: ClusterProcess) {
    this.nodes = new GrpcNodes(cluster.addresses);
  }

  static async start(options: Omit<ClusterOptions, 'nodes'>): Promise<ServingCluster> {
    const flags = ['--partitions', `${testSize(2, 4)}`, ...STEADY, ...SLOW_HEARTBEATS, ...(options.flags ?? [])];
    return new ServingCluster(await ClusterProcess.start({ ...options, nodes: NODES.length, flags }));
  }

  /**
   * Runs `steps` under load, and then checks all answers, the events and the stored data.
   * @param laterCalls for each caller, the calls that it prepares before the steps, and makes after them
   */
  async serveDuring(laterCalls: readonly (readonly string[])[], steps: () => Promise<void>): Promise<void> {
    const callers = (this.callers = laterCalls.map((_, number) => new Caller(this.nodes, number)));
    const prepared = await Promise.all(callers.map((caller, i) => caller.prepare(laterCalls[i]!)));
    let isOver = false;
    const load = callers.map((caller) => caller.run(() => isOver));
    await Promise.all([...load, steps().finally(() => (isOver = true))]);
    await Promise.all(prepared.map((makeCalls) => makeCalls()));
    await Promise.all(callers.map((caller) => caller.repeatAll()));
    for (const caller of callers) await caller.expectAnswersOfOnePartition();
    await this.expectEqualAndCleanNodes();
  }

  /**
   * A node that is killed leaves its requests half done, and a node of either release may have to finish them.
   * @param holding the nodes that hold the rules at the active version
   */
  async restartEach(
    program: string,
    activeVersion: number,
    holding: readonly number[],
    nodes: readonly number[],
  ): Promise<void> {
    const { cluster } = this;
    for (const i of nodes) {
      await this.untilAllProgress();
      expect(await this.rulesVersions()).toBe(`${activeVersion}`);
      // Full load while a node starts would only slow down that start.
      this.allowScenes(1);
      await (i === 0 ? cluster.stop(i) : cluster.kill9(i));
      const hold = holding.includes(i) ? [`--max-rules-version=${activeVersion}`] : [];
      Object.assign(cluster.node(i), { program, flags: [...this.flagsOf(i), ...hold] });
      await cluster.restart(i);
    }
  }

  /** Lets each caller finish its scene and play this many more. */
  allowScenes(count: number): void {
    for (const caller of this.callers) caller.allowedScenes = caller.scenes + count;
  }

  async untilRules(version: number): Promise<void> {
    const isActive = async (): Promise<boolean> => (await this.rulesVersions()) === `${version}`;
    await until(`all groups apply rules version ${version}`, isActive, () => this.cluster.logs());
    await this.untilAllProgress();
  }

  async close(): Promise<void> {
    this.nodes.close();
    await this.cluster.close();
  }

  private flagsOf(i: number): string[] {
    return this.cluster.node(i).flags.filter((flag) => !flag.startsWith('--max-rules-version='));
  }

  private untilAllProgress(): Promise<void> {
    const before = this.callers.map(({ scenes }) => scenes);
    this.allowScenes(SCENES_PER_STEP);
    return until(
      'every caller has made progress',
      () => this.callers.every(({ scenes }, i) => scenes >= before[i]! + SCENES_PER_STEP),
      () => this.cluster.logs(),
    );
  }

  private groupsByNode(state_hash = false): Promise<GroupStatus[][]> {
    return Promise.all(
      NODES.map(async (i) => (await this.nodes.answer({ method: 'Status', request: { state_hash } }, i)).groups),
    );
  }

  private async rulesVersions(): Promise<string> {
    return [...new Set((await this.groupsByNode()).flat().map((group) => group.rules_version))].join();
  }

  private async expectEqualAndCleanNodes(): Promise<void> {
    const { cluster, nodes } = this;
    await until(
      'nothing is in flight',
      async () => (await nodes.answer({ method: 'ListSagas', request: {} })).sagas.length === 0,
    );
    const client = await LedgerClient.connect({
      addresses: cluster.addresses,
      timeoutMs: 120_000,
      attemptTimeoutMs: 60_000,
      refusals: 'return',
    });
    await expectEventsToGiveBalances(client).finally(() => client.close());
    await until('the nodes have equal states', async () => {
      const states = (await this.groupsByNode(true)).map((groups) =>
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
  }
}
