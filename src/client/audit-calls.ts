/** Runs a full audit on every member of the cluster. */
import { clientDefinition } from '../proto/load';
import { type MemberView } from './cluster-calls';
import { LedgerError } from './errors';
import { plain } from './shape';
import { type Directory } from './transport/directory';
import { type CallOptions } from './types';

const AUDIT_METHOD = clientDefinition('cluster.v1.Cluster').Audit;

export interface AuditProgress {
  readonly node: string;
  /** What the node is checking, such as `the books of partition 2`, and how much of that is done. */
  readonly step: string;
  readonly percent: number;
  readonly done: boolean;
}

/** The timeout applies to each call to a node. The audit as a whole has no time limit. */
export interface AuditOptions extends CallOptions {
  /** Called about twice a second for each node. */
  readonly onProgress?: ((progress: AuditProgress) => void) | undefined;
}

export const PROGRESS_CALLBACK = plain<NonNullable<AuditOptions['onProgress']>>(
  'a function',
  (given) => typeof given === 'function',
);

export interface AuditDifference {
  /** A stable name for programs, such as `ledger_unbalanced`. */
  readonly cause: string;
  /** The nodes that have found the difference. */
  readonly nodes: readonly string[];
  /** The code of the ledger. Empty if the difference concerns no single ledger. */
  readonly ledger: string;
  readonly partitions: readonly number[];
  /** A decimal. Empty if the difference has no amount. */
  readonly amount: string;
  /** The ids of up to ten requests that are involved, as far as they are known. */
  readonly requests: readonly string[];
  readonly message: string;
  /** What the operator should do. */
  readonly advice: string;
}

export interface AuditResult {
  /** True only if every member has checked everything, and none has found a difference. */
  readonly passed: boolean;
  /** The names of the members. */
  readonly nodes: readonly string[];
  readonly differences: readonly AuditDifference[];
  /** What could not be checked, for example on a member that is down, and why. */
  readonly unchecked: readonly { readonly node: string; readonly message: string }[];
}

type NodeResult = Pick<AuditResult, 'differences' | 'unchecked'>;
type Limits = AuditOptions & { readonly timeoutMs: number };

export async function audit(
  directory: Directory,
  members: readonly MemberView[],
  limits: Limits,
): Promise<AuditResult> {
  const nodes = members.flatMap(({ name, suffrage }) => (suffrage === 'none' ? [] : [name]));
  await directory.tryRefresh();
  const results = await Promise.all(nodes.map((node) => auditNode(directory, node, limits)));
  const byMessage = new Map<string, AuditDifference>();
  for (const difference of results.flatMap(({ differences }) => differences)) {
    const same = byMessage.get(difference.message);
    byMessage.set(difference.message, {
      ...difference,
      nodes: [...(same?.nodes ?? []), ...difference.nodes],
      requests: same?.requests.length ? same.requests : difference.requests,
    });
  }
  const unchecked = results.flatMap((result) => result.unchecked);
  return { passed: byMessage.size + unchecked.length === 0, nodes, differences: [...byMessage.values()], unchecked };
}

async function auditNode(directory: Directory, node: string, limits: Limits): Promise<NodeResult> {
  try {
    const route = await directory.routeTo(node);
    for (let run = 0; ;) {
      const response = await route.unary(AUDIT_METHOD, { run }, limits.timeoutMs, limits.signal);
      const { step, percent, done } = response;
      limits.onProgress?.({ node, step, percent, done });
      run = Number(response.run);
      if (!done) continue;
      return {
        differences: response.differences.map(({ cause, ledger, partitions, amount, requests, message, advice }) => {
          return { cause, nodes: [node], ledger, partitions, amount, requests, message, advice };
        }),
        unchecked: response.unchecked.map((message) => ({ node, message })),
      };
    }
  } catch (error) {
    const concernsCaller = (code: string): boolean => code === 'PERMISSION_DENIED' || code === 'UNAUTHENTICATED';
    if (!(error instanceof LedgerError) || limits.signal?.aborted || concernsCaller(error.code)) throw error;
    const why = error.code === 'NOT_FOUND' ? 'The node is down.' : error.message;
    return { differences: [], unchecked: [{ node, message: `anything: ${why}` }] };
  }
}
