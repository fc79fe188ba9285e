import { decodeTransferCommand } from './commands/command-codec';
import { type CrossingTransfer } from './commands/commands';
import { invariant } from './invariant';
import {
  type ArrivingCrossing,
  type ArrivingStatus,
  type CrossingDecision,
  type CrossingGroup,
  type CrossingKind,
  type OpenCrossing,
  type SpreadCrossing,
} from './tables/crossing-table';
import { type Tables } from './tables/tables';

/**
 * A cross-partition transfer as seen by the payer's partition. It is either undecided or waiting for the payee's side
 * to settle.
 */
export interface CrossingView {
  /**
   * Offset of the record that started the transfer. Together with the payer's partition, it identifies the transfer.
   */
  readonly start: number;
  /** Time of the start record, in microseconds since the Unix epoch. */
  readonly time: number;
  /** The payee's partition. */
  readonly to: number;
  readonly kind: CrossingKind;
  /** Undefined for an expiry. */
  readonly transfer: CrossingTransfer | undefined;
  /** Code and scale of the transfer's ledger. */
  readonly ledger: string;
  readonly scale: number;
  /** Amount that is on hold or was moved, in minor units. */
  readonly amount: bigint;
  /** The caller that requested the transfer, or empty if the caller was not authenticated. */
  readonly subject: string;
  /** The transaction that the transfer belongs to. All of its transfers are posted or cancelled together. */
  readonly group: CrossingGroup | undefined;
  /** For a post, void or expiry: the offset at which the pending transfer started. */
  readonly heldSince: number;
  /** Undefined until the transfer is decided. */
  readonly decision: CrossingDecision | undefined;
  /** Set if the transfer belongs to a multi-payer transaction. */
  readonly spread: SpreadCrossing | undefined;
}

/** A cross-partition transfer as seen by the payee's partition. */
export interface ArrivalView {
  /** The payer's partition, and the offset in it of the record that started the transfer. */
  readonly from: number;
  readonly start: number;
  readonly status: ArrivingStatus;
  /** True if the cancellation arrived before the transfer did. */
  readonly isOutOfOrder: boolean;
  readonly result: number;
  /** The command, with its id converted to text. Undefined unless the amount is on hold. */
  readonly transfer: CrossingTransfer | undefined;
  readonly ledger: string;
  readonly scale: number;
  /** Minor units. */
  readonly amount: bigint;
}

export function crossingView(tables: Tables, crossing: OpenCrossing): CrossingView {
  const { start, time, to, kind, transfer, moved, subject, group, heldSince, decision, debit, spread } = crossing;
  // A proposal has no accounts in this partition.
  const ledger = debit === 0 ? undefined : tables.ledgers.byNumber(tables.accounts.ledgerOf(debit));
  return {
    start,
    time,
    to,
    kind,
    transfer: transfer.length === 0 ? undefined : commandOf(transfer),
    ledger: ledger?.code ?? '',
    scale: ledger?.scale ?? 0,
    amount: moved,
    subject: tables.subjects.name(subject),
    group,
    heldSince,
    decision,
    spread,
  };
}

export function arrivalView(tables: Tables, crossing: ArrivingCrossing): ArrivalView {
  const { from, start, status, result, debit, amount, transfer } = crossing;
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

function commandOf(transfer: Buffer): CrossingTransfer {
  const command = decodeTransferCommand(transfer, 0, transfer.length);
  const isWhole = command?.debit !== undefined && command.credit !== undefined;
  invariant(isWhole, 'A stored cross-partition transfer must decode to a command with both accounts.');
  return command as CrossingTransfer;
}
