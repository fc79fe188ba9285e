import { type AccountHandle, type LedgerClient, type PackableTransfer, type TransferInput } from '../../../client';
import { MAX_MINOR } from '../../../ledger/commands/amounts';
import { NAME_MAX_BYTES, normaliseId } from '../../../ledger/commands/identifiers';
import { TRANSFER_ATTRIBUTES } from '../../../ledger/commands/transfer-attributes';

/** Maximum number of cached account handles, and the number of names per lookup call. */
const MAX_NAMES = 200_000;
const NAMES_PER_CALL = 1000;
const PLAIN_AMOUNT_PATTERN = /^(\d{1,38})(?:\.(\d{1,18}))?$/;

/**
 * Converts transfers to packed rows where possible. Account handles never change, so they can be cached indefinitely.
 */
export class PackableRows {
  private readonly handles = new Map<string, AccountHandle>();

  constructor(private readonly client: Pick<LedgerClient<'return'>, 'accountHandles'>) {}

  /**
   * Returns all transfers as packed rows, or undefined if any transfer cannot be packed. In that case every transfer is
   * sent as a message, so that the transfers stay in order.
   */
  async pack(transfers: readonly (TransferInput & { readonly id: string })[]): Promise<PackableTransfer[] | undefined> {
    if (!transfers.every(fitsPackedRow)) return undefined;
    await this.fetchHandles(transfers);
    const rows: PackableTransfer[] = [];
    for (const transfer of transfers) {
      const row = this.rowOf(transfer);
      if (row === undefined) return undefined;
      rows.push(row);
    }
    return rows;
  }

  private async fetchHandles(transfers: readonly TransferInput[]): Promise<void> {
    const missingNames = new Set<string>();
    for (const { debitAccount = '', creditAccount = '' } of transfers) {
      if (!this.handles.has(debitAccount)) missingNames.add(debitAccount);
      if (!this.handles.has(creditAccount)) missingNames.add(creditAccount);
    }
    if (this.handles.size + missingNames.size > MAX_NAMES) {
      this.handles.clear();
      for (const { debitAccount = '', creditAccount = '' } of transfers)
        missingNames.add(debitAccount).add(creditAccount);
    }
    const names = [...missingNames];
    for (let i = 0; i < names.length; i += NAMES_PER_CALL) {
      // A recently opened account may not be visible yet. Transfers with such an account are sent as messages.
      const foundHandles = await this.client.accountHandles(names.slice(i, i + NAMES_PER_CALL), {
        consistency: 'at-least',
      });
      for (const account of foundHandles) this.handles.set(account.name, account);
    }
  }

  private rowOf(transfer: TransferInput & { readonly id: string }): PackableTransfer | undefined {
    const debit = this.handles.get(transfer.debitAccount ?? '');
    const credit = this.handles.get(transfer.creditAccount ?? '');
    if (!debit || !credit || debit.handle === credit.handle) return undefined;
    const { ledger = debit.ledger, code, userData, kind, balancing } = transfer;
    if (ledger !== debit.ledger || ledger !== credit.ledger) return undefined;
    const amountMinor = toMinorUnits(transfer.amount ?? '', debit.scale);
    if (amountMinor === undefined || normaliseId(transfer.id)?.kind !== 'uuid') return undefined;
    return {
      id: transfer.id,
      debitHandle: debit.handle,
      creditHandle: credit.handle,
      amountMinor,
      ...(code === undefined ? {} : { code }),
      ...(userData === undefined ? {} : { userData: BigInt(userData) }),
      ...(kind === 'pending' ? { pending: true } : {}),
      ...(balancing === true ? { balancing } : {}),
    };
  }
}

/** Returns whether the transfer uses only fields that a packed row can hold. */
function fitsPackedRow(transfer: TransferInput): boolean {
  const { kind = 'plain', pendingId, timeoutMs, reverses, metadata, labels, keepRest, force } = transfer;
  const unsupportedField =
    pendingId ?? timeoutMs ?? reverses ?? metadata ?? labels ?? keepRest ?? force ?? transfer.wholeTransaction;
  if (TRANSFER_ATTRIBUTES.some(({ key }) => transfer[key] !== undefined)) return false;
  // Looking up an oversized account name would fail the whole import. Such a transfer is sent as a message instead, so
  // that only that transfer's row is refused.
  const hasShortNames = [transfer.debitAccount, transfer.creditAccount].every(
    (name = '') => name.length <= NAME_MAX_BYTES,
  );
  return unsupportedField === undefined && hasShortNames && (kind === 'plain' || kind === 'pending');
}

/**
 * Converts an amount that needs no rounding to minor units. Returns undefined for anything that the ledger must decide
 * itself: zero, too many digits before or after the decimal point, or text that is not an amount.
 */
export function toMinorUnits(amount: string, scale: number): bigint | undefined {
  const [, whole, fraction = ''] = PLAIN_AMOUNT_PATTERN.exec(amount) ?? [];
  if (whole === undefined || fraction.length > scale) return undefined;
  const minor = BigInt(whole + fraction.padEnd(scale, '0'));
  return minor > 0n && minor <= MAX_MINOR ? minor : undefined;
}
