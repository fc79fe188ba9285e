/**
 * The check of `--strict-amounts`. An absent amount often means all of it, and `JSON.stringify` writes `NaN` as null, so a
 * caller's miscalculation could refund or capture everything.
 */
import { isObject } from '../../platform/values';
import { errorForResult, refusalInfo } from '../../service/errors';
import { type JsonObject } from './body';

/** The fields that decide how much moves or may be spent. In a balance limit, null has a meaning of its own. */
const AMOUNT_FIELD_PATTERN = /^(?:amount|share|max|keep|up_to|\w+_[gl]te)$/;
const NESTING_FIELDS = new Set(['transfers', 'send', 'from', 'to', 'if', 'accounts', 'spending_limits']);

/**
 * Throws if an amount is null or empty.
 * @param json a body that has passed its schema, which limits its depth
 */
export function requireAmounts(json: JsonObject, path = ''): void {
  for (const [name, value] of Object.entries(json)) {
    if (NESTING_FIELDS.has(name)) {
      if (isObject(value)) requireAmounts(value, `${path}${name}.`);
      if (!Array.isArray(value)) continue;
      for (const [i, item] of value.entries()) if (isObject(item)) requireAmounts(item, `${path}${name}[${i}].`);
    } else if ((value === null || value === '') && AMOUNT_FIELD_PATTERN.test(name)) {
      const message = `${path}${name} is ${value === null ? 'null' : 'empty'}, so nothing was done. Give a value, or leave the field out.`;
      throw errorForResult(refusalInfo('amount_invalid'), path + name, message);
    }
  }
}
