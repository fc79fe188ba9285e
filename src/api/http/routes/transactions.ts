/** `/api/v1/transactions`: several transfers, all or nothing. */
import { type OutcomeRow } from '../../../ledger/commands/outcome-row';
import { type ResultInfo } from '../../../ledger/commands/result-codes';
import { type Transfer } from '../../../proto/ledger-v1';
import { truncateEcho } from '../../../service/text/echoed-text';
import { ApiError, errorForResult, refusalInfo } from '../../../service/errors';
import { ItemError } from '../../../service/ledger/item-error';
import { type Limits } from '../../../group/limits';
import { readAt } from '../../../service/ledger/reads';
import { checkCount } from '../../../service/ledger/submit-items';
import { decidingMember, type TransactionSpan, transferBatch } from '../../../service/ledger/transfer-batch';
import { type TransferItem } from '../../../service/ledger/transfer-item';
import { type TransferWrites } from '../../../service/ledger/transfer-writes';
import {
  asObject,
  type JsonObject,
  invalidJson,
  optionalFlag,
  optionalText,
  parseObject,
  refuseUnknownFields,
} from '../body';
import { withIdempotencyKey } from '../idempotency-key';
import { ok, type Reply, errorReply } from '../reply';
import { NO_PARAMETERS } from '../query';
import { endpoint, type HttpRequest, type Methods } from '../router';
import { dryRunTransaction } from '../transaction-dry-run';
import { completedTransferJson, infoOf, TRANSFER_FIELDS, parseTransfer } from '../transfer-json';
import { REPLAYED } from './transfers';
import { type Backend } from '../../../service/backend';

const FIELDS = ['id', 'transfers', 'dry_run'];

export function transactionRoutes(node: Backend, limits: Limits, transfers: TransferWrites): Record<string, Methods> {
  return {
    '/api/v1/transactions': {
      POST: endpoint(NO_PARAMETERS, (request) => createTransaction(node, limits, transfers, request)),
    },
  };
}

async function createTransaction(
  node: Backend,
  limits: Limits,
  transfers: TransferWrites,
  request: HttpRequest,
): Promise<Reply> {
  const body = withIdempotencyKey(parseObject(request.body), 'id', request.idempotencyKey);
  const isDryRun = optionalFlag(body, 'dry_run');
  const items = parseTransfers(body);
  checkCount(items.length, limits, 'transfers');
  if (isDryRun) return dryRunTransaction(node, limits, items, request);
  const { commands, groups } = transferBatch(items, node.ledger.reader);
  const group = groups[0];
  if (group === undefined) throw new Error('The transfers do not form a transaction.');
  const { outcomes, position } = await transfers.submit(commands, 'transfers', request);
  const deciding = outcomes[decidingMember(group, outcomes)];
  if (deciding === undefined) throw new Error('A transaction has no outcomes.');
  const info = infoOf(deciding);
  const replayed = !(deciding instanceof ItemError) && deciding.replayed ? REPLAYED : {};
  if (info.name !== 'ok') return refusalReply(group, items, outcomes, info, replayed);
  // The leader has applied the write; wait until this node has too, so that it can look up the account names.
  const at = { level: 'AT_LEAST', token: position.token } as const;
  const { value } = await readAt(node.ledger, at, request.budget, (reader) =>
    outcomes.map((outcome, i) => completedTransferJson(commands[i] as TransferItem, outcome as OutcomeRow, reader)),
  );
  const { offset, token } = position;
  return ok({ id: group.id, result: 'ok', transfers: value, offset, token }, 201, replayed);
}

/** Parses the transfers of the body as members of one transaction. */
function parseTransfers(body: JsonObject): Transfer[] {
  const group = optionalText(body, 'id') ?? '';
  const transfers = Object.hasOwn(body, 'transfers') ? body['transfers'] : undefined;
  if (!Array.isArray(transfers)) throw invalidJson('transfers must be a list');
  refuseUnknownFields(body, FIELDS);
  if (group === '') throw errorForResult(refusalInfo('group_invalid'), 'id');
  return transfers.map((transfer: unknown, i) => ({ ...parseMember(transfer, `transfers[${i}]`), group }));
}

/** @param path location of the transfer in the body, such as `transfers[1]` */
function parseMember(transfer: unknown, path: string): Transfer {
  try {
    return parseTransfer(asObject(transfer), TRANSFER_FIELDS, `in ${path}`);
  } catch (error) {
    throw error instanceof ApiError && error.detail !== undefined ? invalidJson(`${path}: ${error.detail}`) : error;
  }
}

/** Builds the reply to a refused transaction, with the reason and the result of each transfer. */
function refusalReply(
  group: TransactionSpan,
  items: readonly Transfer[],
  outcomes: readonly (OutcomeRow | ItemError)[],
  info: ResultInfo,
  replayed: Readonly<Record<string, string>>,
): Reply {
  const reply = errorReply(errorForResult(info), replayed);
  const results = outcomes.map((outcome, i) => ({
    request_id: truncateEcho(items[i]?.id ?? ''),
    result: infoOf(outcome).name,
    message: infoOf(outcome).message,
  }));
  return { ...reply, body: { ...(reply.body as object), id: group.id, transfers: results } };
}
