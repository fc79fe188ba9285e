import { LedgerClient, type ServerStatus } from '../../src/client';
import type { FaultCounts } from '../simulator/fault-counts';
import { SeededRandom } from '../support/seeded-random';
import { Acknowledged } from './acknowledged';
import { Filler } from './filler';
import { Findings, type Finding } from './findings';
import { LogFollower } from './log-follower';
import { SoakCallers } from './soak-callers';
import { SoakCluster } from './soak-cluster';
import { SoakFaults } from './soak-faults';

const CALLERS = 12;
const SAMPLE_INTERVAL_MS = 250;
const MAX_LOG_BYTES = 16 << 20;
const CALM_MS = 180_000;
/** A node that needs more memory than this for such a small ledger has a leak. */
const MAX_MEMORY_MIB = 1_024;

export interface SoakOptions {
  readonly seed: number;
  readonly nodes: number;
  readonly seconds: number;
  readonly signal: AbortSignal;
  /** Called with a description of each injected fault. */
  readonly onFault: (text: string) => void;
}

export interface SoakReport {
  readonly findings: readonly Finding[];
  readonly faults: FaultCounts;
  readonly transfers: number;
  readonly reads: number;
  readonly records: number;
  readonly checkedOperations: number;
  readonly undecidedAccounts: number;
  readonly unanswered: number;
  /** Peak memory use of each node over all its restarts, in MiB. */
  readonly memory: readonly number[];
}

/**
 * Runs real nodes and clients under injected faults for a while, then heals all faults and checks that the nodes agree.
 * The seed determines the faults but not their effects, which depend on process and disk timing.
 */
export async function soak(options: SoakOptions): Promise<SoakReport> {
  const findings = new Findings();
  const cluster = await SoakCluster.start(options.nodes, new SeededRandom(options.seed), findings);
  try {
    return await run(cluster, findings, options);
  } finally {
    await cluster.close();
  }
}

async function run(cluster: SoakCluster, findings: Findings, options: SoakOptions): Promise<SoakReport> {
  const { seed, seconds, signal, onFault } = options;
  const acknowledged = new Acknowledged(findings);
  const { addresses } = cluster;
  const random = new SeededRandom(seed + 1);
  const callers = await SoakCallers.start(addresses, { callers: CALLERS, acknowledged, findings, random });
  const follower = await LogFollower.start(addresses, acknowledged, findings);
  const filler = await Filler.start(addresses, findings);
  const operator = await LedgerClient.connect({
    addresses,
    refreshIntervalMs: 500,
    timeoutMs: CALM_MS,
    refusals: 'return',
  });
  const faults = new SoakFaults(cluster, operator, new SeededRandom(seed + 2), onFault);
  const until = performance.now() + seconds * 1_000;
  while (performance.now() < until && !signal.aborted) {
    for (const node of cluster.nodes) node.sample();
    await pause(SAMPLE_INTERVAL_MS);
  }
  onFault('everything heals');
  await faults.heal();
  await Promise.all([callers.stop(), filler.stop()]);
  await follower.untilEnd(CALM_MS);
  await follower.stop();
  acknowledged.compare();
  await expectAgreement(operator, cluster.nodes.length, findings);
  for (const { message } of (await operator.audit()).differences) findings.add('audit', message);
  await operator.close();
  for (const node of cluster.nodes) {
    node.sample();
    const alarm = /.*the audit (has failed|ended early).*/.exec(node.process.log(MAX_LOG_BYTES));
    if (alarm) findings.add('audit', `${node.name} has logged: ${alarm[0]}`);
    if (node.peakMemory > MAX_MEMORY_MIB) findings.add('memory', `${node.name} held ${node.peakMemory} MiB`);
  }
  return {
    findings: findings.all,
    faults: faults.counts,
    transfers: acknowledged.transfers,
    records: follower.records,
    memory: cluster.nodes.map(({ peakMemory: mostMemory }) => mostMemory),
    reads: callers.reads,
    checkedOperations: callers.checkedOperations,
    undecidedAccounts: callers.undecidedAccounts,
    unanswered: callers.unanswered,
  };
}

/** Checks that all nodes converge to the same state once writes have stopped. */
async function expectAgreement(client: LedgerClient<'return'>, nodes: number, findings: Findings): Promise<void> {
  const deadline = performance.now() + CALM_MS;
  let seen: string[] = [];
  while (performance.now() < deadline) {
    const answers = await client.status({ stateHash: true }).catch((): ServerStatus[] => []);
    const groups = answers.flatMap(({ status }) => status?.groups ?? []);
    seen = groups.map(({ appliedIndex, stateHash }) => `${appliedIndex} ${stateHash}`);
    if (groups.length === nodes && new Set(groups.map(({ appliedIndex }) => appliedIndex)).size === 1) {
      if (new Set(seen).size > 1) break;
      return;
    }
    await pause(SAMPLE_INTERVAL_MS);
  }
  findings.add('agreement', `the nodes do not come to one state: ${seen.join(', ')}`);
}

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
