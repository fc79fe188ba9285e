/** OpenAPI operations for historical balances, statements and transfer lists. */
import { consistency, error, json, noAccount, path, POSITION, query, unavailable, UUID } from './openapi-parts';

const TEXT = { type: 'string' };
const BALANCE = {
  posted: '9.50',
  available: '9.50',
  debits_posted: '0.50',
  credits_posted: '10.00',
  debits_pending: '0.00',
  credits_pending: '0.00',
};
const OPENING = {
  posted: '10.00',
  available: '10.00',
  debits_posted: '0.00',
  credits_posted: '10.00',
  debits_pending: '0.00',
  credits_pending: '0.00',
};
const TIMESTAMP = 1700000000000000;
const ENTRY = { side: 'debit', other_account: 'Bob', change: '-0.50', pending_change: '0.00', balance: '9.50' };
const BAD_REQUEST_DESCRIPTION = 'A parameter is invalid, or refers to a point that the log has not reached.';

export const BY = query('by', 'Whether ordering and times refer to posting time or effective time.', {
  type: 'string',
  enum: ['posting', 'effective'],
  default: 'posting',
});

export function pastBalanceParameters(): object[] {
  const at = 'Returns the balance at this offset, date or time. Only such responses include the totals.';
  return [query('at', at, TEXT), BY];
}

function rangeParameters(): object[] {
  return [
    query('from', 'Start of the range, inclusive: an offset, a date or a time.', TEXT),
    query('to', 'End of the range: only entries before it are returned.', TEXT),
    BY,
    query('newest_first', 'Reverses the order.', { type: 'boolean' }, false),
    query('page_size', 'At most 1,000; 100 if left out.', { type: 'integer', maximum: 1000 }, 100),
    query('page_token', '`next_page_token` of the previous response.', TEXT),
    ...consistency(),
  ];
}

function refusals(): object {
  const message = 'There is no record at offset 99 yet; the last one is at 41.';
  return { 400: json('Error', BAD_REQUEST_DESCRIPTION, error('offset_not_reached', message)), ...unavailable() };
}

export function getStatement(): object {
  const names = { request_id: UUID, kind: 'plain' };
  const entry = { offset: 41, timestamp: TIMESTAMP, effective_time: TIMESTAMP, ...names, ...ENTRY };
  const page = {
    account: 'Alice',
    ledger: 'USD',
    opening: OPENING,
    closing: BALANCE,
    entries: [{ ...entry, code: 0, user_data: '0' }],
    next_page_token: '',
    ...POSITION,
  };
  const statement = json('Statement', 'One page.', page) as { content: object };
  const head = 'offset,time,effective_time,id,kind,side,other_account,change,pending_change,balance,code,user_data\r\n';
  return {
    operationId: 'getStatement',
    summary: 'Get the entries of an account with opening, running and closing balances',
    parameters: [
      path('name', 'The name, percent-encoded.', 'Alice'),
      ...rangeParameters(),
      query('format', 'With csv, `Ledger-Next-Page-Token`, `Ledger-Offset` and `Ledger-Token` are headers.', {
        type: 'string',
        enum: ['json', 'csv'],
        default: 'json',
      }),
    ],
    responses: {
      200: { ...statement, content: { ...statement.content, 'text/csv': { schema: TEXT, example: head } } },
      404: noAccount(),
      ...refusals(),
    },
  };
}

export function listTransfers(): object {
  const names = { from: 'Alice', amount: '0.50', to: 'Bob', ledger: 'USD', kind: 'plain', balancing: false };
  const rest = { code: 0, user_data: '0', metadata: '', offset: 41, timestamp: TIMESTAMP, effective_time: null };
  const none = {
    imported_time: null,
    timeout_ms: null,
    pending_id: null,
    reverses: null,
    transaction: null,
    subject: null,
    hold: null,
  };
  const transfer = {
    request_id: UUID,
    ...names,
    result: 'ok',
    amount_moved: '0.50',
    ...rest,
    ...none,
    reversed_by: [],
  };
  const arrayStyle = { schema: { type: 'array', items: TEXT }, style: 'form', explode: true };
  const repeated = (name: string, description: string): object => ({
    name,
    in: 'query',
    required: false,
    description,
    ...arrayStyle,
  });
  return {
    operationId: 'listTransfers',
    summary: 'List the transfers that match the filters; new transfers do not affect the pages',
    parameters: [
      query('account', 'Only transfers that debit or credit this account.', TEXT),
      query('side', 'Only this side of the account. Requires `account`.', {
        type: 'string',
        enum: ['debit', 'credit'],
      }),
      query('ledger', 'Only transfers of this ledger.', TEXT),
      repeated('id', 'Only transfers with one of these ids; at most 1,000.'),
      repeated('kind', 'plain, pending, post, void, reversal, expiry.'),
      repeated('result', 'Names of results, or `any`; `ok` if left out.'),
      repeated('code', 'Only transfers with one of these codes.'),
      query('min_amount', 'Minimum amount, inclusive.', TEXT),
      query('max_amount', 'Maximum amount, inclusive.', TEXT),
      ...rangeParameters(),
    ],
    responses: {
      200: json('TransferPage', 'One page.', { transfers: [transfer], next_page_token: '', ...POSITION }),
      404: noAccount(),
      ...refusals(),
    },
  };
}
