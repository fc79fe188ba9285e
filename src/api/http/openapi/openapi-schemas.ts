/** The component schemas of the OpenAPI document in openapi.ts. */
import { CLUSTER_SCHEMAS } from './openapi-cluster';
import { optionalField } from './openapi-parts';
import { PAST_BALANCE, HISTORY_SCHEMAS } from './openapi-history-schemas';
import { LEDGER_SCHEMAS } from './openapi-ledgers';
import { SAGA_SCHEMAS } from './openapi-sagas';
import { STREAM_SCHEMAS } from './openapi-streams';
import { TRANSFER_SCHEMAS } from './openapi-transfer-schemas';
import { WEBHOOK_SCHEMAS } from './openapi-webhooks';
import {
  DECIMAL,
  DECIMAL_OR_NULL,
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
} from './openapi-types';

const TEXT_OR_NULL = { type: ['string', 'null'] };
const LIMIT_CHANGE = "Decimal text, `default` for the ledger's default, or null for no limit. Unchanged if omitted.";

const ACCOUNT = {
  name: TEXT,
  ledger: TEXT,
  handle: { type: 'string', description: 'The 64-bit handle, as decimal text; for packed rows.' },
  balance: {
    ...ref('BalanceDetails'),
    description: 'Left out if a caller without the permission to read the account changes it, or opens it again.',
  },
  min_balance: DECIMAL_OR_NULL,
  max_balance: DECIMAL_OR_NULL,
  closed: { type: 'boolean' },
  user_data: USER_DATA,
  metadata: METADATA,
  opened_at: MICROSECONDS,
  imported_time: MICROSECONDS_OR_NULL,
};

const BALANCE_DETAILS = {
  posted: DECIMAL,
  available: DECIMAL_OR_NULL,
  debits_posted: DECIMAL,
  credits_posted: DECIMAL,
  debits_pending: DECIMAL,
  credits_pending: DECIMAL,
  version: { type: 'integer', description: 'Counts the changes of this balance.' },
};

const HEAD = object({
  cluster: TEXT,
  group: NUMBER,
  node: TEXT,
  size: { type: 'integer', description: 'The root hash covers log entries 1 to size.' },
  root: TEXT,
  offset: OFFSET,
  time: NUMBER,
  publicKey: TEXT,
  signature: TEXT,
});

export const SCHEMAS: Readonly<Record<string, object>> = {
  ...TRANSFER_SCHEMAS,
  ...LEDGER_SCHEMAS,
  ...STREAM_SCHEMAS,
  ...WEBHOOK_SCHEMAS,
  ...SAGA_SCHEMAS,
  Error: object(
    {
      message: { type: 'string', description: 'A human-readable message.' },
      code: { type: 'string', description: 'Name of the error or result, in lower snake case.' },
      detail: { type: 'string', description: 'Which field is wrong, if the JSON is not as expected.' },
    },
    ['message', 'code'],
  ),
  Status: object(
    { status: { type: 'string', enum: ['ok', 'unavailable'] }, message: TEXT, code: TEXT, warning: TEXT },
    ['status'],
  ),
  AccountRequest: request(
    {
      name: { type: 'string', description: '1 to 128 bytes; unique in the cluster.' },
      ledger: optionalField({ type: 'string' }, 'USD'),
      min_balance: {
        type: ['string', 'null'],
        description: "At most zero; null: no limit. Left out: the ledger's default.",
      },
      no_min_balance: optionalField(
        { type: 'boolean', description: 'No lower limit at all, as `min_balance: null`.' },
        false,
      ),
      max_balance: {
        type: ['string', 'null'],
        description: "At least zero; null: no limit. Left out: the ledger's default.",
      },
      user_data: USER_DATA,
      metadata: METADATA,
      imported_time: { ...MICROSECONDS, description: 'For imports: when the account was opened in the source system.' },
    },
    ['name'],
  ),
  AccountUpdate: request(
    {
      closed: { type: 'boolean', description: 'true closes the account, false opens it again.' },
      min_balance: { type: ['string', 'null'], description: LIMIT_CHANGE },
      max_balance: { type: ['string', 'null'], description: LIMIT_CHANGE },
    },
    [],
  ),
  Account: object({ ...ACCOUNT, offset: OFFSET, token: TOKEN }),
  AccountPage: object({
    accounts: { type: 'array', items: object(ACCOUNT) },
    next_page_token: { type: 'string', description: 'Empty on the last page.' },
    offset: OFFSET,
    token: TOKEN,
  }),
  BalanceDetails: object(BALANCE_DETAILS),
  Balances: object({
    balances: {
      type: 'array',
      items: object({
        account: TEXT,
        ledger: TEXT_OR_NULL,
        posted: DECIMAL_OR_NULL,
        available: DECIMAL_OR_NULL,
        debits_posted: DECIMAL_OR_NULL,
        credits_posted: DECIMAL_OR_NULL,
        debits_pending: DECIMAL_OR_NULL,
        credits_pending: DECIMAL_OR_NULL,
        version: NUMBER,
      }),
      description: 'In the order of the request. The ledger and amounts are null for an account that does not exist.',
    },
    offset: OFFSET,
    token: TOKEN,
  }),
  NamedBalance: object({ account: TEXT, ledger: TEXT, ...BALANCE_DETAILS }),
  Balance: object({ account: TEXT, ledger: TEXT, ...PAST_BALANCE, offset: OFFSET, token: TOKEN }, [
    'account',
    'ledger',
    'posted',
    'available',
    'offset',
    'token',
  ]),
  ...HISTORY_SCHEMAS,
  Head: HEAD,
  Proof: object({
    format: TEXT,
    id: TEXT,
    record: { type: 'integer', description: 'Index of the record in the batch.' },
    batch: { type: 'string', description: 'Base64: the batch as it is in the log, or a signed excerpt of it.' },
    outcomes: { type: 'string', description: 'Base64: 64 bytes for each record of the batch.' },
    path: { type: 'array', items: TEXT, description: 'Hashes from the leaf of the batch to the root.' },
    head: HEAD,
  }),
  ConsistencyProof: object(
    {
      format: TEXT,
      path: { type: 'array', items: TEXT, description: 'Hashes, the lowest first (RFC 6962, 2.1.2).' },
      newer: HEAD,
    },
    ['format', 'path'],
  ),
  ...CLUSTER_SCHEMAS,
};
