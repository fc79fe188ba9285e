/**
 * The fields that an interface leaves out on purpose, under the reason. An entry is a message, a field of a message, or
 * the name of a field in all the messages of its subject. It includes nested fields.
 */
import { type READERS } from './readers';
import { type WRITERS } from './writers';

export type Subject = 'account' | 'transfer' | 'send';
export type Omissions = Partial<Record<Subject, Readonly<Record<string, readonly string[]>>>>;

const USAGE = ['amount_left', 'count_left', 'resets_at'].map((name) => `spending_limits.limits.${name}`);
const HOLD_STATE = ['number', 'amount', 'status', 'expires_at', 'resolved_by', 'changed_by'].map(
  (name) => `hold.${name}`,
);
const CURRENT_USAGE = { 'It depends on the time of reading.': [...USAGE, 'grant_expired'] };
const HOLD_NUMBER = { 'Callers identify a hold by the id of its transfer.': ['hold.number'] };

export const NOT_WRITTEN: Record<keyof typeof WRITERS | 'all', Omissions> = {
  all: {
    account: {
      'Only responses have it.': [...USAGE, 'AccountSpec.spending_limits.from_chart'],
      'It only allows a request; see tightening.test.ts.': ['replace_limits'],
    },
  },
  HTTP: {
    account: { 'The URL names the account.': ['handle'] },
    transfer: { 'HTTP names accounts.': ['debit_handle', 'credit_handle'] },
  },
  client: {},
  import: {
    account: {
      'Handles differ between ledgers.': ['handle'],
      'An import changes only the controls of an open account.': [
        'min_change',
        'max_change',
        'delete_labels',
        'AccountUpdate.min_balance',
        'AccountUpdate.max_balance',
        'AccountUpdate.labels',
      ],
      'A row states controls, and not changes of them.': ['unfreeze'],
      'A row without spending limits has those of the chart.': ['AccountUpdate.spending_limits.from_chart'],
    },
    transfer: {
      'Handles differ between ledgers.': ['debit_handle', 'credit_handle'],
      'A file records what has happened.': ['conditions', 'group_conditions', 'return_balances'],
    },
    send: { 'A file has the transfers of a send.': ['SendRequest', 'FollowUpRequest'] },
  },
};

export const NOT_READ: Record<keyof typeof READERS | 'all' | 'copy', Omissions> = {
  all: {
    account: {
      'It says how to change another field.': [
        'no_min_balance',
        'min_change',
        'max_change',
        'delete_labels',
        'locked',
        'unfreeze',
        'replace_limits',
      ],
      'Only responses have it.': USAGE.flatMap((path) => [`AccountSpec.${path}`, `AccountUpdate.${path}`]),
      'The node of this test has no chart.': ['spending_limits.from_chart'],
    },
    transfer: {
      'It controls the request, and is not stored with the transfer.': [
        'conditions',
        'group_conditions',
        'return_balances',
        'keep_rest',
        'whole_transaction',
      ],
      'Readers get the names of the accounts.': ['debit_handle', 'credit_handle'],
      'The node of this test has no authentication and no long lists.': ['subject', 'next_page_token'],
    },
    send: {
      'It controls the request, and is not stored with the transfers.': [
        'conditions',
        'return_balances',
        'dry_run',
        'keep_rest',
      ],
      'Readers get the transfers that follow from it.': [
        'id',
        'transaction',
        'from',
        'to',
        'pending',
        'share',
        'divide',
      ],
    },
  },
  gRPC: {},
  HTTP: { transfer: HOLD_NUMBER },
  client: { transfer: HOLD_NUMBER },
  lists: { transfer: { ...HOLD_NUMBER, 'Only a lookup has it.': ['hold.changed_by'] } },
  SQL: {
    account: { ...CURRENT_USAGE, 'The projection does not store locks.': ['freeze_locked', 'limits_locked'] },
    transfer: {
      'The row has `expires_at`.': ['timeout_ms'],
      'The later rows have `refers_to`.': ['hold.resolved_by', 'hold.changed_by', 'reversed_by'],
    },
    send: { 'The rows have `expires_at`.': ['timeout_ms'] },
  },
  events: {
    account: { ...CURRENT_USAGE, 'An event has the name and its own time.': ['handle', 'opened_at'] },
    transfer: { 'Later changes have their own events.': [...HOLD_STATE, 'reversed_by'] },
  },
  export: {
    account: { ...CURRENT_USAGE, 'An import cannot set it.': ['opened_at'] },
    transfer: { 'Later changes have their own rows.': [...HOLD_STATE, 'reversed_by'] },
  },
  copy: {
    account: { 'The ledger assigns it.': ['handle', 'opened_at'] },
    transfer: {
      'The ledger assigns it.': ['offset', 'timestamp', 'hold.number'],
      'The copy gets the time that is left.': ['timeout_ms', 'hold.expires_at'],
      'The copy moves exactly the amount that the original has moved.': ['balancing'],
    },
    send: { 'The copy gets the time that is left.': ['timeout_ms'] },
  },
};

/** The fields of `Event` that no example sets. */
export const NOT_IN_EVENTS = {
  'It depends on the time of reading.': USAGE.map((path) => `account.${path}`),
  'They are checked under `transfer`.': ['transaction.transfers'],
  'The node of this test has no authentication.': ['transfer.subject', 'account.subject', 'period.subject'],
  'It takes a kind of request that has no example.': [
    'transfer.label_change',
    'transaction.label_change',
    'transaction.reverses',
    'transaction.abridged',
    'period.ledger',
    'period.before',
  ],
};
