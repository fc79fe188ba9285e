/** One oversized request for every field of every gRPC method, derived from the descriptors. */
import { type MethodDefinition } from '@grpc/grpc-js';
import { type MessageTypeDefinition } from '@grpc/proto-loader';
import { MAX_TEXT_BYTES, MAX_UPLOAD_BYTES, maxBytesOf } from '../../../src/proto/field-limits';
import { publishedPackage } from '../../../src/proto/load';
import { type MessageType } from '../../../src/proto/wire-check';
import { LONG_TEXTS, TEXT_BYTES } from './long-texts';

type Field = MessageType['field'][number];
type Definition = MessageTypeDefinition<object, object>;
export type Method = MethodDefinition<object, object> & { readonly requestType: Definition };

export interface GrpcRow {
  /** The field's path, and what is sent in it. */
  readonly title: string;
  readonly request: () => Buffer;
  /** `item`: only the item of the batch is refused. `call`: the request is refused for its size. */
  readonly refused: 'item' | 'call' | 'malformed';
}

/** Just above the largest limit of any text or bytes field other than an uploaded file. */
const FIELD_BYTES = 1024 * 1024 + 64;
/** A list of messages this long would exceed the heap once decoded. Strings and numbers need less memory. */
const LIST_BYTES = { messages: 4_000_000, others: 100_000 };
const TEXTS = Object.entries(LONG_TEXTS).map(([name, make]) => [name, Buffer.from(make(TEXT_BYTES))] as const);
const LARGEST = ['more than a megabyte', Buffer.alloc(FIELD_BYTES, 'x')] as const;
const LARGEST_FILE = ['more than an upload', Buffer.alloc(MAX_UPLOAD_BYTES + 1, 'x')] as const;

/** Valid batch items, so that the oversized field is the only reason to refuse an item. */
export const VALID_ITEMS: Readonly<Record<string, object>> = {
  Transfer: { id: 'valid', debit_account: 'bank', credit_account: 'shop', amount: '1' },
  AccountSpec: { name: 'valid', ledger: 'USD' },
  AccountUpdate: { account: 'shop', closed: false },
  LedgerSpec: { code: 'VALID', scale: 2 },
};

export const METHODS: readonly Method[] = Object.values(publishedPackage())
  .filter((definition) => !('format' in definition))
  .flatMap((service) => Object.values(service as Record<string, Method>));

export function grpcRowsOf(method: Method): GrpcRow[] {
  const scope = method.path.slice(1, method.path.lastIndexOf('.'));
  return rowsOf(method.requestType, scope, '', (bytes) => bytes);
}

/** @param wrap embeds the fields of this message in the complete request */
function rowsOf(definition: Definition, scope: string, path: string, wrap: (fields: Buffer) => Buffer): GrpcRow[] {
  const type = definition.type as MessageType;
  const valid = VALID_ITEMS[type.name];
  // If a field occurs twice, the last value wins.
  const request = (fields: Buffer): Buffer =>
    wrap(valid ? Buffer.concat([definition.serialize(valid), fields]) : fields);
  return type.field.flatMap((field) => {
    // This field contains the request of another method, so it is tested with the rows of that method.
    if (type.name === 'BatchedCall' && field.name === 'request') return [];
    const rows: GrpcRow[] = [];
    const add = (what: string, refused: GrpcRow['refused'], fields: () => Buffer): void => {
      rows.push({ title: `${path}${field.name}: ${what}`, refused, request: () => request(fields()) });
    };
    if (field.label === 'LABEL_REPEATED') add('a long list', 'call', () => longList(field));
    if (field.type === 'TYPE_MESSAGE') {
      const inner = (publishedPackage()[`${scope}.${field.typeName}`] ??
        publishedPackage()[field.typeName]) as Definition;
      rows.push(...rowsOf(inner, scope, `${path}${field.name}.`, (fields) => request(delimited(field, fields))));
    } else if (isDelimited(field)) {
      // Fields of items reach their validators, so their content matters. Other fields are refused by size alone.
      const isLarge = !valid && maxBytesOf(type.name, field.name) > MAX_TEXT_BYTES;
      const texts = isLarge
        ? [field.name === 'file' ? LARGEST_FILE : LARGEST]
        : TEXTS.slice(0, valid && field.type === 'TYPE_STRING' ? undefined : 1);
      for (const [name, text] of texts) add(name, valid ? 'item' : 'call', () => delimited(field, text));
    } else {
      add('a long number', 'malformed', () => Buffer.concat([varint(field.number * 8), Buffer.alloc(1000, 0xff)]));
    }
    return rows;
  });
}

function isDelimited({ type }: Field): boolean {
  return ['TYPE_STRING', 'TYPE_BYTES', 'TYPE_MESSAGE'].includes(type);
}

/** A list of empty items, or of packed numbers. */
function longList(field: Field): Buffer {
  const bytes = field.type === 'TYPE_MESSAGE' ? LIST_BYTES.messages : LIST_BYTES.others;
  if (!isDelimited(field)) return delimited(field, Buffer.alloc(bytes, 1));
  const item = delimited(field, Buffer.alloc(0));
  return Buffer.alloc(bytes - (bytes % item.length), item);
}

export function delimited({ number }: Pick<Field, 'number'>, bytes: Buffer): Buffer {
  return Buffer.concat([varint(number * 8 + 2), varint(bytes.length), bytes]);
}

function varint(value: number): Buffer {
  const bytes: number[] = [];
  for (; value >= 0x80; value >>>= 7) bytes.push((value & 0x7f) | 0x80);
  return Buffer.from([...bytes, value]);
}
