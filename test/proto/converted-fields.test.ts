/** If this lists a field, use the field in the conversion, or add it to the omissions of that conversion. */
import { inspect } from 'node:util';
import { EventSchema } from '../../src/api/http/event-schema';
import { flowOutcome, transactionView } from '../../src/client/flows/flow-messages';
import { accountView, transferPage } from '../../src/client/wire-views';
import { eventJson } from '../../src/proto/event-json';
import { fieldsOf, pathsOf } from '../support/proto-fields';

/** Returns a received value in which every field is set. The field at `changedPath` gets a different value. */
function sample(type: string, changedPath?: string, path = ''): any {
  const fields = Object.entries(fieldsOf(type)).map(([name, field]) => {
    const value = sample(field.type, changedPath, `${path}${name}.`);
    return [name, field.rule ? [value] : value];
  });
  if (fields.length > 0) return Object.fromEntries(fields);
  const number = path.startsWith(`${changedPath}.`) ? 2 : 1;
  // With `from_chart`, an event has no limits.
  if (type === 'bool') return (number === 1) !== path.endsWith('from_chart.');
  return type === 'bytes' ? Buffer.of(number) : /string|64/.test(type) ? String(number) : number;
}

/** An event has only one of these fields. */
const EVENT_SUBJECTS = { transfer: null, transaction: null, account: null, period: null };
const eventsOf = (event: any) =>
  Object.keys(EVENT_SUBJECTS).map((name) => eventJson({ ...event, ...EVENT_SUBJECTS, [name]: event[name] }));

test.each<[message: string, convert: (message: any) => unknown, omitted?: RegExp]>([
  // An event has the settings of spending limits, but not their use.
  ['Event', eventsOf, /\.limits\.(amount_left|count_left|resets_at)$/],
  ['Account', accountView],
  // The client identifies holds by ids and accounts by names. A send has one token and one list of balances.
  // The id of a leg is already the stored one.
  [
    'TransactionResponse',
    flowOutcome,
    /^(balances\.handle$|position\.offset$|transfers\.result\.(balances\.|stored_id$))/,
  ],
  ['GetTransactionResponse', transactionView, /hold\.number$/],
  ['ListTransfersResponse', transferPage, /(hold\.number|\.handle)$/],
])('every field of %s affects what its readers get', (message, convert, omitted = /^$/) => {
  const resultOf = (path?: string) => inspect(convert(sample(message, path)), { depth: null, customInspect: false });
  const [paths, original] = [pathsOf(message), resultOf()];
  expect(paths.filter((path) => resultOf(path) === original)).toEqual(paths.filter((path) => omitted.test(path)));
});

test('the OpenAPI schema of events has every field of their JSON', () => {
  const { balances, ...event } = sample('Event');
  const [transfer, transaction] = eventsOf({ ...event, balances });
  const [, , account, period] = eventsOf({ ...event, balances: [] });
  for (const { data } of [transfer!, transaction!, account!, period!])
    expect(EventSchema.shape.data.parse(data)).toEqual(data);
});
