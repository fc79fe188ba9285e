/** The transactions with which the sequences begin, and the steps that can follow. */
import { TransferFlag } from '../../../src/ledger/codecs/transfer-fields';
import { type Command } from '../../../src/ledger/commands/commands';
import { type FollowUp, type SplitRequest } from '../../../src/ledger/commands/split-command';
import { adjust, createLedger, linked, openAccount, post, transfer, voids } from '../ledger-under-test';
import { followUp } from '../recordings/short-histories';

export const HOUR_MS = 3_600_000;
export const ACCOUNTS = [...'abcdxy'];
export const SETUP = [
  ...['USD', 'EUR'].map((code) => createLedger(code, { scale: 0 })),
  ...ACCOUNTS.map((name) => openAccount(name, { min: 'none', ledger: name < 'x' ? 'USD' : 'EUR' })),
];

/** The payer, payee, amount and flags of each transfer. */
export type Shape = readonly (readonly [string, string, string, number])[];

const { PENDING, BALANCING } = TransferFlag;

export const SHAPES = {
  'two payers': [
    ['a', 'c', '6', PENDING],
    ['b', 'c', '4', PENDING],
  ],
  'an exchange': [
    ['a', 'b', '6', PENDING],
    ['x', 'y', '4', PENDING],
  ],
  'a refilled wallet': [
    ['a', 'b', '5', PENDING],
    ['b', 'c', '5', PENDING],
    ['d', 'b', '5', PENDING],
  ],
  'a payment and a balancing hold': [
    ['a', 'b', '6', 0],
    ['b', 'c', '4', PENDING | BALANCING],
  ],
} satisfies Record<string, Shape>;

/** The first hold expires after one hour, and the others after two. */
export function transactionOf(shape: Shape, name: string): Command[] {
  const members = shape.map(([from, to, amount, flags], i) =>
    transfer({ id: `${name}/${i}`, from, to, amount, flags, timeoutMs: flags && Math.min(i + 1, 2) * HOUR_MS }),
  );
  return linked(name, ...members);
}

/** These steps affect every transaction of a ledger. */
const EVENTS = ['an hour passes', 'an hour passes and holds are released', 'upgrade by one', 'upgrade to 7'] as const;
export type LedgerEvent = (typeof EVENTS)[number];

export interface Request {
  readonly title: string;
  commands(id: string, transaction: string, members: Command[]): Command[];
}

export type Step = LedgerEvent | Request;

function ofHold(index: number, refer: typeof post, amount?: string, fields = {}): Request {
  return {
    title: `${refer.name} of hold ${index} ${JSON.stringify({ amount, ...fields })}`,
    commands: (id, name) => [{ ...refer({ id, to: `${name}/${index}`, ...(amount && { amount }) }), ...fields }],
  };
}

function ofTransaction(order: Partial<FollowUp>, fields: Partial<SplitRequest> = {}): Request {
  return {
    title: `transaction ${JSON.stringify({ action: 'post', ...order, ...fields })}`,
    commands: (id, _, members) => followUp(id, members, order, fields),
  };
}

export function stepsOf(shape: Shape): Step[] {
  const force = true;
  const keepRest = true;
  const inOrder = true;
  return [
    ...EVENTS,
    ...shape.flatMap(([, , whole], i) => [
      ofHold(i, post),
      ofHold(i, post, '2', { keepRest }),
      ofHold(i, post, undefined, { force }),
      ofHold(i, post, '2', { force }),
      ofHold(i, post, '2', { force, keepRest }),
      ofHold(i, post, '9', { force, keepRest }),
      ofHold(i, voids),
      ofHold(i, voids, whole, { keepRest }),
      ofHold(i, adjust, '20'),
    ]),
    ofTransaction({}),
    ofTransaction({}, { amount: '1' }),
    ofTransaction({ keepRest }, { amount: '7' }),
    ofTransaction({ action: 'void' }),
    ofTransaction({ action: 'void', keepRest }, { amount: '7' }),
    ofTransaction({ action: 'void', keepRest, inOrder }, { amount: '4' }),
    ofTransaction({ action: 'void', keepRest, share: '1/1' }),
    ofTransaction({}, { force }),
    ofTransaction({}, { force, amount: '1' }),
    ofTransaction({}, { force, amount: '1000' }),
    ofTransaction({ inOrder }, { force, amount: '7' }),
    ofTransaction({ keepRest }, { force, amount: '7' }),
    ofTransaction({ keepRest, share: '1/2' }, { force }),
  ];
}
