/** Lets the body of a write say in which time zone its dates are. */
import { TRANSFER_ATTRIBUTES } from '../../ledger/commands/transfer-attributes';
import { isObject } from '../../platform/values';
import { MAX_TEXT_BYTES } from '../../proto/field-limits';
import { checkedZone } from '../../service/accounting/calendar';
import { storedZoneName } from '../../text/zone-names';
import { asObject } from './body';
import * as field from './fields';
import { type RequestBody } from './request-body';

export const timeZoneField = field
  .text('America/New_York')
  .optional()
  .describe(
    'The zone of dates, and of times without an offset, in this object and in its transfers. Default: that of the ledger.',
  );

export function zonedBody<Body>(body: RequestBody<Body>): RequestBody<Body> {
  return { ...body, parse: (value, where) => body.parse(withZonedTimes(value), where) };
}

/**
 * Converts the times of an object to microseconds if it has a zone. Invalid values are left for the schema to report.
 * @param inherited the zone of the enclosing object
 */
export function withZonedTimes(value: unknown, inherited?: string): unknown {
  const name = asObject(value)['time_zone'] || inherited;
  if (!isText(name)) return value;
  // unclear-fields.ts refuses an ambiguous zone, except in the repeat of a request that was stored with this reading.
  const zone = checkedZone(storedZoneName(name));
  const object = { ...asObject(value) };
  const convert = (fields: Record<string, unknown>, key: string): void => {
    const text = fields[key];
    const time = isText(text) && zone.readTime(text);
    if (typeof time === 'number') fields[key] = time;
  };
  for (const attribute of TRANSFER_ATTRIBUTES) convert(object, attribute.name);
  if (isObject(object['grant'])) convert((object['grant'] = { ...object['grant'] }), 'expires_at');
  return object;
}

function isText(value: unknown): value is string {
  return typeof value === 'string' && value.length <= MAX_TEXT_BYTES;
}
