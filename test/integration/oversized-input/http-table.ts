/**
 * One oversized request for every parameter and body field of every HTTP operation, derived from the OpenAPI document.
 */
import { LONG_TEXTS, TEXT_BYTES } from './long-texts';

interface Schema {
  readonly $ref?: string;
  readonly type?: string | readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly anyOf?: readonly Schema[];
  readonly oneOf?: readonly Schema[];
  readonly allOf?: readonly Schema[];
}

interface Parameter {
  readonly name: string;
  readonly in: 'path' | 'query' | 'header';
  readonly required?: boolean;
  readonly example?: string | number | readonly string[];
}

interface Operation {
  readonly parameters?: readonly Parameter[];
  readonly requestBody?: { readonly content: Readonly<Record<string, { schema: Schema; example?: unknown }>> };
}

export interface OpenApi {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components: { readonly schemas: Readonly<Record<string, Schema>> };
}

export interface HttpRow {
  readonly title: string;
  readonly method: string;
  readonly url: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body: () => string;
  readonly status: number;
  /** Set only if exactly one error code is correct. Body fields have their own codes. */
  readonly code?: string;
}

/** These two sizes are small enough that the transport does not refuse the whole request. */
const LIST_BYTES = 1_000_000;
const PARAMETER_LENGTH = 12_000;
/** Placeholder for the oversized value in the example, so that the example is not serialized again for each row. */
const HOLE = '<hole>';
const TEXTS = Object.entries(LONG_TEXTS).map(([name, make]) => [name, `"${make(TEXT_BYTES)}"`] as const);
const NUMBER = '9'.repeat(10_000);
const LIST = `[${'{},'.repeat(LIST_BYTES / 3)}{}]`;
const TOO_LARGE = `"${'A'.repeat(1024 * 1024 + 4)}"`;

export function httpRowsOf(document: OpenApi): HttpRow[] {
  return Object.entries(document.paths).flatMap(([path, operations]) =>
    Object.entries(operations).flatMap(([verb, operation]) => {
      const method = verb.toUpperCase();
      const rows = [...parameterRows(path, operation), ...bodyRows(document, path, operation)];
      return rows.map((row) => ({ ...row, method, title: `${method} ${path} ${row.title}` }));
    }),
  );
}

type Row = Omit<HttpRow, 'method'>;

/** Builds the URL with example values for the required parameters, and with `given` replacing one of them. */
function urlOf(path: string, { parameters = [] }: Operation, given?: readonly [Parameter, string]): string {
  const query = new URLSearchParams();
  for (const parameter of parameters) {
    if (!parameter.required && parameter !== given?.[0]) continue;
    const value = parameter === given?.[0] ? given[1] : String(parameter.example ?? 1);
    if (parameter.in === 'path') path = path.replace(`{${parameter.name}}`, encodeURIComponent(value));
    if (parameter.in === 'query') query.set(parameter.name, value);
  }
  return query.size === 0 ? path : `${path}?${query.toString()}`;
}

function parameterRows(path: string, operation: Operation): Row[] {
  const example = operation.requestBody?.content['application/json']?.example;
  const body = (): string => (example === undefined ? '' : JSON.stringify(example));
  const url = urlOf(path, operation);
  const isUpload = operation.requestBody?.content['application/octet-stream'] !== undefined;
  const long = '9'.repeat(PARAMETER_LENGTH);
  const rows = (operation.parameters ?? []).map((parameter): Row => {
    const title = `${parameter.in} parameter ${parameter.name}`;
    if (parameter.in === 'header') return { title, url, headers: { [parameter.name]: long }, body, status: 400 };
    // The values of a row of sums may be longer than other parameters.
    const value = parameter.name === 'values' ? '9'.repeat(13_001) : long;
    return { title, url: urlOf(path, operation, [parameter, value]), body, status: 400, code: 'field_too_large' };
  });
  return [
    ...rows,
    { title: 'headers', url, headers: { 'X-Large': long + long }, body: () => '', status: 431 },
    {
      title: 'body',
      url,
      body: () => (isUpload ? TOO_LARGE.repeat(16) : TOO_LARGE),
      status: 413,
      code: 'body_too_large',
    },
  ];
}

function bodyRows(document: OpenApi, path: string, operation: Operation): Row[] {
  const media = operation.requestBody?.content['application/json'];
  if (!media) return [];
  const url = urlOf(path, operation);
  return fieldsOf(document, media.schema, []).flatMap(({ place, types }) => {
    const row = (what: string, json: string, status = 400): Row => ({
      title: `field ${place.join('.')}: ${what}`,
      url,
      body: () => JSON.stringify(withHole(media.example, place)).split(`"${HOLE}"`).join(json),
      status,
    });
    if (types.includes('array')) return [{ ...row('a long list', LIST), code: 'batch_too_large' }];
    // The value of a record may be as large as a body.
    if (/^value(_base64)?$/.test(String(place.at(-1)))) return [row('more than a body holds', TOO_LARGE, 413)];
    return types.includes('string') ? TEXTS.map(([name, json]) => row(name, json)) : [row('a long number', NUMBER)];
  });
}

type Place = readonly (string | 0)[];

function fieldsOf(document: OpenApi, schema: Schema, place: Place): { place: Place; types: string[] }[] {
  if (schema.$ref) return fieldsOf(document, document.components.schemas[schema.$ref.split('/').at(-1)!]!, place);
  const variants = [...(schema.anyOf ?? []), ...(schema.oneOf ?? []), ...(schema.allOf ?? [])];
  const types = [schema.type ?? []].flat();
  const isLeaf = place.length > 0 && !schema.properties && variants.length === 0;
  return [
    ...(isLeaf ? [{ place, types }] : []),
    ...variants.flatMap((variant) => fieldsOf(document, variant, place)),
    ...(schema.items ? fieldsOf(document, schema.items, [...place, 0]) : []),
    ...Object.entries(schema.properties ?? {}).flatMap(([name, inner]) => fieldsOf(document, inner, [...place, name])),
  ];
}

function withHole(example: unknown, [step, ...rest]: Place): unknown {
  if (step === undefined) return HOLE;
  const inner = withHole((example as Record<string, unknown> | undefined)?.[step], rest);
  return step === 0 ? [inner] : { ...(example as object | undefined), [step]: inner };
}
