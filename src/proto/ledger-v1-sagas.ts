/** The ledger.v1 messages for cross-partition transfers; see ledger-v1.ts. */
import { type Consistency, type ReadPosition } from './ledger-v1-responses';

export interface ListSagasRequest {
  partition: number;
  id: string;
  consistency: Consistency | null;
}

export interface ListSagasResponse<N = string> {
  sagas: Saga<N>[];
  position: ReadPosition<N> | null;
}

export interface Saga<N = string> {
  side: string;
  from: number;
  start: N;
  status: string;
  reason: string;
  out_of_order: boolean;
  id: string;
  debit_account: string;
  credit_account: string;
  ledger: string;
  amount: string;
  to: number;
  started_at: N;
  subject: string;
}
