/** Derives the problems of the cluster from the reports of its members. */
import { z } from 'zod';
import { AUDIT_PENDING } from '../../audit/difference';
import type { HealthProblem } from '../../service/backend';
import { groupsText } from './finding';

const TEXT = z.string();
export const REPORT_SCHEMA = z.object({
  problems: z.array(z.object({ check: TEXT, cause: TEXT, node: TEXT, message: TEXT, advice: TEXT })),
  /** The groups on the node. Leaders and voters are node ids. */
  groups: z.array(
    z.object({ group: z.number(), leader: TEXT, voters: z.array(TEXT), mayHaveLost: z.boolean().optional() }),
  ),
  /** This is not among the problems, because an older node would report it without waiting for the audit. */
  isAuditPending: z.boolean().optional(),
});
export type NodeReport = z.infer<typeof REPORT_SCHEMA>;

export interface MemberAnswer {
  readonly nodeId: string;
  readonly name: string;
  /**
   * A node is `unchecked` if it runs but has no health checks, because it is starting. It is
   * `unreachable` if only other members are connected to it.
   */
  readonly report: NodeReport | 'down' | 'unchecked' | 'unreachable';
  /** Whether a node that is down still has a process. */
  readonly isFrozen?: boolean;
}

/** @param placement the ids of the nodes that should hold each group */
export function combineReports(
  answers: readonly MemberAnswer[],
  placement: ReadonlyMap<number, readonly string[]>,
  ledgerPartitions: number,
): HealthProblem[] {
  const down = new Set(answers.flatMap(({ name, report }) => (report === 'down' ? [name] : [])));
  const spareVoters = spareVotersByGroup(answers, placement);
  const groupsWith = (test: (spare: number) => boolean): number[] =>
    [...spareVoters].flatMap(([group, spare]) => (test(spare) ? [group] : []));
  const problems = answers.flatMap(({ nodeId, name, report, isFrozen = false }): HealthProblem[] => {
    if (report === 'unchecked') return [uncheckedNode(name)];
    if (report === 'unreachable') return [unreachableNode(name)];
    if (report !== 'down') return report.problems.filter(({ node }) => !down.has(node));
    const atRisk = groupsWith((spare) => spare === 0).filter((group) => placement.get(group)?.includes(nodeId));
    return [downNode(name, isFrozen, groupsText(atRisk, ledgerPartitions))];
  });
  const stopped = groupsWith((spare) => spare < 0);
  // Another problem can keep the audit from running, so a pending audit is reported only if there is none.
  if (stopped.length === 0) return problems.length > 0 ? problems : answers.flatMap(pendingAudit);
  const withheld = answers.flatMap(({ name, report }) => {
    const reported = typeof report === 'string' ? [] : report.groups;
    const groups = reported.flatMap(({ group, mayHaveLost }) =>
      mayHaveLost && stopped.includes(group) ? [group] : [],
    );
    return groups.length === 0 ? [] : [voteWithheld(name, groupsText(groups, ledgerPartitions), [...down])];
  });
  return [noLeader(groupsText(stopped, ledgerPartitions), [...down]), ...withheld, ...problems];
}

/** Returns how many more voters each group can lose. The number is negative if the group cannot commit now. */
function spareVotersByGroup(
  answers: readonly MemberAnswer[],
  placement: ReadonlyMap<number, readonly string[]>,
): Map<number, number> {
  const reports = new Map(answers.map(({ nodeId, report }) => [nodeId, report]));
  const spareOf = (voters: readonly string[]): number =>
    voters.filter((id) => (reports.get(id) ?? 'down') !== 'down').length - (Math.floor(voters.length / 2) + 1);
  const runsUnchecked = (id: string): boolean => reports.get(id) === 'unchecked' || reports.get(id) === 'unreachable';
  const reported = new Map<number, number>();
  for (const [nodeId, report] of reports) {
    for (const { group, leader, voters } of typeof report === 'string' ? [] : report.groups) {
      // The followers of an idle group may still name a leader that has stopped, so only the leader's word counts.
      const hasLeader = leader === nodeId || runsUnchecked(leader);
      reported.set(group, Math.max(reported.get(group) ?? -1, hasLeader ? spareOf(voters) : -1));
    }
  }
  const unreported = (members: readonly string[]): number => (members.some(runsUnchecked) ? spareOf(members) : -1);
  return new Map([...placement].map(([group, members]) => [group, reported.get(group) ?? unreported(members)]));
}

function noLeader(groups: string, down: readonly string[]): HealthProblem {
  const advice =
    down.length === 0
      ? 'If no leader is elected within seconds, check the disks and the network between the nodes.'
      : `Start ${down.join(', ')}. If a majority is lost for good, see "ledger-node recover --help".`;
  const message = `Writes to ${groups} have stopped, because there is no leader with a majority.`;
  return { check: 'quorum', cause: 'no_leader', node: '', message, advice };
}

/** With a leader, such a node gets its entries back by itself, so it is reported only while there is none. */
function voteWithheld(node: string, groups: string, down: readonly string[]): HealthProblem {
  const message =
    `The node's log of ${groups} has lost entries that it may have acknowledged. Until a leader has sent them again, ` +
    'the node cannot lead, and does not vote for a node that might lack them.';
  const remedy =
    down.length === 0
      ? 'If the other nodes elect no leader within seconds,'
      : `Start ${down.join(', ')}, so that the other nodes can elect a leader. If that is impossible,`;
  const advice = `${remedy} follow "A node withholds its vote" in docs/recovery.md. Delete nothing, and check this node's disk.`;
  return { check: 'quorum', cause: 'vote_withheld', node, message, advice };
}

function downNode(node: string, isFrozen: boolean, groupsAtRisk: string): HealthProblem {
  const risk = groupsAtRisk === '' ? '' : ` If one more node is lost, writes to ${groupsAtRisk} may stop.`;
  if (isFrozen) {
    const message = `The node accepts connections but does not answer: its disk hangs, or its process is paused or overloaded.${risk}`;
    const advice = 'Check its disk and its machine. If it does not recover, kill the node and replace its disk.';
    return { check: 'replicas', cause: 'node_frozen', node, message, advice };
  }
  const advice = `Start it or repair its network. If it is running, check its own health, because it may belong to another cluster. If it is gone for good, replace it or run "ledger member remove ${node}".`;
  return { check: 'replicas', cause: 'node_down', node, message: `The node does not answer.${risk}`, advice };
}

function unreachableNode(node: string): HealthProblem {
  const message = 'The node is running, but the node that ran the checks has no connection to it.';
  const advice = 'Repair that link, or run the checks on another node.';
  return { check: 'replicas', cause: 'node_unchecked', node, message, advice };
}

function uncheckedNode(node: string): HealthProblem {
  const message = 'The node cannot be checked, because it is starting.';
  const advice = 'Wait until it has started, or finish the upgrade. "ledger status" shows its state.';
  return { check: 'replicas', cause: 'node_unchecked', node, message, advice };
}

function pendingAudit({ name, report }: MemberAnswer): HealthProblem[] {
  if (typeof report === 'string' || report.isAuditPending !== true) return [];
  const message = 'The node has not finished its first audit of the books since it started.';
  const advice = 'Ask again in a few seconds. If this lasts, "ledger audit" says what cannot be checked.';
  return [{ check: 'audit', cause: AUDIT_PENDING, node: name, message, advice }];
}
