/** `/api/v1/transfer-batches`: many transfers in one request, which succeed or fail one by one. */
import { z } from 'zod';
import { type OutcomeRow } from '../../../ledger/records/outcome-row';
import { TRANSFER_ON_BOTH_ACCOUNTS } from '../../../security/permissions/call-permissions';
import { infoOf, ItemError } from '../../../service/ledger/item-error';
import { checkCount } from '../../../service/ledger/submit-items';
import { transferBatch } from '../../../service/ledger/transfer-batch';
import { truncateEcho } from '../../../service/text/echoed-text';
import { RETURNED_BALANCES_VIEW } from '../json/account-json';
import * as field from '../fields';
import { ok } from '../reply';
import { requestBody } from '../request-body';
import { route } from '../route';
import { Integer, type Json, namedSchema, POSITION_FIELDS } from '../schemas';
import { TransactionMemberBody, parseTransfers, TRANSFER_RESULT_VIEW } from '../json/transfer-json';
import { remainingWorkMs } from '../../../service/deadline';
import { timeZoneField } from '../zoned-body';

const BatchRequest = requestBody(
  'TransferBatchRequest',
  {
    transfers: field.listOf(TransactionMemberBody),
    return_balances: field.flag.default(false).describe('Sets `return_balances` for every transfer.'),
    time_zone: timeZoneField,
  },
  { example: { transfers: [{ request_id: 'wage-1', from: 'Shop', to: 'Alice', amount: '10', ledger: 'USD' }] } },
);

const BatchResultSchema = z.object({
  ...TRANSFER_RESULT_VIEW.shape,
  ...RETURNED_BALANCES_VIEW.shape,
  status: Integer.describe('The status that the transfer would get alone. After 503, send it again.'),
  replayed: z.boolean().describe('The result is that of an earlier request, so nothing changed this time.'),
});

const TransferBatchSchema = namedSchema(
  'TransferBatch',
  z.object({ results: z.array(BatchResultSchema), ...POSITION_FIELDS }),
);

export const TRANSFER_BATCH_ROUTES = [
  route('POST /api/v1/transfer-batches', {
    id: 'createTransferBatch',
    summary: 'Apply several transfers, of which each succeeds or fails by itself',
    permission: TRANSFER_ON_BOTH_ACCOUNTS,
    body: BatchRequest,
    responses: {
      200: ['The result of each transfer, in the order of the request, even if all were refused.', TransferBatchSchema],
      400: 'The batch is empty or too large, or a field is unknown or has the wrong type. Nothing was recorded.',
    },
    async handle(request, { node, limits, transfers }) {
      checkCount(request.body.transfers.length, limits, 'transfers');
      const items = parseTransfers(request.body.transfers, request.body.time_zone);
      if (request.body.return_balances) for (const item of items) item.return_balances = true;
      const { commands } = await node.ledger.lookUp(remainingWorkMs(request.budget), (reader) =>
        transferBatch(items, reader),
      );
      const { outcomes, position } = await transfers.submit(commands, 'transfers', request);
      const results = outcomes.map((outcome, i) => resultJson(truncateEcho(items[i]?.id ?? ''), outcome));
      return ok({ results, offset: position.offset, token: position.token });
    },
  }),
];

function resultJson(id: string, outcome: OutcomeRow | ItemError): Json<typeof BatchResultSchema> {
  const { name, http } = infoOf(outcome);
  const replayed = !(outcome instanceof ItemError) && outcome.replayed;
  return Object.assign(TRANSFER_RESULT_VIEW.json({ id, outcome }), RETURNED_BALANCES_VIEW.json(outcome), {
    status: name === 'ok' ? 201 : http,
    replayed,
  });
}
