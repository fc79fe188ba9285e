/** The OpenAPI schema of an event. proto/event-json.ts builds the values. */
import { z } from 'zod';
import { EVENT_TYPES } from '../../proto/event-types';
import { LabelsJson } from './json/label-json';
import { Decimal, Integer, Limit, Metadata, Microseconds, Text, UserData, namedSchema } from './schemas';
import { STORED_TRANSFER_VIEW } from './json/transfer-json';

const TextOrNull = Text.nullable();
const subject = TextOrNull.describe('The caller that submitted it.');
const LABEL_FIELDS = {
  labels: LabelsJson,
  label_change: namedSchema('EventLabelChange', z.object({ set: LabelsJson, deleted: z.array(Text) })).optional(),
};

const spendable = Text.optional().describe(
  'For the owner in a send from grants, if the reader may read all its unexpired grants.',
);
const balances = z
  .array(
    namedSchema(
      'EventBalance',
      z.object({ account: Text, ledger: Text, posted: Text, available: TextOrNull, spendable }),
    ),
  )
  .optional()
  .describe('If the request set `return_balances`: the balances after it that the reader may read.');

const RequestData = namedSchema(
  'EventRequest',
  z
    .object({
      amount: TextOrNull.describe('What the payers would have paid in total, if that is known.'),
      ledger: TextOrNull,
      from: z.array(Text),
      to: z.array(Text),
    })
    .describe('What a refused transaction asked for, as far as the reader may see it.'),
);

const TransferData = namedSchema(
  'EventTransfer',
  z.object({
    id: Text.describe("The caller's id. An expiry has the id of its hold."),
    ...z.object(STORED_TRANSFER_VIEW.shape).pick({
      request_id: true,
      from: true,
      to: true,
      ledger: true,
      amount: true,
      result: true,
      balancing: true,
      code: true,
      user_data: true,
      metadata: true,
      offset: true,
      timestamp: true,
      effective_time: true,
      imported_time: true,
      timeout_ms: true,
      pending_id: true,
      reverses: true,
      transaction: true,
      subject: true,
    }).shape,
    kind: Text.describe('`plain`, `pending`, `post`, `void`, `adjust`, `reversal` or `expiry`.'),
    force: z.boolean(),
    amount_moved: Decimal.describe('What this event moved.'),
    amount_held: Decimal.describe('What this event put on hold.'),
    amount_released: Decimal.describe('What this event took off hold, including what it posted.'),
    balances,
    ...LABEL_FIELDS,
  }),
);

const TransactionData = namedSchema(
  'EventTransaction',
  z.object({
    id: Text,
    result: Text,
    pending_id: TextOrNull.describe('The transaction whose holds it changes.'),
    reverses: TextOrNull.describe('The transaction that it refunds.'),
    transfers: z.array(TransferData).describe('A refused transaction lists only the transfer that failed.'),
    requested: RequestData.optional(),
    abridged: z
      .boolean()
      .optional()
      .describe('The transfers lack their labels and metadata, which exceed 4 MiB together.'),
    balances,
    ...LABEL_FIELDS,
  }),
);

const AccountData = namedSchema(
  'EventAccount',
  z
    .object({
      name: Text,
      ledger: Text,
      min_balance: Limit.optional(),
      max_balance: Limit.optional(),
      closed: z.boolean().optional(),
      frozen: Text.optional(),
      freeze_locked: z.boolean().optional(),
      limits_locked: z.boolean().optional(),
      spending_limits: z
        .array(z.object({ amount: TextOrNull, count: Integer.nullable(), per: Text, time_zone: Text }))
        .nullable()
        .optional()
        .describe('Null if the account has the limits of its chart entry again.'),
      user_data: UserData.optional(),
      metadata: Metadata.optional(),
      imported_time: Microseconds.optional(),
      grant: z
        .object({ of: Text, expires_at: Microseconds.nullable(), priority: Integer })
        .optional()
        .describe('The terms, if the request has opened a grant.'),
      subject,
      ...LABEL_FIELDS,
    })
    .describe('The account, and the settings that the request has given it.'),
);

const PeriodData = namedSchema('EventPeriod', z.object({ ledger: Text, before: Microseconds, subject }));

export const EventSchema = namedSchema(
  'Event',
  z.object({
    id: Text.describe('The same on every node and in every delivery.'),
    type: z.enum(EVENT_TYPES),
    time: Text.meta({ format: 'date-time' }),
    cursor: Text.describe('Pass it as `after` to continue after this event.'),
    data: z.union([TransferData, TransactionData, AccountData, PeriodData]).describe('What the type begins with.'),
  }),
);
