import { constants } from 'node:os';
import { LedgerClient } from '../../dist/client/index.js';

/**
 * Produce options for values that contain their own ids, so that a call with an unknown outcome can safely be retried.
 */
export const APPEND = { atLeastOnce: true, timeoutMs: 60_000 };

/** @param {string} [addresses] some nodes of the cluster, separated by commas */
export function connectTo(addresses = 'localhost:8300') {
  const timeoutMs = Number(process.env.EXAMPLE_TIMEOUT_MS ?? 10_000);
  return LedgerClient.connect({ addresses: addresses.split(','), timeoutMs });
}

/** @type {(() => Promise<unknown>)[]} */
const cleanups = [];

/** Registers a cleanup function that runs if a signal or an error ends the program. */
export function onInterrupt(cleanup) {
  cleanups.push(cleanup);
}

/** Runs a program until it ends, fails or gets a signal. */
export async function main(program, work) {
  const signalled = new Promise((resolve) => {
    for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => resolve(128 + constants.signals[signal]));
  });
  const status = await Promise.race([work().then(() => 0), signalled]).catch((error) => {
    process.stderr.write(`${program}: ${error.message}\n`);
    return 1;
  });
  for (const stopped of status === 0 ? [] : await Promise.allSettled(cleanups.map((cleanup) => cleanup()))) {
    if (stopped.status === 'rejected') process.stderr.write(`${program}: ${stopped.reason.message}\n`);
  }
  process.exit(status);
}
