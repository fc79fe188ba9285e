import type { GroupRuntime } from '../../group/group-runtime';
import { REPLICAS } from '../../ledger/metadata/replication';
import type { DamagedFile } from '../../log/repair/file-repairs';
import type { CertificateExpiry } from '../../security/live-certificates';
import type { Cluster, HealthProblem } from '../../service/backend';
import { HEALTH_CHECKS, type HealthCheck } from '../../service/cluster/health';
import type { NodeConfig } from '../config/node-config';
import type { ConsumerWatch } from '../consumer-watch';
import type { ConfirmationRequest } from '../copies/copy-check';
import { STUCK_AFTER_MS } from '../groups/stuck-partitions';
import type { RatedUse } from '../memory/memory-monitor';
import type { LagTrend } from '../../webhooks/lag-trend';
import { checkAudit } from './audit-checks';
import type { BrokenInvariants } from './broken-invariants';
import { checkFiles } from './damage-checks';
import { checkMeasuring, checkUnreadRecords, checkWaitingRecords, checkWebhooks } from './consumer-checks';
import { type Finding, groupsText } from './finding';
import { checkFitness } from './fitness-checks';
import { checkLinks, checkZones, type OtherClusters } from './network-checks';
import { checkReplicas } from './replica-checks';
import {
  checkArchive,
  checkCertificates,
  checkConversion,
  checkDisk,
  checkMemory,
  checkProjection,
  checkSizes,
} from './resource-checks';
import { checkTimeLeft, type Forecast } from './time-left';

export interface CheckedNode {
  readonly config: NodeConfig;
  readonly cluster: Cluster & { readonly consumerWatch: ConsumerWatch };
  readonly ledgerPartitions: number;
  /** The groups on this node, beginning with group 0. */
  readonly groups: () => readonly GroupRuntime[];
  readonly damagedFiles: () => readonly DamagedFile[];
  readonly forecasts: () => readonly Forecast[];
  readonly stuckPartitions: () => readonly number[];
  readonly brokenInvariants: BrokenInvariants;
  readonly otherClusters: OtherClusters;
  readonly memory: () => readonly RatedUse[];
  readonly webhookLags?: () => ReadonlyMap<string, LagTrend> | undefined;
  readonly confirmationRequest: () => ConfirmationRequest | undefined;
  readonly conversionProblem: () => string | undefined;
  readonly projectionStalledMs: () => number;
  readonly certificateExpiries: () => readonly CertificateExpiry[];
}

const MAX_PROBLEMS_PER_CAUSE = 20;

/** Runs the checks that need no other node. They use no disk or network, so they answer when those hang. */
export function nodeProblems(node: CheckedNode): HealthProblem[] {
  const { config, cluster, ledgerPartitions } = node;
  const groups = node.groups();
  const status = cluster.status();
  const forecasts = node.forecasts();
  const members = cluster.members();
  const request = node.confirmationRequest();
  const isSpread =
    ledgerPartitions > 1 && members.length > REPLICAS && groups[0]!.machine.reader.replication()?.replicas === REPLICAS;
  const findings: Record<HealthCheck, Iterable<Finding>> = {
    // Only the reports of all members together show whether a group has a majority.
    quorum: checkProgress(node.stuckPartitions(), ledgerPartitions),
    replicas: [
      ...(request ? [{ cause: 'node_unconfirmed', ...request }] : []),
      ...checkReadiness(cluster),
      ...checkReplicas(groups, ledgerPartitions),
      ...node.brokenInvariants.findings(),
      ...checkFitness(groups, ledgerPartitions),
      ...checkLinks(groups[0]!.peerMonitor, members, config.electionTimeout[0], isSpread),
      ...node.otherClusters.findings(),
      ...checkZones(groups, members, ledgerPartitions),
    ],
    disks: [
      ...checkDisk(groups, config.segmentBytes),
      ...checkTimeLeft(forecasts, 'disk'),
      ...checkFiles(config.dataDir, node.damagedFiles()),
    ],
    memory: [
      ...checkMemory(node.memory()),
      ...groups.flatMap(({ id, machine }) => [...checkSizes(id, machine)]),
      ...checkTimeLeft(forecasts, 'memory', 'rows'),
    ],
    projection: [
      ...checkProjection(status.projection, status.projectionLagRecords, node.projectionStalledMs()),
      ...checkConversion(node.conversionProblem()),
    ],
    archive: checkArchive(status.archive, config.archiveInterval),
    consumers: [
      ...checkWebhooks(groups[0]!, node.webhookLags?.()),
      ...checkUnreadRecords(groups, (status.archive?.state ?? 'off') !== 'off'),
      ...checkMeasuring(cluster.consumerWatch.failure),
      ...checkWaitingRecords(cluster.consumerWatch.oldest(), groups[0]!.machine.reader.catalog.webhooks()),
    ],
    certificates: checkCertificates(node.certificateExpiries(), Date.now()),
    audit: checkAudit(cluster.auditor?.differences ?? []),
  };
  const counts = new Map<string, number>();
  const isWithinLimit = ({ cause }: Finding): boolean => {
    const count = (counts.get(cause) ?? 0) + 1;
    counts.set(cause, count);
    return count <= MAX_PROBLEMS_PER_CAUSE;
  };
  return HEALTH_CHECKS.flatMap((check) =>
    [...findings[check]].filter(isWithinLimit).map((finding) => ({ check, node: config.nodeName, ...finding })),
  );
}

function* checkProgress(stuck: readonly number[], ledgerPartitions: number): Iterable<Finding> {
  if (stuck.length === 0) return;
  yield {
    cause: 'cross_partition_stuck',
    message: `Cross-partition requests have made no progress in ${groupsText(stuck, ledgerPartitions)} for more than ${STUCK_AFTER_MS / 1_000} s.`,
    advice:
      'They continue by themselves once every partition has a leader that the other leaders can reach. ' +
      '"ledger status" shows the leaders, and "ledger saga list" shows the waiting transfers.',
  };
}

function* checkReadiness(cluster: Cluster): Iterable<Finding> {
  const { ready, reason } = cluster.readiness();
  if (ready) return;
  yield {
    cause: 'node_not_ready',
    message: `The node is not ready: ${reason}.`,
    advice: 'If this lasts, read its log and check its connections to the other nodes.',
  };
}

/** The problems of a node that cannot open group 0 because of these files. */
export function startupProblems({ dataDir, nodeName }: NodeConfig, damaged: readonly DamagedFile[]): HealthProblem[] {
  return [...checkFiles(dataDir, damaged)].map((finding) => ({ check: 'disks', node: nodeName, ...finding }));
}
