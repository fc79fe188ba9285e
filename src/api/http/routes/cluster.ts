/** `/api/v1/cluster` and `/api/v1/access`: cluster status, cluster operations, and the caller's permissions. */
import { type WriteTimes } from '../../../group/write-times';
import { type Access } from '../../../security/access';
import { accountObject, ACTIONS } from '../../../security/permissions/objects';
import { changeLeader, snapshotNow } from '../../../service/cluster/cluster-changes';
import { optionalText, parseObject, refuseUnknownFields } from '../body';
import { NO_PARAMETERS } from '../query';
import { ok } from '../reply';
import { endpoint, type Methods } from '../router';
import { type Backend } from '../../../service/backend';

const PAYMENT_PARAMETERS = { once: ['ledger', 'from', 'to'] } as const;

export function clusterRoutes(node: Backend): Record<string, Methods> {
  return {
    '/api/v1/cluster': { GET: endpoint(NO_PARAMETERS, () => ok(clusterJson(node))) },
    '/api/v1/cluster/leader': {
      POST: endpoint(NO_PARAMETERS, async ({ body, budget }) => {
        const input = parseObject(body);
        const name = optionalText(input, 'node') ?? '';
        refuseUnknownFields(input, ['node']);
        return ok({ leader: await changeLeader(node.cluster, name, budget) });
      }),
    },
    '/api/v1/cluster/snapshots': {
      POST: endpoint(NO_PARAMETERS, async ({ body, budget }) => {
        refuseUnknownFields(parseObject(body), []);
        // No timeout here: a snapshot of a large state outlasts the usual one, and the caller can always disconnect.
        return ok({ index: await snapshotNow(node.cluster, { ...budget, timeoutMs: Infinity }) }, 201);
      }),
    },
    '/api/v1/access': { GET: endpoint(PAYMENT_PARAMETERS, ({ access, query }) => ok(accessJson(access, query))) },
  };
}

/**
 * Permissions on individual objects are omitted, because there may be very many. Instead, a caller can ask whether it
 * may make one specific payment.
 */
function accessJson({ caller, grants }: Access, query: URLSearchParams): object {
  const [ledger, from, to] = PAYMENT_PARAMETERS.once.map((name) => query.get(name) ?? '') as [string, string, string];
  const input = ledger !== '' && from !== '' && to !== '';
  const mayPay = (): boolean =>
    grants.allows('transfer', accountObject('debit', ledger, from)) &&
    grants.allows('transfer', accountObject('credit', ledger, to));
  return {
    subject: caller.subject,
    everywhere: ACTIONS.filter((action) => grants.allowsAll(action)),
    ...(input && { transfer: mayPay() }),
  };
}

function clusterJson(node: Backend): object {
  const { clusterId, nodeName, nodeId, version, publicKey } = node.cluster.info;
  const { groups, projection, projectionLagRecords, disk } = node.cluster.status({ allGroups: true });
  return {
    cluster_id: clusterId,
    node: { name: nodeName, id: nodeId, version, public_key: publicKey?.toString('base64') ?? null },
    leader: node.cluster.leaderName() ?? null,
    members: node.cluster.members().map((member) => ({
      name: member.name,
      node_id: member.nodeId,
      rpc_addr: member.rpcAddr,
      gossip_addr: member.gossipAddr,
      page_url: member.pageUrl ?? null,
      suffrage: member.suffrage,
      liveness: member.liveness,
      is_leader: member.isLeader,
    })),
    groups: groups.map((group) => ({
      group: group.group,
      role: group.role,
      term: group.term,
      leader: group.leader === '' ? null : group.leader,
      first_index: group.firstIndex,
      last_index: group.lastIndex,
      commit_index: group.commitIndex,
      applied_index: group.appliedIndex,
      snapshot_index: group.snapshotIndex,
      snapshot: group.snapshot ?? null,
      next_offset: group.nextOffset,
      rules_version: group.rulesVersion,
      rules_known: group.rulesKnown,
    })),
    projection: { state: projection, lag_records: projectionLagRecords },
    ...(node.ledger.writeTimes && { write_seconds: timesJson(node.ledger.writeTimes) }),
    ...(disk && { disk: { full: disk.full, free_bytes: disk.freeBytes } }),
  };
}

function timesJson({ bounds, counts, sum }: WriteTimes): object {
  return { bounds, counts: [...counts], sum };
}
