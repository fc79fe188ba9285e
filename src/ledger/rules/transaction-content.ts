import { hash } from 'node:crypto';
import { type DecimalBytes } from '../codecs/decimal-bytes';
import { ResultCode } from '../commands/result-codes';
import { TRANSFER_ATTRIBUTES } from '../commands/transfer-attributes';
import { AmountForm, type IdFields, IdKind, type TransferFields } from '../codecs/transfer-fields';
import { WireWriter } from '../codecs/wire';
import { decimalOf128, toBigInt64, word } from '../codecs/words';
import { DIGEST_WORDS } from '../tables/transaction-table';

import { Field } from '../codecs/transfer-codec';

const HASH_DOMAIN_PREFIX = Buffer.from('ledger-node/linked-group/v1\0');
const MINOR_PREFIX = Buffer.from('minor ');
const UUID_BYTES = 16;

/**
 * SHA-256 over the fields of all transfers of a transaction, in order. The digest uses only the content of the commands
 * and no ledger state, so the digest of a transaction never changes. Only insignificant zeros of a decimal amount are
 * ignored.
 */
export class TransactionContent {
  private readonly out = new WireWriter();
  private readonly coefficient = new Uint32Array(4);
  private readonly words = new Uint32Array(DIGEST_WORDS);

  constructor(private readonly decimal: DecimalBytes) {}

  begin(): void {
    this.out.clear();
    this.out.raw(HASH_DOMAIN_PREFIX);
  }

  add(fields: TransferFields): void {
    const { out } = this;
    const { source, debit, credit } = fields;
    const start = out.beginRecord();
    this.addId(1, source, fields.id);
    out.range(2, source, debit.nameStart, debit.nameLength);
    out.range(3, source, credit.nameStart, credit.nameLength);
    if (debit.hasHandle) out.uint(4, debit.handle);
    if (credit.hasHandle) out.uint(5, credit.handle);
    out.range(6, source, fields.ledgerStart, fields.ledgerLength);
    this.addAmount(7, fields);
    out.uint(8, fields.code);
    if ((fields.userDataLow | fields.userDataHigh) !== 0)
      out.uint(9, toBigInt64(fields.userDataLow, fields.userDataHigh));
    out.range(10, source, fields.metadataStart, fields.metadataLength);
    out.uint(11, fields.flags);
    out.uint(12, fields.timeout);
    this.addId(13, source, fields.pending);
    this.addId(14, source, fields.reverses);
    for (let i = 0; i < TRANSFER_ATTRIBUTES.length; i++) out.uint(15 + i, fields.attributes.at(i));
    out.bool(Field.FORCE, fields.isForced);
    out.endRecord(start);
  }

  /** Returns the digest of the transfers that were added. The result is valid until the next call. */
  digest(): Uint32Array {
    // Get the digest as a string with one character per byte, which is much cheaper to create than a Buffer.
    const text = hash('sha256', this.out.finish(), 'binary');
    for (let i = 0, at = 0; i < DIGEST_WORDS; i++, at += 4) {
      this.words[i] =
        text.charCodeAt(at) |
        (text.charCodeAt(at + 1) << 8) |
        (text.charCodeAt(at + 2) << 16) |
        (text.charCodeAt(at + 3) << 24);
    }
    return this.words;
  }

  /** Writes the id's bytes, preceded by its kind. */
  private addId(field: number, source: Uint8Array, id: IdFields): void {
    const { out } = this;
    if (id.kind === IdKind.NONE) return;
    out.beginBytes(field, 1 + (id.kind === IdKind.TEXT ? id.textLength : UUID_BYTES));
    out.byte(id.kind);
    if (id.kind === IdKind.TEXT) out.rawRange(source, id.textStart, id.textLength);
    else for (let i = 0; i < 4; i++) out.word(word(id.words, i));
  }

  /** Writes the prefix and the digits separately, because reading a concatenated string is slow. */
  private addMinorAmount(field: number, digits: string): void {
    const { out } = this;
    out.beginBytes(field, MINOR_PREFIX.length + digits.length);
    out.raw(MINOR_PREFIX);
    for (let i = 0; i < digits.length; i++) out.byte(digits.charCodeAt(i));
  }

  private addAmount(field: number, fields: TransferFields): void {
    const { decimal, out } = this;
    const { amountStart: start, amountLength: length, source } = fields;
    if (fields.amountForm === AmountForm.NONE) return;
    if (fields.amountForm === AmountForm.MINOR) return this.addMinorAmount(field, decimalOf128(fields.amount, 0));
    if (!decimal.scan(source, start, length) || decimal.checkAtAnyScale() !== ResultCode.OK) {
      return out.range(field, source, start, length);
    }
    decimal.readCoefficient(this.coefficient, 0);
    out.string(field, `${decimalOf128(this.coefficient, 0)}e-${decimal.fractionDigits}`);
  }
}
