/**
 * Writes the transfers of a list as the HTTP API returns them; api/http/routes/history.ts has their schema. If the node
 * would pass a page on unchanged, the projection's process writes this text, so that the node need not parse and encode
 * the rows again. Templates take less than half the time of building objects for `JSON.stringify`.
 */
import { TRANSFER_ATTRIBUTES } from '../../ledger/commands/transfer-attributes';
import { type PastHold, type PastTransfer, type StatementEntry } from '../../partitions/history';

/** Matches text that JSON allows between quotes without any escape. */
const PLAIN_TEXT = /^[ !#-[\]-~]*$/;

/** Only text from callers needs this. Amounts, kinds, results and the codes of ledgers never need an escape. */
function escaped(text: string): string {
  return PLAIN_TEXT.test(text) ? text : JSON.stringify(text).slice(1, -1);
}

function quoted(text: string | undefined): string {
  return text === undefined ? 'null' : `"${escaped(text)}"`;
}

export function transfersJson(transfers: readonly PastTransfer[]): string {
  const parts = ['['];
  let [labels, labelsJson] = [undefined as PastTransfer['labels'], '{}'];
  for (const transfer of transfers) {
    // The transfers of a transaction usually share one object of labels.
    if (transfer.labels !== labels) labelsJson = JSON.stringify((labels = transfer.labels) ?? {});
    parts.push(parts.length === 1 ? '' : ',', transferJson(transfer, labelsJson));
  }
  parts.push(']');
  // Unlike `+`, this makes one flat string, so the garbage collector need not copy its many pieces.
  return parts.join('');
}

/** The cost grows with the number of pieces, so a run of fields that are usually empty is one constant in that case. */
function transferJson(transfer: PastTransfer, labelsJson: string): string {
  const { ledger, entry } = transfer;
  const [id, from, to] = [escaped(transfer.id), escaped(transfer.debitAccount), escaped(transfer.creditAccount)];
  const end = entry ? entryJson(entry, entry.side === 'debit' ? to : from) : '}';
  return (
    `{"id":"${id}","request_id":"${id}","from":"${from}","amount":"${transfer.amount}","to":"${to}","ledger":` +
    `${ledger === '' ? 'null' : `"${ledger}"`}${decisionJson(transfer)}${ledger === '' ? 'null' : `"${transfer.moved}"`}` +
    `${callerDataJson(transfer)}${labelsJson},"offset":${transfer.offset},"timestamp":${transfer.timestamp}` +
    `${attributesJson(transfer)}${referencesJson(transfer)}${quoted(transfer.group)}${subjectAndHoldJson(transfer)}${end}`
  );
}

function decisionJson({ kind, balancing, forced = false, result }: PastTransfer): string {
  if (kind === 'plain' && !balancing && !forced && result === 'ok')
    return ',"kind":"plain","balancing":false,"force":false,"result":"ok","amount_moved":';
  return `,"kind":"${kind}","balancing":${balancing},"force":${forced},"result":"${result}","amount_moved":`;
}

function callerDataJson({ code, userData, metadata }: PastTransfer): string {
  if (code === 0 && userData === '0' && metadata === '') return ',"code":0,"user_data":"0","metadata":"","labels":';
  return `,"code":${code},"user_data":"${userData}","metadata":"${Buffer.from(metadata, 'hex').toString('base64')}","labels":`;
}

const NO_ATTRIBUTES_JSON = TRANSFER_ATTRIBUTES.map(({ name }) => `,"${name}":null`).join('');

function attributesJson(transfer: PastTransfer): string {
  if (TRANSFER_ATTRIBUTES.every(({ key }) => transfer[key] === undefined)) return NO_ATTRIBUTES_JSON;
  return TRANSFER_ATTRIBUTES.map(({ key, name }) => `,"${name}":${transfer[key] ?? 'null'}`).join('');
}

function referencesJson({ kind, timeoutMs, refersTo, reversedBy }: PastTransfer): string {
  if (!timeoutMs && refersTo === undefined && reversedBy.length === 0)
    return ',"timeout_ms":null,"pending_id":null,"reverses":null,"reversed_by":[],"transaction":';
  const [pendingId, reverses] = kind === 'reversal' ? ['null', quoted(refersTo)] : [quoted(refersTo), 'null'];
  return `,"timeout_ms":${timeoutMs || 'null'},"pending_id":${pendingId},"reverses":${reverses},"reversed_by":${JSON.stringify(reversedBy)},"transaction":`;
}

function subjectAndHoldJson({ subject, hold }: PastTransfer): string {
  if (!subject && !hold) return ',"subject":null,"hold":null';
  return `,"subject":${quoted(subject || undefined)},"hold":${hold ? holdJson(hold) : 'null'}`;
}

/** Also closes the transfer's object. */
function entryJson(entry: StatementEntry, otherAccount: string): string {
  const { side, change, pendingChange, balance, accounts } = entry;
  const end = accounts ? `,"accounts":${JSON.stringify(accounts)}}}` : '}}';
  const balanceJson = balance === undefined ? '","balance":null' : `","balance":"${balance}"`;
  return `,"entry":{"side":"${side}","other_account":"${otherAccount}","change":"${change}","pending_change":"${pendingChange}${balanceJson}${end}`;
}

function holdJson({ amount, status, expiresAt, resolvedBy }: PastHold): string {
  return `{"amount":"${amount}","status":"${status}","expires_at":${expiresAt ?? 'null'},"resolved_by":${quoted(resolvedBy)},"changed_by":[]}`;
}
