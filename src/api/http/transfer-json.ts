/** Transfers of all kinds as JSON (docs/api-http.md). */
import { formatMinor } from '../../ledger/commands/amounts';
import { formatId } from '../../ledger/commands/identifiers';
import { type OutcomeRow } from '../../ledger/commands/outcome-row';
import { type HoldView, type LedgerReader, type LedgerView, type TransferView } from '../../ledger/reader';
import { type ResultInfo, resultInfo, resultName } from '../../ledger/commands/result-codes';
import { TransferFlag } from '../../ledger/commands/transfer-fields';
import { type Transfer, TransferKind } from '../../proto/ledger-v1';
import { errorForResult, refusalInfo } from '../../service/errors';
import { ItemError } from '../../service/ledger/item-error';
import { type TransferItem } from '../../service/ledger/transfer-item';
import {
  base64Bytes,
  type JsonObject,
  invalidJson,
  optionalFlag,
  optionalInteger,
  optionalText,
  refuseUnknownFields,
  uint64Text,
} from './body';

const KINDS: ReadonlyMap<string, number> = new Map([
  ['plain', TransferKind.PLAIN],
  ['pending', TransferKind.PENDING],
  ['post', TransferKind.POST],
  ['void', TransferKind.VOID],
]);

/** Fields that the ledger stores without interpreting them. */
const STORED_FIELDS = ['code', 'user_data', 'metadata', 'effective_time', 'imported_time'];
/** Optional fields of a payment beyond the basic four. */
const EXTENDED_FIELDS = ['kind', 'timeout_ms', 'balancing', ...STORED_FIELDS];
const BASIC_FIELDS = ['request_id', 'from', 'to', 'amount', 'ledger'];
export const TRANSFER_FIELDS: readonly string[] = [...BASIC_FIELDS, ...EXTENDED_FIELDS, 'pending_id', 'reverses'];
/** Fields of a post, void or reversal, whose action and target are in the path. */
export const FOLLOW_UP_FIELDS: readonly string[] = [...BASIC_FIELDS, ...STORED_FIELDS];
const MAX_U32 = 0xffff_ffff;

/** Whether a payment uses more than the four basic fields, and so gets the detailed response. */
export function hasExtendedFields(body: JsonObject): boolean {
  return EXTENDED_FIELDS.some((field) => Object.hasOwn(body, field) && body[field] !== null);
}

/** Whether the transfer posts, voids or reverses another one, and so may omit accounts, ledger and amount. */
export function refersToAnother({ kind, reverses }: Transfer): boolean {
  return kind === TransferKind.POST || kind === TransferKind.VOID || reverses !== '';
}

/**
 * Reads a transfer from a request body. Reports invalid JSON first, then unknown fields.
 *
 * @param where location of the transfer for error messages, such as `in transfers[1]`
 */
export function parseTransfer(body: JsonObject, known = TRANSFER_FIELDS, where?: string): Transfer {
  const transfer = parseFields(body);
  refuseUnknownFields(body, known, where);
  // An empty id must not count as absent, or the reversal would be treated as an ordinary payment.
  if (body['reverses'] === '') throw errorForResult(refusalInfo('reverses_invalid'), 'reverses');
  if (body['pending_id'] === '') throw errorForResult(refusalInfo('pending_id_invalid'), 'pending_id');
  return transfer;
}

function parseFields(body: JsonObject): Transfer {
  const text = (field: string): string => optionalText(body, field) ?? '';
  const number = (field: string): string => String(optionalInteger(body, field) ?? 0);
  return {
    id: text('request_id'),
    debit_account: text('from'),
    credit_account: text('to'),
    debit_handle: '0',
    credit_handle: '0',
    amount: text('amount'),
    ledger: text('ledger'),
    code: parseCode(body),
    user_data: uint64Text(body, 'user_data'),
    metadata: base64Bytes(body, 'metadata'),
    kind: parseKind(body),
    pending_id: text('pending_id'),
    timeout_ms: number('timeout_ms'),
    balancing: optionalFlag(body, 'balancing'),
    reverses: text('reverses'),
    effective_time: number('effective_time'),
    imported_time: number('imported_time'),
    group: '',
  };
}

function parseCode(body: JsonObject): number {
  const code = optionalInteger(body, 'code') ?? 0;
  if (code > MAX_U32) throw invalidJson('code must be below 2^32');
  return code;
}

function parseKind(body: JsonObject): number {
  const kind = KINDS.get(optionalText(body, 'kind') ?? 'plain');
  if (kind === undefined) throw invalidJson(`kind must be ${[...KINDS.keys()].join(', ')}`);
  return kind;
}

/** Returns the description of a transfer's result. */
export function infoOf(outcome: OutcomeRow | ItemError): ResultInfo {
  return outcome instanceof ItemError ? outcome.info : resultInfo(outcome.result);
}

/** Returns the JSON of a completed transfer. The response to a replay differs only in its consistency token. */
export function completedTransferJson(command: TransferItem, outcome: OutcomeRow, reader: LedgerReader): object {
  const { amount, amountMoved, debitHandle, creditHandle, effect, offset, scale, timestamp } = outcome;
  const name = (handle: number): string | null => reader.accountByHandle(handle)?.name ?? null;
  return {
    request_id: formatId(command.id),
    kind: kindOf(command),
    result: resultName(outcome.result),
    from: name(debitHandle),
    // A payee in another partition may not be known here yet.
    to: name(creditHandle) ?? accountNameOf(command.credit),
    ledger: reader.ledgerByNumber(outcome.ledgerNumber)?.code ?? null,
    amount_moved: formatMinor(amountMoved, scale),
    amount_held: formatMinor(effect === 'held' ? amount : 0n, scale),
    offset,
    timestamp,
  };
}

function accountNameOf(account: TransferItem['credit']): string | null {
  return account && 'name' in account ? account.name : null;
}

function kindOf(command: TransferItem): TransferView['kind'] {
  if (command.kind === 'refer') return command.action === 'reverse' ? 'reversal' : command.action;
  return (command.flags & TransferFlag.PENDING) === 0 ? 'plain' : 'pending';
}

/** A transfer returned by a lookup. */
export function viewJson(view: TransferView): object {
  const { kind, ledger, refersTo = null } = view;
  return {
    request_id: view.id,
    from: view.debitAccount,
    amount: view.amount,
    to: view.creditAccount,
    ledger: ledger?.code ?? null,
    kind,
    balancing: view.balancing,
    result: resultName(view.result),
    amount_moved: ledger === undefined ? null : formatMinor(view.moved, ledger.scale),
    code: view.code,
    user_data: view.userData.toString(),
    metadata: view.metadata.toString('base64'),
    offset: view.offset,
    timestamp: view.timestamp,
    effective_time: view.effectiveTime ?? null,
    imported_time: view.importedTime ?? null,
    timeout_ms: view.timeoutMs === 0 ? null : view.timeoutMs,
    pending_id: kind === 'reversal' ? null : refersTo,
    reverses: kind === 'reversal' ? refersTo : null,
    reversed_by: view.reversedBy,
    transaction: view.group ?? null,
    subject: view.subject === '' ? null : view.subject,
    hold: view.hold === undefined ? null : holdJson(view.hold, ledger),
  };
}

function holdJson(hold: HoldView, ledger: LedgerView | undefined): object {
  return {
    amount: formatMinor(hold.amount, ledger?.scale ?? 0),
    status: hold.status,
    expires_at: hold.expiresAt ?? null,
    resolved_by: hold.resolvedBy ?? null,
  };
}
