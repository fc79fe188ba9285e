/**
 * Validates arguments at run time. JavaScript callers have no type checks, and TypeScript allows extra fields in
 * objects that are passed as variables. Ignoring a misspelled field could move money in an unintended way.
 *
 * A shape is a function that validates a value and returns the first problem. Shapes are composed of smaller shapes.
 */
import { types } from 'node:util';
import { invalidArgument } from './errors';

/** A validation error and its location within the value. The path is built only for invalid values. */
interface Misfit {
  readonly path: string;
  readonly says: string;
}

/** Returns undefined if the value is a valid `V`. */
export type Shape<V> = ((value: unknown) => Misfit | undefined) & { readonly of?: (value: V) => V };

type AnyShape = (value: unknown) => Misfit | undefined;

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
  readonly elsewhere?: Readonly<Record<string, string>>;
  /**
   * Returns true if an unknown field is present because the object was returned by the client. Such fields are ignored.
   */
  readonly isReturned?: (name: string, object: Readonly<Record<string, unknown>>) => boolean;
  /** Whether null counts as missing, like undefined. */
  readonly isNullMissing?: boolean;
}

/**
 * Returns the value if it is valid. Otherwise throws a LedgerError (INVALID_ARGUMENT) with the path in `details.field`.
 */
export function checked<T>(shape: Shape<T>, value: T, argument: string): T {
  const misfit = shape(value);
  if (misfit === undefined) return value;
  const field = argument + misfit.path;
  throw invalidArgument(`${field} ${misfit.says}`, { field });
}

/** Returns the validation error message, or undefined if the value is valid. */
export function misfitText<T>(shape: Shape<T>, value: T, argument: string): string | undefined {
  const misfit = shape(value);
  return misfit && `${argument}${misfit.path} ${misfit.says}`;
}

/**
 * Creates a shape from a predicate.
 * @param expected completes the sentence "… must be"
 */
export function plain<V>(expected: string, fits: (value: unknown) => boolean): Shape<V> {
  return (value) => (fits(value) ? undefined : { path: '', says: `must be ${expected}, not ${described(value)}.` });
}

export function oneOf<V extends string>(...values: readonly V[]): Shape<V> {
  return plain(values.join(', ').replace(/, ([^,]*)$/, ' or $1'), (value) => values.includes(value as V));
}

export function listOf<V>(item: Shape<V>): Shape<readonly V[]> {
  return (value) => {
    if (!Array.isArray(value)) return { path: '', says: `must be a list, not ${described(value)}.` };
    for (let i = 0; i < value.length; i++) {
      const misfit = item(value[i]);
      if (misfit) return { path: `[${i}]${misfit.path}`, says: misfit.says };
    }
    return undefined;
  };
}

/**
 * Creates the shape of an object with these fields and no others. Undefined fields count as missing. Class instances
 * may have other fields, unless one of them looks like a misspelling of a field of this shape.
 *
 * @param label describes the object in error messages, with its article: `a transfer`
 */
export function objectOf<T extends object>(
  what: string,
  fields: Fields<T>,
  { required = [], oneOf: alternatives = [], elsewhere = {}, isReturned, isNullMissing = false }: FieldOptions<T> = {},
): ObjectShape<T> {
  const shapes = new Map<string, AnyShape>(Object.entries(fields));
  const advise = (name: string): Advice | undefined => adviceFor(name, [...shapes.keys()], elsewhere);
  // Cache the field order of the previous object. Most objects in a program have the same fields in the same order, so
  // this saves a map lookup per field.
  const lastNames: string[] = [];
  const lastShapes: AnyShape[] = [];

  const misfitOf = (object: Readonly<Record<string, unknown>>): Misfit | undefined => {
    let i = -1;
    for (const name in object) {
      i += 1;
      let shape = lastNames[i] === name ? lastShapes[i] : undefined;
      if (shape === undefined) {
        shape = shapes.get(name);
        if (shape === undefined) {
          // Skip undefined fields, fields that the client itself returned, and fields that a library added to
          // Object.prototype.
          if (object[name] === undefined || !Object.hasOwn(object, name) || isReturned?.(name, object)) continue;
          return { path: `.${name}`, says: `is not a field of ${what}.${advise(name)?.says ?? ''}` };
        }
        lastNames[i] = name;
        lastShapes[i] = shape;
      }
      const value = object[name];
      const misfit = value === undefined || (value === null && isNullMissing) ? undefined : shape(value);
      if (misfit) return { path: `.${name}${misfit.path}`, says: misfit.says };
    }
    return undefined;
  };

  const misfitOfInstance = (object: Readonly<Record<string, unknown>>): Misfit | undefined => {
    // Loop over the shape's fields, because a loop over the object would miss the accessors of its class.
    for (const [name, shape] of shapes) {
      const misfit =
        object[name] === undefined || (object[name] === null && isNullMissing) ? undefined : shape(object[name]);
      if (misfit) return { path: `.${name}${misfit.path}`, says: misfit.says };
    }
    for (const name of Object.keys(object)) {
      if (shapes.has(name) || object[name] === undefined || typeof object[name] === 'function') continue;
      const advice = isReturned?.(name, object) ? undefined : advise(name);
      if (advice === undefined || (advice.field !== undefined && object[advice.field] !== undefined)) continue;
      return { path: `.${name}`, says: `is not a field of ${what}.${advice.says}` };
    }
    // An instance with none of the fields is the wrong kind of object, such as a promise that was not awaited, a Map or
    // a Date.
    return [...shapes.keys()].some((name) => name in object) ? undefined : notAnObjectOf(what, object);
  };

  const shape = (value: unknown): Misfit | undefined => {
    if (!isObject(value)) return notAnObjectOf(what, value);
    const misfit = isPlainObject(value) ? misfitOf(value) : misfitOfInstance(value);
    if (misfit) return misfit;
    const missing = required.find((name) => value[name] === undefined || value[name] === null);
    if (missing !== undefined) return { path: `.${missing}`, says: 'is missing.' };
    if (alternatives.length === 0 || alternatives.filter((name) => value[name] !== undefined).length === 1)
      return undefined;
    return { path: '', says: `must have exactly one of ${alternatives.join(' and ')}.` };
  };
  return Object.assign(shape, { names: Object.keys(fields) as (keyof T)[] });
}

/** Copies the shape's fields that are neither undefined nor null, including those provided by class accessors. */
export function fieldsOf<T extends object>({ names }: ObjectShape<T>, object: T): T {
  const found: Partial<T> = {};
  for (const name of names) if (object[name] !== undefined && object[name] !== null) found[name] = object[name];
  return found as T;
}

function notAnObjectOf(what: string, value: unknown): Misfit {
  return { path: '', says: `must be an object with the fields of ${what}, not ${described(value)}.` };
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Also returns true for plain objects from other realms, whose Object.prototype has no prototype either. */
function isPlainObject(value: object): boolean {
  const prototype = Object.getPrototypeOf(value) as object | null;
  return prototype === Object.prototype || prototype === null || Object.getPrototypeOf(prototype) === null;
}

function described(value: unknown): string {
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
  readonly says: string;
  /** The field that was probably meant. */
  readonly field: string | undefined;
}

function adviceFor(
  name: string,
  known: readonly string[],
  elsewhere: Readonly<Record<string, string>>,
): Advice | undefined {
  const bare = bareName(name);
  const said = Object.hasOwn(elsewhere, bare) ? elsewhere[bare] : undefined;
  if (said !== undefined && !known.includes(said)) return { says: ` ${said}`, field: undefined };
  const field = said ?? known.find((one) => isMisspelling(bare, bareName(one)));
  return field === undefined ? undefined : { says: ` Did you mean ${field}?`, field };
}

/** Normalizes a field name, so that `min_balance`, `MinBalance` and `minBalance` compare as equal. */
function bareName(name: string): string {
  return name.replace(/[_-]/g, '').toLowerCase();
}

/**
 * Allows one typo per four letters. The first letter must match, because a different one usually means a different
 * word.
 */
function isMisspelling(written: string, meant: string): boolean {
  const allowed = Math.floor(meant.length / 4);
  if (written === meant) return true;
  if (written[0] !== meant[0] || Math.abs(written.length - meant.length) > allowed) return false;
  return slips(written, meant) <= allowed;
}

/**
 * Returns the number of insertions, deletions, substitutions and swaps that turn `a` into `b` (optimal string alignment
 * distance).
 */
function slips(a: string, b: string): number {
  const rows = [Array.from({ length: b.length + 1 }, (_, j) => j)];
  for (let i = 1; i <= a.length; i++) {
    const row = [i];
    for (let j = 1; j <= b.length; j++) {
      const change = rows[i - 1]![j - 1]! + (a[i - 1] === b[j - 1] ? 0 : 1);
      const isSwap = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1];
      const swap = isSwap ? rows[i - 2]![j - 2]! + 1 : Infinity;
      row.push(Math.min(rows[i - 1]![j]! + 1, row[j - 1]! + 1, change, swap));
    }
    rows.push(row);
  }
  return rows[a.length]![b.length]!;
}
