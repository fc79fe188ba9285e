/** Estimates the size of a JSON document without parsing it into objects. The document need not be valid. */
import { DEFAULT_LIMITS } from '../../group/limits';
import { type ApiError, invalid } from '../../service/errors';
import { ITEM_BYTES } from '../../service/limits/lease';
import { invalidJson } from './body';

/** Maximum nesting depth. No valid request is nested deeper than three levels. */
const MAX_DEPTH = 64;
/** Maximum number of values in one body. A valid request of 1 MiB has fewer. */
const MAX_VALUES = 250_000;
/** Estimated heap size of a parsed string or number, including its key. */
const VALUE_BYTES = 32;

const [QUOTE, BACKSLASH, COMMA, OPEN_LIST, CLOSE_LIST, OPEN_OBJECT, CLOSE_OBJECT] = Buffer.from('"\\,[]{}');

/**
 * Returns an estimate of the heap needed to handle the document. Throws INVALID_ARGUMENT if it has too many values.
 * @param maxItems maximum number of items in one list
 */
export function checkJsonSize(body: Buffer, maxItems = DEFAULT_LIMITS.batchItems): number {
  /**
   * The number of commas seen so far in each enclosing list or object. The count of an object starts at -Infinity,
   * because `maxItems` applies only to lists.
   */
  const outerCommaCounts: number[] = [];
  let commaCount = -Infinity;
  let containerCount = 0;
  let valueCount = 0;
  for (let at = 0; at < body.length; at++) {
    const byte = body[at];
    if (byte === QUOTE) {
      for (at++; at < body.length && body[at] !== QUOTE; at++) if (body[at] === BACKSLASH) at++;
    } else if (byte === COMMA) {
      if (++commaCount >= maxItems) throw tooManyValuesError(`A list has at most ${maxItems} items.`);
      valueCount++;
    } else if (byte === OPEN_LIST || byte === OPEN_OBJECT) {
      if (outerCommaCounts.push(commaCount) > MAX_DEPTH) throw tooDeepError();
      commaCount = byte === OPEN_LIST ? 0 : -Infinity;
      containerCount++;
    } else if (byte === CLOSE_LIST || byte === CLOSE_OBJECT) commaCount = outerCommaCounts.pop() ?? -Infinity;
  }
  if (valueCount + containerCount > MAX_VALUES) throw tooManyValuesError(`A body has at most ${MAX_VALUES} values.`);
  return Math.min(containerCount, maxItems) * ITEM_BYTES + (valueCount + containerCount) * VALUE_BYTES;
}

function tooManyValuesError(message: string): ApiError {
  return invalid('body', 'BATCH_TOO_LARGE', `${message} Send it in parts.`);
}

function tooDeepError(): ApiError {
  return invalidJson(`it is nested deeper than ${MAX_DEPTH} levels`);
}
