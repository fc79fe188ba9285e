import type { Mutation } from './mutation';

const THREE_STEP = 'src/ledger/participant/three-step-transfers.ts';
const EXPIRY = 'src/ledger/participant/expiry-steps.ts';
const ROUTING = 'src/partitions/routing.ts';
const STEPS = 'docs/internals/cross-partition.md';

/** These bugs need transfers more than they need failures, so small clusters and short runs find them soonest. */
export const RUNS = ['--partitions', '2', '--nodes', '3', '--seconds', '4'];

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
    name: 'payee-gets-more',
    source: 'double entry',
    breaks: 'The payee gets a cent more than the payer pays.',
    edits: [
      {
        file: 'src/partitions/cross/three-step-records.ts',
        original: `scale,
    amount,`,
        replacement: `scale, amount: amount + 1n,`,
      },
    ],
  },
  {
    name: 'finished-transfers-kept',
    source: 'bounded memory',
    breaks: 'Transfers that have ended in both partitions are never forgotten.',
    edits: [
      {
        file: EXPIRY,
        original: `if (crossTransfer?.decision === undefined) continue;`,
        replacement: `continue;`,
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
  {
    name: 'payment-only-acknowledged',
    source: STEPS,
    breaks: "The payee's partition acknowledges a payment without posting it.",
    edits: [
      {
        file: THREE_STEP,
        original: `side.executeSide(context);
    else context.write(`,
        replacement: `context.writeResult(result);
    else context.write(`,
      },
    ],
  },
  {
    name: 'payee-forgets-a-payment-early',
    source: STEPS,
    breaks: "The payee's partition forgets a payment before the payer's partition knows of it.",
    edits: [
      {
        file: THREE_STEP,
        original: `      transfer: NO_BYTES,
    });`,
        replacement: `transfer: NO_BYTES });
    crossTransfers.finishBefore(from, start + 1);`,
      },
    ],
  },
  {
    name: 'retry-pays-again',
    source: 'idempotency',
    breaks: 'A repeated transfer to another partition is taken for a new one.',
    edits: [
      {
        file: ROUTING,
        original: `kind: 'start_crossing', transfer,`,
        replacement: `kind: 'start_crossing',
        transfer: { ...transfer, id: { kind: 'text', text: 'try ' + (globalThis.tries = (globalThis.tries ?? 0) + 1) } },`,
      },
    ],
  },
  {
    name: 'expired-hold-stays-at-the-payee',
    source: STEPS,
    breaks: "A hold that has expired is released only in the payer's partition.",
    edits: [
      {
        file: EXPIRY,
        original: `this.releaseHold(hold, command, context);`,
        replacement: `context.writeResult(ResultCode.OK);`,
      },
    ],
  },
  {
    name: 'open-transfer-depends-on-the-node',
    source: 'deterministic state machines',
    breaks: 'The state of an open transfer has a value that is not in the log.',
    edits: [
      {
        file: THREE_STEP,
        original: `time: context.time,`,
        replacement: `time: context.time + (globalThis.starts = (globalThis.starts ?? 0) + 1),`,
      },
    ],
  },
  {
    name: 'amount-changed-by-the-routing',
    source: 'double entry',
    breaks: 'A transfer within a partition moves another amount than was asked for.',
    edits: [
      {
        file: ROUTING,
        original: `withAccounts(command, localRef)`,
        replacement: `withAccounts(command.kind === 'transfer' ? { ...command, amount: { text: '11' } } : command, localRef)`,
      },
    ],
  },
  {
    name: 'backup-ignores-rounds',
    source: 'consistent cuts (Chandy and Lamport)',
    breaks: "A round's records do not list what they depend on, so a backup or a read has only a part of the round.",
    edits: [
      {
        file: 'src/partitions/coordinator/epoch-writer.ts',
        original: `encodeCommand(command), seen)`,
        replacement: `encodeCommand(command), [])`,
      },
    ],
  },
];

/** Bugs in cross-partition transfers. */
export const CROSS_TRANSFER_MUTATIONS: readonly Mutation[] = BUGS.map((bug) => ({ runs: RUNS, ...bug }));
