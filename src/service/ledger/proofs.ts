/** Inclusion proofs for transfers, signed heads of the log, and consistency proofs between two heads. */
import { checkedId, readTransfer } from './readable';
import { formatId } from '../../ledger/commands/identifiers';
import { type SignedHead } from '../../proof/signed-head';
import { type TransferProof } from '../../proof/transfer-proof';
import { EVERYTHING } from '../../security/permissions/objects';
import { type CallContext } from '../call-context';
import { remainingTimeoutMs, remainingWorkMs, withTimeout } from '../deadline';
import { ApiError, invalid } from '../errors';
import { type Consistency } from '../../group/node-port';
import { type Continuation } from '../../proof/consistency-proof';
import { type Ledger } from '../../partitions/ledger';
import { NodeError } from '../../errors/node-error';
import { SlotQueue } from '../../platform/slot-queue';

const PROOF_LIMITS = { maxRunning: 12, maxRunningPerCaller: 4, maxWaiting: 256 };
const proofSlots = new WeakMap<Ledger, SlotQueue>();

export interface ProofRequest {
  readonly id: string;
  /** Whether the proof has the transfer's whole batch. Otherwise it has an excerpt, which is safe to hand to a customer. */
  readonly wholeBatch: boolean;
}

/**
 * Returns the inclusion proof of a transfer. Rejects if there is no such transfer or if the part of the log that the
 * proof needs was dropped.
 */
export async function proofOf(
  ledger: Ledger,
  { id: text, wholeBatch }: ProofRequest,
  consistency: Consistency,
  context: CallContext,
): Promise<TransferProof> {
  const { access, budget } = context;
  const id = checkedId(text, 'id');
  // The batch also holds other callers' transfers and produced values, so it needs the permission to read the log.
  if (wholeBatch) access.authorize('consume', EVERYTHING);
  const { value } = await readTransfer(ledger, id, consistency, context);
  const log = ledger.partition(ledger.partitionOf(value.debitAccount));
  const prove = log.prove?.bind(log);
  if (prove === undefined) throw proofsUnimplementedError();
  const kind = wholeBatch ? 'batch' : 'excerpt';
  if (budget.memory) await withTimeout(budget.memory.reserveLogRead(), remainingWorkMs(budget), 'read');
  return inTurn(ledger, context, () => prove(formatId(id), value.offset, kind));
}

/**
 * Returns the signed head of a partition. Each partition of the ledger has its own log and head.
 * @throws NodeError if there is no such partition
 */
export async function headOf(ledger: Ledger, partition: number): Promise<SignedHead> {
  const log = ledger.partition(partition);
  if (log.head === undefined) throw proofsUnimplementedError();
  return log.head();
}

export async function checkpointOf(ledger: Ledger, partition: number): Promise<string> {
  const log = ledger.partition(partition);
  if (log.checkpoint === undefined) throw proofsUnimplementedError();
  return log.checkpoint();
}

export interface HeadSizes {
  /** The partition that the two heads belong to. */
  readonly partition: number;
  readonly from: number;
  /** Size of the newer head. If 0, a new head is signed. */
  readonly to: number;
  /** Name of the `from` field in the request, for error messages. */
  readonly fromField: string;
}

/**
 * Returns the consistency proof between two heads. Rejects if the log is shorter than either head, or if the part that
 * the proof needs was dropped.
 */
export async function consistencyProofOf(
  ledger: Ledger,
  { from, to, fromField, partition }: HeadSizes,
  consistency: Consistency,
  context: CallContext,
): Promise<Continuation> {
  const { budget } = context;
  const log = ledger.partition(partition);
  const continuation = log.continuation?.bind(log);
  if (continuation === undefined) throw proofsUnimplementedError();
  if (from < 1)
    throw invalid(fromField, 'HEAD_SIZE_INVALID', 'The size of the older head is missing; it is at least 1.');
  if (to !== 0 && to < from) {
    throw invalid(
      fromField,
      'HEAD_SIZE_INVALID',
      `The older head covers ${from} entries, and the newer one only ${to}.`,
    );
  }
  await withTimeout(ledger.barrier(consistency, remainingWorkMs(budget)), remainingTimeoutMs(budget), 'read');
  return inTurn(ledger, context, (remainingMs) => continuation(from, to, remainingMs));
}

/** Creates a proof when it is the caller's turn, so that no caller can fill a partition's own queue of proofs. */
function inTurn<T>(
  ledger: Ledger,
  { budget, quotaOwner }: CallContext,
  create: (remainingMs: number) => Promise<T>,
): Promise<T> {
  const slots = proofSlots.getOrInsertComputed(
    ledger,
    () => new SlotQueue({ ...PROOF_LIMITS, queueFull: busyError, abandoned: busyError }),
  );
  return withTimeout(slots.runWithin(remainingWorkMs(budget), create, quotaOwner), remainingTimeoutMs(budget), 'read');
}

function busyError(): NodeError {
  const message = 'Too many calls are waiting for proofs; try again in a moment.';
  return new NodeError('OVERLOADED', message, { retryAfterMs: 500 });
}

function proofsUnimplementedError(): ApiError {
  return new ApiError('UNIMPLEMENTED', 'Proofs are not available in this version.');
}
