import { isNodeId } from '../core/membership/configuration';
import type { NodeId } from '../core/types';

/**
 * The eight bytes of a node id, stored as two big-endian numbers. Numbers are much quicker to write and compare than
 * text.
 */
interface NodeIdNumbers {
  readonly high: number;
  readonly low: number;
}

/** Maximum size of the cache. A cluster has far fewer nodes. */
const MAX_CACHED_IDS = 1_000;

const cache = new Map<NodeId, NodeIdNumbers>();

/** Converts a node id to two numbers. Throws RangeError for an invalid id. */
function numbersOf(id: NodeId): NodeIdNumbers {
  const cachedNumbers = cache.get(id);
  if (cachedNumbers !== undefined) return cachedNumbers;
  if (!isNodeId(id)) throw new RangeError(`A node id must be 16 lower-case hex digits, but it is "${String(id)}".`);
  if (cache.size >= MAX_CACHED_IDS) cache.clear();
  const numbers = { high: Number.parseInt(id.slice(0, 8), 16), low: Number.parseInt(id.slice(8), 16) };
  cache.set(id, numbers);
  return numbers;
}

/** Writes the eight bytes of a node id. Throws RangeError for an invalid id. */
export function writeNodeId(into: Buffer, id: NodeId, at: number): void {
  const { high, low } = numbersOf(id);
  into.writeUInt32BE(high, at);
  into.writeUInt32BE(low, at + 4);
}

export function hasNodeId(bytes: Buffer, id: NodeId, at: number): boolean {
  const { high, low } = numbersOf(id);
  return bytes.readUInt32BE(at) === high && bytes.readUInt32BE(at + 4) === low;
}
