/** OpenAPI paths for proofs, signed heads and checkpoints. */
import { consistency, error, json, path, query, unavailable, UUID } from './openapi-parts';

const HEAD = {
  cluster: 'ab'.repeat(16),
  group: 0,
  node: 'cd'.repeat(8),
  size: 42,
  root: '0f'.repeat(32),
  offset: 41,
  time: 1700000000000000,
  publicKey: 'L89cA6iICgXcq6NEVDWNTImAF00DTmXEEddnxUESlVg=',
  signature: 'WA/dfRnwCMKl8v2h…',
};

const PARTITION = query('partition', 'Number of the partition of the ledger; 0 by default.', {
  type: 'integer',
  minimum: 0,
});
const NO_PARTITION = json('Error', 'No such partition.', error('group_not_found', 'The cluster has no group 7.'));

const PROOF = {
  format: 'ledger-node/proof/1',
  id: UUID,
  record: 0,
  batch: 'MUxOQg…',
  outcomes: 'AAAGgA…',
  path: [],
  head: HEAD,
};

export function proofPaths(): Record<string, object> {
  return {
    '/api/v1/transfers/{request_id}/proof': {
      get: {
        operationId: 'getProof',
        summary: 'Get a proof that a transfer and its outcome are in the log; `ledger verify-proof` checks it',
        parameters: [path('request_id', 'The id, percent-encoded.', UUID), ...consistency()],
        responses: {
          200: json(
            'Proof',
            'The proof: with the whole batch if the caller may `consume` `*`, otherwise with a signed excerpt.',
            PROOF,
          ),
          404: json('Error', 'No such transfer.', error('transfer_not_found', 'No transfer with this id was done.')),
          ...unavailable(),
        },
      },
    },
    '/api/v1/head': {
      get: {
        operationId: 'getHead',
        summary: 'Get the head of the log that this node has applied, signed with its key',
        parameters: [PARTITION],
        responses: { 200: json('Head', 'The signed head.', HEAD), 404: NO_PARTITION, ...unavailable() },
      },
    },
    '/api/v1/head/consistency': {
      get: {
        operationId: 'getConsistencyProof',
        summary:
          'Get a proof that the log extends an older head; with that head as `older`, `ledger verify-proof` checks it',
        parameters: [
          { ...query('from', 'The size of the older head.', { type: 'integer', minimum: 1 }, 42), required: true },
          query('to', 'The size of the newer head. If omitted, the node signs a new head.', { type: 'integer' }),
          PARTITION,
          ...consistency(),
        ],
        responses: {
          200: json('ConsistencyProof', 'The proof.', {
            format: 'ledger-node/consistency/1',
            path: ['0f'.repeat(32)],
            newer: { ...HEAD, size: 64 },
          }),
          400: json(
            'Error',
            'The size is missing or invalid.',
            error('head_size_invalid', 'The size of the older head is missing; it is at least 1.'),
          ),
          404: NO_PARTITION,
          ...unavailable(),
        },
      },
    },
    '/api/v1/checkpoint': {
      get: {
        operationId: 'getCheckpoint',
        summary: 'The head as a checkpoint (c2sp.org/tlog-checkpoint), which public witnesses can sign',
        parameters: [PARTITION],
        responses: {
          200: { description: 'A signed note.', content: { 'text/plain': { schema: { type: 'string' } } } },
          404: NO_PARTITION,
          ...unavailable(),
        },
      },
    },
  };
}
