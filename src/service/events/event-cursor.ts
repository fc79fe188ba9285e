/**
 * Cursors depend on neither the node nor the filter. They consist of positions, which count the slots of a partition's
 * log: each record has one slot for each of the two accounts that it can open, and then one for its request.
 */
import { type Ledger } from '../../partitions/ledger';
import { clusterTag } from '../cluster-tag';
import { invalid } from '../errors';

const SLOTS_PER_RECORD = 3;

const RADIX = 36;
/** The ledger's tag comes last, so that a truncated cursor is invalid. */
const CURSOR = /^([cet])_([0-9a-z]{1,11}(?:-[0-9a-z]{1,11}){0,64})_([0-9a-f]{8})$/;

/** A place in the merged order of all partitions, as the reader of a single partition knows it. */
export interface TimedPosition {
  readonly partition: number;
  readonly position: number;
  /** The log time of the record before the position, in microseconds since the Unix epoch. */
  readonly time: number;
}

export function positionOf(offset: number): number {
  return offset * SLOTS_PER_RECORD;
}

export function offsetOf(position: number): number {
  return Math.floor(position / SLOTS_PER_RECORD);
}

export class EventCursors {
  private readonly tag: string;

  constructor(private readonly ledger: Ledger) {
    this.tag = clusterTag(ledger.partition(0));
  }

  /** @param positions the next position of each partition */
  ofAll(positions: readonly number[]): string {
    return this.encode('c', positions);
  }

  /** Like `ofAll` for the positions after an event in this partition. A list leaves that event out in both directions. */
  ofEvent(partition: number, positions: readonly number[]): string {
    return this.encode('e', [partition, ...positions]);
  }

  ofOne({ partition, position, time }: TimedPosition): string {
    return this.ledger.partitionCount === 1 ? this.ofAll([position]) : this.encode('t', [partition, position, time]);
  }

  /**
   * Throws CURSOR_INVALID unless this ledger can have given the cursor.
   * @param ends the next position of each partition, according to its leader
   */
  decode(cursor: string, ends: readonly number[], newestFirst = false): number[] | TimedPosition {
    const [, form, digits, tag] = CURSOR.exec(cursor) ?? [];
    if (digits === undefined)
      throw invalid('after', 'CURSOR_INVALID', '"after" must be a cursor from an earlier response, or "latest".');
    const numbers = digits.split('-').map((text) => parseInt(text, RADIX));
    const exists = (position: number, partition: number): boolean => position <= (ends[partition] ?? -1);
    if (tag === this.tag) {
      if (form === 'c' && numbers.length === ends.length && numbers.every(exists)) return numbers;
      const [partition = 0, position = 0, time = 0] = numbers;
      const positions = numbers.slice(1);
      if (form === 'e' && positions.length === ends.length && positions.every(exists) && positions[partition])
        return positions.map((one, i) => (newestFirst && i === partition ? one - 1 : one));
      if (form === 't' && numbers.length === 3 && exists(position, partition)) return { partition, position, time };
    }
    const message =
      'The cursor in "after" is from another cluster, or from before a restore or a repartition. Start at a time.';
    throw invalid('after', 'CURSOR_INVALID', message);
  }

  private encode(form: 'c' | 'e' | 't', numbers: readonly number[]): string {
    return `${form}_${numbers.map((number) => number.toString(RADIX)).join('-')}_${this.tag}`;
  }
}

/** For each partition, the first position to read and the position after the last. */
export interface PositionRange {
  readonly starts: readonly number[];
  readonly ends: readonly number[];
}
