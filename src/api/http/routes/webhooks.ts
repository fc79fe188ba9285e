/** `/api/v1/webhooks`: creates, shows, updates, pauses and deletes webhooks. */
import { z } from 'zod';
import { DELIVERY_FORMATS, type DeliveryFormat, EVENT_RECORD_TYPE } from '../../../proto/event-types';
import { needsOnAllObjects } from '../../../security/permissions/call-permissions';
import { invalid } from '../../../service/errors';
import { FILTER_LISTS, type FilterRequest } from '../../../service/follow/record-filter';
import {
  createWebhook,
  deleteWebhook,
  listWebhooks,
  pauseWebhook,
  resumeWebhook,
  rotateWebhookSecret,
  updateWebhook,
  type WebhookView,
} from '../../../service/streams/webhooks';
import { invalidJson } from '../body';
import * as field from '../fields';
import { ok } from '../reply';
import { type BodyOf, failWith, requestBody } from '../request-body';
import { type Route, route } from '../route';
import { Integer, Microseconds, namedSchema, Text, view } from '../schemas';

/**
 * Managing webhooks requires the admin permission, because a webhook sends its records without further permission
 * checks.
 */
const permission = needsOnAllObjects('admin');

/**
 * The schema of a list in a filter. Each item may be a number or text, because handles and types can be written either
 * way.
 */
function filterList(type: 'string' | 'integer'): z.ZodOptional<z.ZodType<readonly (string | number)[]>> {
  const isScalar = (item: unknown): boolean => typeof item === 'string' || typeof item === 'number';
  const notAListFailure = failWith((name) => invalidJson(`filter.${name} must be a list`));
  return z
    .custom<readonly (string | number)[]>((value) => Array.isArray(value) && value.every(isScalar), notAListFailure)
    .meta({ type: 'array', items: { type, ...(type === 'integer' && { format: 'int64' }) } })
    .optional();
}

const stringListField = filterList('string');
const Filter = requestBody(
  undefined,
  {
    types: filterList('integer'),
    commands: stringListField,
    ledgers: stringListField,
    accounts: stringListField,
    handles: stringListField,
    results: stringListField,
    event_types: stringListField,
  },
  {
    description: 'A record must match one item of each list that is given. An empty list or filter is refused.',
  },
);

const WebhookRequest = requestBody(
  'WebhookRequest',
  {
    name: field.unboundedText().default('').describe('1 to 100 letters, digits, `.`, `_` and `-`.'),
    url: field.text().default('').describe('The URL that records are posted to.'),
    format: field
      .oneOf(DELIVERY_FORMATS)
      .optional()
      .describe(
        '`records` by default. With `events`, each body is an `Event`, and the filter takes `event_types`, `accounts` and `ledgers`.',
      ),
    filter: field.objectOf(Filter, 'in filter').optional(),
    from: field.wholeNumber
      .optional()
      .describe('Offset of the first record. If omitted, the next one that is written.'),
    batch_size: field.wholeNumber
      .optional()
      .describe('From 1, the default, to 1,000. Above 1, each body is an array of up to this many items.'),
    concurrency: field.wholeNumber
      .optional()
      .describe(
        "The most requests at once per partition, from 1, the default, to 64. Each payer's items stay in order.",
      ),
  },
  {
    required: ['name', 'url'],
    example: { name: 'shop', url: 'https://shop.example/ledger', filter: { accounts: ['Bob'] } },
  },
);

const UpdateRequest = requestBody(
  'WebhookUpdateRequest',
  {
    url: field.text().optional().describe('The new URL, which also gets the deliveries that are waiting.'),
    filter: field.objectOf(Filter, 'in filter').optional(),
    clear_filter: z
      .array(field.oneOf(FILTER_LISTS), 'must be a list')
      .optional()
      .describe('The lists to remove from the filter. The webhook then delivers more.'),
    batch_size: field.wholeNumber.optional().describe('From 1 to 1,000. Above 1, each body is an array.'),
    concurrency: field.wholeNumber.optional().describe('From 1 to 64.'),
  },
  {
    description: 'An omitted setting stays as it is, and so does each list that `filter` omits.',
    example: { batch_size: 100 },
  },
);

const RotationRequest = requestBody(
  'RotationRequest',
  {
    overlap_ms: field.wholeNumber
      .optional()
      .describe('How long earlier secrets still sign: one day by default, 30 at most.'),
  },
  { mayBeEmpty: true, example: { overlap_ms: 3_600_000 } },
);

const WEBHOOK_VIEW = view<WebhookView>()({
  name: [Text, ({ name }) => name],
  url: [Text, ({ url }) => url],
  state: [z.enum(['active', 'failing', 'paused']), ({ state }) => state],
  reason: [Text.describe('Why it is not active.'), ({ reason }) => reason],
  since: [Microseconds.describe('When it entered this state, in Unix microseconds.'), ({ since }) => since],
  lag: [Integer.describe('Number of unprocessed records, whether or not they match the filter.'), ({ lag }) => lag],
  format: [
    z.enum(DELIVERY_FORMATS).optional().describe('Absent for records.'),
    ({ filter }) => (filter?.types.includes(EVENT_RECORD_TYPE) ? ('events' as const) : undefined),
  ],
  filter: [Filter.schema.optional(), ({ filter }) => filter && withoutEmptyLists(filter)],
  batch_size: [Integer.optional(), ({ batchSize }) => batchSize],
  concurrency: [Integer.optional(), ({ concurrency }) => concurrency],
  created_at: [Microseconds, ({ createdAt }) => createdAt],
  created_by: [Text, ({ createdBy }) => createdBy],
  next_offset: [Integer.describe('The first of `next_offsets`.'), ({ nextOffsets }) => nextOffsets[0] ?? 0],
  next_offsets: [
    z.array(Integer).describe('For each partition of the ledger: all earlier records have been processed.'),
    ({ nextOffsets }) => nextOffsets,
  ],
});

export const WebhooksSchema = namedSchema('Webhooks', z.object({ webhooks: z.array(z.object(WEBHOOK_VIEW.shape)) }));
const NewWebhookSchema = namedSchema(
  'NewWebhook',
  z.object({
    name: Text,
    secret: Text.describe('The secret that signs deliveries. It is shown only once.'),
  }),
);

const DeletedWebhookSchema = namedSchema(
  'DeletedWebhook',
  z.object({
    deleted: Text,
    dropped: Integer.describe('The records or events that matched the filter and were not known to be delivered.'),
    dropped_is_complete: z.boolean().describe('False if they could not all be counted, so there may be more.'),
  }),
);

const WEBHOOK_CHANGES = {
  paused: { change: pauseWebhook, id: 'pauseWebhook', schema: 'PausedWebhook' },
  resumed: { change: resumeWebhook, id: 'resumeWebhook', schema: 'ResumedWebhook' },
};

export const WEBHOOK_ROUTES = [
  route('GET /api/v1/webhooks', {
    id: 'listWebhooks',
    summary: 'List the webhooks and their progress',
    permission,
    query: { full_urls: z.boolean().optional().describe('Also shows the parts of URLs that may be credentials.') },
    responses: { 200: ['The webhooks.', WebhooksSchema] },
    async handle(request, { node }) {
      const fullUrls = request.query.get('full_urls') ?? 'false';
      if (fullUrls !== 'true' && fullUrls !== 'false')
        throw invalid('full_urls', 'QUERY_INVALID', 'full_urls must be true or false.');
      return ok({ webhooks: (await listWebhooks(node, request, fullUrls === 'true')).map(WEBHOOK_VIEW.json) });
    },
  }),
  route('POST /api/v1/webhooks', {
    id: 'createWebhook',
    isChange: true,
    summary: 'Create a webhook, which posts new records to a URL',
    permission,
    body: WebhookRequest,
    responses: {
      201: ['The webhook was created.', NewWebhookSchema],
      400: 'The request is invalid, or the URL is not allowed.',
      409: 'The name is taken.',
    },
    async handle(request, { node }) {
      const { name, url, format, from, batch_size: batchSize, concurrency } = request.body;
      const filter = filterOf(request.body.filter, format);
      const secret = await createWebhook(node, { name, url, filter, from, batchSize, concurrency }, request);
      return ok({ name, secret }, 201);
    },
  }),
  route('PATCH /api/v1/webhooks/{name}', {
    id: 'updateWebhook',
    isChange: true,
    summary: 'Change a webhook, which keeps its position and its secret',
    permission,
    body: UpdateRequest,
    responses: {
      200: ['The webhook was updated.', namedSchema('UpdatedWebhook', z.object({ updated: Text }))],
      400: 'The request is invalid, or the URL is not allowed.',
      404: 'There is no such webhook.',
    },
    async handle(request, { node }) {
      const { name } = request.params;
      const { url, clear_filter: clearFilter, batch_size: batchSize, concurrency } = request.body;
      const filter = filterOf(request.body.filter, undefined);
      await updateWebhook(node, { name, url, filter, clearFilter, batchSize, concurrency }, request);
      return ok({ updated: name });
    },
  }),
  route('DELETE /api/v1/webhooks/{name}', {
    id: 'deleteWebhook',
    isChange: true,
    summary: 'Delete a webhook',
    permission,
    responses: { 200: ['The webhook was deleted.', DeletedWebhookSchema], 404: 'There is no such webhook.' },
    async handle(request, { node }) {
      const { count, isComplete } = await deleteWebhook(node, request.params.name, request);
      return ok({ deleted: request.params.name, dropped: count, dropped_is_complete: isComplete });
    },
  }),
  webhookChangeRoute('POST /api/v1/webhooks/{name}/pause', 'Pause the deliveries of a webhook', 'paused'),
  webhookChangeRoute('POST /api/v1/webhooks/{name}/resume', 'Resume deliveries from where they were paused', 'resumed'),
  route('POST /api/v1/webhooks/{name}/rotate-secret', {
    id: 'rotateWebhookSecret',
    isChange: true,
    summary: 'Give a webhook a new secret',
    permission,
    body: RotationRequest,
    responses: { 200: ['The new secret.', NewWebhookSchema], 404: 'There is no such webhook.' },
    async handle(request, { node }) {
      const { name } = request.params;
      const secret = await rotateWebhookSecret(node, { name, overlapMs: request.body.overlap_ms }, request);
      return ok({ name, secret });
    },
  }),
];

function webhookChangeRoute(
  call: `POST /api/v1/webhooks/{name}/${'pause' | 'resume'}`,
  summary: string,
  action: keyof typeof WEBHOOK_CHANGES,
): Route {
  const { change, id, schema } = WEBHOOK_CHANGES[action];
  return route(call, {
    id,
    isChange: true,
    summary,
    permission,
    responses: {
      200: [`The webhook was ${action}.`, namedSchema(schema, z.object({ [action]: Text }))],
      404: 'There is no such webhook.',
    },
    async handle(request, { node }) {
      await change(node, request.params.name, request);
      return ok({ [action]: request.params.name });
    },
  });
}

function filterOf(
  filter: BodyOf<typeof Filter> | undefined,
  format: DeliveryFormat | undefined,
): FilterRequest | undefined {
  if (!filter && format !== 'events') return undefined;
  const {
    types = [],
    commands = [],
    ledgers = [],
    accounts = [],
    handles = [],
    results = [],
    event_types = [],
  } = filter ?? {};
  return {
    types: [...types.map(Number), ...(format === 'events' ? [EVENT_RECORD_TYPE] : [])],
    event_types: event_types.map(String),
    commands: commands.map(String),
    ledgers: ledgers.map(String),
    accounts: accounts.map(String),
    handles: handles.map(String),
    results: results.map(String),
  };
}

function withoutEmptyLists(filter: object): object {
  return Object.fromEntries(Object.entries(filter).filter(([, list]) => (list as unknown[]).length > 0));
}
