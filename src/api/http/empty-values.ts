/**
 * Refuses a query parameter, a filter or a field of an update that is given but empty. Such a value usually comes from a
 * variable that was never set, and treating it as absent would select every customer. The server applies this to all
 * routes, so a new parameter or field is covered unless it is listed here. unclear-fields.ts covers payments.
 */
import { isObject } from '../../platform/values';
import { emptyValue, errorForResult, invalid, refusalInfo, type ApiError } from '../../service/errors';
import { type JsonObject } from './body';
import { LABEL_PREFIX } from './query';
import { type Route } from './route';

/** A loop has none of these before its first response, and an empty one widens no filter. */
const POSITIONS = new Set(['page_token', 'after', 'token']);

/** These parameters keep the codes of their other invalid values, on which clients rely. */
const PARAMETER_ERRORS: Readonly<Record<string, (name: string) => ApiError>> = {
  account: (name) => errorForResult({ ...refusalInfo('account_name_invalid'), message: textOf(name) }, name),
  id: (name) => errorForResult({ ...refusalInfo('id_invalid'), message: textOf(name) }, name),
  at: (name) => invalid(name, 'MOMENT_INVALID', textOf(name)),
  before: (name) => invalid(name, 'MOMENT_INVALID', textOf(name)),
};

/**
 * The fields of an update in which null or an empty list is the new setting, such as "no limit". Their own validation
 * refuses empty text. `accounts` has the entries of a chart.
 */
const SETTINGS_WITH_NONE = new Set(['min_balance', 'max_balance', 'spending_limits', 'labels', 'accounts']);

const textOf = (name: string): string => emptyValue(name).message;

export function refuseEmptyParameters(query: URLSearchParams): void {
  for (const [name, value] of query) {
    // A label can have an empty value, and `label.KEY=` selects only that.
    if (value.trim() !== '' || name.startsWith(LABEL_PREFIX) || (value === '' && POSITIONS.has(name))) continue;
    throw (PARAMETER_ERRORS[name] ?? emptyValue)(name);
  }
}

/** @param json a body whose fields are known to the route */
export function refuseEmptyFields({ method, isChange, responses }: Route, json: JsonObject): void {
  const isUpdate = method === 'PATCH' || (isChange && !(201 in responses));
  for (const name in json) {
    if (name === 'filter' || (isUpdate && !SETTINGS_WITH_NONE.has(name))) refuseEmpty(json[name], name);
  }
}

function refuseEmpty(value: unknown, field: string): void {
  if (value === null) throw emptyValue(field, 'null');
  if (typeof value === 'string' && value.trim() === '') throw emptyValue(field);
  if (!Array.isArray(value) && !isObject(value)) return;
  const parts = Object.entries(value);
  if (parts.length === 0) throw emptyValue(field);
  for (const [key, part] of parts) refuseEmpty(part, Array.isArray(value) ? `${field}[${key}]` : `${field}.${key}`);
}
