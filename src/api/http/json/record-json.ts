/** Log records as JSON: names as in the published proto, 64-bit integers and amounts as decimal text. */
import { isUtf8 } from 'node:buffer';
import { type MessageTypeDefinition } from '@grpc/proto-loader';
import { formatMinor, i128FromBytes, u128FromBytes } from '../../../ledger/commands/amounts';
import { formatUuid } from '../../../ledger/commands/identifiers';
import { resultName } from '../../../ledger/commands/result-codes';
import { RecordType } from '../../../log/chunk';
import { isObject } from '../../../platform/values';
import { grantFieldsOf } from '../../../proto/grant-fields';
import { publishedPackage } from '../../../proto/load';
import { type LogRecordView } from '../../../group/node-port';
import { type LabelChange, type Labels, type OpenAccount } from '../../../proto/generated/ledger-v1';

type JsonScalar = string | number | boolean;
type WireMessage = Readonly<Record<string, unknown>>;

const OUTCOME_AMOUNT_FIELDS: ReadonlySet<string> = new Set(['amount_moved', 'amount_held', 'amount_released']);
const SIGNED_AMOUNT_FIELDS: ReadonlySet<string> = new Set(['default_min_balance', 'default_max_balance']);
const UUID_FIELDS: ReadonlySet<string> = new Set(['id', 'pending_id', 'reverses', 'group_id', 'hold_id']);

/**
 * Converts a log record to JSON.
 * @param start the record that began a cross-partition transfer. It supplies the transfer's fields if the record being
 *   converted is a later step that lacks them
 */
export function recordJson(
  { offset, term, timestamp, type, value, subject, key }: LogRecordView,
  start?: LogRecordView,
): object {
  return {
    offset,
    term,
    timestamp,
    type,
    ...(subject !== undefined && { subject }),
    ...(key && bytesJson('key', key)),
    ...(type === RecordType.Ledger ? ledgerJson(value, start?.value) : bytesJson('value', value)),
  };
}

function bytesJson(name: string, bytes: Buffer): object {
  return isUtf8(bytes) ? { [name]: bytes.toString('utf8') } : { [`${name}_base64`]: bytes.toString('base64') };
}

function decode(value: Buffer): WireMessage {
  const type = publishedPackage()['ledger.v1.LogRecord'] as unknown as MessageTypeDefinition<object, object>;
  return type.deserialize(value) as WireMessage;
}

function ledgerJson(value: Buffer, start: Buffer | undefined): object {
  const { outcome, undecodable, ...commands } = decode(value);
  const [command, fields] = Object.entries(commands).find(([, message]) => isObject(message)) ?? ['undecodable', {}];
  const bytes = Buffer.isBuffer(undecodable) ? { bytes: undecodable.toString('base64') } : {};
  return {
    command,
    fields: {
      ...embeddedTransferFields(start ? decode(start)['start_crossing'] : fields),
      ...scalarFields(fields as WireMessage),
      ...splitRequestFields(fields),
      ...grantFieldsOf((fields as Partial<OpenAccount>).grant),
      ...labelFields(start ? decode(start)['start_crossing'] : fields),
      ...(command === 'undecodable' && bytes),
    },
    ...(isObject(outcome) && { outcome: outcomeJson(outcome) }),
  };
}

/**
 * Returns the fields of the transfer embedded in a cross-partition step, in the same form as for any other transfer.
 */
function embeddedTransferFields(step: unknown): Record<string, JsonScalar> {
  return isObject(step) && isObject(step['transfer']) ? scalarFields(step['transfer']) : {};
}

/**
 * Returns the label fields of a record. They hold either the labels of a transfer or new account, or a change of
 * labels. In a change, null means that the label is deleted.
 */
function labelFields(message: unknown): object {
  if (!isObject(message)) return {};
  if (isObject(message['transfer'])) return labelFields(message['transfer']);
  const labels = message['labels'] ?? message['change'];
  if (!isObject(labels)) return {};
  const { own = [], inherited = [], set = [], deleted = [] } = labels as Partial<Labels & LabelChange>;
  const pairs = [...inherited, ...own, ...set].map(({ key, value }) => [key, value] as const);
  return { labels: Object.fromEntries<string | null>([...pairs, ...deleted.map(({ key }) => [key, null] as const)]) };
}

/** A split without legs is the only record of its request, so its `id` is the one that the caller chose. */
function splitRequestFields(split: unknown): object {
  if (!isObject(split) || !isObject(split['request'])) return {};
  return { ...scalarFields(split['request']), ...labelFields(split['request']) };
}

function outcomeJson(outcome: WireMessage): Record<string, JsonScalar> {
  const scale = Number(outcome['scale']);
  const amounts = Object.entries(outcome).flatMap(([name, value]) => {
    if (!OUTCOME_AMOUNT_FIELDS.has(name) || !Buffer.isBuffer(value) || value.length !== 16) return [];
    return [[name, formatMinor(u128FromBytes(value), scale)] as const];
  });
  return { ...scalarFields(outcome), ...Object.fromEntries(amounts), result: resultName(Number(outcome['result'])) };
}

/** Converts the scalar fields of a message to JSON values, omitting empty ones. */
function scalarFields(message: WireMessage): Record<string, JsonScalar> {
  const scalarsByName: Record<string, JsonScalar> = {};
  for (const [name, value] of Object.entries(message)) {
    if (Buffer.isBuffer(value)) {
      if (value.length > 0 && !OUTCOME_AMOUNT_FIELDS.has(name)) scalarsByName[name] = bytesText(name, value);
    } else if (value !== '' && (typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean')) {
      scalarsByName[name] = value;
    }
  }
  return scalarsByName;
}

function bytesText(name: string, value: Buffer): string {
  if (value.length === 16) {
    if (UUID_FIELDS.has(name)) return formatUuid(value);
    if (name === 'amount_minor') return u128FromBytes(value).toString();
    if (SIGNED_AMOUNT_FIELDS.has(name)) return i128FromBytes(value).toString();
  }
  return value.toString('base64');
}
