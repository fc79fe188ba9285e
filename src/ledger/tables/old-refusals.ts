/**
 * Rules version 5 refused a forced post without a hold and left its id unused, so the caller may have paid by a forced
 * transfer instead. Such a post must not pay when it is delivered again. Only the log shows these refusals, so a version
 * entry brings them into the state (docs/internals/upgrades.md).
 */
import { idFieldsOf } from '../codecs/transfer-fields';
import { type Command } from '../commands/commands';
import { type TransferId } from '../commands/identifiers';
import { NoteKind } from './note-table';
import type { SwitchFacts, Tables } from './tables';

/** The keys must fit into one log entry. */
export const MAX_OLD_REFUSALS = 250_000;
export const REFUSAL_KEY_BYTES = 16;

const NO_VALUE = new Uint8Array(0);

/** Returns the id of a forced post that names all that a payment without a hold needs. */
export function idOfUnheldPost(command: Command | undefined): TransferId | undefined {
  if (command?.kind !== 'refer' || command.action !== 'post') return undefined;
  return command.force && command.debit && command.credit && command.amount ? command.id : undefined;
}

/** @param key the words of the post's id */
export function keepsOldRefusal({ notes, rounds }: Tables, key: Uint32Array): boolean {
  // During the search, the offset is known only after a switch from version 5, whose answer then still applies.
  const isUndecided = rounds.awaitsOldRefusals && rounds.unheldPostsFrom > 0;
  return isUndecided || rounds.refusesUnheldPosts || notes.find(NoteKind.OLD_REFUSAL, key) !== undefined;
}

export function storeOldRefusal({ notes }: Tables, key: Uint32Array): void {
  if (notes.find(NoteKind.OLD_REFUSAL, key) === undefined) notes.add(NoteKind.OLD_REFUSAL, key, NO_VALUE);
}

/** Applies the result of a search of the log. */
export function adoptOldRefusals(tables: Tables, facts: SwitchFacts): void {
  const { oldRefusals = [], refusesUnheldPosts = false, unheldPostsFrom = 0 } = facts;
  tables.rounds.unheldPostsFrom ||= unheldPostsFrom;
  tables.rounds.awaitsOldRefusals = false;
  tables.rounds.refusesUnheldPosts ||= refusesUnheldPosts;
  for (const key of oldRefusals)
    storeOldRefusal(tables, new Uint32Array(Uint8Array.from(Buffer.from(key, 'hex')).buffer));
}

/** Collects the refusals for a version entry. If there are too many, the entry keeps the refusal for every id. */
export class OldRefusals {
  private readonly keys = new Set<string>();
  private refusesAll = false;

  /** @param command a request that rules version 5 has refused with `pending_transfer_not_found` */
  addRequest(command: Command | undefined): void {
    const id = idOfUnheldPost(command);
    if (id) this.addFacts({ oldRefusals: [Buffer.from(idFieldsOf(id).id.words.slice().buffer).toString('hex')] });
  }

  addFacts({ oldRefusals = [], refusesUnheldPosts = false }: SwitchFacts): void {
    for (const key of this.refusesAll ? [] : oldRefusals) this.keys.add(key);
    this.refusesAll ||= refusesUnheldPosts || this.keys.size > MAX_OLD_REFUSALS;
  }

  get isEmpty(): boolean {
    return !this.refusesAll && this.keys.size === 0;
  }

  get facts(): SwitchFacts {
    return this.refusesAll ? { refusesUnheldPosts: true } : { oldRefusals: [...this.keys] };
  }
}
