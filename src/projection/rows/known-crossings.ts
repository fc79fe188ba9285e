import { type CrossingTransfer, decodeTransferCommand, encodeTransfer } from '../../ledger/commands/command-codec';
import { type Queries } from '../database';
import { minorUnits } from './known-ledgers';

/** A cross-partition transfer has one side in the payer's partition and one in the payee's. */
export type CrossingSide = 'payer' | 'payee';

/** A cross-partition transfer whose side in this partition has started but not yet ended. */
export interface KnownCrossing {
  readonly side: CrossingSide;
  /** The payer's partition and, in `start`, the offset of the record that started the transfer there. */
  readonly from: number;
  readonly start: number;
  readonly transfer: CrossingTransfer;
  /** The amount that is held or moved, in minor units. */
  readonly amount: bigint;
  /** The authenticated subject that requested the transfer; empty if the request was not authenticated. */
  readonly subject: string;
}

/**
 * Caches all cross-partition transfers that are in flight. Its size is bounded, because the nodes limit their number.
 */
export class KnownCrossings {
  private readonly open = new Map<string, KnownCrossing>();

  add(crossing: KnownCrossing): void {
    this.open.set(keyOf(crossing.side, crossing.from, crossing.start), crossing);
  }

  /**
   * Removes and returns a transfer.
   * @throws Error if the transfer is not in flight
   */
  end(side: CrossingSide, from: number, start: number): KnownCrossing {
    const key = keyOf(side, from, start);
    const crossing = this.open.get(key);
    if (!crossing) {
      throw new Error(
        `The log ends transfer ${start} of partition ${from} on the ${side}'s side, but no earlier record started it.`,
      );
    }
    this.open.delete(key);
    return crossing;
  }
}

export function keyOf(side: CrossingSide, from: number, start: number): string {
  return `${side} ${from} ${start}`;
}

export async function loadCrossings(database: Queries): Promise<KnownCrossings> {
  const { rows } = await database.query(
    `SELECT side, payer_partition::text, start_offset::text, subject, amount, encode(command, 'hex') AS command
       FROM ledger.crossings WHERE command IS NOT NULL`,
  );
  const crossings = new KnownCrossings();
  for (const row of rows) {
    const command = Buffer.from(row['command'] ?? '', 'hex');
    const transfer = decodeTransferCommand(command, 0, command.length);
    if (transfer?.debit === undefined || transfer.credit === undefined) {
      throw new Error(
        `The database has a transfer between partitions (${row['start_offset']}) that cannot be decoded.`,
      );
    }
    crossings.add({
      side: row['side'] as CrossingSide,
      from: Number(row['payer_partition']),
      start: Number(row['start_offset']),
      transfer: transfer as CrossingTransfer,
      amount: minorUnits(row['amount']) ?? 0n,
      subject: row['subject'] ?? '',
    });
  }
  return crossings;
}

/** Encodes the `command` column, which {@link loadCrossTransfers} reads back. */
export function storedCommand({ transfer }: KnownCrossing): Buffer {
  return encodeTransfer(transfer);
}
