/**
 * A hand-written decoder accepts every field of its generated table, so it could ignore a new field. If this test lists
 * a field, write and read it in the codec, and add it to an example. `recordCodec` checks the other messages itself.
 */
import { decodeCommand, encodeCommand } from '../../src/ledger/codecs/command-codec';
import { fieldsOf } from '../support/proto-fields';
import { publishedCodec } from './published-codec';

const each = (names: string, value: unknown) => Object.fromEntries(names.split(' ').map((name) => [name, value]));
const numbers = (names: string) => Object.fromEntries(names.split(' ').map((name, i) => [name, i + 1]));
const texts = (names: string) => Object.fromEntries(names.split(' ').map((name) => [name, name]));
const bytes = (names: string, size = 16) =>
  Object.fromEntries(names.split(' ').map((name, i) => [name, Buffer.alloc(size, i + 1)]));

const pairs = [texts('key value')];
const transfer = { ...texts('text_id debit_account credit_account'), amount: '1' };
const options = {
  ...numbers('code user_data effective_time timeout_ms'),
  ...each('force return_balances', true),
  ...bytes('metadata'),
  ledger: 'USD',
  labels: { own: pairs },
  conditions: { conditions: [{ account: 'a', value: '5', ...numbers('test number partition') }] },
};
const send = {
  ...options,
  ...each('pending may_wait lists_refusal', true),
  id: 'order',
  amount: '9',
  sources: [{ account: 'a', max: '9', keep: '1' }],
  destinations: [
    { account: 'b', amount: '1' },
    { account: 'c', share: '50%', max: '2' },
  ],
  partitions: [1, 2, 3],
  unforced_accounts: ['b'],
  result_without_legs: 2,
};
const grantSend = {
  id: 'job',
  sources: [{ account: 'a', grants: true }],
  destinations: [{ account: 'b', up_to: '-1' }],
  listed_grants: ['a:may'],
};
const refund = {
  ...texts('id transaction'),
  ...each('keep_rest in_order', true),
  action: 3,
  share: '50%',
  targets: [{ ...texts('id debit_account credit_account'), leg: 1, step: 1 }],
  open_holds: [{ id: 'a', amount: '1' }],
  listed_holds: [{ id: 'b', post_count: 1 }],
  recharge: true,
};
const settlement = {
  ...grantSend,
  ...texts('transaction'),
  amount: '1',
  ledger: 'USD',
  targets: [{ ...texts('id debit_account credit_account'), leg: 1 }],
  settlement: { reserved_at: 1, inherited_keys: ['job'], ended_with_capture: true },
};

const EXAMPLES: readonly [command: string, fields: object][] = [
  ['transfer', { ...transfer, ...options, ...numbers('flags unforced_sides imported_time') }],
  [
    'transfer',
    { ...bytes('id amount_minor group_id'), ...numbers('debit_handle credit_handle group_index group_size') },
  ],
  ['transfer', { ...texts('text_id pending_text_id group_text_id'), flags: 2, group_size: 1 }],
  ['transfer', { ...bytes('id pending_id'), flags: 2, labels: { inherited: pairs } }],
  ['transfer', bytes('id reverses')],
  ['transfer', texts('text_id reverses_text_id')],
  ['split', { ...bytes('id'), size: 2, request: send }],
  ['split', { ...bytes('id'), size: 2, request: grantSend }],
  ['split', { ...bytes('id'), size: 3, request: settlement }],
  ['split', { ...bytes('id'), size: 1, request: refund }],
  ['split', { ...bytes('id'), size: 2, request: { ...refund, force: true, covers: [texts('grant owner')] } }],
  ['split', { ...bytes('id'), size: 1, request: { ...refund, share: undefined, amount: '1', amount_ledger: 'USD' } }],
  ['split', { ...bytes('id'), size: 1, request: { ...refund, in_order: undefined, per_payee: true } }],
  [
    'split',
    {
      ...bytes('id'),
      size: 1,
      request: { ...refund, share: undefined, in_order: undefined, recharge: undefined, single: true },
    },
  ],
  [
    'split',
    { ...bytes('id'), size: 2, request: { ...refund, listed_holds: [texts('id debit_account credit_account')] } },
  ],
  ['split', { ...bytes('id'), ...numbers('index size') }],
  [
    'label_transfer',
    {
      ...texts('id transaction'),
      ...numbers('offset from start index size'),
      incoming: true,
      change: { set: pairs, deleted: [{ key: 'old' }] },
      seen: { own: pairs },
    },
  ],
  ['claim_id', { ...bytes('id'), ...numbers('from to generation'), is_transaction: true }],
  ['claim_id', texts('text_id')],
  [
    'start_crossing',
    {
      ...numbers('from to reversed payee_refusal start follows payee_ledger'),
      ...each('plain is_tentative is_cancelled is_ordered is_local is_retry is_computed', true),
      ...bytes('allowance_minor available_minor payee_allowance_minor'),
      ...bytes('group_digest transaction_digest', 32),
      transfer,
      proposal: { ...numbers('partition start oldest'), subject: 'shop' },
    },
  ],
  [
    'reserve_crossing',
    {
      ...numbers('from start oldest to scale time'),
      ...texts('ledger subject'),
      ...bytes('amount_minor allowance_minor'),
      transfer,
      settles: true,
    },
  ],
  [
    'decide_crossing',
    {
      ...numbers('start result failed_condition'),
      ...each('finishes counts_once keeps_id_free names_transaction', true),
    },
  ],
];

test.each(EXAMPLES)('example %# (%s) keeps all its fields when it is decoded and encoded again', (command, fields) => {
  const record = publishedCodec.encode({ [command]: fields });
  const decoded = decodeCommand(record);
  expect(decoded && publishedCodec.decode(encodeCommand(decoded))).toEqual(publishedCodec.decode(record));
});

test('the examples use every field of their messages', () => {
  const [defined, used] = [new Set<string>(), new Set<string>()];
  const visit = (message: string, value: any): void => {
    for (const [name, { type }] of Object.entries(fieldsOf(message))) {
      if (name !== 'guard') defined.add(`${message}.${name}`);
      if (!value[name]) continue;
      used.add(`${message}.${name}`);
      for (const item of [value[name]].flat()) visit(type, item);
    }
  };
  for (const [command, fields] of EXAMPLES) visit(fieldsOf('LogRecord')[command]!.type, fields);
  expect([...defined].filter((name) => !used.has(name))).toEqual([]);
});
