import { KEPT_REFUSALS_VERSION } from './commands/versions';
import { invariant } from './invariant';
import type { LedgerBatch, LedgerState } from './state';
import { REFUSAL_KEY_BYTES } from './tables/old-refusals';
import type { SwitchFacts } from './tables/tables';

/** One version of the ledger's rules. Once a version is released, its decisions must never change. */
export interface RulesVersion {
  /** Versions are numbered from 1 without gaps. */
  readonly version: number;
  /** A short description, for operators, of what is new in this version. */
  readonly description: string;
  /** Applies one batch; see LedgerState.apply. */
  readonly apply: (state: LedgerState, batch: LedgerBatch, payload: Buffer) => Buffer;
}

/**
 * The versions that this program supports, oldest first. Any change to a rule's decisions needs a new version here, and
 * the rule must check `tables.rulesVersion`, because replaying an old log must give the same results as before.
 */
export const RULES_VERSIONS: readonly RulesVersion[] = [
  { version: 1, description: 'initial rules', apply: (state, batch, payload) => state.apply(batch, payload) },
  {
    version: 2,
    description: 'text ids and metadata of transfers are archived on disk with their rows',
    apply: (state, batch, payload) => state.apply(batch, payload),
  },
  {
    version: 3,
    description: 'authors of records, access keys and the policy, streams, webhooks, cross-partition transfers',
    apply: (state, batch, payload) => state.apply(batch, payload),
  },
  {
    version: 4,
    description:
      'rotation of webhook secrets, deletion of consumers, digests of records with idempotency keys, labels, conditions, sends, changes of holds and of whole transactions, charts of accounts, closed and sealed periods',
    apply: (state, batch, payload) => state.apply(batch, payload),
  },
  {
    version: 5,
    description:
      'one decision and one time for a cross-partition request, retention limits of streams, forced transfers, freezes and spending limits',
    apply: (state, batch, payload) => state.apply(batch, payload),
  },
  {
    version: 6,
    description:
      'net amounts and shares of whole transactions, forced posts without an open hold, locked settings, idempotency keys for changes',
    apply: (state, batch, payload) => state.apply(batch, payload),
  },
  {
    version: 7,
    description:
      'reserved names, deliveries that are applied whole, corrected captures, refunds and locks, updates of webhooks',
    apply: (state, batch, payload) => state.apply(batch, payload),
  },
  {
    version: 8,
    description: 'destinations that are filled up to a balance, grants, an amount in one ledger of a transaction',
    apply: (state, batch, payload) => state.apply(batch, payload),
  },
  {
    version: 9,
    description:
      'settlements, parts that are rounded on their running total, refunds that release holds, grants that never fall below zero',
    apply: (state, batch, payload) => state.apply(batch, payload),
  },
  {
    version: 10,
    description:
      'time zones of ledgers, one kind of request for each id, refunds of single transfers that release holds, expired grants that pay nothing, stored filters and age thresholds of named consumers',
    apply: (state, batch, payload) => state.apply(batch, payload),
  },
];

export const NEWEST_RULES_VERSION = RULES_VERSIONS.length;

/** Older versions only replay stored logs, and finish what those have begun; see partitions/served-rules.ts. */
export const OLDEST_SERVED_VERSION = 9;

/**
 * Thrown if a log or snapshot needs rules that this program does not know. Continuing without those rules would lead to
 * a different state.
 */
export class RulesVersionError extends Error {
  override readonly name = 'RulesVersionError';
}

/** The versions of the rules that a node supports. Tests can supply their own list of versions. */
export class Rules {
  readonly newest: number;

  constructor(private readonly versions: readonly RulesVersion[] = RULES_VERSIONS) {
    invariant(
      versions.length > 0 && versions.every(({ version }, at) => version === at + 1),
      'The versions of the rules must be numbered 1, 2, 3 … without gaps.',
    );
    this.newest = versions.length;
  }

  /**
   * Throws RulesVersionError if this program does not support the version. `messagePrefix` starts the error message.
   */
  check(version: number, messagePrefix: string): void {
    if (version <= this.newest) return;
    throw new RulesVersionError(
      `${messagePrefix} version ${version} of the ledger's rules, but this program supports only versions up to ${this.newest}. ` +
        'Start a newer version of the program with this data directory. Nothing was skipped or lost.',
    );
  }

  /** Applies a batch using the state's current rules version. */
  apply(state: LedgerState, batch: LedgerBatch, payload: Buffer): Buffer {
    const rules = this.versions[state.rulesVersion - 1];
    invariant(rules !== undefined, 'The version of the rules must have been checked before a batch is applied.');
    return rules.apply(state, batch, payload);
  }
}

const At = { VERSION: 0, FLAGS: 4, UNHELD_POSTS_FROM: 5, KEY_COUNT: 11, KEYS: 15 } as const;
const Flag = { PARTITIONED: 1, AWAITS_OLD_REFUSALS: 2, REFUSES_UNHELD_POSTS: 4 } as const;
const OFFSET_BYTES = 6;

/**
 * Encodes the version as a u32, and the facts as a byte of flags, a u48, and a u32 with that many keys. Newer programs may
 * append more fields.
 */
export function encodeRulesVersion(version: number, facts: SwitchFacts = {}): Buffer {
  const { unheldPostsFrom = 0, oldRefusals = [] } = facts;
  const payload = Buffer.alloc(At.KEYS + oldRefusals.length * REFUSAL_KEY_BYTES);
  const flags =
    (facts.isPartitioned ? Flag.PARTITIONED : 0) |
    (facts.awaitsOldRefusals ? Flag.AWAITS_OLD_REFUSALS : 0) |
    (facts.refusesUnheldPosts ? Flag.REFUSES_UNHELD_POSTS : 0);
  payload.writeUInt32LE(version, At.VERSION);
  if (version < KEPT_REFUSALS_VERSION) return payload.subarray(0, At.FLAGS);
  payload.writeUInt8(flags, At.FLAGS);
  payload.writeUIntLE(unheldPostsFrom, At.UNHELD_POSTS_FROM, OFFSET_BYTES);
  if (oldRefusals.length === 0) return payload.subarray(0, At.KEY_COUNT);
  payload.writeUInt32LE(oldRefusals.length, At.KEY_COUNT);
  payload.write(oldRefusals.join(''), At.KEYS, 'hex');
  return payload;
}

/** Returns 0 if the payload is too short; switching to version 0 has no effect. */
export function decodeRulesVersion(payload: Buffer): number {
  return payload.length >= At.FLAGS ? payload.readUInt32LE(At.VERSION) : 0;
}

export function decodeSwitchFacts(payload: Buffer): SwitchFacts {
  if (payload.length < At.KEY_COUNT) return {};
  const flags = payload.readUInt8(At.FLAGS);
  const count = payload.length < At.KEYS ? 0 : payload.readUInt32LE(At.KEY_COUNT);
  const startOf = (key: number): number => At.KEYS + key * REFUSAL_KEY_BYTES;
  invariant(count === 0 || startOf(count) <= payload.length, 'A version entry must contain all of its keys.');
  return {
    isPartitioned: (flags & Flag.PARTITIONED) !== 0,
    awaitsOldRefusals: (flags & Flag.AWAITS_OLD_REFUSALS) !== 0,
    refusesUnheldPosts: (flags & Flag.REFUSES_UNHELD_POSTS) !== 0,
    unheldPostsFrom: payload.readUIntLE(At.UNHELD_POSTS_FROM, OFFSET_BYTES),
    oldRefusals: Array.from({ length: count }, (_, key) => payload.toString('hex', startOf(key), startOf(key + 1))),
  };
}
