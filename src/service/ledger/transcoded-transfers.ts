/**
 * Transcodes a request for plain transfers, which move money at once between named accounts, into log records without
 * creating a message object and a command for each transfer. If anything is unusual or invalid, the whole request is
 * declined here and handled by `transferBatch` instead. A test with random requests checks that both paths produce the
 * same records.
 */
import { RECORD_LENGTH_BYTES } from '../../log/chunk';
import { LogRecordField, TransferCommandField as Field, TransferField } from '../../proto/generated/fields-v1';
import { MAX_DIGITS, MAX_SCALE } from '../../ledger/commands/amounts';
import { DecimalBytes } from '../../ledger/codecs/decimal-bytes';
import {
  formatId,
  formatUuid,
  isLedgerCode,
  NAME_MAX_BYTES,
  normaliseId,
  normaliseName,
  readUuidBytes,
  TEXT_ID_MAX_BYTES,
} from '../../ledger/commands/identifiers';
import { isStorableRange, textOf } from '../../ledger/codecs/message-fields';
import { ResultCode } from '../../ledger/commands/result-codes';
import { WireReader, WireType, WireWriter } from '../../ledger/codecs/wire';
import { toBigInt64 } from '../../ledger/codecs/words';
import { METADATA_MAX_BYTES } from '../../ledger/rules/account-rules';
import { sameBytes } from '../../ledger/containers/byte-arena';
import { IN_TRANSIT_PREFIX } from '../../placement/account-placement';
import { MAX_LIST_ITEMS, MAX_WIRE_FIELDS } from '../../proto/field-limits';
import { decodeConditions } from '../../ledger/commands/conditions';
import { TransferLists } from './transfer-lists';

const REQUIRED_FIELDS_MASK =
  (1 << TransferField.ID) |
  (1 << TransferField.DEBIT_ACCOUNT) |
  (1 << TransferField.CREDIT_ACCOUNT) |
  (1 << TransferField.AMOUNT);
/** Minimum length of a UUID in any notation. */
const MIN_UUID_LENGTH = 32;
/** Bytes that a record needs in addition to the transfer's message, for its length, tags and transaction fields. */
const RECORD_OVERHEAD_BYTES = 16;
/** The most fields that a transfer has without its lists, or that an item of a list has, including its own tag. */
const MAX_FIELDS_PER_ITEM = 10;
const recordReader = new WireReader();
const RESERVED_PREFIX = Buffer.from(IN_TRANSIT_PREFIX);
const NO_RECORDS: Buffer = Buffer.alloc(0);

/**
 * The transfers of one request. Either all of them belong to the same transaction, or none belongs to a transaction.
 */
export class TranscodedTransfers {
  count = 0;
  /** The log records, each preceded by its length. */
  records = NO_RECORDS;
  /** The largest number of decimal places among the amounts. */
  places = 0;
  /** The id of the transaction in canonical form, or empty. */
  transaction = '';
  /** The request's field `sequence`, if it has one. */
  sequence = 0;
  /** The number of labels and conditions. */
  listItems = 0;
  hasConditions = false;

  /**
   * Creates an empty list of transfers.
   * @param request the bytes of the request, in case it has to be decoded in the ordinary way after all
   */
  constructor(readonly request: Buffer) {}

  /** Whether `test` holds for each use of an account. */
  everyUse(test: (operation: 'debit' | 'credit' | 'read', name: string) => boolean): boolean {
    const { records } = this;
    const reader = recordReader;
    for (let at = 0; at < records.length; at = reader.at) {
      reader.reset(records, at + RECORD_LENGTH_BYTES, records.length);
      reader.next();
      for (reader.reset(records, reader.start, reader.at); reader.next();) {
        const { field, start, at: end } = reader;
        if (field === Field.DEBIT_ACCOUNT && !test('debit', textOf(records, start, end))) return false;
        if (field === Field.CREDIT_ACCOUNT && !test('credit', textOf(records, start, end))) return false;
        if (
          field === Field.CONDITIONS &&
          !decodeConditions(records, start, end)?.every(({ account }) => test('read', account))
        )
          return false;
      }
    }
    return true;
  }
}

/** The field numbers in a request. `sequence` is 0 if the request has no such field. */
export interface RequestLayout {
  readonly transfers: number;
  readonly sequence: number;
}

export class TransferTranscoder {
  private readonly requestReader = new WireReader();
  private readonly reader = new WireReader();
  private readonly decimal = new DecimalBytes();
  private readonly uuid = Buffer.alloc(16);
  /**
   * Byte ranges within the request: the payer name of the current transfer, and the transaction id of the first
   * transfer.
   */
  private readonly debit = { start: 0, length: 0 };
  private readonly group = { start: 0, length: 0 };
  private lists: TransferLists | undefined;

  constructor(private readonly layout: RequestLayout) {}

  /** Converts a request to log records. Returns undefined unless the request is valid and has only plain transfers. */
  read(request: Buffer): TranscodedTransfers | undefined {
    const { requestReader } = this;
    const transcoded = new TranscodedTransfers(request);
    this.lists = undefined;
    if (!this.readEnvelope(transcoded)) return undefined;
    const out = new WireWriter(request.length + transcoded.count * RECORD_OVERHEAD_BYTES);
    requestReader.reset(request, 0, request.length);
    for (let index = 0; requestReader.next();) {
      if (requestReader.field !== this.layout.transfers) continue;
      const record = out.beginRecord();
      const command = out.beginNested(LogRecordField.TRANSFER);
      if (!this.writeTransfer(out, transcoded, index++)) return undefined;
      out.endNested(command);
      out.endRecord(record);
    }
    transcoded.records = out.finish();
    return transcoded;
  }

  private readEnvelope(transcoded: TranscodedTransfers): boolean {
    const { layout, requestReader } = this;
    requestReader.reset(transcoded.request, 0, transcoded.request.length);
    while (requestReader.next()) {
      if (requestReader.field === layout.transfers && requestReader.type === WireType.BYTES) transcoded.count++;
      else if (requestReader.field === layout.sequence && requestReader.type === WireType.VARINT)
        transcoded.sequence = requestReader.value;
      else return false;
    }
    return (
      !requestReader.malformed &&
      transcoded.count > 0 &&
      transcoded.count <= MAX_LIST_ITEMS &&
      Number.isSafeInteger(transcoded.sequence)
    );
  }

  private writeTransfer(out: WireWriter, transcoded: TranscodedTransfers, index: number): boolean {
    const { requestReader, reader } = this;
    reader.reset(transcoded.request, requestReader.start, requestReader.start + requestReader.length);
    let presentFields = 0;
    // Accept the fields only in ascending order, because they are copied into the record in the order in which they are
    // read. Protobuf libraries write fields in this order.
    for (let previousField = 0; reader.next();) {
      if (reader.field >= TransferField.LABELS) {
        if (!this.addListItem(transcoded, index)) return false;
        continue;
      }
      if (reader.field <= previousField) return false;
      previousField = reader.field;
      const isWritten =
        reader.type === WireType.BYTES ? this.writeBytes(out, transcoded, index) : this.writeNumber(out);
      if (!isWritten) return false;
      presentFields |= 1 << reader.field;
    }
    const isTransactionMember = (presentFields & (1 << TransferField.GROUP)) !== 0;
    return (
      !reader.malformed &&
      (presentFields & REQUIRED_FIELDS_MASK) === REQUIRED_FIELDS_MASK &&
      isTransactionMember === (transcoded.transaction !== '') &&
      (this.lists?.write(out, index, isTransactionMember ? transcoded.count : 0) ?? true)
    );
  }

  private addListItem(transcoded: TranscodedTransfers, index: number): boolean {
    const { reader } = this;
    transcoded.listItems++;
    transcoded.hasConditions ||= reader.field !== TransferField.LABELS;
    if (
      reader.type !== WireType.BYTES ||
      (transcoded.count + transcoded.listItems) * MAX_FIELDS_PER_ITEM > MAX_WIRE_FIELDS
    )
      return false;
    return (this.lists ??= new TransferLists(transcoded.request)).add(reader, index);
  }

  private writeNumber(out: WireWriter): boolean {
    const { field, type, low, high } = this.reader;
    if (type !== WireType.VARINT) return false;
    if (field === TransferField.USER_DATA) out.uint(Field.USER_DATA, toBigInt64(low, high));
    else if (field === TransferField.CODE && high === 0) out.uint(Field.CODE, low);
    else return false;
    return true;
  }

  private writeBytes(out: WireWriter, transcoded: TranscodedTransfers, index: number): boolean {
    const { debit } = this;
    const { bytes, field, start, length } = this.reader;
    switch (field) {
      case TransferField.ID:
        return this.writeId(out, Field.ID, Field.TEXT_ID);
      case TransferField.DEBIT_ACCOUNT:
        debit.start = start;
        debit.length = length;
        return this.writeName(out, Field.DEBIT_ACCOUNT);
      case TransferField.CREDIT_ACCOUNT:
        return !this.currentBytesEqual(debit) && this.writeName(out, Field.CREDIT_ACCOUNT);
      case TransferField.AMOUNT:
        return this.writeAmount(out, transcoded);
      case TransferField.LEDGER:
        return this.writeText(out, Field.LEDGER, NAME_MAX_BYTES) && isLedgerCode(textOf(bytes, start, start + length));
      case TransferField.METADATA:
        out.range(Field.METADATA, bytes, start, length);
        return length <= METADATA_MAX_BYTES;
      default:
        return field === TransferField.GROUP && this.writeMembership(out, transcoded, index);
    }
  }

  /**
   * Copies an account name. Returns false for the name of an in-transit account, because a ledger with several
   * partitions has to refuse such a name.
   */
  private writeName(out: WireWriter, field: number): boolean {
    const { bytes, start, length } = this.reader;
    const isReserved =
      length >= RESERVED_PREFIX.length && sameBytes(bytes, start, RESERVED_PREFIX, 0, RESERVED_PREFIX.length);
    if (isReserved) return false;
    if (this.writeText(out, field, NAME_MAX_BYTES)) return true;
    const name = this.currentText(NAME_MAX_BYTES);
    out.range(field, bytes, start, length);
    // Names are compared as bytes here, so they must be in their normal form already.
    return normaliseName(name) === name;
  }

  private writeId(out: WireWriter, uuidField: number, textField: number): boolean {
    const { bytes, start, length } = this.reader;
    if (length < MIN_UUID_LENGTH && this.writeText(out, textField, MIN_UUID_LENGTH)) return true;
    if (readUuidBytes(bytes, start, length, this.uuid)) {
      out.bytes(uuidField, this.uuid);
      return true;
    }
    const id = normaliseId(this.currentText(TEXT_ID_MAX_BYTES));
    if (id?.kind === 'uuid') out.bytes(uuidField, id.bytes);
    else out.range(textField, bytes, start, length);
    return id !== undefined;
  }

  /** Returns an empty text if the current field is too long or cannot be stored. */
  private currentText(maxBytes: number): string {
    const { bytes, start, length } = this.reader;
    return length <= maxBytes && isStorableRange(bytes, start, start + length)
      ? textOf(bytes, start, start + length)
      : '';
  }

  /**
   * Copies a text field. Returns false unless the text is ASCII without blanks or control characters. Such text needs
   * no normalising.
   */
  private writeText(out: WireWriter, field: number, maxBytes: number): boolean {
    const { bytes, start, length } = this.reader;
    if (length === 0 || length > maxBytes) return false;
    for (let at = start; at < start + length; at++) if (bytes[at]! <= 0x20 || bytes[at]! >= 0x7f) return false;
    out.range(field, bytes, start, length);
    return true;
  }

  /**
   * Copies the amount. Returns false if the amount is invalid, or if it could be too large for a ledger of some scale.
   */
  private writeAmount(out: WireWriter, transcoded: TranscodedTransfers): boolean {
    const { decimal } = this;
    const { bytes, start, length } = this.reader;
    const isValid =
      length <= MAX_DIGITS - MAX_SCALE &&
      decimal.scan(bytes, start, length) &&
      decimal.checkAtAnyScale() === ResultCode.OK;
    if (!isValid) return false;
    transcoded.places = Math.max(transcoded.places, decimal.fractionDigits);
    out.range(Field.AMOUNT, bytes, decimal.normalisedStart, decimal.normalisedEnd - decimal.normalisedStart);
    return true;
  }

  private writeMembership(out: WireWriter, transcoded: TranscodedTransfers, index: number): boolean {
    const { group } = this;
    const { bytes, start, length } = this.reader;
    if (index > 0 && (transcoded.transaction === '' || !this.currentBytesEqual(group))) return false;
    if (!this.writeId(out, Field.GROUP_ID, Field.GROUP_TEXT_ID)) return false;
    out.uint(Field.GROUP_INDEX, index);
    out.uint(Field.GROUP_SIZE, transcoded.count);
    if (index > 0) return true;
    group.start = start;
    group.length = length;
    transcoded.transaction = readUuidBytes(bytes, start, length, this.uuid)
      ? formatUuid(this.uuid)
      : formatId(normaliseId(textOf(bytes, start, start + length))!);
    return true;
  }

  /** Whether the current field has the same bytes as an earlier one. */
  private currentBytesEqual(other: { readonly start: number; readonly length: number }): boolean {
    const { bytes, start, length } = this.reader;
    return length === other.length && sameBytes(bytes, start, bytes, other.start, length);
  }
}
