/** Building blocks for OpenAPI operations. */
import { resultInfoByName } from '../../../ledger/commands/result-codes';

export const UUID = 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11';
const TOKEN = 'opaque-token-of-an-earlier-answer';
export const POSITION = { offset: 41, token: TOKEN };

export function content(schema: string, example?: object): object {
  return { 'application/json': { schema: { $ref: `#/components/schemas/${schema}` }, ...(example && { example }) } };
}

export function json(schema: string, description: string, example?: object): object {
  return { description, content: content(schema, example) };
}

export function error(code: string, message: string): object {
  return { message, code };
}

/** The body of a refusal, with the message that the ledger gives for it. */
export function refusal(result: string): object {
  const info = resultInfoByName(result);
  if (!info) throw new RangeError(`There is no result "${result}".`);
  return error(result, info.message);
}

export function noAccount(): object {
  return json('Error', 'No such account.', error('account_not_found', 'There is no account "Alice".'));
}

export function unavailable(): object {
  const response = { $ref: '#/components/responses/Error' };
  return { 403: response, 429: response, 503: response, 504: response };
}

/**
 * Describes an optional body field and its default. The default goes into the description and not into the keyword
 * `default`, because type generators treat a field with that keyword as always present.
 */
export function optionalField(
  schema: { readonly description?: string; readonly [key: string]: unknown },
  defaultValue: unknown,
): object {
  const defaultText = `Default: ${JSON.stringify(defaultValue)}.`;
  return {
    ...schema,
    description: schema.description === undefined ? defaultText : `${schema.description} ${defaultText}`,
  };
}

export function path(name: string, description: string, example: string): object {
  return { name, in: 'path', required: true, description, schema: { type: 'string' }, example };
}

export function query(name: string, description: string, schema: object, example?: unknown): object {
  return { name, in: 'query', required: false, description, schema, ...(example === undefined ? {} : { example }) };
}

export function consistency(): object[] {
  const levels = { type: 'string', enum: ['linearizable', 'at_least', 'stale'], default: 'linearizable' };
  return [
    query('consistency', 'How up to date the response must be.', levels, 'linearizable'),
    query('token', 'For at_least: the consistency token of an earlier response.', { type: 'string' }),
    query(
      'max_staleness_ms',
      'For stale: maximum time since the last contact with the leader; 0 for no limit.',
      { type: 'integer' },
      0,
    ),
  ];
}
