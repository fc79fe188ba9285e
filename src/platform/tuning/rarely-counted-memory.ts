/**
 * Buffers below this size are allocated normally. Such small buffers hardly matter, because the garbage collector
 * counts in megabytes.
 */
const MIN_BYTES = 64 * 1024;

/** One in this many large buffers is counted by the garbage collector. */
const BUFFERS_PER_COUNTED_BUFFER = 3;

let randomState = 1;

/**
 * Allocates zeroed memory in a way that hides most large buffers from V8's external memory accounting.
 *
 * V8 marks its whole heap whenever 64 MiB of counted memory have been allocated. A node under load allocates that much
 * in half a second. A SharedArrayBuffer is not counted, so it is used here although no other thread receives it. But if
 * no buffer were counted, long-lived buffers would never be freed. One buffer in three is therefore an ordinary
 * ArrayBuffer, chosen at random so that no allocation pattern always gets the same kind of buffer.
 *
 * Note that `postMessage` would share such memory instead of copying it.
 */
export function rarelyCountedMemory(bytes: number): ArrayBufferLike {
  if (bytes < MIN_BYTES) return new ArrayBuffer(bytes);
  // This is a linear congruential generator with the constants from Numerical Recipes. Only its upper bits are random
  // enough.
  randomState = (Math.imul(randomState, 1_664_525) + 1_013_904_223) >>> 0;
  return (randomState >>> 16) % BUFFERS_PER_COUNTED_BUFFER === 0
    ? new ArrayBuffer(bytes)
    : new SharedArrayBuffer(bytes);
}

/** Like Buffer.allocUnsafe, but with {@link rarelyCountedMemory} for large sizes. */
export function rarelyCountedBuffer(bytes: number): Buffer {
  return bytes < MIN_BYTES ? Buffer.allocUnsafe(bytes) : Buffer.from(rarelyCountedMemory(bytes));
}

/**
 * Copies all of `source` into `target` and returns the length of `source`. Use this for large buffers, which may be
 * backed by {@link rarelyCountedMemory}: `Buffer.copy` copies shared memory byte by byte unless both sides have the
 * same alignment, which takes twenty times as long as `fill`.
 */
export function copyInto(target: Buffer, at: number, source: Uint8Array): number {
  if (target.length < MIN_BYTES || source.length === 0) target.set(source, at);
  else target.fill(source, at, at + source.length);
  return source.length;
}
