/** Less than this is not worth it: the collector counts by the megabyte. */
const LEAST_BYTES = 64 * 1024;

/** One of so many large pieces is counted. */
const COUNTED = 3;

let chance = 1;

/**
 * Memory for large pieces, in zeros, of which V8's collector counts only a part.
 *
 * Whenever 64 MiB of counted memory have been added, V8 marks its whole heap, and under load a node adds that in half a second.
 * Shared memory is not counted, although here no other thread gets it. But if nothing were counted, pieces that have lived for a
 * while would never be freed. So one of three is, at random, so that no pattern of use hits only those of one kind.
 *
 * `postMessage` would share such memory instead of copying it.
 */
export function rarelyCountedMemory(bytes: number): ArrayBufferLike {
  if (bytes < LEAST_BYTES) return new ArrayBuffer(bytes);
  // The constants are those of Numerical Recipes. The upper bits are the random ones.
  chance = (Math.imul(chance, 1_664_525) + 1_013_904_223) >>> 0;
  return (chance >>> 16) % COUNTED === 0 ? new ArrayBuffer(bytes) : new SharedArrayBuffer(bytes);
}

/** Like Buffer.allocUnsafe, but with {@link rarelyCountedMemory} for large sizes. */
export function rarelyCountedBuffer(bytes: number): Buffer {
  return bytes < LEAST_BYTES ? Buffer.allocUnsafe(bytes) : Buffer.from(rarelyCountedMemory(bytes));
}

/**
 * Copies all of `source` and returns its length; for large buffers, which may be {@link rarelyCountedMemory}. `Buffer.copy` goes byte by byte through shared
 * memory unless both sides are aligned alike, which takes twenty times as long as `fill`.
 */
export function copyInto(target: Buffer, at: number, source: Uint8Array): number {
  if (target.length < LEAST_BYTES || source.length === 0) target.set(source, at);
  else target.fill(source, at, at + source.length);
  return source.length;
}
