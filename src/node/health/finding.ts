import type { HealthProblem } from '../../service/backend';

/** What a check reports. Without `node`, the problem belongs to the node that ran the check. */
export interface Finding extends Pick<HealthProblem, 'cause' | 'message' | 'advice'> {
  readonly node?: string;
}

const MAX_LISTED_GROUPS = 10;

/**
 * Names Raft groups in a message. Any authenticated caller may read it, so the groups of streams have only numbers, which
 * `clusterProblems` replaces for admins.
 */
export function groupsText(groups: readonly number[], ledgerPartitions: number): string {
  const list = (noun: string, numbers: readonly number[], owner: string): string[] => {
    const rest = numbers.length > MAX_LISTED_GROUPS ? ` and ${numbers.length - MAX_LISTED_GROUPS} more` : '';
    const listed = numbers.slice(0, MAX_LISTED_GROUPS).join(', ');
    return numbers.length === 0 ? [] : [`${noun}${numbers.length > 1 ? 's' : ''} ${listed}${rest} of ${owner}`];
  };
  const sorted = [...groups].sort((a, b) => a - b);
  const ofLedger = sorted.filter((group) => group < ledgerPartitions);
  const ofStreams = sorted.slice(ofLedger.length);
  return [...list('partition', ofLedger, 'the ledger'), ...list('group', ofStreams, 'the streams')].join(' and ');
}
