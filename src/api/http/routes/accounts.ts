/** `/api/v1/accounts`: opens, updates, shows and lists accounts. */
import { z } from 'zod';
import { type OpenAccountCommand, type UpdateAccountCommand } from '../../../ledger/codecs/command-codec';
import { FREEZES, SIDES } from '../../../ledger/commands/freezes';
import { normaliseName } from '../../../ledger/commands/identifiers';
import { ResultCode, resultInfo } from '../../../ledger/commands/result-codes';
import { DEFAULT_GRANT_PRIORITY, MAX_GRANT_PRIORITY } from '../../../ledger/grants/grant-terms';
import { withChange } from '../../../ledger/labels/labels';
import { type Ledger } from '../../../partitions/ledger';
import { systemClock } from '../../../platform/environment';
import { LimitChange } from '../../../proto/generated/ledger-v1';
import { OPEN_ACCOUNTS, READ_ACCOUNTS, READ_LIST } from '../../../security/permissions/call-permissions';
import { formatFunds } from '../../../service/ledger/account-selection';
import { listAccounts } from '../../../service/ledger/account-pages';
import { type CallContext } from '../../../service/call-context';
import { errorForResult, invalid, notFound } from '../../../service/errors';
import { readHoldPage } from '../../../service/ledger/hold-pages';
import { ItemError, singleOutcome, unwrapOrThrow } from '../../../service/ledger/item-error';
import { readableAccount } from '../../../service/ledger/readable';
import { type AccountState, portOfAccount, type Read, readAt, stateOf } from '../../../service/ledger/reads';
import { accountOpeningItems } from '../../../service/ledger/account-openings';
import { spendingLimitSpec } from '../../../service/ledger/spending-items';
import { refuseItem } from '../../../service/encode';
import { submitItems } from '../../../service/write';
import { ACCOUNT_VIEW } from '../json/account-json';
import { BALANCE_PARAMETERS, FundsSchema, parseBalanceFilter } from '../balance-query';
import * as field from '../fields';
import { parseSubaccounts, SUBACCOUNTS_PARAMETERS } from '../history-query';
import { DEFAULT_LEDGER } from '../payment-ledger';
import { refuseUnclearOpening } from '../unclear-opening';
import {
  CONSISTENCY_PARAMETERS,
  consistencyOf,
  LABEL_FILTER,
  optionalText,
  PAGE_PARAMETERS,
  wholeNumber,
  enumParameter,
} from '../query';
import { ok, replayHeaders, type Reply } from '../reply';
import { failWith, requestBody } from '../request-body';
import { type HttpRequest, route, type Services } from '../route';
import { type Json, limitMeta, namedSchema, NextPageToken, POSITION_FIELDS } from '../schemas';
import { labelFilterOf } from '../../../service/ledger/label-items';
import { labelChangeField, labelChangeFields, labelPairs, labelsField, labelsInQuery } from '../json/label-json';
import { changedSpendingLimitsField, parseSpendingSetting, spendingLimitsField } from '../json/spending-json';
import { STORED_TRANSFER_VIEW } from '../json/transfer-json';
import { accountUpdateItems } from '../../../service/ledger/account-updates';
import { timeZoneField, zonedBody } from '../zoned-body';

/** Combines a limit with the flag that removes it. Returns null for no limit. */
function limitOf(name: string, limit: string | null | undefined, isRemoved: boolean): string | null | undefined {
  if (isRemoved && typeof limit === 'string')
    throw invalid(name, 'JSON_INVALID', `Give either ${name} or no_${name}, not both.`);
  return isRemoved ? null : limit;
}

const initialLimitField = (bound: string): z.ZodOptional<z.ZodNullable<z.ZodString>> =>
  field
    .text()
    .nullish()
    .meta(limitMeta(`${bound}. The ledger's default if omitted.`));

const GrantRequest = requestBody(
  'GrantRequest',
  {
    of: field
      .unboundedText()
      .default('')
      .describe("The owner. The account's name must begin with this name and a colon."),
    expires_at: field.time
      .unwrap()
      .refine((micros) => micros !== '0', 'must not be 0. Leave it out if the grant never expires')
      .optional()
      .describe(`${field.TIME_FORMS}. If omitted, the grant never expires.`),
    priority: field.wholeNumber
      .max(MAX_GRANT_PRIORITY, `must be a whole number from 0 to ${MAX_GRANT_PRIORITY}`)
      .default(DEFAULT_GRANT_PRIORITY)
      .describe('A send spends lower priorities first.'),
  },
  {
    required: ['of'],
    description: 'Makes the account a grant, which a send spends through its owner. The terms never change.',
  },
);

const AccountRequest = requestBody(
  'AccountRequest',
  {
    name: field.unboundedText().default('').describe('1 to 128 bytes; unique in the cluster.'),
    ledger: field
      .unboundedText()
      .optional()
      .describe('Required if the caller could open the account in another ledger than USD, which is the default.'),
    min_balance: initialLimitField('At most zero'),
    no_min_balance: field.flag.default(false).describe('The account has no minimum.'),
    max_balance: initialLimitField('At least zero'),
    no_max_balance: field.flag.default(false).describe('The account has no maximum.'),
    user_data: field.userData,
    metadata: field.metadata,
    labels: labelsField,
    imported_time: field.time.describe(`${field.TIME_FORMS}; for imports: when it was opened in the source system.`),
    spending_limits: spendingLimitsField.optional().describe('At most 8. Those of the chart if omitted.'),
    replace_limits: field.flag.default(false).describe('Allows `spending_limits` to leave out a limit of the chart.'),
    time_zone: timeZoneField.describe(
      'The zone of `imported_time` and `grant.expires_at`, if they have no offset. Default: that of the ledger.',
    ),
    grant: field.objectOf(GrantRequest, 'in grant').optional(),
  },
  {
    required: ['name'],
    example: { name: 'Alice', ledger: 'USD', min_balance: '-100.00' },
  },
);

const changedLimitField = z
  .string('must be text, such as "-100.00", or null')
  .nullish()
  .meta(limitMeta("Decimal text, or `default` for the ledger's default. Unchanged if omitted."));

// Null is rejected for `closed`, because it would be unclear whether to close or to reopen the account.
const NULL_CLOSED_MESSAGE = 'closed must be true or false, not null. Omit it to leave it unchanged.';

const AccountUpdate = requestBody(
  'AccountUpdate',
  {
    closed: field.flag
      .nullable()
      .refine(
        (closed) => closed !== null,
        failWith((name) => invalid(name, 'JSON_INVALID', NULL_CLOSED_MESSAGE)),
      )
      .optional()
      .meta({ type: 'boolean', anyOf: undefined, description: 'true closes the account, false opens it again.' }),
    min_balance: changedLimitField,
    max_balance: changedLimitField,
    labels: labelChangeField,
    no_min_balance: field.flag.default(false).describe('Removes the minimum.'),
    no_max_balance: field.flag.default(false).describe('Removes the maximum.'),
    frozen: field
      .oneOf(FREEZES)
      .optional()
      .describe('Freezes this side in addition to what is frozen. `none` lifts the whole freeze.'),
    unfreeze: field
      .oneOf([...SIDES, 'all'])
      .optional()
      .describe('Lifts the freeze of this side.'),
    spending_limits: changedSpendingLimitsField,
    replace_limits: field.flag
      .default(false)
      .describe('Allows `spending_limits` to leave out a limit that the account has.'),
    locked: field.flag
      .optional()
      .describe(
        'For administrators: locks or unlocks the freeze and the limits that this request names, or both if it names neither.',
      ),
  },
  { example: { closed: true, no_max_balance: true } },
);

const AccountSchema = namedSchema(
  'Account',
  z.object({
    ...ACCOUNT_VIEW.shape,
    balance: ACCOUNT_VIEW.shape.balance
      .optional()
      .describe('Left out if a caller without the permission to read the account changes it, or opens it again.'),
    ...POSITION_FIELDS,
  }),
);

export const AccountPageSchema = namedSchema(
  'AccountPage',
  z.object({
    accounts: z.array(z.object({ ...ACCOUNT_VIEW.shape, funds: FundsSchema.optional() })),
    next_page_token: NextPageToken,
    ...POSITION_FIELDS,
  }),
);

export const HoldPageSchema = namedSchema(
  'HoldPage',
  z.object({
    transfers: z
      .array(z.object(STORED_TRANSFER_VIEW.shape))
      .describe('The pending transfers. `hold.changed_by` is empty here.'),
    next_page_token: NextPageToken,
    ...POSITION_FIELDS,
  }),
);

export const ACCOUNT_ROUTES = [
  route('POST /api/v1/accounts', {
    id: 'openAccount',
    summary: 'Open an account; repeating the request returns the same account',
    permission: OPEN_ACCOUNTS,
    body: zonedBody(AccountRequest),
    checksUnclearFields: true,
    responses: {
      201: ['The account.', AccountSchema],
      409: 'An account with this name exists with different settings.',
      422: 'There is no such ledger, or the account cannot be a grant of this owner.',
    },
    async handle(request, services) {
      const { min_balance: min, max_balance, no_max_balance, time_zone: _zone, grant, ...rest } = request.body;
      const max = limitOf('max_balance', max_balance, no_max_balance);
      await refuseUnclearOpening(services.node.ledger, request);
      const spec = {
        ...rest,
        ledger: rest.ledger ?? DEFAULT_LEDGER,
        labels: labelPairs(rest.labels),
        spending_limits: parseSpendingSetting(rest.spending_limits),
        no_min_balance: rest.no_min_balance || min === null,
        ...(typeof min === 'string' && { min_balance: min }),
        ...(typeof max === 'string' && { max_balance: max }),
        ...(grant && { grant: { ...grant, expires_at: grant.expires_at ?? '0' } }),
      };
      const [item] = await accountOpeningItems(services.node.ledger, [spec], request);
      const openCommand = unwrapOrThrow(item!);
      const command = max === null ? { ...openCommand, max: { kind: 'none' } as const } : openCommand;
      return writeAccount(services, request, command, command.name);
    },
  }),
  route('PATCH /api/v1/accounts/{name}', {
    id: 'updateAccount',
    isChange: true,
    summary: 'Close, reopen or freeze an account, or change its limits or labels; omitted fields stay unchanged',
    permission: OPEN_ACCOUNTS,
    body: AccountUpdate,
    responses: {
      200: ['The account.', AccountSchema],
      422: 'There is no such account, its balance is outside the new limits, or a setting is locked.',
    },
    async handle(request, services) {
      const { body, params } = request;
      const { ledger } = services.node;
      const [min_change, min_balance] = limitChangeOf(limitOf('min_balance', body.min_balance, body.no_min_balance));
      const [max_change, max_balance] = limitChangeOf(limitOf('max_balance', body.max_balance, body.no_max_balance));
      const closed = typeof body.closed === 'boolean' && { closed: body.closed };
      const update = {
        account: params.name,
        handle: '0',
        ...closed,
        min_change,
        min_balance,
        max_change,
        max_balance,
        ...labelChangeFields(body.labels),
        ...(body.frozen && { frozen: body.frozen }),
        ...(body.unfreeze && { unfreeze: body.unfreeze }),
        replace_limits: body.replace_limits,
        ...(body.locked !== undefined && { locked: body.locked }),
        spending_limits: parseSpendingSetting(body.spending_limits),
      };
      const command = (await accountUpdateItems(ledger, [update], request))[0]!;
      if (command instanceof ItemError) return refuseItem(ledger, command, request);
      return writeAccount(services, request, command, params.name);
    },
  }),
  route('GET /api/v1/accounts', {
    id: 'listAccounts',
    summary: 'List accounts in the order in which they were opened, or by balance',
    permission: READ_LIST,
    query: {
      ...PAGE_PARAMETERS,
      ledger: optionalText('Only accounts of this ledger.'),
      prefix: optionalText('Only names with this prefix. Pages may then be short.'),
      pattern: optionalText('Only names that match. A `*` stands for one segment, as in `sellers:*:payable`.'),
      ...BALANCE_PARAMETERS,
      overdrawn: z.boolean().optional().describe('If true, only accounts whose available amount is negative.'),
      unswept: z
        .boolean()
        .optional()
        .describe('If true, only expired grants that have money beyond their holds, and grants below zero.'),
      ...LABEL_FILTER,
      ...CONSISTENCY_PARAMETERS,
    },
    responses: { 200: ['One page.', AccountPageSchema] },
    async handle(request, { node, limits }) {
      const { query } = request;
      const page = {
        size: wholeNumber(query, 'page_size'),
        token: query.get('page_token') ?? '',
        ledger: query.get('ledger') ?? '',
        prefix: query.get('prefix') ?? '',
        labels: labelFilterOf(labelsInQuery(query)),
        pattern: query.get('pattern') ?? undefined,
        byBalance: parseBalanceFilter(query),
        overdrawn: enumParameter(query, 'overdrawn', ['true', 'false']) === 'true',
        unsweptAt: enumParameter(query, 'unswept', ['true', 'false']) === 'true' ? systemClock.wallMicros() : undefined,
      };
      const { value, position } = await listAccounts(node, limits, page, consistencyOf(query), request);
      const accounts = value.accounts.map((state) => ({ ...ACCOUNT_VIEW.json(state), funds: formatFunds(state) }));
      return ok({ accounts, next_page_token: value.nextToken, ...position });
    },
  }),
  route('GET /api/v1/accounts/{name}', {
    id: 'getAccount',
    summary: 'Get an account with its balance',
    permission: READ_ACCOUNTS,
    query: CONSISTENCY_PARAMETERS,
    responses: { 200: ['The account.', AccountSchema], 404: 'There is no such account.' },
    async handle(request, { node }) {
      const { value, position } = await readAccount(node.ledger, request);
      return ok({ ...ACCOUNT_VIEW.json(value), ...position });
    },
  }),
  route('GET /api/v1/accounts/{name}/holds', {
    id: 'listHolds',
    summary: 'List the open holds of an account, oldest first; with subaccounts, account by account',
    permission: READ_ACCOUNTS,
    query: {
      side: z.enum(['debit', 'credit']).optional().describe('Only holds from the account, or only holds for it.'),
      ...SUBACCOUNTS_PARAMETERS,
      ...PAGE_PARAMETERS,
      ...CONSISTENCY_PARAMETERS,
    },
    responses: { 200: ['One page.', HoldPageSchema], 404: 'There is no such account.' },
    async handle(request, { node, limits }) {
      const { params, query } = request;
      const page = {
        account: params.name,
        subaccounts: parseSubaccounts(query),
        ledger: query.get('ledger') ?? '',
        side: enumParameter(query, 'side', ['debit', 'credit']),
        size: wholeNumber(query, 'page_size'),
        token: query.get('page_token') ?? '',
      };
      const { value, position } = await readHoldPage(node.ledger, limits, page, consistencyOf(query), request);
      return ok({
        transfers: value.transfers.map(STORED_TRANSFER_VIEW.json),
        next_page_token: value.nextToken,
        ...position,
      });
    },
  }),
];

function limitChangeOf(limit: string | null | undefined): readonly [change: number, text: string] {
  if (limit === undefined) return [LimitChange.KEEP, ''];
  if (limit === null) return [LimitChange.NONE, ''];
  return limit === 'default' ? [LimitChange.LEDGER_DEFAULT, ''] : [LimitChange.SET, limit];
}

/** Opens or updates an account and returns it, with status 201 for an opening and 200 for an update. */
async function writeAccount(
  { node: { ledger }, limits }: Services,
  context: CallContext,
  command: OpenAccountCommand | UpdateAccountCommand,
  name: string,
): Promise<Reply<Json<typeof AccountSchema>>> {
  const { outcomes, position } = await submitItems(ledger, limits, [command], 'account', context);
  const outcome = singleOutcome(outcomes);
  if (outcome.result !== ResultCode.OK) throw errorForResult(resultInfo(outcome.result));
  // The leader has applied the write; wait until this node has applied it too.
  const accountRead = await readAt(ledger, { level: 'AT_LEAST', token: position.token }, context.budget, (reader) => {
    const account = reader.account(normaliseName(name) ?? '');
    if (!account) throw notFound('ACCOUNT_NOT_FOUND', `There is no account ${JSON.stringify(name)}.`);
    return stateOf(reader, account);
  });
  const status = command.kind === 'open_account' ? 201 : 200;
  // The response to a repeated opening or to an update is complete only if the caller may read the account.
  const showsAll = (status === 201 && !outcome.replayed) || context.access.mayRead(accountRead.value.account);
  const json = {
    ...ACCOUNT_VIEW.json(accountRead.value),
    ...(!showsAll && { ...withoutUsage(accountRead.value), ...sentDataOf(command) }),
    ...accountRead.position,
  };
  return ok(json, status, replayHeaders(outcome.replayed));
}

/** A repeated opening succeeds only with the stored metadata and user data, so its caller knows them already. */
function sentDataOf(command: OpenAccountCommand | UpdateAccountCommand): Pick<Json<typeof AccountSchema>, 'labels'> {
  const labels = withChange({}, command.labels ?? {});
  return { labels, ...(command.kind === 'update_account' && { metadata: '', user_data: '0' }) };
}

function withoutUsage({
  account: { spending, ledger },
}: AccountState): Pick<Json<typeof AccountSchema>, 'balance' | 'spending_limits'> {
  return {
    balance: undefined,
    spending_limits: spending?.limits.map((limit) => spendingLimitSpec(limit, ledger.scale)) ?? [],
  };
}

export function readAccount(
  ledger: Ledger,
  { params: { name }, query, budget, access }: HttpRequest<unknown, { name: string }>,
): Promise<Read<AccountState>> {
  return readAt(portOfAccount(ledger, name), consistencyOf(query), budget, (reader) =>
    readableAccount(reader, access, name, 'name'),
  );
}
