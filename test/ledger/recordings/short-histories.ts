/**
 * Random logs rarely reach the case for which a rules version was made, so these histories go straight to it. After you
 * add one, run `./scripts/record-rules --short`. The versions are numbers, so that a changed constant fails a test.
 */
import { createHash } from 'node:crypto';
import { CHANGE_DIGEST_BYTES, CHANGE_ID_BYTES } from '../../../src/ledger/codecs/guard-codec';
import { Use } from '../../../src/ledger/commands/access-set';
import { type Command, type CrossTransferRequest } from '../../../src/ledger/commands/commands';
import { normaliseId, type TransferId } from '../../../src/ledger/commands/identifiers';
import { ResultCode } from '../../../src/ledger/commands/result-codes';
import { type FollowUp, type SplitCommand, type SplitRequest } from '../../../src/ledger/commands/split-command';
import { withGrants } from '../../../src/ledger/grants/grant-listing';
import { accountLockKey } from '../../../src/ledger/locks/lock-keys';
import { NEWEST_RULES_VERSION } from '../../../src/ledger/rules-versions';
import { maxLegsOf } from '../../../src/ledger/splits/split';
import { OldRefusals } from '../../../src/ledger/tables/old-refusals';
import { encodeRows, withSubject } from '../../../src/log/chunk';
import { encodeProducedChunk, NO_KEY } from '../../../src/log/produced-record';
import { timeZoneOf } from '../../../src/text/time-zones';
import { encodePackedRows } from '../../support/record-bytes';
import {
  adjust,
  createLedger,
  EXPIRE,
  linked,
  NO_BYTES,
  openAccount,
  packed,
  pending,
  post,
  reversal,
  transfer,
  update,
  uuid,
  voids,
} from '../ledger-under-test';
import { recordsOf } from '../money-flows/flow-drawer';
import { openGrant, sendRequest } from '../money-flows/send-texts';
import { type RecordedLog } from './recording';
import { chunkOf, entriesOf, type ShortHistory, type ShortLog } from './short-log';

const LABELS = { labels: { order: '1' } };
const LIMITS = { spendingLimits: [{ per: 'transaction', amount: '10', zone: timeZoneOf('UTC', 0) }] };
const PARTIES = { debit: { name: 'a' }, credit: { name: 'b' }, amount: { text: '1' } };
const ORIGIN = { from: 1, start: 9, oldest: 9 };
const CHANGE_KEY = Buffer.alloc(CHANGE_ID_BYTES + CHANGE_DIGEST_BYTES, 1).toString('base64');
const DIGEST = Buffer.alloc(32, 7);

const idOf = (text: string) => ({ kind: 'text', text }) as const;
const having = (command: Command, fields: object): Command => ({ ...command, ...fields });
const pay = (id: string, amount = '5', from = 'a', to = 'b') => transfer({ id, from, to, amount, ledger: 'USD' });
const hold = (id: string, timeoutMs = 0) => pending({ id, from: 'a', to: 'b', amount: '8', timeoutMs });
const cancel = (to: string) => voids({ id: `void ${to}`, to });
const force = (id: string, to: string, fields = {}) => having(post({ id, to }), { force: true, ...fields });
const change = (fields: object) => having(update('a', {}), fields);

function legIdOf(transaction: string, index: number): TransferId {
  const number = createHash('sha256').update(`${transaction} ${index}`).digest().readUInt32BE();
  return normaliseId(uuid(number))!;
}

function chart(fields: object): Command {
  const entry = {
    pattern: 'a',
    type: 'asset',
    autoOpen: true,
    defaultMinBalance: 0n,
    defaultMaxBalance: undefined,
  } as const;
  return { kind: 'set_chart', ledger: 'USD', strict: false, revision: 0, entries: [{ ...entry, ...fields }] };
}

function labelsOfTransaction(offset: number, ...ids: string[]): Command[] {
  return ids.map((id, index) => ({
    kind: 'label_transfer',
    id: idOf(id),
    offset: offset + index,
    change: LABELS.labels,
    group: { id: idOf('order'), index, size: ids.length },
  }));
}

/** Posts, voids or reverses a whole transaction, which is given by its transfers. */
export function followUp(
  id: string,
  members: Command[],
  fields: Partial<FollowUp>,
  more: Partial<SplitRequest> = {},
): Command[] {
  const legs = members as CrossTransferRequest[];
  const targets = legs.map(({ id: target, debit, credit }, leg) => {
    const names = [debit, credit].map((account) => (account as { name: string }).name);
    if (fields.action === 'reverse') names.reverse();
    return { id: target, leg, debit: names[0]!, credit: names[1]! };
  });
  const order: FollowUp = { action: 'post', transaction: legs[0]!.group!.id, targets, keepRest: false, ...fields };
  const unset = { amount: undefined, effectiveTime: undefined, labels: undefined, conditions: [], metadata: NO_BYTES };
  const request = { id: idOf(id), order, ledger: '', code: 0, userData: 0n, ...unset, ...more };
  const size = maxLegsOf(order);
  return Array.from({ length: size }, (_, index) => ({
    kind: 'split',
    id: legIdOf(id, index),
    index,
    size,
    request: index === 0 ? request : undefined,
  }));
}

function start(request: Command, fields = {}): Command {
  return { kind: 'start_crossing', transfer: request as CrossTransferRequest, from: 0, to: 1, ...fields };
}

function reserve(request: Command): Command {
  const payer = { ledger: 'USD', scale: 2, amount: 800n, subject: '' };
  return { kind: 'reserve_crossing', ...ORIGIN, to: 0, transfer: request as CrossTransferRequest, ...payer };
}

function single(version: number, title: string, ...commands: Command[]): ShortHistory {
  return { version, title, write: (log) => log.add(...commands) };
}

function withUpgrade(from: number, version: number, title: string, write: (log: ShortLog) => void): ShortHistory {
  return { from, version, title, write };
}

const HOLDS = linked('order', hold('x'), hold('y'));
const PAYMENTS = linked('order', pay('x'), pay('y'));
export const PRODUCED = encodeProducedChunk([{ value: Buffer.from('v'), key: NO_KEY, idempotencyKey: 'once' }]);

/** The preceding version refuses or does not store these. */
const NEW_FIELDS: ShortHistory[] = [
  single(2, 'the text id of a transfer', pay('x')),
  {
    version: 3,
    title: 'the author of a record',
    write: (log) => log.addPayload(withSubject(chunkOf(pay('x')), 'shop')),
  },
  { version: 3, title: 'a produced record', write: (log) => log.addPayload(PRODUCED) },
  single(3, 'a cross-partition transfer', start(pay('x'))),
  single(4, 'labels of a transfer', having(pay('x'), LABELS)),
  single(4, 'labels of a second leg', ...linked('order', pay('x'), having(pay('y'), LABELS))),
  single(4, 'labels of a new account', having(openAccount('e'), LABELS)),
  single(4, 'labels of an account', change(LABELS)),
  single(4, 'labels of a cross-partition transfer', start(having(pay('x'), LABELS))),
  single(4, 'an adjustment', hold('x'), adjust({ id: 'less', to: 'x', amount: '1' })),
  single(4, 'a post of a transaction', ...HOLDS, ...followUp('post', HOLDS, {})),
  {
    version: 4,
    title: 'a post of a transaction, at first in a system entry',
    write(log) {
      log.add(...HOLDS);
      for (const kind of ['system', 'records'] as const) log.addPayload(chunkOf(...followUp('post', HOLDS, {})), kind);
    },
  },
  single(4, "the payee's ledger", start(pay('x'), { payeeLedger: 1 })),
  single(4, 'the hold of a settlement', reserve(pay('x', '8')), {
    kind: 'settle_crossing',
    ...ORIGIN,
    posts: false,
    hold: 1,
  }),
  {
    version: 4,
    title: 'a refusal that keeps its id free',
    write: (log) =>
      log.add(start(pay('x')), {
        kind: 'decide_crossing',
        start: log.offset,
        result: ResultCode.INSUFFICIENT_FUNDS,
        keepsIdFree: true,
      }),
  },
  single(5, 'a forced transfer', having(pay('x'), { force: true })),
  single(5, 'a forced second leg', ...linked('order', pay('x'), having(pay('y'), { force: true }))),
  single(5, 'a forced post of a transaction', ...HOLDS, ...followUp('post', HOLDS, {}, { force: true })),
  single(5, 'spending limits of a new account', having(openAccount('e'), LIMITS)),
  single(5, 'spending limits in a chart', chart(LIMITS)),
  single(5, 'a freeze', change({ frozen: 'all' })),
  {
    version: 5,
    title: 'labels of a transaction, with and without an unknown leg',
    write: (log) =>
      log.add(
        ...PAYMENTS,
        ...labelsOfTransaction(log.offset, 'x', 'unknown'),
        ...labelsOfTransaction(log.offset, 'x', 'y'),
      ),
  },
  single(6, 'a locked freeze', change({ frozen: 'all', freezeLocked: true })),
  single(
    6,
    'the holds of a refund',
    ...PAYMENTS,
    ...followUp('refund', PAYMENTS, { action: 'reverse', listedHolds: [{ id: idOf('x'), postCount: 0 }] }),
  ),
  {
    version: 6,
    title: 'the key of a label change',
    write: (log) =>
      log.add(
        pay('x'),
        ...labelsOfTransaction(log.offset, 'x').map((one) => having(one, { guard: { key: CHANGE_KEY } })),
      ),
  },
  single(8, 'a destination with up_to', pay('x'), ...recordsOf(sendRequest('fill', '9: c → a up to 0, d'))),
  single(8, 'a grant', openGrant('a:may')),
  single(8, 'a source with grants', ...recordsOf(sendRequest('job', '9: a grants → b'))),
  single(
    8,
    'the ledger of an amount',
    ...PAYMENTS,
    ...followUp('refund', PAYMENTS, { action: 'reverse', amountLedger: 'USD' }, { amount: '1' }),
  ),
  single(
    8,
    'a division per payee',
    ...PAYMENTS,
    ...followUp('refund', PAYMENTS, { action: 'reverse', perPayee: true }, { amount: '1' }),
  ),
];

const EXPIRING = linked('order', hold('x', 1), hold('y'));
const PART = { amount: { text: '3' }, keepRest: true };

export const HOLD_ENDED_UNDER_RULES_5 = withUpgrade(5, 7, 'a forced post of an old voided hold', (log) => {
  log.add(hold('x'), cancel('x'));
  log.upgrade();
  log.add(force('late', 'x'), hold('y'), cancel('y'), force('new', 'y'));
});

const CAPTURES_AND_REFUNDS: ShortHistory[] = [
  single(6, 'a forced post of a voided hold', hold('x'), cancel('x'), force('late', 'x')),
  single(6, 'a forced post without a hold', force('offline', 'unknown', PARTIES)),
  single(
    6,
    'a forced post of a voided transaction',
    ...HOLDS,
    cancel('x'),
    cancel('y'),
    ...followUp('late', HOLDS, {}, { force: true }),
  ),
  single(
    6,
    'spending after a void in the same transaction',
    change(LIMITS),
    ...linked('order', hold('x'), cancel('x'), pay('y')),
  ),
  single(
    7,
    'a second forced post of a voided hold',
    hold('x'),
    cancel('x'),
    force('late', 'x', PARTIES),
    force('again', 'x'),
  ),
  single(
    7,
    'a forced post after a capture and a void',
    ...HOLDS,
    ...followUp('part', HOLDS, { keepRest: true }, { amount: '6' }),
    ...followUp('void', HOLDS, { action: 'void' }),
    ...followUp('late', HOLDS, {}, { force: true }),
  ),
  {
    version: 7,
    title: 'a post of a transaction with an expired rest',
    write(log) {
      log.add(...EXPIRING);
      log.add(EXPIRE, force('late', 'x', PART), ...followUp('post', EXPIRING, {}));
    },
  },
  {
    version: 7,
    title: 'the rounding of refunds through a wallet',
    write(log) {
      for (let cents = 1; cents < 10; cents++) {
        const legs = ['ab', 'bc', 'db'].map(([from, to]) => pay(`${from}${to}${cents}`, '0.05', from, to));
        const order = linked(`order ${cents}`, ...legs);
        log.add(...order, ...followUp(`refund ${cents}`, order, { action: 'reverse' }, { amount: `0.0${cents}` }));
      }
    },
  },
  single(
    7,
    'a chart that changes locked limits',
    change({ limitsLocked: true }),
    having(chart(LIMITS), { guard: { obeysLocks: true } }),
  ),
  HOLD_ENDED_UNDER_RULES_5,
  withUpgrade(5, 7, 'a forced post of an old voided transaction', (log) => {
    log.add(...HOLDS, cancel('x'), cancel('y'));
    log.upgrade();
    log.add(...followUp('late', HOLDS, {}, { force: true }));
  }),
  withUpgrade(5, 7, 'a forced post of an old refused hold', (log) => {
    log.add(update('a', { min: '0' }), hold('x'));
    log.upgrade();
    log.add(force('late', 'x', PARTIES));
  }),
  withUpgrade(5, 7, 'a retry of an old refused post', (log) => {
    const refused = force('offline', 'x', PARTIES);
    const refusals = new OldRefusals();
    refusals.addRequest(refused);
    log.add(refused);
    log.upgrade(refusals.facts);
    log.add(refused, hold('x'), cancel('x'), refused);
  }),
  withUpgrade(5, 7, 'forced posts during and after the search for old refusals', (log) => {
    // The third version entry is a late duplicate of the first.
    for (const [step, awaitsOldRefusals] of [true, false, true].entries()) {
      log.upgrade({ awaitsOldRefusals });
      log.add(force(`offline ${step}`, 'unknown', PARTIES));
    }
  }),
];

const SPLIT_SALE = linked('order', pay('x', '7'), pay('y', '3', 'a', 'c'));
const SALE_WITH_FEE = linked('order', pay('x', '100'), pay('y', '15', 'b', 'c'));
const REFUND = { action: 'reverse' } as const;
const STEPS = ['b', 'c'].map((debit, leg) => ({ id: idOf('xy'[leg]!), leg, debit, credit: 'a', step: leg + 1 }));
const DELAY = { id: idOf('delay'), postCount: 0, debit: 'b', credit: 'a' };
/** Two payers of 126 destinations. Rules version 8 reserves 250 records for them. */
const wideSend = (isWide: boolean): Command[] => {
  const request = sendRequest('job', `252: a grants → ${Array(126).fill('b 2').join(', ')}`);
  return recordsOf({ ...request, order: withGrants(request.order, ['a:may']) }, isWide);
};
const FUNDED_GRANT = [openGrant('a:may'), pay('x', '126', 'c', 'a:may')];

const PARTS: ShortHistory[] = [
  single(
    9,
    'small refunds',
    ...SPLIT_SALE,
    ...[1, 2].flatMap((step) => followUp(`refund ${step}`, SPLIT_SALE, REFUND, { amount: '0.03' })),
  ),
  single(
    9,
    'a refund of the gross sum',
    ...SALE_WITH_FEE,
    ...followUp('refund', SALE_WITH_FEE, REFUND, { amount: '115' }),
  ),
  single(
    9,
    'the steps of targets',
    ...SPLIT_SALE,
    ...followUp('refund', SPLIT_SALE, { ...REFUND, targets: STEPS }, { amount: '1' }),
  ),
  single(
    9,
    'a recharge',
    ...SPLIT_SALE,
    ...followUp('refund', SPLIT_SALE, { ...REFUND, isRecharge: true }, { amount: '1' }),
  ),
  single(
    9,
    'a refund that releases a hold',
    ...PAYMENTS,
    pending({ id: 'delay', from: 'b', to: 'a', amount: '8' }),
    ...followUp('refund', PAYMENTS, { ...REFUND, listedHolds: [DELAY] }),
  ),
  single(9, 'a send of more than 250 pairs', ...FUNDED_GRANT, ...wideSend(true)),
  single(9, 'such a send with the records of version 8', ...FUNDED_GRANT, ...wideSend(false)),
];

export const INCOMING_HOLD = withUpgrade(4, 6, 'a credit that an incoming hold leaves no room for', (log) => {
  log.add(update('b', { max: '10' }), reserve(hold('x')), { kind: 'settle_crossing', ...ORIGIN, posts: true });
  log.upgrade();
  log.add(pay('y'));
});

const UNFUNDED = linked('order', pay('x', '5', 'e'), pay('y', '5', 'e'));

const PARTITIONS: ShortHistory[] = [
  single(4, 'a payee that a reservation opens', reserve(pay('x', '8', 'a', 'new'))),
  single(4, 'a leg after a refused leg', openAccount('e'), ...UNFUNDED.map((leg) => start(leg))),
  single(4, 'the id of a local transaction', ...PAYMENTS, ...linked('order', pay('z')).map((leg) => start(leg))),
  single(
    4,
    'a local refund by cross-partition steps',
    pay('x'),
    start(reversal({ id: 'refund', to: 'x', from: 'b', payee: 'a' }), { to: 0 }),
  ),
  single(
    4,
    'a refused leg that is proposed again',
    openAccount('e'),
    ...[9, 20].map((offset) =>
      start(UNFUNDED[0]!, {
        multiPayer: { digest: DIGEST, proposal: { partition: 2, start: offset, oldest: 9, subject: '' } },
      }),
    ),
  ),
  INCOMING_HOLD,
  single(
    6,
    'a forced post that names a locked account',
    hold('x'),
    update('c', { min: '0' }),
    { kind: 'lock_rows', epoch: 1, sequence: 1, keys: [accountLockKey('c')], uses: Buffer.of(Use.CREDIT) },
    force('post', 'x', { ...PARTIES, debit: { name: 'c' } }),
  ),
  withUpgrade(6, 7, 'the name of an in-transit account', (log) => {
    log.add(openAccount('in-transit:0:1:USD'));
    log.upgrade({ isPartitioned: true });
    log.add(start(pay('x'), { isThreeStep: true }), openAccount('in-transit:0:2:USD'));
  }),
  {
    version: 7,
    title: 'a delivery that lacks a record',
    write(log) {
      const sides = { isStored: true, hasDebit: true, hasCredit: true, ledger: 1, amount: 500n, moved: 500n };
      const effect = {
        result: ResultCode.OK,
        ...sides,
        detail: 0,
        pending: 0n,
        transactionNote: NO_BYTES,
        splitNote: NO_BYTES,
      };
      log.add({ kind: 'apply_round', number: 1, time: 0, effects: [effect, effect], movedIds: [] }, pay('x'));
    },
  },
];

const spend = (id: string, text: string, grants: string[], fields: Partial<SplitRequest> = {}, order = {}) => {
  const request = sendRequest(id, text, fields);
  return recordsOf({ ...request, order: { ...withGrants(request.order, grants), ...order } });
};
const PACK = [openAccount('o'), openGrant('o:pack'), pay('buy', '50', 'a', 'o:pack')];
const MANY_GRANTS = Array.from({ length: 101 }, (_, i) => `o:${i}`);
const [CLOSE, REOPEN] = [true, false].map((closed) => update('o:pack', { closed })) as [Command, Command];
const EXPIRED_PACK = [openAccount('o'), openGrant('o:pack', { expiresAt: 2 }), pay('buy', '50', 'a', 'o:pack')];

const GRANTS: ShortHistory[] = [
  single(9, 'all from an overdraft', openAccount('e', { min: '-9' }), ...spend('x', 'all: e → b', [])),
  single(9, 'keep with grants', ...PACK, ...spend('x', 'all: o grants keep 0 → b', ['o:pack'])),
  single(9, 'a list of more than 100 grants', ...PACK, ...spend('x', '1: o grants → b', ['o:pack', ...MANY_GRANTS])),
  single(9, 'a forced debit of a grant', ...PACK, having(pay('x', '60', 'o:pack'), { force: true })),
  single(
    9,
    'an owner that pays for its grant',
    ...PACK,
    ...spend('x', '60: o:pack → b', [], { force: true }, { covers: [{ grant: 'o:pack', owner: 'o' }] }),
  ),
  single(9, 'a grant without a minimum', openGrant('a:pack', {}, { min: 'none' })),
  single(9, "a change of a grant's minimum", ...PACK, update('o:pack', { min: '-1' })),
  single(
    9,
    'a grant in a ledger with an overdraft',
    having(createLedger('EUR'), { defaultMinBalance: -900n }),
    openAccount('o', { ledger: 'EUR' }),
    openGrant('o:pack', {}, { ledger: 'EUR' }),
  ),
  single(9, 'late usage', ...EXPIRED_PACK, ...spend('x', '1: o grants → b', ['o:pack'], { effectiveTime: 1 })),
  {
    version: 9,
    title: 'a grant that expires between the usage and its send',
    write(log) {
      log.add(openAccount('o'), openGrant('o:pack', { expiresAt: 2_500_000 }), pay('buy', '50', 'a', 'o:pack'));
      log.add(...spend('x', '1: o grants → b', ['o:pack'], { effectiveTime: 1 }));
      log.add(openGrant('o:next'));
    },
  },
  single(9, 'a closed grant among 100', ...PACK, CLOSE, ...MANY_GRANTS.map((name) => openGrant(name)), REOPEN),
  single(
    9,
    "an owner's spending limit",
    ...PACK,
    having(update('o', {}), LIMITS),
    ...spend('x', '40: o grants → b', ['o:pack']),
  ),
  single(
    9,
    'an opening beside a locked grant',
    ...PACK,
    { kind: 'lock_rows', epoch: 1, sequence: 1, keys: [accountLockKey('o:pack')], uses: Buffer.of(Use.EXCLUSIVE) },
    openGrant('o:next'),
  ),
  single(
    9,
    'the balances of a refund to a grant',
    ...PACK,
    ...linked('job', pay('x', '5', 'o:pack')),
    ...recordsOf({
      ...sendRequest('refund', 'all: a → b', { returnBalances: true }),
      order: {
        action: 'reverse',
        transaction: idOf('job'),
        keepRest: false,
        targets: [{ id: idOf('x'), leg: 0, debit: 'b', credit: 'o:pack' }],
      },
    }),
  ),
  withUpgrade(8, 9, 'a grant that was opened without a minimum', (log) => {
    log.add(openGrant('a:pack', {}, { min: 'none' }));
    log.upgrade();
    log.add(pay('x', '5', 'a:pack'));
  }),
];

function settlement(cost: string): Command[] {
  const send = sendRequest('settlement', `${cost}: a → b`, { ledger: 'USD', force: true });
  const post = (followUp('post', HOLDS, { perPayee: true })[0] as SplitCommand).request!.order as FollowUp;
  return recordsOf({ ...send, order: { ...send.order, settles: { ...post, reservedAt: 1, inheritedKeys: [] } } });
}

const SETTLEMENTS: ShortHistory[] = [
  single(9, 'a settlement', ...HOLDS, ...settlement('20')),
  single(9, 'the sender of a send without transfers', ...recordsOf(sendRequest('empty', 'hold all: a max 0 → b'))),
];

const TENANT = { guard: { obeysLocks: true } };
const MANY_NAMES = Array.from({ length: 1_001 }, (_, i) => `n${i}`);

const LOCKS_AND_NOTES: ShortHistory[] = [
  single(10, 'a second freeze', change({ frozen: 'debits' }), change({ frozen: 'credits', keptSide: 'debits' })),
  single(10, 'limits that keep the others', change({ ...LIMITS, guard: { keepsLimits: true } })),
  single(9, 'the close of a locked account', change({ limitsLocked: true }), change({ closed: true, ...TENANT })),
  single(
    9,
    'a chart beside very many locked accounts',
    ...MANY_NAMES.flatMap((name) => [openAccount(name), having(update(name, {}), { limitsLocked: true })]),
    having(chart(LIMITS), TENANT),
  ),
  single(9, 'labels that are changed twice', change(LABELS), change({ labels: { order: '2' } })),
];

const ON_UNLIMITED = [{ account: 'a', test: 'available_gte', value: '1000', number: 1 }];
const CONDITIONS = [single(9, 'a condition without a minimum', having(pay('x'), { conditions: ON_UNLIMITED }))];

const DELAYED_SALE = linked('order', pay('x'), pending({ id: 'delay', from: 'b', to: 'a', amount: '4' }));
const UNPLANNED_REFUND = having(reversal({ id: 'refund', to: 'x' }), { isUnplanned: true });
const [KNOWN_UUID, CLAIM] = [uuid(7), { kind: 'claim_id', from: 0, to: 1, generation: 0 } as const];
const claim = (isTransaction: boolean, to = 1): Command => ({ ...CLAIM, id: idOf('order'), isTransaction, to });

function inEntries(title: string, ...entries: Command[][]): ShortHistory {
  const write = (log: ShortLog): void => {
    for (const commands of entries)
      log.addPayload(chunkOf(...commands), commands[0]!.kind === 'claim_id' ? 'system' : 'records');
  };
  return { version: 10, title, write };
}

const KINDS_AND_EXPIRIES: ShortHistory[] = [
  single(10, 'a transfer with the id of a transaction', ...PAYMENTS, pay('order')),
  single(10, 'a transaction with the id of a transfer', pay('order'), ...PAYMENTS),
  single(10, 'a send with the id of a transfer', pay('order'), ...recordsOf(sendRequest('order', '5: a → b'))),
  {
    version: 10,
    title: 'a packed row with the id of a transaction of its batch',
    write: (log) =>
      log.addPayload(
        Buffer.concat([chunkOf(...linked(KNOWN_UUID, pay('x'))), encodeRows(encodePackedRows([packed(7, 1, 2, 5n)]))]),
      ),
  },
  inEntries('a transfer whose id was claimed for a transaction', [claim(true)], [pay('order')]),
  inEntries('claims of one id for both kinds', [claim(true)], [claim(false, 2)], [pay('order')]),
  inEntries('a claim of the id of a transaction for a transfer', PAYMENTS, [claim(false)]),
  withUpgrade(9, 10, 'retries of both kinds under one old id, and a new request', (log) => {
    log.add(pay('order'), ...PAYMENTS);
    log.upgrade();
    log.add(pay('order'), ...PAYMENTS, ...linked('x', pay('z')));
  }),
  single(10, 'a payment from an expired grant', ...EXPIRED_PACK, pay('x', '5', 'o:pack')),
  single(
    10,
    'a copied payment from an expired grant',
    ...EXPIRED_PACK,
    having(pay('x', '5', 'o:pack'), { isLeg: true }),
  ),
  single(10, 'an expired grant as the first source', ...EXPIRED_PACK, ...spend('x', '1: o:pack, a → b', [])),
  single(
    10,
    'a refund of one transfer that releases a hold',
    ...DELAYED_SALE,
    ...followUp('refund', DELAYED_SALE.slice(0, 1), { ...REFUND, isSingle: true, listedHolds: [DELAY] }),
  ),
  single(10, 'a refund whose sale was unknown and has a hold', ...DELAYED_SALE, UNPLANNED_REFUND),
  single(10, 'a refund whose sale was unknown and has no hold', pay('x'), UNPLANNED_REFUND),
  {
    version: 10,
    title: 'a late position of a deleted webhook',
    write: (log) =>
      log.addPayload(
        chunkOf({ kind: 'commit_positions', consumer: 'webhook.gone', stream: '', positions: [] }),
        'system',
      ),
  },
];

export const SHORT_HISTORIES = [
  ...GRANTS,
  ...NEW_FIELDS,
  ...CAPTURES_AND_REFUNDS,
  ...PARTS,
  ...PARTITIONS,
  ...LOCKS_AND_NOTES,
  ...SETTLEMENTS,
  ...CONDITIONS,
  ...KINDS_AND_EXPIRIES,
];

/** Returns the logs of a history under the version before its own, under its own, and under each later one. */
export function logsOf(history: ShortHistory): Omit<RecordedLog, 'results'>[] {
  const versions = Array.from({ length: NEWEST_RULES_VERSION }, (_, index) => index + 1).slice(history.version - 2);
  return versions.map((rules) => ({
    title: `${history.title}, under version ${rules}`,
    entries: entriesOf(history, rules),
  }));
}
