/** Converts the fields of a log record to readable text. */
import { formatAmount, isZero } from '../format/money';
import { decodeBase64, sentenceCase } from '../format/text';
import { formatDuration, formatTime } from '../format/time';
import { shortId } from '../ui/values';

type Fields = Readonly<Record<string, unknown>>;

export interface LogRecord {
  readonly offset: number;
  readonly timestamp: number;
  readonly subject?: string;
  readonly command?: string;
  readonly fields?: Fields;
  readonly outcome?: Fields & { readonly result: string };
  readonly value?: string;
  readonly value_base64?: string;
}

/** The flags of a transfer by bit, as in record.proto. */
const FLAG_LABELS = ['Hold', 'Capture', 'Void', 'Balancing', 'Hold change', 'Keeping the rest'];
/** What an update freezes, by its number in record.proto. */
const FREEZE_LABELS = ['unchanged', 'nothing', 'debits', 'credits', 'debits and credits'];
/** The names that the console shows for fields of record.proto. */
const FIELD_LABELS: Readonly<Record<string, string>> = {
  text_id: 'id',
  debit_account: 'from',
  credit_account: 'to',
  group_id: 'transaction',
  group_text_id: 'transaction',
  pending_id: 'hold',
  pending_text_id: 'hold',
  reverses: 'refund of',
  reverses_text_id: 'refund of',
  from: 'from partition',
  to: 'to partition',
  start: 'started at offset',
  hold: 'hold at offset',
  timeout_ms: 'timeout',
  amount_minor: 'minor units',
  amount_ledger: 'amount in',
  amount_moved: 'moved',
  amount_held: 'held',
  value_base64: 'value',
};
const COMMAND_TITLES: Readonly<Record<string, string>> = {
  start_crossing: 'Cross-partition start',
  reserve_crossing: 'Cross-partition reservation',
  decide_crossing: 'Cross-partition decision',
  settle_crossing: 'Cross-partition settlement',
  resolve_crossing: 'Cross-partition end of a hold',
  lock_rows: 'Cross-partition locks',
  commit_round: 'Cross-partition commit',
  apply_round: 'Cross-partition effects',
  check_crossing: 'Cross-partition condition check',
  finish_crossings: 'Cross-partition completion',
};
const BYTES_FIELD_PATTERN = /^(metadata|bytes)$|_base64$|hash$|root$|salt$|signature$|digest$/;
const TIME_FIELD_PATTERN = /(^|_)time$|^before$|_at$/;

export function recordTitle({ command = 'value', fields = {} }: LogRecord): string {
  const flags = FLAG_LABELS.filter((_, bit) => (Number(fields['flags'] ?? 0) >> bit) & 1);
  if (fields['reverses'] || fields['reverses_text_id']) flags.push('Refund');
  return [COMMAND_TITLES[command] ?? sentenceCase(command), ...flags].join(' · ');
}

function valueText(name: string, value: unknown, ledger: unknown): string {
  if (typeof value === 'object' && value !== null)
    return Object.entries(value)
      .map(([key, label]) => `${key}=${String(label)}`)
      .join(', ');
  if (value === true) return 'yes';
  const text = String(value);
  if (name === 'frozen') return FREEZE_LABELS[Number(text)] ?? text;
  if (name === 'kept_side') return FREEZE_LABELS[Number(text) + 1] ?? text;
  if (name === 'timeout_ms') return formatDuration(Number(text));
  if (TIME_FIELD_PATTERN.test(name) && /^\d+$/.test(text)) return formatTime(Number(text) / 1_000);
  if (name === 'amount_minor') return formatAmount(text);
  if (name.startsWith('amount') && name !== 'amount_ledger') return [formatAmount(text), ledger].join(' ').trim();
  if (BYTES_FIELD_PATTERN.test(name) && /^([\w+/]{4})*([\w+/]{2}[\w+/=]=)?$/.test(text))
    return decodeBase64(text).replace(/^0x[\da-f]+$/, shortId);
  return /^[\da-f-]{36}$/.test(text) ? shortId(text) : text;
}

/**
 * Describes a record. Fields are omitted if they are empty, zero or false, or if the title or the outcome already shows
 * them.
 */
export function describeRecord({
  fields,
  outcome,
  subject,
  value,
  value_base64: bytes,
}: LogRecord): [name: string, value: string][] {
  const amounts = { amount_moved: outcome?.['amount_moved'], amount_held: outcome?.['amount_held'] };
  const isAmountKnown = Object.values(amounts).some((amount) => typeof amount === 'string' && !isZero(amount));
  const hiddenFields = {
    flags: 0,
    group_index: 0,
    group_size: 0,
    oldest: 0,
    uses: 0,
    // The coordinator numbers its transfers from here on, so this is no offset.
    ...(Number(fields?.['start']) >= 2 ** 45 && { start: 0 }),
    ...(isAmountKnown && { amount_minor: 0 }),
  };
  return Object.entries<unknown>({
    ...fields,
    ...amounts,
    ...hiddenFields,
    value,
    value_base64: bytes,
    caller: subject,
  })
    .filter(
      ([name, field]) =>
        (field || name === 'grant_priority') && !(typeof field === 'string' && /^0(\.0+)?$/.test(field)),
    )
    .map(
      ([name, field]) =>
        [FIELD_LABELS[name] ?? name.replaceAll('_', ' '), valueText(name, field, outcome?.['ledger'])] as [
          string,
          string,
        ],
    )
    .filter(([, text]) => text !== '');
}
