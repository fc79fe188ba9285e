/** How a hold has ended. Its row never changes after its expiry, so a forced post that follows is stored as a note. */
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
