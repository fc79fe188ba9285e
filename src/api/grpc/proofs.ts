/** `ledger.v1.Ledger`: GetProof, GetHead, GetCheckpoint and GetConsistencyProof. */
import {
  type GetCheckpointResponse,
  type GetConsistencyProofRequest,
  type GetConsistencyProofResponse,
  type GetHeadRequest,
  type GetProofRequest,
  type GetProofResponse,
  type SignedHead as HeadMessage,
} from '../../proto/ledger-v1';
import { type Int64 } from '../../proto/log-v1';
import { type SignedHead } from '../../proof/signed-head';
import { type CallContext } from '../../service/call-context';
import { type Budget } from '../../service/deadline';
import { checkpointOf, consistencyProofOf, headOf, proofOf } from '../../service/ledger/proofs';
import { type GrpcApi } from './grpc-api';
import { decodeConsistency } from './ledger-codec';

export async function getProof(
  api: GrpcApi,
  request: GetProofRequest,
  context: CallContext,
): Promise<GetProofResponse<Int64>> {
  const proof = await proofOf(api.node.ledger, request.id, decodeConsistency(request.consistency), context);
  const { id, batch, record, outcomes, path, head } = proof;
  return { id, batch, record, outcomes, path: [...path], head: headOut(head) };
}

export async function getHead(api: GrpcApi, { partition }: GetHeadRequest): Promise<HeadMessage<Int64>> {
  return headOut(await headOf(api.node.ledger, partition));
}

export async function getCheckpoint(api: GrpcApi, { partition }: GetHeadRequest): Promise<GetCheckpointResponse> {
  return { checkpoint: await checkpointOf(api.node.ledger, partition) };
}

export async function getConsistencyProof(
  api: GrpcApi,
  request: GetConsistencyProofRequest,
  budget: Budget,
): Promise<GetConsistencyProofResponse<Int64>> {
  const { partition } = request;
  const sizes = { partition, from: Number(request.from_size), to: Number(request.to_size), fromField: 'from_size' };
  const { path, newer } = await consistencyProofOf(
    api.node.ledger,
    sizes,
    decodeConsistency(request.consistency),
    budget,
  );
  return { path: [...path], head: newer ? headOut(newer) : null };
}

function headOut({ clusterId, nodeId, nextOffset, publicKey, ...rest }: SignedHead): HeadMessage<Int64> {
  return { ...rest, cluster_id: clusterId, node_id: nodeId, next_offset: nextOffset, public_key: publicKey };
}
