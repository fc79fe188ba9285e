/** `/api/v1/transfers`: single payments, and their posts, voids and reversals. */
import { z } from 'zod';
import { fieldError } from '../../../service/transactions/split-request';
import { checkedId } from '../../../service/ledger/readable';
import { formatMinor, MAX_SCALE, minorFromHttpText, normaliseAmount } from '../../../ledger/commands/amounts';
import {
  formatId,
  isLedgerCode,
  normaliseId,
  normaliseName,
  type TransferId,
} from '../../../ledger/commands/identifiers';
import { hasTimestamp } from '../../../ledger/commands/id-time';
import { type LedgerView } from '../../../ledger/reader';
import { ResultCode, resultInfo } from '../../../ledger/commands/result-codes';
import { type Transfer, TransferKind } from '../../../proto/generated/ledger-v1';
import { TRANSFER_ON_BOTH_ACCOUNTS, READ_EITHER_ACCOUNT } from '../../../security/permissions/call-permissions';
import { type CallContext } from '../../../service/call-context';
import { type Budget, remainingWorkMs } from '../../../service/deadline';
import { type ApiError, errorForResult, refusalInfo } from '../../../service/errors';
import { infoOf, ItemError, singleOutcome, unwrapOrThrow } from '../../../service/ledger/item-error';
import { catchUp, readAt } from '../../../service/ledger/reads';
import { refuseItem, type Submitted } from '../../../service/encode';
import { asLeg, commandFromParts, transferCommand, type TransferItem } from '../../../service/ledger/transfer-item';
import { RETURNED_BALANCES_VIEW } from '../json/account-json';
import { DEFAULT_LEDGER, ledgerOfAccounts } from '../payment-ledger';
import { type TransferCommand } from '../../../ledger/commands/commands';
import { type JsonObject, parseObject } from '../body';
import { type Backend } from '../../../service/backend';
import { CONSISTENCY_PARAMETERS, consistencyOf, PAGE_PARAMETERS, wholeNumber } from '../query';
import { errorReply, ok, replayHeaders, type Reply } from '../reply';
import { type HttpRequest, type Route, route, type Services } from '../route';
import { Decimal, type ErrorBodySchema, EXAMPLE_ID, type Json, namedSchema, POSITION_FIELDS, Text } from '../schemas';
import {
  COMPLETED_TRANSFER_VIEW,
  FOLLOW_UP_FIELDS,
  hasExtendedFields,
  STORED_TRANSFER_VIEW,
  transferBody,
  type TransferBody,
  transferOf,
  PARTS_PAGE_SIZE,
} from '../json/transfer-json';
import { labelTransfer } from '../../../service/transactions/label-transfer';
import { labelChangeField, labelChangeFields } from '../json/label-json';
import { type RequestBody, requestBody } from '../request-body';
import { requestedPage, transferWithParts } from '../../../service/ledger/part-pages';
import { refuseUnlessRepeated, unclearFieldOf } from '../unclear-fields';

const TransferRequest = transferBody('TransferRequest', {
  description: 'from, to and amount are required, except in a post, void or reversal.',
  example: { from: 'Alice', to: 'Bob', amount: '0.5', request_id: EXAMPLE_ID },
});
const followUpBody = (name: string, extraFields: readonly string[] = [], example = {}): RequestBody<TransferBody> =>
  transferBody(name, {
    only: [...FOLLOW_UP_FIELDS, ...extraFields],
    example: { request_id: 'order-7-end', ...example },
  });
const FollowUpRequest = followUpBody('FollowRequest', ['keep_rest']);
const AdjustRequest = followUpBody('AdjustRequest', ['timeout_ms'], { amount: '80.00' });

export const TransferUpdate = requestBody(
  'TransferUpdate',
  { labels: labelChangeField },
  { required: ['labels'], example: { labels: { order: '1234', note: null } } },
);

const PaymentSchema = namedSchema('Payment', z.object({ request_id: Text, from: Text, amount: Decimal, to: Text }));
const CompletedTransferSchema = namedSchema(
  'DoneTransfer',
  z.object({ ...COMPLETED_TRANSFER_VIEW.shape, ...RETURNED_BALANCES_VIEW.shape, token: POSITION_FIELDS.token }),
);
export const TransferViewSchema = namedSchema(
  'TransferView',
  z.object({ ...STORED_TRANSFER_VIEW.shape, as_of: z.object(POSITION_FIELDS) }),
);

const COMPLETED_DESCRIPTION = 'Completed, by this request or by an identical earlier one.';
const REFUSAL_RESPONSES = {
  400: 'The request is invalid; nothing was recorded.',
  409: 'The request_id belongs to another transfer.',
  422: 'Refused by the rules of the ledger.',
};

export const TRANSFER_ROUTES = [
  route('POST /api/v1/transfers', {
    id: 'createTransfer',
    summary: 'Move money from one account to another, once per id',
    permission: TRANSFER_ON_BOTH_ACCOUNTS,
    body: TransferRequest,
    idempotencyKey: 'request_id',
    checksUnclearFields: true,
    responses: {
      201: [COMPLETED_DESCRIPTION, namedSchema('Transfer', z.union([PaymentSchema, CompletedTransferSchema]))],
      ...REFUSAL_RESPONSES,
    },
    handle: createTransfer,
  }),
  route('GET /api/v1/transfers/{request_id}', {
    id: 'getTransfer',
    summary: 'Get a transfer that was completed or permanently refused',
    permission: READ_EITHER_ACCOUNT,
    query: { ...CONSISTENCY_PARAMETERS, ...PAGE_PARAMETERS, page_size: PARTS_PAGE_SIZE },
    responses: { 200: ['The transfer.', TransferViewSchema], 404: 'There is no such transfer.' },
    async handle({ params, query, budget, access }, { node, limits }) {
      const id = checkedId(params.request_id, 'request_id');
      const page = requestedPage(wholeNumber(query, 'page_size'), query.get('page_token') ?? '', limits);
      const { value, position } = await readAt(node.ledger.ofId(id), consistencyOf(query), budget, (reader) =>
        transferWithParts(reader, access, id, page),
      );
      return ok({ ...STORED_TRANSFER_VIEW.json(value), as_of: position });
    },
  }),
  route('PATCH /api/v1/transfers/{request_id}', {
    id: 'labelTransfer',
    isChange: true,
    summary: 'Set and delete labels of a transfer',
    permission: TRANSFER_ON_BOTH_ACCOUNTS,
    body: TransferUpdate,
    responses: {
      200: ['The transfer.', TransferViewSchema],
      404: 'There is no such transfer.',
      422: 'The transfer would have too many labels.',
    },
    async handle(request, { node, transfers }) {
      const change = { id: request.params.request_id, ...labelChangeFields(request.body.labels) };
      const { value, position } = await labelTransfer({ ledger: node.ledger, transfers }, change, request);
      return ok({ ...STORED_TRANSFER_VIEW.json(value), as_of: position });
    },
  }),
  followUpRoute('post', 'Post a hold in full or in part', FollowUpRequest),
  followUpRoute('void', 'Void a hold, or with `keep_rest` a part of it', FollowUpRequest),
  followUpRoute('adjust', 'Change the amount or the timeout of a hold', AdjustRequest),
  followUpRoute('reverse', 'Reverse a transfer in full or in part', FollowUpRequest),
];

/** Posts, voids, adjusts or reverses the transfer that the path names. */
function followUpRoute(
  action: 'post' | 'void' | 'adjust' | 'reverse',
  summary: string,
  body: RequestBody<TransferBody>,
): Route {
  return route(`POST /api/v1/transfers/{request_id}/${action}`, {
    id: `${action}Transfer`,
    summary,
    permission: TRANSFER_ON_BOTH_ACCOUNTS,
    body,
    idempotencyKey: 'request_id',
    checksUnclearFields: true,
    responses: { 201: [COMPLETED_DESCRIPTION, CompletedTransferSchema], ...REFUSAL_RESPONSES },
    async handle(request, services) {
      const target = request.params.request_id;
      const reference = action === 'reverse' ? { reverses: target } : { kind: action, pending_id: target };
      const item = transferOf({ ...request.body, ...reference });
      const unclear = unclearFieldOf(request.json);
      if (unclear) await refuseUnlessRepeated(unclear, services.node.ledger, 'transfer', item.id, request.budget);
      return submitFollowUp(services, request, item);
    },
  });
}

interface TransferByAccountNames extends TransferCommand {
  readonly debit: { readonly name: string };
  readonly credit: { readonly name: string };
}

type DetailedReply = Reply<Json<typeof CompletedTransferSchema | typeof ErrorBodySchema>>;

type PaymentReply = Reply<Json<typeof PaymentSchema>> | DetailedReply;

async function createTransfer(request: HttpRequest<TransferBody>, services: Services): Promise<PaymentReply> {
  const { node } = services;
  const item = transferOf(request.body);
  // The id is checked first for all kinds of transfers.
  const id = normaliseId(item.id);
  const takesAnyId = request.body.id !== '' || (request.json['id'] === '' && item.id === '');
  if (takesAnyId && id === undefined) throw fieldError('id_invalid', 'id');
  if (id === undefined || (!takesAnyId && id.kind !== 'uuid' && !isIdFromHeader(request)))
    throw errorForResult(refusalInfo('request_id_invalid'), 'request_id');
  const unclear = unclearFieldOf(request.json, 'transfers');
  if (unclear) await refuseUnlessRepeated(unclear, node.ledger, 'transfer', item.id, request.budget);
  const refersToEarlierTransfer =
    (item.kind !== TransferKind.PLAIN && item.kind !== TransferKind.PENDING) || item.reverses !== '';
  if (refersToEarlierTransfer) return submitFollowUp(services, request, item);
  const { ledger } = request.body;
  const { code, isNamed } =
    ledger === undefined ? await ledgerOfAccounts(node, item, request) : { code: ledger, isNamed: true };
  const payment = await readPayment(node, id, { ...item, ledger: code }, request.budget);
  const command = item.whole_transaction
    ? await node.ledger.lookUp(remainingWorkMs(request.budget), (reader) => asLeg(payment, reader))
    : payment;
  return submitPayment(services, request, isNamed ? command : { ...command, ledger: '' }, request.json);
}

/** Whether the header alone gave the id. A key is any text, whereas a `request_id` in the body is a UUID. */
function isIdFromHeader({ idempotencyKey, file }: HttpRequest<TransferBody>): boolean {
  return idempotencyKey !== undefined && (parseObject(file)['request_id'] ?? '') === '';
}

/** @param json the body of the request */
async function submitPayment(
  { node, transfers }: Services,
  context: CallContext,
  command: TransferByAccountNames,
  json: JsonObject,
): Promise<PaymentReply> {
  let submission = await transfers.submit([command], 'transfer', context);
  const isLedgerInferred = typeof json['ledger'] !== 'string';
  if (isLedgerInferred && singleOutcome(submission.outcomes).result === ResultCode.EXISTS_WITH_DIFFERENT_LEDGER) {
    // An earlier attempt may have chosen differently because an account did not exist yet. Resubmit with that choice to
    // get the result of that attempt. The id is already taken, so no money can move.
    const ledger = command.ledger === DEFAULT_LEDGER ? '' : DEFAULT_LEDGER;
    submission = await transfers.submit([{ ...command, ledger }], 'transfer', context);
  }
  if (hasExtendedFields(json)) return detailedReply(node, context, command, submission);
  const outcome = singleOutcome(submission.outcomes);
  const replayedHeaders = replayHeaders(outcome.replayed);
  if (outcome.result !== ResultCode.OK) return errorReply(errorForResult(infoOf(outcome)), replayedHeaders);
  const { debit, credit } = command;
  const answer = {
    request_id: formatId(command.id),
    from: debit.name,
    amount: formatMinor(outcome.amountMoved, outcome.scale),
    to: credit.name,
  };
  return ok(answer, 201, replayedHeaders);
}

async function submitFollowUp(
  { node, transfers }: Services,
  context: CallContext,
  item: Transfer,
): Promise<DetailedReply> {
  const command = await node.ledger.lookUp(remainingWorkMs(context.budget), (reader) => transferCommand(item, reader));
  if (command instanceof ItemError) return refuseItem(node.ledger, command, context);
  return detailedReply(node, context, command, await transfers.submit([command], 'transfer', context));
}

async function detailedReply(
  node: Backend,
  context: CallContext,
  command: TransferItem,
  { outcomes, position }: Submitted,
): Promise<DetailedReply> {
  const outcome = singleOutcome(outcomes);
  const replayedHeaders = replayHeaders(outcome.replayed);
  if (outcome.result !== ResultCode.OK) return errorReply(errorForResult(infoOf(outcome)), replayedHeaders);
  // The leader has applied the write; wait until this node has too, so that it can look up the account names.
  const { value } = await readAt(node.ledger, { level: 'AT_LEAST', token: position.token }, context.budget, (reader) =>
    COMPLETED_TRANSFER_VIEW.json({ command, outcome, reader }),
  );
  return ok({ ...value, ...RETURNED_BALANCES_VIEW.json(outcome), token: position.token }, 201, replayedHeaders);
}

/** Validates a payment. Clients rely on which error is reported first, so the order of the checks is fixed. */
async function readPayment(
  node: Backend,
  id: TransferId,
  item: Transfer,
  budget: Budget,
): Promise<TransferByAccountNames> {
  const from = item.debit_account.trim();
  const to = item.credit_account.trim();
  const { ledger: code } = item;
  if (from === '') throw errorForResult(refusalInfo('from_required'), 'from');
  const ledger = isLedgerCode(code) ? await findLedger(node, code, budget) : undefined;
  const amount = minorFromHttpText(item.amount ?? '', ledger?.scale ?? MAX_SCALE, ledger?.rounding ?? 'half_up');
  if ('error' in amount) throw amountError(amount.error, ledger);
  if (to === '') throw errorForResult(refusalInfo('to_required'), 'to');
  const debit = normaliseName(from);
  if (debit === undefined) throw errorForResult(refusalInfo('debit_account_invalid'), 'from');
  const credit = normaliseName(to);
  if (credit === undefined) throw errorForResult(refusalInfo('credit_account_invalid'), 'to');
  if (debit === credit) throw errorForResult(refusalInfo('accounts_must_be_different'), 'to');
  if (!isLedgerCode(code)) throw errorForResult(refusalInfo('ledger_code_invalid'), 'ledger');
  if (ledger === undefined) throw errorForResult(resultInfo(ResultCode.LEDGER_NOT_FOUND), 'ledger');
  if (node.ledger.reader.dedupAgeMs() > 0 && !hasTimestamp(id))
    throw errorForResult(refusalInfo('id_must_carry_time'), 'id');
  const normalisedAmount = normaliseAmount(amount.text);
  if ('error' in normalisedAmount) throw amountError(normalisedAmount.error, ledger);
  const paymentFields = { id, debit: { name: debit }, credit: { name: credit }, amount: normalisedAmount };
  const command = unwrapOrThrow(commandFromParts(item, paymentFields));
  if (command.kind !== 'transfer') throw errorForResult(refusalInfo('flags_invalid'), 'kind');
  return { ...command, debit: { name: debit }, credit: { name: credit } };
}

/** Looks up a ledger. Ledgers never change, so the leader is asked only if this node does not know the ledger. */
async function findLedger(node: Backend, code: string, budget: Budget): Promise<LedgerView | undefined> {
  const existingLedger = node.ledger.reader.ledger(code);
  if (existingLedger !== undefined) return existingLedger;
  await catchUp(node.ledger, budget);
  return node.ledger.reader.ledger(code);
}

function amountError(error: Parameters<typeof refusalInfo>[0], ledger: LedgerView | undefined): ApiError {
  const info = refusalInfo(error);
  if (error !== 'amount_lt_min') return errorForResult(info, 'amount');
  const unit = formatMinor(1n, ledger?.scale ?? MAX_SCALE);
  return errorForResult(info, 'amount', `ensure this value is greater than ${unit}`);
}
