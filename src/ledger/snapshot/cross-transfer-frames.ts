import { fixedBytes, FixedLayout, layoutField, u32, u8 } from '../../platform/fixed-layout';
import { joinFirst, joinSecond, lowWord, upperHalves } from '../codecs/words';
import { u128FromBytes, u128ToBytes } from '../commands/amounts';
import { decodeTransferCommand } from '../codecs/command-codec';
import { formatId } from '../commands/identifiers';
import { i64 } from '../codecs/int64';
import {
  type CrossTransferDecision,
  type CrossTransferTable,
  type IncomingStatus,
  kindOf,
  NO_REFERENCES,
  type IdWords,
  type OpenCrossTransfer,
  transactionRangeOf,
} from '../tables/cross-transfer-table';
import { type Tables } from '../tables/tables';
import { ROUNDS_FRAME, roundFrames } from './round-frames';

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
 * REFERENCE and HOLD end with the u16 upper bits of their hold and of their row, unless both are zero.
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
const STATUSES: readonly IncomingStatus[] = ['held', 'refused', 'posted', 'cancelled'];

const u128 = layoutField(u128FromBytes, (bytes, value, at) => u128ToBytes(value).copy(bytes, at));
const flag = layoutField<boolean>(
  (bytes, at) => bytes[at] === 1,
  (bytes, value, at) => bytes.writeUInt8(Number(value), at),
);
const idWords = layoutField<IdWords>(
  (bytes, at) => [
    bytes.readUInt32LE(at),
    bytes.readUInt32LE(at + 4),
    bytes.readUInt32LE(at + 8),
    bytes.readUInt32LE(at + 12),
  ],
  (bytes, words, at) => words.forEach((word, i) => bytes.writeUInt32LE(word, at + 4 * i)),
);
const DECISION = new FixedLayout<CrossTransferDecision>(17, { result: u8(0), offset: i64(1), time: i64(9) });
const optionalDecision = layoutField<CrossTransferDecision | undefined>(
  (bytes, at) => (bytes[at] === 1 ? DECISION.decode(bytes, at + 1) : undefined),
  (bytes, decision, at) => decision && DECISION.write(bytes, decision, bytes.writeUInt8(1, at)),
);

const OPEN_TRANSFER_LAYOUT = new FixedLayout(98, {
  start: i64(0),
  time: i64(8),
  to: u32(16),
  debit: u32(20),
  credit: u32(24),
  subject: u32(28),
  amount: u128(32),
  moved: u128(48),
  id: idWords(64),
  decision: optionalDecision(80),
});
const INCOMING_TRANSFER_LAYOUT = new FixedLayout(42, {
  start: i64(0),
  from: u32(8),
  debit: u32(12),
  credit: u32(16),
  subject: u32(20),
  amount: u128(24),
  status: u8(40),
  result: u8(41),
});
const PARTITION_OFFSET = new FixedLayout(12, { partition: u32(0), offset: i64(4) });
const REFERENCE = new FixedLayout(24, { start: i64(0), holdStart: i64(8), hold: u32(16), reversed: u32(20) });
const HOLD = new FixedLayout(17, { start: i64(0), partition: u32(8), hold: u32(12), isPayerSide: flag(16) });
const MULTI_PAYER = new FixedLayout(45, {
  start: i64(0),
  isProposal: flag(8),
  from: u32(9),
  digest: fixedBytes(13, 32),
});
const RESPONSE = new FixedLayout(21, { partition: u32(0), proposal: i64(4), start: i64(12), result: u8(20) });

const UPPER_BYTES = 4;

function encodeUppers(hold: number, row: number): Uint8Array | undefined {
  const halves = upperHalves(hold, row);
  return halves === 0 ? undefined : new Uint8Array(Uint32Array.of(halves).buffer);
}

/** Returns the `upperHalves` that follow the first `size` bytes, or undefined if the frame has the wrong length. */
function decodeUppers(body: Buffer, size: number): number | undefined {
  return body.length === size ? 0 : body.length === size + UPPER_BYTES ? body.readUInt32LE(size) : undefined;
}

/**
 * Yields the kind and body of each frame. Yields nothing if there has never been a cross-partition transfer, so that
 * the hash of such a state is the same as under earlier rules versions.
 */
export function* crossTransferFrames({
  crossTransfers,
  rounds,
}: Tables): Generator<readonly [kind: number, body: Buffer]> {
  for (const open of crossTransfers.open())
    yield [CrossTransferFrame.OPEN, OPEN_TRANSFER_LAYOUT.encode(open, open.transfer)];
  for (const [partition, offset] of crossTransfers.finished())
    yield [CrossTransferFrame.FINISHED, PARTITION_OFFSET.encode({ partition, offset })];
  for (const incoming of crossTransfers.incoming()) {
    const status = STATUSES.indexOf(incoming.status);
    yield [CrossTransferFrame.INCOMING, INCOMING_TRANSFER_LAYOUT.encode({ ...incoming, status }, incoming.transfer)];
  }
  for (const { start, holdStart, hold, reversed } of crossTransfers.open()) {
    if (hold === 0 && reversed < 0 && holdStart === 0) continue;
    const fields = { start, holdStart, hold: lowWord(hold), reversed: lowWord(reversed + 1) };
    yield [CrossTransferFrame.REFERENCE, REFERENCE.encode(fields, encodeUppers(hold, reversed + 1))];
  }
  for (const hold of crossTransfers.pendingHolds())
    yield [CrossTransferFrame.HOLD, HOLD.encode({ ...hold, hold: lowWord(hold.hold) }, encodeUppers(hold.hold, 0))];
  for (const { multiPayer, start, kind } of crossTransfers.open()) {
    const isProposal = kind === 'proposal';
    if (multiPayer) yield [CrossTransferFrame.MULTI_PAYER, MULTI_PAYER.encode({ start, isProposal, ...multiPayer })];
  }
  for (const response of crossTransfers.proposals.responses())
    yield [CrossTransferFrame.RESPONSE, RESPONSE.encode(response)];
  for (const [partition, offset] of crossTransfers.dependencies)
    yield [CrossTransferFrame.DEPENDENCY, PARTITION_OFFSET.encode({ partition, offset })];
  for (const body of roundFrames(rounds)) yield [ROUNDS_FRAME, body];
}

/** Restores one frame. Returns false if the body is truncated or the frame kind is not one of the kinds above. */
export function restoreCrossTransfer({ crossTransfers }: Tables, kind: number, body: Buffer): boolean {
  const { length } = body;
  if (kind === CrossTransferFrame.OPEN && length >= OPEN_TRANSFER_LAYOUT.size)
    crossTransfers.putOpen(decodeOpenCrossTransfer(body));
  else if (kind === CrossTransferFrame.INCOMING && length >= INCOMING_TRANSFER_LAYOUT.size) {
    const [incoming, transfer] = [
      INCOMING_TRANSFER_LAYOUT.decode(body),
      Buffer.from(body.subarray(INCOMING_TRANSFER_LAYOUT.size)),
    ];
    crossTransfers.putIncoming({ ...incoming, status: STATUSES[incoming.status] ?? 'cancelled', transfer });
  } else if (kind === CrossTransferFrame.FINISHED && length === PARTITION_OFFSET.size) {
    const { partition, offset } = PARTITION_OFFSET.decode(body);
    crossTransfers.finishBefore(partition, offset);
  } else if (kind === CrossTransferFrame.DEPENDENCY && length === PARTITION_OFFSET.size) {
    const { partition, offset } = PARTITION_OFFSET.decode(body);
    crossTransfers.addDependency(partition, offset);
  } else if (kind === CrossTransferFrame.HOLD) return restoreHold(crossTransfers, body);
  else if (kind === CrossTransferFrame.REFERENCE) return restoreReference(crossTransfers, body);
  else if (kind === CrossTransferFrame.MULTI_PAYER && length === MULTI_PAYER.size)
    return restoreMultiPayer(crossTransfers, body);
  else if (kind === CrossTransferFrame.RESPONSE && length === RESPONSE.size)
    crossTransfers.proposals.putResponse(RESPONSE.decode(body));
  else return false;
  return true;
}

function restoreHold(crossTransfers: CrossTransferTable, body: Buffer): boolean {
  const uppers = decodeUppers(body, HOLD.size);
  if (uppers === undefined) return false;
  const stored = HOLD.decode(body);
  crossTransfers.putHold({ ...stored, hold: joinFirst(stored.hold, uppers) });
  return true;
}

function restoreReference(crossTransfers: CrossTransferTable, body: Buffer): boolean {
  const uppers = decodeUppers(body, REFERENCE.size);
  if (uppers === undefined) return false;
  const { start, holdStart, hold, reversed } = REFERENCE.decode(body);
  const crossTransfer = crossTransfers.openAt(start);
  if (crossTransfer === undefined) return false;
  crossTransfers.putOpen({
    ...crossTransfer,
    holdStart,
    hold: joinFirst(hold, uppers),
    reversed: joinSecond(reversed, uppers) - 1,
  });
  return true;
}

function restoreMultiPayer(crossTransfers: CrossTransferTable, body: Buffer): boolean {
  const { start, isProposal, from, digest } = MULTI_PAYER.decode(body);
  const crossTransfer = crossTransfers.openAt(start);
  const command = crossTransfer && decodeTransferCommand(crossTransfer.transfer, 0, crossTransfer.transfer.length);
  if (!crossTransfer || !command?.group) return false;
  const multiPayer = { digest, id: formatId(command.group.id), from };
  // If the transfer is not a proposal, the coordinating partition decides it, so the transfer belongs to no local
  // transaction.
  const role = isProposal ? ({ kind: 'proposal' } as const) : { group: undefined };
  crossTransfers.putOpen({ ...crossTransfer, ...role, multiPayer });
  return true;
}

/** Decodes an OPEN frame. All data is copied, because the frame's buffer is reused. */
function decodeOpenCrossTransfer(body: Buffer): OpenCrossTransfer {
  const stored = OPEN_TRANSFER_LAYOUT.decode(body);
  const transfer = Buffer.from(body.subarray(OPEN_TRANSFER_LAYOUT.size));
  const command = decodeTransferCommand(transfer, 0, transfer.length);
  const requestedKind = kindOf(command);
  const kind = requestedKind === 'adjust' && stored.moved > 0n ? 'increase' : requestedKind;
  return { ...stored, kind, transfer, group: transactionRangeOf(stored.start, command?.group), ...NO_REFERENCES };
}
