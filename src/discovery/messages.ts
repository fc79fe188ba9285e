import { z } from 'zod';
import { definedFields, tryParseJson } from '../platform/values';
import { isReachable } from './address';
import { type GossipMember, isLive, type MemberState, type Tags, tagsValidationError } from './member';

/*
 * The messages of the npm package swim 0.6.0. Each is a type byte followed by JSON.
 *
 *   0 compound: u16 number of messages, then each message preceded by its u16 length
 *  10 ping {seq}   11 ping-req {seq, destination}   13 ack {seq}   12 sync and 14 update: a member record
 *
 * A member record is {h: gossip address, s: 0 alive | 1 suspect | 2 failed | 3 left, i: incarnation, a: ms since the
 * member failed or left (only with s 2 and 3), t: {c: cluster id, i: node id, n: name, r: RPC address, j: 1 while
 * joining, v: 1 for a non-voter, f: format version, p: partitions (may be absent)}}.
 */

const COMPOUND = 0;
const PING = 10;
const PING_REQ = 11;
export const SYNC = 12;
const ACK = 13;
export const UPDATE = 14;

/**
 * Maximum incarnation number. The limit is larger than any realistic clock value in milliseconds, and small enough that
 * increments stay exact.
 */
const MAX_INCARNATION = 2 ** 50;
const MAX_AGE_MS = 2 ** 50;
const STATES: readonly MemberState[] = ['alive', 'suspect', 'failed', 'left'];

export interface MemberRecord extends Omit<GossipMember, 'since'> {
  /** Milliseconds since the member failed or left; 0 if it is alive. */
  readonly goneForMs: number;
}

export type GossipMessage =
  | { readonly type: 'ping' | 'ack'; readonly seq: number }
  | { readonly type: 'pingReq'; readonly seq: number; readonly destination: string }
  | { readonly type: 'sync' | 'update'; readonly record: MemberRecord };

export function encodeRecord(record: MemberRecord): Buffer {
  const { tags } = record;
  const hasDeparted = record.state === 'failed' || record.state === 'left';
  return Buffer.from(
    JSON.stringify({
      h: record.gossipAddr,
      s: STATES.indexOf(record.state),
      i: record.incarnation,
      ...(hasDeparted ? { a: Math.max(0, Math.round(record.goneForMs)) } : {}),
      t: {
        c: tags.clusterId,
        i: tags.nodeId,
        n: tags.name,
        r: tags.rpcAddr,
        j: tags.role === 'joining' ? 1 : 0,
        v: tags.nonVoter ? 1 : 0,
        f: tags.formatVersion,
        ...(tags.partitions === undefined ? {} : { p: tags.partitions }),
      },
    }),
  );
}

export function encodeProbe(type: 'ping' | 'ack', seq: number): Buffer {
  return Buffer.concat([Buffer.of(type === 'ping' ? PING : ACK), Buffer.from(JSON.stringify({ seq }))]);
}

/** Returns all messages of a datagram, or undefined if any of them is invalid. Never throws, whatever the input. */
export function parseMessages(bytes: Buffer): GossipMessage[] | undefined {
  if (bytes.length === 0) return undefined;
  if (bytes.readUInt8(0) !== COMPOUND) {
    const message = parseMessage(bytes);
    return message && [message];
  }
  if (bytes.length < 3) return undefined;
  const messageCount = bytes.readUInt16LE(1);
  const messages: GossipMessage[] = [];
  let at = 3;
  while (messages.length < messageCount) {
    if (bytes.length < at + 2) return undefined;
    const end = at + 2 + bytes.readUInt16LE(at);
    if (bytes.length < end) return undefined;
    const message = parseMessage(bytes.subarray(at + 2, end));
    if (!message) return undefined;
    messages.push(message);
    at = end;
  }
  return at === bytes.length ? messages : undefined;
}

const countSchema = z.int().nonnegative();
const bitSchema = z.literal([0, 1]);
const addressSchema = z.string().refine(isReachable);
const PROBE_SCHEMA = z.strictObject({ seq: countSchema });
const PING_REQUEST_SCHEMA = z.strictObject({ seq: countSchema, destination: addressSchema });

const TAGS_SCHEMA = z
  .strictObject({
    c: z.string(),
    i: z.string(),
    n: z.string(),
    r: z.string(),
    j: bitSchema,
    v: bitSchema,
    f: countSchema,
    p: countSchema.optional(),
  })
  .transform(({ c: clusterId, i: nodeId, n: name, r: rpcAddr, j, v, f: formatVersion, p: partitions }): Tags => {
    const role = j === 1 ? 'joining' : 'member';
    return {
      clusterId,
      nodeId,
      name,
      rpcAddr,
      role,
      nonVoter: v === 1,
      formatVersion,
      ...definedFields({ partitions }),
    };
  })
  .refine((tags) => tagsValidationError(tags) === undefined);

const RECORD_SCHEMA = z
  .strictObject({
    h: addressSchema,
    s: countSchema.max(3),
    i: countSchema.max(MAX_INCARNATION),
    a: countSchema.max(MAX_AGE_MS).optional(),
    t: TAGS_SCHEMA,
  })
  .transform(({ h, s, i, a, t }) => ({ gossipAddr: h, tags: t, state: STATES[s]!, incarnation: i, goneForMs: a }))
  .refine(({ state, goneForMs }) => isLive(state) === (goneForMs === undefined));

function parseMessage(bytes: Buffer): GossipMessage | undefined {
  const type = bytes[0];
  const json = tryParseJson(bytes.toString('utf8', 1));
  if (type === PING || type === ACK) {
    const probe = PROBE_SCHEMA.safeParse(json).data;
    return probe && { type: type === PING ? 'ping' : 'ack', ...probe };
  }
  if (type === PING_REQ) {
    const request = PING_REQUEST_SCHEMA.safeParse(json).data;
    return request && { type: 'pingReq', ...request };
  }
  const record = type === SYNC || type === UPDATE ? RECORD_SCHEMA.safeParse(json).data : undefined;
  if (!record || (type === SYNC && record.state !== 'alive')) return undefined;
  return { type: type === SYNC ? 'sync' : 'update', record: { ...record, goneForMs: record.goneForMs ?? 0 } };
}
