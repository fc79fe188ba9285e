/** `ledger.v1.Ledger`: GetProof, GetHead, GetCheckpoint and GetConsistencyProof. */
import { type SignedHead as HeadMessage } from '../../proto/ledger-v1';
import { type Int64 } from '../../proto/log-v1';
import { type SignedHead } from '../../proof/signed-head';
import { checkpointOf, consistencyProofOf, headOf, proofOf } from '../../service/ledger/proofs';
import { type GrpcApi, type UnaryHandlers } from './grpc-api';
import { decodeConsistency } from './ledger-codec';

export function proofCalls({ node: { ledger } }: GrpcApi): UnaryHandlers {
  return {
    async GetProof(request, context) {
      const proof = await proofOf(ledger, request.id, decodeConsistency(request.consistency), context);
      const { id, batch, record, outcomes, path, head } = proof;
      return { id, batch, record, outcomes, path: [...path], head: headToWire(head) };
    },
    GetHead: async ({ partition }) => headToWire(await headOf(ledger, partition)),
    GetCheckpoint: async ({ partition }) => ({ checkpoint: await checkpointOf(ledger, partition) }),
    async GetConsistencyProof({ partition, from_size, to_size, consistency }, { budget }) {
      const sizes = { partition, from: Number(from_size), to: Number(to_size), fromField: 'from_size' };
      const { path, newer } = await consistencyProofOf(ledger, sizes, decodeConsistency(consistency), budget);
      return { path: [...path], head: newer ? headToWire(newer) : null };
    },
  };
}

function headToWire({ clusterId, nodeId, nextOffset, publicKey, ...rest }: SignedHead): HeadMessage<Int64> {
  return { ...rest, cluster_id: clusterId, node_id: nodeId, next_offset: nextOffset, public_key: publicKey };
}
