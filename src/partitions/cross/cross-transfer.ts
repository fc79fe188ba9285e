/**
 * The types that the driver of three-step transfers shares. docs/internals/cross-partition.md describes the protocol.
 */
import { type Committed, type GroupPosition, type WriteTrace } from '../../group/node-port';
import { type Deadline } from '../../platform/deadline';

/** The result of `GroupPort.submit` for a chunk that contains cross-partition transfers. */
export interface CommittedCrossTransfers extends Committed {
  /**
   * The log positions that the transfers reached in the payees' partitions. `index` is the position in the payer's
   * partition.
   */
  readonly others: readonly GroupPosition[];
}

/** The driver's interface to a ledger partition, which may be the payer's partition or any other. */
export interface CrossTransferPartition {
  /**
   * Commits a chunk of ledger records and resolves to their outcome rows. Rejects with a NodeError. Even after a
   * rejection the records may have been committed, so the driver retries the records.
   */
  submit(
    chunk: Buffer,
    count: number,
    deadline: Deadline,
    trace?: WriteTrace,
  ): Promise<{ readonly outcomes: Buffer; readonly index: number; readonly baseOffset: number }>;
}
