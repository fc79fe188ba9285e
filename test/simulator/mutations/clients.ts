import type { Mutation } from './mutation';

const WAITERS = 'src/raft/replica/proposal-waiters.ts';
const RULES = 'src/ledger/rules/transfer-rules.ts';

/** Bugs in the responses that clients receive and in the handling of their money. */
export const CLIENT_MUTATIONS: readonly Mutation[] = [
  {
    name: 'id-not-looked-for',
    source: '6.3',
    breaks: 'A transfer that is retried with the same id is applied again.',
    edits: [
      {
        file: RULES,
        original: `this.originalRow = tables.transfers.find(this.hash, fields.source, fields.id);`,
        replacement: `this.originalRow = -1;`,
      },
    ],
  },
  {
    name: 'write-does-not-wait-its-turn',
    source: 'docs/client.md',
    breaks: "A tenant's later batch overtakes one that waits for its permissions.",
    edits: [
      {
        file: 'src/partitions/admission.ts',
        original: `if (this.predecessor() === undefined) return undefined;`,
        replacement: `if (this.waiters.length >= 0) return undefined;`,
      },
    ],
  },
  {
    name: 'refused-id-not-remembered',
    source: 'docs/rules-of-money.md',
    breaks: 'A refused transfer is applied when it is retried.',
    edits: [
      {
        file: RULES,
        original: `if (burnsId(result)) this.storeTransfer`,
        replacement: `if (result === ResultCode.OK) this.storeTransfer`,
      },
    ],
  },
  {
    name: 'apply-reads-the-clock',
    source: '3.2; the time of a batch is the leader’s',
    breaks: 'Each node writes its own time into its outcomes.',
    edits: [
      {
        file: 'src/ledger/record-applier.ts',
        original: `context.begin(batch.time, batch.baseOffset`,
        replacement: `context.begin(Date.now() * 1000 + Math.floor(performance.now()), batch.baseOffset`,
      },
    ],
  },
  {
    name: 'state-depends-on-the-node',
    source: '3.2',
    breaks: 'The state depends on a number that each node draws for itself.',
    edits: [
      {
        file: 'src/group/ledger-machine.ts',
        original: `rows.length !== count * OUTCOME_ROW_BYTES`,
        replacement: `rows.writeUInt32LE(this.hashSeed, 52) < 0`,
      },
    ],
  },
  {
    name: 'time-goes-back',
    source: 'this program’s contract',
    breaks: 'A batch gets the time of its leader’s clock, also where that is before the time of the batch before.',
    edits: [
      {
        file: 'src/raft/replica/sealer.ts',
        original: `Math.max(now, previous + 1)`,
        replacement: `this.clock.wallMicros()`,
      },
    ],
  },
  {
    name: 'unknown-told-as-refused',
    source: '6.3',
    breaks: 'A client whose write was proposed and not answered in time is told that nothing happened.',
    edits: [
      {
        file: WAITERS,
        original: `rejectProposal(proposal, outcomeUnknownError());`,
        replacement: `rejectProposal(proposal, notCommittedError());`,
      },
    ],
  },
  {
    name: 'skipped-told-as-refused',
    runs: ['--partitions', '1', '--nodes', '3', '--only', 'overtaken'],
    source: '6.3',
    breaks: 'A client whose write may be in a snapshot that was installed is told that nothing happened.',
    edits: [
      {
        file: WAITERS,
        original: `this.reject(waiting.proposals, outcomeUnknownError());`,
        replacement: `this.reject(waiting.proposals, notCommittedError());`,
      },
    ],
  },
  {
    name: 'deposed-leader-says-refused',
    source: 'figure 3.7',
    breaks:
      'A leader that is deposed tells its clients that what it had proposed did not happen; a later leader may commit it yet.',
    edits: [
      {
        file: 'src/raft/replica/replica.ts',
        original: `    if (leader !== this.id) {
      this.proposer`,
        replacement: `    if (leader !== this.id) {
      for (const all of Object.values(this.waiters)[0].values())
        for (const { proposals } of all)
          for (const one of proposals) {
            if (!one.settled) one.reject(new ReplicaError('NOT_LEADER', 'This node does not lead any more.', leader));
            one.settled = true;
          }
      this.proposer`,
      },
    ],
  },
  {
    name: 'answer-to-whoever-waits-there',
    source: '3.5, figure 3.7',
    breaks: 'A waiter gets the outcome of the entry committed at its index, even if that is a different entry.',
    edits: [{ file: WAITERS, original: `if (waiting.term === header.term)`, replacement: `if (waiting.term > 0)` }],
  },
  {
    name: 'answer-of-a-neighbour',
    source: 'this program’s group commit',
    breaks: 'Of several writes in one batch, each gets the outcomes of the first.',
    edits: [
      {
        file: WAITERS,
        original: `outcomes.subarray(first * OUTCOME_ROW_BYTES, ordinal * OUTCOME_ROW_BYTES)`,
        replacement: `outcomes.subarray(0, proposal.count * OUTCOME_ROW_BYTES)`,
      },
    ],
  },
  {
    name: 'forwarded-again-after-it-was-sent',
    source: '6.3',
    breaks: 'A write that may have reached the leader is treated as unsent.',
    edits: [
      {
        file: 'src/group/write.ts',
        original: `!error.sent || (error.remote`,
        replacement: `!error.remote || (error.remote`,
      },
    ],
  },
  {
    name: 'limit-not-looked-at',
    source: 'docs/rules-of-money.md',
    breaks: 'An account is debited below its minimum.',
    edits: [
      {
        file: RULES,
        original: `if (!mayDebit ||`,
        replacement: `if (mayDebit === undefined ||`,
      },
    ],
  },
  {
    name: 'large-balances-as-doubles',
    source: 'IEEE 754',
    breaks:
      'Small amounts are added to balances between 2^52 and 2^53 as floating-point numbers, which rounds the sum.',
    edits: [
      {
        file: 'src/ledger/rules/posting.ts',
        original: `high >= SMALL_AMOUNT_HIGH_WORD_LIMIT`,
        replacement: `high >= 2 * SMALL_AMOUNT_HIGH_WORD_LIMIT`,
      },
    ],
  },
  {
    name: 'refund-of-what-was-asked-for',
    source: 'docs/rules-of-money.md',
    breaks: 'The second refund of a balancing transfer is limited by the requested amount instead of the moved amount.',
    edits: [
      {
        file: 'src/ledger/rules/reversal-rules.ts',
        original: `return transfers.moved(row) -`,
        replacement: `return (reversals.newest(row) < 0 ? transfers.moved(row) : transfers.amount(row)) -`,
      },
    ],
  },
  {
    name: 'user-data-compared-by-half',
    source: 'docs/rules-of-money.md',
    breaks: 'A transfer whose user data differs in its upper half is taken for a repeat of the one before.',
    edits: [
      {
        file: 'src/ledger/rules/repeat-rules.ts',
        original: `transfers.wordOf(row, Row.USER_DATA + 1) === fields.userDataHigh`,
        replacement: `fields.userDataHigh >= 0`,
      },
    ],
  },
  {
    name: 'user-data-of-packed-rows-compared-by-half',
    source: 'docs/rules-of-money.md',
    breaks: 'A packed row whose user data differs in its upper half is treated as a retry.',
    edits: [
      {
        file: 'src/ledger/rules/packed-rules.ts',
        original: `      page[from + Row.USER_DATA + 1] === words[at + 13] &&
`,
        replacement: ``,
      },
    ],
  },
  {
    name: 'doubt-forgotten-after-a-refusal',
    source: '6.3; this program, before 0.1.0',
    breaks:
      'The client says that nothing happened when its last try was refused, although an earlier one had no answer.',
    edits: [
      {
        file: 'src/client/attempts.ts',
        original: `this.mayBeApplied ||= mayBeApplied;`,
        replacement: `this.mayBeApplied = mayBeApplied;`,
      },
    ],
  },
  {
    name: 'one-side-of-a-transfer',
    source: 'docs/rules-of-money.md',
    breaks: 'A transfer debits one account and credits none.',
    edits: [
      {
        file: 'src/ledger/rules/posting.ts',
        original: `    copy128(s, RIGHT_OPERAND, creditPage, c + HotWord.CREDITS_POSTED);
    add128(s, RIGHT_OPERAND, amount, 0);`,
        replacement: `    copy128(s, RIGHT_OPERAND, creditPage, c + HotWord.CREDITS_POSTED);`,
      },
    ],
  },
];
