/**
 * Encodes and decodes commands in their log format: a `ledger.v1.LogRecord` (proto/ledger/v1/record.proto) with a
 * command and without an outcome. An unknown field makes a command malformed. If a field occurs twice, the last value
 * wins.
 */
import { RECORD_LENGTH_BYTES } from '../../log/chunk';
import { invariant } from '../invariant';
import { type Command, type EncodedStep } from '../commands/commands';
import { definitionOf, definitionOfField } from '../commands/definitions';
import { LogRecordField } from '../../proto/generated/fields-v1';
import { WireReader, WireType, WireWriter } from './wire';

export type * from '../commands/commands';
export { LogRecordField } from '../../proto/generated/fields-v1';
export { decodeDecision, decodeEncodedStep } from './step-codec';
export { decodeTransferCommand, decodeWithParties, encodeTransfer, withParties } from './transfer-command-codec';

/** Encodes a LogRecord for a chunk of type 1 and width 0. */
export function encodeCommand(command: Command | EncodedStep): Buffer {
  const record = new WireWriter();
  writeCommand(record, command);
  return record.finish();
}

function writeCommand(record: WireWriter, command: Command | EncodedStep): void {
  const { field, write } = definitionOf(command.kind);
  record.nested(field, write, command as Command);
}

/** The typical size of an encoded command. Most commands are transfers of about this size. */
const USUAL_RECORD_BYTES = 128;

/** Encodes the body of a chunk of type 1 and width 0, in which each record is preceded by its length. */
export function encodeCommands(commands: readonly (Command | EncodedStep)[]): Buffer {
  const body = new WireWriter(commands.length * USUAL_RECORD_BYTES);
  for (const command of commands) {
    const start = body.beginRecord();
    writeCommand(body, command);
    body.endRecord(start);
  }
  return body.finish();
}

/**
 * Appends a record that starts the encoded `transfer` as a cross-partition transfer. The record is preceded by its
 * length.
 */
export function writeEncodedStart(body: WireWriter, transfer: Buffer, from: number, to: number): void {
  const start = body.beginRecord();
  writeCommand(body, { kind: 'start_crossing', transfer, from, to, isThreeStep: true });
  body.endRecord(start);
}

/**
 * Locates the command in a LogRecord: its field number and its byte range. `field` is 0 if there is no valid command.
 */
export class CommandRange {
  field = 0;
  start = 0;
  end = 0;
  /**
   * Whether the record has seen offsets, which say how far its sender had read the other partitions; see
   * seen-offsets.ts.
   */
  hasSeenOffsets = false;
  private readonly reader = new WireReader();

  /**
   * Finds the command in a record. The record is invalid if it has no command, two commands, an outcome or an unknown
   * field. SEEN fields are ignored.
   */
  find(bytes: Uint8Array, start: number, end: number): void {
    const reader = this.reader;
    reader.reset(bytes, start, end);
    this.field = 0;
    this.hasSeenOffsets = false;
    let fields = 0;
    while (reader.next()) {
      this.hasSeenOffsets ||= reader.field === LogRecordField.SEEN;
      if (reader.field === LogRecordField.SEEN) continue;
      fields++;
      this.field = reader.type === WireType.BYTES ? reader.field : 0;
      this.start = reader.start;
      this.end = reader.start + reader.length;
    }
    if (reader.malformed || fields !== 1 || definitionOfField(this.field) === undefined) this.field = 0;
  }

  /** Decodes the command that `find` has located. Returns undefined if it is malformed. */
  decode(bytes: Uint8Array): Command | undefined {
    return definitionOfField(this.field)?.decode(bytes, this.start, this.end);
  }

  /** Narrows the range to a nested message field of the command. The range becomes empty if the field is missing. */
  findInner(bytes: Uint8Array, field: number): void {
    const { reader } = this;
    reader.reset(bytes, this.start, this.end);
    this.end = this.start;
    while (reader.next()) {
      if (reader.field !== field || reader.type !== WireType.BYTES) continue;
      this.start = reader.start;
      this.end = reader.start + reader.length;
    }
  }
}

const sharedRange = new CommandRange();

/** Decodes a LogRecord that has no outcome. Returns undefined if it contains no valid command. */
export function decodeCommand(bytes: Uint8Array): Command | undefined {
  return decodeCommandAt(bytes, 0, bytes.length);
}

/** Like `decodeCommand`, for a record in a part of a buffer. */
export function decodeCommandAt(bytes: Uint8Array, start: number, end: number): Command | undefined {
  sharedRange.find(bytes, start, end);
  return sharedRange.decode(bytes);
}

/** The inverse of `encodeCommands`, for records that this program has encoded. */
export function decodeCommands(body: Buffer): Command[] {
  const commands: Command[] = [];
  for (let at = 0; at < body.length;) {
    const start = at + RECORD_LENGTH_BYTES;
    at = start + body.readUInt32LE(at);
    const command = decodeCommandAt(body, start, at);
    invariant(command !== undefined, 'A record that this program has encoded must decode to a command.');
    commands.push(command);
  }
  return commands;
}
