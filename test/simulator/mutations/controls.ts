import type { Mutation } from './mutation';

const SOURCE = 'docs/controls.md';
/** These bugs need requests more than they need failures. */
const RUNS = ['--partitions', '1', '--nodes', '3', '--seconds', '6', '--only', 'bounce,snapshot'];

/** Bugs in forced transfers, freezes, spending limits and the other controls. */
export const CONTROL_MUTATIONS: readonly Mutation[] = [
  {
    name: 'freeze-is-ignored',
    source: SOURCE,
    breaks: 'A frozen account pays.',
    runs: RUNS,
    edits: [
      {
        file: 'src/ledger/rules/transfer-rules.ts',
        original: `return ResultCode.DEBIT_ACCOUNT_FROZEN;`,
        replacement: `void debit;`,
      },
    ],
  },
  {
    name: 'forced-transfer-is-refused',
    source: SOURCE,
    breaks: "A forced transfer is checked against the payer's limits.",
    runs: RUNS,
    edits: [
      {
        file: 'src/ledger/rules/transfer-rules.ts',
        original: `checksDebit = !fields.isForced`,
        replacement: `checksDebit = true`,
      },
    ],
  },
  {
    name: 'spending-is-not-counted',
    source: SOURCE,
    breaks: 'Payments use up nothing of a spending limit.',
    runs: RUNS,
    edits: [
      {
        file: 'src/ledger/rules/transfer-rules.ts',
        original: `holds.spending.spend(fields, plan, 0, context.time);`,
        replacement: ``,
      },
    ],
  },
  {
    name: 'expired-hold-stays-spent',
    source: SOURCE,
    breaks: 'A hold that expires gives nothing back to a spending limit.',
    runs: RUNS,
    edits: [
      {
        file: 'src/ledger/rules/hold-rules.ts',
        original: `this.spending.release(hold, holds.amount(hold), true);`,
        replacement: ``,
      },
    ],
  },
  {
    name: 'day-ends-in-utc',
    source: SOURCE,
    breaks: "A daily limit begins again at midnight in UTC instead of in the limit's time zone.",
    runs: RUNS,
    edits: [
      { file: 'src/ledger/spending/calendar.ts', original: `time + offsetAt(zone, time);`, replacement: `time;` },
    ],
  },
  {
    name: 'snapshot-lacks-spending',
    source: SOURCE,
    breaks: 'A node that starts from a snapshot has forgotten what was spent.',
    edits: [
      {
        file: 'src/ledger/snapshot/snapshot-writer.ts',
        original: `yield* rowFrames(FrameKind.SPENDING, spendingRows, tables.spending.rows);`,
        replacement: ``,
      },
    ],
  },
  {
    name: 'send-keeps-nothing',
    source: SOURCE,
    breaks: 'A send takes the balance that its source should keep.',
    runs: RUNS,
    edits: [
      {
        file: 'src/ledger/splits/send-legs.ts',
        original: `balance - kept, most`,
        replacement: `balance, most`,
      },
    ],
  },
  {
    name: 'destination-exceeds-its-max',
    source: SOURCE,
    breaks: 'A destination with a maximum gets its whole share.',
    runs: RUNS,
    edits: [
      { file: 'src/ledger/splits/send-legs.ts', original: `smaller(amount, caps[i] ?? amount)`, replacement: `amount` },
    ],
  },
  {
    name: 'round-forgets-spending',
    source: SOURCE,
    breaks: 'The coordinator decides as if an account had spent nothing.',
    races: ['--kinds', 'spend'],
    edits: [
      { file: 'src/ledger/participant/row-copies.ts', original: `tables.spending.all(handle, 0)`, replacement: `[]` },
    ],
  },
  {
    name: 'resulting-balances-of-one-partition',
    source: SOURCE,
    breaks: 'Each partition computes the resulting balances from its own side of a transfer.',
    races: ['--kinds', 'with-balances'],
    edits: [
      { file: 'src/ledger/rules/transfer-rules.ts', original: `plan.balances ??=`, replacement: `plan.balances =` },
    ],
  },
  {
    name: 'transaction-labels-reach-one-transfer',
    source: SOURCE,
    breaks: 'The labels of a cross-partition transaction change only on its first transfer.',
    races: ['--kinds', 'label-transaction'],
    edits: [
      {
        file: 'src/partitions/coordinator/effects.ts',
        original: `this.addLabels(request, {`,
        replacement: `if (i === 0) this.addLabels(request, {`,
      },
    ],
  },
];
