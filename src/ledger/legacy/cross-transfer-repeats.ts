import { type DecimalBytes } from '../codecs/decimal-bytes';
import { ResultCode } from '../commands/result-codes';
import { decodeTransfer } from '../codecs/transfer-codec';
import { AmountForm, type IdFields, IdKind, TransferFields } from '../codecs/transfer-fields';
import { WireReader } from '../codecs/wire';
import { copy128, toBigInt128 } from '../codecs/words';
import { sameBytes } from '../containers/byte-arena';
import { type OpenCrossTransfer } from '../tables/cross-transfer-table';
import { type LedgerEntry } from '../tables/ledger-table';
import { type Tables } from '../tables/tables';
import { haveSameOwnLabels } from '../labels/labels-codec';

/** The debit account and the ledger that a command currently resolves to; see TransferValidator. */
interface ResolvedReferences {
  readonly debit: number;
  readonly ledger: LedgerEntry | undefined;
}

/**
 * Implements rule 2 (duplicate ids) for an id that belongs to an undecided cross-partition transfer. Once the transfer
 * is decided and has a row, RepeatRules handles the id instead. Both classes compare the fields in the same order.
 */
export class CrossTransferRepeats {
  private readonly original = new TransferFields();
  private readonly wire = new WireReader();
  private readonly minor = new Uint32Array(4);

  constructor(
    private readonly tables: Tables,
    private readonly decimal: DecimalBytes,
  ) {}

  /** @param hash hash of the id; see TransferTable */
  find(hash: number, id: IdFields): OpenCrossTransfer | undefined {
    const transfersWithHash = this.tables.crossTransfers.undecidedWith(hash);
    return transfersWithHash.find((crossTransfer) => {
      if (crossTransfer.id.some((part, i) => part !== id.words[i])) return false;
      this.decodeOriginal(crossTransfer);
      return this.original.id.kind === id.kind;
    });
  }

  private decodeOriginal({ transfer }: OpenCrossTransfer): void {
    decodeTransfer(this.wire, this.original, transfer, 0, transfer.length);
  }

  /**
   * Returns TRANSFER_UNDER_WAY if the command is the same transfer, or else the result code for the first difference.
   */
  compare(crossTransfer: OpenCrossTransfer, fields: TransferFields, resolved: ResolvedReferences): ResultCode {
    const { original, tables } = this;
    this.decodeOriginal(crossTransfer);
    if (original.flags !== fields.flags) return ResultCode.EXISTS_WITH_DIFFERENT_FLAGS;
    if (!isSameId(original.pending, original.source, fields.pending, fields.source))
      return ResultCode.EXISTS_WITH_DIFFERENT_PENDING_ID;
    if (!isSameId(original.reverses, original.source, fields.reverses, fields.source))
      return ResultCode.EXISTS_WITH_DIFFERENT_REVERSES;
    if (resolved.debit !== crossTransfer.debit) return ResultCode.EXISTS_WITH_DIFFERENT_DEBIT_ACCOUNT;
    const { nameStart, nameLength } = original.credit;
    const isSamePayee =
      fields.credit.nameLength === nameLength &&
      sameBytes(fields.source, fields.credit.nameStart, original.source, nameStart, nameLength);
    if (!isSamePayee) return ResultCode.EXISTS_WITH_DIFFERENT_CREDIT_ACCOUNT;
    const ledger = tables.ledgers.byNumber(tables.accounts.ledgerOf(crossTransfer.debit)) as LedgerEntry;
    if (resolved.ledger !== ledger) return ResultCode.EXISTS_WITH_DIFFERENT_LEDGER;
    const bothOmitAmount = fields.amountForm === AmountForm.NONE && original.amountForm === AmountForm.NONE;
    if (!bothOmitAmount && this.minorAmountOf(fields, ledger, crossTransfer.hold) !== crossTransfer.amount)
      return ResultCode.EXISTS_WITH_DIFFERENT_AMOUNT;
    return this.compareDetails(fields);
  }

  /**
   * Returns the amount in minor units, or undefined if it does not fit the ledger's scale. TransferValidator must
   * already have scanned a decimal amount.
   */
  private minorAmountOf(fields: TransferFields, ledger: LedgerEntry, hold: number): bigint | undefined {
    const { decimal, minor } = this;
    // A command without an amount refers to the whole hold.
    if (fields.amountForm === AmountForm.NONE) return hold === 0 ? undefined : this.tables.holds.amount(hold);
    if (fields.amountForm === AmountForm.MINOR) copy128(minor, 0, fields.amount, 0);
    else if (decimal.readMinor(ledger.scale, ledger.halfUp, minor, 0) !== ResultCode.OK) return undefined;
    return toBigInt128(minor, 0);
  }

  private compareDetails(fields: TransferFields): ResultCode {
    const { original } = this;
    if (original.code !== fields.code) return ResultCode.EXISTS_WITH_DIFFERENT_CODE;
    if (original.userDataLow !== fields.userDataLow || original.userDataHigh !== fields.userDataHigh) {
      return ResultCode.EXISTS_WITH_DIFFERENT_USER_DATA;
    }
    const isSameMetadata =
      original.metadataLength === fields.metadataLength &&
      sameBytes(original.source, original.metadataStart, fields.source, fields.metadataStart, fields.metadataLength);
    if (!isSameMetadata) return ResultCode.EXISTS_WITH_DIFFERENT_METADATA;
    if (original.timeout !== fields.timeout) return ResultCode.EXISTS_WITH_DIFFERENT_TIMEOUT;
    const attributesResult = original.attributes.compare(fields.attributes);
    if (attributesResult !== ResultCode.OK) return attributesResult;
    return haveSameOwnLabels(original.labels, fields.labels)
      ? ResultCode.TRANSFER_UNDER_WAY
      : ResultCode.EXISTS_WITH_DIFFERENT_LABELS;
  }
}

/**
 * Whether two ids are equal. Text ids are compared by their bytes, because `words` is computed only when an id is
 * validated.
 */
function isSameId(id: IdFields, source: Uint8Array, other: IdFields, otherSource: Uint8Array): boolean {
  if (id.kind !== other.kind) return false;
  if (id.kind !== IdKind.TEXT) return id.words.every((word, i) => word === other.words[i]);
  const { textStart, textLength } = id;
  return textLength === other.textLength && sameBytes(source, textStart, otherSource, other.textStart, textLength);
}
