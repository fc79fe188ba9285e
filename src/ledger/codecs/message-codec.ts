/** Derives the encoder and the decoder of a protobuf message from one list of its fields. */
import { COMMAND_FIELDS } from '../../proto/generated/fields-v1';
import { invariant } from '../invariant';
import { i128FromBytes, i128ToBytes } from '../commands/amounts';
import type { Command } from '../commands/commands';
import { MessageFields } from './message-fields';
import { WireWriter } from './wire';

/**
 * Marks a value that cannot be decoded. `undefined` cannot serve as the marker, because it is a valid value of optional
 * fields.
 */
export const MALFORMED = Symbol('malformed');
type Decoded<T> = T | typeof MALFORMED;

export interface MessageField<T> {
  readonly number: number;
  /** `b` for bytes and `n` for a number, as in MessageFields. */
  readonly type: 'b' | 'n';
  write(out: WireWriter, value: T): void;
  read(message: MessageFields): Decoded<T>;
}

/** Says how a value is stored in a field with any number. */
export type FieldType<T> = (number: number) => MessageField<T>;
type FieldTypesOf<T> = { readonly [Key in keyof Required<T>]: FieldType<T[Key]> };

/** The field for each property of a value. Fields are written in the order of this object. */
type FieldsOf<T> = { readonly [Key in keyof Required<T>]: MessageField<T[Key]> };

export interface MessageCodec<T> {
  readonly encode: (value: T) => Buffer;
  /** Returns undefined if a field is unknown, has the wrong type or has an invalid value. */
  readonly decode: (bytes: Uint8Array) => T | undefined;
}

/**
 * Returns the codec of a message that has no .proto file, such as a snapshot frame.
 * @param constants properties that every decoded value has, and that are not stored
 */
export function messageCodec<T>(fields: FieldsOf<T>, constants: object = {}): MessageCodec<T> {
  const entries = Object.entries<MessageField<unknown>>(fields) as [keyof T, MessageField<unknown>][];
  const types = entries.reduce((before, [, { number, type }]) => before.padEnd(number - 1, '-') + type, '');
  // Copying an object that has all its properties is faster than adding them one by one.
  const template = { ...constants, ...Object.fromEntries(entries.map(([key]) => [key, undefined])) };
  return {
    encode(value) {
      const out = new WireWriter();
      for (const [key, field] of entries) field.write(out, value[key]);
      return out.finish();
    },
    decode(bytes) {
      const message = new MessageFields();
      if (!message.read(bytes, 0, bytes.length, types)) return undefined;
      const value = { ...template } as Record<keyof T, unknown>;
      for (const [key, field] of entries) if ((value[key] = field.read(message)) === MALFORMED) return undefined;
      return value as T;
    },
  };
}

/**
 * Returns the codec of a message of record.proto. The property `userData` is stored in the field `USER_DATA`, unless
 * its type is `storedIn` another field. Throws unless `types` has all fields of the message, in order.
 */
export function recordCodec<T>(
  numbers: Readonly<Record<string, number>>,
  types: FieldTypesOf<T>,
  constants?: object,
): MessageCodec<T> {
  const fields = Object.entries<FieldType<unknown>>(types).map(
    ([key, type]) => [key, type(numbers[key.replace(/[A-Z]/g, '_$&').toUpperCase()] ?? 0)] as const,
  );
  invariant(
    fields.map(([, { number }]) => number).join() === Object.values(numbers).join(),
    `A codec lists the fields ${Object.keys(types).join()}, but record.proto has ${Object.keys(numbers).join()}.`,
  );
  return messageCodec(Object.fromEntries(fields) as FieldsOf<T>, constants);
}

export function storedIn<T>(number: number, type: FieldType<T>): FieldType<T> {
  return () => type(number);
}

export interface CommandCodec<Kind extends Command['kind']> extends MessageCodec<Extract<Command, { kind: Kind }>> {
  /** The number of the command's field in LogRecord. */
  readonly field: number;
}

export function commandCodec<Kind extends Command['kind'] & keyof typeof COMMAND_FIELDS>(
  kind: Kind,
  types: FieldTypesOf<Omit<Extract<Command, { kind: Kind }>, 'kind' | 'guard'>>,
): CommandCodec<Kind> {
  const [field, numbers] = COMMAND_FIELDS[kind];
  return { field, ...recordCodec(numbers, types, { kind }) } as unknown as CommandCodec<Kind>;
}

function fieldType<T>(
  type: MessageField<T>['type'],
  write: (out: WireWriter, number: number, value: T) => void,
  read: (message: MessageFields, number: number) => Decoded<T>,
): FieldType<T> {
  return (number) => ({
    number,
    type,
    write: (out, value) => write(out, number, value),
    read: (fields) => read(fields, number),
  });
}

export const uint = fieldType<number>(
  'n',
  (out, number, value) => out.uint(number, value),
  (message, number) => message.number(number),
);

export const long = fieldType<bigint>(
  'n',
  (out, number, value) => out.uint(number, value),
  (message, number) => message.long(number),
);

export const blob = fieldType<Buffer>(
  'b',
  (out, number, value) => out.bytes(number, value),
  (message, number) => message.bytes(number),
);

export const text = fieldType<string>(
  'b',
  (out, number, value) => out.string(number, value),
  (message, number) => (message.isText(number) ? message.text(number) : MALFORMED),
);

export const texts = fieldType<readonly string[]>(
  'b',
  (out, number, values) => values.forEach((value) => out.message(number, Buffer.from(value, 'utf8'))),
  (message, number) => message.allTexts(number) ?? MALFORMED,
);

/** A repeated field of nested messages. */
export function messageListField<T>(codec: MessageCodec<T>): FieldType<readonly T[]> {
  return fieldType<readonly T[]>(
    'b',
    (out, number, values) => values.forEach((value) => out.message(number, codec.encode(value))),
    (message, number) => {
      const values = message.all(number).map(codec.decode);
      return values.every((value) => value !== undefined) ? values : MALFORMED;
    },
  );
}

/** A nested message, for which an absent field differs from an empty one. */
export function optionalMessage<T>(codec: MessageCodec<T>): FieldType<T | undefined> {
  return fieldType<T | undefined>(
    'b',
    (out, number, value) => value !== undefined && out.message(number, codec.encode(value)),
    (message, number) => (message.has(number) ? (codec.decode(message.bytes(number)) ?? MALFORMED) : undefined),
  );
}

/** A field whose value is converted to another type for storage, and converted back when it is decoded. */
export function convertedField<Stored, T>(
  type: FieldType<Stored>,
  toStored: (value: T) => Stored,
  fromStored: (stored: Stored) => Decoded<T>,
): FieldType<T> {
  return (number) => {
    const field = type(number);
    const read = (message: MessageFields): Decoded<T> => {
      const stored = field.read(message);
      return stored === MALFORMED ? MALFORMED : fromStored(stored);
    };
    return { ...field, write: (out, value) => field.write(out, toStored(value)), read };
  };
}

/** A field that is malformed unless its value passes a test. */
export function validatedField<T>(type: FieldType<T>, isValid: (value: T) => boolean): FieldType<T> {
  return convertedField(
    type,
    (value: T) => value,
    (value) => (isValid(value) ? value : MALFORMED),
  );
}

/** A value that is undefined if its field has protobuf's default value, which is `empty`. */
export function optional<T>(type: FieldType<T>, empty: NoInfer<T>): FieldType<T | undefined> {
  return convertedField<T, T | undefined>(
    type,
    (value) => value ?? empty,
    (stored) => (stored === empty ? undefined : stored),
  );
}

const NO_BYTES = Buffer.alloc(0);

/** A value that is undefined if its field has no bytes. */
export function optionalBytes<T>(
  encode: (value: T) => Buffer,
  decode: (bytes: Buffer) => Decoded<T | undefined>,
): FieldType<T | undefined> {
  return convertedField<Buffer, T | undefined>(
    blob,
    (value) => (value === undefined ? NO_BYTES : encode(value)),
    (bytes) => (bytes.length === 0 ? undefined : decode(bytes)),
  );
}

/** An optional number that is stored plus 1, so that 0 can be distinguished from an absent value. */
export function plusOne(type: FieldType<number>): FieldType<number | undefined> {
  return convertedField(
    type,
    (value) => (value ?? -1) + 1,
    (stored) => (stored === 0 ? undefined : stored - 1),
  );
}

/** One of `values`, which is stored as its index. */
export function choice<const T>(values: readonly T[]): FieldType<T> {
  return convertedField(
    uint,
    (value: T) => values.indexOf(value),
    (index) => (index < values.length ? (values[index] as T) : MALFORMED),
  );
}

/** Like `choice`, but counts from 1. A stored 0 is malformed, because the check of the rules version would miss it. */
export function optionalChoice<T>(values: readonly T[]): FieldType<T | undefined> {
  return fieldType<T | undefined>(
    'n',
    (out, number, value) => out.uint(number, values.indexOf(value as T) + 1),
    (message, number) => (message.has(number) ? (values[message.number(number) - 1] ?? MALFORMED) : undefined),
  );
}

export const safeUint = validatedField(uint, Number.isSafeInteger);
export const bool = convertedField<number, boolean>(uint, Number, (value) => value !== 0);
/** A flag that is either absent or true. */
export const optionalFlag = optionalChoice<boolean>([true]);
/** An optional signed integer of 16 bytes. */
export const balanceLimit = optionalBytes(i128ToBytes, (bytes) =>
  bytes.length === 16 ? i128FromBytes(bytes) : MALFORMED,
);

const OFFSET_BYTES = 8;

export function encodeOffsets(offsets: readonly number[] = []): Buffer {
  const bytes = Buffer.alloc(OFFSET_BYTES * offsets.length);
  offsets.forEach((offset, i) => bytes.writeBigUInt64LE(BigInt(offset), OFFSET_BYTES * i));
  return bytes;
}

/** Returns undefined for an empty list. */
export function decodeOffsets(bytes: Buffer): Decoded<readonly number[] | undefined> {
  if (bytes.length % OFFSET_BYTES !== 0) return MALFORMED;
  const offsets = Array.from({ length: bytes.length / OFFSET_BYTES }, (_, i) =>
    Number(bytes.readBigUInt64LE(OFFSET_BYTES * i)),
  );
  if (offsets.length === 0) return undefined;
  return offsets.every(Number.isSafeInteger) ? offsets : MALFORMED;
}
