/** Derives the OpenAPI 3.1 document from the definitions of the routes. */
import { z } from 'zod';
import { withWidenedDryRuns } from './openapi-dry-runs';
import { errorCodeSchema } from './openapi-errors';
import { ANY_PARAMETERS } from '../query';
import { NOT_MODIFIED } from '../reply';
import { type Responses, type Route } from '../route';
import { ErrorBodySchema, EXAMPLE_ID, NAMED_SCHEMAS } from '../schemas';

const STRING_SCHEMA = { type: 'string' };
const FILE_SCHEMA = { type: 'string', format: 'binary' };
const COMMON_ERROR = { $ref: '#/components/responses/Error' };
const REPLAYED_HEADER = {
  'Idempotency-Replayed': {
    description: '`true` if the same request was already processed, so that nothing changed this time.',
    schema: { type: 'string', enum: ['true'] },
  },
};
const TAG_HEADER = {
  ETag: {
    description: 'Send it as `If-None-Match` to repeat the request. Not every page has one.',
    schema: STRING_SCHEMA,
  },
};

/** Example values of path parameters, keyed by the path segment that precedes the parameter. */
const PATH_EXAMPLES: Readonly<Record<string, string>> = {
  accounts: 'Alice',
  consumers: 'billing',
  streams: 'orders',
  transfers: EXAMPLE_ID,
  webhooks: 'shop',
};

/** There is no scheme of the type `mutualTLS`, because OpenAPI Generator reports that type as an error. */
const SECURITY_SCHEMES = {
  accessToken: {
    type: 'http',
    scheme: 'bearer',
    description: 'An access key or a JWT. A caller that has a client certificate needs neither.',
  },
};
/** The empty alternative is for client certificates, and for a cluster that does not authenticate its callers. */
const SECURITY = [{ accessToken: [] }, {}];

const JSON_SCHEMA_OPTIONS = { io: 'input', unrepresentable: 'any', override: describeIntegerRange } as const;

/** The routes with one tag. Generators make a class or a module of each tag, so a released name must stay. */
export interface RouteGroup {
  readonly name: string;
  readonly description: string;
  readonly routes: readonly Route[];
}

export function openApiDocument(groups: readonly RouteGroup[], version: string): object {
  const paths: Record<string, Record<string, object>> = {};
  for (const { name, routes } of groups) {
    for (const route of routes) {
      if (route.id !== undefined) (paths[route.path] ??= {})[route.method.toLowerCase()] = operationOf(route, name);
    }
  }
  const allRoutes = groups.flatMap(({ routes }) => routes);
  return {
    openapi: '3.1.0',
    info: {
      title: 'ledger-node',
      version,
      license: { name: 'Apache-2.0', identifier: 'Apache-2.0' },
      description: 'Accounts and transfers of a replicated ledger. Amounts are decimal text, never floating point.',
    },
    servers: [{ url: '/' }],
    security: SECURITY,
    tags: groups.map(({ name, description }) => ({ name, description })),
    paths,
    components: {
      schemas: { ...withWidenedDryRuns(componentSchemas(), allRoutes), ErrorCode: errorCodeSchema() },
      securitySchemes: SECURITY_SCHEMES,
      responses: { Error: responseOf('The request was refused.') },
    },
  };
}

function componentSchemas(): Record<string, z.core.JSONSchema.BaseSchema> {
  const { schemas } = z.toJSONSchema(NAMED_SCHEMAS, {
    ...JSON_SCHEMA_OPTIONS,
    uri: (id) => `#/components/schemas/${id}`,
    override: (context) => {
      describeIntegerRange(context);
      describeDefault(context.jsonSchema);
    },
  });
  return Object.fromEntries(Object.entries(schemas).map(([name, { $schema: _, $id: __, ...rest }]) => [name, rest]));
}

/** Returns the JSON Schema for `schema`. If the schema has a name, returns a reference to it instead. */
function jsonSchemaOf(schema: z.ZodType): z.core.JSONSchema.BaseSchema {
  const id = NAMED_SCHEMAS.get(schema)?.id;
  if (id !== undefined) return { $ref: `#/components/schemas/${id}` };
  const { $schema: _, ...rest } = z.toJSONSchema(schema, JSON_SCHEMA_OPTIONS);
  return rest;
}

/** Generators give an integer without a format 32 bits, which is too few for times and offsets. */
function describeIntegerRange({ jsonSchema }: { jsonSchema: z.core.JSONSchema.BaseSchema }): void {
  const types = [jsonSchema.type].flat();
  if (types.includes('integer') && !types.includes('number')) jsonSchema.format = 'int64';
  if (jsonSchema.minimum === Number.MIN_SAFE_INTEGER) delete jsonSchema.minimum;
  if (jsonSchema.maximum === Number.MAX_SAFE_INTEGER) delete jsonSchema.maximum;
}

/**
 * Moves a schema's `default` into its description, because type generators treat a field that has a `default` as always
 * present. Generated clients also send it, and an explicit `consistency` would override the caller's `token`.
 */
function describeDefault(schema: z.core.JSONSchema.BaseSchema): void {
  if (schema.default !== undefined && schema.default !== '') {
    schema.description = `${schema.description ?? ''} Default: ${JSON.stringify(schema.default)}.`.trimStart();
  }
  delete schema.default;
}

function operationOf(route: Route, tag: string): object {
  const { id, summary, body, file, idempotencyKey } = route;
  const parameters = [...pathParameters(route), ...queryParameters(route), ...headerParameters(route)];
  const responses: Record<string, object> = Object.fromEntries(
    commonErrorStatuses(route).map((code) => [code, COMMON_ERROR]),
  );
  for (const [status, response] of Object.entries(route.responses)) {
    responses[status] = {
      ...responseOf(response),
      ...(idempotencyKey && status === '201' && { headers: REPLAYED_HEADER }),
      ...(NOT_MODIFIED in route.responses && Number(status) < 400 && { headers: TAG_HEADER }),
    };
  }
  const requestBody = body && {
    required: body.options.mayBeEmpty !== true,
    content: { 'application/json': { schema: jsonSchemaOf(body.schema), example: body.options.example } },
  };
  const description = describePermission(route);
  return {
    operationId: id,
    tags: [tag],
    summary,
    description,
    ...(route.permission.needs === 'nothing' && { security: [] }),
    ...(parameters.length > 0 && { parameters }),
    requestBody: file
      ? {
          required: true,
          description: file.description,
          content: { 'application/octet-stream': { schema: FILE_SCHEMA } },
        }
      : requestBody,
    responses: { ...responses, default: COMMON_ERROR },
  };
}

function describePermission({ permission }: Route): string {
  if (permission.needs === 'nothing') return 'Needs no credentials.';
  if (permission.needs === 'credentials')
    return `Any authenticated caller may use it${permission.isMonitoring ? '' : ' if there is a policy'}.`;
  const actions = permission.actions.map((action) => `\`${action}\``);
  if (permission.needs === 'everything') return `Needs the permission ${actions.join(' and ')} on \`*\`.`;
  return `Needs the permission ${actions.join(' or ')} (${permission.objects}).`;
}

function pathParameters({ path }: Route): object[] {
  return [...path.matchAll(/([\w-]+)\/\{(\w+)\}/g)].map(([, collection = '', name]) => {
    const description = `Identifies one of the ${collection}; percent-encoded.`;
    return { name, in: 'path', required: true, description, schema: STRING_SCHEMA, example: PATH_EXAMPLES[collection] };
  });
}

function queryParameters({ query = {} }: Route): object[] {
  return Object.entries(query === ANY_PARAMETERS ? {} : query).map(([name, parameter]) => {
    const jsonSchema = jsonSchemaOf(parameter);
    describeDefault(jsonSchema);
    const { description, examples, ...schema } = jsonSchema;
    const required = !parameter.safeParse(undefined).success;
    return { name, in: 'query', required, description, schema, example: examples?.[0] };
  });
}

function headerParameters({ idempotencyKey, isChange, responses }: Route): object[] {
  const header = (name: string, description: string): object[] => [
    { name, in: 'header', description, schema: STRING_SCHEMA },
  ];
  if (isChange) return header('Idempotency-Key', 'Requests with the same key take effect at most once.');
  if (idempotencyKey)
    return header('Idempotency-Key', `Any text of up to 255 characters, in place of \`${idempotencyKey}\`.`);
  if (NOT_MODIFIED in responses)
    return header('If-None-Match', 'The `ETag` of an earlier response to the same request.');
  if (!responses[200]?.includes('text/event-stream')) return [];
  return header('Last-Event-ID', 'The id of the last event received. The stream resumes after it.');
}

function responseOf(response: Responses[number]): object {
  const [description, ...forms] = typeof response === 'string' ? [response, ErrorBodySchema] : response;
  const content = forms.map((form) =>
    typeof form === 'string' ? [form, { schema: STRING_SCHEMA }] : ['application/json', { schema: jsonSchemaOf(form) }],
  );
  return { description, ...(content.length > 0 && { content: Object.fromEntries(content) as object }) };
}

/** Returns the HTTP statuses of the errors that a route can return regardless of what its handler does. */
function commonErrorStatuses({ callClass, queryNames, body, file }: Route): number[] {
  if (callClass === 'health') return [];
  const admissionStatuses = callClass === 'public' ? [429] : [401, 403, 429, 503, 504];
  return [...(queryNames ? [400] : []), ...(body || file ? [413] : []), ...admissionStatuses];
}
