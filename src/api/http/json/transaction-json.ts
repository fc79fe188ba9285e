/** The responses to a transaction, a send, or a post, void or reversal of a whole transaction. */
import { z } from 'zod';
import { formatMinor } from '../../../ledger/commands/amounts';
import { formatId } from '../../../ledger/commands/identifiers';
import { type OutcomeRow } from '../../../ledger/records/outcome-row';
import { type Ledger } from '../../../partitions/ledger';
import { type CallContext } from '../../../service/call-context';
import { errorForResult } from '../../../service/errors';
import {
  type DecidedLeg,
  type DecidedTransaction,
  isOk,
  partiesOf,
} from '../../../service/transactions/run-transaction';
import { type Totals } from '../../../service/transactions/transaction-state';
import { infoOf, ItemError } from '../../../service/ledger/item-error';
import { readAt } from '../../../service/ledger/reads';
import { truncateEcho } from '../../../service/text/echoed-text';
import { NamedBalanceSchema, namedBalanceJson, RETURNED_BALANCES_VIEW } from './account-json';
import { errorReply, ok, replayHeaders, type Reply } from '../reply';
import { Decimal, ErrorBodySchema, type Json, namedSchema, POSITION_FIELDS, Text, view } from '../schemas';
import { COMPLETED_TRANSFER_VIEW, TRANSFER_RESULT_VIEW } from './transfer-json';

export const TransactionSchema = namedSchema(
  'Transaction',
  z.object({
    id: Text,
    result: z.enum(['ok']),
    transfers: z.array(z.object(COMPLETED_TRANSFER_VIEW.shape)),
    ...RETURNED_BALANCES_VIEW.shape,
    ...POSITION_FIELDS,
  }),
);

const TransactionErrorSchema = namedSchema(
  'TransactionError',
  z.object({
    ...ErrorBodySchema.shape,
    id: Text.optional(),
    transfers: z.array(z.object({ request_id: Text, result: Text, message: Text })).optional(),
  }),
);

const ComputedAccountSchema = Text.optional().describe('Only for transfers that the ledger has computed.');

export const TransactionDryRunSchema = namedSchema(
  'TransactionDryRun',
  z.object({
    id: Text,
    // OpenAPI Generator's Python client compares a constant with the text `true`, and would refuse every response.
    dry_run: z.literal(true).meta({ const: undefined, description: 'Always true in a dry run.' }),
    result: Text.describe('The result that the transaction would have: `ok`, or the `code` of its refusal.'),
    message: Text,
    replayed: z.boolean().describe('The transaction was already processed, so nothing would change.'),
    transfers: z.array(
      z.object({
        ...TRANSFER_RESULT_VIEW.shape,
        amount_released: Decimal.optional().describe('For a void: what its payer can spend again.'),
        from: ComputedAccountSchema,
        to: ComputedAccountSchema,
      }),
    ),
    balances: z.array(NamedBalanceSchema).describe('The resulting balance of every named account that would exist.'),
    ...POSITION_FIELDS,
  }),
);

export const TRANSACTION_RESPONSES = {
  200: [
    'With `dry_run`: the result that it would have, even a refusal. Nothing was committed.',
    TransactionDryRunSchema,
  ],
  201: ['Completed, by this request or by an identical earlier one.', TransactionSchema],
  400: ['The request is invalid.', TransactionErrorSchema],
  409: ['The transaction id or a transfer id was already used with different content.', TransactionErrorSchema],
  422: ['Refused by the rules of the ledger.', TransactionErrorSchema],
} as const;

export type TransactionReply = Reply<
  Json<typeof TransactionSchema | typeof TransactionErrorSchema | typeof TransactionDryRunSchema>
>;

const totalField = (description: string): z.ZodNullable<typeof Text> =>
  Text.nullable().describe(`${description} Null if it was refused or spans several ledgers.`);

export const TOTALS_VIEW = view<Totals | undefined>()({
  held: [totalField('What is still on hold.'), (totals) => totals?.held ?? null],
  posted: [totalField('What was moved, directly or by posting a hold.'), (totals) => totals?.posted ?? null],
  reversed: [totalField('What was refunded.'), (totals) => totals?.reversed ?? null],
});

export function decidedReply(
  ledger: Ledger,
  result: DecidedTransaction,
  isDryRun: boolean,
  context: CallContext,
): TransactionReply | Promise<TransactionReply> {
  const legs = result.legs.map((leg) => ({ id: formatId(leg.command.id), ...leg }));
  if (!isDryRun) return committedReply(ledger, { ...result, legs }, context);
  return dryRunReply(
    result,
    legs.map((leg) => {
      const [from, to] = partiesOf(leg);
      return { ...dryRunLegJson(leg), from, to };
    }),
  );
}

interface CommittedTransaction extends Pick<DecidedTransaction, 'id' | 'outcome' | 'position'> {
  readonly legs: readonly (DecidedLeg & { readonly id: string })[];
}

export async function committedReply(
  ledger: Ledger,
  { id, outcome, legs, position }: CommittedTransaction,
  context: CallContext,
): Promise<TransactionReply> {
  const headers = replayHeaders(isReplay(outcome));
  if (!isOk(outcome)) {
    const reply = errorReply(errorForResult(infoOf(outcome)), headers);
    const results = legs.map((leg) => ({
      request_id: truncateEcho(leg.id),
      result: infoOf(leg.outcome).name,
      message: infoOf(leg.outcome).message,
    }));
    return { ...reply, body: { ...reply.body, id, transfers: results } };
  }
  // The leader has applied the write; wait until this node has too, so that it can look up the account names.
  const { offset, token } = position;
  const { value } = await readAt(ledger, { level: 'AT_LEAST', token }, context.budget, (reader) =>
    legs.map((leg) =>
      COMPLETED_TRANSFER_VIEW.json({ command: leg.command, outcome: leg.outcome as OutcomeRow, reader }),
    ),
  );
  return ok(
    { id, result: 'ok', transfers: value, ...RETURNED_BALANCES_VIEW.json(outcome), offset, token },
    201,
    headers,
  );
}

export function dryRunLegJson(leg: {
  readonly id: string;
  readonly outcome: OutcomeRow | ItemError;
}): Json<typeof TransactionDryRunSchema>['transfers'][number] {
  const { outcome } = leg;
  const json = TRANSFER_RESULT_VIEW.json(leg);
  if (outcome instanceof ItemError || outcome.effect !== 'released') return json;
  return { ...json, amount_released: formatMinor(outcome.amount, outcome.scale) };
}

export function dryRunReply(
  { id, outcome, balances, position }: Omit<DecidedTransaction, 'legs'>,
  transfers: Json<typeof TransactionDryRunSchema>['transfers'],
): TransactionReply {
  const { name: result, message } = infoOf(outcome);
  return ok({
    id,
    dry_run: true,
    result,
    message,
    replayed: isReplay(outcome),
    transfers,
    balances: balances.map(namedBalanceJson),
    ...position,
  });
}

function isReplay(outcome: OutcomeRow | ItemError): boolean {
  return !(outcome instanceof ItemError) && outcome.replayed;
}
