/** OpenAPI path and schemas for cross-partition transfers. */
import { consistency, error, json, POSITION, query, unavailable, UUID } from './openapi-parts';
import { DECIMAL, MICROSECONDS, object, OFFSET, TEXT, TOKEN } from './openapi-types';

const STATUSES = ['trying', 'posting', 'cancelling', 'held', 'refused', 'posted', 'cancelled', 'voided', 'expired'];

const SAGA = object({
  side: { type: 'string', enum: ['payer', 'payee'] },
  from: { type: 'integer', description: "The payer's partition." },
  start: { type: 'integer', description: 'Offset of the record that began the transfer, in the partition `from`.' },
  status: { type: 'string', enum: STATUSES },
  reason: { ...TEXT, description: 'Why it was refused or is cancelled; empty if it was not.' },
  out_of_order: { type: 'boolean', description: "Cancelled on the payee's side before it arrived there." },
  id: TEXT,
  debit_account: TEXT,
  credit_account: TEXT,
  ledger: TEXT,
  amount: DECIMAL,
  to: { type: 'integer', description: "The payee's partition." },
  started_at: MICROSECONDS,
  subject: TEXT,
});

export const SAGA_SCHEMAS: Readonly<Record<string, object>> = {
  Sagas: object({ sagas: { type: 'array', items: SAGA }, offset: OFFSET, token: TOKEN }),
};

const EXAMPLE = {
  side: 'payer',
  from: 0,
  start: 1041,
  status: 'posting',
  reason: '',
  out_of_order: false,
  id: UUID,
  debit_account: 'Alice',
  credit_account: 'Bob',
  ledger: 'USD',
  amount: '0.50',
  to: 1,
  started_at: 1700000000000000,
  subject: 'shop',
};

export function sagaPaths(): Record<string, object> {
  return {
    '/api/v1/sagas': {
      get: {
        operationId: 'listSagas',
        summary: 'List the cross-partition transfers in progress, as seen by one partition',
        parameters: [
          query('partition', 'Number of the partition; 0 by default.', { type: 'integer', minimum: 0 }),
          query(
            'id',
            'Instead of a partition: both sides of the transfer with this id, also after it has ended.',
            TEXT,
          ),
          ...consistency(),
        ],
        responses: {
          200: json('Sagas', 'Oldest first, at most 1,000 of each side.', { sagas: [EXAMPLE], ...POSITION }),
          404: json('Error', 'No such partition.', error('group_not_found', 'The cluster has no group 7.')),
          ...unavailable(),
        },
      },
    },
  };
}
