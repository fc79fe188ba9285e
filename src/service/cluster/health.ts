/** The problems that `ledger health` and the console show. `src/node/health` finds them. */
import { type Cluster, type HealthProblem } from '../backend';
import { type CallContext } from '../call-context';

export const HEALTH_CHECKS = [
  'quorum',
  'replicas',
  'disks',
  'memory',
  'projection',
  'archive',
  'consumers',
  'certificates',
] as const;
export type HealthCheck = (typeof HEALTH_CHECKS)[number];

/** Checks all members. Only admins see the problems of consumers and webhooks in detail, because tenants name those. */
export async function clusterProblems(
  cluster: Cluster,
  { access, budget }: Pick<CallContext, 'access' | 'budget'>,
): Promise<HealthProblem[]> {
  const problems = await cluster.health(budget.workMs);
  if (access.grants.allowsAll('admin')) return [...problems];
  const hidden = problems.find(({ check }) => check === 'consumers');
  const summary = {
    message: 'A consumer or a webhook needs attention.',
    advice: 'Ask an admin to run "ledger health".',
  };
  return [...problems.filter(({ check }) => check !== 'consumers'), ...(hidden ? [{ ...hidden, ...summary }] : [])];
}
