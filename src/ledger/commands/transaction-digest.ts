import { createHash } from 'node:crypto';
import { decodeTransferCommand, encodeTransfer } from '../codecs/command-codec';
import { type ReferringCommand, type TransferCommand } from './commands';

const HASH_DOMAIN_PREFIX = 'ledger-node/spread-group/v1\0';

/**
 * Returns the SHA-256 of a transaction's transfers, in order. A retry of the transaction must produce the same digest,
 * so this format must never change. Conditions are left out, because a retry may have other conditions. The accounts
 * must be given by name.
 */
export function transactionDigest(transfers: readonly (TransferCommand | ReferringCommand)[]): Buffer {
  return digestOf(transfers.map(encodeWithoutConditions));
}

/** Like `transactionDigest`, for transfers that are already encoded. */
export function digestOfEncodedTransfers(transfers: readonly Buffer[]): Buffer {
  return digestOf(
    transfers.map((bytes) => {
      const transfer = decodeTransferCommand(bytes, 0, bytes.length);
      return transfer?.conditions === undefined ? bytes : encodeWithoutConditions(transfer);
    }),
  );
}

function encodeWithoutConditions(transfer: TransferCommand | ReferringCommand): Buffer {
  return encodeTransfer(transfer.conditions === undefined ? transfer : { ...transfer, conditions: undefined });
}

function digestOf(transfers: readonly Buffer[]): Buffer {
  const hash = createHash('sha256').update(HASH_DOMAIN_PREFIX);
  for (const bytes of transfers) {
    const length = Buffer.alloc(4);
    length.writeUInt32LE(bytes.length);
    hash.update(length).update(bytes);
  }
  return hash.digest();
}

export function wordsOfDigest(digest: Buffer): Uint32Array {
  return Uint32Array.from({ length: digest.length / 4 }, (_, i) => digest.readUInt32LE(4 * i));
}
