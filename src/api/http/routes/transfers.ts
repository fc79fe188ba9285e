/** `/api/v1/transfers`: single payments, and their posts, voids and reversals. */
import { formatMinor, MAX_SCALE, minorFromRest, normaliseAmount } from '../../../ledger/commands/amounts';
import { type TransferCommand } from '../../../ledger/commands/command-codec';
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
import { type Transfer, TransferKind } from '../../../proto/ledger-v1';
import { type CallContext } from '../../../service/call-context';
import { type Budget, withTimeout } from '../../../service/deadline';
import { type ApiError, errorForResult, refusalInfo } from '../../../service/errors';
import { singleOutcome, ItemError } from '../../../service/ledger/item-error';
import { type Limits } from '../../../group/limits';
import { readableTransfer } from '../../../service/ledger/readable';
import { readAt } from '../../../service/ledger/reads';
import { refuseItem, type SubmittedItems } from '../../../service/ledger/submit-items';
import { commandFromParts, transferCommand, type TransferItem } from '../../../service/ledger/transfer-item';
import { type TransferWrites } from '../../../service/ledger/transfer-writes';
import { optionalText, parseObject } from '../body';
import { listTransfers } from './history';
import { LIST_PARAMETERS } from '../history-query';
import { withIdempotencyKey } from '../idempotency-key';
import { DEFAULT_LEDGER, ledgerOfAccounts } from '../payment-ledger';
import { CONSISTENCY_ONLY, consistencyOf, NO_PARAMETERS } from '../query';
import { ok, type Reply, errorReply } from '../reply';
import { endpoint, type HttpRequest, type Methods } from '../router';
import {
  completedTransferJson,
  FOLLOW_UP_FIELDS,
  refersToAnother,
  hasExtendedFields,
  parseTransfer,
  viewJson,
} from '../transfer-json';
import { type Backend } from '../../../service/backend';

/** Header that marks the response to a repeated request. */
export const REPLAYED = { 'Idempotency-Replayed': 'true' };

export function transferRoutes(node: Backend, limits: Limits, transfers: TransferWrites): Record<string, Methods> {
  const followUpEndpoint = (action: FollowUpAction): Methods => ({
    POST: endpoint(NO_PARAMETERS, (request) => submitFollowUp(node, transfers, request, action)),
  });
  return {
    '/api/v1/transfers': {
      GET: endpoint(LIST_PARAMETERS, (request) => listTransfers(node, limits, request)),
      POST: endpoint(NO_PARAMETERS, (request) => createTransfer(node, transfers, request)),
    },
    '/api/v1/transfers/{request_id}': { GET: endpoint(CONSISTENCY_ONLY, (request) => getTransfer(node, request)) },
    '/api/v1/transfers/{request_id}/post': followUpEndpoint('post'),
    '/api/v1/transfers/{request_id}/void': followUpEndpoint('void'),
    '/api/v1/transfers/{request_id}/reverse': followUpEndpoint('reverse'),
  };
}

async function createTransfer(node: Backend, transfers: TransferWrites, request: HttpRequest): Promise<Reply> {
  const body = withIdempotencyKey(parseObject(request.body), 'request_id', request.idempotencyKey);
  // A field of the wrong type counts as invalid JSON, which is reported first.
  const item = parseTransfer(body);
  // The id is checked first for all kinds of transfers.
  const id = normaliseId(item.id);
  if (id?.kind !== 'uuid') throw errorForResult(refusalInfo('request_id_invalid'), 'request_id');
  if (refersToAnother(item)) return submitOne(node, transfers, request, transferCommand(item, node.ledger.reader));
  const explicitLedger = optionalText(body, 'ledger');
  const ledger = explicitLedger ?? (await ledgerOfAccounts(node, item, request));
  const command = await readPayment(node, id, { ...item, ledger }, request.budget);
  let submitted = await transfers.submit([command], 'transfer', request);
  const isInferred = explicitLedger === undefined && ledger !== DEFAULT_LEDGER;
  if (isInferred && singleOutcome(submitted.outcomes).result === ResultCode.EXISTS_WITH_DIFFERENT_LEDGER) {
    // An earlier attempt may have used the default ledger because its accounts did not exist yet. Resubmit with that
    // ledger to get its result. The id is already taken, so no money can move.
    submitted = await transfers.submit([{ ...command, ledger: DEFAULT_LEDGER }], 'transfer', request);
  }
  if (hasExtendedFields(body)) return detailedReply(node, request, command, submitted);
  const outcome = singleOutcome(submitted.outcomes);
  const replayed = outcome.replayed ? REPLAYED : {};
  if (outcome.result !== ResultCode.OK) return errorReply(errorForResult(resultInfo(outcome.result)), replayed);
  const { debit, credit } = command;
  const answer = {
    request_id: formatId(id),
    from: debit.name,
    amount: formatMinor(outcome.amountMoved, outcome.scale),
    to: credit.name,
  };
  return ok(answer, 201, replayed);
}

type FollowUpAction = 'post' | 'void' | 'reverse';

/** Posts, voids or reverses the transfer that the path names. */
async function submitFollowUp(
  node: Backend,
  transfers: TransferWrites,
  request: HttpRequest,
  action: FollowUpAction,
): Promise<Reply> {
  const body = withIdempotencyKey(parseObject(request.body), 'request_id', request.idempotencyKey);
  const to = request.params['request_id'] ?? '';
  const reverses = action === 'reverse' ? to : '';
  const pending = action === 'reverse' ? '' : to;
  const kind = { post: TransferKind.POST, void: TransferKind.VOID, reverse: TransferKind.PLAIN }[action];
  const item = { ...parseTransfer(body, FOLLOW_UP_FIELDS), kind, pending_id: pending, reverses };
  return submitOne(node, transfers, request, transferCommand(item, node.ledger.reader));
}

async function submitOne(
  node: Backend,
  transfers: TransferWrites,
  context: CallContext,
  command: TransferItem | ItemError,
): Promise<Reply> {
  if (command instanceof ItemError) return refuseItem(node.ledger, command, context);
  return detailedReply(node, context, command, await transfers.submit([command], 'transfer', context));
}

async function detailedReply(
  node: Backend,
  context: CallContext,
  command: TransferItem,
  { outcomes, position }: SubmittedItems,
): Promise<Reply> {
  const outcome = singleOutcome(outcomes);
  const replayed = outcome.replayed ? REPLAYED : {};
  if (outcome.result !== ResultCode.OK) return errorReply(errorForResult(resultInfo(outcome.result)), replayed);
  // The leader has applied the write; wait until this node has too, so that it can look up the account names.
  const { value } = await readAt(node.ledger, { level: 'AT_LEAST', token: position.token }, context.budget, (reader) =>
    completedTransferJson(command, outcome, reader),
  );
  return ok({ ...value, token: position.token }, 201, replayed);
}

interface NamedTransfer extends TransferCommand {
  readonly debit: { readonly name: string };
  readonly credit: { readonly name: string };
}

/** Validates a payment. Clients rely on which error is reported first, so the order of the checks is fixed. */
async function readPayment(node: Backend, id: TransferId, item: Transfer, budget: Budget): Promise<NamedTransfer> {
  const from = item.debit_account.trim();
  const to = item.credit_account.trim();
  const { ledger: code } = item;
  if (from === '') throw errorForResult(refusalInfo('from_required'), 'from');
  const ledger = isLedgerCode(code) ? await findLedger(node, code, budget) : undefined;
  const amount = minorFromRest(item.amount, ledger?.scale ?? MAX_SCALE, ledger?.rounding ?? 'half_up');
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
  const normalised = normaliseAmount(amount.text);
  if ('error' in normalised) throw amountError(normalised.error, ledger);
  const parts = { id, debit: { name: debit }, credit: { name: credit }, amount: normalised };
  const command = commandFromParts(item, parts);
  if (command instanceof ItemError) throw errorForResult(command.info, command.field);
  if (command.kind !== 'transfer') throw errorForResult(refusalInfo('flags_invalid'), 'kind');
  return { ...command, debit: { name: debit }, credit: { name: credit } };
}

/** Ledgers never change, so we ask the leader only for those that this node doesn't know. */
async function findLedger(node: Backend, code: string, budget: Budget): Promise<LedgerView | undefined> {
  const known = node.ledger.reader.ledger(code);
  if (known !== undefined) return known;
  await withTimeout(node.ledger.barrier({ level: 'LINEARIZABLE' }, budget.workMs), budget.timeoutMs, 'read');
  return node.ledger.reader.ledger(code);
}

function amountError(error: Parameters<typeof refusalInfo>[0], ledger: LedgerView | undefined): ApiError {
  const info = refusalInfo(error);
  if (error !== 'amount_lt_min') return errorForResult(info, 'amount');
  const unit = formatMinor(1n, ledger?.scale ?? MAX_SCALE);
  return errorForResult(info, 'amount', `ensure this value is greater than ${unit}`);
}

async function getTransfer(node: Backend, request: HttpRequest): Promise<Reply> {
  const id = normaliseId(request.params['request_id'] ?? '');
  if (id === undefined) throw errorForResult(refusalInfo('id_invalid'), 'request_id');
  const { value, position } = await readAt(node.ledger, consistencyOf(request.query), request.budget, (reader) =>
    readableTransfer(reader, request.access, reader.transferById(id)),
  );
  return ok({ ...viewJson(value), as_of: position });
}
