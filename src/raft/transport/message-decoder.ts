import { type Envelope, type Message, type MessageType } from '../core/messages';
import { BatchFormatError, payloadOf, readHeader } from '../../log/batch';
import { ConfigurationFormatError, decodeConfiguration } from '../core/membership/configuration';
import { EntryKind, type Configuration, type Entry, type NodeId, type ReadRefusalReason } from '../core/types';
import type { Frame } from './frame';
import { Offset, Bit, MESSAGE_FIXED_BYTES, MESSAGE_NUMBERS, REFUSAL_NUMBERS } from './message-layout';
import { hasNodeId } from './node-id-numbers';
import { WireFormatError } from './wire-format-error';

const MESSAGE_TYPE_BY_NUMBER = new Map(
  Object.entries(MESSAGE_NUMBERS).map(([type, number]) => [number, type as MessageType]),
);
const REFUSAL_BY_NUMBER = new Map(
  Object.entries(REFUSAL_NUMBERS).map(([reason, number]) => [number, reason as ReadRefusalReason | '']),
);

interface FixedFields {
  readonly bits: number;
  readonly small: number;
  /** The sender's clock, or 0 if the message does not carry it. */
  readonly clock: number;
  readonly a: number;
  readonly b: number;
  readonly c: number;
  readonly rest: Buffer;
}

/**
 * Decodes a message that the node `from` sent to this node, whose id is `to`. The returned batches are slices of the
 * frame's body. Only the batches' indexes are checked here; the replica verifies their content. Throws WireFormatError
 * if the message is invalid.
 */
export function decodeMessage(frame: Frame, from: NodeId, to: NodeId): Message {
  const { body } = frame;
  if (body.length < MESSAGE_FIXED_BYTES) {
    throw new WireFormatError('truncated', `a message of ${body.length} bytes is shorter than its fixed part`);
  }
  const type = MESSAGE_TYPE_BY_NUMBER.get(body.readUInt8(Offset.type));
  if (type === undefined)
    throw new WireFormatError('malformed', `message type ${body.readUInt8(Offset.type)} is unknown`);
  if (!hasNodeId(body, from, Offset.from) || !hasNodeId(body, to, Offset.to)) {
    throw new WireFormatError('unexpected', `a ${type} on the connection from ${from} to ${to} names other nodes`);
  }
  const fixedFields = readFixedFields(body);
  if (type !== 'append' && type !== 'snapshot' && fixedFields.rest.length > 0) {
    throw new WireFormatError('malformed', `${fixedFields.rest.length} bytes too many in a ${type}`);
  }
  return buildMessage(type, { group: frame.group, from, to, term: readNumber(body, Offset.term) }, fixedFields);
}

function readFixedFields(body: Buffer): FixedFields {
  return {
    bits: body.readUInt8(Offset.bits),
    small: body.readUInt32LE(Offset.small),
    clock: readNumber(body, Offset.clock),
    a: readNumber(body, Offset.a),
    b: readNumber(body, Offset.b),
    c: readNumber(body, Offset.c),
    rest: body.subarray(MESSAGE_FIXED_BYTES),
  };
}

type GroupEnvelope = Required<Envelope>;

/**
 * Builds a message from its decoded fields. Appends and their responses are on the write path, so their fields are
 * listed explicitly. An object spread would take longer than the rest of the decoding.
 */
function buildMessage(
  type: MessageType,
  envelope: GroupEnvelope,
  fixedFields: FixedFields,
): Message & { readonly group: number } {
  const { group, from, to, term } = envelope;
  const { a, b, c, bits, clock } = fixedFields;
  switch (type) {
    case 'preVote':
      return { type, ...envelope, lastIndex: a, lastTerm: b };
    case 'vote':
      return { type, ...envelope, lastIndex: a, lastTerm: b, transfer: (bits & Bit.transfer) !== 0 };
    case 'preVoteResp':
      return { type, ...envelope, reject: (bits & Bit.reject) !== 0 };
    case 'voteResp':
      return { type, ...envelope, ...clockOf(clock), reject: (bits & Bit.reject) !== 0 };
    case 'append':
      return {
        type,
        group,
        from,
        to,
        term,
        prevIndex: a,
        prevTerm: b,
        commit: c,
        entries: readEntries(fixedFields, a),
      };
    case 'appendResp': {
      const reject = (bits & Bit.reject) !== 0;
      const lost = (bits & Bit.lost) !== 0;
      const demand = demandFlagOf(bits);
      if (clock === 0) return { type, ...envelope, reject, index: a, hintIndex: b, hintTerm: c, lost, ...demand };
      return { type, group, from, to, term, clock, reject, index: a, hintIndex: b, hintTerm: c, lost, ...demand };
    }
    case 'heartbeat':
      return { type, ...envelope, ...clockOf(clock), commit: a, context: b, ...quiesceFlagOf(bits) };
    case 'heartbeatResp':
      return { type, ...envelope, ...clockOf(clock), context: a, ...quiesceFlagOf(bits), ...demandFlagOf(bits) };
    case 'timeoutNow':
      return { type, ...envelope };
    case 'readIndex':
      return { type, ...envelope, context: a };
    case 'readIndexResp':
      return { type, ...envelope, context: a, index: b, refusal: readRefusal(fixedFields.small) };
    case 'snapshot':
      return { type, ...envelope, meta: { index: a, term: b, configuration: readConfiguration(fixedFields.rest) } };
  }
}

function clockOf(clock: number): { clock?: number } {
  return clock === 0 ? {} : { clock };
}

function demandFlagOf(bits: number): { awaitsCommits: true } | undefined {
  return (bits & Bit.awaitsCommits) === 0 ? undefined : { awaitsCommits: true };
}

function quiesceFlagOf(bits: number): { rest?: true } {
  return (bits & Bit.rest) === 0 ? {} : { rest: true };
}

/** Reads consecutive sealed batches. Each batch's own header gives the length of that batch. */
function readEntries(fixedFields: FixedFields, prevIndex: number): Entry[] {
  const { rest, small: count } = fixedFields;
  const entries: Entry[] = [];
  let at = 0;
  for (let i = 0; i < count; i++) {
    const entry = readEntry(rest, at);
    if (entry.index !== prevIndex + 1 + i) {
      throw new WireFormatError('malformed', `entry ${entry.index} is in the place of entry ${prevIndex + 1 + i}`);
    }
    entries.push(entry);
    at += entry.data.length;
  }
  if (at !== rest.length) throw new WireFormatError('malformed', `${rest.length - at} bytes too many in an append`);
  return entries;
}

function readEntry(bytes: Buffer, at: number): Entry {
  try {
    const { index, term, kind, length } = readHeader(bytes, at);
    if (length > bytes.length - at) {
      throw new WireFormatError('truncated', `batch ${index} of ${length} bytes ends beyond its frame`);
    }
    const data = bytes.subarray(at, at + length);
    if (kind !== EntryKind.configuration) return { index, term, kind, data };
    return { index, term, kind, data, config: readConfiguration(payloadOf(data)) };
  } catch (error) {
    if (error instanceof BatchFormatError) throw new WireFormatError('malformed', error.message);
    throw error;
  }
}

function readConfiguration(bytes: Buffer): Configuration {
  try {
    return decodeConfiguration(bytes);
  } catch (error) {
    if (error instanceof ConfigurationFormatError) throw new WireFormatError('malformed', error.message);
    throw error;
  }
}

function readRefusal(number: number): ReadRefusalReason | '' {
  const refusal = REFUSAL_BY_NUMBER.get(number);
  if (refusal === undefined) throw new WireFormatError('malformed', `refusal ${number} of a read is unknown`);
  return refusal;
}

function readNumber(body: Buffer, at: number): number {
  const high = body.readUInt32LE(at + 4);
  if (high > 0x1f_ffff) throw new WireFormatError('malformed', 'a number in a message is beyond 2^53');
  return high * 0x1_0000_0000 + body.readUInt32LE(at);
}
