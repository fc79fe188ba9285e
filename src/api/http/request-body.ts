/** Validates the JSON body of a request, and reports its errors in the form that clients rely on. */
import { z } from 'zod';
import { type ApiError, invalid } from '../../service/errors';
import { asObject, invalidJson, type JsonObject } from './body';
import { quoteTruncated } from './query';
import { namedSchema } from './schemas';

/** Options for `refine` that replace the usual JSON_INVALID error. */
export function failWith(error: (field: string) => ApiError): { abort: true; params: object } {
  return { abort: true, params: { error } };
}

export interface BodyOptions<Field extends string> {
  readonly description?: string;
  readonly example?: object;
  /**
   * Fields that are documented as required. The schema treats them as optional, so that the handler can report a
   * missing field with its own error.
   */
  readonly required?: readonly Field[];
  /** If set, only these fields are accepted, and all other fields get their defaults. */
  readonly only?: readonly string[];
  /** Whether an empty body counts as an empty object. */
  readonly mayBeEmpty?: boolean;
}

export interface RequestBody<Body> {
  readonly schema: z.ZodType;
  readonly options: BodyOptions<string>;
  readonly fields: ReadonlySet<string>;
  /**
   * Validates an object. Unknown fields are refused, so that a misspelled field is not treated as absent. Null counts
   * as absent unless the field is nullable.
   *
   * @param where location of the object for the error message, such as `in transfers[1]`
   */
  readonly parse: (value: unknown, where?: string) => Body;
}

export type BodyOf<Definition> = Definition extends RequestBody<infer Body> ? Body : never;

/**
 * Defines the schema and the parser of a request body.
 * @param name the name of the schema in the OpenAPI document; undefined to describe it where it is used
 */
export function requestBody<Shape extends Record<string, z.ZodType>>(
  name: string | undefined,
  shape: Shape,
  options: BodyOptions<NoInfer<keyof Shape & string>> = {},
): RequestBody<z.output<z.ZodObject<Shape>>> {
  const { description, required, only = Object.keys(shape) } = options;
  const allowedFields = new Set(only);
  const validator = z.object(shape);
  const schema = z
    .strictObject(Object.fromEntries(Object.entries(shape).filter(([field]) => allowedFields.has(field))))
    .meta({ ...(description !== undefined && { description }), ...(required && { required }) });
  const parse = (value: unknown, where = 'here'): z.output<typeof validator> => {
    const object = asObject(value);
    if (object['dry_run'] === null && allowedFields.has('dry_run'))
      throw invalidJson('dry_run must be true or false, not null. Nothing was done.');
    const result = validator.safeParse(withoutNulls(object, shape));
    if (!result.success) throw errorOfIssue(result.error.issues[0]!);
    const unknownName = Object.keys(object).find((field) => !allowedFields.has(field));
    if (unknownName !== undefined) throw unknownFieldError(unknownName, only, where);
    return result.data;
  };
  return { schema: name === undefined ? schema : namedSchema(name, schema), options, fields: allowedFields, parse };
}

function withoutNulls(object: JsonObject, shape: Record<string, z.ZodType>): JsonObject {
  if (!Object.values(object).includes(null)) return object;
  return Object.fromEntries(
    Object.keys(shape).map((field) => [field, object[field] ?? (isNullable(shape[field]) ? object[field] : undefined)]),
  );
}

function isNullable(schema: unknown): boolean {
  return schema instanceof z.ZodOptional ? isNullable(schema.unwrap()) : schema instanceof z.ZodNullable;
}

function unknownFieldError(name: string, allowedFields: readonly string[], where: string): ApiError {
  const allowedText = allowedFields.length === 0 ? 'and no other one' : `only ${allowedFields.join(', ')}`;
  return invalid(name, 'FIELD_UNKNOWN', `There is no field ${quoteTruncated(name)} ${where}, ${allowedText}.`);
}

function errorOfIssue(issue: z.core.$ZodIssue): ApiError {
  const field = issue.path.join('.');
  const error = issue.code === 'custom' && (issue.params?.['error'] as ((field: string) => ApiError) | undefined);
  return error ? error(field) : invalidJson(`${field} ${issue.message}`);
}
