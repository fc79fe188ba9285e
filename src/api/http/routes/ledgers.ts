/** `/api/v1/ledgers`: creates and lists ledgers, and sets their time zones. */
import { z } from 'zod';
import { type ListedLedger, listLedgers, withBooks } from '../../../service/accounting/ledger-list';
import { existingLedger } from '../../../service/accounting/ledger-lookup';
import { setTimeZone } from '../../../service/accounting/ledger-zones';
import { CONSISTENCY_PARAMETERS, consistencyOf } from '../query';
import { ResultCode, resultInfo } from '../../../ledger/commands/result-codes';
import { type LedgerSpec } from '../../../proto/generated/ledger-v1';
import { CREATE_LEDGERS, READ_LIST } from '../../../security/permissions/call-permissions';
import { createLedgerCommand } from '../../../service/ledger/account-item';
import { errorForResult, refusalInfo } from '../../../service/errors';
import { singleOutcome, unwrapOrThrow } from '../../../service/ledger/item-error';
import { readAt } from '../../../service/ledger/reads';
import { submitItems } from '../../../service/write';
import { formatLimit } from '../json/account-json';
import * as field from '../fields';
import { ok, replayHeaders } from '../reply';
import { type BodyOf, requestBody } from '../request-body';
import { route } from '../route';
import { Integer, Limit, Microseconds, limitMeta, namedSchema, POSITION_FIELDS, Text, view } from '../schemas';

/** Rounding modes, indexed by their number in ledger.proto. */
const ROUNDINGS = ['reject', 'half_up'];

const ZONE_DESCRIPTION = 'The zone of all days, and times without an offset, that are given without one.';

const LedgerRequest = requestBody(
  'LedgerRequest',
  {
    code: field.text().default('').describe('1 to 32 bytes: letters, digits, `_`, `-`, `.`.'),
    scale: field.wholeNumber.optional().meta({ maximum: 18, description: 'Digits after the decimal point.' }),
    auto_open: field.flag.default(false).describe('Accounts are opened on first use.'),
    rounding: field.text().meta({ enum: ROUNDINGS }).default('reject'),
    default_min_balance: field.text().nullish().meta(limitMeta('At most zero. 0 if omitted.')),
    default_no_min_balance: field.flag.default(false).describe('New accounts have no minimum.'),
    default_max_balance: field.text().nullish().describe('At least zero. No limit if null or omitted.'),
    time_zone: field.text('America/New_York').default('').describe(`${ZONE_DESCRIPTION} Default: UTC.`),
  },
  {
    required: ['code', 'scale'],
    example: { code: 'EUR', scale: 2, rounding: 'half_up' },
  },
);

const LedgerUpdate = requestBody(
  'LedgerUpdate',
  { time_zone: field.text('America/New_York').default('').describe(ZONE_DESCRIPTION) },
  { required: ['time_zone'], example: { time_zone: 'UTC' } },
);

const LEDGER_VIEW = view<ListedLedger>()({
  code: [Text, (ledger) => ledger.code],
  scale: [Integer, (ledger) => ledger.scale],
  auto_open: [z.boolean(), (ledger) => ledger.autoOpen],
  rounding: [z.enum(ROUNDINGS), (ledger) => ledger.rounding],
  default_min_balance: [Limit, (ledger) => formatLimit(ledger.defaultMinBalance, ledger)],
  default_max_balance: [Limit, (ledger) => formatLimit(ledger.defaultMaxBalance, ledger)],
  created_at: [Microseconds, (ledger) => ledger.createdAt],
  time_zone: [Text, (ledger) => ledger.timeZone],
});

const LedgerSchema = namedSchema('Ledger', z.object({ ...LEDGER_VIEW.shape, ...POSITION_FIELDS }));

export const LedgersSchema = namedSchema(
  'Ledgers',
  z.object({
    ledgers: z.array(
      z.object({
        ...LEDGER_VIEW.shape,
        closed_before: Microseconds.nullable().describe('Null if no period is closed.'),
      }),
    ),
    ...POSITION_FIELDS,
  }),
);

export const LEDGER_ROUTES = [
  route('GET /api/v1/ledgers', {
    id: 'listLedgers',
    summary: 'List the ledgers in which the caller may read accounts',
    permission: READ_LIST,
    query: CONSISTENCY_PARAMETERS,
    responses: { 200: ['The ledgers, in the order of their creation.', LedgersSchema] },
    async handle(request, { node }) {
      const { value, position } = await listLedgers(node.ledger, consistencyOf(request.query), request);
      const ledgers = value.map((ledger) => ({
        ...LEDGER_VIEW.json(ledger),
        closed_before: ledger.closedBefore ?? null,
      }));
      return ok({ ledgers, ...position });
    },
  }),
  route('POST /api/v1/ledgers', {
    id: 'createLedger',
    summary:
      'Create a ledger, of which only the time zone can be changed later; repeating the request returns the same ledger',
    permission: CREATE_LEDGERS,
    body: LedgerRequest,
    responses: {
      201: ['The ledger.', LedgerSchema],
      409: 'A ledger with this code exists with different settings.',
    },
    async handle(request, { node, limits }) {
      const command = unwrapOrThrow(createLedgerCommand(specOf(request.body)));
      const { outcomes, position } = await submitItems(node.ledger, limits, [command], 'ledger', request);
      const outcome = singleOutcome(outcomes);
      if (outcome.result !== ResultCode.OK) throw errorForResult(resultInfo(outcome.result));
      // The leader has applied the write; wait until this node has applied it too.
      const at = { level: 'AT_LEAST', token: position.token } as const;
      const ledgerRead = await readAt(node.ledger, at, request.budget, (reader) =>
        withBooks(reader, existingLedger(reader, command.code)),
      );
      return ok(
        { ...LEDGER_VIEW.json(ledgerRead.value), ...ledgerRead.position },
        201,
        replayHeaders(outcome.replayed),
      );
    },
  }),
  route('PATCH /api/v1/ledgers/{code}', {
    id: 'updateLedger',
    isChange: true,
    summary: 'Set the time zone of a ledger; no stored time, closed period or spending limit changes',
    permission: CREATE_LEDGERS,
    body: LedgerUpdate,
    responses: { 200: ['The ledger.', LedgerSchema], 404: 'There is no such ledger.' },
    async handle(request, { node }) {
      const { code } = request.params;
      const { position } = await setTimeZone(node, code, request.body.time_zone, request);
      const { reader } = node.ledger;
      return ok({ ...LEDGER_VIEW.json(withBooks(reader, existingLedger(reader, code))), ...position });
    },
  }),
];

function specOf(body: BodyOf<typeof LedgerRequest>): LedgerSpec {
  const { scale, default_min_balance: min, default_max_balance: max, ...rest } = body;
  // The scale has no default, because it cannot be changed later.
  if (scale === undefined) throw errorForResult(refusalInfo('scale_invalid'), 'scale');
  return {
    ...rest,
    scale,
    rounding: ROUNDINGS.indexOf(body.rounding),
    default_no_min_balance: body.default_no_min_balance || min === null,
    ...(typeof min === 'string' && { default_min_balance: min }),
    ...(typeof max === 'string' && { default_max_balance: max }),
  };
}
