/**
 * Decodes the ledger's own records (type 1) into plain objects suitable for JSON: 64-bit integers and amounts become
 * decimal strings, and bytes become base64. The format is defined in proto/ledger/v1/record.proto.
 */
import { formatMinor, u128FromBytes } from '../../ledger/commands/amounts';
import { formatUuid } from '../../ledger/commands/identifiers';
import { resultName } from '../../ledger/commands/result-codes';
import { grantFieldsOf } from '../../proto/grant-fields';
import { publishedPackage } from '../../proto/load';
import { TRANSFER_ATTRIBUTES } from '../../ledger/commands/transfer-attributes';
import {
  type LabelChange,
  type Labels,
  type LoggedGrant,
  type LogRecord,
  type Outcome,
} from '../../proto/generated/ledger-v1';
import { type ResultName } from '../names';

type WireFields = Readonly<Record<string, unknown>>;

type Command = Exclude<keyof LogRecord, 'outcome' | 'seen' | 'undecodable'>;

/** The compiler refuses this list if it lacks a command of the published definitions. */
const COMMANDS = Object.keys({
  create_ledger: true,
  open_account: true,
  update_account: true,
  transfer: true,
  expire_hold: true,
  set_dedup_age: true,
  use_placement_keys: true,
  create_access_key: true,
  revoke_access_key: true,
  set_access_policy: true,
  claim_id: true,
  create_stream: true,
  delete_stream: true,
  place_group: true,
  set_replication: true,
  commit_positions: true,
  create_webhook: true,
  update_webhook: true,
  delete_webhook: true,
  report_webhook: true,
  rotate_webhook_secret: true,
  update_consumer: true,
  delete_consumer: true,
  set_chart: true,
  close_period: true,
  seal_period: true,
  set_time_zone: true,
  start_crossing: true,
  reserve_crossing: true,
  decide_crossing: true,
  settle_crossing: true,
  finish_crossings: true,
  check_crossing: true,
  lock_rows: true,
  commit_round: true,
  apply_round: true,
  resolve_crossing: true,
  split: true,
  label_transfer: true,
} satisfies Record<Command, true>) as Command[];

type PlainFields = Record<string, string | number | boolean>;

/** A decoded ledger record. Field names match the published proto, and empty optional fields are omitted. */
export interface LedgerRecord {
  readonly command: Command | 'undecodable';
  /** The fields of the request. */
  readonly fields: Readonly<PlainFields>;
  /** The labels that the record sets, including inherited ones. Omitted if there are none. */
  readonly labels?: Readonly<Record<string, string>>;
  /** The keys of the labels that the record deletes. Omitted if there are none. */
  readonly deletedLabels?: readonly string[];
  /** The ledger's decision. Undefined if the record has none. */
  readonly outcome: Readonly<PlainFields & { result?: ResultName }> | undefined;
}

/** Fields that are empty for a plain transfer or update, and are omitted when empty. */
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
  'force',
  'return_balances',
  'frozen',
  'kept_side',
  'kept_lists',
  'time_zone',
  'freeze_locked',
  'limits_locked',
  'share',
  'in_order',
]);
const ID_FIELDS = new Set(['id', 'pending_id', 'reverses', 'group_id']);

/** Decodes a record of type 1. Throws if the bytes are not a ledger.v1.LogRecord. */
export function decodeLedgerRecord(value: Buffer): LedgerRecord {
  const record = publishedPackage()['ledger.v1.LogRecord'].deserialize(value);
  const outcome = record.outcome ? outcomeFields(record.outcome) : undefined;
  for (const command of COMMANDS) {
    const fields = record[command];
    if (fields) return { command, fields: commandFields({ ...fields }), ...labelsOf({ ...fields }), outcome };
  }
  const bytes = record.undecodable ?? Buffer.alloc(0);
  return { command: 'undecodable', fields: { bytes: bytes.toString('base64') }, outcome };
}

/**
 * Flattens the fields of a command. A cross-partition step embeds its transfer, whose fields are moved to the top level
 * so that they look like those of any other transfer. The same applies to the request of a send, so `id` is the
 * id that the caller chose.
 */
function commandFields({ transfer, request, starts, result, grant, ...fields }: WireFields): PlainFields {
  return {
    ...(transfer ? plainFields(transfer as WireFields) : {}),
    ...plainFields(fields),
    ...grantFieldsOf(grant as LoggedGrant | undefined),
    ...(request ? plainFields(request as WireFields) : {}),
    ...(Array.isArray(starts) ? { starts: starts.join(' ') } : {}),
    ...(typeof result === 'number' ? { result: resultName(result) } : {}),
  };
}

function labelsOf(command: WireFields): Pick<LedgerRecord, 'labels' | 'deletedLabels'> {
  const { labels, change } = (command['transfer'] ?? command['request'] ?? command) as WireFields;
  const {
    inherited = [],
    own = [],
    set = [],
    deleted = [],
  } = (labels ?? change ?? {}) as Partial<Labels & LabelChange>;
  const pairs = [...inherited, ...own, ...set].map(({ key, value }) => [key, value] as const);
  return {
    ...(pairs.length > 0 && { labels: Object.fromEntries(pairs) }),
    ...(deleted.length > 0 && { deletedLabels: deleted.map(({ key }) => key) }),
  };
}

function plainFields(fields: WireFields): PlainFields {
  const convertedFields: PlainFields = {};
  const isInTransaction = Number(fields['group_size'] ?? 0) > 0;
  for (const [name, value] of Object.entries(fields)) {
    const plainValue = Buffer.isBuffer(value) ? formatBytesField(name, value) : value;
    if (typeof plainValue !== 'string' && typeof plainValue !== 'number' && typeof plainValue !== 'boolean') continue;
    // Within a transaction, 0 is the index of the first transfer, not an empty value.
    const hasValue =
      plainValue !== '' && plainValue !== false && plainValue !== '0' && (plainValue !== 0 || isInTransaction);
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
