import type { Mutation } from './mutation';

const RULES = 'src/ledger/legacy/cross-transfer-rules.ts';
const PAYER = 'src/ledger/legacy/cross-transfer-payer-rules.ts';
const PAYEE = 'src/ledger/legacy/cross-transfer-payee-rules.ts';
const DRIVER = 'src/partitions/cross/cross-transfer-driver.ts';
const SPREAD = 'src/partitions/legacy/multi-payer-transaction.ts';
const RESERVATIONS = 'src/partitions/legacy/reservations.ts';
const ROUTES = 'src/partitions/legacy/ledger-routes.ts';
const STEPS = 'the steps of src/partitions/cross/cross-transfer.ts';
const ACKNOWLEDGE = `context.write(0, 0, 0, 0, undefined);
        return true;`;

/** These bugs need transfers more than they need failures, so small clusters and short runs find them soonest. */
const RUNS = ['--partitions', '2', '--nodes', '3', '--seconds', '4'];

/** For bugs that need a third partition, or steps that arrive out of order. */
const LATE_RUNS = ['--partitions', '3', '--nodes', '3', '--seconds', '8', '--only', 'late-steps'];

const BUGS: readonly Mutation[] = [
  {
    name: 'used-id-is-given-away',
    source: 'the claims of src/partitions/id-claims.ts',
    breaks: 'A partition gives an id to another one although its own transfer with that id is in flight or done.',
    edits: [
      {
        file: 'src/ledger/participant/claim-rules.ts',
        original: `const { reader, tables } = this;`,
        replacement: `const { tables } = this;
    const reader = { isUsed: (..._: unknown[]) => false, isInFlight: (..._: unknown[]) => false };`,
      },
    ],
  },
  {
    name: 'read-ignores-the-commit-point',
    source: 'atomic visibility',
    breaks: "A read shows a transfer on the payee's account before it shows it on the payer's.",
    edits: [
      {
        file: 'src/partitions/reads/committed-view.ts',
        original: `.incomingAt(from, start)?.status === 'posted';`,
        replacement: `.incomingAt(from, start)?.status === 'held';`,
      },
    ],
  },
  {
    name: 'read-ignores-a-lagging-replica',
    source: 'consistent cuts (Chandy and Lamport)',
    breaks: 'A read shows a step in one partition without the step in another one that caused it.',
    runs: ['--partitions', '3', '--nodes', '3', '--seconds', '8'],
    edits: [
      {
        file: 'src/partitions/reads/accounts-port.ts',
        original: `if (lagging.length === 0) {`,
        replacement: `if (lagging.length >= 0) {`,
      },
    ],
  },
  {
    name: 'settlement-only-acknowledged',
    source: STEPS,
    breaks: "The payee's partition acknowledges the settlement of a transaction, and keeps the amounts on hold.",
    edits: [{ file: RULES, original: `return this.payee.settle(command, context);`, replacement: ACKNOWLEDGE }],
  },
  {
    name: 'payment-only-acknowledged',
    source: STEPS,
    breaks: "The payee's partition acknowledges a payment without posting it.",
    edits: [
      {
        file: RULES,
        original: `return this.payee.reserve(command, context);`,
        replacement: `if (!command.settles) return this.payee.reserve(command, context);
        ${ACKNOWLEDGE}`,
      },
    ],
  },
  {
    name: 'payee-forgets-a-payment-early',
    source: STEPS,
    breaks: "The payee's partition forgets a payment before the payer's partition knows of it.",
    edits: [
      {
        file: PAYEE,
        original: `if (settles) context.setHold(this.rules.plan.hold);`,
        replacement: `if (settles) context.setHold(this.rules.plan.hold);
    if (settles) crossTransfers.finishBefore(from, start + 1);`,
      },
    ],
  },
  {
    name: 'payee-gets-more',
    source: 'double entry',
    breaks: 'The payee gets a cent more than the payer pays.',
    edits: [
      {
        file: 'src/partitions/legacy/cross-transfer-steps.ts',
        original: `scale, amount, subject, settles };`,
        replacement: `scale, amount: amount + 1n, subject, settles };`,
      },
    ],
  },
  {
    name: 'retry-pays-again',
    source: 'idempotency',
    breaks: 'A repeated transfer to another partition is taken for a new one.',
    edits: [
      {
        file: ROUTES,
        original: `const command = { kind: 'start_crossing', transfer: named, from, to } as const;`,
        replacement: `const text = 'attempt ' + (globalThis.attempts = (globalThis.attempts ?? 0) + 1);
    const command = { kind: 'start_crossing', transfer: { ...named, id: { kind: 'text', text } }, from, to };`,
      },
    ],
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
    name: 'finished-transfers-kept',
    source: 'bounded memory',
    breaks: 'Transfers that have ended in both partitions are never forgotten.',
    edits: [
      {
        file: PAYER,
        original: `if (crossTransfer?.decision === undefined) continue;`,
        replacement: `continue;`,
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
    name: 'expired-hold-stays-at-the-payee',
    source: STEPS,
    breaks: "A hold that has expired is released only in the payer's partition.",
    edits: [
      {
        file: RULES,
        original: `return this.payee.resolve(command, context);`,
        replacement: `if (command.transfer) return this.payee.resolve(command, context);
        ${ACKNOWLEDGE}`,
      },
    ],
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
        file: 'src/ledger/rules/reversal-rules.ts',
        original: `crossTransfers.undecidedReversalTotal(row)`,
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
        file: 'src/service/flows/legacy/cross-partition-split.ts',
        original: `if (earlier.result !== ResultCode.OK)
    return { legs: currentLegs(request, reader), isIdUsed: true, refused: first.transfer };`,
        replacement: `if (earlier.result === ResultCode.OK) return { legs: currentLegs(request, reader), isIdUsed: true };
  if (earlier.size > 0) return { legs: currentLegs(request, reader), isIdUsed: true, refused: first.transfer };`,
      },
    ],
  },
  {
    name: 'open-transfer-depends-on-the-node',
    source: 'deterministic state machines',
    breaks: 'The state of an open transfer has a value that is not in the log.',
    edits: [
      {
        file: PAYER,
        original: `start: context.offset,
      time: context.time,`,
        replacement: `start: context.offset,
      time: context.time + (globalThis.starts = (globalThis.starts ?? 0) + 1),`,
      },
    ],
  },
  {
    name: 'amount-changed-by-the-routing',
    source: 'double entry',
    breaks: 'A transfer within a partition moves another amount than was asked for.',
    edits: [
      {
        file: ROUTES,
        original: `if ('name' in debit && 'name' in credit) return { partition, command };`,
        replacement: `if ('name' in debit && 'name' in credit) return { partition, command: { ...command, amount: { text: '11' } } };`,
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
        original: `import { type Tables }`,
        replacement: `import { HotWord } from '../tables/account-table';
import { type Tables }`,
      },
      {
        file: PAYEE,
        original: `if (posts && !staysOnHold) posting.post(debit, credit, plan.moved);`,
        replacement: `if (posts && !staysOnHold) posting.post(debit, credit, plan.moved);
    const { hot } = tables.accounts;
    hot.writablePageOf(debit)[hot.startOf(debit) + HotWord.CREDITS_POSTED] += 1;`,
      },
    ],
  },
  {
    name: 'backup-ends-anywhere',
    source: 'consistent cuts (Chandy and Lamport)',
    breaks: 'A backup ends each partition where its log ends, so a restore makes or loses money.',
    edits: [
      {
        file: 'src/partitions/consistent-cut.ts',
        original: `if (!firstUnsatisfiedEntry) continue;`,
        replacement: `continue;`,
      },
    ],
  },
];

/** Bugs in cross-partition transfers. */
export const CROSS_TRANSFER_MUTATIONS: readonly Mutation[] = BUGS.map((bug) => ({ runs: RUNS, ...bug }));
