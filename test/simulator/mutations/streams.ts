import type { Mutation } from './mutation';

const CHECK = 'src/group/producer-check.ts';

/** Bugs in the deduplication of produced records and in the reassignment of partitions between consumers. */
export const STREAM_MUTATIONS: readonly Mutation[] = [
  {
    name: 'repeats-under-way-not-recognised',
    source: 'this program’s contract',
    breaks: 'A record that is sent again while the first one is being committed is appended twice.',
    edits: [
      {
        file: CHECK,
        original: `if (decision === 'append') this.unappliedBatches.push(batchChanges);`,
        replacement: ``,
      },
    ],
  },
  {
    name: 'keys-of-earlier-calls-under-way-forgotten',
    source: 'this program’s contract',
    breaks: 'Of the calls that are being committed, the leader remembers the idempotency keys of only the last one.',
    edits: [
      {
        file: CHECK,
        original: `this.unappliedBatches.some(({ keys }) => keys.has(key))`,
        replacement: `this.unappliedBatches.slice(-1).some(({ keys }) => keys.has(key))`,
      },
    ],
  },
  {
    name: 'repeats-judged-by-an-old-state',
    source: 'this program’s contract',
    breaks: 'A new leader judges records before it has applied those of the leader before.',
    edits: [
      {
        file: CHECK,
        original: `if (appliedTerm !== term) return 'wait';`,
        replacement: `if (appliedTerm > term) return 'wait';`,
      },
    ],
  },
  {
    name: 'sequences-of-a-lost-leadership-kept',
    source: 'this program’s contract',
    breaks: 'A leader that is elected again counts on records that it had appended and that were never committed.',
    edits: [
      {
        file: CHECK,
        original: `if (term !== this.term) this.unappliedBatches = [];`,
        replacement: ``,
      },
      {
        file: CHECK,
        original: `this.unappliedBatches = this.unappliedBatches.filter(({ index }) => index > appliedIndex);`,
        replacement: ``,
      },
    ],
  },
  {
    name: 'old-epochs-commit',
    source: 'this program’s contract',
    breaks: 'A member that has lost a partition sets back the position of the one that has it now.',
    edits: [
      {
        file: 'src/ledger/metadata/position-rules.ts',
        original: `if (epoch < current) result = MetadataResult.STALE_EPOCH;`,
        replacement: `if (epoch < 0) result = MetadataResult.STALE_EPOCH;`,
      },
      {
        file: 'src/ledger/metadata/position-rules.ts',
        original: `else if (epoch > current) epochs`,
        replacement: `else if (epoch !== current) epochs`,
      },
      {
        file: 'src/streams/partition-assignor.ts',
        original: `slot !== undefined && slot.epoch === epoch && (slot.owner === undefined || slot.owner === member)`,
        replacement: `slot !== undefined`,
      },
    ],
  },
  {
    name: 'members-of-a-lost-leadership-kept',
    source: 'this program’s contract',
    breaks: 'A leader that is elected again assigns partitions as if there had been no other leader meanwhile.',
    edits: [
      {
        file: 'src/streams/consumer-sessions.ts',
        original: `this.sessions.clear();`,
        replacement: ``,
      },
    ],
  },
  {
    name: 'partition-given-to-two',
    source: 'this program’s contract',
    breaks: 'An assigned partition is given to another member in the same epoch.',
    edits: [
      {
        file: 'src/streams/partition-assignor.ts',
        original: `slot.epoch++;`,
        replacement: `slot.epoch = Math.max(slot.epoch, 1);`,
      },
    ],
  },
];
