/** Derives the encoder and the decoder of a protobuf message from one list of its fields. */
import { i128FromBytes, i128ToBytes } from './amounts';
import type { Command } from './commands';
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

/** The field for each property of a value. Fields are written in the order of this object. */
type FieldsOf<T> = { readonly [Key in keyof Required<T>]: MessageField<T[Key]> };

export interface MessageCodec<T> {
  readonly encode: (value: T) => Buffer;
  /** Returns undefined if a field is unknown, has the wrong type or has an invalid value. */
  readonly decode: (bytes: Uint8Array) => T | undefined;
}

/** @param constants properties that every decoded value has, and that are not stored */
export function messageCodec<T>(fields: FieldsOf<T>, constants: object = {}): MessageCodec<T> {
  const entries = Object.entries<MessageField<unknown>>(fields) as [keyof T, MessageField<unknown>][];
  const types = entries.reduce((before, [, { number, type }]) => before.padEnd(number - 1, '-') + type, '');
  return {
    encode(value) {
      const out = new WireWriter();
      for (const [key, field] of entries) field.write(out, value[key]);
      return out.finish();
    },
    decode(bytes) {
      const message = new MessageFields();
      if (!message.read(bytes, 0, bytes.length, types)) return undefined;
      const value = { ...constants } as Record<keyof T, unknown>;
      for (const [key, field] of entries) if ((value[key] = field.read(message)) === MALFORMED) return undefined;
      return value as T;
    },
  };
}

export interface CommandCodec<Kind extends Command['kind']> extends MessageCodec<Command & { kind: Kind }> {
  readonly kind: Kind;
  /** The number of the command's field in LogRecord. */
  readonly field: number;
}

export function commandCodec<Kind extends Command['kind']>(
  kind: Kind,
  field: number,
  fields: FieldsOf<Omit<Extract<Command, { kind: Kind }>, 'kind' | 'guard'>>,
): CommandCodec<Kind> {
  return { kind, field, ...messageCodec(fields, { kind }) } as unknown as CommandCodec<Kind>;
}

function fieldType<T>(
  type: MessageField<T>['type'],
  write: (out: WireWriter, number: number, value: T) => void,
  read: (message: MessageFields, number: number) => Decoded<T>,
): (number: number) => MessageField<T> {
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
export function messageListField<T>(number: number, codec: MessageCodec<T>): MessageField<readonly T[]> {
  const write = (out: WireWriter, values: readonly T[]): void =>
    values.forEach((value) => out.message(number, codec.encode(value)));
  const read = (message: MessageFields): Decoded<readonly T[]> => {
    const values = message.all(number).map(codec.decode);
    return values.every((value) => value !== undefined) ? values : MALFORMED;
  };
  return { number, type: 'b', write, read };
}

/** A field whose value is converted to another type for storage, and converted back when it is decoded. */
export function convertedField<Stored, T>(
  field: MessageField<Stored>,
  toStored: (value: T) => Stored,
  fromStored: (stored: Stored) => Decoded<T>,
): MessageField<T> {
  const read = (message: MessageFields): Decoded<T> => {
    const stored = field.read(message);
    return stored === MALFORMED ? MALFORMED : fromStored(stored);
  };
  return { ...field, write: (out, value) => field.write(out, toStored(value)), read };
}

/** A field that is malformed unless its value passes a test. */
export function validatedField<T>(field: MessageField<T>, isValid: (value: T) => boolean): MessageField<T> {
  return convertedField(
    field,
    (value: T) => value,
    (value) => (isValid(value) ? value : MALFORMED),
  );
}

export function safeUint(number: number): MessageField<number> {
  return validatedField(uint(number), Number.isSafeInteger);
}

export function bool(number: number): MessageField<boolean> {
  return convertedField(uint(number), Number, (value) => value !== 0);
}

/** A flag that is either absent or true. A stored false would hide the field from the check of the rules version. */
export function optionalFlag(number: number): MessageField<boolean | undefined> {
  return fieldType<boolean | undefined>(
    'n',
    (out, _, value) => out.bool(number, value === true),
    (message) => (message.has(number) ? message.number(number) === 1 || MALFORMED : undefined),
  )(number);
}

/** An optional signed integer of 16 bytes. */
export function balanceLimit(number: number): MessageField<bigint | undefined> {
  return convertedField(
    validatedField(blob(number), ({ length }) => length === 0 || length === 16),
    (limit) => (limit === undefined ? Buffer.alloc(0) : i128ToBytes(limit)),
    (bytes) => (bytes.length === 0 ? undefined : i128FromBytes(bytes)),
  );
}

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
