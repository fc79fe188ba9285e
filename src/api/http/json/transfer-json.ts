/** Transfers of all kinds as JSON, in requests and in responses (docs/api-http.md). */
import { z } from 'zod';
import { formatMinor } from '../../../ledger/commands/amounts';
import { formatId } from '../../../ledger/commands/identifiers';
import { type OutcomeRow } from '../../../ledger/records/outcome-row';
import { type HoldView, type LedgerReader, type TransferView } from '../../../ledger/reader';
import { resultName } from '../../../ledger/commands/result-codes';
import { attributesByName } from '../../../ledger/commands/transfer-attributes';
import { TransferFlag } from '../../../ledger/codecs/transfer-fields';
import { type Transfer, TransferKind } from '../../../proto/generated/ledger-v1';
import { errorForResult, refusalInfo } from '../../../service/errors';
import { infoOf, ItemError } from '../../../service/ledger/item-error';
import { type TransferItem } from '../../../service/ledger/transfer-item';
import { type JsonObject } from '../body';
import * as field from '../fields';
import { idOfBody } from '../idempotency-key';
import { type BodyOptions, type RequestBody, requestBody } from '../request-body';
import { Decimal, Integer, Metadata, Microseconds, Text, UserData, view } from '../schemas';
import { conditionsField, labelPairs, labelsField, LabelsJson, parseConditions } from './label-json';
import { type PagedTransfer } from '../../../service/ledger/part-pages';
import { timeZoneField, withZonedTimes, zonedBody } from '../zoned-body';

const KINDS = {
  plain: TransferKind.PLAIN,
  pending: TransferKind.PENDING,
  post: TransferKind.POST,
  void: TransferKind.VOID,
  adjust: TransferKind.ADJUST,
};

const textField = (description: string): z.ZodDefault<z.ZodString> =>
  field.unboundedText().default('').describe(description);

const BASIC_FIELDS = {
  request_id: textField(
    'Another name for `id`, except that `POST /transfers` takes only a UUID here. It may be empty or absent if `id` is given.',
  ),
  from: textField('Name of the account that pays.'),
  to: textField('Name of the account that is paid.'),
  // Generated clients would send a default, and an empty amount is refused.
  amount: field
    .unboundedText('0.50')
    .optional()
    .describe('Decimal text, never a JSON number. If it is omitted, a post or reversal takes the full amount.'),
  ledger: field
    .unboundedText()
    .optional()
    .describe(
      'Defaults to the ledger of the accounts, or to USD if neither exists. Needed to open an account outside USD.',
    ),
};

/** Fields that the ledger stores without interpreting them. */
export const STORED_FIELDS = {
  code: field.wholeNumber.max(0xffff_ffff, 'must be below 2^32').default(0),
  user_data: field.userData,
  metadata: field.metadata,
  labels: labelsField,
  ...attributesByName(({ help }) => field.time.describe(`${field.TIME_FORMS}; ${help}.`)),
};

export const CONTROL_FIELDS = {
  force: field.flag
    .default(false)
    .describe(
      'Ignores balance limits, spending limits and freezes. A post may exceed its hold or follow its expiry. Needs the permission `force`.',
    ),
  return_balances: field.flag.default(false).describe('Adds `balances` to the response.'),
};

/**
 * The fields of a transfer request. A field with the same name and type as in the proto message `Transfer` only has to
 * be listed here, and needs no conversion code.
 */
const FIELDS = {
  ...BASIC_FIELDS,
  kind: field.oneOf(['plain', 'pending', 'post', 'void', 'adjust']).default('plain'),
  timeout_ms: field.wholeNumberAsText.describe(
    'A pending transfer or an adjusted hold expires this long after this request.',
  ),
  balancing: field.flag.default(false).describe('Move or hold as much as the payer has available, up to the amount.'),
  ...STORED_FIELDS,
  pending_id: field
    .unboundedText()
    .optional()
    .describe('For a post, void or adjustment: the id of the pending transfer.'),
  reverses: field.unboundedText().optional().describe('The id of the transfer that is reversed.'),
  keep_rest: field.flag.default(false).describe('For a post or a void with an amount: the rest stays on hold.'),
  whole_transaction: field.flag
    .default(false)
    .describe(
      'For a copy of another ledger. A post or void was a part of a request for the whole transaction of its hold. A reversal releases no holds, and an expired grant pays any other transfer.',
    ),
  if: conditionsField,
  id: textField(
    'Any 1 to 64 bytes that make the request safe to repeat. Give this or `request_id`. In a transaction, a missing id is derived.',
  ),
  ...CONTROL_FIELDS,
  time_zone: timeZoneField,
};

export type TransferBody = z.output<z.ZodObject<typeof FIELDS>>;

export const FOLLOW_UP_FIELDS = [
  ...Object.keys({ ...BASIC_FIELDS, ...STORED_FIELDS }),
  'if',
  'id',
  ...Object.keys(CONTROL_FIELDS),
  'time_zone',
];

export function transferBody(name: string, options?: BodyOptions<never>): RequestBody<TransferBody> {
  // `id` can replace `request_id`, but generated clients would change the type of a field that became optional.
  return zonedBody(requestBody(name, FIELDS, { ...options, required: ['request_id'] }));
}

export function transferOf(body: TransferBody): Transfer {
  const {
    id,
    request_id,
    from,
    to,
    amount,
    ledger = '',
    kind,
    pending_id,
    reverses,
    labels,
    if: conditions,
    time_zone: _zone,
    ...sameInProto
  } = body;
  // An empty id must not count as absent, or the reversal would be treated as an ordinary payment.
  if (reverses === '') throw errorForResult(refusalInfo('reverses_invalid'), 'reverses');
  if (pending_id === '') throw errorForResult(refusalInfo('pending_id_invalid'), 'pending_id');
  return {
    id: idOfBody({ id, request_id }),
    debit_account: from,
    credit_account: to,
    debit_handle: '0',
    credit_handle: '0',
    // Only the repeat of a stored request gets here with an empty amount; see unclear-fields.ts.
    ...(amount && { amount }),
    ledger,
    kind: KINDS[kind],
    pending_id: pending_id ?? '',
    reverses: reverses ?? '',
    group: '',
    labels: labelPairs(labels),
    conditions: parseConditions(conditions),
    group_conditions: [],
    ...sameInProto,
  };
}

export const TransactionMemberBody = transferBody('TransactionMember');

/** Parses the field `transfers` of a body. Errors name the position of the transfer. */
export function parseTransfers(transfers: readonly unknown[], zone?: string): Transfer[] {
  const parse = (value: unknown, where?: string): Transfer =>
    transferOf(TransactionMemberBody.parse(zone ? withZonedTimes(value, zone) : value, where));
  return field.parseList({ parse }, transfers, 'transfers');
}

/** Whether a payment uses any field beyond the basic fields. Such a payment gets the detailed response. */
export function hasExtendedFields(json: JsonObject): boolean {
  return Object.keys(json).some((name) => !Object.hasOwn(BASIC_FIELDS, name) && json[name] !== null);
}

const KindSchema = z.enum(['plain', 'pending', 'post', 'void', 'reversal', 'adjust', 'expiry']);
const TextOrNull = Text.nullable();
const TransferOffsetSchema = Integer.describe("The transfer's own offset in the log.");

interface CompletedTransfer {
  readonly command: TransferItem;
  readonly outcome: OutcomeRow;
  readonly reader: LedgerReader;
}

/**
 * The response to a completed transfer. A duplicate request gets the same response as the original, except for the
 * consistency token.
 */
export const COMPLETED_TRANSFER_VIEW = view<CompletedTransfer>()({
  id: [Text, ({ command }) => formatId(command.id)],
  request_id: [Text, ({ command }) => formatId(command.id)],
  kind: [KindSchema, ({ command }) => kindOf(command)],
  result: [z.enum(['ok']), () => 'ok' as const],
  from: [TextOrNull, ({ outcome, reader }) => reader.accountByHandle(outcome.debitHandle)?.name ?? null],
  to: [TextOrNull, payeeOf],
  ledger: [TextOrNull, ({ outcome, reader }) => reader.ledgerByNumber(outcome.ledgerNumber)?.code ?? null],
  amount_moved: [Decimal, ({ outcome }) => formatMinor(outcome.amountMoved, outcome.scale)],
  amount_held: [Decimal, ({ outcome }) => amountHeld(outcome)],
  offset: [TransferOffsetSchema, ({ outcome }) => outcome.offset],
  timestamp: [Microseconds, ({ outcome }) => outcome.timestamp],
});

function amountHeld({ effect, amount, scale }: OutcomeRow): string {
  return formatMinor(effect === 'held' ? amount : 0n, scale);
}

/**
 * Returns the payee's name. This works even if the payee is in another partition and this node does not know the
 * account yet.
 */
function payeeOf({ command: { credit }, outcome, reader }: CompletedTransfer): string | null {
  return reader.accountByHandle(outcome.creditHandle)?.name ?? (credit && 'name' in credit ? credit.name : null);
}

function kindOf(command: TransferItem): TransferView['kind'] {
  if (command.kind === 'refer') return command.action === 'reverse' ? 'reversal' : command.action;
  return (command.flags & TransferFlag.PENDING) === 0 ? 'plain' : 'pending';
}

/**
 * The result of one transfer in a request that has several. The amounts are null if the transfer was refused before its
 * ledger was known.
 */
export const TRANSFER_RESULT_VIEW = view<{ readonly id: string; readonly outcome: OutcomeRow | ItemError }>()({
  id: [Text, ({ id }) => id],
  request_id: [Text, ({ id }) => id],
  result: [Text, ({ outcome }) => infoOf(outcome).name],
  message: [Text, ({ outcome }) => infoOf(outcome).message],
  amount_moved: [
    TextOrNull,
    ({ outcome }) => (hasLedger(outcome) ? formatMinor(outcome.amountMoved, outcome.scale) : null),
  ],
  amount_held: [TextOrNull, ({ outcome }) => (hasLedger(outcome) ? amountHeld(outcome) : null)],
});

function hasLedger(outcome: OutcomeRow | ItemError): outcome is OutcomeRow {
  return !(outcome instanceof ItemError) && outcome.ledgerNumber !== 0;
}

const HOLD_VIEW = view<HoldView & { readonly scale: number }>()({
  amount: [Decimal, ({ amount, scale }) => formatMinor(amount, scale)],
  status: [z.enum(['pending', 'posted', 'voided', 'expired']), (hold) => hold.status],
  expires_at: [
    Integer.nullable().describe('From this time the hold cannot be posted, even if its status is still pending.'),
    (hold) => hold.expiresAt ?? null,
  ],
  resolved_by: [TextOrNull.describe('The transfer that posted or voided it.'), (hold) => hold.resolvedBy ?? null],
  changed_by: [
    z.array(Text).describe('The transfers that changed it and left it open.'),
    (hold) => hold.changedBy ?? [],
  ],
});

export const PARTS_PAGE_SIZE = Integer.max(1000)
  .optional()
  .describe('Maximum number of ids in `reversed_by` or `hold.changed_by`. The first page has the newest ids.');

const RequestedAmountSchema = Text.regex(/^(\d+(\.\d+)?)?$/).meta({
  description:
    "Decimal text at the ledger's scale. Empty if a refused request named no amount, or its scale is unknown.",
  examples: ['9.50'],
});

/** A transfer as a lookup or a list returns it. */
export const STORED_TRANSFER_VIEW = view<PagedTransfer>()({
  id: [Text, (transfer) => transfer.id],
  request_id: [Text, (transfer) => transfer.id],
  from: [Text, (transfer) => transfer.debitAccount],
  amount: [RequestedAmountSchema, (transfer) => transfer.amount],
  to: [Text, (transfer) => transfer.creditAccount],
  ledger: [TextOrNull, (transfer) => transfer.ledger?.code ?? null],
  kind: [KindSchema, (transfer) => transfer.kind],
  balancing: [z.boolean(), (transfer) => transfer.balancing],
  force: [z.boolean(), (transfer) => transfer.forced === true],
  result: [Text, (transfer) => resultName(transfer.result)],
  amount_moved: [TextOrNull, ({ ledger, moved }) => (ledger ? formatMinor(moved, ledger.scale) : null)],
  code: [Integer, (transfer) => transfer.code],
  user_data: [UserData, (transfer) => transfer.userData.toString()],
  metadata: [Metadata, (transfer) => transfer.metadata.toString('base64')],
  labels: [LabelsJson, (transfer) => transfer.labels ?? {}],
  offset: [TransferOffsetSchema, (transfer) => transfer.offset],
  timestamp: [Microseconds, (transfer) => transfer.timestamp],
  ...attributesByName(
    ({ key }) => [Microseconds.nullable(), (transfer: TransferView) => transfer[key] ?? null] as const,
  ),
  timeout_ms: [Integer.nullable(), ({ timeoutMs }) => (timeoutMs === 0 ? null : timeoutMs)],
  pending_id: [TextOrNull, ({ kind, refersTo = null }) => (kind === 'reversal' ? null : refersTo)],
  reverses: [TextOrNull, ({ kind, refersTo = null }) => (kind === 'reversal' ? refersTo : null)],
  reversed_by: [z.array(Text).describe('Its reversals, in the order of the log.'), (transfer) => transfer.reversedBy],
  next_page_token: [
    Text.optional().describe(
      'Present if `reversed_by` or `hold.changed_by` omits older ids. Get the transfer with this `page_token`.',
    ),
    (transfer) => transfer.nextPageToken,
  ],
  transaction: [TextOrNull.describe('The transaction that it belongs to.'), (transfer) => transfer.group ?? null],
  subject: [TextOrNull.describe('The caller that submitted it.'), ({ subject }) => (subject === '' ? null : subject)],
  hold: [
    z.object(HOLD_VIEW.shape).nullable(),
    ({ hold, ledger }) => (hold ? HOLD_VIEW.json({ ...hold, scale: ledger?.scale ?? 0 }) : null),
  ],
});
