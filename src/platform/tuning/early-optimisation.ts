import { setFlagsFromString } from 'node:v8';

/** Bytes of bytecode that a function executes before V8 considers optimising it. This is a third of V8's default. */
const INTERRUPT_BUDGET = 20_000;

/**
 * Makes V8 optimise functions sooner. By default, a node with a single caller needs several thousand transfers to reach
 * its lowest latency. Only the V8 version in Node.js 20 has this flag; later versions would print an error.
 *
 * Measured without this setting: the rate of a single caller kept rising for more than 20 seconds after a start.
 */
export function optimiseEarly(): void {
  if (process.versions.node.startsWith('20.')) setFlagsFromString(`--interrupt-budget=${INTERRUPT_BUDGET}`);
}
