/** `/api/v1/transactions`: several transfers, all or nothing. */
import { z } from 'zod';
import { type OutcomeRow } from '../../../ledger/commands/outcome-row';
import { type Transfer } from '../../../proto/ledger-v1';
import { BOTH_ACCOUNTS } from '../../../security/permissions/call-permissions';
import { type CallContext } from '../../../service/call-context';
import { truncateEcho } from '../../../service/text/echoed-text';
import { errorForResult, refusalInfo } from '../../../service/errors';
import { dryRun } from '../../../service/ledger/dry-run';
import { ItemError } from '../../../service/ledger/item-error';
import { readAt } from '../../../service/ledger/reads';
import { checkCount } from '../../../service/ledger/submit-items';
import { decidingMember, type TransactionSpan, transferBatch } from '../../../service/ledger/transfer-batch';
import { type TransferItem } from '../../../service/ledger/transfer-item';
import { NamedBalance, namedBalanceJson } from '../account-json';
import * as field from '../fields';
import { errorReply, ok, replayHeaders, type Reply } from '../reply';
import { requestBody } from '../request-body';
import { route, type Services } from '../route';
import { ErrorBody, type Json, named, POSITION, Text } from '../schemas';
import { COMPLETED_TRANSFER, infoOf, ListedTransfer, parseTransfers, TRANSFER_RESULT } from '../transfer-json';

const TransactionRequest = requestBody(
  'TransactionRequest',
  {
    id: field.unboundedText().default('').describe('A UUID in any spelling, or another text of 1 to 64 bytes.'),
    transfers: field.listOf(ListedTransfer),
    dry_run: field.flag.default(false).describe('Return the result without committing anything.'),
  },
  {
    required: ['id', 'transfers'],
    errorOrder: ['dry_run'],
    example: {
      id: 'sale-1',
      transfers: [
        { request_id: 'sale-1-price', from: 'Alice', to: 'Shop', amount: '10', ledger: 'USD' },
        { request_id: 'sale-1-fee', from: 'Shop', to: 'Fees', amount: '0.30', ledger: 'USD' },
      ],
    },
  },
);

const Transaction = named(
  'Transaction',
  z.object({ id: Text, result: z.enum(['ok']), transfers: z.array(z.object(COMPLETED_TRANSFER.shape)), ...POSITION }),
);

const TransactionError = named(
  'TransactionError',
  z.object({
    ...ErrorBody.shape,
    id: Text.optional(),
    transfers: z.array(z.object({ request_id: Text, result: Text, message: Text })).optional(),
  }),
);

const TransactionDryRun = named(
  'TransactionDryRun',
  z.object({
    id: Text,
    dry_run: z.literal(true),
    result: Text.describe('The result that the transaction would have: `ok`, or the `code` of its refusal.'),
    message: Text,
    replayed: z.boolean().describe('The transaction was already processed, so nothing would change.'),
    transfers: z.array(z.object(TRANSFER_RESULT.shape)),
    balances: z.array(NamedBalance).describe('The resulting balance of every named account that would exist.'),
    ...POSITION,
  }),
);

export const TRANSACTION_ROUTES = [
  route('POST /api/v1/transactions', {
    id: 'createTransaction',
    summary: 'Apply several transfers of any kind atomically',
    permission: BOTH_ACCOUNTS,
    body: TransactionRequest,
    idempotencyKey: 'id',
    responses: {
      200: ['With `dry_run`: the result that it would have, even a refusal. Nothing was committed.', TransactionDryRun],
      201: ['Completed, by this request or by an identical earlier one.', Transaction],
      400: ['The request is invalid.', TransactionError],
      409: ['The transaction id or a transfer id was already used with different content.', TransactionError],
      422: ['Refused by the rules of the ledger.', TransactionError],
    },
    handle(request, services) {
      const { id: group, transfers, dry_run } = request.body;
      if (group === '') throw errorForResult(refusalInfo('group_invalid'), 'id');
      const items = parseTransfers(transfers).map((transfer) => ({ ...transfer, group }));
      checkCount(items.length, services.limits, 'transfers');
      return dry_run ? tryTransaction(services, items, request) : commitTransaction(services, items, request);
    },
  }),
];

async function commitTransaction(
  { node: { ledger }, transfers }: Services,
  items: readonly Transfer[],
  context: CallContext,
): Promise<Reply<Json<typeof Transaction | typeof TransactionError>>> {
  const { commands, groups } = transferBatch(items, ledger.reader);
  const { outcomes, position } = await transfers.submit(commands, 'transfers', context);
  const { id, info, replayed } = resultOf(groups, outcomes);
  if (info.name !== 'ok') {
    const reply = errorReply(errorForResult(info), replayHeaders(replayed));
    const results = outcomes.map((outcome, i) => ({
      request_id: truncateEcho(items[i]?.id ?? ''),
      result: infoOf(outcome).name,
      message: infoOf(outcome).message,
    }));
    return { ...reply, body: { ...reply.body, id, transfers: results } };
  }
  // The leader has applied the write; wait until this node has too, so that it can look up the account names.
  const { offset, token } = position;
  const { value } = await readAt(ledger, { level: 'AT_LEAST', token }, context.budget, (reader) =>
    outcomes.map((outcome, i) =>
      COMPLETED_TRANSFER.json({ command: commands[i] as TransferItem, outcome: outcome as OutcomeRow, reader }),
    ),
  );
  return ok({ id, result: 'ok', transfers: value, offset, token }, 201, replayHeaders(replayed));
}

async function tryTransaction(
  { node, limits }: Services,
  transfers: readonly Transfer[],
  context: CallContext,
): Promise<Reply<Json<typeof TransactionDryRun>>> {
  const answer = await dryRun(node.ledger, limits, { accounts: [], transfers }, { level: 'LINEARIZABLE' }, context);
  const { id, info, replayed } = resultOf(answer.groups, answer.transfers);
  return ok({
    id,
    dry_run: true,
    result: info.name,
    message: info.message,
    replayed,
    transfers: answer.transfers.map((outcome, i) => TRANSFER_RESULT.json({ id: transfers[i]?.id ?? '', outcome })),
    balances: answer.balances.map(namedBalanceJson),
    ...answer.position,
  });
}

function resultOf(
  [transaction]: readonly TransactionSpan[],
  outcomes: readonly (OutcomeRow | ItemError)[],
): { id: string; info: ReturnType<typeof infoOf>; replayed: boolean } {
  const deciding = transaction && outcomes[decidingMember(transaction, outcomes)];
  if (transaction === undefined || deciding === undefined) throw new Error('The transfers do not form a transaction.');
  return {
    id: transaction.id,
    info: infoOf(deciding),
    replayed: !(deciding instanceof ItemError) && deciding.replayed,
  };
}
