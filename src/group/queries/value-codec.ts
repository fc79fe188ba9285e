/**
 * Encodes the plain data that replica calls exchange. The format is the u32 length of a JSON text, the text itself, and
 * then the binary data that the text refers to. A value that JSON cannot represent is written as an array that starts
 * with a tag. Ordinary arrays are tagged too, so that a user's text can never be mistaken for a tag.
 */
import { messageOf } from '../../platform/error-text';
import { PeerBodyError } from '../peers/peer-calls';

const LENGTH_BYTES = 4;

export function encodeValue(value: unknown): Buffer {
  const blobs: Uint8Array[] = [];
  let blobBytes = 0;
  const toJson = (item: unknown): unknown => {
    if (item === undefined) return ['undefined'];
    if (typeof item === 'bigint') return ['bigint', item.toString()];
    if (typeof item === 'number' && !Number.isFinite(item)) return ['number', String(item)];
    if (typeof item !== 'object' || item === null) return item;
    if (Array.isArray(item)) return ['array', item.map(toJson)];
    if (item instanceof Map) return ['map', Array.from(item, ([key, entry]) => [toJson(key), toJson(entry)])];
    if (item instanceof Uint32Array) return ['words', Array.from(item)];
    if (!(item instanceof Uint8Array)) return mapValues(item, toJson);
    blobs.push(item);
    return ['bytes', blobBytes, (blobBytes += item.length)];
  };
  const text = Buffer.from(JSON.stringify(toJson(value)), 'utf8');
  const length = Buffer.allocUnsafe(LENGTH_BYTES);
  length.writeUInt32LE(text.length);
  return Buffer.concat([length, text, ...blobs]);
}

/** Throws a PeerBodyError if the body is malformed. The buffers in the result share their memory with `body`. */
export function decodeValue(body: Buffer): unknown {
  try {
    const textEnd = LENGTH_BYTES + body.readUInt32LE(0);
    return fromJson(JSON.parse(body.toString('utf8', LENGTH_BYTES, textEnd)), body.subarray(textEnd));
  } catch (error) {
    throw new PeerBodyError(`A peer sent a malformed value: ${messageOf(error)}`);
  }
}

function fromJson(json: unknown, blobs: Buffer): unknown {
  if (typeof json !== 'object' || json === null) return json;
  const decode = (item: unknown): unknown => fromJson(item, blobs);
  if (!Array.isArray(json)) return mapValues(json, decode);
  const [tag, content, end] = json as readonly unknown[];
  switch (tag) {
    case 'undefined':
      return undefined;
    case 'bigint':
      return BigInt(content as string);
    case 'number':
      return Number(content);
    case 'array':
      return (content as unknown[]).map(decode);
    case 'map':
      return new Map((content as unknown[][]).map(([key, entry]) => [decode(key), decode(entry)]));
    case 'words':
      return Uint32Array.from(content as number[]);
    case 'bytes':
      if ((end as number) > blobs.length) throw new Error('it refers to bytes after its end');
      return blobs.subarray(content as number, end as number);
    default:
      throw new Error(`it has the unknown tag ${JSON.stringify(tag)}`);
  }
}

/** Converts each value of an object. It uses `Object.fromEntries`, because a label may have the key `__proto__`. */
function mapValues(object: object, convert: (value: unknown) => unknown): object {
  return Object.fromEntries(Object.entries(object).map(([key, value]) => [key, convert(value)]));
}
