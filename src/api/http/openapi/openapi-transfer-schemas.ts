/** OpenAPI schemas for transfers and transactions. */
import { optionalField } from './openapi-parts';
import {
  DECIMAL,
  METADATA,
  MICROSECONDS,
  MICROSECONDS_OR_NULL,
  NUMBER,
  object,
  OFFSET,
  ref,
  request,
  TEXT,
  TOKEN,
  USER_DATA,
  UUID,
} from './openapi-types';

const TEXT_OR_NULL = { type: ['string', 'null'] };
const ID = { type: 'string', description: 'A UUID in any spelling, or another text of 1 to 64 bytes.' };
const AMOUNT = { type: 'string', description: 'Decimal text, never a JSON number.' };
const KIND = optionalField({ type: 'string', enum: ['plain', 'pending', 'post', 'void'] }, 'plain');
const PAYMENT = { request_id: UUID, from: TEXT, amount: DECIMAL, to: TEXT };

/** Fields that the ledger stores without interpreting them. */
const STORED_FIELDS = {
  code: optionalField({ type: 'integer', description: 'An unsigned 32-bit integer.' }, 0),
  user_data: USER_DATA,
  metadata: METADATA,
  effective_time: {
    ...MICROSECONDS,
    description: 'When it counts as having happened, in microseconds since the Unix epoch.',
  },
  imported_time: { ...MICROSECONDS, description: 'For imports: when the transfer happened in the source system.' },
};

const NEW_TRANSFER_FIELDS = {
  timeout_ms: {
    type: 'integer',
    description: 'A pending transfer expires this many milliseconds after its timestamp.',
  },
  balancing: optionalField(
    { type: 'boolean', description: 'Move or hold as much as the payer has available, up to the amount.' },
    false,
  ),
};

const COMPLETED_TRANSFER_FIELDS = {
  request_id: ID,
  kind: { type: 'string', enum: ['plain', 'pending', 'post', 'void', 'reversal'] },
  result: { type: 'string', enum: ['ok'] },
  from: TEXT_OR_NULL,
  to: TEXT_OR_NULL,
  ledger: TEXT_OR_NULL,
  amount_moved: DECIMAL,
  amount_held: DECIMAL,
  offset: { type: 'integer', description: "The transfer's own offset in the log." },
  timestamp: MICROSECONDS,
};

const HOLD = {
  ...object({
    amount: DECIMAL,
    status: { type: 'string', enum: ['pending', 'posted', 'voided', 'expired'] },
    expires_at: {
      type: ['integer', 'null'],
      description: 'From this time the hold cannot be posted, even if its status is still pending.',
    },
    resolved_by: { type: ['string', 'null'], description: 'The transfer that posted or voided it.' },
  }),
  type: ['object', 'null'],
};

/** Fields by which a transfer refers to another transfer. */
const REFERENCE_FIELDS = {
  pending_id: { ...ID, description: 'For a post or a void: the id of the pending transfer.' },
  reverses: { ...ID, description: 'The transfer that is reversed.' },
};

export const TRANSFER_SCHEMAS: Readonly<Record<string, object>> = {
  TransferRequest: {
    ...request(
      {
        request_id: { type: 'string', description: 'A UUID in any spelling; makes the request safe to repeat.' },
        from: { type: 'string', description: 'Name of the account that pays.' },
        to: { type: 'string', description: 'Name of the account that is paid.' },
        amount: AMOUNT,
        ledger: {
          type: 'string',
          description:
            'Defaults to the ledger of the accounts if both exist, otherwise USD. A post, void or reversal uses the ledger of the original transfer.',
        },
        kind: KIND,
        ...REFERENCE_FIELDS,
        ...NEW_TRANSFER_FIELDS,
        ...STORED_FIELDS,
      },
      ['request_id'],
    ),
    description:
      'from, to and amount are required, except in a post, void or reversal, where they default to those of the original transfer.',
  },
  Payment: object(PAYMENT),
  DoneTransfer: object({ ...COMPLETED_TRANSFER_FIELDS, token: TOKEN }),
  Transfer: { anyOf: [ref('Payment'), ref('DoneTransfer')] },
  FollowRequest: request(
    {
      request_id: ID,
      amount: { ...AMOUNT, description: 'A partial amount. If omitted, the full amount.' },
      from: TEXT,
      to: TEXT,
      ledger: TEXT,
      ...STORED_FIELDS,
    },
    ['request_id'],
  ),
  TransactionRequest: request(
    {
      id: ID,
      transfers: { type: 'array', items: ref('TransactionMember') },
      dry_run: optionalField({ type: 'boolean', description: 'Return the result without committing anything.' }, false),
    },
    ['id', 'transfers'],
  ),
  TransactionMember: request(
    {
      request_id: ID,
      kind: KIND,
      from: TEXT,
      to: TEXT,
      amount: AMOUNT,
      ledger: { type: 'string', description: 'Required if the transfer opens an account.' },
      ...REFERENCE_FIELDS,
      ...NEW_TRANSFER_FIELDS,
      ...STORED_FIELDS,
    },
    ['request_id'],
  ),
  Transaction: object({
    id: ID,
    result: { type: 'string', enum: ['ok'] },
    transfers: { type: 'array', items: object(COMPLETED_TRANSFER_FIELDS) },
    offset: OFFSET,
    token: TOKEN,
  }),
  TransactionDryRun: object({
    id: ID,
    dry_run: { type: 'boolean', enum: [true] },
    result: {
      type: 'string',
      description: 'The result that the transaction would have: `ok`, or the `code` of its refusal.',
    },
    message: TEXT,
    replayed: { type: 'boolean', description: 'The transaction was already processed, so nothing would change.' },
    transfers: {
      type: 'array',
      items: object({
        request_id: TEXT,
        result: TEXT,
        message: TEXT,
        amount_moved: TEXT_OR_NULL,
        amount_held: TEXT_OR_NULL,
      }),
    },
    balances: {
      type: 'array',
      items: ref('NamedBalance'),
      description: 'The resulting balance of every named account that would exist afterwards.',
    },
    offset: OFFSET,
    token: TOKEN,
  }),
  TransactionError: object(
    {
      message: { type: 'string', description: 'A human-readable message.' },
      code: { type: 'string', description: 'The result of the transfer that caused the failure, in lower snake case.' },
      detail: { type: 'string', description: 'Which field is wrong, if the JSON is not as expected.' },
      id: ID,
      transfers: { type: 'array', items: object({ request_id: TEXT, result: TEXT, message: TEXT }) },
    },
    ['message', 'code'],
  ),
  TransferView: object({
    ...PAYMENT,
    ledger: TEXT_OR_NULL,
    kind: COMPLETED_TRANSFER_FIELDS.kind,
    balancing: { type: 'boolean' },
    result: TEXT,
    amount_moved: TEXT_OR_NULL,
    code: NUMBER,
    user_data: USER_DATA,
    metadata: METADATA,
    offset: COMPLETED_TRANSFER_FIELDS.offset,
    timestamp: MICROSECONDS,
    effective_time: MICROSECONDS_OR_NULL,
    imported_time: MICROSECONDS_OR_NULL,
    timeout_ms: { type: ['integer', 'null'] },
    pending_id: { ...TEXT_OR_NULL, description: 'For a post or a void: the id of the pending transfer.' },
    reverses: { ...TEXT_OR_NULL, description: 'The transfer that it reverses.' },
    reversed_by: { type: 'array', items: TEXT, description: 'The transfers that reverse it, in the order of the log.' },
    transaction: { ...TEXT_OR_NULL, description: 'The transaction that it belongs to.' },
    subject: { ...TEXT_OR_NULL, description: 'The caller that submitted it; null without credentials.' },
    hold: HOLD,
    as_of: object({ token: TOKEN, offset: OFFSET }),
  }),
};
