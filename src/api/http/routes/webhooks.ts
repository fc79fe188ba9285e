/** `/api/v1/webhooks`: creates, shows, pauses and deletes webhooks. */
import { invalid } from '../../../service/errors';
import { type FilterRequest } from '../../../service/follow/record-filter';
import {
  createWebhook,
  deleteWebhook,
  listWebhooks,
  pauseWebhook,
  resumeWebhook,
  rotateWebhookSecret,
  type WebhookView,
} from '../../../service/streams/webhooks';
import {
  asObject,
  type JsonObject,
  invalidJson,
  optionalInteger,
  optionalText,
  parseObject,
  refuseUnknownFields,
} from '../body';
import { NO_PARAMETERS } from '../query';
import { ok, type Reply } from '../reply';
import { endpoint, type HttpRequest, type Methods } from '../router';
import { type Backend } from '../../../service/backend';

const FILTERS = ['types', 'commands', 'ledgers', 'accounts', 'handles', 'results'] as const;

export function webhookRoutes(node: Backend): Record<string, Methods> {
  const change = (work: typeof deleteWebhook, done: string) =>
    endpoint(NO_PARAMETERS, async (request) => {
      const name = request.params['name'] ?? '';
      await work(node, name, request);
      return ok({ [done]: name });
    });
  return {
    '/api/v1/webhooks': {
      GET: endpoint({ once: ['full_urls'] }, (request) => list(node, request)),
      POST: endpoint(NO_PARAMETERS, (request) => create(node, request)),
    },
    '/api/v1/webhooks/{name}': { DELETE: change(deleteWebhook, 'deleted') },
    '/api/v1/webhooks/{name}/pause': { POST: change(pauseWebhook, 'paused') },
    '/api/v1/webhooks/{name}/resume': { POST: change(resumeWebhook, 'resumed') },
    '/api/v1/webhooks/{name}/rotate-secret': { POST: endpoint(NO_PARAMETERS, (request) => rotate(node, request)) },
  };
}

async function list(node: Backend, request: HttpRequest): Promise<Reply> {
  const full = request.query.get('full_urls') ?? 'false';
  if (full !== 'true' && full !== 'false')
    throw invalid('full_urls', 'QUERY_INVALID', 'full_urls must be true or false.');
  return ok({ webhooks: (await listWebhooks(node, request, full === 'true')).map(viewJson) });
}

async function create(node: Backend, request: HttpRequest): Promise<Reply> {
  const body = parseObject(request.body);
  const name = optionalText(body, 'name') ?? '';
  const url = optionalText(body, 'url') ?? '';
  const from = optionalInteger(body, 'from');
  const given = body['filter'] ?? undefined;
  refuseUnknownFields(body, ['name', 'url', 'filter', 'from']);
  const filter = given === undefined ? undefined : filterOf(asObject(given));
  return ok({ name, secret: await createWebhook(node, { name, url, filter, from }, request) }, 201);
}

async function rotate(node: Backend, request: HttpRequest): Promise<Reply> {
  const body = request.body.length === 0 ? {} : parseObject(request.body);
  const overlapMs = optionalInteger(body, 'overlap_ms');
  refuseUnknownFields(body, ['overlap_ms']);
  const name = request.params['name'] ?? '';
  return ok({ name, secret: await rotateWebhookSecret(node, { name, overlapMs }, request) });
}

function filterOf(object: JsonObject): FilterRequest {
  refuseUnknownFields(object, FILTERS, 'in filter');
  const texts = (field: string): string[] => listOf(object, field).map(String);
  return {
    types: listOf(object, 'types').map(Number),
    commands: texts('commands'),
    ledgers: texts('ledgers'),
    accounts: texts('accounts'),
    handles: texts('handles'),
    results: texts('results'),
  };
}

function listOf(object: JsonObject, field: string): readonly (string | number)[] {
  const value = object[field] ?? [];
  const isPlain = (item: unknown): item is string | number => typeof item === 'string' || typeof item === 'number';
  if (Array.isArray(value) && value.every(isPlain)) return value;
  throw invalidJson(`filter.${field} must be a list`);
}

function viewJson({ filter, createdAt, createdBy, nextOffsets, ...webhook }: WebhookView): object {
  return {
    ...webhook,
    ...(filter && { filter: Object.fromEntries(Object.entries(filter).filter(([, list]) => (list as []).length > 0)) }),
    created_at: createdAt,
    created_by: createdBy,
    next_offset: nextOffsets[0],
    next_offsets: nextOffsets,
  };
}
