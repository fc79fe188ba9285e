import { HotWord } from '../../../src/ledger/tables/account-table';
import { RUNS } from './cross-transfers';
import type { Mutation } from './mutation';

const RULES = 'src/ledger/legacy/cross-transfer-rules.ts';
const PAYER = 'src/ledger/legacy/cross-transfer-payer-rules.ts';
const PAYEE = 'src/ledger/legacy/cross-transfer-payee-rules.ts';
const DRIVER = 'src/partitions/legacy/legacy-runs.ts';
const SPREAD = 'src/partitions/legacy/multi-payer-transaction.ts';
const RESERVATIONS = 'src/partitions/legacy/reservations.ts';
const STEPS = 'src/partitions/legacy/README.md';
const ACKNOWLEDGE = `context.write(0, 0, 0, 0, undefined);
        return true;`;

/** For bugs that need a third partition, or steps that arrive out of order. */
const LATE_RUNS = ['--partitions', '3', '--nodes', '3', '--seconds', '8', '--only', 'late-steps'];

const BUGS: readonly Mutation[] = [
  {
    name: 'settlement-only-acknowledged',
    source: STEPS,
    breaks: "The payee's partition acknowledges the settlement of a transaction, and keeps the amounts on hold.",
    edits: [{ file: RULES, original: `return this.payee.settle(command, context);`, replacement: ACKNOWLEDGE }],
  },
  {
    name: 'acknowledged-before-the-payee-has-it',
    source: STEPS,
    breaks: 'A transaction or a post is acknowledged as soon as it is decided.',
    edits: [
      {
        file: DRIVER,
        original: `if (!posts) reply(finalResultsOf(crossTransfers, decided));`,
        replacement: `reply(finalResultsOf(crossTransfers, decided));`,
      },
    ],
  },
  {
    name: 'later-decision-counts-too',
    source: STEPS,
    breaks: 'A decision that arrives again is carried out again.',
    edits: [
      {
        file: PAYER,
        original: `else if (crossTransfer.decision !== undefined)
      this.writeDecisionOutcome(`,
        replacement: `else if (false) this.writeDecisionOutcome(`,
      },
    ],
  },
  {
    name: 'group-decided-one-by-one',
    source: 'atomicity of transactions',
    breaks: 'Each transfer of a transaction is decided by the answer of its own payee.',
    edits: [
      {
        file: RESERVATIONS,
        original: `const defaultResult = failure ? ResultCode.LINKED_TRANSFER_FAILED : ResultCode.OK;`,
        replacement: `const defaultResult = ResultCode.OK;`,
      },
      { file: PAYER, original: `if (group === undefined) return result;`, replacement: `return result;` },
    ],
  },
  {
    name: 'payers-post-a-cancelled-group',
    source: 'two-phase commit',
    breaks: 'A transaction with payers in several partitions is applied where they can pay, and cancelled elsewhere.',
    edits: [
      {
        file: SPREAD,
        original: `const result = decodeOutcomeRow((decided[at] as AppliedRecord).outcome).result;`,
        replacement: `const result = OK;`,
      },
    ],
  },
  {
    name: 'group-committed-without-all-votes',
    source: 'two-phase commit',
    breaks: 'A payer is told to pay for a transaction although another one cannot.',
    edits: [{ file: SPREAD, original: `const result = results[i] as ResultCode;`, replacement: `const result = OK;` }],
  },
  {
    name: 'payer-forgets-its-vote',
    runs: LATE_RUNS,
    source: 'two-phase commit',
    breaks: "A payer's partition forgets what it has answered about a transaction.",
    edits: [
      {
        file: PAYER,
        original: `context.subject = recordSubject;`,
        replacement: `context.subject = recordSubject;
    this.tables.crossTransfers.proposals.finishBefore(proposal.partition, proposal.start + 1);`,
      },
    ],
  },
  {
    name: 'every-group-cancelled',
    source: 'liveness',
    breaks: 'Every transaction is cancelled as if another partition were silent.',
    edits: [
      {
        file: RESERVATIONS,
        original: `responses[i]?.outcome.readUInt8(0) ?? ResultCode.PARTITION_UNAVAILABLE`,
        replacement: `ResultCode.PARTITION_UNAVAILABLE`,
      },
    ],
  },
  {
    name: 'hold-ends-only-at-the-payer',
    source: STEPS,
    breaks: "The payee's partition acknowledges the end of a hold, and keeps the hold.",
    edits: [{ file: RULES, original: `return this.payee.resolve(command, context);`, replacement: ACKNOWLEDGE }],
  },
  {
    name: 'payee-gets-all-of-a-partial-post',
    source: 'double entry',
    breaks: 'The payee gets all of a hold that is posted in part.',
    edits: [
      {
        file: PAYEE,
        original: `const amount = command.amount > 0n ? command.amount : holds.amount(hold);`,
        replacement: `const amount = holds.amount(hold);`,
      },
    ],
  },
  {
    name: 'hold-ended-twice',
    source: STEPS,
    breaks: 'Two posts or voids of one hold that are in flight together are both done.',
    edits: [
      {
        file: PAYER,
        original: `if (status !== ResultCode.OK) return status;`,
        replacement: ``,
      },
    ],
  },
  {
    name: 'reversals-in-flight-not-counted',
    source: STEPS,
    breaks: 'Reversals that are in flight together take back more than was paid.',
    edits: [
      {
        file: 'src/ledger/legacy/legacy-reversal-rules.ts',
        original: `this.tables.crossTransfers.undecidedReversalTotal(row)`,
        replacement: `0n`,
      },
    ],
  },
  {
    name: 'repeated-refund-is-divided-again',
    source: 'idempotency',
    breaks: 'A retry of a refund across partitions is divided by what is left after the first attempt.',
    edits: [
      {
        file: 'src/service/transactions/legacy/cross-partition-split.ts',
        original: `if (earlier.result !== ResultCode.OK)
    return { legs: currentLegs(request, reader), isIdUsed: true, refused: first.transfer };`,
        replacement: `if (earlier.result === ResultCode.OK) return { legs: currentLegs(request, reader), isIdUsed: true };
  if (earlier.size > 0) return { legs: currentLegs(request, reader), isIdUsed: true, refused: first.transfer };`,
      },
    ],
  },
  {
    name: 'limit-lowered-below-a-reservation',
    source: 'the limits of accounts',
    breaks: "A payee's maximum is lowered although an amount is reserved for it.",
    edits: [
      {
        file: PAYEE,
        original: `else crossTransfers.putIncoming(incoming);`,
        replacement: `else crossTransfers.putIncoming(incoming);
    if (!settles) this.tables.accounts.setLimits(credit, this.tables.limits.add(undefined, 0n));`,
      },
    ],
  },
  {
    name: 'money-appears-in-a-partition',
    source: 'double entry',
    breaks: 'The settlement of a transaction credits a cent that no account has paid.',
    edits: [
      {
        file: PAYEE,
        original: `if (posts && !staysOnHold) posting.post(debit, credit, plan.moved);`,
        replacement: `if (posts && !staysOnHold) posting.post(debit, credit, plan.moved);
    const { hot } = tables.accounts;
    hot.writablePageOf(debit)[hot.startOf(debit) + ${HotWord.CREDITS_POSTED}] += 1;`,
      },
    ],
  },
];

/** Bugs in the protocols of rules version 4, which a cluster uses until all its nodes are upgraded. */
export const LEGACY_MUTATIONS: readonly Mutation[] = BUGS.map((bug) => ({
  ...bug,
  runs: [...(bug.runs ?? RUNS), '--rules', '4', '--without', 'upgrade'],
}));
