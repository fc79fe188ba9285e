import type { Mutation } from './mutation';

const SOURCE = 'docs/rules-of-money.md';

/** Bugs in sends, whole transactions, changes of holds and conditions. */
export const MONEY_FLOW_MUTATIONS: readonly Mutation[] = [
  {
    name: 'send-loses-leftover-units',
    source: SOURCE,
    breaks: 'The units that are left after rounding go to nobody.',
    edits: [{ file: 'src/ledger/splits/shares.ts', original: `return part + 1n;`, replacement: `return part;` }],
  },
  {
    name: 'repeated-send-is-computed-again',
    source: 'idempotency',
    breaks: 'A repeated send is compared with legs that are computed from the new balances.',
    edits: [
      {
        file: 'src/ledger/splits/split-rules.ts',
        original: `if (legs.length > 0) return this.applyLegs(split, legs, context);`,
        replacement: `if (legs.length > 0) return this.execute(split, this.legsOf(split.request, context.time), context);`,
      },
    ],
  },
  {
    name: 'refund-ignores-earlier-refunds',
    source: SOURCE,
    breaks: 'A partial refund is divided by what each leg moved, not by what it has left.',
    edits: [
      {
        file: 'src/ledger/splits/follow-up-targets.ts',
        original: `rules.reversals.remainderOf(row)`,
        replacement: `transfers.moved(row)`,
      },
    ],
  },
  {
    name: 'partial-post-leaves-the-hold-whole',
    source: SOURCE,
    breaks: 'A post that keeps the rest does not reduce the hold.',
    edits: [
      {
        file: 'src/ledger/rules/hold-rules.ts',
        original: `subtract128(heldAmount, 0, plan.moved, 0);`,
        replacement: ``,
      },
    ],
  },
  {
    name: 'conditions-are-ignored',
    source: SOURCE,
    breaks: 'A transfer is made although one of its conditions fails.',
    edits: [
      {
        file: 'src/ledger/rules/condition-rules.ts',
        original: `if (failedCondition === undefined) return result;`,
        replacement: `if (result === ResultCode.OK || failedCondition === undefined) return result;`,
      },
    ],
  },
  {
    name: 'id-serves-both-kinds',
    source: 'idempotency',
    breaks: 'A transfer and a send with the same id both pay.',
    edits: [
      {
        file: 'src/ledger/tables/id-kinds.ts',
        original: `const hash = transfers.hashOf(id.words, 0);`,
        replacement: `return false; const hash = 0;`,
      },
    ],
  },
  {
    name: 'coordinator-overlooks-other-kind',
    source: 'idempotency',
    breaks: 'The coordinator accepts an id that a request of the other kind has used.',
    races: ['--kinds', 'same-id,plain,send'],
    edits: [
      {
        file: 'src/partitions/coordinator/resolver.ts',
        original: `if (found.length > 0) this.takenIds`,
        replacement: `if (false) this.takenIds`,
      },
    ],
  },
  {
    name: 'single-refund-keeps-delay',
    source: SOURCE,
    breaks: 'The refund of one transfer leaves the hold that delays its money.',
    edits: [
      {
        file: 'src/ledger/splits/refund-legs.ts',
        original: `funds.length === 0 ? []`,
        replacement: `funds.length === 0 || request.isSingle ? []`,
      },
    ],
  },
];
