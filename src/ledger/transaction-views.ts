/** Finds the transfers of a transaction by its id. */
import { highWord, joinWords, lowWord } from './codecs/words';
import { formatId, type TransferId } from './commands/identifiers';
import { ResultCode } from './commands/result-codes';
import { SETTLES_LABEL } from './commands/settlement-ids';
import { idFieldsOf } from './codecs/transfer-fields';
import { includesLabels, type Labels } from './labels/labels';
import { allLabels } from './labels/labels-codec';
import { transactionLabelsOf } from './labels/stored-labels';
import { type SenderNote } from './splits/sender-note';
import { decodeSplitNote, type SplitNote } from './splits/split-note';
import { noteKey, NoteKind } from './tables/note-table';
import { type Tables } from './tables/tables';
import { TransferExtras } from './tables/transfer-extras';

/** One partition's view of a transaction that succeeded or was permanently refused. */
export interface StoredTransaction<Transfer> {
  /** The id in canonical form. */
  readonly id: string;
  readonly result: ResultCode;
  /** The labels that every transfer of the transaction was sent with, after the changes of the whole transaction. */
  readonly labels: Labels;
  /**
   * Number of transfers in the whole transaction. This includes transfers whose payers are in other partitions,
   * although `members` omits those transfers.
   */
  readonly size: number;
  /** The transfers in order. For a refused transaction, this has at most the transfer that failed. */
  readonly members: readonly { readonly index: number; readonly transfer: Transfer }[];
  readonly offset: number;
  /** Microseconds since the Unix epoch. */
  readonly timestamp: number;
  /** From rules version 9 on, this is set for a settlement, and for a send that has no transfers. */
  readonly sender?: SenderNote;
}

const MEMBER_BYTES = 8;

/** Encodes a TRANSACTION_MEMBER note: u32 row, u16 index, u16 size, and the u16 upper bits of the row unless they are zero. */
export function encodeMember(row: number, index: number, size: number): Buffer {
  const bytes = Buffer.alloc(MEMBER_BYTES + (highWord(row) === 0 ? 0 : 2));
  bytes.writeUInt32LE(lowWord(row), 0);
  bytes.writeUInt16LE(index, 4);
  bytes.writeUInt16LE(size, 6);
  if (bytes.length > MEMBER_BYTES) bytes.writeUInt16LE(highWord(row), MEMBER_BYTES);
  return bytes;
}

export function rowOfMember(note: Buffer): number {
  return joinWords(note.readUInt32LE(0), note.length > MEMBER_BYTES ? note.readUInt16LE(MEMBER_BYTES) : 0);
}

/** Returns the id of the cross-partition transaction that the transfer in `row` belongs to, if there is one. */
export function crossTransactionIdOf({ notes }: Tables, row: number): string | undefined {
  return notes.isEmpty ? undefined : notes.find(NoteKind.TRANSACTION_OF_TRANSFER, noteKey(row))?.toString();
}

/** Returns the labels that are common to all of the given sets. */
export function commonLabels([first = {}, ...others]: readonly Labels[]): Labels {
  if (others.every((labels) => labels === first)) return first;
  const isCommon = ([key, value]: [string, string]): boolean =>
    others.every((labels) => includesLabels(labels, { [key]: value }));
  return Object.fromEntries(Object.entries(first).filter(isCommon));
}

export function findSplitNote({ notes }: Tables, id: TransferId): SplitNote | undefined {
  const bytes = notes.find(NoteKind.SPLIT, idFieldsOf(id).id.words);
  return bytes && decodeSplitNote(bytes);
}

/** Returns the transaction with the rows of its transfers. */
export function findTransaction(tables: Tables, id: TransferId): StoredTransaction<number> | undefined {
  const { transfers } = tables;
  const { size, members } = membersOf(tables, id);
  const [first] = members;
  if (first === undefined) {
    const note = findSplitNote(tables, id);
    if (note === undefined || note.legs.length > 0) return undefined;
    const { result, offset, time: timestamp, sender } = note;
    const labels = allLabels(note.labels);
    return { id: formatId(id), result, labels, size: 0, members, offset, timestamp, ...(sender && { sender }) };
  }
  const extras = new TransferExtras();
  // Every settlement is sent with this label, so other transactions need no lookup of their note.
  const hasLabel = SETTLES_LABEL in allLabels(transfers.readExtras(first.transfer, extras).labels);
  const sender = hasLabel ? findSplitNote(tables, id)?.sender : undefined;
  return {
    id: formatId(id),
    result: resultOfMembers(tables, members),
    labels: commonLabels(
      members.map(({ transfer }) => transactionLabelsOf(tables, transfer, transfers.readExtras(transfer, extras))),
    ),
    size,
    members,
    offset: transfers.offset(first.transfer),
    timestamp: transfers.timestamp(first.transfer),
    ...(sender && { sender }),
  };
}

export function resultOfMembers({ transfers }: Tables, members: StoredTransaction<number>['members']): ResultCode {
  const failed = members.find(({ transfer }) => transfers.result(transfer) !== 0);
  return failed === undefined ? ResultCode.OK : transfers.result(failed.transfer);
}

export function membersOf(
  { notes, transactions, transfers }: Tables,
  id: TransferId,
): Pick<StoredTransaction<number>, 'size' | 'members'> {
  const key = idFieldsOf(id);
  const memberNotes = notes.findAll(NoteKind.TRANSACTION_MEMBER, key.id.words);
  if (memberNotes[0] !== undefined) {
    const members = memberNotes.map((bytes) => ({ index: bytes.readUInt16LE(4), transfer: rowOfMember(bytes) }));
    return { size: memberNotes[0].readUInt16LE(6), members: members.sort((a, b) => a.index - b.index) };
  }
  const row = transactions.find(key.source, key.id);
  const size = row < 0 ? 0 : transactions.size(row);
  if (size === 0) return { size, members: [] };
  const [firstRow, failed] = [transactions.firstRow(row), transactions.failed(row)];
  if (failed >= 0) return { size, members: [{ index: failed, transfer: firstRow }] };
  // Before rules version 4, the transfers of a cross-partition transaction were not recorded as its members.
  if (transfers.readExtras(firstRow, new TransferExtras()).group !== row + 1) return { size: 0, members: [] };
  const members = [];
  for (let index = 0; index < size; index++) members.push({ index, transfer: firstRow + index });
  return { size, members };
}
