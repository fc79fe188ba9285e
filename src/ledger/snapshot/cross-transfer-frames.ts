import { u128FromBytes, u128ToBytes } from '../commands/amounts';
import { decodeTransferCommand } from '../commands/command-codec';
import { formatId } from '../commands/identifiers';
import {
  type IncomingCrossTransfer,
  type IncomingStatus,
  type CrossTransferHold,
  type CrossTransferTable,
  transactionRangeOf,
  kindOf,
  type OpenCrossTransfer,
  NO_REFERENCES,
  type MultiPayerInfo,
} from '../tables/cross-transfer-table';
import { type ProposalResponse } from '../tables/proposal-table';
import { type Tables } from '../tables/tables';
import { readInteger, writeInteger } from '../commands/int64';

/**
 * Snapshot frames for the cross-partition transfers that are in progress:
 *
 * ```
 * OPEN         u64 start  u64 time  u32 to  u32 debit  u32 credit  u32 subject  u128 amount  u128 moved  4 × u32 id
 *              u8 1 if decided, else 0  u8 result  i64 offset  u64 time of the decision  then the TransferCommand
 * FINISHED     u32 partition  u64 offset
 * INCOMING     u64 start  u32 from  u32 debit  u32 credit  u32 subject  u128 amount  u8 status  u8 result
 *              then the TransferCommand
 * REFERENCE    u64 start of the OPEN  u64 start of the pending transfer  u32 hold  u32 row that is reversed, plus 1
 * HOLD         u64 start  u32 the other partition  u32 hold  u8 1 in the payer's partition, else 0
 * MULTI_PAYER  u64 start of the OPEN  u8 1 for a proposal, else 0  u32 the payer's partition
 *              32 bytes digest of the transaction
 * RESPONSE     u32 the coordinating partition  u64 offset of the proposal  i64 start, or -1  u8 result
 * DEPENDENCY   u32 another partition  u64 the offset in it that steps applied here depend on (rules version 4)
 * ```
 */
export const CrossTransferFrame = {
  OPEN: 30,
  FINISHED: 31,
  INCOMING: 32,
  REFERENCE: 33,
  HOLD: 34,
  MULTI_PAYER: 35,
  RESPONSE: 36,
  DEPENDENCY: 37,
} as const;
const OPEN_BYTES = 98;
const INCOMING_BYTES = 42;
const REFERENCE_BYTES = 24;
const HOLD_BYTES = 17;
const MULTI_PAYER_BYTES = 45;
const RESPONSE_BYTES = 21;
const STATUSES: readonly IncomingStatus[] = ['held', 'refused', 'posted', 'cancelled'];

/**
 * Yields the kind and body of each frame. Yields nothing if there has never been a cross-partition transfer, so that
 * older states keep their hash.
 */
export function* crossTransferFrames({ crossTransfers }: Tables): Generator<readonly [kind: number, body: Buffer]> {
  for (const crossTransfer of crossTransfers.open()) yield [CrossTransferFrame.OPEN, encodeOpen(crossTransfer)];
  for (const [partition, offset] of crossTransfers.finished())
    yield [CrossTransferFrame.FINISHED, encodeOffset(partition, offset)];
  for (const crossTransfer of crossTransfers.incoming())
    yield [CrossTransferFrame.INCOMING, encodeIncoming(crossTransfer)];
  for (const crossTransfer of crossTransfers.open()) {
    if (crossTransfer.hold !== 0 || crossTransfer.reversed >= 0 || crossTransfer.holdStart !== 0)
      yield [CrossTransferFrame.REFERENCE, encodeReference(crossTransfer)];
  }
  for (const hold of crossTransfers.pendingHolds()) yield [CrossTransferFrame.HOLD, encodeHold(hold)];
  for (const { multiPayer, start, kind } of crossTransfers.open()) {
    if (multiPayer !== undefined)
      yield [CrossTransferFrame.MULTI_PAYER, encodeMultiPayer(multiPayer, start, kind === 'proposal')];
  }
  for (const response of crossTransfers.proposals.responses())
    yield [CrossTransferFrame.RESPONSE, encodeResponse(response)];
  for (const [partition, offset] of crossTransfers.dependencies)
    yield [CrossTransferFrame.DEPENDENCY, encodeOffset(partition, offset)];
}

function encodeOffset(partition: number, offset: number): Buffer {
  const body = Buffer.alloc(12);
  body.writeUInt32LE(partition, 0);
  writeInteger(body, offset, 4);
  return body;
}

/** Restores one frame. Returns false if the body is truncated or the frame kind is not one of the kinds above. */
export function restoreCrossTransfer({ crossTransfers }: Tables, kind: number, body: Buffer): boolean {
  if (kind === CrossTransferFrame.OPEN && body.length >= OPEN_BYTES) crossTransfers.putOpen(decodeOpen(body));
  else if (kind === CrossTransferFrame.INCOMING && body.length >= INCOMING_BYTES)
    crossTransfers.putIncoming(decodeIncoming(body));
  else if (kind === CrossTransferFrame.FINISHED && body.length === 12) {
    crossTransfers.finishBefore(body.readUInt32LE(0), readInteger(body, 4));
  } else if (kind === CrossTransferFrame.DEPENDENCY && body.length === 12) {
    crossTransfers.addDependency(body.readUInt32LE(0), readInteger(body, 4));
  } else if (kind === CrossTransferFrame.HOLD && body.length === HOLD_BYTES) crossTransfers.putHold(decodeHold(body));
  else if (kind === CrossTransferFrame.REFERENCE && body.length === REFERENCE_BYTES) {
    const crossTransfer = crossTransfers.openAt(readInteger(body, 0));
    if (crossTransfer === undefined) return false;
    const [hold, reversed] = [body.readUInt32LE(16), body.readUInt32LE(20) - 1];
    crossTransfers.putOpen({ ...crossTransfer, holdStart: readInteger(body, 8), hold, reversed });
  } else if (kind === CrossTransferFrame.MULTI_PAYER && body.length === MULTI_PAYER_BYTES)
    return restoreMultiPayer(crossTransfers, body);
  else if (kind === CrossTransferFrame.RESPONSE && body.length === RESPONSE_BYTES) {
    const [partition, proposal, start] = [body.readUInt32LE(0), readInteger(body, 4), readInteger(body, 12)];
    crossTransfers.proposals.putResponse({ partition, proposal, start, result: body.readUInt8(20) });
  } else return false;
  return true;
}

function restoreMultiPayer(crossTransfers: CrossTransferTable, body: Buffer): boolean {
  const crossTransfer = crossTransfers.openAt(readInteger(body, 0));
  const command = crossTransfer && decodeTransferCommand(crossTransfer.transfer, 0, crossTransfer.transfer.length);
  if (!crossTransfer || !command?.group) return false;
  const isProposal = body.readUInt8(8) === 1;
  const multiPayer = {
    digest: Buffer.from(body.subarray(13)),
    id: formatId(command.group.id),
    from: body.readUInt32LE(9),
  };
  // A transfer that is not a proposal is decided by the coordinator, so it has no local transaction.
  const role = isProposal ? ({ kind: 'proposal' } as const) : { group: undefined };
  crossTransfers.putOpen({ ...crossTransfer, ...role, multiPayer });
  return true;
}

function encodeMultiPayer({ digest, from }: MultiPayerInfo, start: number, isProposal: boolean): Buffer {
  const body = Buffer.alloc(MULTI_PAYER_BYTES);
  writeInteger(body, start, 0);
  body.writeUInt8(isProposal ? 1 : 0, 8);
  body.writeUInt32LE(from, 9);
  digest.copy(body, 13);
  return body;
}

function encodeResponse({ partition, proposal, start, result }: ProposalResponse): Buffer {
  const body = Buffer.alloc(RESPONSE_BYTES);
  body.writeUInt32LE(partition, 0);
  writeInteger(body, proposal, 4);
  writeInteger(body, start, 12);
  body.writeUInt8(result, 20);
  return body;
}

function encodeOpen(crossTransfer: OpenCrossTransfer): Buffer {
  const { decision } = crossTransfer;
  const header = Buffer.alloc(OPEN_BYTES);
  writeInteger(header, crossTransfer.start, 0);
  writeInteger(header, crossTransfer.time, 8);
  header.writeUInt32LE(crossTransfer.to, 16);
  header.writeUInt32LE(crossTransfer.debit, 20);
  header.writeUInt32LE(crossTransfer.credit, 24);
  header.writeUInt32LE(crossTransfer.subject, 28);
  u128ToBytes(crossTransfer.amount).copy(header, 32);
  u128ToBytes(crossTransfer.moved).copy(header, 48);
  crossTransfer.id.forEach((word, i) => header.writeUInt32LE(word, 64 + 4 * i));
  if (decision !== undefined) {
    header.writeUInt8(1, 80);
    header.writeUInt8(decision.result, 81);
    writeInteger(header, decision.offset, 82);
    writeInteger(header, decision.time, 90);
  }
  return Buffer.concat([header, crossTransfer.transfer]);
}

/** Decodes an OPEN frame. All data is copied, because the frame's buffer is reused. */
function decodeOpen(body: Buffer): OpenCrossTransfer {
  const isDecided = body.readUInt8(80) === 1;
  const start = readInteger(body, 0);
  const transfer = Buffer.from(body.subarray(OPEN_BYTES));
  const command = decodeTransferCommand(transfer, 0, transfer.length);
  const [kind, moved] = [kindOf(command), u128FromBytes(body, 48)];
  return {
    start,
    time: readInteger(body, 8),
    to: body.readUInt32LE(16),
    debit: body.readUInt32LE(20),
    credit: body.readUInt32LE(24),
    subject: body.readUInt32LE(28),
    amount: u128FromBytes(body, 32),
    moved,
    id: Uint32Array.from({ length: 4 }, (_, i) => body.readUInt32LE(64 + 4 * i)),
    kind: kind === 'adjust' && moved > 0n ? 'increase' : kind,
    transfer,
    group: transactionRangeOf(start, command?.group),
    ...NO_REFERENCES,
    decision: isDecided
      ? { result: body.readUInt8(81), offset: readInteger(body, 82), time: readInteger(body, 90) }
      : undefined,
  };
}

function encodeReference({ start, holdStart, hold, reversed }: OpenCrossTransfer): Buffer {
  const body = Buffer.alloc(REFERENCE_BYTES);
  writeInteger(body, start, 0);
  writeInteger(body, holdStart, 8);
  body.writeUInt32LE(hold, 16);
  body.writeUInt32LE(reversed + 1, 20);
  return body;
}

function encodeHold({ start, partition, hold, isPayerSide }: CrossTransferHold): Buffer {
  const body = Buffer.alloc(HOLD_BYTES);
  writeInteger(body, start, 0);
  body.writeUInt32LE(partition, 8);
  body.writeUInt32LE(hold, 12);
  body.writeUInt8(isPayerSide ? 1 : 0, 16);
  return body;
}

function decodeHold(body: Buffer): CrossTransferHold {
  const [partition, hold] = [body.readUInt32LE(8), body.readUInt32LE(12)];
  return { start: readInteger(body, 0), partition, hold, isPayerSide: body.readUInt8(16) === 1 };
}

function encodeIncoming(crossTransfer: IncomingCrossTransfer): Buffer {
  const header = Buffer.alloc(INCOMING_BYTES);
  writeInteger(header, crossTransfer.start, 0);
  header.writeUInt32LE(crossTransfer.from, 8);
  header.writeUInt32LE(crossTransfer.debit, 12);
  header.writeUInt32LE(crossTransfer.credit, 16);
  header.writeUInt32LE(crossTransfer.subject, 20);
  u128ToBytes(crossTransfer.amount).copy(header, 24);
  header.writeUInt8(STATUSES.indexOf(crossTransfer.status), 40);
  header.writeUInt8(crossTransfer.result, 41);
  return Buffer.concat([header, crossTransfer.transfer]);
}

function decodeIncoming(body: Buffer): IncomingCrossTransfer {
  return {
    start: readInteger(body, 0),
    from: body.readUInt32LE(8),
    debit: body.readUInt32LE(12),
    credit: body.readUInt32LE(16),
    subject: body.readUInt32LE(20),
    amount: u128FromBytes(body, 24),
    status: STATUSES[body.readUInt8(40)] ?? 'cancelled',
    result: body.readUInt8(41),
    transfer: Buffer.from(body.subarray(INCOMING_BYTES)),
  };
}
