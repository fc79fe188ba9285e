/** The problems that `ledger health` and the console show. `src/node/health` finds them. */
import { type Cluster, type HealthProblem } from '../backend';
import { type CallContext } from '../call-context';
import { remainingWorkMs } from '../deadline';

export const HEALTH_CHECKS = [
  'quorum',
  'replicas',
  'disks',
  'memory',
  'projection',
  'archive',
  'consumers',
  'certificates',
  'audit',
] as const;
export type HealthCheck = (typeof HEALTH_CHECKS)[number];

/** What others than admins see of the checks whose details name the accounts, consumers or webhooks of tenants. */
const SUMMARIES: Readonly<Record<string, Pick<HealthProblem, 'message' | 'advice'>>> = {
  consumers: { message: 'A consumer or a webhook needs attention.', advice: 'Ask an admin to run "ledger health".' },
  audit: { message: 'The audit has found a difference in the books.', advice: 'Ask an admin to run "ledger audit".' },
};

/** Checks all members. */
export async function clusterProblems(
  cluster: Cluster,
  { access, budget }: Pick<CallContext, 'access' | 'budget'>,
): Promise<HealthProblem[]> {
  const problems = await cluster.health(remainingWorkMs(budget));
  if (access.grants.allowsAll('admin')) return [...problems];
  const summaries = Object.entries(SUMMARIES).flatMap(([name, summary]) => {
    const hidden = problems.find(({ check }) => check === name);
    return hidden ? [{ ...hidden, ...summary }] : [];
  });
  return [...problems.filter(({ check }) => !Object.hasOwn(SUMMARIES, check)), ...summaries];
}
