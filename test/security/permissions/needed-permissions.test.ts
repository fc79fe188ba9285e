/** A write needs exactly the permissions that docs/permissions.md lists, on every path to its authorization. */
import { type Command } from '../../../src/ledger/commands/commands';
import { normaliseId } from '../../../src/ledger/commands/identifiers';
import { type LedgerReader } from '../../../src/ledger/reader';
import { UTC } from '../../../src/ledger/spending/calendar';
import { type Access } from '../../../src/security/access';
import { Policy } from '../../../src/security/permissions/policy';
import {
  authorizeCalls,
  authorizeDryRun,
  authorizeRows,
  authorizeWrites,
  type AuthorizationState,
  type Writes,
} from '../../../src/security/permissions/write-authorization';
import { RefusedError } from '../../../src/security/refused';
import {
  adjust,
  createLedger,
  LedgerUnderTest,
  openAccount,
  packed,
  pending,
  post,
  reversal,
  transfer,
  update,
  voids,
} from '../../ledger/ledger-under-test';
import { recordsOf, sendOf } from '../../ledger/money-flows/flow-drawer';
import { accessUnder } from '../../support/policy-access';
import { encodePackedRows } from '../../support/record-bytes';

/** The commands of a call, and the permissions that it needs, such as `debit a`. */
type Need = readonly [commands: Command[], ...permissions: string[]];

const changed = (command: Command, fields: object): Command => ({ ...command, ...fields });
const pay = (from: string | number, to: string | number, fields = {}): Command =>
  changed(transfer({ id: 'new', from, to, amount: '1' }), fields);
const send = (from: string, to: string, fields = {}): Command[] => recordsOf({ ...sendOf(from, to, '1'), ...fields });
const relabel = (change: Record<string, string>): Command[] => [
  { kind: 'label_transfer', id: normaliseId('held')!, change },
];
const writesOf = (commands: Command[]): Writes => ({ commands, lookedUp: [] });

/** The settings of an account, and the sides on which they limit it. */
const LIMITS: Record<string, [object, ...string[]]> = {
  min: [{ min: { kind: 'given', text: '-5' } }, 'debit'],
  max: [{ max: { kind: 'given', text: '5' } }, 'credit'],
  spending: [{ spendingLimits: [{ per: 'day', count: 1, zone: UTC }] }, 'debit'],
  debits: [{ frozen: 'debits' }, 'debit'],
  credits: [{ frozen: 'credits' }, 'credit'],
  all: [{ frozen: 'all' }, 'debit', 'credit'],
};
const NAMES = ['a', 'b', 'c', 'taken', ...Object.keys(LIMITS)];
const [current, stale, empty] = [new LedgerUnderTest(), new LedgerUnderTest(), new LedgerUnderTest(undefined, 1)];
for (const ledger of [current, stale])
  ledger.do(
    createLedger('USD', { autoOpen: true, min: undefined }),
    createLedger('EUR'),
    ...NAMES.map((name) => openAccount(name)),
  );
current.do(
  pending({ id: 'held', from: 'a', to: 'b', amount: '5' }),
  changed(transfer({ id: 'forced', from: 'all', to: 'b', amount: '1' }), { force: true }),
  ...Object.entries(LIMITS).map(([name, [fields]]) => changed(update(name, {}), fields)),
);

const AB = ['debit a', 'credit b'];
const refsOf = (name: string): (string | number)[] => [name, current.handle(name)];
const payments = (from: string, to: string, fields: object): Command[][] => [
  [pay(from, to, fields)],
  [pay(current.handle(from), current.handle(to), fields)],
  send(from, to, fields),
];
const all = (calls: Command[][], ...permissions: string[]): Need[] => calls.map((call) => [call, ...permissions]);
const referring = [post, voids, adjust, reversal].flatMap((refer): Need[] => {
  const [from, into] = refer === reversal ? ['b', 'a'] : ['a', 'b'];
  const [debit, credit, sides] = [{ name: from }, { name: into }, [`debit ${from}`, `credit ${into}`]];
  return [{}, { debit }, { credit }, { debit, credit }].flatMap((named): Need[] => [
    [[changed(refer({ id: 'r', to: 'held' }), named)], ...sides],
    [[pay('a', 'b'), changed(refer({ id: 'r', to: 'new' }), named)], ...AB, ...sides],
  ]);
});
const TARGETS = [{ id: normaliseId('held')!, debit: 'a', credit: 'b', leg: 0 }];
const CAPTURE = { order: { action: 'post', transaction: normaliseId('order')!, keepRest: false, targets: TARGETS } };
const POST = post({ id: 'r', to: 'held' });
const NEEDS: Record<string, Need[]> = {
  payments: [
    [
      send('a', 'b', { order: { ...CAPTURE.order, targets: [...TARGETS, { ...TARGETS[0], credit: 'c', leg: 1 }] } }),
      ...AB,
      'credit c',
    ],
    ...all([...payments('a', 'b', {}), ...payments('a', 'b', { ledger: 'USD' }), send('a', 'b', CAPTURE)], ...AB),
    ...all(payments('a', 'b', { conditions: [{ account: 'c' }] }), ...AB, 'read c'),
  ],
  references: [
    ...referring,
    [[pay('a', 'c'), changed(POST, { debit: { name: 'c' } })], ...AB, 'credit c', 'debit c'],
    [[changed(POST, { credit: { name: 'c' } })], 'debit a', 'credit c'],
    [[POST, reversal({ id: 's', to: 'r' })], ...AB, 'debit b', 'credit a'],
    [[pay('a', 'b'), pay('a', 'c'), reversal({ id: 's', to: 'new' })], ...AB, 'credit c', 'debit b', 'credit a'],
  ],
  openings: [
    ...all(
      [post, voids, adjust, reversal].map((refer) => [
        refer({ id: 'r', to: 'held', ledger: 'USD', from: 'a', payee: 'reserved' }),
      ]),
      'debit a',
      'credit *',
    ),
    [[openAccount('fresh')], 'open fresh'],
    [[update('a', { closed: true })], 'open a'],
    ...all(payments('a', 'taken', { ledger: 'USD' }), 'debit a', 'credit *'),
    ...all(
      [[pay('a', 'reserved', { ledger: 'USD' })], send('a', 'reserved', { ledger: 'USD' })],
      'debit a',
      'credit *',
      'open reserved',
    ),
    [
      [changed(POST, { force: true, ledger: 'USD', debit: { name: 'a' }, credit: { name: 'reserved' } })],
      'debit a',
      'credit *',
      'open reserved',
      'force a',
    ],
    ...['freezeLocked', 'limitsLocked'].flatMap((lock) =>
      all(
        [true, false].map((value) => [changed(update('a', {}), { [lock]: value })]),
        'open a',
        'admin *',
      ),
    ),
  ],
  labels: [
    ...all(
      [
        relabel({ note: 'x' }),
        relabel({ 'reconciled:': 'distant date' }),
        ...payments('a', 'b', { labels: { note: 'x' } }),
      ],
      ...AB,
    ),
    ...all(
      [relabel({ 'reconciled:': 'x' }), ...payments('a', 'b', { labels: { 'reconciled:': 'x' } })],
      ...AB,
      'read a',
      'read b',
    ),
    ...['reconciled', 'reconciled-on'].flatMap((key) =>
      ['a', 'b'].flatMap((name, side) => {
        const match = { [`${key}:${name}`]: 'x' };
        const labels = { ...match, note: 'distant date' };
        return [
          ...all([relabel(match), relabel({ ...match, 'reconciled:': 'distant date' })], AB[side]!, `read ${name}`),
          ...all(
            [relabel(labels), [changed(POST, { labels })], ...payments('a', 'b', { labels })],
            ...AB,
            `read ${name}`,
          ),
        ];
      }),
    ),
  ],
  'forced payments': [
    ...all([[changed(POST, { force: true })], send('a', 'b', { ...CAPTURE, force: true })], ...AB, 'force a'),
    [[pay('all', 'b', { id: normaliseId('forced'), force: true })], 'debit all', 'credit b'],
    [[pay('a', 'b'), pay('all', 'b', { id: normaliseId('held'), force: true })], ...AB, 'debit all', 'force all'],
    [[pay('fresh', 'b', { ledger: 'USD', force: true })], 'debit fresh', 'credit b', 'force fresh'],
    ...Object.entries(LIMITS).flatMap(([name, [, ...sides]]) => {
      const force = (side: string): string[] => (sides.includes(side) ? [`force ${name}`] : []);
      return [
        ...all(payments(name, 'b', { force: true }), `debit ${name}`, 'credit b', ...force('debit')),
        ...all(payments('a', name, { force: true }), 'debit a', `credit ${name}`, ...force('credit')),
      ];
    }),
  ],
};

/** Every caller may force an unrelated account, and another tenant has two names. */
function accessWith(permissions: readonly string[]): Access {
  const lines = [...permissions, 'force unrelated'].map((permission) => {
    const [action, name] = permission.split(' ');
    if (action === 'debit' || action === 'credit') return `p, caller, ${action}/USD/${name}, transfer`;
    return `p, caller, ${name === '*' ? name : `account/USD/${name}`}, ${action}`;
  });
  const others = ['taken', 'reserved'].flatMap((name) => [
    `p, other, account/USD/${name}, open`,
    `p, other, debit/USD/${name}, transfer`,
  ]);
  return accessUnder(Policy.parse([...lines, ...others].join('\n')), 'caller');
}

/** A node that has the given state until it catches up. */
function nodeAt({ state: { reader } }: LedgerUnderTest): AuthorizationState {
  const lookUp = async <T>(read: (reader: LedgerReader) => T): Promise<T> => read(reader);
  return {
    lookUp,
    readCurrent: lookUp,
    prefetch: (touch) => touch(reader),
    catchUp: async () => void (reader = current.state.reader),
  };
}

async function answerOf<T>(authorize: () => T | Promise<T>): Promise<T | RefusedError> {
  try {
    return await authorize();
  } catch (error) {
    if (error instanceof RefusedError) return error;
    throw error;
  }
}

const decide = (access: Access, commands: Command[], ledger = current): Promise<readonly Command[] | RefusedError> =>
  answerOf(() => authorizeWrites(access, writesOf(commands), nodeAt(ledger)));

describe.each(Object.entries(NEEDS))('%s', (kind, needs) => {
  test('need each of their permissions and no other, also on a lagging node and with cached decisions', async () => {
    for (const [commands, ...needed] of needs) {
      // A change of labels reads its transfer before it is authorized.
      const ledgers = commands[0]!.kind === 'label_transfer' ? [current] : [empty, stale, current];
      for (const missing of [undefined, ...needed]) {
        const granted = needed.filter((one) => one !== missing);
        const broad = missing && /^(read|force|admin)/.test(missing) ? 'transfer *' : 'read *';
        const answers = [await decide(accessWith([...granted, broad]), commands)];
        const access = accessWith(granted);
        for (const ledger of ledgers) answers.push(await decide(access, commands, ledger));
        expect([commands, missing, answers.map(Array.isArray)]).toEqual([
          commands,
          missing,
          answers.map(() => !missing),
        ]);
      }
    }
  });

  test('need to read each of their accounts in a dry run', async () => {
    for (const [commands, ...needed] of needs.filter((need) => !/\*|fresh/.test(need.slice(1).map(String).join()))) {
      const reads = [...new Set(needed.map((one) => one.replace(/\w+/, 'read')))];
      for (const missing of [undefined, ...reads]) {
        const access = accessWith([...needed, ...reads].filter((one) => one !== missing));
        await decide(access, commands);
        const answer = await answerOf(() => authorizeDryRun(access, writesOf(commands), current.state.reader));
        expect([commands, missing, Array.isArray(answer)]).toEqual([commands, missing, !missing]);
      }
    }
  });

  test('get the same answer alone and among other calls', async () => {
    const calls = needs.flatMap(([commands]) => [commands, [post({ id: 'late', to: 'new' })]]);
    const access = accessWith([...AB, 'open a', 'read a']);
    const alone = await Promise.all(calls.map((commands) => decide(access, commands)));
    expect(await authorizeCalls(access, calls.map(writesOf), nodeAt(kind === 'labels' ? current : stale))).toEqual(
      alone,
    );
  });

  test('prefetch every account that they need', async () => {
    for (const [commands, ...needed] of needs) {
      const keysOf = (read: (reader: LedgerReader) => unknown): unknown[] => {
        const [{ reader }, keys] = [current.state, [] as unknown[]];
        const noting = (method: 'account' | 'accountByHandle') => ({
          value: (key: never) => (keys.push(reader[method](key)?.name), reader[method](key)),
        });
        read(Object.create(reader, { account: noting('account'), accountByHandle: noting('accountByHandle') }));
        return keys;
      };
      const fetched: unknown[] = [];
      const node: AuthorizationState = { ...nodeAt(current), prefetch: (touch) => void fetched.push(...keysOf(touch)) };
      const names = needed.map((one) => one.split(' ')[1]!).filter((name) => NAMES.includes(name));
      await authorizeWrites(accessWith(needed), writesOf(commands), node);
      expect(fetched.splice(0)).toEqual(expect.arrayContaining(names));
      await authorizeCalls(accessWith(needed), [writesOf(commands)], node);
      expect(fetched).toEqual(expect.arrayContaining(names));
    }
  });
});

test('every setting obeys the locks, unless an administrator changes it', async () => {
  for (const fields of [{}, ...Object.values(LIMITS).map(([settings]) => settings)])
    for (const command of [update('a', {}), ...('frozen' in fields ? [] : [openAccount('a')])])
      for (const ledger of [empty, current]) {
        const request = changed(command, fields);
        const guarded = Object.keys(fields).length > 0 ? changed(request, { guard: { obeysLocks: true } }) : request;
        expect(await decide(accessWith(['open *']), [request], ledger)).toEqual([guarded]);
        expect(await decide(accessWith(['open *', 'admin *']), [request], ledger)).toEqual([request]);
      }
});

test('a refusal shows the ledger of an account only to a caller who may read it', async () => {
  for (const ledger of ['', 'USD', 'EUR']) {
    const refusalOf = async (payer: string | number, ...permissions: string[]): Promise<string> =>
      ((await decide(accessWith(permissions), [pay(payer, 'b', { ledger })])) as RefusedError).message;
    for (const name of ['a', 'unknown']) expect(await refusalOf(name)).toContain(`debit/${ledger || '*'}/${name}`);
    for (const handle of [current.handle('a'), 999]) expect(await refusalOf(handle)).toContain(`debit/#${handle}`);
    expect(await refusalOf('a', 'read a')).toContain('debit/USD/a');
  }
});

test('a caller who may pay everybody may name unknown accounts, but not reconcile them', async () => {
  for (const payee of [...refsOf('b'), 'unknown', 999])
    for (const ledger of ['', 'USD']) {
      const access = accessWith(['transfer *', 'read a']);
      expect(await decide(access, [pay('a', payee, { ledger, force: true })])).toHaveLength(1);
      const labels = { 'reconciled:b': 'x', 'reconciled:unknown': 'x' };
      expect(await decide(access, [pay('a', payee, { ledger, labels })])).toBeInstanceOf(RefusedError);
    }
});

test('packed rows need both sides of every row', async () => {
  const [a, b, c] = [current.handle('a'), current.handle('b'), current.handle('c')];
  const [rows, needed] = [encodePackedRows([packed(1, a, b, 1n), packed(2, b, c, 1n)]), [...AB, 'debit b', 'credit c']];
  for (const missing of [undefined, ...needed]) {
    const access = accessWith(needed.filter((one) => one !== missing));
    for (const ledger of [empty, current])
      expect(await answerOf(() => authorizeRows(access, rows, nodeAt(ledger)))).toEqual(
        missing && expect.any(RefusedError),
      );
  }
});
