/** The audit of the books, as both APIs offer it. `src/audit` does the work. */
import { ADVICE, AUDIT_PENDING } from '../../audit/difference';
import { NodeError } from '../../errors/node-error';
import { type Cluster, type HealthProblem } from '../backend';
import { type Budget, remainingWorkMs, totalWorkMs } from '../deadline';

/** A call answers after this time at the latest, so that its caller can show the progress. */
const MAX_WAIT_MS = 500;

export interface AuditView {
  readonly run: number;
  readonly done: boolean;
  readonly step: string;
  readonly percent: number;
  readonly differences: {
    readonly cause: string;
    readonly ledger: string;
    readonly partitions: number[];
    readonly amount: string;
    readonly requests: string[];
    readonly message: string;
    readonly advice: string;
  }[];
  readonly unchecked: string[];
}

/**
 * Begins a full audit on this node, or reports how far it has got.
 * @param run the number in an earlier answer, or 0 to begin
 */
export async function followAudit({ auditor }: Cluster, run: number, budget: Budget): Promise<AuditView> {
  if (!auditor) throw new NodeError('NOT_READY', 'This node is starting or has no cluster yet; try again.');
  const status = await auditor.follow(run, Math.min(MAX_WAIT_MS, remainingWorkMs(budget) / 2));
  const differences = status.differences.map(({ cause, ledger = '', partitions, amount = '', requests, message }) => ({
    cause,
    ledger,
    partitions: [...partitions],
    amount,
    requests: [...(requests ?? [])],
    message,
    advice: ADVICE[cause],
  }));
  return { ...status, differences, unchecked: [...status.unchecked] };
}

/** Rejects while the audit of any member reports a difference. The message has no details, because tenants see it. */
export async function requirePassedAudit(cluster: Cluster, budget: Budget): Promise<void> {
  const { auditor } = cluster;
  if (!auditor) return;
  if (!(await auditor.untilChecked(remainingWorkMs(budget) / 2))) {
    const message = 'This node has just started and is still auditing the books; try again.';
    throw new NodeError('NOT_READY', message, { retryAfterMs: 1_000 });
  }
  const isDifference = ({ check, cause }: HealthProblem): boolean => check === 'audit' && cause !== AUDIT_PENDING;
  // A member that answers too late goes unchecked, so the wait above shortens this one as little as possible.
  const healthMs = Math.min(remainingWorkMs(budget), totalWorkMs(budget) / 2);
  if (auditor.differences.length === 0 && !(await cluster.health(healthMs)).some(isDifference)) return;
  const message =
    'The audit has found a difference in the books, so no period can be closed. Ask an admin to run "ledger audit".';
  throw new NodeError('AUDIT_FAILED', message);
}
