import { type Chunk } from '../../log/chunk';
import { decodeCommand, encodeCommand } from '../codecs/command-codec';
import { isLegRow, readLegMark } from '../records/outcome-row';
import { invariant } from '../invariant';
import { legCommand, type LegCommand, type SplitRequest } from './split';

/**
 * Caches the split that was last read in each chunk. Legs are usually read in order, and every leg needs the split's
 * request.
 */
const lastSplits = new WeakMap<Chunk, { readonly first: number; readonly request: SplitRequest | undefined }>();

/**
 * Returns a record as readers of the log see it. If the record became a leg of a split, returns the leg's transfer. Any
 * other record is returned unchanged.
 * @param outcomes contains the record's outcome row at `at`
 */
export function decidedRecord(chunk: Chunk, ordinal: number, outcomes: Buffer, at: number): Buffer {
  return isLegRow(outcomes, at) ? encodeCommand(legAt(chunk, ordinal, outcomes, at)) : chunk.record(ordinal);
}

/** Returns the transfer of a record whose outcome is that of a leg. The legs of a split share their labels. */
export function legAt(chunk: Chunk, ordinal: number, outcomes: Buffer, at: number): LegCommand {
  const record = decodeCommand(chunk.record(ordinal));
  invariant(record?.kind === 'split', 'Only the records of a split have the outcome of a leg.');
  const first = ordinal - record.index;
  let split = lastSplits.get(chunk);
  if (split?.first !== first) {
    const head = record.index === 0 ? record : decodeCommand(chunk.record(first));
    split = { first, request: head?.kind === 'split' ? head.request : undefined };
    lastSplits.set(chunk, split);
  }
  invariant(split.request !== undefined, 'The first record of a split that has legs contains the request.');
  const mark = readLegMark(outcomes, at);
  return legCommand(split.request, mark, { id: record.id, index: record.index, size: mark.size });
}
