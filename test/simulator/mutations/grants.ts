import type { Mutation } from './mutation';

const SOURCE = 'docs/rules-of-money.md';

/** Bugs in grants, and in destinations with `up_to`. */
export const GRANT_MUTATIONS: readonly Mutation[] = [
  {
    name: 'up-to-does-not-lock-its-account',
    source: SOURCE,
    breaks: 'Overlapping requests fill an account beyond its `up_to`.',
    races: ['--kinds', 'up-to,plain,refused'],
    edits: [
      {
        file: 'src/ledger/commands/access-set.ts',
        original: `returnBalances || upTo !== undefined ? Use.EXCLUSIVE`,
        replacement: `returnBalances ? Use.EXCLUSIVE`,
      },
    ],
  },
  {
    name: 'send-does-not-lock-its-grants',
    source: SOURCE,
    breaks: 'A send skips the part of a grant that a payment has on hold, although that payment is later refused.',
    races: ['--kinds', 'spend-grants,fund-grant,sweep-grant'],
    edits: [
      {
        file: 'src/ledger/commands/access-set.ts',
        original: `this.addAccount({ name }, isExact ? Use.EXCLUSIVE : Use.DEBIT, most);`,
        replacement: `this.addAccount({ name }, isListed ? Use.UNCHECKED : isExact ? Use.EXCLUSIVE : Use.DEBIT, most);`,
      },
    ],
  },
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
    name: 'outdated-list-of-grants-is-used',
    source: SOURCE,
    breaks: 'A send skips a grant that was opened after the node had listed the grants.',
    races: ['--kinds', 'spend-grants,open-grant,fund-grant'],
    edits: [
      {
        file: 'src/ledger/grants/grant-send.ts',
        original: `account === name)) return undefined;`,
        replacement: `account === name)) continue;`,
      },
    ],
  },
  {
    name: 'retry-ignores-a-new-grant',
    source: SOURCE,
    breaks: 'The legs of a retry refer to the positions that the grants had in the first attempt.',
    races: ['--kinds', 'spend-grants,open-grant,repeat'],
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
        original: `GrantSend.of(this.tables, order, owner, context.time)`,
        replacement: `GrantSend.of(this.tables, order, owner, 0)`,
      },
    ],
  },
];
