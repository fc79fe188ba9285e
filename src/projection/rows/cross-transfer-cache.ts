import { type CrossTransferRequest, decodeTransferCommand } from '../../ledger/codecs/command-codec';
import { type Queries } from '../database';
import { type Limits } from './cached-account';
import { minorUnits } from './ledger-cache';

/** A cross-partition transfer has one side in the payer's partition and one in the payee's. */
export type CrossTransferSide = 'payer' | 'payee';

/** A cross-partition transfer whose side in this partition has started but not yet ended. */
export interface CachedCrossTransfer {
  readonly side: CrossTransferSide;
  /**
   * `from` is the payer's partition. `start` is the offset of the record that started the transfer in that partition.
   */
  readonly from: number;
  readonly start: number;
  readonly transfer: CrossTransferRequest;
  /** The amount that is held or moved, in minor units. */
  readonly amount: bigint;
  /** The authenticated subject that requested the transfer; empty if the request was not authenticated. */
  readonly subject: string;
  /** Whether the rows leave out the first step of the side, and with it the temporary hold. */
  readonly isHidden?: boolean | undefined;
  /** The limits of the side's account, if that account was provisional. The chart may change before the side ends. */
  readonly newLimits?: Limits | undefined;
}

/**
 * Caches all cross-partition transfers that are in flight. The size of the cache is bounded, because the nodes limit
 * the number of transfers in flight.
 */
export class CrossTransferCache {
  private readonly inFlight = new Map<string, CachedCrossTransfer>();

  add(crossTransfer: CachedCrossTransfer): void {
    this.inFlight.set(keyOf(crossTransfer.side, crossTransfer.from, crossTransfer.start), crossTransfer);
  }

  /**
   * Removes and returns a transfer.
   * @throws Error if the transfer is not in flight
   */
  end(side: CrossTransferSide, from: number, start: number): CachedCrossTransfer {
    const key = keyOf(side, from, start);
    const crossTransfer = this.inFlight.get(key);
    if (!crossTransfer) {
      throw new Error(
        `The log ends transfer ${start} of partition ${from} on the ${side}'s side, but no earlier record started it.`,
      );
    }
    this.inFlight.delete(key);
    return crossTransfer;
  }
}

export function keyOf(side: CrossTransferSide, from: number, start: number): string {
  return `${side} ${from} ${start}`;
}

export async function loadCrossTransfers(database: Queries): Promise<CrossTransferCache> {
  const { rows } = await database.query(
    `SELECT side, payer_partition::text, start_offset::text, subject, amount, encode(command, 'hex') AS command,
            is_hidden::text, new_min_balance, new_max_balance
       FROM ledger.crossings WHERE command IS NOT NULL`,
  );
  const cache = new CrossTransferCache();
  for (const row of rows) {
    const command = Buffer.from(row['command'] ?? '', 'hex');
    const transfer = decodeTransferCommand(command, 0, command.length);
    if (transfer?.debit === undefined || transfer.credit === undefined) {
      throw new Error(
        `The database has a transfer between partitions (${row['start_offset']}) that cannot be decoded.`,
      );
    }
    cache.add({
      side: row['side'] as CrossTransferSide,
      from: Number(row['payer_partition']),
      start: Number(row['start_offset']),
      transfer: transfer as CrossTransferRequest,
      amount: minorUnits(row['amount']) ?? 0n,
      subject: row['subject'] ?? '',
      isHidden: row['is_hidden'] === 'true',
      newLimits: { min: minorUnits(row['new_min_balance']), max: minorUnits(row['new_max_balance']) },
    });
  }
  return cache;
}
