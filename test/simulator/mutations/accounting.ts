import type { Mutation } from './mutation';

const SOURCE = 'docs/accounting.md';

/** Bugs in charts of accounts and closed periods. */
export const ACCOUNTING_MUTATIONS: readonly Mutation[] = [
  {
    name: 'close-ignores-posts-and-reversals',
    source: SOURCE,
    breaks: 'A transfer that refers to another one can be back-dated into a closed period.',
    edits: [
      {
        file: 'src/ledger/rules/transfer-rules.ts',
        original: `this.isInClosedPeriod(fields))`,
        replacement: `!fields.hasReference && this.isInClosedPeriod(fields))`,
      },
    ],
  },
  {
    name: 'snapshot-lacks-charts-and-closes',
    source: SOURCE,
    breaks: 'A node that starts from a snapshot has no charts, and its closed periods are open again.',
    edits: [
      {
        file: 'src/ledger/snapshot/snapshot-writer.ts',
        original: `for (const piece of books) yield frame(FrameKind.BOOKS, piece);`,
        replacement: ``,
      },
    ],
  },
  {
    name: 'close-is-acknowledged-before-it-is-copied',
    runs: ['--partitions', '2', '--nodes', '3', '--seconds', '4'],
    source: SOURCE,
    breaks: 'A close is acknowledged while the other partitions still accept transfers in its period.',
    edits: [{ file: 'src/partitions/ledger-setup.ts', original: ` || kind === 'close_period';`, replacement: `;` }],
  },
];
