/** OpenAPI paths for transfers and transactions. */
import { listTransfers } from './openapi-history';
import { consistency, content, error, json, path, POSITION, refusal, unavailable, UUID } from './openapi-parts';

const OTHER_UUID = 'b0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11';
const TIMESTAMP = 1700000000000000;

export function transferPaths(): Record<string, object> {
  return {
    '/api/v1/transfers': { get: listTransfers(), post: createTransfer() },
    '/api/v1/transfers/{request_id}': { get: getTransfer() },
    '/api/v1/transfers/{request_id}/post': {
      post: followUpOperation('postTransfer', 'Post a hold in full or in part', 'post'),
    },
    '/api/v1/transfers/{request_id}/void': { post: followUpOperation('voidTransfer', 'Void a hold', 'void') },
    '/api/v1/transfers/{request_id}/reverse': {
      post: followUpOperation('reverseTransfer', 'Reverse a transfer in full or in part', 'reversal'),
    },
    '/api/v1/transactions': { post: createTransaction() },
  };
}

/** Example of a completed transfer in the detailed response format. */
function completedTransferExample(id: string, kind: string, moved: string): object {
  const names = { from: 'Alice', to: 'Bob', ledger: 'USD' };
  const amounts = { amount_moved: moved, amount_held: '0.00' };
  return { request_id: id, kind, result: 'ok', ...names, ...amounts, offset: 41, timestamp: TIMESTAMP };
}

/** Description of the `Idempotency-Replayed` response header. */
const REPLAYED = {
  'Idempotency-Replayed': {
    description: '`true` if the same request was already processed, so that no money moved this time.',
    schema: { type: 'string', enum: ['true'] },
  },
};

function createTransfer(): object {
  const body = { from: 'Alice', to: 'Bob', amount: '0.5', request_id: UUID };
  const answer = { request_id: UUID, from: 'Alice', amount: '0.50', to: 'Bob' };
  return {
    operationId: 'createTransfer',
    summary: 'Move money from one account to another, once per request_id',
    requestBody: { required: true, content: content('TransferRequest', body) },
    responses: {
      201: {
        ...json('Transfer', 'Completed, by this request or by an identical earlier one.', answer),
        headers: REPLAYED,
      },
      400: json(
        'Error',
        'The request is invalid; nothing was recorded.',
        error('from_required', 'transfer sender account is required'),
      ),
      409: json('Error', 'The request_id belongs to another transfer.', refusal('exists_with_different_amount')),
      413: json(
        'Error',
        'The body is too large.',
        error('body_too_large', 'A request body has at most 1048576 bytes.'),
      ),
      422: json('Error', 'Refused by the rules of the ledger.', refusal('insufficient_funds')),
      ...unavailable(),
    },
  };
}

function getTransfer(): object {
  const transfer = {
    request_id: UUID,
    from: 'Alice',
    amount: '0.50',
    to: 'Bob',
    ledger: 'USD',
    result: 'ok',
    kind: 'plain',
    balancing: false,
    amount_moved: '0.50',
    code: 0,
    user_data: '0',
    metadata: '',
    offset: 41,
    timestamp: TIMESTAMP,
    effective_time: null,
    imported_time: null,
    timeout_ms: null,
    pending_id: null,
    reverses: null,
    reversed_by: [OTHER_UUID],
    transaction: null,
    subject: null,
    hold: null,
    as_of: POSITION,
  };
  return {
    operationId: 'getTransfer',
    summary: 'Get a transfer that was completed or permanently refused',
    parameters: [path('request_id', 'The UUID, in any spelling.', UUID), ...consistency()],
    responses: {
      200: json('TransferView', 'The transfer.', transfer),
      400: json('Error', 'The id in the path is invalid.', refusal('id_invalid')),
      404: json(
        'Error',
        'No such transfer.',
        error('transfer_not_found', 'No transfer with this id was completed or permanently refused.'),
      ),
      ...unavailable(),
    },
  };
}

function followUpOperation(operationId: string, summary: string, kind: string): object {
  const request = { request_id: OTHER_UUID, ...(kind === 'void' ? {} : { amount: '0.30' }) };
  const moved = kind === 'void' ? '0.00' : '0.30';
  const refused =
    {
      post: refusal('pending_transfer_expired'),
      void: refusal('pending_transfer_already_posted'),
    }[kind] ?? refusal('reversed_transfer_not_found');
  return {
    operationId,
    summary,
    parameters: [path('request_id', 'The id of the original transfer.', UUID)],
    requestBody: { required: true, content: content('FollowRequest', request) },
    responses: {
      201: {
        ...json('DoneTransfer', 'Completed, by this request or by an identical earlier one.', {
          ...completedTransferExample(OTHER_UUID, kind, moved),
          token: POSITION.token,
        }),
        headers: REPLAYED,
      },
      400: json('Error', 'The request is invalid.', refusal('id_invalid')),
      409: json('Error', 'The request_id belongs to another transfer.', refusal('exists_with_different_flags')),
      422: json('Error', 'Refused by the rules of the ledger.', refused),
      ...unavailable(),
    },
  };
}

/** Example of the response to a dry run. */
function dryRunExample(): object {
  const ok = { result: 'ok', message: '' };
  const totals = { debits_posted: '10.00', credits_posted: '10.00', debits_pending: '0.00', credits_pending: '0.00' };
  return {
    id: 'sale-1',
    dry_run: true,
    ...ok,
    replayed: false,
    transfers: [{ request_id: UUID, ...ok, amount_moved: '10.00', amount_held: '0.00' }],
    balances: [{ account: 'Alice', ledger: 'USD', posted: '0.00', available: '0.00', ...totals, version: 2 }],
    ...POSITION,
  };
}

function createTransaction(): object {
  const transfers = [
    { request_id: UUID, from: 'Alice', to: 'Shop', amount: '10', ledger: 'USD' },
    { request_id: OTHER_UUID, from: 'Shop', to: 'Fees', amount: '0.30', ledger: 'USD' },
  ];
  const answers = [
    completedTransferExample(UUID, 'plain', '10.00'),
    completedTransferExample(OTHER_UUID, 'plain', '0.30'),
  ];
  const failed = {
    ...refusal('insufficient_funds'),
    id: 'sale-1',
    transfers: [
      { request_id: UUID, result: 'insufficient_funds', message: 'The debit account has less available.' },
      { request_id: OTHER_UUID, result: 'linked_transfer_failed', message: 'Another transfer of the group failed.' },
    ],
  };
  return {
    operationId: 'createTransaction',
    summary: 'Apply several transfers of any kind atomically',
    requestBody: { required: true, content: content('TransactionRequest', { id: 'sale-1', transfers }) },
    responses: {
      200: json(
        'TransactionDryRun',
        'With `dry_run`: the result that it would have. Nothing was committed.',
        dryRunExample(),
      ),
      201: {
        ...json('Transaction', 'Completed, by this request or by an identical earlier one.', {
          id: 'sale-1',
          result: 'ok',
          transfers: answers,
          ...POSITION,
        }),
        headers: REPLAYED,
      },
      400: json('TransactionError', 'The request is invalid.', error('json_invalid', 'problems parsing JSON')),
      409: json(
        'TransactionError',
        'The transaction id or a transfer id was already used with different content.',
        refusal('exists_with_different_transfers'),
      ),
      422: json('TransactionError', 'Refused by the rules of the ledger.', failed),
      ...unavailable(),
    },
  };
}
