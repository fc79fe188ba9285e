import { ChunkFormatError, iterateChunks, RecordType } from '../../src/log/chunk';
import { Rules, RULES_VERSIONS, type RulesVersion } from '../../src/ledger/rules-versions';

const NOTHING = Buffer.alloc(0);

/**
 * Rules that differ visibly from the previous version: a batch that contains a producer's value is treated as
 * malformed.
 */
export const NO_VALUES: RulesVersion['apply'] = (state, batch, payload) =>
  state.apply(batch, batch.kind === 'records' && holdsValues(payload) ? NOTHING : payload);

function holdsValues(payload: Buffer): boolean {
  try {
    return iterateChunks(payload).some(({ type }) => type === RecordType.Value);
  } catch (error) {
    // The payload is not made of chunks at all, so leave it to the ledger's normal handling.
    if (error instanceof ChunkFormatError) return false;
    throw error;
  }
}

/**
 * Returns the rules that a program supporting versions up to `newest` would have: the first version plus test versions.
 */
export function rulesUpTo(newest: number): Rules {
  const first = RULES_VERSIONS[0] as RulesVersion;
  const later = Array.from({ length: newest - 1 }, (_, at) => ({
    version: at + 2,
    description: 'no values',
    apply: NO_VALUES,
  }));
  return new Rules([first, ...later]);
}

/** Returns the rules of a future program, which has this many test versions after the real ones. */
export function futureRules(count: number): Rules {
  const later = Array.from({ length: count }, (_, at) => ({
    version: RULES_VERSIONS.length + 1 + at,
    description: 'no values',
    apply: NO_VALUES,
  }));
  return new Rules([...RULES_VERSIONS, ...later]);
}
