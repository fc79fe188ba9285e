import type { HardState } from '../core/types';
import type { Slots } from './vote-file';
import type { Slot, SlotRecord } from './vote-slot';

/** A group's vote record in the database. */
export interface LevelVote {
  readonly sequence: number;
  readonly hardState: HardState;
}

/** The node that the vote file must belong to. A file copied from another node says nothing about this node's votes. */
export interface Owner {
  readonly group: number;
  readonly nodeId: string;
  readonly incarnation: number;
  readonly clusterId: string;
}

export interface VoteCopies {
  readonly owner: Owner;
  readonly slots: Slots | 'missing';
  readonly level: LevelVote | 'missing' | 'damaged';
}

export type Recovery =
  /**
   * The vote was recovered. If a crash interrupted a write, `finish` says which write must be completed before the vote
   * is used.
   */
  | {
      readonly kind: 'ok';
      readonly hardState: HardState;
      readonly sequence: number;
      readonly levelSequence: number;
      readonly finish: 'nothing' | 'slot' | 'file';
    }
  | { readonly kind: 'doubtful'; readonly reason: string; readonly highestTermSeen: number };

/**
 * Recovers this node's vote from the copies on disk. Every vote is made durable first in the database (`level`) and
 * then in one of the vote file's two alternating slots. Only then does the node respond. After a crash, the database is
 * therefore at most one record ahead, and a slot can be torn only while the database is ahead. Any other difference
 * means that a disk has lost durable data. In that case even an intact copy cannot be trusted, since it may not be the
 * latest.
 */
export function recoverVote({ owner, slots, level }: VoteCopies): Recovery {
  const doubtfulRecovery = (reason: string): Recovery => ({
    kind: 'doubtful',
    reason,
    highestTermSeen: highestTerm(slots, level),
  });
  if (level === 'missing') return doubtfulRecovery('the database has no record of this group’s votes');
  if (level === 'damaged') return doubtfulRecovery('the record of this group’s votes in the database is damaged');
  if (slots === 'missing' || isFromEarlierIncarnation(slots, owner)) {
    if (level.sequence === 1) return recoverFromLevelDb(level, 'file');
    return doubtfulRecovery(
      slots === 'missing' ? 'the vote file is missing' : 'the vote file is from an earlier incarnation',
    );
  }
  const foreignRecord = validRecords(slots).find((record) => !belongsToOwner(record, owner));
  if (foreignRecord) {
    return doubtfulRecovery(
      `the vote file belongs to node ${foreignRecord.nodeId}, incarnation ${foreignRecord.incarnation}, group ${foreignRecord.group}`,
    );
  }
  const [newest, older] = newestRecordAndOtherSlot(slots);
  if (newest === undefined)
    return doubtfulRecovery(`both slots of the vote file are unreadable: ${describeDamage(slots)}`);
  const problem = describeDisagreement(newest, older, level);
  if (problem !== undefined) return doubtfulRecovery(problem);
  if (level.sequence === newest.sequence + 1) return recoverFromLevelDb(level, 'slot');
  return {
    kind: 'ok',
    hardState: newest.hardState,
    sequence: newest.sequence,
    levelSequence: level.sequence,
    finish: 'nothing',
  };
}

function recoverFromLevelDb(level: LevelVote, finish: 'slot' | 'file'): Recovery {
  const { hardState, sequence } = level;
  return { kind: 'ok', hardState, sequence, levelSequence: sequence, finish };
}

/**
 * Describes a difference between the copies of the vote that a crash cannot explain. Returns undefined if there is no
 * such difference.
 */
function describeDisagreement(newest: SlotRecord, older: Slot, level: LevelVote): string | undefined {
  const { sequence, levelSequence } = newest;
  if (level.sequence < levelSequence) {
    return `the database is at vote ${level.sequence}, but had recorded vote ${levelSequence}: it has lost durable data`;
  }
  if (level.sequence > sequence + 1) {
    return `the vote file is at vote ${sequence}, but the database is at ${level.sequence}: the file has lost durable data`;
  }
  if (level.sequence === sequence && !isSameHardState(level.hardState, newest.hardState)) {
    return `the database and the vote file disagree about vote ${sequence}`;
  }
  // A crash can leave the slot that is written next half-written, but only if the database is one record ahead of the
  // vote file.
  if (older.kind !== 'valid' && level.sequence === sequence + 1) return undefined;
  if (older.kind === 'damaged') return `a slot of the vote file is unreadable: ${older.reason}`;
  const olderSequence = older.kind === 'empty' ? 0 : older.record.sequence;
  if (olderSequence !== sequence - 1)
    return `the vote file holds votes ${olderSequence} and ${sequence}, which are not consecutive`;
  if (
    older.kind === 'valid' &&
    level.sequence === olderSequence &&
    !isSameHardState(level.hardState, older.record.hardState)
  ) {
    return `the database and the vote file disagree about vote ${olderSequence}`;
  }
  return undefined;
}

function validRecords(slots: Slots): SlotRecord[] {
  return slots.flatMap((slot) => (slot.kind === 'valid' ? [slot.record] : []));
}

/**
 * Returns the newest readable record of the two slots (undefined if neither is readable), together with the other slot.
 */
function newestRecordAndOtherSlot(slots: Slots): [SlotRecord | undefined, Slot] {
  const [first, second] = slots;
  const [a, b] = [recordOfSlot(first), recordOfSlot(second)];
  return (a?.sequence ?? 0) > (b?.sequence ?? 0) ? [a, second] : [b, first];
}

function recordOfSlot(slot: Slot): SlotRecord | undefined {
  return slot.kind === 'valid' ? slot.record : undefined;
}

function belongsToOwner(record: SlotRecord, owner: Owner): boolean {
  return (
    record.group === owner.group &&
    record.nodeId === owner.nodeId &&
    record.incarnation === owner.incarnation &&
    (record.clusterId === '' || record.clusterId === owner.clusterId)
  );
}

/**
 * Whether the vote file belongs to an earlier incarnation. This happens if the node crashed after it wrote a new
 * incarnation to the database, but before it updated the vote file.
 */
function isFromEarlierIncarnation(slots: Slots, owner: Owner): boolean {
  const records = validRecords(slots);
  return records.length > 0 && records.every(({ incarnation }) => incarnation < owner.incarnation);
}

function isSameHardState(a: HardState, b: HardState): boolean {
  return a.term === b.term && a.vote === b.vote;
}

function highestTerm(slots: VoteCopies['slots'], level: VoteCopies['level']): number {
  const terms = slots === 'missing' ? [] : validRecords(slots).map((record) => record.hardState.term);
  if (typeof level === 'object') terms.push(level.hardState.term);
  return Math.max(0, ...terms);
}

function describeDamage(slots: Slots): string {
  return slots.map((slot) => (slot.kind === 'damaged' ? slot.reason : 'it is empty')).join('; ');
}
