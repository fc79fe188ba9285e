import type { Mutation } from './mutation';

/** Bugs that show only once rows have been spilled. */
export const ROW_MUTATIONS: readonly Mutation[] = [
  {
    name: 'hold-in-both-places-is-not-prefetched',
    source: 'this program, in rules version 5',
    breaks:
      'A retried capture asks the disk for a block of holds that the prefetch skipped, because it is in memory too.',
    edits: [
      {
        file: 'src/ledger/tables/note-rows.ts',
        original: `this.rowOf(set, 0, 0, this.transfers.rows.first)`,
        replacement: `this.rowOf(set, 0, 0, 0)`,
      },
    ],
  },
  {
    name: 'level-keeps-only-its-last-times',
    source: 'this program’s contract',
    breaks: 'A level with UUIDv7 ids of many different seconds drops the earlier times, and no longer finds those ids.',
    edits: [
      {
        file: 'src/row-store/levels/id-times.ts',
        original: `if (this.bySecond.size > MAX_PENDING_SECONDS) this.finish();`,
        replacement: `if (this.bySecond.size > MAX_PENDING_SECONDS) this.bySecond.clear();`,
      },
    ],
  },
];
