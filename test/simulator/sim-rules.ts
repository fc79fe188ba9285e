import { Rules, RULES_VERSIONS, type RulesVersion } from '../../src/ledger/rules-versions';

/**
 * A rules version that makes the same decisions with a different timestamp, so that a node using the wrong version
 * gives different responses and has a different state.
 */
const LATER: RulesVersion = {
  version: RULES_VERSIONS.length + 1,
  description: 'everything a microsecond later',
  apply: (state, batch, payload) => state.apply({ ...batch, time: batch.time + 1 }, payload),
};

/** Returns the timestamp that a batch gets under a rules version. */
export function decidedAt(time: number, rulesVersion: number): number {
  return rulesVersion >= LATER.version ? time + 1 : time;
}

/** Returns the rules that the server supports before an upgrade. */
export function rulesUpTo(version = RULES_VERSIONS.length): Rules {
  return new Rules(RULES_VERSIONS.slice(0, version));
}

/** The rules that the server supports after an upgrade. */
export const NEW_RULES = new Rules([...RULES_VERSIONS, LATER]);
