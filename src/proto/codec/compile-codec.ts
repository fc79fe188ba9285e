/**
 * Compiles an encoder and a decoder for a message type from its descriptor. The compiled functions accept and return
 * the same objects as the codecs of @grpc/proto-loader (with the options in load.ts). They are faster because they take
 * one pass instead of two or three, and convert 64-bit integers without the Long class. Like protobuf.js, this module
 * generates source text, because a function for each type lets V8 access the fields directly. The text is built from
 * the published .proto files only, never from a request.
 */
import { compileFunction } from 'node:vm';
import { ProtobufReader } from './protobuf-reader';
import { encodeWith, type ProtobufWriter } from './protobuf-writer';

/** The parts of google.protobuf.DescriptorProto and EnumDescriptorProto that this module uses. */
export interface TypeDescriptor {
  readonly name: string;
  readonly field?: readonly FieldDescriptor[];
  readonly oneofDecl?: readonly { readonly name: string }[];
  readonly value?: readonly { readonly name: string; readonly number: number }[];
}

interface FieldDescriptor {
  readonly name: string;
  readonly number: number;
  readonly type: string;
  readonly typeName: string;
  readonly label?: string;
}

export interface Codec {
  readonly encode: (message: object) => Buffer;
  readonly decode: (bytes: Buffer) => object;
}

/** Finds a message or enum type, given the type name in a field definition. */
export type FindType = (name: string) => TypeDescriptor | undefined;

/** Source text for one field type. In `write`, `v` is the value and `w` the writer. In `read`, `r` is the reader. */
interface FieldCode {
  readonly empty: string;
  readonly isSet: string;
  readonly read: string;
  readonly write: string;
  readonly isVarint: boolean;
}

const varintFieldCode = (empty: string, read: string, write: string): FieldCode => ({
  empty,
  isSet: `v && v !== '0'`,
  read,
  write,
  isVarint: true,
});

const SCALARS: Readonly<Record<string, FieldCode>> = {
  TYPE_BOOL: { ...varintFieldCode('false', 'r.bool()', 'w.integer(v ? 1 : 0)'), isSet: 'v' },
  TYPE_UINT32: varintFieldCode('0', 'r.int32() >>> 0', 'w.integer(v >>> 0)'),
  TYPE_INT32: varintFieldCode('0', 'r.int32()', 'w.integer(v | 0)'),
  TYPE_UINT64: varintFieldCode(`'0'`, 'r.int64Text(false)', 'w.integer(v)'),
  TYPE_INT64: varintFieldCode(`'0'`, 'r.int64Text(true)', 'w.integer(v)'),
  TYPE_STRING: { empty: `''`, isSet: `v !== ''`, read: 'r.text()', write: 'w.text(String(v))', isVarint: false },
  TYPE_BYTES: {
    empty: 'NO_BYTES',
    isSet: 'v.length > 0',
    read: 'r.blob()',
    write: `w.blob(typeof v === 'string' ? Buffer.from(v, 'base64') : v)`,
    isVarint: false,
  },
};

const NO_BYTES = Buffer.alloc(0);

type Encode = (writer: ProtobufWriter, message: object) => void;
type Decode = (reader: ProtobufReader) => object;

/**
 * Compiles the codec of one message type. Returns undefined if the type needs a feature that is not implemented here,
 * such as a map or a oneof.
 */
export function compileCodec(type: TypeDescriptor, findType: FindType): Codec | undefined {
  const source = new CodecSource(findType);
  if (source.add(type) === undefined) return undefined;
  const body = `'use strict';\n${source.functions.join('\n')}\nreturn [encode0, decode0];`;
  const createCodecFunctions = compileFunction(body, ['NO_BYTES', 'Buffer', 'TypeError'], {
    filename: `${type.name}.codec`,
  });
  const [encode, decode] = Reflect.apply(createCodecFunctions, undefined, [NO_BYTES, Buffer, TypeError]) as [
    Encode,
    Decode,
  ];
  return {
    encode: (message) => encodeWith((writer) => encode(writer, message)),
    decode: (bytes) => decode(new ProtobufReader(bytes)),
  };
}

/** Collects the functions `encodeN` and `decodeN` for a message type and for the types of its fields. */
class CodecSource {
  readonly functions: string[] = [];
  private readonly numbers = new Map<TypeDescriptor, number>();

  constructor(private readonly findType: FindType) {}

  /**
   * Adds the functions `encodeN` and `decodeN` for a type, and returns N. Returns undefined if the type is not
   * supported.
   */
  add(type: TypeDescriptor): number | undefined {
    const existingNumber = this.numbers.get(type);
    if (existingNumber !== undefined) return existingNumber;
    const number = this.numbers.size;
    this.numbers.set(type, number);
    // In a descriptor, an `optional` field appears as a oneof. The oneof's name is the field's name with a leading
    // underscore.
    const oneofs = (type.oneofDecl ?? []).map(({ name }) => name);
    if (oneofs.some((name) => !name.startsWith('_'))) return undefined;
    const parts = { writes: '', defaults: '', cases: '' };
    for (const field of (type.field ?? []).toSorted((a, b) => a.number - b.number)) {
      const code = this.codeOf(field);
      if (code === undefined) return undefined;
      const isOptional = oneofs.includes(`_${field.name}`);
      parts.writes += writeField(field, code, isOptional);
      parts.cases += readField(field, code);
      if (!isOptional) parts.defaults += `${field.name}: ${isRepeated(field) ? '[]' : code.empty}, `;
    }
    this.functions.push(
      `function encode${number}(w, m) {
        if (typeof m !== 'object' || m === null || Array.isArray(m)) throw new TypeError('${type.name}: object expected');
        let v;
        ${parts.writes}
      }
      function decode${number}(r) {
        const m = { ${parts.defaults} };
        while (r.next()) switch (r.field) { ${parts.cases} default: r.skip(); }
        return m;
      }`,
    );
    return number;
  }

  private codeOf({ type, typeName }: FieldDescriptor): FieldCode | undefined {
    if (type !== 'TYPE_ENUM' && type !== 'TYPE_MESSAGE') return SCALARS[type];
    const foundType = this.findType(typeName);
    if (foundType === undefined) return undefined;
    if (type === 'TYPE_ENUM') {
      const numbers = JSON.stringify(
        Object.fromEntries((foundType.value ?? []).map(({ name, number }) => [name, number])),
      );
      return varintFieldCode('0', 'r.int32()', `w.integer((typeof v === 'string' ? ${numbers}[v] : v) | 0)`);
    }
    const number = this.add(foundType);
    if (number === undefined) return undefined;
    return {
      empty: 'null',
      isSet: 'true',
      read: `r.message(decode${number})`,
      write: `{ const start = w.beginLength(); encode${number}(w, v); w.endMessage(start); }`,
      isVarint: false,
    };
  }
}

function writeField(field: FieldDescriptor, code: FieldCode, isOptional: boolean): string {
  const { name, number } = field;
  const tag = `w.tag(${number * 8 + (code.isVarint && !isRepeated(field) ? 0 : 2)});`;
  if (!isRepeated(field)) {
    return `v = m.${name}; if (v != null && (${isOptional ? 'true' : code.isSet})) { ${tag} ${code.write}; }\n`;
  }
  const itemsCode = code.isVarint
    ? `${tag} const start = w.beginLength(); for (const v of list) ${code.write}; w.endMessage(start);`
    : `for (const v of list) { ${tag} ${code.write}; }`;
  return `{
    const list = m.${name};
    if (list != null && !Array.isArray(list)) throw new TypeError('${name}: array expected');
    if (list != null && list.length > 0) { ${itemsCode} }
  }\n`;
}

function readField(field: FieldDescriptor, { read, isVarint }: FieldCode): string {
  const { name, number } = field;
  if (!isRepeated(field)) return `case ${number}: m.${name} = ${read}; break;\n`;
  const pushCode = `m.${name}.push(${read});`;
  if (!isVarint) return `case ${number}: ${pushCode} break;\n`;
  // A repeated numeric field may be encoded packed or unpacked.
  return `case ${number}:
    if (r.isLengthDelimited) { const outer = r.enter(); while (r.hasMore) ${pushCode} r.leave(outer); } else ${pushCode}
    break;\n`;
}

function isRepeated({ label }: FieldDescriptor): boolean {
  return label === 'LABEL_REPEATED';
}
