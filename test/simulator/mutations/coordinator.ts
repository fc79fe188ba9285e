import type { Mutation } from './mutation';

const SOURCE = 'docs/internals/cross-partition.md';
const ROUNDS = 'src/ledger/participant/round-rules.ts';
const DELIVERIES = 'src/ledger/participant/delivery-rules.ts';
const LINK = 'src/partitions/coordinator/participant-link.ts';

/** Bugs that break the invariants of the coordinator's rounds. */
export const COORDINATOR_MUTATIONS: readonly Mutation[] = [
  {
    name: 'old-epoch-commits',
    source: SOURCE,
    breaks: 'A coordinator that has been replaced can still commit a round.',
    races: ['--faults', 'depose'],
    edits: [{ file: ROUNDS, original: `epoch === rounds.epoch;`, replacement: `true;` }],
  },
  {
    name: 'old-locks-are-accepted',
    source: SOURCE,
    breaks: 'A lock record that arrives late replaces newer locks.',
    races: ['--faults', 'lose'],
    edits: [{ file: ROUNDS, original: `if (age >= 0)`, replacement: `if (age === 0)` }],
  },
  {
    name: 'new-coordinator-drops-a-delivery',
    source: SOURCE,
    breaks: "A new coordinator releases its predecessor's locks without sending the committed effects.",
    races: ['--faults', 'restart'],
    edits: [{ file: LINK, original: `inherited && { delivery: inherited };`, replacement: `undefined;` }],
  },
  {
    name: 'delivery-is-applied-twice',
    source: SOURCE,
    breaks: 'A delivery that is sent again moves the money again.',
    races: ['--faults', 'lose'],
    edits: [{ file: DELIVERIES, original: `number <= rounds.applied;`, replacement: `number < rounds.applied;` }],
  },
  {
    name: 'locked-id-is-given-away',
    source: SOURCE,
    breaks: 'An id moves to another partition while a round uses it.',
    races: ['--kinds', 'conditional,same-id'],
    edits: [
      {
        file: 'src/ledger/locks/gate.ts',
        original: `this.tables.rounds.useOf(idLockKey(id)) === undefined;`,
        replacement: `true;`,
      },
    ],
  },
  {
    name: 'round-takes-the-earliest-time',
    source: SOURCE,
    breaks: 'A round is earlier than a transfer whose effect it has read.',
    races: ['--faults', 'skew'],
    edits: [
      {
        file: 'src/partitions/coordinator/epoch.ts',
        original: `...Array.from(ready.values(), (status) => status.time)`,
        replacement: `Math.min(...Array.from(ready.values(), (status) => status.time))`,
      },
    ],
  },
  {
    name: 'delivery-takes-the-local-time',
    source: SOURCE,
    breaks: 'The transfers of one request have different times.',
    races: ['--kinds', 'send'],
    edits: [{ file: DELIVERIES, original: `context.setTime(this.time);`, replacement: `` }],
  },
  {
    name: 'locked-hold-expires',
    source: SOURCE,
    breaks: 'A hold is released while a round posts it.',
    races: ['--kinds', 'post,expiry'],
    edits: [{ file: 'src/ledger/tables/tables.ts', original: ` || this.rounds.isHoldLocked(hold)`, replacement: `` }],
  },
  {
    name: 'read-ignores-a-committed-round',
    source: SOURCE,
    breaks: 'A read shows a round in only some of its partitions.',
    races: ['--kinds', 'send,read-balances'],
    edits: [
      {
        file: 'src/partitions/reads/committed-view.ts',
        original: `stored && this.withUndelivered(stored);`,
        replacement: `stored;`,
      },
    ],
  },
];
