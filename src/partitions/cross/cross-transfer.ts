/**
 * Cross-partition transfers, whose payer and payee are in different partitions of the ledger.
 *
 * **For callers.** Submit such a transfer to the payer's partition like any other transfer, alone or in a chunk with
 * other records. Only its record differs: `encodeCommand({ kind: 'start_crossing', transfer, from, to })`. Both
 * accounts must be given by name, because handles are local to a partition. Once both partitions have posted or
 * cancelled the transfer, `GroupPort.submit` returns the final outcome row at the record's position. The debit handle
 * is the payer's; the credit handle is that of an in-transit account in the payer's partition.
 *
 * A transaction has at most `MAX_CROSS_TRANSFERS_PER_TRANSACTION` transfers. Each of its records is a `start_crossing`,
 * even if the payee is in the payer's partition, and all records go to the first payer's partition with the digest of
 * the transaction. The caller must have claimed the ids first; see id-claims.ts.
 *
 * If the transfer outlasts the caller's deadline, the result is `TRANSFER_UNDER_WAY`: the transfer may still complete,
 * and a retry with the same id waits for the same transfer. Single-transfer calls report this as `OUTCOME_UNKNOWN`.
 *
 * **Protocol.** P is the payer's partition and Q is the payee's. Each step is one record:
 *
 * | record  | in | effect                                                                                 |
 * | ------- | -- | -------------------------------------------------------------------------------------- |
 * | start   | P  | checks the payer, holds the amount, and records the transfer as open, binding its id   |
 * | reserve | Q  | the commit point: checks the payee and posts the credit, or records the refusal        |
 * | decide  | P  | follows Q's result: posts or releases P's hold, and stores the transfer under its id   |
 *
 * Q's result is final, so the transfer can't be cancelled while Q is unreachable.
 *
 * **Transactions** have payees in several partitions, so no payee's partition may decide alone: `reserve` only holds
 * the credit, `decide` is the commit point, `settle` posts or releases Q's hold and cannot be refused, and `finish`
 * removes the open transfers from P. Until the decision, P can cancel the transaction.
 *
 * **Multi-payer transactions** have payers in several partitions. No single partition can hold all amounts, so the
 * first payer's partition, D, decides the transaction. Any other transaction whose result depends on the order of its
 * transfers takes these steps too (see MultiPayerPreparation):
 *
 * | record  | in | effect                                                                                 |
 * | ------- | -- | -------------------------------------------------------------------------------------- |
 * | start   | D  | only proposes the transfer, and binds the id of the transaction                        |
 * | start   | P  | refers to the proposal, acts as for any transfer, and stores its result                |
 * | reserve | Q  | holds the credit                                                                       |
 * | decide  | D  | the commit point of the whole transaction                                              |
 * | decide  | P  | posts or releases P's hold, and remembers the transaction                              |
 * | settle  | Q  | posts or releases Q's hold, in the same chunk as the decisions of that partition       |
 * | finish  | P  | removes the open transfer, first in P and then in D                                    |
 *
 * The leader of D drives these steps (MultiPayerTransaction); the leaders of P do not. D keeps its state until every P
 * has responded and completed what it started. So no partition ever has to query D, and a delayed message gets the
 * original result.
 *
 * **Holds.** A pending transfer takes the same steps as a payment, but both sides keep the amount on hold. Ending the
 * hold needs no `reserve`, since the amount is already reserved at the payee: `decide` ends the hold in P, `resolve`
 * ends the hold in Q, and `finish` follows. Only P expires holds, and then continues with `resolve`.
 *
 * An adjustment that increases a hold is reserved and settled like a transfer of a transaction. Any other adjustment
 * takes the steps of a void.
 *
 * In a multi-payer transaction, D decides a change to a hold. So the `start` of the change locks the hold in P until
 * `finish`. A locked hold does not expire, and other changes to the hold have to wait. A hold that did not cross
 * partitions needs no step in Q.
 *
 * **New accounts.** An account that `start` or `reserve` opens stays provisional until the transfer is accepted; see
 * ProvisionalAccounts.
 *
 * **Reversals** are transfers that start in Q, because the original payee now pays, and Q tracks the total reversed
 * amount.
 *
 * Except in multi-payer transactions, the leader of P drives the steps (CrossTransferDriver). A new leader finds the
 * open transfers in its state and repeats their current step.
 */
import { type Committed, type GroupPosition, type WriteTrace } from '../../group/node-port';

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
    deadlineMs: number,
    trace?: WriteTrace,
  ): Promise<{ readonly outcomes: Buffer; readonly index: number; readonly baseOffset: number }>;
}

/** Position of a transaction in a chunk: the index of its first record, and its number of records. */
export interface TransactionRange {
  readonly first: number;
  readonly size: number;
}
