/**
 * Validates arguments at run time. JavaScript callers have no type checks, and TypeScript allows extra fields in
 * objects that are passed as variables. Ignoring a misspelled field could move money in an unintended way.
 *
 * A shape is a function that validates a value and returns the first problem. Shapes are composed of smaller shapes.
 */
import { types } from 'node:util';
import { isObject } from '../platform/values';
import { invalidArgument } from './errors';

/** A validation error and its location within the value. The path is built only for invalid values. */
export interface ValidationError {
  readonly path: string;
  readonly message: string;
}

/** Returns undefined if the value is a valid `V`. */
export type Shape<V> = AnyShape & { readonly of?: (value: V) => V };

type AnyShape = ((value: unknown) => ValidationError | undefined) & {
  /** Set if a field of this shape is also checked while it is undefined or null. */
  readonly checksMissing?: true;
};

export type ObjectShape<T> = Shape<T> & { readonly names: readonly (keyof T)[] };

/** A shape for every field of `T`. The compiler checks that none is missing or unknown. */
export type Fields<T> = { readonly [Name in keyof T]-?: Shape<Exclude<T[Name], undefined>> };

interface FieldOptions<T> {
  /** Mandatory fields. */
  readonly required?: readonly (keyof T & string)[];
  /** Exactly one of these fields is mandatory. */
  readonly oneOf?: readonly (keyof T & string)[];
  /**
   * Hints for field names that other APIs use, keyed by `normalizeName`. Each value is the corresponding field of `T`,
   * or a sentence of advice.
   */
  readonly hints?: Readonly<Record<string, string>>;
  /**
   * Returns true if an unknown field is present because the object was returned by the client. Such fields are ignored.
   */
  readonly isReturned?: (name: string, object: Readonly<Record<string, unknown>>) => boolean;
  /** Whether null counts as missing, like undefined. */
  readonly isNullMissing?: boolean;
  /** A further check of the whole object, whose fields are valid. */
  readonly check?: (object: Readonly<Record<string, unknown>>) => ValidationError | undefined;
}

/**
 * Returns the value if it is valid. Otherwise throws a LedgerError (INVALID_ARGUMENT) with the path in `details.field`.
 */
export function checked<T>(shape: Shape<T>, value: T, argument: string): T {
  const error = shape(value);
  if (error === undefined) return value;
  const field = argument + error.path;
  throw invalidArgument(`${field} ${error.message}`, { field });
}

/** Returns the validation error message, or undefined if the value is valid. */
export function validationMessage<T>(shape: Shape<T>, value: T, argument: string): string | undefined {
  const error = shape(value);
  return error && `${argument}${error.path} ${error.message}`;
}

/**
 * Creates a shape from a predicate.
 * @param expected completes the sentence "… must be"
 */
export function plain<V>(expected: string, isValid: (value: unknown) => boolean): Shape<V> {
  return (value) =>
    isValid(value) ? undefined : { path: '', message: `must be ${expected}, not ${describeValue(value)}.` };
}

export function oneOf<V extends string>(...values: readonly V[]): Shape<V> {
  return plain(values.join(', ').replace(/, ([^,]*)$/, ' or $1'), (value) => values.includes(value as V));
}

export function listOf<V>(item: Shape<V>): Shape<readonly V[]> {
  return (value) => {
    if (!Array.isArray(value)) return { path: '', message: `must be a list, not ${describeValue(value)}.` };
    for (let i = 0; i < value.length; i++) {
      const error = item(value[i]);
      if (error) return { path: `[${i}]${error.path}`, message: error.message };
    }
    return undefined;
  };
}

/** The error for a field that has no value, although leaving it out would ask for more than the caller can have meant. */
export function blankError(path: string, value: unknown): ValidationError {
  const state = value === undefined || value === null ? String(value) : 'empty';
  return { path, message: `is ${state}. Give a value, or leave the field out.` };
}

/**
 * For a field whose omission means the whole amount, or no bound. An undefined or null value usually comes from a
 * misspelt name or a nullable column, so it does not count as omitted.
 */
export function defined<V>(shape: Shape<V>): Shape<V> {
  const check: AnyShape = (value) => (value === undefined || value === null ? blankError('', value) : shape(value));
  return Object.assign(check, { checksMissing: true } as const);
}

/** Like `defined`, for a filter. An empty text, list or object is refused too, because it would select everything. */
export function filled<V>(shape: Shape<V>): Shape<V> {
  return defined((value) => (isEmpty(value) ? blankError('', value) : shape(value)));
}

const returnedEmptyLists = new WeakSet<readonly unknown[]>();

/** Marks the empty lists of a filter that the client returns. They are no mistake, so the filter can be passed back. */
export function returnedLists<Filter extends Record<string, readonly unknown[]>>(filter: Filter): Filter {
  for (const list of Object.values(filter)) if (list.length === 0) returnedEmptyLists.add(list);
  return filter;
}

function isEmpty(value: unknown): boolean {
  if (Array.isArray(value)) return value.length === 0 && !returnedEmptyLists.has(value);
  return value === '' || (isObject(value) && isPlainObject(value) && Object.keys(value).length === 0);
}

/**
 * Creates the shape of an object with these fields and no others. Undefined fields count as missing, unless their shape
 * is `defined` or `filled`. A class instance may have extra fields, unless an extra field looks like a misspelling of
 * an expected field.
 *
 * @param label describes the object in error messages, with its article: `a transfer`
 */
export function objectOf<T extends object>(
  label: string,
  fields: Fields<T>,
  options: FieldOptions<T> = {},
): ObjectShape<T> {
  const { required = [], oneOf: alternatives = [], hints = {}, isReturned, isNullMissing = false, check } = options;
  const shapes = new Map<string, AnyShape>(Object.entries(fields));
  const adviceForField = (name: string): Advice | undefined => adviceFor(name, [...shapes.keys()], hints);
  // Cache the field order of the previous object. Most objects in a program have the same fields in the same order, so
  // this saves a map lookup per field.
  const cachedFieldNames: string[] = [];
  const cachedFieldShapes: AnyShape[] = [];

  const validatePlainObject = (object: Readonly<Record<string, unknown>>): ValidationError | undefined => {
    let i = -1;
    for (const name in object) {
      i += 1;
      let shape = cachedFieldNames[i] === name ? cachedFieldShapes[i] : undefined;
      if (shape === undefined) {
        shape = shapes.get(name);
        if (shape === undefined) {
          // Skip undefined fields, fields that the client itself returned, and fields that a library added to
          // Object.prototype.
          if (object[name] === undefined || !Object.hasOwn(object, name) || isReturned?.(name, object)) continue;
          return { path: `.${name}`, message: `is not a field of ${label}.${adviceForField(name)?.message ?? ''}` };
        }
        cachedFieldNames[i] = name;
        cachedFieldShapes[i] = shape;
      }
      const value = object[name];
      const isMissing = value === undefined || (value === null && isNullMissing);
      const error = isMissing && !shape.checksMissing ? undefined : shape(value);
      if (error) return { path: `.${name}${error.path}`, message: error.message };
    }
    return undefined;
  };

  const validateInstance = (object: Readonly<Record<string, unknown>>): ValidationError | undefined => {
    // Loop over the shape's fields, because a loop over the object would miss the accessors of its class.
    for (const [name, shape] of shapes) {
      const value = object[name];
      const isMissing = value === undefined || (value === null && isNullMissing);
      const error = isMissing && !(shape.checksMissing && name in object) ? undefined : shape(value);
      if (error) return { path: `.${name}${error.path}`, message: error.message };
    }
    for (const name of Object.keys(object)) {
      if (shapes.has(name) || object[name] === undefined || typeof object[name] === 'function') continue;
      const advice = isReturned?.(name, object) ? undefined : adviceForField(name);
      if (advice === undefined || (advice.field !== undefined && object[advice.field] !== undefined)) continue;
      return { path: `.${name}`, message: `is not a field of ${label}.${advice.message}` };
    }
    // If a class instance has none of the expected fields, it is the wrong kind of object, such as a Map, a Date or a
    // promise that was not awaited.
    return [...shapes.keys()].some((name) => name in object) ? undefined : notAnObjectError(label, object);
  };

  const shape = (value: unknown): ValidationError | undefined => {
    if (!isObject(value)) return notAnObjectError(label, value);
    const error = (isPlainObject(value) ? validatePlainObject(value) : validateInstance(value)) ?? check?.(value);
    if (error) return error;
    const missingField = required.find((name) => value[name] === undefined || value[name] === null);
    if (missingField !== undefined) return { path: `.${missingField}`, message: 'is missing.' };
    if (alternatives.length === 0 || alternatives.filter((name) => value[name] !== undefined).length === 1)
      return undefined;
    return { path: '', message: `must have exactly one of ${alternatives.join(' and ')}.` };
  };
  return Object.assign(shape, { names: Object.keys(fields) as (keyof T)[] });
}

/** Copies the shape's fields that are neither undefined nor null, including those provided by class accessors. */
export function fieldsOf<T extends object>({ names }: ObjectShape<T>, object: T): T {
  const presentFields: Partial<T> = {};
  for (const name of names) if (object[name] !== undefined && object[name] !== null) presentFields[name] = object[name];
  return presentFields as T;
}

function notAnObjectError(label: string, value: unknown): ValidationError {
  return { path: '', message: `must be an object with the fields of ${label}, not ${describeValue(value)}.` };
}

/** Whether the value is a plain object. This includes plain objects from other realms, such as a `vm` context. */
function isPlainObject(value: object): boolean {
  const prototype = Object.getPrototypeOf(value) as object | null;
  return prototype === Object.prototype || prototype === null || Object.getPrototypeOf(prototype) === null;
}

function describeValue(value: unknown): string {
  if (value === null || value === undefined) return String(value);
  if (typeof value === 'string') return value === '' ? 'an empty text' : `"${value.slice(0, 40)}"`;
  if (typeof value === 'bigint') return `the bigint ${value}`;
  if (typeof value === 'number' || typeof value === 'boolean') return `the ${typeof value} ${value}`;
  if (Array.isArray(value)) return 'a list';
  if (types.isUint8Array(value)) return 'bytes';
  if (typeof value !== 'object') return `a ${typeof value}`;
  const { name } = (value as { constructor?: { name?: unknown } }).constructor ?? {};
  return typeof name === 'string' && name !== 'Object' ? `an object of class ${name}` : 'an object';
}

interface Advice {
  /** Text to append to the error message. It begins with a space. */
  readonly message: string;
  /** The field that was probably meant. */
  readonly field: string | undefined;
}

function adviceFor(
  name: string,
  allowedKeys: readonly string[],
  hints: Readonly<Record<string, string>>,
): Advice | undefined {
  const normalized = normalizeName(name);
  const hint = Object.hasOwn(hints, normalized) ? hints[normalized] : undefined;
  if (hint !== undefined && !allowedKeys.includes(hint)) return { message: ` ${hint}`, field: undefined };
  const field = hint ?? allowedKeys.find((candidate) => isMisspelling(normalized, normalizeName(candidate)));
  return field === undefined ? undefined : { message: ` Did you mean ${field}?`, field };
}

/** Normalizes a field name, so that `min_balance`, `MinBalance` and `minBalance` compare as equal. */
function normalizeName(name: string): string {
  return name.replace(/[_-]/g, '').toLowerCase();
}

/**
 * Whether `actual` looks like a misspelling of `intended`. Allows one typo per four letters. The first letter must
 * match, because a different one usually means a different word.
 */
function isMisspelling(actual: string, intended: string): boolean {
  const maxDistance = Math.floor(intended.length / 4);
  if (actual === intended) return true;
  if (actual[0] !== intended[0] || Math.abs(actual.length - intended.length) > maxDistance) return false;
  return editDistance(actual, intended) <= maxDistance;
}

/**
 * Returns the number of insertions, deletions, substitutions and swaps that turn `a` into `b` (optimal string alignment
 * distance).
 */
function editDistance(a: string, b: string): number {
  const rows = [Array.from({ length: b.length + 1 }, (_, j) => j)];
  for (let i = 1; i <= a.length; i++) {
    const row = [i];
    for (let j = 1; j <= b.length; j++) {
      const substitutionCost = rows[i - 1]![j - 1]! + (a[i - 1] === b[j - 1] ? 0 : 1);
      const isSwap = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1];
      const swapCost = isSwap ? rows[i - 2]![j - 2]! + 1 : Infinity;
      row.push(Math.min(rows[i - 1]![j]! + 1, row[j - 1]! + 1, substitutionCost, swapCost));
    }
    rows.push(row);
  }
  return rows[a.length]![b.length]!;
}
