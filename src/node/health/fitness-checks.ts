/** Checks of whether this node is fit to lead. The checks of disks, memory, links and state give the details. */
import type { GroupRuntime } from '../../group/group-runtime';
import { Severity, severityOf, unfitnessText } from '../../group/handover/fitness';
import { type Finding, groupsText } from './finding';

export function* checkFitness(
  groups: readonly Pick<GroupRuntime, 'id' | 'fitness' | 'handover'>[],
  ledgerPartitions: number,
): Iterable<Finding> {
  if (groups.some(({ fitness }) => fitness.reasons.includes('clock_ahead'))) {
    yield {
      cause: 'clock_ahead',
      message: "The node's clock is more than two seconds ahead of the other voters' clocks, so it cannot lead.",
      advice: 'Check the time service, such as NTP, on this machine and on the others.',
    };
  }
  const stuck = new Map<string, { readonly cause: string; readonly ids: number[] }>();
  for (const { id, handover } of groups) {
    const reasons = handover.stuckReasons;
    // A damaged file or a broken link has a finding of its own, which also describes its effect on a leader.
    const refusesWrites = severityOf(reasons) >= Severity.REFUSES_OWN_PAYMENTS;
    if (!refusesWrites && !reasons.includes('slow')) continue;
    const text = unfitnessText(reasons);
    stuck.getOrInsert(text, { cause: refusesWrites ? 'leader_unfit' : 'leader_slow', ids: [] }).ids.push(id);
  }
  for (const [text, { cause, ids }] of stuck) {
    const effect = cause === 'leader_unfit' ? 'Writes may fail' : 'Writes are slow';
    yield {
      cause,
      message: `The node leads ${groupsText(ids, ledgerPartitions)} although ${text}. ${effect}, because no fitter voter can take over.`,
      advice: 'Remove that cause, or the problems of another voter.',
    };
  }
}
