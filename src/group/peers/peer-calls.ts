/**
 * The calls between nodes and the encoding of their bodies. Frequent calls have binary bodies, and the other calls use
 * JSON.
 */
import { z } from 'zod';
import { ChunkFormatError, countRecords } from '../../log/chunk';
import { isObject } from '../../platform/values';
import type { NodeId } from '../../raft/core';
import {
  MAX_TRACES,
  type Committed,
  type GroupPosition,
  type LogRecordView,
  type RecordPage,
  type SubmitRequest,
} from '../node-port';
import { messageOf } from '../../platform/error-text';

export const PEER_CALLS = {
  /** Asks for a node's identity and the rules version that it supports. Nodes without a cluster respond too. */
  identify: 1,
  /** Admits a node to the cluster. Accepted only by a node that is looking for a cluster. */
  adopt: 2,
  /** Tells a node why it can't join. Accepted only by a node that is looking for a cluster. */
  refuse: 3,
  /** Forwards a write to the leader. A node that is not the leader refuses this call. */
  submit: 4,
  /** Gets committed records that the calling node no longer has. */
  records: 5,
  /** Asks the leader to hand leadership over. */
  transferLeadership: 6,
  /**
   * Gets committed batches and their outcomes. A node uses this call when its projection needs batches that are older
   * than the node's log.
   */
  batches: 7,
  /** The next three calls send a snapshot in chunks, see SnapshotTransfer. */
  snapshotBegin: 8,
  snapshotChunk: 9,
  snapshotFinish: 10,
  /** Gets log entries, committed or not, for a node that repairs its log. */
  entries: 11,
  /** Asks how well a node could lead; see handover/fitness.ts. */
  fitness: 12,
  /** Asks the leader to add or remove a member. */
  changeMember: 13,
  /** Tells a node that it was removed from the cluster. */
  removed: 14,
  /** The next three calls send a file that belongs to a snapshot. */
  attachmentBegin: 15,
  attachmentChunk: 16,
  attachmentFinish: 17,
  /** Sends the heartbeat of a consumer member to the leader of group 0, see ConsumerSessions. */
  consumerHeartbeat: 18,
  /** Reads a run or a snapshot for a node that repairs its own; see peer-files.ts. */
  files: 67,
  /** Gets a node's state checks, see StateComparison. */
  checks: 20,
  /** Bootstrap members use these two calls to agree on the initial cluster. */
  bootstrapPromise: 21,
  bootstrapAccept: 22,
  /** Announces the cluster that the bootstrap members agreed on. */
  bootstrapped: 23,
  /** Gets the log position of a group member; see member-position.ts. */
  position: 24,
  /** Gets a backup of a group from a member, see peer-backup.ts. */
  backup: 27,
  /** Asks a node which members of named consumers the node is serving. */
  consumerMembers: 30,
  /** Like `submit`, but also carries the traces that the write belongs to. */
  submitTraced: 31,
  /** Asks the leader of group 0 to reset or delete a named consumer. Supported by nodes that know rules version 4. */
  consumerChange: 40,
  /** Reads a partition of the ledger for a node that does not hold it; see queries/call-replica.ts. */
  replica: 50,
  /** Forwards an API call that names the node which must answer; see api/grpc/forwarded-calls.ts. */
  apiCall: 65,
  /** Asks a member which archive it expects at an address; see node/archiving.ts. */
  archiveId: 83,
  /** Gets a node's problems and the leaders that it knows, see ClusterHealth. */
  health: 61,
  /** Tells a member that the sender's memory is full; see node/memory/memory-notices.ts. */
  memoryFull: 90,
  /** Locks an account for a reconciliation, see ReconciliationLocks. */
  reconciliationLock: 87,
  /** Waits for the node that writes a shared projection; see node/peers/projection-writers.ts. */
  awaitProjection: 99,
  /** Asks whether a client certificate has called a node; see node/peers/seen-certificates.ts. */
  seenCertificate: 100,
  /** Like `submitTraced`, for a write that needs a turn. It has its own number so that no older leader ignores the turn. */
  submitInTurn: 101,
  /** Asks a leader to wait for the writes in turns that it has received; see group/turn-fence.ts. */
  fence: 102,
  /** Notes where the logs of all groups end at one instant; see group/moments.ts. */
  moment: 110,
  /** Asks whether a member is known to be no copy; see node/copies/vouching.ts. */
  vouch: 117,
} as const;

/** Calls another member of the group with one of PEER_CALLS. Rejects with CallError. */
export type CallMember = (to: NodeId, method: number, body: Buffer, timeoutMs: number) => Promise<Buffer>;

/** Like CallMember, with a short fixed timeout, for queries that can be retried later. */
export type QueryMember = (to: NodeId, method: number, body: Buffer) => Promise<Buffer>;

/** A peer sent a body that this node can't read. */
export class PeerBodyError extends Error {
  override readonly name = 'PeerBodyError';
}

const SUBMIT_HEADER_BYTES = 12;

/**
 * Encodes a forwarded write: u8 type, u8 kind (0 records, 1 system), u16 subject length, u32 count, u32 chunk length,
 * subject, chunk.
 */
export function encodeSubmit(request: SubmitRequest): Buffer {
  const subject = Buffer.from(request.subject, 'utf8');
  const body = Buffer.allocUnsafe(SUBMIT_HEADER_BYTES + subject.length + request.chunk.length);
  body.writeUInt8(request.type, 0);
  body.writeUInt8(WRITE_KINDS.indexOf(request.kind), 1);
  body.writeUInt16LE(subject.length, 2);
  body.writeUInt32LE(request.count, 4);
  body.writeUInt32LE(request.chunk.length, 8);
  subject.copy(body, SUBMIT_HEADER_BYTES);
  request.chunk.copy(body, SUBMIT_HEADER_BYTES + subject.length);
  return body;
}

/** Decodes a forwarded write. Also validates the chunk, because a malformed chunk would stay in the log forever. */
export function decodeSubmit(body: Buffer): SubmitRequest {
  requireBytes(body, 0, SUBMIT_HEADER_BYTES);
  const type = body.readUInt8(0);
  const kind = WRITE_KINDS[body.readUInt8(1)];
  const chunkAt = SUBMIT_HEADER_BYTES + body.readUInt16LE(2);
  const count = body.readUInt32LE(4);
  const end = chunkAt + body.readUInt32LE(8);
  if (end !== body.length)
    throw new PeerBodyError(`A forwarded write should have ${end} bytes, but has ${body.length}.`);
  if (type !== 0 && type !== 1)
    throw new PeerBodyError(`A forwarded write has record type ${type}; only 0 and 1 exist.`);
  if (kind === undefined)
    throw new PeerBodyError(`A forwarded write has kind ${body.readUInt8(1)}; only 0 to 2 exist.`);
  const chunk = body.subarray(chunkAt, end);
  const actualCount = countChunkRecords(chunk);
  if (actualCount !== count || count === 0) {
    throw new PeerBodyError(`A forwarded write should have ${count} records, but has ${actualCount}.`);
  }
  const subject = body.toString('utf8', SUBMIT_HEADER_BYTES, chunkAt);
  return { type, kind, subject, count, chunk };
}

/**
 * Encodes a forwarded write with its traces: u16 length, comma-separated `traceparent` values, then the body of
 * `submit`.
 */
export function encodeTracedSubmit(parents: readonly string[], submit: Buffer): Buffer {
  const text = Buffer.from(parents.slice(0, MAX_TRACES).join(','), 'latin1');
  const length = Buffer.allocUnsafe(2);
  length.writeUInt16LE(text.length);
  return Buffer.concat([length, text, submit]);
}

export function decodeTracedSubmit(body: Buffer): { readonly parents: readonly string[]; readonly submit: Buffer } {
  requireBytes(body, 0, 2);
  const end = 2 + body.readUInt16LE(0);
  requireBytes(body, 0, end);
  return { parents: body.toString('latin1', 2, end).split(','), submit: body.subarray(end) };
}

/** Encodes a forwarded write with its turn: u32 length, the turn's key, then the body of `submitTraced`. */
export function encodeSubmitInTurn(turn: string, traced: Buffer): Buffer {
  const key = Buffer.from(turn, 'utf8');
  const length = Buffer.allocUnsafe(4);
  length.writeUInt32LE(key.length);
  return Buffer.concat([length, key, traced]);
}

export function decodeSubmitInTurn(body: Buffer): { readonly turn: string; readonly traced: Buffer } {
  requireBytes(body, 0, 4);
  const end = 4 + body.readUInt32LE(0);
  requireBytes(body, 0, end);
  return { turn: body.toString('utf8', 4, end), traced: body.subarray(end) };
}

function countChunkRecords(chunk: Buffer): number {
  try {
    return countRecords(chunk);
  } catch (error) {
    if (error instanceof ChunkFormatError) throw new PeerBodyError(`A forwarded write is malformed: ${error.message}`);
    throw error;
  }
}

const WRITE_KINDS: readonly SubmitRequest['kind'][] = ['records', 'system', 'request'];
const COMMITTED_HEADER_BYTES = 36;
const REPLAYED_FLAG = 1;
const OTHER_POSITIONS_FLAG = 2;
const NO_BYTES = Buffer.alloc(0);
const POSITION_BYTES = 12;

/**
 * Encodes the response to a forwarded write: u64 index, term, base offset, time; u16 leader name length; u16 flags;
 * leader name; outcome rows. With HAS_OTHERS, the positions in other groups come before the rows: u32 count, then u32
 * group and u64 index for each position.
 */
export function encodeCommitted(committed: Committed): Buffer {
  const leader = Buffer.from(committed.leader, 'utf8');
  const others = encodeOtherPositions(committed.others);
  const body = Buffer.allocUnsafe(COMMITTED_HEADER_BYTES + leader.length + others.length + committed.outcomes.length);
  body.writeBigUInt64LE(BigInt(committed.index), 0);
  body.writeBigUInt64LE(BigInt(committed.term), 8);
  body.writeBigUInt64LE(BigInt(committed.baseOffset), 16);
  body.writeBigUInt64LE(BigInt(committed.time), 24);
  body.writeUInt16LE(leader.length, 32);
  body.writeUInt16LE(
    (committed.replayed === true ? REPLAYED_FLAG : 0) | (others.length > 0 ? OTHER_POSITIONS_FLAG : 0),
    34,
  );
  leader.copy(body, COMMITTED_HEADER_BYTES);
  others.copy(body, COMMITTED_HEADER_BYTES + leader.length);
  committed.outcomes.copy(body, COMMITTED_HEADER_BYTES + leader.length + others.length);
  return body;
}

function encodeOtherPositions(others: readonly GroupPosition[] = []): Buffer {
  if (others.length === 0) return NO_BYTES;
  const bytes = Buffer.alloc(4 + others.length * POSITION_BYTES);
  bytes.writeUInt32LE(others.length, 0);
  others.forEach(({ group, index }, i) => {
    bytes.writeUInt32LE(group, 4 + i * POSITION_BYTES);
    bytes.writeBigUInt64LE(BigInt(index), 8 + i * POSITION_BYTES);
  });
  return bytes;
}

export function decodeCommitted(body: Buffer): Committed {
  requireBytes(body, 0, COMMITTED_HEADER_BYTES);
  const otherPositionsAt = COMMITTED_HEADER_BYTES + body.readUInt16LE(32);
  const flags = body.readUInt16LE(34);
  requireBytes(body, COMMITTED_HEADER_BYTES, otherPositionsAt - COMMITTED_HEADER_BYTES);
  const others = (flags & OTHER_POSITIONS_FLAG) === 0 ? undefined : decodeOtherPositions(body, otherPositionsAt);
  const outcomesAt = otherPositionsAt + (others ? 4 + others.length * POSITION_BYTES : 0);
  return {
    index: readSafeInteger(body, 0),
    term: readSafeInteger(body, 8),
    baseOffset: readSafeInteger(body, 16),
    time: readSafeInteger(body, 24),
    leader: body.toString('utf8', COMMITTED_HEADER_BYTES, otherPositionsAt),
    outcomes: body.subarray(outcomesAt),
    ...((flags & REPLAYED_FLAG) !== 0 && { replayed: true }),
    ...(others && { others }),
  };
}

function decodeOtherPositions(body: Buffer, start: number): readonly GroupPosition[] {
  requireBytes(body, start, 4);
  const count = body.readUInt32LE(start);
  requireBytes(body, start + 4, count * POSITION_BYTES);
  return Array.from({ length: count }, (_, i) => {
    const at = start + 4 + i * POSITION_BYTES;
    return { group: body.readUInt32LE(at), index: readSafeInteger(body, at + 4) };
  });
}

const PAGE_HEADER_BYTES = 20;
const RECORD_HEADER_BYTES = 32;
const KEY_FLAG = 0x8000;

/**
 * Encodes a page of records: u64 first offset, u64 next offset, u32 count; each record: u64 offset, term, timestamp,
 * u16 type, u16 subject length, u32 length, value, subject. If KEY_FLAG is set in the type, the subject is followed by
 * a u16 key length and the key.
 */
export function encodeRecordPage(page: RecordPage): Buffer {
  const parts: Buffer[] = [Buffer.allocUnsafe(PAGE_HEADER_BYTES)];
  const header = parts[0] as Buffer;
  header.writeBigUInt64LE(BigInt(page.firstOffset), 0);
  header.writeBigUInt64LE(BigInt(page.nextOffset), 8);
  header.writeUInt32LE(page.records.length, 16);
  for (const record of page.records) {
    const head = Buffer.allocUnsafe(RECORD_HEADER_BYTES);
    head.writeBigUInt64LE(BigInt(record.offset), 0);
    head.writeBigUInt64LE(BigInt(record.term), 8);
    head.writeBigUInt64LE(BigInt(record.timestamp), 16);
    const subject = Buffer.from(record.subject ?? '', 'utf8');
    head.writeUInt16LE(record.type | (record.key ? KEY_FLAG : 0), 24);
    head.writeUInt16LE(subject.length, 26);
    head.writeUInt32LE(record.value.length, 28);
    parts.push(head, record.value, subject);
    if (record.key) {
      const keyLength = Buffer.allocUnsafe(2);
      keyLength.writeUInt16LE(record.key.length);
      parts.push(keyLength, record.key);
    }
  }
  return Buffer.concat(parts);
}

export function decodeRecordPage(body: Buffer): RecordPage {
  requireBytes(body, 0, PAGE_HEADER_BYTES);
  const count = body.readUInt32LE(16);
  const records: LogRecordView[] = [];
  let at = PAGE_HEADER_BYTES;
  for (let ordinal = 0; ordinal < count; ordinal += 1) {
    requireBytes(body, at, RECORD_HEADER_BYTES);
    const length = body.readUInt32LE(at + 28);
    const subjectLength = body.readUInt16LE(at + 26);
    requireBytes(body, at + RECORD_HEADER_BYTES, length + subjectLength);
    const valueAt = at + RECORD_HEADER_BYTES;
    const end = valueAt + length + subjectLength;
    const type = body.readUInt16LE(at + 24);
    const key = (type & KEY_FLAG) === 0 ? undefined : keyAt(body, end);
    records.push({
      offset: readSafeInteger(body, at),
      term: readSafeInteger(body, at + 8),
      timestamp: readSafeInteger(body, at + 16),
      type: type & ~KEY_FLAG,
      value: body.subarray(valueAt, valueAt + length),
      ...(subjectLength > 0 && { subject: body.toString('utf8', valueAt + length, end) }),
      ...(key && { key }),
    });
    at = end + (key ? 2 + key.length : 0);
  }
  return { records, firstOffset: readSafeInteger(body, 0), nextOffset: readSafeInteger(body, 8) };
}

function keyAt(body: Buffer, at: number): Buffer {
  requireBytes(body, at, 2);
  const length = body.readUInt16LE(at);
  requireBytes(body, at + 2, length);
  return body.subarray(at + 2, at + 2 + length);
}

export function encodeJson(value: object): Buffer {
  return Buffer.from(JSON.stringify(value), 'utf8');
}

/** Decodes a JSON object without checking its fields. Throws PeerBodyError. */
export function decodeJson(body: Buffer): Readonly<Record<string, unknown>> {
  let value: unknown;
  try {
    value = JSON.parse(body.toString('utf8'));
  } catch (error) {
    throw new PeerBodyError(`A peer sent a body that is not JSON: ${messageOf(error)}`);
  }
  if (!isObject(value)) throw new PeerBodyError('A peer sent a JSON body that is not an object.');
  return value;
}

/** Decodes a JSON object that must match a schema. Fields that a newer version may have added are dropped. */
export function decodeBody<T>(schema: z.ZodType<T>, body: Buffer): T {
  const result = schema.safeParse(decodeJson(body));
  if (result.success) return result.data;
  const [issue] = result.error.issues;
  throw new PeerBodyError(`A peer sent a JSON body whose "${issue?.path.join('.')}" is invalid: ${issue?.message}`);
}

/**
 * The part of the response to `identify` that every release sends. A node that omits `rulesVersion` supports only
 * version 1. Only a node with `--max-rules-version` sends `maxRulesVersion`.
 */
export const PEER_IDENTITY_SCHEMA = z.object({
  nodeId: z.string(),
  rulesVersion: z.int().default(1),
  maxRulesVersion: z.int().optional(),
});

/** Reads a u64 that must fit into a number. */
function readSafeInteger(body: Buffer, at: number): number {
  const value = body.readBigUInt64LE(at);
  if (value > BigInt(Number.MAX_SAFE_INTEGER)) {
    throw new PeerBodyError(`A peer sent ${value}, which is larger than any valid index, offset or time.`);
  }
  return Number(value);
}

function requireBytes(body: Buffer, at: number, bytes: number): void {
  if (at + bytes > body.length) {
    throw new PeerBodyError(`A peer sent a body of ${body.length} bytes; expected at least ${at + bytes}.`);
  }
}
