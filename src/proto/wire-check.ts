/**
 * Strictly validates the bytes of a request before it is decoded. The protobuf decoder accepts input that proto3
 * forbids: invalid UTF-8 becomes U+FFFD, and a field with the wrong wire type is read anyway. Two different requests
 * must never decode to the same value, because ids and names are later compared byte for byte.
 *
 * The check also limits list lengths and string sizes, because two bytes on the wire can decode into an object of
 * hundreds of bytes. It refuses an `optional` string that is set but blank, which handlers would take for an absent filter.
 *
 * Source: protocol buffers' encoding guide (wire types, field numbers) and the proto3 language guide (UTF-8 in
 * strings).
 */
import { isUtf8 } from 'node:buffer';
import { checksOwnBlanks, MAX_LIST_ITEMS, MAX_WIRE_FIELDS, maxBytesOf, mayBeBlank } from './field-limits';
import { BlankFieldRequest } from './malformed';

/** The parts of google.protobuf.DescriptorProto that this module uses. */
export interface MessageType {
  readonly name: string;
  readonly field: readonly {
    readonly name: string;
    readonly number: number;
    readonly type: string;
    readonly typeName: string;
    readonly label?: string;
  }[];
  /** An `optional` field appears as a oneof, whose name is that of the field with a leading underscore. */
  readonly oneofDecl?: readonly { readonly name: string }[];
}

const VARINT = 0;
const FIXED64 = 1;
const LENGTH_DELIMITED = 2;
const FIXED32 = 5;

/**
 * Maximum nesting depth. No published message is deeper, and the limit keeps a recursive message type from overflowing
 * the stack.
 */
const MAX_DEPTH = 16;

/** Up to this length in bytes, a JavaScript loop checks text faster than a call into C++. */
const SHORT_TEXT_BYTES = 128;

/** The message in which a client combines unrelated transfers. The text of one must not make all of them fail. */
const COMBINED_CALLS_MESSAGE = 'SubmitBatchRequest';

interface FieldShape {
  /** Full path of the field, such as `transfers.id`. */
  readonly name: string;
  /** Prefix for the names of nested fields, such as `transfers.`. */
  readonly path: string;
  readonly wire: number;
  readonly text: boolean;
  /** True if U+0000 is left to the validator of the item that contains the field. */
  readonly allowsNul: boolean;
  readonly refusesBlank: boolean;
  /** True for a repeated numeric field, whose values may be encoded individually or packed. */
  readonly packable: boolean;
  readonly message: WireShape | undefined;
  readonly repeated: boolean;
  /** Size limit for a field of type string or bytes. */
  readonly maxBytes: number;
}

/** The expected wire format of one message type, by field number. */
export type WireShape = readonly (FieldShape | undefined)[];

const WIRE_TYPES: Readonly<Record<string, number>> = {
  TYPE_FIXED64: FIXED64,
  TYPE_SFIXED64: FIXED64,
  TYPE_DOUBLE: FIXED64,
  TYPE_FIXED32: FIXED32,
  TYPE_SFIXED32: FIXED32,
  TYPE_FLOAT: FIXED32,
  TYPE_STRING: LENGTH_DELIMITED,
  TYPE_BYTES: LENGTH_DELIMITED,
  TYPE_MESSAGE: LENGTH_DELIMITED,
};

/**
 * Builds the expected wire format of a message type. `lookUp` finds a type by its full name, and relative names are
 * resolved in the package `scope`.
 */
export function compileShape(
  type: MessageType,
  scope: string,
  lookUp: (fullName: string) => object | undefined,
  depth = 0,
  path = '',
  allowsNul = false,
  isInSelfChecked = false,
): WireShape {
  if (depth > MAX_DEPTH) throw new Error(`The message type ${type.name} nests deeper than ${MAX_DEPTH} levels.`);
  const fields: FieldShape[] = [];
  const isSelfChecked = isInSelfChecked || checksOwnBlanks(type.name);
  for (const field of type.field) {
    const wire = WIRE_TYPES[field.type] ?? VARINT;
    const name = path + field.name;
    let message: WireShape | undefined;
    if (field.type === 'TYPE_MESSAGE') {
      const foundType = lookUp(`${scope}.${field.typeName}`) ?? lookUp(field.typeName);
      if (foundType === undefined)
        throw new Error(`The message type ${field.typeName} of ${field.name} is not defined.`);
      const isCombined = allowsNul || type.name === COMBINED_CALLS_MESSAGE;
      message = compileShape(foundType as MessageType, scope, lookUp, depth + 1, `${name}.`, isCombined, isSelfChecked);
    }
    const repeated = field.label === 'LABEL_REPEATED';
    const packable = repeated && wire !== LENGTH_DELIMITED;
    const text = field.type === 'TYPE_STRING';
    const maxBytes = message ? Infinity : maxBytesOf(type.name, field.name);
    const isOptional = type.oneofDecl?.some((oneof) => oneof.name === `_${field.name}`) ?? false;
    const refusesBlank = isOptional && !isSelfChecked && !mayBeBlank(type.name, field.name);
    fields[field.number] = {
      name,
      path: `${name}.`,
      wire,
      text,
      allowsNul,
      refusesBlank,
      packable,
      message,
      repeated,
      maxBytes,
    };
  }
  return fields;
}

/** Describes a field that exceeds its size limit. */
export interface ExceededLimit {
  /** Path of the field, such as `filter.accounts`. */
  readonly field: string;
  readonly unit: 'items' | 'bytes' | 'fields';
  readonly limit: number;
  /** The field's size, in items or bytes. Undefined if the exact size is unknown. */
  readonly size: number | undefined;
  readonly containsMessages: boolean;
}

/**
 * Validates `bytes` against a message shape. Returns the error message, the exceeded limit or the blank field, or
 * undefined if valid.
 */
export function checkWire(bytes: Buffer, shape: WireShape): string | ExceededLimit | BlankFieldRequest | undefined {
  try {
    new WireWalker(bytes).message(shape, bytes.length, '');
    return undefined;
  } catch (error) {
    if (error instanceof WireFormatError) return error.message;
    if (error instanceof BlankFieldError) return new BlankFieldRequest(error.field.name);
    if (error instanceof BatchTooLargeError)
      return {
        field: error.list.name,
        unit: 'fields',
        limit: MAX_WIRE_FIELDS,
        size: undefined,
        containsMessages: true,
      };
    if (!(error instanceof FieldTooLargeError)) throw error;
    const { name, maxBytes, message } = error.field;
    const containsMessages = message !== undefined;
    if (error.bytes !== undefined)
      return { field: name, unit: 'bytes', limit: maxBytes, size: error.bytes, containsMessages };
    return {
      field: name,
      unit: 'items',
      limit: MAX_LIST_ITEMS,
      size: countOf(bytes, shape, error.field),
      containsMessages,
    };
  }
}

/**
 * Returns a copy of the message without any repeated fields, and without the top-level field that contains `path`.
 * Returns undefined if the message is malformed.
 */
export function withoutLists(bytes: Buffer, shape: WireShape, path: string): Buffer | undefined {
  const keptFieldRanges = new Map<FieldShape, [number, number]>();
  const isWellFormed = new WireWalker(bytes).visitTopLevel(shape, (field, start, end) => {
    if (!field.repeated && !`${path}.`.startsWith(field.path)) keptFieldRanges.set(field, [start, end]);
  });
  return isWellFormed
    ? Buffer.concat([...keptFieldRanges.values()].map(([start, end]) => bytes.subarray(start, end)))
    : undefined;
}

/** Counts the items of a top-level list for an error message. Returns undefined for nested or packable lists. */
function countOf(bytes: Buffer, shape: WireShape, list: FieldShape): number | undefined {
  let count = 0;
  const isWellFormed = new WireWalker(bytes).visitTopLevel(shape, (field) => {
    if (field === list) count++;
  });
  return isWellFormed && count > MAX_LIST_ITEMS && !list.packable ? count : undefined;
}

class WireFormatError extends Error {}

class BlankFieldError extends Error {
  constructor(readonly field: FieldShape) {
    super(`${field.name} is blank`);
  }
}

class FieldTooLargeError extends Error {
  /**
   * Creates the error for a field that exceeds its limit.
   * @param bytes undefined if the field has too many items
   */
  constructor(
    readonly field: FieldShape,
    readonly bytes?: number,
  ) {
    super(`${field.name} is too large`);
  }
}

class BatchTooLargeError extends Error {
  constructor(readonly list: FieldShape) {
    super(`${list.name} has too many fields`);
  }
}

class WireWalker {
  private at = 0;
  private fields = 0;
  /**
   * How often each list or message field has occurred. The first such field has its own counter, so that no map has to
   * be allocated for a plain batch.
   */
  private countedField: FieldShape | undefined;
  private count = 0;
  private otherCounts: Map<FieldShape, number> | undefined;

  constructor(private readonly bytes: Buffer) {}

  /** Visits the known top-level fields without descending into them. Returns false if the message is malformed. */
  visitTopLevel(shape: WireShape, visit: (field: FieldShape, start: number, end: number) => void): boolean {
    const end = this.bytes.length;
    try {
      while (this.at < end) {
        const start = this.at;
        const tag = this.readVarint(end, '');
        this.value(tag % 8, undefined, end, '');
        const field = shape[Math.floor(tag / 8)];
        if (field) visit(field, start, this.at);
      }
      return true;
    } catch (error) {
      if (error instanceof WireFormatError) return false;
      throw error;
    }
  }

  message(shape: WireShape, end: number, path: string): void {
    while (this.at < end) {
      const tag = this.readVarint(end, path);
      const number = tag >>> 3;
      const wire = tag & 7;
      if (number === 0 || tag > 0xffffffff)
        throw new WireFormatError(`${describePath(path)} has a field number out of range`);
      if (++this.fields > MAX_WIRE_FIELDS) throw this.tooManyFieldsError();
      const field = shape[number];
      const name = field === undefined ? `${path}field ${number}` : field.name;
      if (field?.packable === true && wire === LENGTH_DELIMITED) {
        this.checkPackedList(field, end, name);
        continue;
      }
      if (field !== undefined && field.wire !== wire) {
        throw new WireFormatError(`${name} has wire type ${wire}, expected ${field.wire}`);
      }
      if (field !== undefined && (field.repeated || field.message !== undefined)) this.countItem(field);
      this.value(wire, field, end, name);
    }
  }

  /** A batch of well-formed items can reach this limit, and is then too large rather than malformed. */
  private tooManyFieldsError(): Error {
    const list = this.countedField;
    return list?.repeated && this.count > 1
      ? new BatchTooLargeError(list)
      : new WireFormatError(`the message has more than ${MAX_WIRE_FIELDS} fields`);
  }

  private countItem(field: FieldShape): void {
    // Each item takes at least one byte, so a small request cannot have too many.
    if (this.bytes.length <= MAX_LIST_ITEMS) return;
    this.countedField ??= field;
    let count: number;
    if (field === this.countedField) count = ++this.count;
    else {
      this.otherCounts ??= new Map();
      count = (this.otherCounts.get(field) ?? 0) + 1;
      this.otherCounts.set(field, count);
    }
    if (count > MAX_LIST_ITEMS) throw new FieldTooLargeError(field);
  }

  private value(wire: number, field: FieldShape | undefined, end: number, name: string): void {
    if (wire === VARINT) this.readVarint(end, name);
    else if (wire === FIXED64) this.skip(8, end, name);
    else if (wire === FIXED32) this.skip(4, end, name);
    else if (wire === LENGTH_DELIMITED) {
      const length = this.readVarint(end, name);
      const start = this.at;
      if (field?.message !== undefined && length <= end - start) {
        // Each item of a list has its own counts, so that no item is refused because of the other items.
        const outerCounts = this.otherCounts;
        if (field.repeated) this.otherCounts = undefined;
        this.message(field.message, start + length, field.path);
        if (field.repeated) this.otherCounts = outerCounts;
      } else {
        this.skip(length, end, name);
      }
      if (field !== undefined && length > field.maxBytes) throw new FieldTooLargeError(field, length);
      if (field?.text === true) this.text(start, this.at, field);
    } else throw new WireFormatError(`${name} has wire type ${wire}, which proto3 does not use`);
  }

  private checkPackedList(field: FieldShape, end: number, name: string): void {
    const length = this.readVarint(end, name);
    if (length > end - this.at) this.skip(length, end, name);
    for (const packedEnd = this.at + length; this.at < packedEnd;) {
      this.countItem(field);
      this.value(field.wire, undefined, packedEnd, name);
    }
  }

  private text(start: number, end: number, field: FieldShape): void {
    const { name, allowsNul, refusesBlank } = field;
    if (refusesBlank && this.bytes.toString('utf8', start, end).trim() === '') throw new BlankFieldError(field);
    if (end - start <= SHORT_TEXT_BYTES && isPlainAscii(this.bytes, start, end)) return;
    const text = this.bytes.subarray(start, end);
    if (!isUtf8(text)) throw new WireFormatError(`${name} is not valid UTF-8`);
    if (!allowsNul && text.includes(0)) throw new WireFormatError(`${name} contains U+0000`);
  }

  private skip(length: number, end: number, name: string): void {
    if (length > end - this.at)
      throw new WireFormatError(`${name} is cut off: ${length} bytes announced, ${end - this.at} left`);
    this.at += length;
  }

  /**
   * Reads a varint of at most ten bytes. It is exact up to 2^53, far above any valid tag or length. For larger values,
   * only the magnitude matters.
   */
  private readVarint(end: number, name: string): number {
    if (this.at < end && this.bytes[this.at]! < 0x80) return this.bytes[this.at++]!;
    let value = 0;
    let scale = 1;
    for (let count = 0; count < 10; count++) {
      if (this.at >= end) throw new WireFormatError(`${describePath(name)} is cut off inside a number`);
      const byte = this.bytes[this.at++]!;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
      scale *= 128;
    }
    throw new WireFormatError(`${describePath(name)} has a number of more than ten bytes`);
  }
}

/** Whether all bytes are from 1 to 127. */
function isPlainAscii(bytes: Buffer, start: number, end: number): boolean {
  for (let at = start; at < end; at++) if (bytes[at] === 0 || bytes[at]! >= 0x80) return false;
  return true;
}

function describePath(path: string): string {
  return path === '' ? 'the message' : path.replace(/\.$/, '');
}
