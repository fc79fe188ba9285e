/** OpenAPI path and schemas for creating ledgers. */
import { content, json, optionalField, POSITION, refusal, unavailable } from './openapi-parts';
import { DECIMAL_OR_NULL, MICROSECONDS, object, OFFSET, request, TEXT, TOKEN } from './openapi-types';

const ROUNDING = optionalField({ type: 'string', enum: ['reject', 'half_up'] }, 'reject');
const SCALE = { type: 'integer', minimum: 0, maximum: 18, description: 'Digits after the decimal point.' };
const AUTO_OPEN = optionalField({ type: 'boolean', description: 'Accounts are opened on first use.' }, false);
const CODE = { ...TEXT, description: '1 to 32 bytes: letters, digits, `_`, `-`, `.`.' };

export const LEDGER_SCHEMAS: Readonly<Record<string, object>> = {
  LedgerRequest: request(
    {
      code: CODE,
      scale: SCALE,
      auto_open: AUTO_OPEN,
      rounding: ROUNDING,
      default_min_balance: {
        type: ['string', 'null'],
        description: 'Default lower limit of its accounts: at most zero, or null for no limit. 0 if omitted.',
      },
      default_no_min_balance: optionalField(
        { type: 'boolean', description: 'Same as `default_min_balance: null`.' },
        false,
      ),
      default_max_balance: {
        type: ['string', 'null'],
        description: 'Default upper limit of its accounts: at least zero. No limit if null or omitted.',
      },
    },
    ['code', 'scale'],
  ),
  Ledger: object({
    code: CODE,
    scale: SCALE,
    auto_open: AUTO_OPEN,
    rounding: ROUNDING,
    default_min_balance: DECIMAL_OR_NULL,
    default_max_balance: DECIMAL_OR_NULL,
    created_at: MICROSECONDS,
    offset: OFFSET,
    token: TOKEN,
  }),
};

export function ledgerPaths(): Record<string, object> {
  return { '/api/v1/ledgers': { post: createLedger() } };
}

function createLedger(): object {
  const requestExample = { code: 'EUR', scale: 2, rounding: 'half_up' };
  const limits = { default_min_balance: '0.00', default_max_balance: null };
  const responseExample = { ...requestExample, auto_open: false, ...limits, created_at: 1700000000000000, ...POSITION };
  return {
    operationId: 'createLedger',
    summary: 'Create a ledger, which cannot be changed later; repeating the request returns the same ledger',
    requestBody: { required: true, content: content('LedgerRequest', requestExample) },
    responses: {
      201: json('Ledger', 'The ledger.', responseExample),
      400: json('Error', 'The request is invalid.', refusal('scale_invalid')),
      409: json(
        'Error',
        'A ledger with this code exists with different settings.',
        refusal('exists_with_different_scale'),
      ),
      ...unavailable(),
    },
  };
}
