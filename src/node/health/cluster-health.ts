import { setTimeout as pause } from 'node:timers/promises';
import { AUDIT_PENDING } from '../../audit/difference';
import { decodeBody, encodeJson, PEER_CALLS } from '../../group/peers/peer-calls';
import { waitAtMost } from '../../platform/waiting';
import { CallError } from '../../raft/transport/call-error';
import { unknownMethodError } from '../../raft/transport/call-server';
import type { PeerTransport } from '../../raft/transport/peer-transport';
import type { HealthProblem } from '../../service/backend';
import { FIRST_GROUP } from '../data/data-directory';
import { combineReports, type MemberAnswer, type NodeReport, REPORT_SCHEMA } from './combine-reports';
import { isFrozen } from './frozen-process';
import { type CheckedNode, nodeProblems } from './node-problems';

/** A member that takes longer to answer counts as down. */
const ANSWER_TIMEOUT_MS = 3_000;
const MAX_AUDIT_WAIT_MS = 5_000;
const AUDIT_POLL_MS = 50;
/** A report waits this long for the ages of waiting records. If the disk is slower, it has the previous ones. */
const MEASURE_WAIT_MS = 500;
/** A scrape must not time out because a member hangs. After this time, it gets the previous findings. */
const SCRAPE_WAIT_MS = 400;
/** Scrapes make this node ask the other members at most this often. */
const SCRAPE_COLLECTION_INTERVAL_MS = 1_000;
/** Every start is followed by a first audit. Alerts on the audit fire at once, so the metric waits for it. */
const AUDIT_GRACE_MS = 60_000;

/**
 * Gives this node's report to the other members.
 * @param report returns undefined while the node is starting and knows of no problem
 */
export function serveHealth(
  transport: Pick<PeerTransport, 'handle'>,
  clusterId: string,
  report: () => Promise<NodeReport> | NodeReport | undefined,
): void {
  transport.handle(PEER_CALLS.health, async ({ peer }) => {
    // The transport also accepts nodes that have no cluster yet.
    if (peer.clusterId !== clusterId)
      throw new CallError('PERMISSION_DENIED', 'PEER_REFUSED', 'only members may ask for health', { sent: true });
    const answer = await report();
    if (!answer) throw unknownMethodError(PEER_CALLS.health);
    return encodeJson(answer);
  });
}

/** Collects the health reports of all members. It needs no leader. */
export class ClusterHealth {
  /** The problems of the last collection that are in no member's own metrics. */
  private sharedProblems: readonly HealthProblem[] = [];
  private auditPendingSince: number | undefined;
  private scrapeCollection: Promise<unknown> | undefined;
  private nextScrapeCollectionAt = 0;

  constructor(
    private readonly node: CheckedNode,
    private readonly transport: Pick<PeerTransport, 'call'>,
  ) {}

  /** The problems for this node's metrics: those of its own checks, and those that only all reports together show. */
  ownProblems(): HealthProblem[] {
    const isAuditLate = performance.now() - (this.auditPendingSince ?? Infinity) >= AUDIT_GRACE_MS;
    return [
      ...nodeProblems(this.node),
      ...this.sharedProblems.filter(({ cause }) => cause !== AUDIT_PENDING || isAuditLate),
    ];
  }

  /** Brings `ownProblems` and the ages of waiting records up to date, as far as a short wait allows. */
  async prepareScrape(): Promise<void> {
    if (performance.now() >= this.nextScrapeCollectionAt) {
      this.scrapeCollection ??= this.collect(Infinity).finally(() => {
        this.scrapeCollection = undefined;
        this.nextScrapeCollectionAt = performance.now() + SCRAPE_COLLECTION_INTERVAL_MS;
      });
    }
    const measuring = this.node.cluster.consumerWatch.measure(this.node.groups());
    await waitAtMost(Promise.all([this.scrapeCollection, measuring]), SCRAPE_WAIT_MS);
  }

  /** Waits briefly for the first audit of nodes that have just started, so that an empty list means audited books. */
  async check(timeoutMs: number): Promise<HealthProblem[]> {
    // The last collection can take two thirds of the time.
    const waitsUntil = performance.now() + Math.min(MAX_AUDIT_WAIT_MS, timeoutMs / 4);
    for (;;) {
      const problems = await this.collect(timeoutMs);
      if (problems[0]?.cause !== AUDIT_PENDING || performance.now() >= waitsUntil) return problems;
      await pause(AUDIT_POLL_MS);
    }
  }

  private async collect(timeoutMs: number): Promise<HealthProblem[]> {
    const { cluster, groups, ledgerPartitions } = this.node;
    const members = cluster.members().filter(({ suffrage }) => suffrage !== 'none');
    const answerMs = Math.min(ANSWER_TIMEOUT_MS, timeoutMs / 2);
    const answers = await Promise.all(
      members.map(async ({ nodeId, name, rpcAddr }): Promise<MemberAnswer> => {
        const report = await this.reportOf(nodeId, answerMs);
        return { nodeId, name, report, isFrozen: report === 'down' && (await isFrozen(rpcAddr, answerMs / 3)) };
      }),
    );
    const everyNode = members.map(({ nodeId }) => nodeId);
    const placement = new Map<number, readonly string[]>();
    for (let partition = 0; partition < ledgerPartitions; partition++) placement.set(partition, everyNode);
    for (const placed of groups()[0]!.machine.reader.catalog.groups()) placement.set(placed.group, placed.members);
    const problems = combineReports(answers, placement, ledgerPartitions);
    this.rememberShared(problems, answers);
    return problems;
  }

  private rememberShared(problems: readonly HealthProblem[], answers: readonly MemberAnswer[]): void {
    // A node that cannot open its groups has no health metrics of its own.
    const published = new Set(
      answers.flatMap(({ report }) =>
        typeof report === 'string' || report.groups.length === 0 ? [] : report.problems,
      ),
    );
    this.sharedProblems = problems.filter((problem) => !published.has(problem));
    const isAuditPending = problems.some(({ cause }) => cause === AUDIT_PENDING);
    this.auditPendingSince = isAuditPending ? (this.auditPendingSince ?? performance.now()) : undefined;
  }

  private async reportOf(nodeId: string, timeoutMs: number): Promise<MemberAnswer['report']> {
    if (nodeId === this.node.cluster.info.nodeId) return this.ownReport();
    try {
      const body = await this.transport.call(nodeId, FIRST_GROUP, PEER_CALLS.health, encodeJson({}), { timeoutMs });
      return decodeBody(REPORT_SCHEMA, body);
    } catch (error) {
      if (!(error instanceof CallError)) throw error;
      if (this.node.groups()[0]!.peerMonitor.brokenLinks.includes(nodeId)) return 'unreachable';
      return error.reason === 'METHOD_UNKNOWN' ? 'unchecked' : 'down';
    }
  }

  async ownReport(): Promise<NodeReport> {
    await waitAtMost(this.node.cluster.consumerWatch.measure(this.node.groups()), MEASURE_WAIT_MS);
    const groups = this.node.groups().map(({ id, replica }) => {
      const { configuration, mayHaveLost } = replica.status();
      return { group: id, leader: replica.leaderId, voters: [...configuration.voters], mayHaveLost };
    });
    const { auditor } = this.node.cluster;
    const problems = nodeProblems(this.node);
    if (problems.length === 0) auditor?.expedite();
    return { problems, groups, isAuditPending: auditor?.isPending };
  }
}
