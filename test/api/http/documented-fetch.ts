/** The HTTP client of these tests. It checks every JSON response of the API against the server's OpenAPI document. */

export interface Schema {
  readonly $ref?: string;
  readonly type?: string | readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly items?: Schema;
  readonly additionalProperties?: Schema | false;
  readonly enum?: readonly string[];
  readonly pattern?: string;
  readonly anyOf?: readonly Schema[];
}

interface Media {
  readonly schema: Schema;
  readonly example?: unknown;
}

interface Operation {
  readonly tags: readonly string[];
  readonly security?: readonly object[];
  readonly requestBody?: { readonly content: Readonly<Record<string, Media>> };
  readonly responses: Readonly<
    Record<string, { readonly $ref?: string; readonly content?: Readonly<Record<string, Media>> }>
  >;
}

export interface Document {
  readonly tags: readonly { readonly name: string }[];
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components: {
    readonly schemas: Readonly<Record<string, Schema>>;
    readonly responses: Operation['responses'];
  };
}

/**
 * Returns the ways in which a value violates a schema. A field that the schema does not describe is a violation too.
 */
export function violations(document: Document, value: unknown, schema: Schema, where: string): string[] {
  const name = schema.$ref?.replace('#/components/schemas/', '');
  if (name !== undefined) {
    const named = document.components.schemas[name];
    return named === undefined ? [`${where}: there is no schema ${name}`] : violations(document, value, named, where);
  }
  if (schema.anyOf !== undefined) {
    const tried = schema.anyOf.map((one) => violations(document, value, one, where));
    return tried.find((found) => found.length === 0) ?? tried.flat();
  }
  const kind =
    value === null ? 'null' : Array.isArray(value) ? 'array' : Number.isInteger(value) ? 'integer' : typeof value;
  const types = [schema.type ?? kind].flat();
  if (!types.includes(kind) && !(kind === 'integer' && types.includes('number')))
    return [`${where}: ${kind} is not ${types.join()}`];
  if (typeof value === 'string') {
    const fits = new RegExp(schema.pattern ?? '').test(value) && (schema.enum?.includes(value) ?? true);
    return fits ? [] : [`${where}: ${JSON.stringify(value)} is not allowed`];
  }
  if (Array.isArray(value))
    return value.flatMap((item, i) => violations(document, item, schema.items ?? {}, `${where}[${i}]`));
  if (kind !== 'object') return [];
  const object = value as Record<string, unknown>;
  const missing = (schema.required ?? [])
    .filter((field) => !(field in object))
    .map((field) => `${where}: ${field} is missing`);
  return Object.entries(object).reduce((found, [field, part]) => {
    const known = schema.properties?.[field] ?? (schema.additionalProperties || undefined);
    return known === undefined
      ? [...found, `${where}: ${field} is not described`]
      : [...found, ...violations(document, part, known, `${where}.${field}`)];
  }, missing);
}

/** Every server of one version has the same document. */
let cachedDocument: Promise<Document> | undefined;

function credentialsOf({ headers }: RequestInit): Record<string, string> {
  const authorization = new Headers(headers).get('authorization');
  return authorization === null ? {} : { authorization };
}

/** Like the global `fetch`, but rejects if a documented operation answers with JSON that its document does not allow. */
export async function fetch(url: string, init: RequestInit = {}): Promise<Response> {
  const { origin, pathname } = new URL(url);
  const document = await (cachedDocument ??= globalThis
    .fetch(`${origin}/openapi.json`, { headers: credentialsOf(init) })
    .then((answer) => answer.json() as Promise<Document>));
  const response = await globalThis.fetch(url, init);
  const method = (init.method ?? 'GET').toLowerCase();
  const [, operations] =
    Object.entries(document.paths)
      .filter(([path, found]) => method in found && new RegExp(`^${path.replace(/\{\w+\}/g, '[^/]+')}$`).test(pathname))
      .sort(([a], [b]) => a.split('{').length - b.split('{').length)[0] ?? [];
  if (!operations || response.headers.get('content-type') !== 'application/json') return response;
  const where = `${method} ${pathname} ${response.status}`;
  const { responses } = operations[method]!;
  const named = responses[response.status] ?? responses['default'];
  const described = named?.$ref === undefined ? named : document.components.responses[named.$ref.split('/').at(-1)!];
  const schema = described?.content?.['application/json']?.schema;
  const found = schema
    ? violations(document, await response.clone().json(), schema, where)
    : [`${where} is not described`];
  if (found.length > 0) throw new Error(`The response differs from the OpenAPI document:\n${found.join('\n')}`);
  return response;
}
