/** Proofs, heads and checkpoints. src/proof defines their formats, because clients check them offline. */
import { z } from 'zod';
import { continuationJson } from '../../../proof/consistency-proof';
import { headJson, proofJson } from '../../../proof/transfer-proof';
import { NEEDS_CREDENTIALS, READ_EITHER_ACCOUNT } from '../../../security/permissions/call-permissions';
import { checkpointOf, consistencyProofOf, headOf, proofOf } from '../../../service/ledger/proofs';
import { CONSISTENCY_PARAMETERS, consistencyOf, enumParameter, PARTITION_PARAMETER, wholeNumber } from '../query';
import { ok, text } from '../reply';
import { route } from '../route';
import { Integer, type Json, namedSchema, Text } from '../schemas';

const HEAD_FIELDS = {
  cluster: Text,
  group: Integer,
  node: Text,
  size: Integer.describe('The root hash covers log entries 1 to size.'),
  root: Text,
  offset: Integer,
  time: Integer,
  publicKey: Text,
  signature: Text,
};

const HeadSchema = namedSchema('Head', z.object(HEAD_FIELDS));

export const ProofSchema = namedSchema(
  'Proof',
  z.object({
    format: Text,
    id: Text,
    record: Integer.describe('Index of the record in the batch.'),
    batch: Text.describe('Base64: a signed excerpt of the batch, or the batch as it is in the log.'),
    outcomes: Text.describe('Base64: 64 bytes for each record of the batch.'),
    path: z.array(Text).describe('Hashes from the leaf of the batch to the root.'),
    head: z.object(HEAD_FIELDS),
  }),
);

const ConsistencyProofSchema = namedSchema(
  'ConsistencyProof',
  z.object({
    format: Text,
    path: z.array(Text).describe('Hashes, the lowest first (RFC 6962, 2.1.2).'),
    newer: z.object(HEAD_FIELDS).optional(),
  }),
);

const NO_PARTITION_RESPONSE = { 404: 'There is no such partition.' };

export const PROOF_ROUTES = [
  route('GET /api/v1/transfers/{request_id}/proof', {
    id: 'getProof',
    summary: 'Get a proof that a transfer and its outcome are in the log; `ledger verify-proof` checks it',
    permission: READ_EITHER_ACCOUNT,
    query: {
      whole_batch: z
        .boolean()
        .optional()
        .describe('If true, the proof discloses all records of its batch. That needs `consume` on `*`.'),
      ...CONSISTENCY_PARAMETERS,
    },
    responses: {
      200: ['The proof. By default, it has a signed excerpt with only this transfer.', ProofSchema],
      404: 'There is no such transfer.',
    },
    async handle(request, { node }) {
      const { params, query } = request;
      const wholeBatch = enumParameter(query, 'whole_batch', ['true', 'false']) === 'true';
      const proof = await proofOf(node.ledger, { id: params.request_id, wholeBatch }, consistencyOf(query), request);
      return ok(proofJson(proof) as Json<typeof ProofSchema>);
    },
  }),
  route('GET /api/v1/head', {
    id: 'getHead',
    summary: 'Get the head of the log that this node has applied, signed with its key',
    permission: NEEDS_CREDENTIALS,
    query: PARTITION_PARAMETER,
    responses: { 200: ['The signed head.', HeadSchema], ...NO_PARTITION_RESPONSE },
    handle: async ({ query }, { node }) =>
      ok(headJson(await headOf(node.ledger, wholeNumber(query, 'partition'))) as Json<typeof HeadSchema>),
  }),
  route('GET /api/v1/head/consistency', {
    id: 'getConsistencyProof',
    summary:
      'Get a proof that the log extends an older head; with that head as `older`, `ledger verify-proof` checks it',
    permission: NEEDS_CREDENTIALS,
    query: {
      ...PARTITION_PARAMETER,
      from: Integer.min(1).meta({ description: 'The size of the older head.', examples: [42] }),
      to: Integer.optional().describe('The size of the newer head. If omitted, the node signs a new head.'),
      ...CONSISTENCY_PARAMETERS,
    },
    responses: { 200: ['The proof.', ConsistencyProofSchema], ...NO_PARTITION_RESPONSE },
    async handle(request, { node }) {
      const { query } = request;
      const partition = wholeNumber(query, 'partition');
      const sizes = { partition, from: wholeNumber(query, 'from'), to: wholeNumber(query, 'to'), fromField: 'from' };
      const proof = await consistencyProofOf(node.ledger, sizes, consistencyOf(query), request);
      return ok(continuationJson(proof) as Json<typeof ConsistencyProofSchema>);
    },
  }),
  route('GET /api/v1/checkpoint', {
    id: 'getCheckpoint',
    summary: 'Get the head as a checkpoint (c2sp.org/tlog-checkpoint), which public witnesses can sign',
    permission: NEEDS_CREDENTIALS,
    query: PARTITION_PARAMETER,
    responses: { 200: ['A signed note.', 'text/plain'], ...NO_PARTITION_RESPONSE },
    handle: async ({ query }, { node }) =>
      text(await checkpointOf(node.ledger, wholeNumber(query, 'partition')), 'text/plain; charset=utf-8'),
  }),
];
