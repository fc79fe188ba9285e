/** OpenAPI schemas for the operations in openapi-history.ts. */
import { TRANSFER_SCHEMAS } from './openapi-transfer-schemas';
import {
  DECIMAL,
  DECIMAL_OR_NULL,
  MICROSECONDS,
  NUMBER,
  object,
  OFFSET,
  ref,
  TEXT,
  TOKEN,
  USER_DATA,
} from './openapi-types';

const PENDING_TOTAL = { type: ['string', 'null'], description: 'Decimal text; null with `by=effective`.' };

export const PAST_BALANCE = {
  posted: DECIMAL,
  available: DECIMAL_OR_NULL,
  debits_posted: DECIMAL,
  credits_posted: DECIMAL,
  debits_pending: PENDING_TOTAL,
  credits_pending: PENDING_TOTAL,
};

const ENTRY = {
  side: { type: 'string', enum: ['debit', 'credit'] },
  other_account: TEXT,
  change: { ...DECIMAL, description: 'Change of the posted balance.' },
  pending_change: { ...DECIMAL, description: 'Change of the pending amount on that side.' },
  balance: { type: ['string', 'null'], description: 'Posted balance after this entry; null if filters omit entries.' },
};
const NEXT_PAGE_TOKEN = { type: 'string', description: 'Empty on the last page; a short page is not always the last.' };
const OPENING_AND_CLOSING = { opening: ref('PastBalance'), closing: ref('PastBalance') };

function listedTransfer(): object {
  const { as_of: _, ...fields } = (TRANSFER_SCHEMAS['TransferView'] as { properties: Record<string, object> })
    .properties;
  return object({ ...fields, entry: object(ENTRY) }, Object.keys(fields));
}

export const HISTORY_SCHEMAS: Readonly<Record<string, object>> = {
  PastBalance: object(PAST_BALANCE),
  Statement: object(
    {
      account: TEXT,
      ledger: TEXT,
      ...OPENING_AND_CLOSING,
      entries: {
        type: 'array',
        items: object({
          offset: NUMBER,
          timestamp: MICROSECONDS,
          effective_time: MICROSECONDS,
          request_id: { type: ['string', 'null'], description: 'Null for the expiry of a hold.' },
          kind: TEXT,
          ...ENTRY,
          code: NUMBER,
          user_data: USER_DATA,
        }),
      },
      next_page_token: NEXT_PAGE_TOKEN,
      offset: OFFSET,
      token: TOKEN,
    },
    ['account', 'ledger', 'entries', 'next_page_token', 'offset', 'token'],
  ),
  TransferPage: object(
    {
      transfers: { type: 'array', items: listedTransfer() },
      ...OPENING_AND_CLOSING,
      next_page_token: NEXT_PAGE_TOKEN,
      offset: OFFSET,
      token: TOKEN,
    },
    ['transfers', 'next_page_token', 'offset', 'token'],
  ),
};
