/** Sends a bank statement to the node, which reads it and compares it with an account. */
import { apiPath, type Parameters, write } from '../api/http';
import { type Reconciliation } from '../api/types';
import { formatBytes } from '../format/text';
import { type FormValues } from '../ui/dialog';
import { parseLabels } from '../ui/fields';
import { CHOSEN_ZONE_PARAMETER } from '../format/time-zone';

/**
 * Maximum size of a statement file. The node has the same limit. The size is also checked here, because a browser does
 * not show the node's refusal if the upload is cut off.
 */
const MAX_FILE_BYTES = 15 * 2 ** 20;

export interface Upload {
  readonly account: string;
  /** A copy of the file's content, so that exactly the statement that was compared is later applied. */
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
    unused,
  } = values;
  // Stripe's exports have times in UTC, unless another zone was asked for.
  const zone = profile === 'stripe' ? undefined : CHOSEN_ZONE_PARAMETER.time_zone;
  const options = {
    'time-zone': zone,
    dates,
    decimal,
    encoding,
    columns,
    map: map && parseLabels(map),
    unused: unused?.split(',').map((title) => title.trim()),
  };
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

/**
 * Returns the matches that are not stored yet, and the statement lines that can be booked. A line can be booked if no
 * transfer resembles it.
 */
export function pendingActions({ matched, only_at_bank: onlyAtBank }: Reconciliation) {
  return {
    matches: matched.filter(({ by }) => by !== 'earlier'),
    lines: onlyAtBank.filter(({ doubt }) => doubt === null),
  };
}
