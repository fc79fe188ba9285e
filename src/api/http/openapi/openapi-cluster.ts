/** OpenAPI paths and schemas for the cluster. */
import { ACTIONS } from '../../../security/permissions/objects';
import { content, error, json, query, unavailable } from './openapi-parts';
import { MICROSECONDS, NUMBER, object, request, TEXT } from './openapi-types';

const MEMBER = object({
  name: TEXT,
  node_id: TEXT,
  rpc_addr: TEXT,
  gossip_addr: TEXT,
  page_url: { type: ['string', 'null'], description: 'URL of the console of the member; null if unknown.' },
  suffrage: { type: 'string', enum: ['voter', 'learner', 'none'] },
  liveness: { type: 'string', enum: ['alive', 'suspect', 'failed', 'left', 'unknown'] },
  is_leader: { type: 'boolean' },
});

const GROUP = object({
  group: NUMBER,
  role: TEXT,
  term: NUMBER,
  leader: { type: ['string', 'null'] },
  first_index: NUMBER,
  last_index: NUMBER,
  commit_index: NUMBER,
  applied_index: NUMBER,
  snapshot_index: NUMBER,
  snapshot: {
    type: ['object', 'null'],
    description: 'Size of the newest snapshot, and the time of the last entry in it.',
    properties: { bytes: NUMBER, time: MICROSECONDS },
  },
  next_offset: NUMBER,
  rules_version: NUMBER,
  rules_known: NUMBER,
});

const WRITE_SECONDS = {
  ...object({
    bounds: { type: 'array', items: { type: ['number', 'integer'] } },
    counts: { type: 'array', items: NUMBER },
    sum: { type: ['number', 'integer'] },
  }),
  description:
    'Latency histogram of requests with transfers on this node. The counts are per bucket, not cumulative; the last one counts requests above all bounds.',
};

const CLUSTER = {
  cluster_id: TEXT,
  node: object({ name: TEXT, id: TEXT, version: TEXT, public_key: { type: ['string', 'null'] } }),
  leader: { type: ['string', 'null'] },
  members: { type: 'array', items: MEMBER },
  groups: { type: 'array', items: GROUP },
  projection: object({ state: TEXT, lag_records: NUMBER }),
  write_seconds: WRITE_SECONDS,
  disk: object({ full: { type: 'boolean' }, free_bytes: NUMBER }),
};

export const CLUSTER_SCHEMAS: Readonly<Record<string, object>> = {
  Cluster: object(CLUSTER),
  LeaderRequest: request(
    { node: { ...TEXT, description: 'Name of the new leader. If omitted, the leader chooses one.' } },
    [],
  ),
  Leader: object({ leader: TEXT }),
  SnapshotRequest: request({}, []),
  Snapshot: object({ index: { ...NUMBER, description: 'Index of the last entry in the snapshot.' } }),
  Access: object(
    {
      subject: { ...TEXT, description: 'Identity of the caller; empty without credentials.' },
      everywhere: { type: 'array', items: { type: 'string', enum: ACTIONS } },
      transfer: {
        type: 'boolean',
        description: 'Whether the caller may make the payment that the parameters describe.',
      },
    },
    ['subject', 'everywhere'],
  ),
};

export function clusterPaths(): Record<string, object> {
  const notAVoter = error('not_a_voter', '"node-7" is not a voter of this cluster.');
  return {
    '/api/v1/cluster': {
      get: {
        operationId: 'getCluster',
        summary: 'Get the members and the state of the cluster',
        responses: { 200: json('Cluster', 'The cluster as this node sees it.') },
      },
    },
    '/api/v1/cluster/leader': {
      post: {
        operationId: 'transferLeadership',
        summary: 'Transfer leadership to another node',
        requestBody: { required: true, content: content('LeaderRequest', { node: 'node-2' }) },
        responses: {
          200: json('Leader', 'The new leader.', { leader: 'node-2' }),
          422: json('Error', 'That node cannot lead.', notAVoter),
          ...unavailable(),
        },
      },
    },
    '/api/v1/cluster/snapshots': {
      post: {
        operationId: 'takeSnapshot',
        summary: 'Take a snapshot on this node now',
        requestBody: { required: true, content: content('SnapshotRequest', {}) },
        responses: { 201: json('Snapshot', 'The newest snapshot.', { index: 1041 }), ...unavailable() },
      },
    },
    '/api/v1/access': {
      get: {
        operationId: 'getAccess',
        summary: 'Get the identity and the global permissions of the caller',
        parameters: [
          query(
            'ledger',
            'With `from` and `to`: also check whether the caller may make a payment in this ledger.',
            TEXT,
            'USD',
          ),
          query('from', 'The paying account of the payment to check.', TEXT, 'Alice'),
          query('to', 'The receiving account of the payment to check.', TEXT, 'Bob'),
        ],
        responses: {
          200: json('Access', 'Permissions on individual objects are omitted.', {
            subject: 'shop',
            everywhere: ['read'],
          }),
        },
      },
    },
  };
}
