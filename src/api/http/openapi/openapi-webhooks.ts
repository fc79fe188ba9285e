/** OpenAPI paths and schemas for webhooks. */
import { content, error, json, path, query, unavailable } from './openapi-parts';
import { MICROSECONDS, NUMBER, object, request, TEXT } from './openapi-types';

const NAME = { ...TEXT, description: '1 to 100 letters, digits, `.`, `_` and `-`.' };
const TEXTS = { type: 'array', items: TEXT };

const FILTER = {
  ...request(
    {
      types: { type: 'array', items: NUMBER },
      commands: TEXTS,
      ledgers: TEXTS,
      accounts: TEXTS,
      handles: TEXTS,
      results: TEXTS,
    },
    [],
  ),
  description: 'A record must match one item of each list. If omitted, all records match.',
};

export const WEBHOOK_SCHEMAS: Readonly<Record<string, object>> = {
  WebhookRequest: request(
    {
      name: NAME,
      url: { ...TEXT, description: 'The URL that records are posted to.' },
      filter: FILTER,
      from: { type: 'integer', description: 'Offset of the first record. Left out: the next one that is written.' },
    },
    ['name', 'url'],
  ),
  NewWebhook: object({
    name: NAME,
    secret: { ...TEXT, description: 'The secret that signs deliveries. It is shown only once.' },
  }),
  Webhooks: object({
    webhooks: {
      type: 'array',
      items: object(
        {
          name: NAME,
          url: TEXT,
          filter: FILTER,
          state: { type: 'string', enum: ['active', 'failing', 'paused'] },
          reason: { ...TEXT, description: 'Why it is not active.' },
          since: { ...MICROSECONDS, description: 'When it entered this state, in microseconds since the Unix epoch.' },
          next_offset: {
            type: 'integer',
            description: 'All earlier records of partition 0 of the ledger have been processed.',
          },
          next_offsets: {
            type: 'array',
            items: { type: 'integer' },
            description: 'The same for each partition of the ledger.',
          },
          lag: { type: 'integer', description: 'Number of unprocessed records, whether or not they match the filter.' },
          created_at: MICROSECONDS,
          created_by: TEXT,
        },
        ['name', 'url', 'state', 'reason', 'since', 'next_offset', 'next_offsets', 'lag', 'created_at', 'created_by'],
      ),
    },
  }),
  RotationRequest: request(
    {
      overlap_ms: {
        type: 'integer',
        minimum: 0,
        description: 'For how long the earlier secrets still sign requests, up to 30 days. Left out: one day.',
      },
    },
    [],
  ),
  DeletedWebhook: object({ deleted: NAME }),
  PausedWebhook: object({ paused: NAME }),
  ResumedWebhook: object({ resumed: NAME }),
};

const SECRET = 'whsec_Dg4ODg4ODg4ODg4ODg4ODg4ODg4ODg4ODg4ODg4ODg4=';

const EXAMPLE = {
  name: 'shop',
  url: 'https://shop.example/ledger',
  filter: { accounts: ['Bob'] },
  state: 'active',
  reason: '',
  since: 1700000000000000,
  next_offset: 42,
  next_offsets: [42],
  lag: 0,
  created_at: 1700000000000000,
  created_by: 'root',
};

export function webhookPaths(): Record<string, object> {
  return {
    '/api/v1/webhooks': { get: listWebhooks(), post: createWebhook() },
    '/api/v1/webhooks/{name}': {
      delete: change('deleteWebhook', 'Delete a webhook', 'DeletedWebhook', { deleted: 'shop' }),
    },
    '/api/v1/webhooks/{name}/pause': {
      post: change('pauseWebhook', 'Pause the deliveries of a webhook', 'PausedWebhook', { paused: 'shop' }),
    },
    '/api/v1/webhooks/{name}/resume': {
      post: change('resumeWebhook', 'Resume deliveries from where they were paused', 'ResumedWebhook', {
        resumed: 'shop',
      }),
    },
    '/api/v1/webhooks/{name}/rotate-secret': { post: rotateSecret() },
  };
}

function createWebhook(): object {
  const { name, url, filter } = EXAMPLE;
  const exists = error('webhook_exists', 'There is a webhook "shop". Delete it first, or choose another name.');
  const notAllowed = error('webhook_not_allowed', 'The nodes send nothing to the name shop.example.');
  return {
    operationId: 'createWebhook',
    summary: 'Create a webhook, which posts new records to a URL',
    requestBody: { required: true, content: content('WebhookRequest', { name, url, filter }) },
    responses: {
      201: json('NewWebhook', 'The webhook was created.', { name, secret: SECRET }),
      400: json('Error', 'The request is invalid, or the URL is not allowed.', notAllowed),
      409: json('Error', 'The name is taken.', exists),
      ...unavailable(),
    },
  };
}

function rotateSecret(): object {
  return {
    ...change('rotateWebhookSecret', 'Give a webhook a new secret', 'NewWebhook', { name: 'shop', secret: SECRET }),
    requestBody: { required: false, content: content('RotationRequest', { overlap_ms: 3_600_000 }) },
  };
}

function listWebhooks(): object {
  return {
    operationId: 'listWebhooks',
    summary: 'List the webhooks and their progress',
    parameters: [query('full_urls', 'Also shows the parts of URLs that may be credentials.', { type: 'boolean' })],
    responses: { 200: json('Webhooks', 'The webhooks.', { webhooks: [EXAMPLE] }), ...unavailable() },
  };
}

function change(operationId: string, summary: string, schema: string, example: object): object {
  return {
    operationId,
    summary,
    parameters: [path('name', 'The name.', 'shop')],
    responses: {
      200: json(schema, 'Done.', example),
      400: json('Error', 'The request is invalid.', error('webhook_name_invalid', 'The webhook name is invalid.')),
      404: json('Error', 'No such webhook.', error('webhook_not_found', 'There is no webhook "shop".')),
      ...unavailable(),
    },
  };
}
