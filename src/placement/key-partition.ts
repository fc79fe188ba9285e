/**
 * Maps a key to a partition: computes the 32-bit FNV-1a hash of the key's bytes, reads the hash as a signed number,
 * divides it by the partition count, and takes the absolute value of the remainder. This matches the hash partitioner
 * of the Kafka client Sarama, so programs in other languages can compute the same partition.
 */

const FNV_OFFSET_BASIS = 0x811c9dc5;
const FNV_PRIME = 0x01000193;
const NOT_ASCII = /[\u0080-\uffff]/;

/**
 * Returns the partition of a key.
 * @param key a string is hashed as UTF-8
 * @param count number of partitions, at least 1
 * @returns a partition from 0 to `count - 1`
 */
export function partitionOfKey(key: string | Uint8Array, count: number): number {
  if (!Number.isInteger(count) || count < 1) {
    throw new RangeError(`The number of partitions must be an integer of at least 1, but it is ${count}.`);
  }
  if (typeof key !== 'string') return partitionOfRange(key, 0, key.length, count);
  if (NOT_ASCII.test(key)) return partitionOfKey(Buffer.from(key, 'utf8'), count);
  let hash = FNV_OFFSET_BASIS;
  // Every routed transfer hashes its account names several times, so avoid encoding the names as UTF-8.
  for (let i = 0; i < key.length; i++) hash = Math.imul(hash ^ key.charCodeAt(i), FNV_PRIME);
  return Math.abs((hash | 0) % count);
}

/** Like `partitionOfKey`, for a key that is a part of `bytes`. */
export function partitionOfRange(bytes: Uint8Array, start: number, end: number, count: number): number {
  let hash = FNV_OFFSET_BASIS | 0;
  for (let at = start; at < end; at++) hash = Math.imul(hash ^ (bytes[at] as number), FNV_PRIME);
  return Math.abs(hash % count);
}
