import type { Mutation } from './mutation';

const SOURCE = 'docs/rules-of-money.md';

/** Bugs in sends that spend grants. */
export const GRANT_MUTATIONS: readonly Mutation[] = [
  {
    name: 'round-forgets-grants',
    source: SOURCE,
    breaks: 'The coordinator decides as if an owner had no grants.',
    races: ['--kinds', 'spend-grants'],
    edits: [
      {
        file: 'src/ledger/participant/row-copies.ts',
        original: `notes.find(NoteKind.OWNED_GRANTS, key)`,
        replacement: `undefined`,
      },
    ],
  },
  {
    name: 'retry-uses-old-positions-of-grants',
    source: SOURCE,
    breaks: 'The legs of a retry refer to the positions that the grants had in the first attempt.',
    races: ['--kinds', 'spend-grants,repeat,midnight'],
    edits: [
      {
        file: 'src/ledger/splits/split-rules.ts',
        original: `legsOfRetry(note.legs, note.grants.names, order)`,
        replacement: `note.legs`,
      },
    ],
  },
  {
    name: 'expired-grant-pays',
    source: SOURCE,
    breaks: 'A send spends a grant that has expired since the node listed it.',
    races: ['--kinds', 'spend-grants,midnight'],
    edits: [
      {
        file: 'src/ledger/splits/split-rules.ts',
        original: `GrantSend.of(this.tables, order, owner, context.time, `,
        replacement: `GrantSend.of(this.tables, order, owner, 0, `,
      },
    ],
  },
  {
    name: 'named-grant-pays-after-expiry',
    source: SOURCE,
    breaks: 'A request that names an expired grant spends it.',
    edits: [
      {
        file: 'src/ledger/grants/stored-grants.ts',
        original: `bytes.readDoubleLE(At.EXPIRY) <= usedAt`,
        replacement: `false`,
      },
    ],
  },
];
