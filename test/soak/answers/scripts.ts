/** The sequences of writes that an order can follow. Each order has its own payee, whose state shows what was applied. */
export const NO_EFFECT = { exists: false, posted: 0, pending: 0, frozen: false, labelled: false, records: 0 };
export type Effect = typeof NO_EFFECT;

/** A call of test/languages/driver.ts, and how the order's state differs afterwards. */
export type Step = readonly [request: { call: string } & Record<string, unknown>, effect: Partial<Effect>];

const OPEN: Step = [{ call: 'open' }, { exists: true }];
const PAY: Step = [{ call: 'transfer', amount: '10' }, { posted: 10 }];
const HOLD: Step = [{ call: 'transfer', amount: '10', pending: true }, { pending: 10 }];
export const SEND: Step = [{ call: 'send', amount: '10' }, { posted: 9 }];
const HOLD_SEND: Step = [{ call: 'send', amount: '10', pending: true }, { pending: 9 }];
const labels = { checked: 'yes' };

export const SCRIPTS: readonly (readonly Step[])[] = [
  [PAY, [{ call: 'reverse', amount: '3' }, { posted: 7 }]],
  [PAY, [{ call: 'label', labels }, { labelled: true }]],
  [
    HOLD,
    [{ call: 'adjust', amount: '6' }, { pending: 6 }],
    [
      { call: 'post', amount: '4' },
      { pending: 0, posted: 4 },
    ],
  ],
  [HOLD, [{ call: 'void' }, { pending: 0 }]],
  [
    [{ call: 'transaction', amount: '10', returnBalances: true }, { posted: 10 }],
    [{ call: 'labelTransaction', labels }, { labelled: true }],
  ],
  [SEND, [{ call: 'reverseTransaction', amount: '5' }, { posted: 4.5 }]],
  [HOLD_SEND, [{ call: 'postTransaction' }, { pending: 0, posted: 9 }]],
  [HOLD_SEND, [{ call: 'voidTransaction' }, { pending: 0 }]],
  [OPEN, [{ call: 'update', frozen: 'all' }, { frozen: true }]],
  [[{ call: 'produce' }, { records: 1 }]],
];

/** Only the TypeScript client has packed rows. */
export const ROWS_SCRIPT: readonly Step[] = [OPEN, [{ call: 'rows', amount: '10' }, { posted: 10 }]];

/** One order of a call that makes several. */
export const BATCH_STEP: Step = [{ call: 'batch', amount: '10' }, { posted: 10 }];
