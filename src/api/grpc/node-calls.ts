/** The calls whose answer depends on the node that gives it. The caller has already been authorized. */
import { type Consistency } from '../../group/node-port';
import { type GroupStatusView } from '../../group/status-views';
import { type SignedHead } from '../../proof/signed-head';
import type {
  GroupStatus,
  SqlRequest,
  SqlResponse,
  StatusRequest,
  StatusResponse,
} from '../../proto/generated/cluster-v1';
import { type SignedHead as HeadMessage } from '../../proto/generated/ledger-v1';
import { type Int64 } from '../../proto/generated/log-v1';
import { type UnaryMethods } from '../../proto/generated/methods-v1';
import { type Backend } from '../../service/backend';
import { followAudit } from '../../service/cluster/audit';
import { snapshotNow } from '../../service/cluster/cluster-changes';
import { type Budget, remainingTimeoutMs, remainingWorkMs, withTimeout } from '../../service/deadline';
import { ApiError, invalid } from '../../service/errors';
import { checkpointOf, headOf } from '../../service/ledger/proofs';
import { readAt } from '../../service/ledger/reads';
import { parseZone, postgresZoneName, zoneProblem } from '../../text/zone-names';
import { decodeConsistency } from './ledger-codec';

const MAX_SQL_ROWS = 10_000;
const MAX_SQL_PARAMETERS = 1_000;

const CALL_STATEMENT_PATTERN = /^\s*call\b/i;
const CALL_REFUSED_MESSAGE =
  'CALL statements are not allowed. A query through a node waits for all acknowledged writes by itself.';

export type NodeMethod = 'Status' | 'Audit' | 'TakeSnapshot' | 'Sql' | 'GetHead' | 'GetCheckpoint';

type NodeCalls = {
  readonly [Method in NodeMethod]: (
    node: Backend,
    request: UnaryMethods[Method]['request'],
    budget: Budget,
    signal?: AbortSignal,
  ) => UnaryMethods[Method]['complete'] | Promise<UnaryMethods[Method]['complete']>;
};

export const NODE_CALLS: NodeCalls = {
  Status: status,
  TakeSnapshot: async ({ cluster }, _request, budget) => ({ index: await snapshotNow(cluster, budget) }),
  Audit: ({ cluster }, { run }, budget) => followAudit(cluster, Number(run), budget),
  Sql: sql,
  GetHead: async ({ ledger }, { partition }) => headToWire(await headOf(ledger, partition)),
  GetCheckpoint: async ({ ledger }, { partition }) => ({ checkpoint: await checkpointOf(ledger, partition) }),
};

async function status(node: Backend, request: StatusRequest): Promise<StatusResponse<Int64>> {
  const { info } = node.cluster;
  const view = node.cluster.status({ allGroups: true });
  // Nothing may be awaited before this, so that the hashes belong to the applied indexes of the view.
  const hashes = request.state_hash ? await node.cluster.stateHashes() : undefined;
  return {
    cluster_id: info.clusterId,
    node_name: info.nodeName,
    node_id: info.nodeId,
    version: info.version,
    groups: view.groups.map((group) => groupToWire(group, hashes?.get(group.group))),
    projection_lag_records: view.projectionLagRecords,
    projection: view.projection,
    archive: view.archive?.state ?? 'off',
    archive_lag_ms: view.archive?.lagMs ?? 0,
    disk_stalled: view.disk?.stalled ?? false,
    disk_full: view.disk?.full ?? false,
    disk_free_bytes: view.disk?.freeBytes ?? 0,
    public_key: info.publicKey ?? Buffer.alloc(0),
    forwards_calls: node.cluster.forwardCall !== undefined,
  };
}

function groupToWire(view: GroupStatusView, stateHash = ''): GroupStatus<Int64> {
  return {
    group: view.group,
    role: view.role,
    term: view.term,
    leader: view.leader,
    first_index: view.firstIndex,
    last_index: view.lastIndex,
    commit_index: view.commitIndex,
    applied_index: view.appliedIndex,
    snapshot_index: view.snapshotIndex,
    next_offset: view.nextOffset,
    state_hash: stateHash,
    rules_version: view.rulesVersion,
    rules_known: view.rulesKnown,
    max_rules_version: view.maxRulesVersion ?? 0,
  };
}

async function sql(
  node: Backend,
  request: SqlRequest,
  budget: Budget,
  signal?: AbortSignal,
): Promise<SqlResponse<Int64>> {
  const { statement } = request;
  const maxRows = request.max_rows || MAX_SQL_ROWS;
  if (statement.trim() === '') throw invalid('statement', 'SQL_REFUSED', 'The SQL statement is empty.');
  if (CALL_STATEMENT_PATTERN.test(statement)) throw invalid('statement', 'SQL_REFUSED', CALL_REFUSED_MESSAGE);
  if (maxRows > MAX_SQL_ROWS) throw invalid('max_rows', 'SQL_REFUSED', `A result has at most ${MAX_SQL_ROWS} rows.`);
  if (request.parameters.length > MAX_SQL_PARAMETERS) {
    throw invalid('parameters', 'SQL_REFUSED', `A statement has at most ${MAX_SQL_PARAMETERS} parameters.`);
  }
  // A NUL would end the statement early in Postgres' protocol, which is a protocol violation.
  if (statement.includes('\0'))
    throw invalid('statement', 'SQL_REFUSED', 'A statement cannot contain a NUL character.');
  const timeZone = sqlZoneOf(request);
  const parameters = request.parameters.map(({ is_null: isNull, text }) => (isNull ? null : text));
  const tokens = [request.token, await tokenOf(node, decodeConsistency(request.consistency), budget)];
  const pendingRows = node.ledger.readRows(
    { sql: statement, parameters, maxRows, timeZone, isUserStatement: true, ...(signal && { signal }) },
    tokens,
    remainingWorkMs(budget),
  );
  const { columns, isTruncated, offset, offsets, rows } = await withTimeout(
    pendingRows,
    remainingTimeoutMs(budget),
    'read',
  );
  if (isTruncated && rows.length !== request.max_rows) throw tooLargeError(rows.length);
  return {
    columns: [...columns],
    rows: rows.map((row) => ({ values: row.map((text) => ({ is_null: text === null, text: text ?? '' })) })),
    truncated: isTruncated,
    offset,
    offsets: [...offsets],
    time_zone: request.time_zone,
  };
}

/** Returns the token that the rows must reach. An age limits the node's state, so the rows must then catch up with that. */
async function tokenOf({ ledger }: Backend, consistency: Consistency, budget: Budget): Promise<string> {
  if (consistency.level === 'AT_LEAST') return consistency.token;
  if (consistency.level === 'STALE' && consistency.maxStalenessMs === 0) return '';
  return (await readAt(ledger, consistency, budget, () => undefined)).position.token;
}

function tooLargeError(fittingRows: number): ApiError {
  const message =
    `The result is too large: only its first ${fittingRows} rows fit into a response. Read it in parts with ORDER BY ` +
    'and LIMIT, or export transfers with "ledger transfers --output csv".';
  return new ApiError('RESULT_TOO_LARGE', message);
}

function sqlZoneOf({ time_zone: name }: SqlRequest): string | undefined {
  if (!name) return undefined;
  if (!parseZone(name)) throw invalid('time_zone', 'SQL_REFUSED', `The time zone ${zoneProblem(name)}.`);
  return postgresZoneName(name);
}

export function headToWire({ clusterId, nodeId, nextOffset, publicKey, ...rest }: SignedHead): HeadMessage<Int64> {
  return { ...rest, cluster_id: clusterId, node_id: nodeId, next_offset: nextOffset, public_key: publicKey };
}
