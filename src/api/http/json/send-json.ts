/**
 * The JSON form of a transaction's `send` field. Also defines the fields that a send has in common with posts, voids
 * and reversals of whole transactions (docs/splits.md).
 */
import { type z } from 'zod';
import { definedFields } from '../../../platform/values';
import { type SendRequest } from '../../../proto/generated/ledger-v1';
import * as field from '../fields';
import { type BodyOf, requestBody } from '../request-body';
import { type SharedFields } from '../../../service/transactions/split-request';
import { conditionsField, labelPairs, parseConditions } from './label-json';
import { STORED_FIELDS, CONTROL_FIELDS } from './transfer-json';

const accountField = field.text().default('');

export const SourceBody = requestBody(
  'SendSource',
  {
    account: accountField,
    max: field.text('20.00').optional().describe('The most that this source gives.'),
    keep: field
      .text('0')
      .optional()
      .describe('The source offers only what it has above this balance, after its holds.'),
    grants: field.flag
      .optional()
      .describe(
        'Spends the grants that had not expired at the effective time first. Only for one source, which has no `max`.',
      ),
  },
  { required: ['account'] },
);

export const DestinationBody = requestBody(
  'SendDestination',
  {
    account: accountField,
    amount: field.text('4.90').optional().describe('A fixed amount, which is taken before the shares.'),
    share: field.text('85%').optional().describe('A share of the rest: `85%`, `1/3` or `remaining`.'),
    max: field
      .text('2.50')
      .optional()
      .describe(
        'The most that it gets; the excess goes to `remaining`. Without an amount or a share, it is served before the shares.',
      ),
    up_to: field
      .text('0')
      .optional()
      .describe(
        'Like `max`: it gets at most what raises its posted balance plus pending credits to this balance. Needs the permission to read it.',
      ),
  },
  { required: ['account'] },
);

export const SendBody = requestBody(
  'Send',
  {
    amount: field
      .text('100.00')
      .default('')
      .describe('Decimal text, or `all` for whatever the sources have available.'),
    from: field.listOf(SourceBody).describe('The sources, which are drained in order.'),
    to: field.listOf(DestinationBody),
    ledger: field.text().default('').describe('Defaults to the ledger of the accounts.'),
  },
  { required: ['amount', 'from', 'to'] },
);

export function sendFieldsOf({
  amount,
  from,
  to,
  ledger,
}: BodyOf<typeof SendBody>): Pick<SendRequest, 'amount' | 'from' | 'to' | 'ledger'> {
  return { amount, ledger, ...partiesOfBody({ from, to }, 'send.') };
}

/** @param prefix the path of the object that has the lists, for error messages */
export function partiesOfBody(
  { from, to }: Pick<BodyOf<typeof SendBody>, 'from' | 'to'>,
  prefix = '',
): Pick<SendRequest, 'from' | 'to'> {
  return {
    from: field
      .parseList(SourceBody, from, `${prefix}from`)
      .map(({ account, ...bounds }) => ({ account, ...definedFields(bounds) })),
    to: field
      .parseList(DestinationBody, to, `${prefix}to`)
      .map(({ account, ...part }) => ({ account, ...definedFields(part) })),
  };
}

export const SPLIT_FIELDS = {
  code: STORED_FIELDS.code,
  user_data: STORED_FIELDS.user_data,
  metadata: STORED_FIELDS.metadata,
  effective_time: STORED_FIELDS.effective_time,
  labels: STORED_FIELDS.labels,
  if: conditionsField,
  dry_run: field.flag.default(false).describe('Return the result without committing anything.'),
  ...CONTROL_FIELDS,
};

export function splitFieldsOf(
  body: z.output<z.ZodObject<typeof SPLIT_FIELDS>>,
): Omit<SharedFields, 'id'> & { dry_run: boolean } {
  const { code, user_data, metadata, effective_time, dry_run, force, return_balances } = body;
  return {
    force,
    return_balances,
    code,
    user_data,
    metadata,
    effective_time,
    dry_run,
    labels: labelPairs(body.labels),
    conditions: parseConditions(body.if),
  };
}
