/**
 * Writes the transfers of a list as the HTTP API returns them; api/http/routes/history.ts has their schema. If the node
 * would pass a page on unchanged, the projection's process writes this text, so that the node need not parse and encode
 * the rows again. Templates take less than half the time of building objects for `JSON.stringify`.
 */
import { TRANSFER_ATTRIBUTES } from '../../ledger/commands/transfer-attributes';
import { type PastHold, type PastTransfer } from '../../ledger/history';

/** Matches text that JSON allows between quotes without any escape. */
const PLAIN_TEXT = /^[ !#-[\]-~]*$/;

/** Only text from callers needs this. Amounts, kinds, results and the codes of ledgers never need an escape. */
function quoted(text: string | undefined): string {
  if (text === undefined) return 'null';
  return PLAIN_TEXT.test(text) ? `"${text}"` : JSON.stringify(text);
}

export function transfersJson(transfers: readonly PastTransfer[]): string {
  let json = '';
  let [labels, labelsJson] = [undefined as PastTransfer['labels'], '{}'];
  for (const transfer of transfers) {
    // The transfers of a transaction usually share one object of labels.
    if (transfer.labels !== labels) labelsJson = JSON.stringify((labels = transfer.labels) ?? {});
    json += (json === '' ? '' : ',') + transferJson(transfer, labelsJson);
  }
  return `[${json}]`;
}

function transferJson(transfer: PastTransfer, labelsJson: string): string {
  const { ledger, kind, metadata, reversedBy, hold, entry } = transfer;
  const [id, from, to] = [quoted(transfer.id), quoted(transfer.debitAccount), quoted(transfer.creditAccount)];
  const refersTo = quoted(transfer.refersTo);
  let attributes = '';
  for (const { key, name } of TRANSFER_ATTRIBUTES) attributes += `"${name}":${transfer[key] ?? 'null'},`;
  const entryJson = entry
    ? `,"entry":{"side":"${entry.side}","other_account":${entry.side === 'debit' ? to : from},"change":"${entry.change}",` +
      `"pending_change":"${entry.pendingChange}","balance":${entry.balance === undefined ? 'null' : `"${entry.balance}"`}}`
    : '';
  return (
    `{"id":${id},"request_id":${id},"from":${from},"amount":"${transfer.amount}","to":${to},` +
    `"ledger":${ledger === '' ? 'null' : `"${ledger}"`},"kind":"${kind}","balancing":${transfer.balancing},` +
    `"force":${transfer.forced === true},"result":"${transfer.result}",` +
    `"amount_moved":${ledger === '' ? 'null' : `"${transfer.moved}"`},"code":${transfer.code},"user_data":"${transfer.userData}",` +
    `"metadata":"${metadata && Buffer.from(metadata, 'hex').toString('base64')}","labels":${labelsJson},` +
    `"offset":${transfer.offset},"timestamp":${transfer.timestamp},${attributes}"timeout_ms":${transfer.timeoutMs || 'null'},` +
    `"pending_id":${kind === 'reversal' ? 'null' : refersTo},"reverses":${kind === 'reversal' ? refersTo : 'null'},` +
    `"reversed_by":${reversedBy.length === 0 ? '[]' : JSON.stringify(reversedBy)},"transaction":${quoted(transfer.group)},` +
    `"subject":${quoted(transfer.subject || undefined)},"hold":${hold ? holdJson(hold) : 'null'}${entryJson}}`
  );
}

function holdJson({ amount, status, expiresAt, resolvedBy }: PastHold): string {
  return `{"amount":"${amount}","status":"${status}","expires_at":${expiresAt ?? 'null'},"resolved_by":${quoted(resolvedBy)},"changed_by":[]}`;
}
