/**
 * Schemas for the fields of request bodies. Their error messages are appended to the field's name, as in
 * `amount must be text`. Money and ids are validated later, by code that is shared with the gRPC API.
 */
import { z } from 'zod';
import { MAX_TEXT_BYTES } from '../../proto/field-limits';
import { readTime } from '../../text/time-text';
import { fieldTooLarge } from './query';
import { failWith, type RequestBody } from './request-body';
import { NAMED_SCHEMAS } from './schemas';
import { ApiError } from '../../service/errors';
import { invalidJson } from './body';

/**
 * A text field without a length limit in the schema, such as an id or an amount. The field's own validator checks the
 * length later, and reports a more specific error code.
 */
export function unboundedText(example = 'text'): z.ZodString {
  return z.string(`must be text, such as "${example}"`);
}

export function text(example?: string): z.ZodString {
  const tooLargeFailure = failWith((field) => fieldTooLarge(field, MAX_TEXT_BYTES));
  return unboundedText(example).refine((value) => value.length <= MAX_TEXT_BYTES, tooLargeFailure);
}

export function oneOf<const Word extends string>(words: readonly Word[]): z.ZodType<Word, string> {
  return text()
    .pipe(z.enum(words, `must be ${words.join(', ')}`))
    .meta({ enum: words });
}

export const flag = z.boolean('must be true or false');
const WHOLE_NUMBER_MESSAGE = 'must be a whole number, from 0 to 2^53 - 1';
export const wholeNumber = z.int(WHOLE_NUMBER_MESSAGE).min(0, WHOLE_NUMBER_MESSAGE);

/** An integer that is converted to text, because proto messages hold their 64-bit fields as text. */
export const wholeNumberAsText = wholeNumber.transform(String).default('0');

/**
 * A time in microseconds or as text. The OpenAPI document states only the first type, because generated clients would
 * otherwise change the type of the field.
 */
export const time = z
  .preprocess((value, context) => {
    if (typeof value !== 'string') return value;
    const micros = value.length > MAX_TEXT_BYTES ? 'the text is too long' : readTime(value);
    if (typeof micros === 'string') context.addIssue({ code: 'custom', message: `must be a time: ${micros}` });
    return micros;
  }, wholeNumber)
  .transform(String)
  .default('0');

export const TIME_FORMS = 'Microseconds since the Unix epoch, or text such as `2026-05-31T12:00:00Z`';

/** User data is sent as text, because JSON numbers are not exact beyond 2^53. */
export const userData = text('42')
  .refine(
    (value) => /^\d{1,20}$/.test(value) && BigInt(value) < 1n << 64n,
    'must be a whole number as text, such as "42", below 2^64',
  )
  .default('0')
  .describe('An unsigned 64-bit integer, as decimal text.');

/** Padded base64 (RFC 4648). */
export function base64(example?: string): z.ZodType<Buffer, string> {
  return unboundedText(example)
    .refine((value) => value.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(value), 'must be base64, such as "dmlw"')
    .transform((value): Buffer => Buffer.from(value, 'base64'))
    .meta({ contentEncoding: 'base64' });
}

export const metadata = base64('dmlw').default(Buffer.alloc(0)).describe('At most 1 KiB.');

/**
 * A list field. The handler parses its items with `item.parse`, so that parsing stops at the first invalid item and the
 * error gives its position.
 */
export function listOf(item: RequestBody<unknown>): z.ZodType<readonly unknown[]> {
  const $ref = `#/components/schemas/${NAMED_SCHEMAS.get(item.schema)?.id}`;
  return z.custom<readonly unknown[]>(Array.isArray, 'must be a list').meta({ type: 'array', items: { $ref } });
}

/** Parses the items of a `listOf` field. Errors name the position of the item. */
export function parseList<Body>(
  item: Pick<RequestBody<Body>, 'parse'>,
  list: readonly unknown[],
  path: string,
): Body[] {
  return list.map((value, i) => {
    try {
      return item.parse(value, `in ${path}[${i}]`);
    } catch (error) {
      if (!(error instanceof ApiError) || error.detail === undefined) throw error;
      throw invalidJson(`${path}[${i}]: ${error.detail}`);
    }
  });
}

/** An object that is validated like a body. @param where its location for error messages, such as `in filter` */
export function objectOf<Body>({ parse, schema }: RequestBody<Body>, where: string): z.ZodType<Body> {
  const parseOrReport = (value: unknown, context: z.RefinementCtx): unknown => {
    try {
      return parse(value, where);
    } catch (error) {
      context.addIssue({ code: 'custom', params: { error: () => error } });
      return z.NEVER;
    }
  };
  return z.preprocess(parseOrReport, schema) as z.ZodType<Body>;
}
