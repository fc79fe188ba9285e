import { parseUuid } from '../../ledger/commands/identifiers';
import { PACKED_ROW_BYTES, writePackedRow } from '../../ledger/codecs/packed-rows';
import { TransferFlag } from '../../ledger/codecs/transfer-fields';
import * as args from '../arguments';
import { invalidArgument } from '../errors';
import { checked } from '../shape';
import { type PackableTransfer } from '../types';
import { uuidForHandle } from '../ids/transfer-ids';

/** Packs transfers into rows for `submitRows`, in the given order. */
export function packTransfers(transfers: readonly PackableTransfer[]): Buffer {
  checked(args.packableTransfers, transfers, 'transfers');
  const rows = Buffer.alloc(transfers.length * PACKED_ROW_BYTES);
  transfers.forEach((transfer, i) => {
    const {
      debitHandle,
      id = uuidForHandle(debitHandle),
      creditHandle,
      amountMinor,
      code = 0,
      userData = 0n,
    } = transfer;
    const bytes = parseUuid(id);
    if (bytes === undefined) {
      throw invalidArgument(`Only a UUID fits a packed row, not the id "${id}".`, { field: `transfers[${i}].id` });
    }
    writePackedRow(rows, i * PACKED_ROW_BYTES, {
      id: bytes,
      debitHandle: Number(debitHandle),
      creditHandle: Number(creditHandle),
      amount: amountMinor,
      userData: BigInt(userData),
      code,
      flags: flagsOf(transfer),
    });
  });
  return rows;
}

function flagsOf({ pending = false, balancing = false }: PackableTransfer): number {
  return (pending ? TransferFlag.PENDING : 0) | (balancing ? TransferFlag.BALANCING : 0);
}
