import { type Chunk, RecordType } from '../../log/chunk';
import { CommandRange, decodeEncodedStep, type EncodedStep, LogRecordField } from './command-codec';
import { writeOriginKey } from './origin-key';
import { PACKED_ROW_BYTES, PACKED_ROW_WORDS } from './packed-rows';
import { decodeTransfer } from './transfer-codec';
import { type IdFields, idFieldsOf, IdKind, TransferFields } from './transfer-fields';
import { WireReader } from './wire';
import { wordsOf } from './words';
import { type TransferId } from './identifiers';

const LENGTH_BYTES = 4;
const ID_WORDS = 4;
/**
 * Maximum number of lookup keys per record: the transfer's own id, its transaction's id, the pending id, the id of the
 * reversed transfer, and the origin key of a reversed cross-partition transfer.
 */
const MAX_IDS_PER_RECORD = 5;
/** The commands, apart from transfers, that need an id lookup when they are applied. */
const OTHER_ID_COMMAND_FIELDS: ReadonlySet<number> = new Set([
  LogRecordField.SPLIT,
  LogRecordField.LABEL_TRANSFER,
  LogRecordField.CLAIM_ID,
]);

/**
 * Collects the ids that a batch's transfers use or refer to, so that they can be looked up in the archive before the
 * batch is applied.
 */
export class IdCollector {
  private readonly wire = new WireReader();
  private readonly range = new CommandRange();
  private readonly fields = new TransferFields();
  private words = new Uint32Array(0);
  private usedWords = 0;

  /**
   * Returns four words per id, in record order and possibly with duplicates. The result is valid until the next call.
   */
  collect(chunks: readonly Chunk[]): Uint32Array {
    this.usedWords = 0;
    for (const chunk of chunks) {
      if (chunk.type !== RecordType.Ledger) continue;
      if (chunk.width === PACKED_ROW_BYTES) this.addPackedRows(chunk.body, chunk.count);
      else if (chunk.width === 0) this.addMessages(chunk.body, chunk.count);
    }
    return this.words.subarray(0, this.usedWords);
  }

  private addPackedRows(body: Buffer, count: number): void {
    this.ensureCapacity(count);
    const { words } = this;
    const rows = wordsOf(body, count * PACKED_ROW_BYTES);
    for (let i = 0, at = 0; i < count; i++, at += PACKED_ROW_WORDS, this.usedWords += ID_WORDS) {
      for (let j = 0; j < ID_WORDS; j++) words[this.usedWords + j] = rows[at + j] as number;
    }
  }

  private addMessages(body: Buffer, count: number): void {
    this.ensureCapacity(count * MAX_IDS_PER_RECORD);
    const { fields, range } = this;
    for (let i = 0, at = 0; i < count; i++) {
      const start = at + LENGTH_BYTES;
      at = start + body.readUInt32LE(at);
      range.find(body, start, at);
      if (OTHER_ID_COMMAND_FIELDS.has(range.field)) {
        this.addOtherCommand(body, count - i);
        continue;
      }
      const step = range.field === LogRecordField.START_CROSSING ? this.enterCrossTransferStart(body) : undefined;
      if (step === undefined && range.field !== LogRecordField.TRANSFER) continue;
      if (!decodeTransfer(this.wire, fields, body, range.start, range.end)) continue;
      if (step?.kind === 'start_crossing' && fields.reverses.isGiven)
        writeOriginKey(step.to, step.reversed ?? 0, this.words.subarray(this.usedWords, (this.usedWords += ID_WORDS)));
      this.addId(fields.id);
      this.addId(fields.pending);
      this.addId(fields.reverses);
      // Claims on a transaction's id are stored in the transfer table, so that id has to be looked up too.
      this.addId(fields.group);
    }
  }

  /** Decodes a `start_crossing`, and narrows `range` to its transfer. */
  private enterCrossTransferStart(body: Buffer): EncodedStep | undefined {
    const { range } = this;
    const step = decodeEncodedStep(range.field, body, range.start, range.end);
    range.findInner(body, 1);
    return step;
  }

  /** @param remaining the number of records left in the chunk. The result must keep enough room for their ids. */
  private addOtherCommand(body: Buffer, remaining: number): void {
    const { range } = this;
    const command = range.decode(body);
    if (command?.kind !== 'split' && command?.kind !== 'label_transfer' && command?.kind !== 'claim_id') return;
    const order = command.kind === 'split' ? command.request?.order : undefined;
    const ids: TransferId[] =
      order === undefined || order.action === 'send'
        ? []
        : [...order.targets, ...(order.openHolds ?? [])].map(({ id }) => id);
    if (command.kind === 'split' && command.request) ids.push(command.request.id);
    this.ensureCapacity(ids.length + remaining * MAX_IDS_PER_RECORD);
    for (const id of [command.id, ...ids])
      this.words.set(idFieldsOf(id).id.words, (this.usedWords += ID_WORDS) - ID_WORDS);
    if (command.kind !== 'label_transfer' || command.origin === undefined) return;
    const { partition, start } = command.origin;
    writeOriginKey(partition, start, this.words.subarray(this.usedWords, (this.usedWords += ID_WORDS)));
  }

  /** Adds an id to the result. Invalid ids are skipped, because their transfers are refused without a lookup. */
  private addId(id: IdFields): void {
    if (id.kind === IdKind.NONE || !this.fields.isIdValid(id)) return;
    this.words.set(id.words, this.usedWords);
    this.usedWords += ID_WORDS;
  }

  private ensureCapacity(ids: number): void {
    const neededWords = this.usedWords + ids * ID_WORDS;
    if (neededWords <= this.words.length) return;
    const grownWords = new Uint32Array(Math.max(neededWords, 2 * this.words.length));
    grownWords.set(this.words.subarray(0, this.usedWords));
    this.words = grownWords;
  }
}
