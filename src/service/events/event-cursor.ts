/** A cursor is the next offset of every partition. It depends on neither the node nor the filter. */
import { invalid } from '../errors';

const RADIX = 36;
/** The version comes last, so that a truncated cursor is invalid. */
const CURSOR = /^c_([0-9a-z]{1,10}(?:-[0-9a-z]{1,10}){0,63})_1$/;

export function encodeCursor(offsets: readonly number[]): string {
  return `c_${offsets.map((offset) => offset.toString(RADIX)).join('-')}_1`;
}

/** @param ends the next offset of each partition, according to its leader */
export function decodeCursor(cursor: string, ends: readonly number[]): number[] {
  const offsets = CURSOR.exec(cursor)?.[1]
    ?.split('-')
    .map((digits) => parseInt(digits, RADIX));
  if (!offsets)
    throw invalid('after', 'CURSOR_INVALID', '"after" must be a cursor from an earlier response, or "latest".');
  if (offsets.length === ends.length && offsets.every((offset, partition) => offset <= ends[partition]!))
    return offsets;
  const message =
    'The cursor in "after" is from another cluster, or from before a restore or a repartition. Start at a time.';
  throw invalid('after', 'CURSOR_INVALID', message);
}
