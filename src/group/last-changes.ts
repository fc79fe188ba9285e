/**
 * For each account and label of a partition, the index of the last batch that may have changed its history. A read waits
 * only until the projection has that batch. Keys may share a slot, which only makes a read wait for more than it needs.
 * Nothing is stored, so everything that a snapshot covers counts as changed at its end.
 */
import { CommandRange } from '../ledger/codecs/command-codec';
import { PACKED_ROW_BYTES } from '../ledger/codecs/packed-rows';
import { IdKind } from '../ledger/codecs/transfer-fields';
import { WireReader } from '../ledger/codecs/wire';
import { wordsOf } from '../ledger/codecs/words';
import { type Labels } from '../ledger/labels/labels';
import { encodeLabels } from '../ledger/labels/labels-codec';
import { OUTCOME_ROW_WORDS, OutcomeFlag } from '../ledger/records/outcome-row';
import { TransferExtras } from '../ledger/tables/transfer-extras';
import { type TransferTable } from '../ledger/tables/transfer-table';
import { type Chunk, chunksIfValid, RECORD_LENGTH_BYTES, RecordType } from '../log/chunk';
import { PACKED_TOUCHES, Touch, touchesOf } from './command-touches';

/** What a read depends on: the rows of one account, the successful transfers with all these labels, or any record. */
export type HistorySubject = { readonly account: number } | { readonly labels: Labels } | 'records';

/** The slots of accounts grow with the handles, to at most 8 MB. Those of labels take 1 MB from the first search on. */
const ACCOUNT_MASK = (1 << 20) - 1;
const LABEL_MASK = (1 << 17) - 1;

const DEBIT_WORD = 2;
const CREDIT_WORD = 4;
const REPLAYED_BIT = OutcomeFlag.REPLAYED << 16;

/** Sharing these is safe, because the functions that use them are synchronous and keep no reference to them. */
const scratch = { range: new CommandRange(), list: new WireReader(), pair: new WireReader() };

/** A batch that has just been applied. */
export interface AppliedBatch {
  readonly index: number;
  readonly payload: Buffer;
  readonly outcomes: Buffer;
  readonly transfers: TransferTable;
  /** The first row of `transfers` that the batch has stored. */
  readonly firstRow: number;
}

export class LastChanges {
  /** Infinity until the first batch, because the index at which the state begins is not known before. */
  private everything = Infinity;
  private anyRecord = 0;
  private everyLabel = 0;
  private accounts = new Float64Array(0);
  /** Until the first search, each transfer counts as touching every label, which spares the payments the hashing. */
  private labels: Float64Array | undefined;
  private readonly extras = new TransferExtras();

  /** The result is at least 1. It is Infinity if no batch has been applied to this state. */
  of(subject: HistorySubject): number {
    if (subject === 'records') return Math.max(this.everything, this.anyRecord);
    if ('account' in subject) return Math.max(this.everything, this.accounts[subject.account & ACCOUNT_MASK] ?? 0);
    // A transfer must have all of the labels, so the one that was used longest ago is a bound.
    let oldest = this.anyRecord;
    const labels = (this.labels ??= new Float64Array(LABEL_MASK + 1));
    forEachLabelSlot(encodeLabels(subject.labels), (slot) => (oldest = Math.min(oldest, labels[slot]!)));
    return Math.max(this.everything, this.everyLabel, oldest);
  }

  /** Must be called for every batch, before it is applied. */
  begin(index: number): void {
    if (this.everything === Infinity) this.everything = Math.max(1, index - 1);
  }

  note(batch: AppliedBatch): void {
    const { index, outcomes } = batch;
    const words = wordsOf(outcomes, outcomes.length);
    let touches: number = Touch.NOTHING;
    let at = 0;
    for (const chunk of chunksIfValid(batch.payload)) {
      const end = Math.min(words.length, at + chunk.count * OUTCOME_ROW_WORDS);
      if (chunk.type === RecordType.Ledger) touches |= this.noteChunk(chunk, words.subarray(at, end), index);
      at = end;
    }
    if (touches !== Touch.NOTHING) this.anyRecord = index;
    if (touches & Touch.EVERYTHING) this.everything = index;
    else if (touches & Touch.EVERY_LABEL) this.everyLabel = index;
    else if (touches & Touch.STORED_LABELS) this.noteStoredLabels(batch);
  }

  /** Notes the accounts, and returns all that the chunk's commands touch. A retry has no row in the history. */
  private noteChunk({ width, body }: Chunk, words: Uint32Array, index: number): number {
    let touches = width === PACKED_ROW_BYTES ? PACKED_TOUCHES : Touch.EVERYTHING;
    let all: number = Touch.NOTHING;
    for (let at = 0, next = 0; at < words.length; at += OUTCOME_ROW_WORDS) {
      if (width === 0) {
        const start = next + RECORD_LENGTH_BYTES;
        next = start + body.readUInt32LE(next);
        touches = touchesOfRecord(body, start, next);
      }
      if (words[at]! & REPLAYED_BIT) continue;
      all |= touches;
      if ((touches & Touch.ACCOUNTS) === 0) continue;
      const debit = words[at + DEBIT_WORD]! & ACCOUNT_MASK;
      const credit = words[at + CREDIT_WORD]! & ACCOUNT_MASK;
      if ((debit | credit) >= this.accounts.length) this.growAccounts(debit | credit);
      this.accounts[debit] = this.accounts[credit] = index;
    }
    return all;
  }

  private growAccounts(slot: number): void {
    const grown = new Float64Array(2 ** (32 - Math.clz32(slot)));
    grown.set(this.accounts);
    this.accounts = grown;
  }

  private noteStoredLabels({ index, transfers, firstRow }: AppliedBatch): void {
    const { labels } = this;
    if (!labels) return void (this.everyLabel = index);
    const noteSlot = (slot: number): void => void (labels[slot] = index);
    for (let row = firstRow; row < transfers.count; row++) {
      if (transfers.result(row) !== 0) continue;
      const extras = transfers.readExtras(row, this.extras);
      // The older transfer now shows a reversal or a changed hold, and may have other labels than this one.
      if (extras.referenceKind !== IdKind.NONE) return void (this.everyLabel = index);
      forEachLabelSlot(extras.labels, noteSlot);
    }
  }
}

/** Most records begin with the one-byte tag of their command. If the rest is malformed, the record has no effect. */
function touchesOfRecord(body: Buffer, start: number, end: number): number {
  const tag = body[start]!;
  const touches = start < end && tag < 0x80 ? touchesOf(tag >>> 3) : Touch.EVERYTHING;
  if (touches !== Touch.EVERYTHING) return touches;
  scratch.range.find(body, start, end);
  return touchesOf(scratch.range.field);
}

/** Hashes the keys and values, and not their encoding, which a client is free to vary. */
function forEachLabelSlot(bytes: Uint8Array, visit: (slot: number) => void): void {
  const { list, pair } = scratch;
  for (list.reset(bytes, 0, bytes.length); list.next();) {
    let key = 0;
    let value = 0;
    for (pair.reset(bytes, list.start, list.at); pair.next();) {
      let hash = 0;
      for (let at = pair.start; at < pair.at; at++) hash = Math.imul(hash ^ bytes[at]!, 0x01000193);
      if (pair.field === 1) key = hash;
      else value = hash;
    }
    const hash = Math.imul(Math.imul(key, 31) ^ value, 0x9e3779b1);
    visit((hash >>> 15) & LABEL_MASK);
  }
}
