/** Closed periods, their seals, and proofs of closing balances. */
import { z } from 'zod';
import { balanceProofJson, sealJson } from '../../../proof/balance-proof';
import { CLOSE_CAUSES } from '../../../proto/close-causes';
import { CREATE_LEDGERS, READ_ACCOUNTS } from '../../../security/permissions/call-permissions';
import { previewClose } from '../../../service/accounting/close-preview';
import {
  closePeriod,
  isClosedBefore,
  listClosedPeriods,
  type PeriodView,
  proveBalance,
} from '../../../service/accounting/periods';
import { invalid } from '../../../service/errors';
import { storedZoneName } from '../../../text/zone-names';
import * as field from '../fields';
import { parseTime } from '../history-query';
import { CONSISTENCY_PARAMETERS, consistencyOf, optionalText } from '../query';
import { ok, replayHeaders } from '../reply';
import { requestBody } from '../request-body';
import { route } from '../route';
import { Decimal, Integer, Microseconds, namedSchema, POSITION_FIELDS, Text, view } from '../schemas';
import { unclearFieldError, unclearFieldOf } from '../unclear-fields';
import { AccountType } from './charts';

const SealSchema = namedSchema(
  'Seal',
  z.object({
    cluster: Text,
    node: Text.describe('The node that signed.'),
    ledger: Text,
    scale: Integer,
    before: Microseconds,
    accounts: Integer.describe('The number of leaves.'),
    root: Text,
    totalsHash: Text,
    signature: Text,
  }),
);

const TypeTotalsSchema = z.array(z.object({ type: AccountType.nullable(), closing: Decimal }));

export const ClosePreviewSchema = namedSchema(
  'ClosePreview',
  z.object({
    ledger: Text,
    before: Microseconds,
    already_closed: z.boolean(),
    accounts: Integer.describe('The number of accounts with postings.'),
    uncovered_accounts: Integer.describe('How many of them match no entry of the chart.'),
    totals: TypeTotalsSchema,
    unswept_grants: Integer.describe('Grants that have expired by then and still have money, counted up to 100,000.'),
    closing_entries: Integer.describe('Entries of the period that empty the income accounts into equity.'),
    divided_day: Integer.describe('1 if the end divides a day that was given in another time zone, and otherwise 0.'),
    ...POSITION_FIELDS,
  }),
);

const PERIOD_VIEW = view<PeriodView>()({
  before: [Microseconds, (period) => period.before],
  closed_at: [Microseconds, (period) => period.closedAt],
  seal: [
    SealSchema.nullable().describe('Null until the close is repeated on a node with a projection.'),
    ({ seal }) => (seal ? sealJson(seal) : null),
  ],
  totals: [TypeTotalsSchema, (period) => period.totals],
  totals_salt: [Text.nullable(), ({ totalsSalt }) => totalsSalt?.toString('hex') ?? null],
});

export const ClosedPeriodsSchema = namedSchema(
  'ClosedPeriods',
  z.object({ periods: z.array(z.object(PERIOD_VIEW.shape)), ...POSITION_FIELDS }),
);

const BalanceProofSchema = namedSchema(
  'BalanceProof',
  z.object({
    format: Text,
    account: Text,
    balance: Decimal,
    salt: Text,
    index: Integer,
    path: z.array(Text),
    seal: SealSchema,
  }),
);

const ClosePeriodBody = requestBody(
  'CloseRequest',
  {
    before: z
      .preprocess((value) => (typeof value === 'number' ? String(value) : value), field.text('2026-12-01'))
      .default('')
      .describe('A date or a time that is not in the future. A number is microseconds since the Unix epoch.'),
    time_zone: field
      .text('Europe/Paris')
      .default('')
      .describe('The zone of `before`, unless it has an offset. Default: that of the ledger.'),
    dry_run: field.flag.default(false).describe('Returns what would be sealed, and closes nothing.'),
    accept: z
      .array(field.oneOf(CLOSE_CAUSES), 'must be a list')
      .optional()
      .describe('The close is refused if its dry run counts one of these causes, unless that cause is named here.'),
  },
  { required: ['before'], example: { before: '2020-01-01T00:00:00Z' } },
);

export const PERIOD_ROUTES = [
  route('POST /api/v1/ledgers/{code}/close', {
    id: 'closePeriod',
    summary: 'Refuse transfers that are dated before a time, and seal the closing balances; this cannot be undone',
    permission: CREATE_LEDGERS,
    body: ClosePeriodBody,
    checksUnclearFields: true,
    responses: {
      200: ['The result of a dry run.', ClosePreviewSchema],
      201: [
        'The closed period.',
        namedSchema('ClosedPeriod', z.object({ ledger: Text, ...PERIOD_VIEW.shape, ...POSITION_FIELDS })),
      ],
      404: 'There is no such ledger, in a dry run.',
      422: 'There is no such ledger, the time is in the future, a later period is closed, or the books are incomplete.',
    },
    async handle(request, { node }) {
      const { time_zone: zone, accept = [] } = request.body;
      const before = parseTime(request.body.before, 'before', storedZoneName(zone));
      if (!before) throw invalid('before', 'MOMENT_INVALID', 'before is missing: give a time such as 2026-12-01.');
      const { code } = request.params;
      const unclear = unclearFieldOf(request.json);
      if (unclear && !(await isClosedBefore(node, code, before, request))) throw unclearFieldError(unclear);
      if (request.body.dry_run) {
        const { value, position } = await previewClose(node, code, before, request);
        return ok({ ledger: code, before, ...value, ...position });
      }
      const { value, position, replayed } = await closePeriod(node, { code, before, accept }, request);
      return ok({ ledger: code, ...PERIOD_VIEW.json(value), ...position }, 201, replayHeaders(replayed));
    },
  }),
  route('GET /api/v1/ledgers/{code}/periods', {
    id: 'listClosedPeriods',
    summary: 'List the newest 1,000 closed periods, oldest first',
    permission: READ_ACCOUNTS,
    query: CONSISTENCY_PARAMETERS,
    responses: { 200: ['The periods.', ClosedPeriodsSchema], 404: 'There is no such ledger.' },
    async handle(request, { node }) {
      const { value, position } = await listClosedPeriods(
        node,
        request.params.code,
        consistencyOf(request.query),
        request,
      );
      return ok({ periods: value.map(PERIOD_VIEW.json), ...position });
    },
  }),
  route('GET /api/v1/accounts/{name}/balance/proof', {
    id: 'getBalanceProof',
    summary: "Prove an account's closing balance; `ledger verify-proof` checks the response offline",
    permission: READ_ACCOUNTS,
    query: {
      close: optionalText('The time before which the period was closed. If omitted, the newest close.'),
      time_zone: optionalText('The zone of `close`, if that has no offset. Default: that of the ledger.'),
    },
    responses: {
      200: ['The proof.', BalanceProofSchema],
      404: 'There is no such account or close, or the account had no posting before it.',
      422: 'The period is not sealed.',
    },
    async handle(request, { node }) {
      const before = parseTime(request.query.get('close'), 'close', request.query.get('time_zone'));
      return ok(balanceProofJson(await proveBalance(node, request.params.name, before, request)));
    },
  }),
];
