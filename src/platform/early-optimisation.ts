import { setFlagsFromString } from 'node:v8';

/** In bytes of bytecode; a third of V8's default. */
const INTERRUPT_BUDGET = 20_000;

/**
 * Lets V8 compile functions for speed sooner. By default, a node with one caller at a time needs several thousand transfers
 * before it answers as fast as it can. Only the V8 of Node.js 20 has this flag, and later versions would print an error.
 */
export function optimiseEarly(): void {
  if (process.versions.node.startsWith('20.')) setFlagsFromString(`--interrupt-budget=${INTERRUPT_BUDGET}`);
}
