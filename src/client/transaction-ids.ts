/**
 * Generates ids for those transfers of a transaction that have none. The ids are derived from the transaction's id, so
 * the transaction can be resent with only its own id, even after a restart.
 */
import { hash } from 'node:crypto';
import { timeOfIdMs } from '../ledger/commands/id-time';
import { formatId, normaliseId } from '../ledger/commands/identifiers';
import { type DryRunTransfer, type TransactionInput, type TransferInput } from './types';
import * as args from './arguments';
import { fieldsOf } from './shape';

/** @param transaction the id of the transaction */
export function transferIdsOf(transaction: string, transfers: readonly TransferInput[]): string[] {
  if (transfers.every(({ id }) => typeof id === 'string')) return transfers.map(({ id }) => id!);
  // Different spellings of the same transaction id must produce the same transfer ids.
  const normalised = normaliseId(transaction);
  const canonical = normalised === undefined ? transaction : formatId(normalised);
  const timeMs = normalised === undefined ? undefined : timeOfIdMs(normalised);
  return transfers.map(({ id }, i) => id ?? deriveTransferId(canonical, timeMs, i));
}

/**
 * Derives a UUID from the SHA-256 of the transaction's id, a line feed and the transfer's index. If the transaction's
 * id contains a timestamp, the result is a version 7 UUID with the same timestamp, which clusters with --dedup-age
 * need. Otherwise it is a version 8 UUID (RFC 9562, 5.7 and 5.8).
 */
function deriveTransferId(transaction: string, timeMs: number | undefined, index: number): string {
  const hex = hash('sha256', `${transaction}\n${index}`);
  const head = timeMs === undefined ? hex : timeMs.toString(16).padStart(12, '0');
  const version = timeMs === undefined ? '8' : '7';
  const variant = '89ab'[parseInt(hex[16]!, 16) & 3]!;
  return `${head.slice(0, 8)}-${head.slice(8, 12)}-${version}${hex.slice(13, 16)}-${variant}${hex.slice(17, 20)}-${hex.slice(20, 32)}`;
}

/** Returns the transfers of a transaction with its labels and conditions. */
export function membersOf({ transfers, labels, if: conditions }: TransactionInput): readonly DryRunTransfer[] {
  if (labels === undefined && conditions === undefined) return transfers;
  return transfers.map((transfer, i) => ({
    ...fieldsOf(args.transfer, transfer),
    labels: { ...labels, ...transfer.labels },
    ...(i === 0 && conditions && { transactionIf: conditions }),
  }));
}
