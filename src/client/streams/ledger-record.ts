/**
 * Decodes the ledger's own records (type 1) into plain objects suitable for JSON: 64-bit integers and amounts become
 * decimal strings, and bytes become base64. The format is defined in proto/ledger/v1/record.proto.
 */
import { formatMinor, u128FromBytes } from '../../ledger/commands/amounts';
import { formatUuid } from '../../ledger/commands/identifiers';
import { resultName } from '../../ledger/commands/result-codes';
import { publishedPackage } from '../../proto/load';
import { TRANSFER_ATTRIBUTES } from '../../ledger/commands/transfer-attributes';
import { type Outcome } from '../../proto/ledger-v1';

type WireFields = Readonly<Record<string, unknown>>;

const COMMANDS = [
  'create_ledger',
  'open_account',
  'update_account',
  'transfer',
  'expire_hold',
  'set_dedup_age',
  'use_placement_keys',
  'create_access_key',
  'revoke_access_key',
  'set_access_policy',
  'claim_id',
  'create_stream',
  'delete_stream',
  'place_group',
  'set_replication',
  'commit_positions',
  'create_webhook',
  'delete_webhook',
  'report_webhook',
  'rotate_webhook_secret',
  'delete_consumer',
  'set_chart',
  'close_period',
  'seal_period',
  'start_crossing',
  'reserve_crossing',
  'decide_crossing',
  'settle_crossing',
  'finish_crossings',
  'check_crossing',
  'resolve_crossing',
] as const;

type PlainFields = Record<string, string | number | boolean>;

/** A decoded ledger record. Field names match the published proto, and empty optional fields are omitted. */
export interface LedgerRecord {
  readonly command: (typeof COMMANDS)[number] | 'undecodable';
  /** The fields of the request. */
  readonly fields: Readonly<PlainFields>;
  /** The ledger's decision. Undefined if the record has none. */
  readonly outcome: Readonly<PlainFields> | undefined;
}

/** Fields that are empty for a plain transfer, and are omitted when empty. */
const OMITTED_WHEN_EMPTY = new Set([
  'timeout_ms',
  'pending_id',
  'pending_text_id',
  'reverses',
  'reverses_text_id',
  ...TRANSFER_ATTRIBUTES.map(({ name }) => name),
  'group_id',
  'group_text_id',
  'group_index',
  'group_size',
]);
const ID_FIELDS = new Set(['id', 'pending_id', 'reverses', 'group_id']);

/** Decodes a record of type 1. Throws if the bytes are not a ledger.v1.LogRecord. */
export function decodeLedgerRecord(value: Buffer): LedgerRecord {
  const record = publishedPackage()['ledger.v1.LogRecord'].deserialize(value);
  const outcome = record.outcome ? outcomeFields(record.outcome) : undefined;
  for (const command of COMMANDS) {
    const fields = record[command];
    if (fields) return { command, fields: commandFields({ ...fields }), outcome };
  }
  const bytes = record.undecodable ?? Buffer.alloc(0);
  return { command: 'undecodable', fields: { bytes: bytes.toString('base64') }, outcome };
}

/**
 * Flattens the fields of a command. A cross-partition step embeds its transfer, whose fields are moved to the top level
 * so that they look like those of any other transfer.
 */
function commandFields({ transfer, starts, result, ...fields }: WireFields): PlainFields {
  return {
    ...(transfer ? plainFields(transfer as WireFields) : {}),
    ...plainFields(fields),
    ...(Array.isArray(starts) ? { starts: starts.join(' ') } : {}),
    ...(typeof result === 'number' ? { result: resultName(result) } : {}),
  };
}

function plainFields(fields: WireFields): PlainFields {
  const convertedFields: PlainFields = {};
  const isInTransaction = Number(fields['group_size'] ?? 0) > 0;
  for (const [name, value] of Object.entries(fields)) {
    const plainValue = Buffer.isBuffer(value) ? formatBytesField(name, value) : value;
    if (typeof plainValue !== 'string' && typeof plainValue !== 'number' && typeof plainValue !== 'boolean') continue;
    // Within a transaction, 0 is the index of the first transfer, not an empty value.
    const hasValue = plainValue !== '' && plainValue !== '0' && (plainValue !== 0 || isInTransaction);
    if (hasValue || !OMITTED_WHEN_EMPTY.has(name)) convertedFields[name] = plainValue;
  }
  return convertedFields;
}

/** Formats ids as UUIDs and amounts as integers in minor units. Any other bytes are user data, and become base64. */
function formatBytesField(name: string, value: Buffer): string {
  if (ID_FIELDS.has(name) && value.length === 16) return formatUuid(value);
  if (name === 'amount_minor' && value.length === 16) return u128FromBytes(value).toString();
  return value.toString('base64');
}

function outcomeFields({ debit_account, credit_account, ...outcome }: Outcome): PlainFields {
  const { amount_moved, amount_held, amount_released, hold, hold_id, hold_text_id, result, ...rest } = outcome;
  const formatAmountBytes = (bytes: Buffer): string =>
    formatMinor(bytes.length === 16 ? u128FromBytes(bytes) : 0n, outcome.scale);
  return {
    ...rest,
    result: resultName(result),
    amount_moved: formatAmountBytes(amount_moved),
    ...(amount_held.length === 0 ? {} : { amount_held: formatAmountBytes(amount_held) }),
    ...(amount_released.length === 0 ? {} : { amount_released: formatAmountBytes(amount_released) }),
    ...(hold === '0' ? {} : { hold }),
    ...(hold_id.length === 16 ? { hold_id: formatUuid(hold_id) } : {}),
    ...(hold_text_id === '' ? {} : { hold_text_id }),
    ...(debit_account === '' ? {} : { debit_account }),
    ...(credit_account === '' ? {} : { credit_account }),
  };
}
