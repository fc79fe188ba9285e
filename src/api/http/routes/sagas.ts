/** `/api/v1/sagas`: cross-partition transfers that are in progress. */
import { z } from 'zod';
import { needsOnAllObjects } from '../../../security/permissions/call-permissions';
import { sagasOf } from '../../../service/ledger/sagas';
import { CONSISTENCY_PARAMETERS, consistencyOf, optionalText, PARTITION_PARAMETER, wholeNumber } from '../query';
import { ok } from '../reply';
import { route } from '../route';
import { Decimal, Integer, Microseconds, namedSchema, POSITION_FIELDS, Text } from '../schemas';

const STATUSES = ['trying', 'posting', 'cancelling', 'held', 'refused', 'posted', 'cancelled', 'voided', 'expired'];

const SagaSchema = z.object({
  side: Text.meta({ enum: ['payer', 'payee'] }),
  from: Integer.describe("The payer's partition."),
  start: Integer.describe('Offset of the record that began the transfer, in the partition `from`.'),
  status: z.enum(STATUSES),
  reason: Text.describe('Why it was refused or is cancelled; empty if it was not.'),
  out_of_order: z.boolean().describe("Cancelled on the payee's side before it arrived there."),
  id: Text,
  debit_account: Text,
  credit_account: Text,
  ledger: Text,
  amount: Decimal,
  to: Integer.describe("The payee's partition."),
  started_at: Microseconds,
  subject: Text,
});

export const SagasSchema = namedSchema('Sagas', z.object({ sagas: z.array(SagaSchema), ...POSITION_FIELDS }));

export const SAGA_ROUTES = [
  route('GET /api/v1/sagas', {
    id: 'listSagas',
    summary: 'List the cross-partition transfers in progress, as seen by one partition',
    permission: needsOnAllObjects('read'),
    query: {
      ...PARTITION_PARAMETER,
      id: optionalText('Instead of a partition: both sides of the transfer with this id, also after it has ended.'),
      ...CONSISTENCY_PARAMETERS,
    },
    responses: {
      200: ['Oldest first, at most 1,000 of each side.', SagasSchema],
      404: 'There is no such partition.',
    },
    async handle({ query, budget }, { node }) {
      const selector = { partition: wholeNumber(query, 'partition'), id: query.get('id') ?? '' };
      const { value: sagas, position } = await sagasOf(node.ledger, selector, consistencyOf(query), budget);
      return ok({ sagas, ...position });
    },
  }),
];
