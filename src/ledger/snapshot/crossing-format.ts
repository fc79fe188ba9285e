import { u128FromBytes, u128ToBytes } from '../commands/amounts';
import { decodeTransferCommand } from '../commands/command-codec';
import { formatId } from '../commands/identifiers';
import {
  type ArrivingCrossing,
  type ArrivingStatus,
  type CrossingHold,
  type CrossingTable,
  groupOf,
  kindOf,
  type OpenCrossing,
  REFERS_TO_NOTHING,
  type SpreadCrossing,
} from '../tables/crossing-table';
import { type ProposalAnswer } from '../tables/proposal-table';
import { type Tables } from '../tables/tables';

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
 * ```
 */
export const CrossingFrame = {
  OPEN: 30,
  FINISHED: 31,
  ARRIVING: 32,
  REFERS: 33,
  HOLD: 34,
  SPREAD: 35,
  ANSWER: 36,
} as const;
const OPEN_BYTES = 98;
const ARRIVING_BYTES = 42;
const REFERS_BYTES = 24;
const HOLD_BYTES = 17;
const SPREAD_BYTES = 45;
const ANSWER_BYTES = 21;
const STATUSES: readonly ArrivingStatus[] = ['held', 'refused', 'posted', 'cancelled'];

/**
 * Yields the kind and body of each frame. Yields nothing if there has never been a cross-partition transfer, so that
 * older states keep their hash.
 */
export function* crossingFrames({ crossings }: Tables): Generator<readonly [kind: number, body: Buffer]> {
  for (const crossing of crossings.open()) yield [CrossingFrame.OPEN, encodeOpen(crossing)];
  for (const [partition, offset] of crossings.finished()) {
    const body = Buffer.alloc(12);
    body.writeUInt32LE(partition, 0);
    writeInteger(body, offset, 4);
    yield [CrossingFrame.FINISHED, body];
  }
  for (const crossing of crossings.arriving()) yield [CrossingFrame.ARRIVING, encodeArriving(crossing)];
  for (const crossing of crossings.open()) {
    if (crossing.hold !== 0 || crossing.reversed >= 0) yield [CrossingFrame.REFERS, encodeReference(crossing)];
  }
  for (const hold of crossings.pendingHolds()) yield [CrossingFrame.HOLD, encodeHold(hold)];
  for (const { spread, start, kind } of crossings.open()) {
    if (spread !== undefined) yield [CrossingFrame.SPREAD, encodeSpread(spread, start, kind === 'proposal')];
  }
  for (const answer of crossings.proposals.answers()) yield [CrossingFrame.ANSWER, encodeAnswer(answer)];
}

/** Restores one frame. Returns false if the body is truncated or the frame kind is not one of the kinds above. */
export function restoreCrossing({ crossings }: Tables, kind: number, body: Buffer): boolean {
  if (kind === CrossingFrame.OPEN && body.length >= OPEN_BYTES) crossings.putOpen(decodeOpen(body));
  else if (kind === CrossingFrame.ARRIVING && body.length >= ARRIVING_BYTES)
    crossings.putArriving(decodeArriving(body));
  else if (kind === CrossingFrame.FINISHED && body.length === 12) {
    crossings.finishBefore(body.readUInt32LE(0), readInteger(body, 4));
  } else if (kind === CrossingFrame.HOLD && body.length === HOLD_BYTES) crossings.putHold(decodeHold(body));
  else if (kind === CrossingFrame.REFERS && body.length === REFERS_BYTES) {
    const crossing = crossings.openAt(readInteger(body, 0));
    if (crossing === undefined) return false;
    const [hold, reversed] = [body.readUInt32LE(16), body.readUInt32LE(20) - 1];
    crossings.putOpen({ ...crossing, heldSince: readInteger(body, 8), hold, reversed });
  } else if (kind === CrossingFrame.SPREAD && body.length === SPREAD_BYTES) return restoreSpread(crossings, body);
  else if (kind === CrossingFrame.ANSWER && body.length === ANSWER_BYTES) {
    const [partition, proposal, start] = [body.readUInt32LE(0), readInteger(body, 4), readInteger(body, 12)];
    crossings.proposals.putAnswer({ partition, proposal, start, result: body.readUInt8(20) });
  } else return false;
  return true;
}

function restoreSpread(crossings: CrossingTable, body: Buffer): boolean {
  const crossing = crossings.openAt(readInteger(body, 0));
  const command = crossing && decodeTransferCommand(crossing.transfer, 0, crossing.transfer.length);
  if (!crossing || !command?.group) return false;
  const isProposal = body.readUInt8(8) === 1;
  const spread = {
    digest: Buffer.from(body.subarray(13)),
    id: formatId(command.group.id),
    from: body.readUInt32LE(9),
  };
  // A transfer that is not a proposal is decided by the coordinator, so it has no local transaction.
  const role = isProposal ? ({ kind: 'proposal' } as const) : { group: undefined };
  crossings.putOpen({ ...crossing, ...role, spread });
  return true;
}

function encodeSpread({ digest, from }: SpreadCrossing, start: number, isProposal: boolean): Buffer {
  const body = Buffer.alloc(SPREAD_BYTES);
  writeInteger(body, start, 0);
  body.writeUInt8(isProposal ? 1 : 0, 8);
  body.writeUInt32LE(from, 9);
  digest.copy(body, 13);
  return body;
}

function encodeAnswer({ partition, proposal, start, result }: ProposalAnswer): Buffer {
  const body = Buffer.alloc(ANSWER_BYTES);
  body.writeUInt32LE(partition, 0);
  writeInteger(body, proposal, 4);
  writeInteger(body, start, 12);
  body.writeUInt8(result, 20);
  return body;
}

function encodeOpen(crossing: OpenCrossing): Buffer {
  const { decision } = crossing;
  const head = Buffer.alloc(OPEN_BYTES);
  writeInteger(head, crossing.start, 0);
  writeInteger(head, crossing.time, 8);
  head.writeUInt32LE(crossing.to, 16);
  head.writeUInt32LE(crossing.debit, 20);
  head.writeUInt32LE(crossing.credit, 24);
  head.writeUInt32LE(crossing.subject, 28);
  u128ToBytes(crossing.amount).copy(head, 32);
  u128ToBytes(crossing.moved).copy(head, 48);
  crossing.id.forEach((word, i) => head.writeUInt32LE(word, 64 + 4 * i));
  if (decision !== undefined) {
    head.writeUInt8(1, 80);
    head.writeUInt8(decision.result, 81);
    writeInteger(head, decision.offset, 82);
    writeInteger(head, decision.time, 90);
  }
  return Buffer.concat([head, crossing.transfer]);
}

/** Copies all data, because the frame's buffer is reused. */
function decodeOpen(body: Buffer): OpenCrossing {
  const isDecided = body.readUInt8(80) === 1;
  const start = readInteger(body, 0);
  const transfer = Buffer.from(body.subarray(OPEN_BYTES));
  const command = decodeTransferCommand(transfer, 0, transfer.length);
  return {
    start,
    time: readInteger(body, 8),
    to: body.readUInt32LE(16),
    debit: body.readUInt32LE(20),
    credit: body.readUInt32LE(24),
    subject: body.readUInt32LE(28),
    amount: u128FromBytes(body, 32),
    moved: u128FromBytes(body, 48),
    id: Uint32Array.from({ length: 4 }, (_, i) => body.readUInt32LE(64 + 4 * i)),
    kind: kindOf(command),
    transfer,
    group: groupOf(start, command?.group),
    ...REFERS_TO_NOTHING,
    decision: isDecided
      ? { result: body.readUInt8(81), offset: readInteger(body, 82), time: readInteger(body, 90) }
      : undefined,
  };
}

function encodeReference({ start, heldSince, hold, reversed }: OpenCrossing): Buffer {
  const body = Buffer.alloc(REFERS_BYTES);
  writeInteger(body, start, 0);
  writeInteger(body, heldSince, 8);
  body.writeUInt32LE(hold, 16);
  body.writeUInt32LE(reversed + 1, 20);
  return body;
}

function encodeHold({ start, partition, hold, isPayers }: CrossingHold): Buffer {
  const body = Buffer.alloc(HOLD_BYTES);
  writeInteger(body, start, 0);
  body.writeUInt32LE(partition, 8);
  body.writeUInt32LE(hold, 12);
  body.writeUInt8(isPayers ? 1 : 0, 16);
  return body;
}

function decodeHold(body: Buffer): CrossingHold {
  const [partition, hold] = [body.readUInt32LE(8), body.readUInt32LE(12)];
  return { start: readInteger(body, 0), partition, hold, isPayers: body.readUInt8(16) === 1 };
}

function encodeArriving(crossing: ArrivingCrossing): Buffer {
  const head = Buffer.alloc(ARRIVING_BYTES);
  writeInteger(head, crossing.start, 0);
  head.writeUInt32LE(crossing.from, 8);
  head.writeUInt32LE(crossing.debit, 12);
  head.writeUInt32LE(crossing.credit, 16);
  head.writeUInt32LE(crossing.subject, 20);
  u128ToBytes(crossing.amount).copy(head, 24);
  head.writeUInt8(STATUSES.indexOf(crossing.status), 40);
  head.writeUInt8(crossing.result, 41);
  return Buffer.concat([head, crossing.transfer]);
}

function decodeArriving(body: Buffer): ArrivingCrossing {
  return {
    start: readInteger(body, 0),
    from: body.readUInt32LE(8),
    debit: body.readUInt32LE(12),
    credit: body.readUInt32LE(16),
    subject: body.readUInt32LE(20),
    amount: u128FromBytes(body, 24),
    status: STATUSES[body.readUInt8(40)] ?? 'cancelled',
    result: body.readUInt8(41),
    transfer: Buffer.from(body.subarray(ARRIVING_BYTES)),
  };
}

function writeInteger(bytes: Buffer, value: number, at: number): void {
  bytes.writeBigInt64LE(BigInt(value), at);
}

function readInteger(bytes: Buffer, at: number): number {
  return Number(bytes.readBigInt64LE(at));
}
