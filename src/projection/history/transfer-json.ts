/**
 * Writes the transfers of a list as the HTTP API returns them; api/http/routes/history.ts has their schema. If the node
 * would pass a page on unchanged, the process that reads the page writes this text, so that the node need not parse and
 * encode the rows again. Templates take less than half the time of building objects for `JSON.stringify`.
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

/** The text is left in pieces, so that it is copied only once, when it is sent. */
export function transfersJson(transfers: readonly PastTransfer[]): string {
  let json = '[';
  let previous: PastTransfer | undefined;
  let [labelsJson, timestampJson] = ['', ''];
  for (const transfer of transfers) {
    // The transfers of a transaction have one time, and usually share one object of labels.
    if (!previous || transfer.labels !== previous.labels) labelsJson = JSON.stringify(transfer.labels ?? {});
    if (transfer.timestamp !== previous?.timestamp) timestampJson = `,"timestamp":${transfer.timestamp}`;
    json += (previous ? ',{"id":"' : '{"id":"') + transferJson(transfer, labelsJson, timestampJson);
    previous = transfer;
  }
  return `${json}]`;
}

/**
 * Continues after the opening quote of the id. The cost grows with the number of pieces, so a run of fields that usually
 * have the same values is one constant in that case, together with the quotes around it.
 */
function transferJson(transfer: PastTransfer, labelsJson: string, timestampJson: string): string {
  const { entry } = transfer;
  const id = escaped(transfer.id);
  const from = escaped(transfer.debitAccount);
  const to = escaped(transfer.creditAccount);
  const end = entry ? entryJson(entry, entry.side === 'debit' ? to : from) : '}';
  return (
    `${id}","request_id":"${id}","from":"${from}","amount":"${transfer.amount}","to":"${to}${outcomeJson(transfer)}` +
    `${labelsJson},"offset":${transfer.offset}${timestampJson}${relationsJson(transfer)}${end}`
  );
}

/** Continues after the payee's name, up to the value of the labels. */
function outcomeJson(transfer: PastTransfer): string {
  const { ledger, kind, balancing, forced = false, result, moved, code, userData, metadata } = transfer;
  const isPayment = ledger !== '' && kind === 'plain' && !balancing && !forced && result === 'ok';
  if (isPayment && code === 0 && userData === '0' && metadata === '')
    return `","ledger":"${ledger}","kind":"plain","balancing":false,"force":false,"result":"ok","amount_moved":"${moved}","code":0,"user_data":"0","metadata":"","labels":`;
  return (
    `","ledger":${ledger === '' ? 'null' : `"${ledger}"`},"kind":"${kind}","balancing":${balancing},"force":${forced},"result":"${result}",` +
    `"amount_moved":${ledger === '' ? 'null' : `"${moved}"`},"code":${code},"user_data":"${userData}",` +
    `"metadata":"${metadata && Buffer.from(metadata, 'hex').toString('base64')}","labels":`
  );
}

const NO_ATTRIBUTES = TRANSFER_ATTRIBUTES.map(({ name }) => `,"${name}":null`);
const NO_REFERENCES = ',"timeout_ms":null,"pending_id":null,"reverses":null,"reversed_by":[],"transaction":';
/** Unlike `+`, `join` makes one flat string. */
const NO_ATTRIBUTES_OR_REFERENCES = [...NO_ATTRIBUTES, NO_REFERENCES].join('');

/** The fields from the attributes to the hold. */
function relationsJson(transfer: PastTransfer): string {
  const { subject, hold } = transfer;
  const end =
    subject || hold
      ? `,"subject":${quoted(subject || undefined)},"hold":${hold ? holdJson(hold) : 'null'}`
      : ',"subject":null,"hold":null';
  return attributesAndReferencesJson(transfer) + quoted(transfer.group) + end;
}

function attributesAndReferencesJson(transfer: PastTransfer): string {
  const { kind, timeoutMs, refersTo, reversedBy } = transfer;
  const hasReferences = timeoutMs || refersTo !== undefined || reversedBy.length > 0;
  if (!hasReferences && TRANSFER_ATTRIBUTES.every(({ key }) => transfer[key] === undefined))
    return NO_ATTRIBUTES_OR_REFERENCES;
  const attributes = TRANSFER_ATTRIBUTES.map(({ key, name }) => `,"${name}":${transfer[key] ?? 'null'}`).join('');
  if (!hasReferences) return attributes + NO_REFERENCES;
  const [pendingId, reverses] = kind === 'reversal' ? ['null', quoted(refersTo)] : [quoted(refersTo), 'null'];
  return `${attributes},"timeout_ms":${timeoutMs || 'null'},"pending_id":${pendingId},"reverses":${reverses},"reversed_by":${JSON.stringify(reversedBy)},"transaction":`;
}

/** Also closes the transfer's object. */
function entryJson(entry: StatementEntry, otherAccount: string): string {
  const { side, change, pendingChange, balance, accounts } = entry;
  const start =
    side === 'debit' ? ',"entry":{"side":"debit","other_account":"' : ',"entry":{"side":"credit","other_account":"';
  const end = accounts ? `,"accounts":${JSON.stringify(accounts)}}}` : '}}';
  const balanceJson = balance === undefined ? '","balance":null' : `","balance":"${balance}"`;
  return `${start}${otherAccount}","change":"${change}","pending_change":"${pendingChange}${balanceJson}${end}`;
}

function holdJson({ amount, status, expiresAt, resolvedBy }: PastHold): string {
  return `{"amount":"${amount}","status":"${status}","expires_at":${expiresAt ?? 'null'},"resolved_by":${quoted(resolvedBy)},"changed_by":[]}`;
}
