/** The building blocks of response schemas, and the registry of schemas that have a name in the OpenAPI document. */
import { compileFunction } from 'node:vm';
import { z } from 'zod';

export const NAMED_SCHEMAS = z.registry<{ id: string }>();

/**
 * Registers a schema as a named component of the OpenAPI document. Generated clients use `id` as the name of the type.
 */
export function namedSchema<Schema extends z.ZodType>(id: string, schema: Schema): Schema {
  NAMED_SCHEMAS.add(schema, { id });
  return schema;
}

type DeepReadonly<T> = T extends object ? { readonly [K in keyof T]: DeepReadonly<T[K]> } : T;

/** The type of the JSON values that a schema describes. */
export type Json<Schema> = DeepReadonly<z.output<Schema>>;

/** Describes how a value is shown as JSON: the schemas of the JSON fields, and a function that converts the value. */
export interface View<Source, Shape extends z.ZodRawShape> {
  readonly shape: Shape;
  readonly json: (source: Source) => Json<z.ZodObject<Shape>>;
}

type ViewFields<Source, Shape> = {
  readonly [K in keyof Shape]: readonly [Shape[K], (source: Source) => NoInfer<Json<Shape[K]>>];
};

/**
 * Defines how a value is shown as JSON, with a schema and a getter for each field. The function is curried so that
 * TypeScript can infer the fields while the source type is explicit: `view<Stream>()({ name: [Text, (stream) =>
 * stream.name] })`.
 */
export function view<Source>(): <Shape extends z.ZodRawShape>(
  fields: ViewFields<Source, Shape>,
) => View<Source, Shape> {
  return <Shape extends z.ZodRawShape>(fields: ViewFields<Source, Shape>) => {
    const entries = Object.entries<readonly [unknown, (source: Source) => unknown]>(fields);
    const shape = Object.fromEntries(entries.map(([name, [schema]]) => [name, schema]));
    // An object literal with one call for each field is several times faster than a loop that all views share.
    const properties = entries.map(([name], i) => `${JSON.stringify(name)}: getters[${i}](source)`);
    const bind = compileFunction(`return (source) => ({ ${properties.join()} });`, ['getters']) as (
      getters: unknown[],
    ) => unknown;
    const json = bind(entries.map(([, [, valueOf]]) => valueOf));
    return { shape, json } as View<Source, Shape>;
  };
}

export const EXAMPLE_ID = 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11';

export const Text = z.string();
export const Integer = z.int();
export const Decimal = Text.regex(/^-?\d+(\.\d+)?$/).meta({
  description: "Decimal text at the ledger's scale.",
  examples: ['9.50'],
});
export const Limit = Text.nullable().describe('Decimal text; null if there is no limit.');
export const Microseconds = Integer.meta({
  description: 'Microseconds since the Unix epoch.',
  examples: [1700000000000000],
});
export const UserData = Text.meta({ description: 'An unsigned 64-bit integer, as decimal text.', examples: ['0'] });
export const Metadata = Text.meta({ description: 'At most 1 KiB.', contentEncoding: 'base64' });
export const NextPageToken = Text.describe('Empty on the last page. A short page is not always the last.');

/** The fields that say which state of the log a response reflects. */
export const POSITION_FIELDS = {
  offset: Integer.describe('Offset of the last record that the response reflects; -1 before the first.'),
  token: Text.describe('Opaque consistency token. A read with it, on any node, is at least as new as this response.'),
};

export const ErrorBodySchema = namedSchema(
  'Error',
  z.object({
    message: Text.describe('A human-readable message.'),
    code: Text.describe('Name of the error or result. The schema `ErrorCode` lists the names.'),
    detail: Text.optional().describe('Which field is wrong, if the JSON is not as expected.'),
  }),
);

/**
 * Documents a balance limit in a request as text only. The server also accepts null, which removes the limit. The document
 * must not offer that, because some generated clients send null for every nullable field that the caller left out.
 */
export function limitMeta(description: string): z.GlobalMeta {
  return { type: 'string', anyOf: undefined, description };
}
