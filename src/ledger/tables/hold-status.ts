/** How a hold has ended. Its row never changes after its end, so the forced posts that follow are stored as notes. */
import { HoldStatus } from './hold-table';
import { noteKey } from './note-rows';
import { NoteKind } from './note-table';
import type { Tables } from './tables';

/** Returns the row of the transfer that posted or voided a hold, or -1. */
export function resolverOfHold({ holds, notes }: Tables, hold: number): number {
  if (holds.status(hold) !== HoldStatus.EXPIRED) return holds.resolver(hold);
  return Number(notes.find(NoteKind.LATE_POST, noteKey(holds.transfer(hold)))?.toString() ?? -1);
}

export function statusOfHold(tables: Tables, hold: number): HoldStatus {
  const status = tables.holds.status(hold);
  return status === HoldStatus.EXPIRED && resolverOfHold(tables, hold) >= 0 ? HoldStatus.POSTED : status;
}

export function storeLatePost({ holds, notes }: Tables, hold: number, row: number): void {
  notes.add(NoteKind.LATE_POST, noteKey(holds.transfer(hold)), Buffer.from(String(row)));
}

/** The posts of a hold, from rules version 6 on, that left it open or that followed its resolver. */
export interface FurtherPosts {
  readonly count: number;
  /** The row of the newest one, or -1. */
  readonly newest: number;
  /** From rules version 7 on: the total of the posts that left the hold open. */
  readonly captured: bigint;
  /** From rules version 7 on: what the posts after the hold's end have left uncaptured, if all of them had `keep_rest`. */
  readonly lateRest?: bigint | undefined;
  /** From rules version 7 on: whether the first post without `keep_rest` followed the end, and named only this hold. */
  readonly isPostedAlone?: boolean | undefined;
}

/** Stands in the place of `lateRest`, which such a post makes undefined. */
const POSTED_ALONE = 'alone';

/** @param pending the row of the pending transfer */
export function furtherPostsOf({ notes }: Tables, pending: number): FurtherPosts {
  const [count = 0, newest = -1, captured = 0, lateRest] =
    notes.find(NoteKind.FURTHER_POSTS, noteKey(pending))?.toString().split(' ') ?? [];
  return {
    count: Number(count),
    newest: Number(newest),
    captured: BigInt(captured),
    lateRest: lateRest === undefined || lateRest === POSTED_ALONE ? undefined : BigInt(lateRest),
    isPostedAlone: lateRest === POSTED_ALONE,
  };
}

export function storeFurtherPosts({ notes }: Tables, pending: number, posts: FurtherPosts): void {
  const { count, newest, captured } = posts;
  const lateRest = posts.isPostedAlone ? POSTED_ALONE : posts.lateRest;
  const amounts = lateRest !== undefined ? [captured, lateRest] : captured > 0n ? [captured] : [];
  notes.add(NoteKind.FURTHER_POSTS, noteKey(pending), Buffer.from([count, newest, ...amounts].join(' ')));
}

/** Returns a number that grows with every post of a hold, and with nothing else. */
export function postCountOfHold(tables: Tables, hold: number, pending = tables.holds.transfer(hold)): number {
  const { count } = furtherPostsOf(tables, pending);
  return count + Number(statusOfHold(tables, hold) === HoldStatus.POSTED);
}

/** Returns the row of the newest part of a hold, or -1; see transfer-parts.ts. */
export function newestPartOfHold(tables: Tables, hold: number): number {
  return Math.max(tables.holds.lastChange(hold), furtherPostsOf(tables, tables.holds.transfer(hold)).newest);
}

/** Whether a post has followed the post or void that ended the hold. */
export function hasPostAfterEnd(tables: Tables, hold: number, pending: number): boolean {
  const status = tables.holds.status(hold);
  if (status !== HoldStatus.POSTED && status !== HoldStatus.VOIDED) return false;
  return furtherPostsOf(tables, pending).newest > tables.holds.resolver(hold);
}

/**
 * Whether the transfer in `row` was refused, or its hold ended, under rules that refused a forced post of it. That
 * refusal left the post's id unused, and the caller may have paid in another way. A repeated post must not pay again.
 */
export function endedUnderOldRules({ holds, notes, rounds, transfers }: Tables, row: number): boolean {
  if (notes.find(NoteKind.OLD_END, noteKey(row)) !== undefined) return true;
  // The refusal of a post of an unknown transaction was never logged, so it may concern any later hold.
  if (rounds.refusesUnheldPosts) return true;
  if (rounds.unheldPostsFrom === 0) return false;
  if (rounds.awaitsOldRefusals) return true;
  if (transfers.result(row) !== 0) return transfers.offset(row) < rounds.unheldPostsFrom;
  const hold = transfers.hold(row);
  return hold !== 0 && holds.endedBefore(hold, rounds.unheldPostsFrom);
}
