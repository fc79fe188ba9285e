import { StartupError } from '../../platform/startup-error';
import { IdMemory } from '../../row-store/levels/id-memory';

const DEFAULT_SHARE = 1 / 8;
/** A larger budget would leave too little for accounts and recent rows before the node refuses writes. */
const MAX_SHARE = 1 / 2;
const MIB = 2 ** 20;

/**
 * Creates the node's memory for ids. Throws StartupError if `--id-memory` does not fit.
 * @param limitBytes the memory that the process may use
 */
export function idMemoryFor(configuredBytes: number | undefined, limitBytes: number): IdMemory {
  if (configuredBytes === undefined) return new IdMemory(Math.floor(limitBytes * DEFAULT_SHARE));
  if (configuredBytes <= limitBytes * MAX_SHARE) return new IdMemory(configuredBytes);
  throw new StartupError(
    `--id-memory is ${Math.ceil(configuredBytes / MIB)} MiB, but may be at most half of the ${Math.floor(limitBytes / MIB)} MiB ` +
      'that this node can use. Lower it, or give the node more memory.',
    2,
  );
}
