/** Basic types and helpers for OpenAPI schemas. */

export const TEXT = { type: 'string' };
export const DECIMAL = {
  type: 'string',
  pattern: '^-?\\d+(\\.\\d+)?$',
  description: "Decimal text at the ledger's scale.",
};
export const DECIMAL_OR_NULL = { type: ['string', 'null'], description: 'Decimal text; null: no limit.' };
export const OFFSET = {
  type: 'integer',
  description: 'Offset of the last record that the response reflects; -1 before the first.',
};
export const TOKEN = {
  type: 'string',
  description: 'Opaque consistency token. A read with it, on any node, is at least as new as this response.',
};
export const MICROSECONDS = { type: 'integer', description: 'Microseconds since the Unix epoch.' };
export const MICROSECONDS_OR_NULL = {
  type: ['integer', 'null'],
  description: 'Microseconds since the Unix epoch; null: not given.',
};
export const UUID = { type: 'string', description: 'A UUID; canonical in responses: lower case with hyphens.' };
export const USER_DATA = { type: 'string', description: 'An unsigned 64-bit integer, as decimal text.' };
export const METADATA = { type: 'string', contentEncoding: 'base64', description: 'At most 1 KiB.' };

export function object(properties: Readonly<Record<string, object>>, required?: readonly string[]): object {
  return { type: 'object', properties, required: required ?? Object.keys(properties) };
}

/** Returns the schema of a request body, in which unknown fields are refused. */
export function request(properties: Readonly<Record<string, object>>, required: readonly string[]): object {
  return { ...object(properties, required), additionalProperties: false };
}

export function ref(name: string): object {
  return { $ref: `#/components/schemas/${name}` };
}

export const NUMBER = { type: 'integer' };
