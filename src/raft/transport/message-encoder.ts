import { encodeConfiguration } from '../core/membership/configuration';
import type { Message } from '../core/messages';
import {
  Offset,
  Bit,
  MESSAGE_FIXED_BYTES,
  MESSAGE_NUMBERS,
  REFUSAL_NUMBERS,
  type NumericFields,
} from './message-layout';
import { writeNodeId } from './node-id-numbers';

/**
 * The body of a frame, as a list of parts. The frame's checksum covers the first `checkedParts` parts. The remaining
 * parts are sealed batches.
 */
export interface EncodedMessage {
  readonly parts: readonly Buffer[];
  readonly checkedParts: number;
  readonly bytes: number;
}

/** Encodes a message without copying its batches. Throws RangeError for invalid ids and numbers. */
export function encodeMessage(message: Message): EncodedMessage {
  const fixedFields = encodeFixedFields(message);
  if (message.type === 'append') {
    const parts = [fixedFields];
    let bytes = fixedFields.length;
    for (const entry of message.entries) {
      parts.push(entry.data);
      bytes += entry.data.length;
    }
    return { parts, checkedParts: 1, bytes };
  }
  if (message.type === 'snapshot') {
    const configuration = encodeConfiguration(message.meta.configuration);
    return { parts: [fixedFields, configuration], checkedParts: 2, bytes: fixedFields.length + configuration.length };
  }
  return { parts: [fixedFields], checkedParts: 1, bytes: fixedFields.length };
}

function encodeFixedFields(message: Message): Buffer {
  const fixedFields = Buffer.allocUnsafe(MESSAGE_FIXED_BYTES);
  fixedFields.writeUInt8(MESSAGE_NUMBERS[message.type], Offset.type);
  const demandBit = 'awaitsCommits' in message && message.awaitsCommits ? Bit.awaitsCommits : 0;
  fixedFields.writeUInt8(flagBitsOf(message) | demandBit, Offset.bits);
  fixedFields.writeUInt16LE(0, Offset.reserved);
  fixedFields.writeUInt32LE(smallFieldOf(message), Offset.small);
  writeNodeId(fixedFields, message.from, Offset.from);
  writeNodeId(fixedFields, message.to, Offset.to);
  writeNumber(fixedFields, message.term, Offset.term);
  writeNumber(fixedFields, 'clock' in message ? (message.clock ?? 0) : 0, Offset.clock);
  const [a, b, c, d] = numericFieldsOf(message);
  writeNumber(fixedFields, a, Offset.a);
  writeNumber(fixedFields, b, Offset.b);
  writeNumber(fixedFields, c, Offset.c);
  writeNumber(fixedFields, d, Offset.d);
  return fixedFields;
}

function numericFieldsOf(message: Message): NumericFields {
  switch (message.type) {
    case 'preVote':
    case 'vote':
      return [message.lastIndex, message.lastTerm, 0, 0];
    case 'append':
      return [message.prevIndex, message.prevTerm, message.commit, 0];
    case 'appendResp':
      return [message.index, message.hintIndex, message.hintTerm, 0];
    case 'heartbeat':
      return [message.commit, message.context, 0, 0];
    case 'heartbeatResp':
    case 'readIndex':
      return [message.context, 0, 0, 0];
    case 'readIndexResp':
      return [message.context, message.index, 0, 0];
    case 'snapshot':
      return [message.meta.index, message.meta.term, 0, 0];
    case 'preVoteResp':
    case 'voteResp':
    case 'timeoutNow':
      return [0, 0, 0, 0];
  }
}

function flagBitsOf(message: Message): number {
  switch (message.type) {
    case 'preVoteResp':
    case 'voteResp':
      return message.reject ? Bit.reject : 0;
    case 'appendResp':
      return (message.reject ? Bit.reject : 0) | (message.lost ? Bit.lost : 0);
    case 'vote':
      return message.transfer ? Bit.transfer : 0;
    case 'heartbeat':
    case 'heartbeatResp':
      return message.rest === true ? Bit.rest : 0;
    default:
      return 0;
  }
}

function smallFieldOf(message: Message): number {
  if (message.type === 'append') return message.entries.length;
  if (message.type === 'readIndexResp') return REFUSAL_NUMBERS[message.refusal];
  return 0;
}

function writeNumber(fixedFields: Buffer, value: number, at: number): void {
  if (!Number.isSafeInteger(value) || value < 0) {
    throw new RangeError(`A number in a message must be a non-negative safe integer, but it is ${value}.`);
  }
  fixedFields.writeUInt32LE(value % 0x1_0000_0000, at);
  fixedFields.writeUInt32LE(Math.floor(value / 0x1_0000_0000), at + 4);
}
