/**
 * The fast path for the most common payment: a basic request between two accounts of the same ledger. It skips the
 * schema and does not wait for a lookup. An unusual or invalid request is declined here, and routes/transfers.ts then
 * validates that request in full.
 */
import { amountErrorAt, normaliseAmount } from '../../ledger/commands/amounts';
import { type TransferCommand } from '../../ledger/commands/command-codec';
import { hasTimestamp } from '../../ledger/commands/id-time';
import { normaliseId, normaliseName } from '../../ledger/commands/identifiers';
import { type LedgerReader } from '../../ledger/reader';
import { type JsonObject } from './body';

const NO_METADATA = Buffer.alloc(0);

export interface TransferByAccountNames extends TransferCommand {
  readonly debit: { readonly name: string };
  readonly credit: { readonly name: string };
}

/**
 * Returns the parsed payment, or undefined if the payment is invalid or not plain.
 * @param json the request body, which must come from a caller that may make any transfer
 * @param reader a ledger state that contains all accounts
 */
export function plainPayment(json: JsonObject, reader: LedgerReader): TransferByAccountNames | undefined {
  const { request_id: idText, from, to, amount: amountText, ledger: code } = json;
  if (Object.keys(json).length !== (code === undefined ? 4 : 5)) return undefined;
  if (typeof idText !== 'string' || typeof amountText !== 'string') return undefined;
  if (typeof from !== 'string' || typeof to !== 'string') return undefined;
  const id = normaliseId(idText);
  if (id?.kind !== 'uuid' || (reader.dedupAgeMs() > 0 && !hasTimestamp(id))) return undefined;
  const debit = reader.account(normaliseName(from) ?? '');
  const credit = reader.account(normaliseName(to) ?? '');
  if (debit === undefined || credit === undefined || debit.handle === credit.handle) return undefined;
  const { code: ledger, scale } = debit.ledger;
  if (credit.ledger.code !== ledger || (code !== undefined && code !== ledger)) return undefined;
  const amount = normaliseAmount(amountText);
  if ('error' in amount || amountErrorAt(amount.text, scale, 'reject') !== undefined) return undefined;
  return {
    kind: 'transfer',
    id,
    debit: { name: debit.name },
    credit: { name: credit.name },
    amount,
    ledger,
    code: 0,
    userData: 0n,
    metadata: NO_METADATA,
    flags: 0,
    timeoutMs: undefined,
    group: undefined,
  };
}
