/** What is logged and stored of a split: its records, the note for retries, and the refusal in the history. */
import { hash } from 'node:crypto';
import { decodeCommand, encodeCommand, encodeCommands } from '../../../src/ledger/codecs/command-codec';
import { idFieldsOf, TransferFields } from '../../../src/ledger/codecs/transfer-fields';
import { type Command, type TransferCommand } from '../../../src/ledger/commands/commands';
import {
  type Condition,
  decodeConditions,
  encodeConditions,
  hasDeferredCondition,
  immediateConditions,
  isConditionValue,
} from '../../../src/ledger/commands/conditions';
import { normaliseId } from '../../../src/ledger/commands/identifiers';
import { ResultCode, resultName } from '../../../src/ledger/commands/result-codes';
import { type FollowUp, type Send, type SplitRequest } from '../../../src/ledger/commands/split-command';
import { OUTCOME_ROW_BYTES } from '../../../src/ledger/records/outcome-row';
import { decodeLogRecord } from '../../../src/ledger/records/record-value';
import { DecodedLeg } from '../../../src/ledger/splits/decoded-leg';
import { loadLeg } from '../../../src/ledger/splits/leg-fields';
import { splitRecordsAt } from '../../../src/ledger/splits/split-rules';
import { NoteKind } from '../../../src/ledger/tables/note-table';
import { decidedRecord } from '../../../src/ledger/splits/leg-records';
import { refusedSend } from '../../../src/ledger/splits/refused-send';
import {
  legCommand,
  namedPayersOf,
  payeesOf,
  payersOf,
  sendLegSelector,
  targetLegSelector,
} from '../../../src/ledger/splits/split';
import { readSplitRecord, requestDigest } from '../../../src/ledger/splits/split-codec';
import { decodeSplitNote, encodeSplitNote, placedSplitNote } from '../../../src/ledger/splits/split-note';
import { encodeValues, iterateChunks, RecordType, withSubject } from '../../../src/log/chunk';
import {
  adjust,
  createLedger,
  LedgerUnderTest,
  linked,
  openAccount,
  pending,
  post,
  transfer,
  uuid,
} from '../ledger-under-test';
import { publishedCodec } from '../published-codec';
import { recordsOf, sendOf } from './flow-drawer';

const idOf = (text: string) => normaliseId(text)!;
const CONDITIONS: Condition[] = [
  { account: 'a', test: 'posted_lte', value: '-1.5', number: 1 },
  { account: 'b', test: 'version', value: '7', number: 32, partition: 0 },
  { account: 'c', test: 'available_gte', value: '2', number: 3, partition: 65_535 },
];
const SEND: Send = {
  action: 'send',
  sources: [
    { account: 'a', max: '1', keep: '-2' },
    { account: 'b', max: '3', keep: '4' },
  ],
  destinations: [
    { account: 'c', amount: '5', share: undefined, max: '6' },
    { account: 'd', amount: undefined, share: '1/7', max: '8' },
  ],
  isPending: true,
  timeoutMs: 9,
};
const WITH_GRANTS: Send = {
  ...SEND,
  sources: [
    ...SEND.sources,
    { account: 'c7', max: undefined, grants: true },
    ...['c7:may', 'c7:june'].map((account) => ({ account, max: undefined, isListed: true }) as const),
  ],
  destinations: ['0', '-1.5'].map((upTo) => ({ account: `to ${upTo}`, amount: undefined, share: undefined, upTo })),
};
const REFUND: FollowUp = {
  action: 'reverse',
  transaction: idOf('order'),
  targets: [
    { id: idOf('first'), leg: 2, debit: 'a', credit: 'c' },
    { id: idOf('second'), leg: 3, debit: 'b', credit: 'd', step: 8 },
  ],
  keepRest: true,
  openHolds: [4n, 5n].map((amount) => ({ id: idOf(`open ${amount}`), amount })),
  listedHolds: [
    { id: idOf('listed 6'), postCount: 6 },
    { id: idOf('listed 7'), postCount: 7, debit: 'e', credit: 'f' },
  ],
  isRecharge: true,
  share: '1/8',
  inOrder: true,
};
const BARE = sendOf('a', 'b', '1');
const FULL: SplitRequest = {
  id: idOf('send'),
  order: SEND,
  amount: '10',
  ledger: 'USD',
  code: 2 ** 32 - 1,
  userData: 12n,
  metadata: Buffer.from('13'),
  effectiveTime: 14,
  labels: { order: '15' },
  conditions: CONDITIONS,
  force: true,
  unforcedAccounts: new Set(['a', 'd']),
  partitions: { from: 1, to: [2, 3] },
  mayWait: true,
  resultWithoutLegs: ResultCode.OK,
};

const decoded = (request: SplitRequest) => recordsOf(request).map((record) => decodeCommand(encodeCommand(record)));

test.each<[string, SplitRequest]>([
  ['the smallest send', BARE],
  ['a send with everything', FULL],
  ['a send with the other flags', { ...BARE, returnBalances: true, resultWithoutLegs: ResultCode.INSUFFICIENT_FUNDS }],
  ['a forced send', { ...BARE, force: true, unforcedAccounts: new Set(['b']) }],
  ['a send with bounds of zero', { ...BARE, order: { ...SEND, sources: [{ account: 'a', max: '0', keep: '0' }] } }],
  [
    'a send to a maximum',
    { ...BARE, order: { ...SEND, destinations: [{ account: 'c', amount: undefined, share: undefined, max: '1' }] } },
  ],
  ['a send with grants and up_to', { ...BARE, order: WITH_GRANTS }],
  ['a refund per payee', { ...BARE, amount: undefined, order: { ...REFUND, inOrder: undefined, perPayee: true } }],
  ['a refund in one ledger', { ...BARE, order: { ...REFUND, share: undefined, amountLedger: 'EUR' } }],
  ['a send that may wait', { ...BARE, mayWait: true }],
  ['a send that lists its refusal', { ...BARE, listsRefusal: true }],
  ['a refund with everything', { ...FULL, order: REFUND, amount: undefined }],
  [
    'the smallest post',
    { ...BARE, order: { action: 'post', transaction: idOf('order'), targets: REFUND.targets, keepRest: false } },
  ],
])('%s is decoded as it was written', (_, request) => {
  expect(decoded(request)).toEqual(recordsOf(request));
});

describe('a record is malformed', () => {
  const party = { account: 'a', amount: '1' };
  const send = { id: 'send', sources: [{ account: 'a' }], destinations: [party] };
  const target = { id: 'first', debit_account: 'a', credit_account: 'b' };
  const refund = { id: 'refund', action: 3, transaction: 'order', targets: [target] };
  const condition = { account: 'a', value: '1', number: 1 };
  const sizeOf = ({ sources = [], listed_grants = [], destinations = [], targets }: any): number =>
    targets?.length ?? sources.length + listed_grants.length + destinations.length - 1;
  const encoded = (request: object, fields = {}): Buffer =>
    publishedCodec.encode({ split: { id: Buffer.alloc(16, 1), size: sizeOf(request), request, ...fields } });
  const isValid = (request: object, fields = {}): boolean => decodeCommand(encoded(request, fields)) !== undefined;
  const UNSAFE = String(2n ** 53n);
  const owner = { account: 'c7', grants: true };
  const grantSend = { ...send, sources: [owner], listed_grants: ['c7:may'] };

  test.each<object>([
    { id: '' },
    { action: 4 },
    { amount: '0' },
    { amount: 'x' },
    { effective_time: UNSAFE },
    { timeout_ms: UNSAFE },
    { share: '1/2' },
    { in_order: true },
    { per_payee: true },
    { single: true },
    { listed_holds: [{ id: 'a' }] },
    { unforced_accounts: ['a'] },
    { partitions: [1] },
    { partitions: [1, 2, 3] },
    { result_without_legs: 70 },
    { result_without_legs: 51 },
    ...[{ account: '' }, { max: 'x' }, { keep: 'x' }].map((flaw) => ({
      sources: [{ account: 'a' }, { account: 'b', ...flaw }],
    })),
    ...[{ account: '' }, { amount: 'x' }, { amount: '' }, { share: '1/2' }, { max: 'x' }].map((flaw) => ({
      destinations: [party, { ...party, ...flaw }],
    })),
    ...[{ test: 5 }, { value: '1.' }, { number: 0 }, { number: 33 }, { partition: 65_537 }].map((flaw) => ({
      conditions: { conditions: [condition, { ...condition, ...flaw }] },
    })),
    { conditions: { conditions: Array(33).fill(condition) } },
    { sources: [], destinations: [party, party] },
    { labels: { own: [{ key: '' }] } },
    { amount: '1', amount_ledger: 'USD' },
    { listed_grants: ['c7:may'] },
    { sources: [owner, owner] },
    { sources: [owner, owner], listed_grants: ['c7:may'] },
    { sources: [owner], listed_grants: ['c7:may', ''] },
    ...[{ grants: false }, { max: '1' }, { keep: 'x' }].map((flaw) => ({ sources: [{ ...owner, ...flaw }] })),
    ...['', 'x', '--1', '1-'].map((up_to) => ({ destinations: [{ ...party, up_to }] })),
  ])('if a send has %j', (flaw) => {
    expect([isValid(send), isValid({ ...send, ...flaw })]).toEqual([true, false]);
  });

  test.each<object>([
    { transaction: '' },
    { action: 4 },
    { share: '0/1' },
    { share: 'x' },
    { share: '1/2', amount: '1' },
    { amount_ledger: 'USD' },
    { per_payee: false },
    { per_payee: true, in_order: true },
    { recharge: false },
    { single: false },
    { single: true, share: '1/2' },
    { single: true, action: 1 },
    { targets: [{ ...target, step: 0 }] },
    ...[{ debit_account: 'a' }, { credit_account: 'a' }].map((side) => ({ listed_holds: [{ id: 'a', ...side }] })),
    ...['', 'U S D'].map((amount_ledger) => ({ amount: '1', amount_ledger })),
    { listed_grants: ['c7:may'] },
    { partitions: [1] },
    ...[{ id: '' }, { debit_account: '' }, { credit_account: '' }].map((flaw) => ({
      targets: [target, { ...target, ...flaw }],
    })),
    ...[
      { id: '', amount: '1' },
      { id: 'a', amount: '1.5' },
    ].map((hold) => ({ open_holds: [hold] })),
    ...[{ id: '' }, { id: 'a', post_count: UNSAFE }].map((hold) => ({ listed_holds: [hold] })),
  ])('if a refund has %j', (flaw) => {
    expect([isValid(refund), isValid({ ...refund, ...flaw })]).toEqual([true, false]);
  });

  test.each<object>([
    { ...send, listed_grants: ['c7:may'] },
    { ...grantSend, listed_grants: [''] },
  ])('if it reserves no record for the invalid list of grants in %j', (request) =>
    expect(isValid(request, { size: 1 })).toBe(false),
  );

  test.each<[string, number, object]>([
    ['sources', 32, send],
    ['destinations', 250, send],
    ['listed_grants', 200, grantSend],
    ['targets', 1_000, refund],
  ])('if it has more %s than %i', (list, most, request) => {
    const having = (count: number) => ({ ...request, [list]: Array(count).fill(request[list][0]) });
    expect([isValid(having(most)), isValid(having(most + 1))]).toEqual([true, false]);
  });

  test.each<object>([
    { id: Buffer.alloc(15, 1) },
    { id: undefined },
    { size: 2 },
    { index: 1, size: 2 },
    { request: undefined },
    { request: undefined, index: 2, size: 2 },
    { request: { ...send, destinations: [party, party] }, index: 1, size: 2 },
  ])('if its position is %j', (fields) => {
    expect(isValid(send, fields)).toBe(false);
  });

  test.each([
    ['an unknown field that looks like a request', '2a100a016942030a01614a060a0162120131'],
    ['a field of the wrong type', '1200'],
    ['a field that is cut off', '18'],
    ['a size of 2^32 + 1', '188180808010'],
    ['an index of 2^32', '108080808010'],
  ])('if it ends with %s', (_, hex) => {
    const split = encoded(send).subarray(3);
    const results = [split, Buffer.concat([split, Buffer.from(hex, 'hex')])].map(
      (one) => readSplitRecord(one, 0, one.length)?.size,
    );
    expect(results).toEqual([1, undefined]);
  });

  test.each([
    ['a code of 2^32', { ...send, user_data: String(2 ** 32) }, '288080', '208080'],
    [
      'a leg of 2^53',
      { ...refund, targets: [{ ...target, debit_account: 'a~~~~~~~~~' }] },
      `120a61${'7e'.repeat(9)}`,
      `12016120${'80'.repeat(7)}10`,
    ],
    ['2 for in_order', { ...refund, in_order: true }, 'c00101', 'c00102'],
    ['2 for per_payee', { ...refund, per_payee: true }, 'e00101', 'e00102'],
  ])('if its request has %s', (_, request, valid, invalid) => {
    const hex = encoded(request).toString('hex');
    expect([hex, hex.replace(valid, invalid)].map((one) => decodeCommand(Buffer.from(one, 'hex'))?.kind)).toEqual([
      'split',
      undefined,
    ]);
  });

  test('if any of its texts is not UTF-8', () => {
    const requests = [
      { ...send, id: 'é' },
      { ...send, ledger: 'é' },
      { ...send, sources: [{ account: 'aé' }] },
      { ...grantSend, listed_grants: ['c7:é'] },
      { ...send, conditions: { conditions: [{ ...condition, account: 'é' }] } },
      { ...refund, transaction: 'é' },
      { ...refund, targets: [{ ...target, credit_account: 'é' }] },
      { ...refund, open_holds: [{ id: 'é', amount: '1' }] },
      { ...refund, listed_holds: [{ id: 'é' }] },
    ];
    for (const record of requests.map((request) => encoded(request))) {
      expect(decodeCommand(record)).toBeDefined();
      record[record.indexOf('é') + 1] = 0xff;
      expect(decodeCommand(record)).toBeUndefined();
    }
  });

  test('if it does not follow the earlier records of its split', () => {
    const destinations = ['1/3', '1/3', '1/3'].map((share) => ({ account: 'b', amount: undefined, share }));
    const [first, second, third] = recordsOf({
      ...BARE,
      order: { ...(BARE.order as Send), destinations },
    });
    const other = transfer({ id: 'other', from: 'a', to: 'b', amount: '1' });
    for (const rest of [[third, second], [{ ...second, size: 2 }, third], [second, other], [second]])
      expect(LedgerUnderTest.withAccounts('a', 'b').results(first!, ...(rest as Command[]))[0]).toBe(
        'malformed_record',
      );
  });

  test('if a later record has the content of a split in the field of another command', () => {
    const [first, second, third] = recordsOf(FULL).map(encodeCommand) as [Buffer, Buffer, Buffer];
    const transferTag = encodeCommand(transfer({ id: 'other', from: 'a', to: 'b', amount: '1' })).subarray(0, 1);
    const sizes = [second, Buffer.concat([transferTag, second.subarray(2)])].map((record) => {
      const [chunk] = iterateChunks(encodeValues(RecordType.Ledger, [first, record, third]));
      return splitRecordsAt(chunk!.body, 0, 3)?.length;
    });
    expect(sizes).toEqual([3, undefined]);
  });
});

test('the digest covers exactly what a retry must repeat', () => {
  const [send, refund] = [
    { ...FULL, force: false },
    { ...FULL, order: REFUND, amount: undefined },
  ];
  const order = (request: SplitRequest, change: object) => ({ ...request, order: { ...request.order, ...change } });
  const changes = [
    { id: idOf('other') },
    { code: 1 },
    { userData: 1n },
    { metadata: Buffer.from('1') },
    { effectiveTime: 1 },
  ];
  const different = [
    ...[send, refund].flatMap((request) =>
      [{}, { force: !request.force }, ...changes].map((change) => ({ ...request, ...change })),
    ),
    { ...send, amount: '1' },
    ...[{ isPending: false }, { timeoutMs: 1 }, { sources: SEND.sources.slice(0, 1) }].map((change) =>
      order(send, change),
    ),
    ...[
      { action: 'post' },
      { transaction: idOf('other') },
      { keepRest: false },
      { share: '1/9' },
      { inOrder: undefined },
      { inOrder: undefined, perPayee: true },
      { amountLedger: 'EUR' },
      { amountLedger: 'JPY' },
    ].map((change) => order(refund, change)),
  ];
  const digestOf = (request: SplitRequest): string => requestDigest(request).toString('hex');
  expect(new Set(different.map(digestOf)).size).toBe(different.length);
  const ignored = { ledger: '', labels: undefined, conditions: [], partitions: undefined, returnBalances: true };
  expect(digestOf({ ...order(refund, { targets: [] }), ...ignored })).toBe(digestOf(refund));
  const unlisted = { ...WITH_GRANTS, sources: WITH_GRANTS.sources.slice(0, -2) };
  expect(digestOf(order(send, unlisted))).toBe(digestOf(order(send, WITH_GRANTS)));
});

test('the digest, which is stored, is the same for the bytes of a request in any encoding', () => {
  const digestIn = (split: Buffer): string =>
    requestDigest(readSplitRecord(split, 0, split.length)!.request!).toString('hex');
  const nested = (tag: string, ...parts: string[]): string =>
    tag + Buffer.of(parts.join('').length / 2).toString('hex') + parts.join('');
  const sha256 = (...parts: string[]): string => hash('sha256', Buffer.from(parts.join(''), 'hex'));
  const digestOf = (size: string, ...fields: string[]): string =>
    digestIn(Buffer.from(nested('0a', '01'.repeat(16)) + `18${size}` + nested('22', ...fields), 'hex'));
  const idField = (text: string): string => nested('0a', Buffer.from(text).toString('hex'));
  const [source, destination] = [nested('42', '0a0161'), nested('4a', '0a0162', '1a0178')];
  const [paddedSource, paddedDestination] = [nested('42', '0a0161', '1200'), nested('4a', '0a0162', '1200', '1a0178')];
  const [force, ledger] = ['a00101', nested('7a', '58')];
  const compared = [idField(uuid(1)), source, source, destination, destination, '5001'];
  const spellings = [
    compared,
    [...compared, ledger],
    compared.with(0, idField(uuid(1).toUpperCase())),
    compared.with(0, idField(uuid(1).replaceAll('-', ''))),
    compared.with(1, paddedSource),
    compared.with(3, paddedDestination),
    compared.with(5, '5002'),
    ['5001', ...compared.slice(0, -1)],
  ];
  expect(spellings.map((fields) => digestOf('03', ...fields))).toEqual(spellings.map(() => sha256(...compared)));
  expect(digestOf('03', ...compared, ledger, force)).toBe(sha256(...compared, force));
  expect(digestOf('03', ...compared.with(3, nested('4a', '0a0162', '1a01ff')))).toBe(
    sha256(...compared.with(3, nested('4a', '0a0162', '1a03efbfbd'))),
  );
  const post = [idField('post'), '1001', nested('62', '78')];
  expect(digestOf('01', ...post, nested('72', '0a0178', '120161', '1a0162'))).toBe(sha256(...post));
});

test('readers of the log get each leg of two splits in one chunk as a transfer', () => {
  const ledger = LedgerUnderTest.withAccounts('b', 'c');
  const destinations = ['b', 'c'].map((account, i) => ({ account, amount: undefined, share: `${i + 1}/3` }));
  const order = { ...(sendOf('bank', 'b', '1').order as Send), destinations };
  const payment = transfer({ id: 'plain', from: 'bank', to: 'b', amount: '1' });
  const [first, second] = ['3', '6'].map((amount) =>
    recordsOf({
      ...BARE,
      id: idOf(amount),
      order,
      amount,
      metadata: Buffer.from('abc'),
      labels: { a: 'bc', def: 'g' },
    }),
  );
  ledger.do(payment, ...first!, ...second!, payment);
  const { payload, outcomes } = ledger.batches.at(-1)!;
  const [chunk] = iterateChunks(payload);
  const read = (ordinal: number) =>
    decodeCommand(decidedRecord(chunk!, ordinal, outcomes, ordinal * OUTCOME_ROW_BYTES));
  const leg = (id: string, index: number, minor: bigint) => ({
    credit: { name: 'bc'[index] },
    amount: { minor },
    group: { id: idOf(id), index, size: 2 },
  });
  expect([2, 3, 4, 1, 5].map(read)).toMatchObject([
    leg('3', 1, 200n),
    leg('6', 0, 200n),
    leg('6', 1, 400n),
    leg('3', 0, 100n),
    payment,
  ]);
  const { reader } = ledger.state;
  const lookups = {
    ledgerCodes: () => 'USD',
    holds: () => undefined,
    accountNames: (handle: number) => reader.accountByHandle(handle)?.name,
  };
  for (const subject of ['', 'zoë']) {
    const [own] = iterateChunks(subject === '' ? payload : withSubject(payload, subject));
    const record = new DecodedLeg(
      7,
      { term: 8, time: 9 },
      { chunk: own!, ordinal: 4, outcomes, at: 4 * OUTCOME_ROW_BYTES },
      lookups,
    );
    expect([record.offset, record.term, record.timestamp, record.subject]).toEqual([7, 8, 9, subject || undefined]);
    // The fixed part, the metadata, the names in the transfer and in its outcome, and the labels.
    expect(record.decoded.estimatedBytes).toBe(160 + 3 + 2 * 5 + 7);
    expect(record.decoded).toMatchObject({
      command: leg('6', 1, 400n),
      outcome: decodeLogRecord(record.value)!.outcome!,
    });
    expect(decodeLogRecord(record.value)).toMatchObject({
      command: leg('6', 1, 400n),
      outcome: { creditAccount: 'c' },
    });
  }
});

test('a reader that gets one outcome at a time does not take the request of an earlier split', () => {
  const ledger = LedgerUnderTest.withAccounts('b', 'c');
  ledger.do(...['b', 'c'].flatMap((payee) => recordsOf({ ...sendOf('bank', payee, '1'), id: idOf(payee) })));
  const { payload, outcomes } = ledger.batches.at(-1)!;
  const [chunk] = iterateChunks(payload);
  const legs = [0, 1].map((ordinal) =>
    decodeCommand(decidedRecord(chunk!, ordinal, outcomes.subarray(ordinal * OUTCOME_ROW_BYTES), 0)),
  );
  expect(legs).toMatchObject([{ credit: { name: 'b' } }, { credit: { name: 'c' } }]);
});

test('a note keeps every byte of its numbers, and can be moved to another offset and time', () => {
  const note = {
    digest: 'abcdefghijklmnop',
    labels: Buffer.from('labels'),
    offset: 0x0102_0304_0506,
    time: 0x11_1213_1415_1617,
    legs: [0x2122, 0x2324].map((selector, i) => ({
      selector,
      amount: 0x3132_3334_3536_3738_4142_4344_4546_4748n + BigInt(i),
    })),
    result: ResultCode.CONDITION_FAILED,
    condition: 5,
  };
  const bytes = encodeSplitNote(note);
  expect(decodeSplitNote(placedSplitNote(bytes, 7, 8)!)).toEqual({ ...note, offset: 7, time: 8 });
  expect(decodeSplitNote(bytes)).toEqual(note);
  for (const legs of [[], note.legs]) {
    const short = encodeSplitNote({ ...note, legs, labels: Buffer.alloc(0) });
    const cut = [short, short.subarray(0, -1), short.subarray(0, 0)];
    expect(cut.map((one) => placedSplitNote(one, 7, 8) !== undefined)).toEqual([true, false, false]);
  }
});

test('a leg has the accounts and the partition that its selector names, and the controls of its request', () => {
  const position = { id: idOf('leg'), index: 1, size: 2 };
  const legOf = (request: SplitRequest, selector: number) => legCommand(request, { selector, amount: 5n }, position);
  const crossing = (debit: string, credit: string, to: number) => ({
    from: 1,
    to,
    transfer: { debit: { name: debit }, credit: { name: credit }, force: true },
  });
  expect([sendLegSelector(1, 0), sendLegSelector(0, 1)].map((selector) => legOf(FULL, selector))).toMatchObject([
    crossing('b', 'c', 2),
    crossing('a', 'd', 3),
  ]);
  expect(
    [targetLegSelector(0, true), targetLegSelector(1)].map((selector) => legOf({ ...FULL, order: REFUND }, selector)),
  ).toMatchObject([crossing('a', 'c', 2), crossing('b', 'd', 3)]);
  expect(legOf({ ...BARE, returnBalances: true }, 0)).toMatchObject({
    kind: 'transfer',
    returnBalances: true,
    timeoutMs: undefined,
  });
  const parties = [SEND, REFUND].map((order) => `${payersOf(order).join()} ${payeesOf(order).join()}`);
  expect(parties).toEqual(['a,b c,d', 'a,b c,d,f']);
  expect([WITH_GRANTS, REFUND].map((order) => namedPayersOf(order).join())).toEqual(['a,b,c7', 'a,b']);
});

test('deferred conditions are told from the others', () => {
  const [all, immediate] = [encodeConditions(CONDITIONS), encodeConditions(CONDITIONS.slice(0, 1))];
  expect([decodeConditions(all), immediateConditions(all)]).toStrictEqual([CONDITIONS, CONDITIONS.slice(0, 1)]);
  expect([all, immediate, Buffer.from([0xff])].map(hasDeferredCondition)).toEqual([true, false, false]);
  expect(['ff', '0a01ff'].map((hex) => decodeConditions(Buffer.from(hex, 'hex')))).toEqual([undefined, undefined]);
  expect(['-1.5', '1e3'].map(isConditionValue)).toEqual([true, false]);
});

describe('a send', () => {
  const halves = ['b', 'c'].map((account) => ({ account, amount: undefined, share: '1/2' }));
  const send = (
    from: string,
    amount: string | undefined,
    fields: Partial<SplitRequest> = {},
    to = halves,
  ): SplitRequest => {
    const sources = from.split(' ').map((account) => ({ account, max: undefined }));
    return { ...BARE, order: { ...(BARE.order as Send), sources, destinations: to }, amount, ...fields };
  };
  const prepared = (): LedgerUnderTest => {
    const ledger = LedgerUnderTest.withAccounts('a', 'b', 'c');
    ledger.do(
      createLedger('EUR', { scale: 0, autoOpen: true, rounding: 1, min: -5n }),
      openAccount('euro', { ledger: 'EUR' }),
    );
    return ledger;
  };
  const stale = {
    conditions: [0, 9].map(
      (version, i) => ({ account: 'a', test: 'version', value: `${version}`, number: i + 1 }) as const,
    ),
  };

  test.each<[string, SplitRequest]>([
    ['ok', send('bank', '4')],
    ['ok', send('a', undefined)],
    ['insufficient_funds', send('a', '4')],
    ['condition_failed', send('a', '4', stale)],
  ])('that ended with %s is repeated exactly, and its id serves no other request (%#)', (result, request) => {
    const ledger = prepared();
    const labelled = { ...request, labels: { order: '1' } };
    const [first] = ledger.do(...recordsOf(labelled));
    ledger.transfer({ id: 'funds', from: 'bank', to: 'a', amount: '9' });
    const before = ledger.state.reader.counts();
    const { offset, timestamp, condition, amount } = first!;
    const [again] = ledger.do(...recordsOf(labelled));
    expect([resultName(first!.result), condition]).toEqual([result, result === 'condition_failed' ? 2 : undefined]);
    expect(again).toMatchObject({
      result: first!.result,
      replayed: true,
      refusedBefore: result !== 'ok',
      offset,
      timestamp,
      amount,
    });
    expect([again!.condition, ledger.state.reader.counts().replayed > before.replayed]).toEqual([condition, true]);
    const others = [
      recordsOf(request),
      recordsOf({ ...labelled, code: 1 }),
      linked('send', transfer({ id: 'leg', from: 'bank', to: 'a', amount: '1' })),
    ];
    expect(others.map((commands) => ledger.results(...commands)[0]!.replace('exists_with_different_', ''))).toEqual([
      'labels',
      'transfers',
      'transfers',
    ]);
  });

  test("cannot have the id of an ordinary transaction, and a leg's refusal that burns no id leaves it free", () => {
    const ledger = prepared();
    const toEuro = send('bank', '4', {}, [{ ...halves[0]!, account: 'euro' }, halves[1]!]);
    ledger.do(...recordsOf(send('bank', '4', { id: idOf('earlier') })));
    expect(ledger.results(...recordsOf(toEuro))[0]).toBe('accounts_must_have_the_same_ledger');
    expect(ledger.tables.notes.find(NoteKind.SPLIT, idFieldsOf(toEuro.id).id.words)).toBeUndefined();
    expect(ledger.results(...linked('send', transfer({ id: 'leg', from: 'bank', to: 'a', amount: '1' })))).toEqual([
      'ok',
    ]);
    for (const request of [toEuro, send('a', undefined)])
      expect(ledger.results(...recordsOf(request))).toEqual(['exists_with_different_transfers', 'record_unused']);
  });

  test.each([
    ['euro new', 'EUR', '9.5', 'ok'],
    ['euro new', 'EUR', '10.5', 'insufficient_funds'],
    ['euro new', 'EUR', '0.4', 'amount_must_not_be_zero'],
    ['euro new', '', '1', 'debit_account_not_found'],
    ['bank new', 'USD', '1', 'debit_account_not_found'],
    ['bank euro', '', '1', 'accounts_must_have_the_same_ledger'],
    ['euro bank', 'EUR', '1', 'accounts_must_have_the_same_ledger'],
    ['bank', 'XXX', '1', 'accounts_must_have_the_same_ledger'],
    ['bank', 'USD', '9'.repeat(37), 'amount_too_large'],
    ['bank', 'USD', `${'9'.repeat(36)}.99`, 'ok'],
  ])('from %s in the ledger "%s" of %s ends with %s', (from, code, amount, result) => {
    const to = code === 'EUR' ? halves.map((one) => ({ ...one, account: `new ${one.account}` })) : halves;
    expect(prepared().results(...recordsOf(send(from, amount, { ledger: code }, to)))[0]).toBe(result);
  });

  test('reads a condition on the payee that it opens at the scale of the ledger', () => {
    const ledger = prepared();
    ledger.do(createLedger('BTC', { scale: 18, autoOpen: true, min: undefined }));
    const conditions = (['posted_gte', 'posted_lte'] as const).map((test, i) => ({
      account: 'payee',
      test,
      value: '1.5',
      number: i + 1,
    }));
    const request = { ...sendOf('payer', 'payee', '1.5'), ledger: 'BTC', conditions };
    expect(ledger.results(...recordsOf(request))).toEqual(['ok']);
  });

  test('needs a pattern in a strict chart for each missing source', () => {
    const ledger = prepared();
    const entry = {
      pattern: 'new',
      type: 'asset',
      autoOpen: true,
      defaultMinBalance: 0n,
      defaultMaxBalance: undefined,
    } as const;
    ledger.do({ kind: 'set_chart', ledger: 'USD', strict: true, revision: 0, entries: [entry] });
    const results = ['bank new other', 'new bank'].map(
      (from) => ledger.results(...recordsOf(send(from, '4', { ledger: 'USD' })))[0],
    );
    expect(results).toEqual(['account_not_in_chart', 'ok']);
  });

  test.each<[string, SplitRequest, string[]]>([
    [
      'its first source and its only payee',
      send('a c', '4', { listsRefusal: true }, [{ ...halves[0]!, share: '1/1' }]),
      ['a', 'b'],
    ],
    ['none of several payees', send('a', '4', { listsRefusal: true }), ['a', '']],
    ['no account unless the request asks for that', send('a', '4'), []],
    ['no account if nothing is refused', send('a', undefined, { listsRefusal: true }), []],
  ])('without legs shows %s in the history', (_, request, names) => {
    const ledger = prepared();
    const [{ result, debitHandle, creditHandle, scale }] = ledger.do(...recordsOf(request)) as [any];
    const handles = [0, 1].map((side) => (names[side] ? ledger.handle(names[side]) : 0));
    expect([debitHandle, creditHandle, scale]).toEqual([...handles, names.length > 0 ? 2 : 0]);
    expect(ledger.state.reader.counts().transfersByResult[ResultCode.INSUFFICIENT_FUNDS]).toBe(
      Number(names.length > 0),
    );
    const shown = refusedSend(request, result);
    expect(shown ? [shown.debit, shown.credit, shown.amount] : []).toEqual(
      names.length > 0 ? [...names.map((name) => ({ name })), { text: '4' }] : [],
    );
    expect(refusedSend(request, ResultCode.PARTITION_UNAVAILABLE)).toBeUndefined();
    expect(refusedSend({ ...request, order: REFUND }, result)).toBeUndefined();
  });
});

test.each([
  [['a', 'c'], 3],
  [['c'], 2],
  [['b'], 0],
])('a leg of a send that may not force %j has the unforced sides %i, and only its own conditions', (names, sides) => {
  const request = { ...FULL, unforcedAccounts: new Set(names), returnBalances: sides === 2, mayWait: undefined };
  const records = splitRecordsAt(encodeCommands(recordsOf(request)), 0, 3)!;
  const legs = [0, 1, 1].map((selector) => ({ selector, amount: 1n }));
  const fields = new TransferFields();
  loadLeg(records[0]!.request!, legs, records[0]!, fields);
  expect([fields.unforcedSides, fields.returnsBalances]).toEqual([sides, sides === 2]);
  expect(decodeConditions(fields.conditions)).toEqual([CONDITIONS[1]]);
});

test('a record has unforced accounts only with force, and open holds only in a reversal', () => {
  const [record] = decoded({ ...FULL, force: false, amount: undefined, order: { ...REFUND, action: 'post' } });
  expect(record).toMatchObject({ request: { unforcedAccounts: undefined, order: { action: 'post' } } });
  expect(record).not.toHaveProperty('request.order.openHolds');
});

test('the history shows no refund that is refused as a whole', () => {
  const request = { ...BARE, order: REFUND, amount: undefined, listsRefusal: true };
  const [row] = LedgerUnderTest.withAccounts('a').do(...recordsOf(request));
  expect(row).toMatchObject({ result: ResultCode.REVERSED_TRANSFER_NOT_FOUND, debitHandle: 0 });
});

test('the id of a leg must be a UUID', () => {
  expect(() => encodeCommand({ kind: 'split', id: idOf('text'), index: 1, size: 2 })).toThrow('must be a UUID');
});

test('the id of a send has the age that --dedup-age demands', () => {
  const ledger = new LedgerUnderTest();
  ledger.time = 1.7e15;
  ledger.apply(encodeValues(RecordType.Ledger, [encodeCommand({ kind: 'set_dedup_age', ageMs: 60_000 })]), 'system');
  ledger.do(createLedger('USD'), openAccount('bank'));
  const idAt = (ms: number): string => `${ms.toString(16).padStart(12, '0')}70008000000000000001`;
  const nothing = { ...(BARE.order as Send), sources: [{ account: 'bank', max: '0' }] };
  const results = ['text', idAt(1.7e12 - 61_000), idAt(1.7e12)].map(
    (id) => ledger.results(...recordsOf({ ...BARE, id: idOf(id), order: nothing, amount: undefined }))[0],
  );
  expect(results).toEqual(['id_must_carry_time', 'id_expired', 'ok']);
});

describe('a post of two holds in a chain', () => {
  const targetOf = (id: string, leg: number, debit: string, credit: string) => ({ id: idOf(id), leg, debit, credit });
  const holds = [targetOf('first', 0, 'bank', 'b'), targetOf('second', 1, 'b', 'c')];
  const prepared = (increasedTo = '12'): LedgerUnderTest => {
    const ledger = LedgerUnderTest.withAccounts('c');
    ledger.time = 1.7e15;
    ledger.do(
      openAccount('b', { min: 'none' }),
      ...linked(
        'order',
        pending({ id: 'first', from: 'bank', to: 'b', amount: '5' }),
        pending({ id: 'second', from: 'b', to: 'c', amount: '11', timeoutMs: 1_000 }),
        adjust({ id: 'increase', to: 'first', amount: increasedTo }),
      ),
    );
    return ledger;
  };
  const postOf = (targets: FollowUp['targets'], amount?: string): Command[] =>
    recordsOf({ ...BARE, amount, order: { action: 'post', transaction: idOf('order'), targets, keepRest: false } });

  test('is refused as a whole if one of them is overdue', () => {
    const ledger = prepared();
    ledger.wait(2_000_000);
    expect(ledger.results(...postOf(holds))).toEqual(['pending_transfer_expired', 'record_unused']);
  });

  test('marks the outcome of each leg with its target', () => {
    const rows = prepared().do(...postOf(holds));
    expect(rows.map(({ leg }) => leg?.selector)).toEqual([targetLegSelector(0), targetLegSelector(1)]);
  });

  // The account b pays 11, so it is a net payer only if it gets less. The net amount decides what posts everything.
  test.each([
    ['12', '6', [-1200n, 100n, 1100n]],
    ['10', '11', [-1000n, -100n, 1100n]],
  ])('counts an increase to %s when it finds the net payers, who have %s left', (increasedTo, net, balances) => {
    const ledger = prepared(increasedTo);
    ledger.do({ ...post({ id: 'part', to: 'first', amount: '6' }), keepRest: true } as Command);
    ledger.do(...postOf([...holds, targetOf('increase', 2, 'bank', 'b')], net));
    expect(['bank', 'b', 'c'].map((name) => ledger.posted(name))).toEqual(balances);
  });
});

describe('under rules 4', () => {
  const crossing = (from: string, amount: string): Command => ({
    kind: 'start_crossing',
    transfer: transfer({ id: 'crossing', from, to: 'remote', amount, ledger: 'EUR' }) as TransferCommand,
    from: 0,
    to: 1,
  });
  const prepared = (): LedgerUnderTest => {
    const ledger = LedgerUnderTest.underRules(4, 'b');
    ledger.do(createLedger('EUR', { autoOpen: true, min: -500n }), openAccount('euro', { ledger: 'EUR' }));
    ledger.do(...linked('earlier', transfer({ id: 'leg', from: 'bank', to: 'b', amount: '1' })));
    return ledger;
  };

  test('the legs of a send are stored only if they use up its id', () => {
    const ledger = prepared();
    const toOtherLedger = sendOf('bank', 'euro', '1');
    expect(ledger.results(...recordsOf(toOtherLedger))).toEqual(['accounts_must_have_the_same_ledger']);
    expect(ledger.tables.notes.find(NoteKind.SPLIT, idFieldsOf(toOtherLedger.id).id.words)).toBeUndefined();
    const results = [1, 2].flatMap(() => ledger.results(...recordsOf(sendOf('bank', 'b', '2'))));
    expect([results, ledger.posted('b')]).toEqual([['ok', 'ok'], 300n]);
  });

  test('a send for several partitions leaves a note, which does not take its free id after an upgrade', () => {
    const ledger = prepared();
    const toItself = { ...sendOf('bank', 'bank', '1'), partitions: { from: 0, to: [0] } };
    expect(ledger.results(...recordsOf(toItself))).toEqual(['accounts_must_be_different']);
    expect(ledger.tables.notes.find(NoteKind.SPLIT, idFieldsOf(toItself.id).id.words)).toBeDefined();
    ledger.state.switchRules(7);
    expect([ledger.results(...recordsOf(sendOf('bank', 'b', '2'))), ledger.posted('b')]).toEqual([['ok'], 300n]);
  });

  test('a refused send does not name a provisional account', () => {
    const ledger = prepared();
    const [start] = ledger.do(crossing('new', '1'));
    expect(ledger.tables.accounts.isProvisional(start!.debitHandle)).toBe(true);
    const [row] = ledger.do(...recordsOf({ ...sendOf('euro', 'new', '9'), listsRefusal: true }));
    expect(row).toMatchObject({
      result: ResultCode.INSUFFICIENT_FUNDS,
      debitHandle: ledger.handle('euro'),
      creditHandle: 0,
    });
  });

  test.each([
    ['-2', 'condition_failed'],
    ['-3', 'ok'],
  ])('a send that needs a posted balance of %s counts the debits in flight, and ends with %s', (value, result) => {
    const ledger = prepared();
    ledger.do(crossing('euro', '3'));
    const conditions: Condition[] = [{ account: 'euro', test: 'posted_gte', value, number: 1 }];
    expect(ledger.results(...recordsOf({ ...sendOf('bank', 'b', '1'), conditions }))).toEqual([result]);
  });
});
