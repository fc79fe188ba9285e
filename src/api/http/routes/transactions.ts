/** `/api/v1/transactions`: several transfers, all or nothing. */
import { z } from 'zod';
import { type OutcomeRow } from '../../../ledger/records/outcome-row';
import { resultName } from '../../../ledger/commands/result-codes';
import { labelTransaction } from '../../../service/transactions/label-transfer';
import { type FollowUp } from '../../../ledger/splits/split';
import { type Label, type Transfer } from '../../../proto/generated/ledger-v1';
import { TRANSFER_ON_BOTH_ACCOUNTS, READ_EITHER_ACCOUNT } from '../../../security/permissions/call-permissions';
import { type CallContext } from '../../../service/call-context';
import { ApiError, errorForResult, invalid, refusalInfo } from '../../../service/errors';
import { followUp } from '../../../service/transactions/follow-up';
import { type DecidedTransaction } from '../../../service/transactions/run-transaction';
import { send } from '../../../service/transactions/send';
import { readableTransaction, type TransactionState } from '../../../service/transactions/transaction-state';
import { dryRun } from '../../../service/ledger/dry-run';
import { type ItemError, unwrapOrThrow, storedIdOf } from '../../../service/ledger/item-error';
import { labelsOf } from '../../../service/ledger/label-items';
import { readAt, type Read } from '../../../service/ledger/reads';
import { checkCount } from '../../../service/encode';
import {
  decidingMember,
  type TransactionSpan,
  transferBatch,
  withDerivedIds,
} from '../../../service/ledger/transfer-batch';
import { type TransferItem } from '../../../service/ledger/transfer-item';
import { NESTED_ITEM_BYTES } from '../../../service/limits/lease';
import { asObject, invalidJson } from '../body';
import * as field from '../fields';
import { idFieldOf, idOfBody } from '../idempotency-key';
import { labelPairs, LabelsJson, parseConditions, labelChangeFields } from '../json/label-json';
import { CONSISTENCY_PARAMETERS, consistencyOf, wholeNumber } from '../query';
import { ok } from '../reply';
import { type BodyOf, requestBody } from '../request-body';
import { type HttpRequest, type Route, route, type Services } from '../route';
import { Integer, Microseconds, namedSchema, POSITION_FIELDS, Text, type Json } from '../schemas';
import { SPLIT_FIELDS, splitFieldsOf, SendBody, sendFieldsOf } from '../json/send-json';
import {
  committedReply,
  dryRunLegJson,
  dryRunReply,
  decidedReply,
  TOTALS_VIEW,
  TRANSACTION_RESPONSES,
  type TransactionReply,
} from '../json/transaction-json';
import { TransactionMemberBody, parseTransfers, STORED_TRANSFER_VIEW, PARTS_PAGE_SIZE } from '../json/transfer-json';
import { normaliseId } from '../../../ledger/commands/identifiers';
import { fieldError } from '../../../service/transactions/split-request';
import { requestedPage } from '../../../service/ledger/part-pages';
import { TransferUpdate } from './transfers';
import { definedFields } from '../../../platform/values';
import { remainingWorkMs } from '../../../service/deadline';
import { refuseUnlessRepeated, unclearFieldOf } from '../unclear-fields';
import { timeZoneField, withZonedTimes, zonedBody } from '../zoned-body';

/** A label takes at least this many bytes in the log, in addition to its key and value. */
const MIN_LABEL_FRAMING_BYTES = 4;

const FIELDS = {
  id: field.unboundedText().default('').describe('A UUID in any spelling, or another text of 1 to 64 bytes.'),
  transfers: field.listOf(TransactionMemberBody).optional().describe('Give either this or `send`.'),
  send: field.objectOf(SendBody, 'in send').optional(),
  kind: field.oneOf(['plain', 'pending']).default('plain').describe('With `send`: `pending` makes holds.'),
  timeout_ms: field.wholeNumberAsText.describe('With `send`: the holds expire this long after this request.'),
  ...SPLIT_FIELDS,
  request_id: field.unboundedText().default('').describe('Another name for `id`.'),
  time_zone: timeZoneField,
};

const AnyTransactionRequest = requestBody('TransactionRequest', FIELDS, {
  required: ['id'],
  example: {
    id: 'sale-1',
    transfers: [
      { request_id: 'sale-1-price', from: 'Alice', to: 'Shop', amount: '10', ledger: 'USD' },
      { request_id: 'sale-1-fee', from: 'Shop', to: 'Fees', amount: '0.30', ledger: 'USD' },
    ],
  },
});

const TransferListRequest = requestBody(undefined, { ...FIELDS, transfers: field.listOf(TransactionMemberBody) });

/** The body of a transaction request. It must have `transfers` unless it has `send`. */
const TransactionRequest: typeof AnyTransactionRequest = {
  ...AnyTransactionRequest,
  parse: (value) =>
    ((asObject(value)['send'] ?? null) === null ? TransferListRequest : AnyTransactionRequest).parse(
      withZonedTimes(value),
    ),
};

/**
 * Top-level fields that only a send accepts. In a list of `transfers`, these fields belong to the individual transfers.
 */
const SEND_ONLY_FIELDS = ['kind', 'timeout_ms', 'code', 'user_data', 'metadata', 'effective_time'];

const FollowUpRequest = requestBody(
  'TransactionFollowUp',
  {
    request_id: field
      .unboundedText()
      .default('')
      .describe('The id of the new transaction. It makes the request safe to repeat.'),
    amount: field
      .unboundedText('10.00')
      .optional()
      .describe('What the net payers pay or get back. Defaults to everything that is left.'),
    keep_rest: field.flag.default(false).describe('For a post with an amount or a share: the rest stays on hold.'),
    ...SPLIT_FIELDS,
    id: field.unboundedText().default('').describe('Another name for `request_id`, which may then be empty or absent.'),
    share: field
      .unboundedText('50%')
      .optional()
      .describe('In place of an amount: a part of what is left in each ledger, such as `50%` or `1/3`.'),
    divide: field
      .oneOf(['proportional', 'in_order', 'per_payee'])
      .optional()
      .describe(
        'With `in_order`, a post uses up the payers from first to last, and a void or refund from last to first. `per_payee` divides the amount among the payees in proportion, and then uses up the payers of each in that order. The default is `per_payee` if a grant paid, and otherwise `proportional`, except that destinations with `up_to` and no share keep their order.',
      ),
    time_zone: timeZoneField,
    ledger: field
      .text('EUR')
      .optional()
      .describe(
        'The ledger of `amount`, for a transaction in several ledgers. The other ledgers follow in proportion.',
      ),
  },
  { required: ['request_id'], example: { request_id: 'sale-1-refund', amount: '5.00' } },
);

const StoredTransactionSchema = namedSchema(
  'StoredTransaction',
  z.object({
    id: Text,
    result: Text,
    labels: LabelsJson.describe(
      'The labels that all of its transfers were sent with, after the changes of the whole transaction.',
    ),
    offset: Integer,
    timestamp: Microseconds,
    ...TOTALS_VIEW.shape,
    net_totals: z
      .object(TOTALS_VIEW.shape)
      .optional()
      .describe('The same totals for the net payers alone. The amount of a post, void or refund is a part of these.'),
    transfers: z
      .array(z.object({ ...STORED_TRANSFER_VIEW.shape, ...TOTALS_VIEW.shape }))
      .describe('Those that the caller may read.'),
    overrun: z
      .array(Text)
      .optional()
      .describe(
        'For a reservation: the ids of the transfers with which its settlement has charged more than the holds paid. A refund includes them, but the totals do not.',
      ),
    as_of: z.object(POSITION_FIELDS),
  }),
);

export const TRANSACTION_ROUTES = [
  route('POST /api/v1/transactions', {
    id: 'createTransaction',
    summary:
      'Apply several transfers of any kind atomically, or send an amount from several accounts to several others',
    permission: TRANSFER_ON_BOTH_ACCOUNTS,
    body: TransactionRequest,
    idempotencyKey: 'id',
    checksUnclearFields: true,
    responses: TRANSACTION_RESPONSES,
    async handle(request, services) {
      const { body } = request;
      const { ledger } = services.node;
      const id = idOfBody(body);
      if (id === '') throw errorForResult(refusalInfo('group_invalid'), 'id');
      const unclear = unclearFieldOf(request.json);
      if (unclear) await refuseUnlessRepeated(unclear, ledger, 'transaction', id, request.budget);
      if (body.send !== undefined) {
        if (body.transfers !== undefined) throw invalidJson('a transaction has either transfers or send, not both');
        // V8 is many times slower at adding properties after a spread.
        const splitRequest = Object.assign(splitFieldsOf(body), sendFieldsOf(body.send), {
          id,
          pending: body.kind === 'pending',
          timeout_ms: body.timeout_ms,
        });
        return decidedReply(
          ledger,
          await send({ ledger, transfers: services.transfers }, splitRequest, request),
          body.dry_run,
          request,
        );
      }
      const items = withDerivedIds(membersOf(request, id, services.limits.batchBytes), ledger.reader);
      checkCount(items.length, services.limits, 'transfers');
      return body.dry_run ? dryRunTransaction(services, items, request) : commitTransaction(services, items, request);
    },
  }),
  route('GET /api/v1/transactions/{id}', {
    id: 'getTransaction',
    summary: 'Get the transfers of a transaction, and how much is on hold, posted and reversed',
    permission: READ_EITHER_ACCOUNT,
    query: { ...CONSISTENCY_PARAMETERS, page_size: PARTS_PAGE_SIZE },
    responses: { 200: ['The transaction.', StoredTransactionSchema], 404: 'There is no such transaction.' },
    async handle({ params, query, budget, access }, { node, limits }) {
      const page = requestedPage(wholeNumber(query, 'page_size'), '', limits);
      const read = await readAt(node.ledger.ofId(normaliseId(params.id)), consistencyOf(query), budget, (reader) =>
        readableTransaction(reader, access, params.id, page),
      );
      return ok(storedTransactionJson(read));
    },
  }),
  route('PATCH /api/v1/transactions/{id}', {
    id: 'labelTransaction',
    isChange: true,
    summary: 'Set and delete labels of all transfers of a transaction at once',
    permission: TRANSFER_ON_BOTH_ACCOUNTS,
    body: TransferUpdate,
    responses: {
      200: ['The transaction.', StoredTransactionSchema],
      404: 'There is no such transaction.',
      422: 'A transfer would have too many labels, so none was changed.',
    },
    async handle(request, { node: { ledger }, transfers }) {
      const change = { id: request.params.id, ...labelChangeFields(request.body.labels) };
      return ok(storedTransactionJson(await labelTransaction({ ledger, transfers }, change, request)));
    },
  }),
  followUpRoute('post', 'Post the holds of a transaction, in full or in part'),
  followUpRoute('void', 'Release the holds of a transaction, in full or in part'),
  followUpRoute('reverse', 'Refund a transaction, in full or in part'),
];

function storedTransactionJson({ value, position }: Read<TransactionState>): Json<typeof StoredTransactionSchema> {
  const { id, result, labels = {}, offset, timestamp } = value;
  const transfers = value.transfers.map(({ transfer, totals }) => ({
    ...STORED_TRANSFER_VIEW.json(transfer),
    ...TOTALS_VIEW.json(totals),
  }));
  return {
    id,
    result: resultName(result),
    labels,
    offset,
    timestamp,
    ...TOTALS_VIEW.json(value.totals),
    net_totals: TOTALS_VIEW.json(value.netTotals),
    transfers,
    ...(value.overrun.length > 0 && { overrun: [...value.overrun] }),
    as_of: position,
  };
}

function followUpRoute(action: FollowUp['action'], summary: string): Route {
  return route(`POST /api/v1/transactions/{id}/${action}`, {
    id: `${action}Transaction`,
    summary,
    permission: TRANSFER_ON_BOTH_ACCOUNTS,
    body: zonedBody(FollowUpRequest),
    idempotencyKey: 'request_id',
    checksUnclearFields: true,
    responses: { ...TRANSACTION_RESPONSES, 404: 'There is no such transaction.' },
    async handle(request, { node: { ledger }, transfers }) {
      const { amount, share, divide, keep_rest, dry_run } = request.body;
      const id = idOfBody(request.body);
      // The service would report an invalid id as `id`, whichever name the caller has used.
      if (normaliseId(id) === undefined) throw fieldError('id_invalid', idFieldOf(request.json, 'request_id'));
      const unclear = unclearFieldOf(request.json);
      if (unclear) await refuseUnlessRepeated(unclear, ledger, 'transaction', id, request.budget);
      const splitRequest = {
        ...splitFieldsOf(request.body),
        id,
        transaction: request.params.id,
        keep_rest,
        ...definedFields({ amount, share, divide, ledger: request.body.ledger }),
      };
      return decidedReply(
        ledger,
        await followUp({ ledger, transfers }, action, splitRequest, request),
        dry_run,
        request,
      );
    },
  });
}

/**
 * Returns the transfers of a transaction request. Each transfer inherits the transaction's labels. If both set the same
 * key, the transfer's value wins.
 */
function membersOf(
  { body, json, lease }: HttpRequest<BodyOf<typeof TransactionRequest>>,
  group: string,
  batchBytes: number,
): Transfer[] {
  const sendOnlyField = SEND_ONLY_FIELDS.find((name) => (json[name] ?? null) !== null);
  if (sendOnlyField !== undefined) {
    const detail = `Move ${sendOnlyField} into each item of transfers. Only a transaction with send takes it at the top level.`;
    throw new ApiError('JSON_INVALID', detail, { detail });
  }
  const conditions = parseConditions(body.if);
  const sharedLabels = labelPairs(body.labels);
  let inheritedBytes = 0;
  return parseTransfers(body.transfers ?? [], body.time_zone).map((transfer, i) => {
    const inherited = labelsNotIn(transfer.labels, sharedLabels);
    // The copies are counted as they are made, because their size is the product of two sizes in the request.
    for (const { key, value } of inherited) inheritedBytes += MIN_LABEL_FRAMING_BYTES + key.length + value.length;
    if (inheritedBytes > batchBytes) refuseSharedLabels(sharedLabels, batchBytes);
    lease.claim(inherited.length * NESTED_ITEM_BYTES);
    const labels = [...inherited, ...transfer.labels];
    return {
      ...transfer,
      group,
      force: transfer.force || body.force,
      return_balances: transfer.return_balances || body.return_balances,
      labels,
      group_conditions: i === 0 ? conditions : [],
    };
  });
}

function labelsNotIn(own: readonly Label[], shared: readonly Label[]): readonly Label[] {
  if (own.length === 0) return shared;
  const ownKeys = new Set(own.map(({ key }) => key));
  return shared.filter(({ key }) => !ownKeys.has(key));
}

function refuseSharedLabels(labels: readonly Label[], batchBytes: number): never {
  unwrapOrThrow(labelsOf(labels));
  const message = `Each transfer stores the transaction's labels, which takes more than ${batchBytes} bytes in the log. Use fewer labels or transfers.`;
  throw invalid('transfers', 'BATCH_TOO_LARGE', message);
}

async function commitTransaction(
  { node: { ledger }, transfers }: Services,
  items: readonly Transfer[],
  context: CallContext,
): Promise<TransactionReply> {
  const { commands, groups } = await ledger.lookUp(remainingWorkMs(context.budget), (reader) =>
    transferBatch(items, reader),
  );
  const { outcomes, position } = await transfers.submit(commands, 'transfers', context);
  const legs = outcomes.map((outcome, i) => ({
    id: storedIdOf(outcome) ?? items[i]?.id ?? '',
    command: commands[i] as TransferItem,
    outcome,
  }));
  return committedReply(ledger, { ...resultOf(groups, outcomes), legs, position }, context);
}

async function dryRunTransaction(
  { node, limits }: Services,
  transfers: readonly Transfer[],
  context: CallContext,
): Promise<TransactionReply> {
  const answer = await dryRun(node.ledger, limits, { accounts: [], transfers }, { level: 'LINEARIZABLE' }, context);
  const results = answer.transfers.map((outcome, i) =>
    dryRunLegJson({ id: storedIdOf(outcome) ?? transfers[i]?.id ?? '', outcome }),
  );
  return dryRunReply(
    { ...resultOf(answer.groups, answer.transfers), balances: answer.balances, position: answer.position },
    results,
  );
}

function resultOf(
  [transaction]: readonly TransactionSpan[],
  outcomes: readonly (OutcomeRow | ItemError)[],
): Pick<DecidedTransaction, 'id' | 'outcome'> {
  const outcome = transaction && outcomes[decidingMember(transaction, outcomes)];
  if (transaction === undefined || outcome === undefined) throw new Error('The transfers do not form a transaction.');
  return { id: transaction.id, outcome };
}
