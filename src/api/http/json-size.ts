/** Counts what a JSON document holds without building it. The document need not be valid. */
import { DEFAULT_LIMITS } from '../../group/limits';
import { type Fault, invalid } from '../errors';
import { ITEM_BYTES } from '../limits/lease';
import { notTheJson } from './body';

/** No request is nested deeper than three levels. */
const MAX_DEPTH = 64;
/** Values in one body. A body of 1 MiB that is a valid request has fewer. */
const MAX_VALUES = 250_000;
/** The heap that a parsed text or number takes, with its key. */
const VALUE_BYTES = 32;

const [QUOTE, BACKSLASH, COMMA, OPEN_LIST, CLOSE_LIST, OPEN_OBJECT, CLOSE_OBJECT] = Buffer.from('"\\,[]{}');

/**
 * Returns an estimate of the heap that handling the document takes. Throws INVALID_ARGUMENT if it has too many values.
 * @param maxItems of one list
 */
export function checkJsonSize(body: Buffer, maxItems = DEFAULT_LIMITS.batchItems): number {
  /** The commas of the enclosing lists so far. Objects count from -Infinity. */
  const outer: number[] = [];
  let commas = -Infinity;
  let containers = 0;
  let values = 0;
  for (let at = 0; at < body.length; at++) {
    const byte = body[at];
    if (byte === QUOTE) {
      for (at++; at < body.length && body[at] !== QUOTE; at++) if (body[at] === BACKSLASH) at++;
    } else if (byte === COMMA) {
      if (++commas >= maxItems) throw tooMany(`A list has at most ${maxItems} items.`);
      values++;
    } else if (byte === OPEN_LIST || byte === OPEN_OBJECT) {
      if (outer.push(commas) > MAX_DEPTH) throw tooDeep();
      commas = byte === OPEN_LIST ? 0 : -Infinity;
      containers++;
    } else if (byte === CLOSE_LIST || byte === CLOSE_OBJECT) commas = outer.pop() ?? -Infinity;
  }
  if (values + containers > MAX_VALUES) throw tooMany(`A body has at most ${MAX_VALUES} values.`);
  return Math.min(containers, maxItems) * ITEM_BYTES + (values + containers) * VALUE_BYTES;
}

function tooMany(message: string): Fault {
  return invalid('body', 'BATCH_TOO_LARGE', `${message} Send it in parts.`);
}

function tooDeep(): Fault {
  return notTheJson(`it is nested deeper than ${MAX_DEPTH} levels`);
}
