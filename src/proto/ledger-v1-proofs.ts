/** The ledger.v1 messages for proofs; see ledger-v1.ts. */
import { type Consistency } from './ledger-v1-responses';

export interface GetProofRequest {
  id: string;
  consistency: Consistency | null;
}

export interface GetProofResponse<N = string> {
  id: string;
  batch: Buffer;
  record: number;
  outcomes: Buffer;
  path: Buffer[];
  head: SignedHead<N> | null;
}

export interface SignedHead<N = string> {
  cluster_id: string;
  node_id: string;
  group: number;
  size: N;
  root: Buffer;
  next_offset: N;
  time: N;
  public_key: Buffer;
  signature: Buffer;
}

/** Also used as the request of GetCheckpoint. */
export interface GetHeadRequest {
  partition: number;
}

export interface GetCheckpointResponse {
  checkpoint: string;
}

export interface GetConsistencyProofRequest<N = string> {
  from_size: N;
  to_size: N;
  consistency: Consistency | null;
  partition: number;
}

export interface GetConsistencyProofResponse<N = string> {
  path: Buffer[];
  head: SignedHead<N> | null;
}
