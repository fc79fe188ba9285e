/** `ledger.v1.Ledger`: GetProof, GetHead, GetCheckpoint and GetConsistencyProof. */
import { consistencyProofOf, proofOf } from '../../service/ledger/proofs';
import { onNamedNode } from './forwarded-calls';
import { type GrpcApi, type UnaryHandlers } from './grpc-api';
import { decodeConsistency } from './ledger-codec';
import { headToWire } from './node-calls';

export function proofCalls({ node }: GrpcApi): UnaryHandlers {
  const { ledger } = node;
  return {
    async GetProof(request, context) {
      const wanted = { id: request.id, wholeBatch: request.whole_batch };
      const proof = await proofOf(ledger, wanted, decodeConsistency(request.consistency), context);
      const { id, batch, record, outcomes, path, head } = proof;
      return { id, batch, record, outcomes, path: [...path], head: headToWire(head) };
    },
    GetHead: (request, { budget }) => onNamedNode(node, 'GetHead', request, budget),
    GetCheckpoint: (request, { budget }) => onNamedNode(node, 'GetCheckpoint', request, budget),
    async GetConsistencyProof({ partition, from_size, to_size, consistency }, context) {
      const sizes = { partition, from: Number(from_size), to: Number(to_size), fromField: 'from_size' };
      const { path, newer } = await consistencyProofOf(ledger, sizes, decodeConsistency(consistency), context);
      return { path: [...path], head: newer ? headToWire(newer) : null };
    },
  };
}
