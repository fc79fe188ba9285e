/**
 * The row of a stored transfer: 72 bytes with everything needed to answer a retry or a query without reading the log.
 * Rows never change.
 */
export const TRANSFER_WORDS = 18;
export const TRANSFER_PAGE_SHIFT = 14;
export const Row = {
  ID: 0,
  /** Account handles. 0 if the account did not exist, in which case the extras contain the command's name or handle. */
  DEBIT: 4,
  CREDIT: 5,
  /**
   * The amount in minor units. If RowFlag.DECIMAL_AMOUNT is set, the value is instead the digits of a decimal, read as
   * an integer.
   */
  AMOUNT: 6,
  USER_DATA: 10,
  CODE: 12,
  OFFSET: 13,
  /** Bits 0-15: upper part of the offset. Bits 16-23: result. Bits 24-31: flags. */
  OFFSET_HIGH_RESULT_FLAGS: 14,
  TIMESTAMP: 15,
  /**
   * Bits 0-11: length of the extras, 0 if there are none. Bits 12-31: number of the subject. In rows from version 1 of
   * the rules this is the reference of the extras in the arena (see RowExtras).
   */
  EXTRAS: 17,
} as const;

export const EXTRAS_LENGTH_MASK = 0xfff;
export const SUBJECT_SHIFT = 12;

/** The lowest two flag bits of a row. The higher bits are the transfer's own flags (`TransferFlag`). */
export const RowFlag = { TEXT_ID: 1, DECIMAL_AMOUNT: 2 } as const;
export const ROW_TRANSFER_FLAGS_SHIFT = 2;

/**
 * Total length of the extras of consecutive rows.
 * @param words,at where the first row begins
 * @param row number of the first row
 * @param lengthsFrom the first row that contains the length of its extras; the extras of earlier rows are in the arena
 */
export function extrasBytes(words: Uint32Array, at: number, row: number, rows: number, lengthsFrom: number): number {
  let bytes = 0;
  for (let i = Math.max(0, lengthsFrom - row); i < rows; i++) {
    bytes += (words[at + i * TRANSFER_WORDS + Row.EXTRAS] as number) & EXTRAS_LENGTH_MASK;
  }
  return bytes;
}

/** The result that marks a row with notes instead of a transfer; see NoteRows. It is not a ResultCode. */
export const NOTE_RESULT = 0xff;

export function isNoteRow(words: Uint32Array, at: number): boolean {
  return (((words[at + Row.OFFSET_HIGH_RESULT_FLAGS] as number) >>> 16) & 0xff) === NOTE_RESULT;
}
