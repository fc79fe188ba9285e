/** `/api/v1/transfer-batches`: many transfers in one request, which succeed or fail one by one. */
import { z } from 'zod';
import { type OutcomeRow } from '../../../ledger/records/outcome-row';
import { TRANSFER_ON_BOTH_ACCOUNTS } from '../../../security/permissions/call-permissions';
import { infoOf, ItemError } from '../../../service/ledger/item-error';
import { checkCount } from '../../../service/encode';
import { transferBatch } from '../../../service/ledger/transfer-batch';
import { truncateEcho } from '../../../service/text/echoed-text';
import { RETURNED_BALANCES_VIEW } from '../json/account-json';
import * as field from '../fields';
import { ok } from '../reply';
import { type BodyOf, requestBody } from '../request-body';
import { type HttpRequest, route } from '../route';
import { Integer, type Json, namedSchema, POSITION_FIELDS } from '../schemas';
import { TransactionMemberBody, parseTransfers, TRANSFER_RESULT_VIEW } from '../json/transfer-json';
import { remainingWorkMs } from '../../../service/deadline';
import { type Ledger } from '../../../partitions/ledger';
import { type Transfer } from '../../../proto/generated/ledger-v1';
import { asObject } from '../body';
import { areIdsUsed, unclearFieldError, unclearFieldOf } from '../unclear-fields';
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
    checksUnclearFields: true,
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
      const refusals = await unclearTransfers(node.ledger, request, items);
      const checked = commands.map((command, i) => refusals.get(i) ?? command);
      const { outcomes, position } = await transfers.submit(checked, 'transfers', request);
      const results = outcomes.map((outcome, i) => resultJson(truncateEcho(items[i]?.id ?? ''), outcome));
      return ok({ results, offset: position.offset, token: position.token });
    },
  }),
];

/** Returns the refusals of the transfers that have an unclear field, by position. The batch's zone concerns them all. */
async function unclearTransfers(
  ledger: Ledger,
  { body, budget }: HttpRequest<BodyOf<typeof BatchRequest>>,
  items: readonly Transfer[],
): Promise<ReadonlyMap<number, ItemError>> {
  const ofBatch = unclearFieldOf({ time_zone: body.time_zone });
  const found = body.transfers.flatMap((json, i) => {
    const refusal = ofBatch ?? unclearFieldOf(asObject(json), 'transfers');
    return refusal ? [[i, refusal] as const] : [];
  });
  const ids = found.map(([i]) => items[i]?.id ?? '');
  const areUsed = ids.length === 0 ? [] : await areIdsUsed(ledger, 'transfer', ids, budget);
  if (ofBatch && !areUsed.includes(true)) throw unclearFieldError(ofBatch);
  return new Map(found.filter((_, at) => !areUsed[at]));
}

function resultJson(id: string, outcome: OutcomeRow | ItemError): Json<typeof BatchResultSchema> {
  const { name, http } = infoOf(outcome);
  const replayed = !(outcome instanceof ItemError) && outcome.replayed;
  return Object.assign(TRANSFER_RESULT_VIEW.json({ id, outcome }), RETURNED_BALANCES_VIEW.json(outcome), {
    status: name === 'ok' ? 201 : http,
    replayed,
  });
}
