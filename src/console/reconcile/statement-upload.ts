/** Sends a bank statement to the node, which reads it and compares it with an account. */
import { apiPath, type Parameters, write } from '../api/http';
import { type Reconciliation } from '../api/types';
import { formatBytes } from '../format/text';
import { type FormValues } from '../ui/dialog';
import { parseLabels } from '../ui/fields';

/**
 * Maximum size of a statement file, which is the node's limit. It is checked here because a browser whose upload is cut
 * off would not show the node's refusal.
 */
const MAX_FILE_BYTES = 15 * 2 ** 20;

export interface Upload {
  readonly account: string;
  /** A copy of the file, so that the statement that was compared is also the one that is applied. */
  readonly content: Blob;
  readonly parameters: Parameters;
}

export async function readUpload(form: FormData): Promise<Upload> {
  const file = form.get('file') as File;
  if (file.size > MAX_FILE_BYTES)
    throw new Error(`The file is larger than ${formatBytes(MAX_FILE_BYTES)}. Compress it with gzip, or split it.`);
  const values = Object.fromEntries([...form].filter(([, value]) => value !== '')) as FormValues;
  const {
    account = '',
    days,
    money_in: moneyIn,
    sheet,
    profile,
    dates,
    decimal,
    encoding,
    columns,
    map,
    ignore,
  } = values;
  const options = { dates, decimal, encoding, columns, map: map && parseLabels(map), 'ignore-columns': ignore && true };
  return {
    account: account.trim(),
    content: new Blob([await file.arrayBuffer()]),
    parameters: { days, money_in: moneyIn, sheet, profile, options: JSON.stringify(options) },
  };
}

/**
 * Compares the statement with the account. Nothing is changed unless `more` has `apply`. The node derives ids from the
 * lines, so applying a statement twice books it only once.
 */
export function reconcile(
  { account, content, parameters }: Upload,
  extraParameters: Parameters = {},
): Promise<Reconciliation> {
  return write(apiPath(['accounts', account, 'reconcile'], { ...parameters, ...extraParameters }), content);
}

/** Returns the matches that are not stored yet, and the lines that can be booked because no transfer resembles them. */
export function pendingActions({ matched, only_at_bank: onlyAtBank }: Reconciliation) {
  return {
    matches: matched.filter(({ by }) => by !== 'earlier'),
    lines: onlyAtBank.filter(({ doubt }) => doubt === null),
  };
}
