import { decodeWithParties } from './codecs/command-codec';
import { type CrossTransferRequest } from './commands/commands';
import { hasDeferredCondition } from './commands/conditions';
import { Field } from './codecs/transfer-codec';
import { WireReader } from './codecs/wire';
import { invariant } from './invariant';
import {
  type IncomingCrossTransfer,
  type IncomingStatus,
  type CrossTransferDecision,
  type TransactionRange,
  type CrossTransferKind,
  type OpenCrossTransfer,
  type MultiPayerInfo,
} from './tables/cross-transfer-table';
import { type Tables } from './tables/tables';
import { TransferExtras } from './tables/transfer-extras';
import { type ProposalFields, unpackProposal } from './legacy/proposal-table';
import { COORDINATOR_VERSION } from './commands/versions';

/**
 * A cross-partition transfer as seen by the payer's partition. The transfer is either undecided or waiting for the
 * payee's side to settle.
 */
export interface CrossTransferState {
  /**
   * Offset of the record that started the transfer. This offset and the payer's partition together identify the
   * transfer.
   */
  readonly start: number;
  /** Time of the start record, in microseconds since the Unix epoch. */
  readonly time: number;
  /** The payee's partition. */
  readonly to: number;
  readonly kind: CrossTransferKind;
  /** The encoded `ledger.v1.TransferCommand`; empty for an expiry. */
  readonly encoded: Buffer;
  /** Code and scale of the transfer's ledger. */
  readonly ledger: string;
  readonly scale: number;
  /** Amount that is on hold or was moved, in minor units. For the kind `adjust`, it is the new amount of the hold. */
  readonly amount: bigint;
  /** The caller that requested the transfer, or empty if the caller was not authenticated. */
  readonly subject: string;
  /** The transaction that the transfer belongs to. All of its transfers are posted or cancelled together. */
  readonly group: TransactionRange | undefined;
  /**
   * The start offset of the pending transfer that this transfer refers to. For a proposed reversal, this field is the
   * start offset of the reversed transfer.
   */
  readonly holdStart: number;
  /**
   * The start offsets of unfinished changes to the same hold, oldest first. Only changes that were decided before this
   * transfer are included.
   */
  readonly earlierChanges: readonly number[];
  /** Undefined until the transfer is decided. */
  readonly decision: CrossTransferDecision | undefined;
  /** Set if the transfer belongs to a multi-payer transaction. */
  readonly multiPayer: MultiPayerInfo | undefined;
  /** Whether the transfer started under rules version 5 or later. */
  readonly isCurrent: boolean;
  /** Whether the transfer has a condition that is checked in a step of its own. */
  readonly hasDeferredCondition: boolean;
  /** Set only for a proposal. Contains the fields of the proposal's record that later steps need. */
  readonly proposal: ProposalFields | undefined;
}

export interface CrossTransferView extends CrossTransferState {
  /** Undefined for an expiry. */
  readonly transfer: CrossTransferRequest | undefined;
}

/** A cross-partition transfer as seen by the payee's partition. */
export interface IncomingTransferView {
  /** The payer's partition, and the offset of the transfer's start record in that partition. */
  readonly from: number;
  readonly start: number;
  readonly status: IncomingStatus;
  /** True if the cancellation arrived before the transfer did. */
  readonly isOutOfOrder: boolean;
  readonly result: number;
  /** The command, with its id converted to text. Undefined unless the amount is on hold. */
  readonly transfer: CrossTransferRequest | undefined;
  readonly ledger: string;
  readonly scale: number;
  /** Minor units. */
  readonly amount: bigint;
}

/** A proposal always belongs to the older rules, which still use it to answer retries. */
export function followsCurrentRules({ rulesVersion, rounds }: Tables, { start, kind }: OpenCrossTransfer): boolean {
  return rulesVersion >= COORDINATOR_VERSION && start >= rounds.firstOffset && kind !== 'proposal';
}

export function crossTransferView(tables: Tables, crossTransfer: OpenCrossTransfer): CrossTransferView {
  const { transfer } = crossTransfer;
  return {
    transfer: transfer.length === 0 ? undefined : commandOf(transfer),
    ...crossTransferState(tables, crossTransfer),
  };
}

export function crossTransferState(tables: Tables, crossTransfer: OpenCrossTransfer): CrossTransferState {
  const { start, time, to, kind, transfer, moved, subject, group, holdStart, decision, debit, multiPayer } =
    crossTransfer;
  // A proposal has no accounts in this partition.
  const ledger = debit === 0 ? undefined : tables.ledgers.byNumber(tables.accounts.ledgerOf(debit));
  return {
    start,
    time,
    to,
    kind,
    encoded: transfer,
    ledger: ledger?.code ?? '',
    scale: ledger?.scale ?? 0,
    amount: kind === 'proposal' ? 0n : kind === 'adjust' ? crossTransfer.amount : moved,

    subject: tables.subjects.name(subject),
    group,
    holdStart,
    earlierChanges: earlierChangesOf(tables, crossTransfer),
    decision,
    multiPayer,
    isCurrent: followsCurrentRules(tables, crossTransfer),
    hasDeferredCondition: hasDeferredCondition(conditionsOf(transfer)),
    proposal: kind === 'proposal' ? unpackProposal(crossTransfer) : undefined,
  };
}

const wire = new WireReader();
const NO_CONDITIONS = Buffer.alloc(0);

/** Finds the conditions in an encoded transfer. This is much faster than decoding the transfer. */
function conditionsOf(transfer: Buffer): Buffer {
  wire.reset(transfer, 0, transfer.length);
  while (wire.next())
    if (wire.field === Field.CONDITIONS) return transfer.subarray(wire.start, wire.start + wire.length);
  return NO_CONDITIONS;
}

/**
 * Returns the start offsets of the unfinished earlier changes to a transfer's hold. A change finishes only after all
 * earlier changes are settled, so the search ends at the first finished change.
 */
function earlierChangesOf(
  { crossTransfers, holds, transfers }: Tables,
  { hold, decision }: OpenCrossTransfer,
): number[] {
  const starts: number[] = [];
  if (hold === 0) return starts;
  for (let row = holds.lastChange(hold); row >= 0;) {
    const extras = transfers.readExtras(row, new TransferExtras());
    if (transfers.offset(row) < (decision?.offset ?? Infinity)) {
      if (crossTransfers.openAt(extras.crossTransferStart) === undefined) break;
      starts.push(extras.crossTransferStart);
    }
    row = extras.previousReversal - 1;
  }
  return starts.reverse();
}

export function incomingTransferView(tables: Tables, crossTransfer: IncomingCrossTransfer): IncomingTransferView {
  const { from, start, status, result, debit, amount, transfer } = crossTransfer;
  const ledger = debit === 0 ? undefined : tables.ledgers.byNumber(tables.accounts.ledgerOf(debit));
  return {
    from,
    start,
    status,
    isOutOfOrder: status === 'cancelled' && debit === 0,
    result,
    transfer: transfer.length === 0 ? undefined : commandOf(transfer),
    ledger: ledger?.code ?? '',
    scale: ledger?.scale ?? 0,
    amount,
  };
}

function commandOf(transfer: Buffer): CrossTransferRequest {
  const command = decodeWithParties(transfer);
  invariant(command !== undefined, 'A stored cross-partition transfer must decode to a command.');
  return command;
}
