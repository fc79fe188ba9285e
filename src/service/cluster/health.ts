/** The problems that `ledger health` and the console show. `src/node/health` finds them. */
import { partitionName, partitionNames } from '../../ledger/metadata/partition-names';
import { type CatalogReader } from '../../ledger/reader';
import { type Backend, type HealthProblem } from '../backend';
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
  { cluster, ledger }: Backend,
  { access, budget }: Pick<CallContext, 'access' | 'budget'>,
): Promise<HealthProblem[]> {
  const problems = await cluster.health(remainingWorkMs(budget));
  if (access.grants.allowsAll('admin'))
    return problems.map((problem) => ({
      ...problem,
      message: withStreamNames(problem.message, ledger.reader.catalog),
    }));
  const summaries = Object.entries(SUMMARIES).flatMap(([name, summary]) => {
    const hidden = problems.find(({ check }) => check === name);
    return hidden ? [{ ...hidden, ...summary }] : [];
  });
  return [...problems.filter(({ check }) => !Object.hasOwn(SUMMARIES, check)), ...summaries];
}

/**
 * Names the streams behind the group numbers and the folders of groups in a message. The members cannot do that in their
 * reports, because they do not know who is asking, and an older node would show such a report to any caller.
 */
function withStreamNames(message: string, catalog: Pick<CatalogReader, 'group'>): string {
  const named = message
    .replaceAll(
      /\bgroups? (\d+(?:, \d+)*)(?: and (\d+) more)? of the streams/g,
      (text, list: string, more?: string) => {
        const listed = list.split(', ').map((group) => catalog.group(Number(group)));
        if (!listed.every((partition) => partition !== undefined)) return text;
        return partitionNames(listed) + (more === undefined ? '' : ` and ${more} more partitions of streams`);
      },
    )
    .replaceAll(/(?<=\bof )group (\d+)\b/g, (text, group: string) => {
      const listed = catalog.group(Number(group));
      return listed?.stream ? partitionName(listed) : text;
    });
  // The data directory has the folder groups/NUMBER, and the archive has CLUSTER/NUMBER.
  const inPath = catalog.group(Number(/\/(\d{5,10})\//.exec(message)?.[1] ?? 0));
  return inPath?.stream ? `${named} That is in ${partitionName(inPath)}.` : named;
}

/**
 * Returns what an operator should know about a cluster that may still be healthy. One voter is a valid choice, for
 * example on a laptop, so it must not fail the scripts that wait for health.
 */
export function healthWarnings(members: readonly { readonly suffrage: string }[]): HealthProblem[] {
  if (members.filter(({ suffrage }) => suffrage === 'voter').length !== 1) return [];
  const message = 'The cluster has one voter, so a write has no second copy when it is acknowledged.';
  const advice = 'Before it holds real money, add nodes with --start-join-addrs until it has three voters.';
  return [{ check: 'replicas', cause: 'one_voter', node: '', message, advice }];
}
