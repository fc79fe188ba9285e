import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

let collect: (() => void) | undefined;

/**
 * Runs a full garbage collection, for offline commands that have just dropped many large buffers. V8 does not count
 * most of these buffers (see rarely-counted-memory.ts), so V8 would let hundreds of megabytes accumulate before it
 * collects them by itself.
 */
export function collectGarbage(): void {
  if (!collect) {
    setFlagsFromString('--expose-gc');
    collect = runInNewContext('gc') as () => void;
  }
  collect();
}
