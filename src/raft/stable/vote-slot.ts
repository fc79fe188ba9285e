import { crc32 } from 'node:zlib';
import { FixedLayout, fixedText, u32, u64 } from '../../platform/fixed-layout';
import { isNodeId } from '../core/membership/configuration';
import type { HardState, NodeId } from '../core/types';

/**
 * The format of one slot in a vote file; docs/internals/stable-storage.md gives the reasons. A slot is as large as the
 * largest disk sector in use, so that writing one slot cannot damage the other.
 *
 *     0  u32  magic "LNVT"
 *     4  u32  CRC-32 over bytes [0, 4) and [8, 4096)
 *     8  u16  format version = 1
 *    10  u16  0
 *    12  u32  group
 *    16  u64  sequence
 *    24  u64  level sequence
 *    32  u64  term
 *    40       vote: 16 hex digits, or zeros for none
 *    56       node id: 16 hex digits
 *    72  u32  incarnation
 *    76  u32  0
 *    80       cluster id: 32 hex digits, or zeros
 *   112       zeros
 */
export const SLOT_BYTES = 4096;

const MAGIC = 0x54564e4c;
const FORMAT_VERSION = 1;
const CRC_OFFSET = 4;

export interface SlotRecord {
  readonly group: number;
  /** Number of this record, from 1. Record n is in slot n mod 2. */
  readonly sequence: number;
  /**
   * Sequence number of the newest record that was durable in the database when this record was written. This number
   * equals `sequence` unless the disk was full.
   */
  readonly levelSequence: number;
  readonly hardState: HardState;
  readonly nodeId: NodeId;
  /** Counts the node identities that have used this directory, starting at 1. */
  readonly incarnation: number;
  /** The cluster's id. Empty if the node did not belong to a cluster yet. */
  readonly clusterId: string;
}

export type Slot =
  | { readonly kind: 'empty' }
  | { readonly kind: 'valid'; readonly record: SlotRecord }
  | { readonly kind: 'damaged'; readonly reason: string };

const SLOT_LAYOUT = new FixedLayout(SLOT_BYTES, {
  group: u32(12),
  sequence: u64(16),
  levelSequence: u64(24),
  term: u64(32),
  vote: fixedText(40, 16),
  nodeId: fixedText(56, 16),
  incarnation: u32(72),
  clusterId: fixedText(80, 32),
});

export function encodeSlot(record: SlotRecord): Buffer {
  const slot = SLOT_LAYOUT.encode({ ...record, ...record.hardState });
  slot.writeUInt32LE(MAGIC, 0);
  slot.writeUInt16LE(FORMAT_VERSION, 8);
  slot.writeUInt32LE(checksum(slot), CRC_OFFSET);
  return slot;
}

/** Decodes a slot. It never throws: for a corrupt slot, the result contains the reason. */
export function decodeSlot(slot: Buffer): Slot {
  if (slot.length !== SLOT_BYTES) return { kind: 'damaged', reason: `it ends after ${slot.length} bytes` };
  if (slot.every((byte) => byte === 0)) return { kind: 'empty' };
  if (slot.readUInt32LE(0) !== MAGIC) return { kind: 'damaged', reason: 'it is not a vote record' };
  if (slot.readUInt32LE(CRC_OFFSET) !== checksum(slot))
    return { kind: 'damaged', reason: 'its checksum does not match' };
  const version = slot.readUInt16LE(8);
  if (version !== FORMAT_VERSION) return { kind: 'damaged', reason: `it has format version ${version}` };
  const { term, vote, ...stored } = SLOT_LAYOUT.decode(slot);
  const record = { ...stored, hardState: { term, vote } };
  return isValid(record) ? { kind: 'valid', record } : { kind: 'damaged', reason: 'its fields are invalid' };
}

/**
 * Whether a record's fields are in range. The lower bounds also catch numbers that are not safe integers, because
 * `readU64` returns -1 for those numbers.
 */
function isValid({ sequence, levelSequence, hardState, nodeId }: SlotRecord): boolean {
  return (
    sequence >= 1 &&
    levelSequence >= 1 &&
    levelSequence <= sequence &&
    hardState.term >= 0 &&
    isNodeId(nodeId) &&
    (hardState.vote === '' || isNodeId(hardState.vote))
  );
}

function checksum(slot: Buffer): number {
  return crc32(slot.subarray(8), crc32(slot.subarray(0, 4)));
}
