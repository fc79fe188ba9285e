/**
 * Rules version 5 refused a forced post without a hold and left its id unused, so the caller may have paid by a forced
 * transfer instead. Such a post must not pay when it is delivered again. Only the log shows these refusals, so a version
 * entry brings them into the state (docs/internals/rules-versions.md).
 */
import { idFieldsOf } from '../codecs/transfer-fields';
import { type Command, type ReferringCommand } from '../commands/commands';
import { ResultCode } from '../commands/result-codes';
import { NoteKind, type NoteTable } from './note-table';
import { type RoundTable } from './round-table';

/** The keys must fit into one log entry. */
export const MAX_OLD_REFUSALS = 250_000;
export const REFUSAL_KEY_BYTES = 16;

/** What the search of the log has found. */
export interface RefusalFacts {
  /** For a switch from rules version 6: the offset at which that version took effect. 0 if it is unknown. */
  readonly unheldPostsFrom?: number | undefined;
  /** The keys of the refused posts, in hexadecimal. */
  readonly oldRefusals?: readonly string[] | undefined;
  /** See RoundTable. */
  readonly refusesUnheldPosts?: boolean | undefined;
}

interface RefusalTables {
  readonly notes: NoteTable;
  readonly rounds: RoundTable;
}

/** A post gets the result of rules version 5 either in every case, or only if its hold is unknown or was refused. */
export type OldAnswer = 'always' | 'without a hold';

export function isForcedPost(command: Command | undefined): command is ReferringCommand {
  return command?.kind === 'refer' && command.action === 'post' && command.force === true;
}

/** Whether rules version 5 gave this result to forced posts that newer rules pay. */
export function isForLackOfHold(result: ResultCode): boolean {
  return (
    result === ResultCode.PENDING_TRANSFER_NOT_FOUND ||
    result === ResultCode.PENDING_TRANSFER_ALREADY_POSTED ||
    result === ResultCode.PENDING_TRANSFER_ALREADY_VOIDED
  );
}

/** @param key the words of the post's id */
export function oldAnswerOf({ notes, rounds }: RefusalTables, key: Uint32Array): OldAnswer | undefined {
  // During the search, the offset is known only after a switch from version 5, whose answers then still apply.
  if (rounds.awaitsOldRefusals && rounds.unheldPostsFrom > 0) return 'always';
  const note = notes.find(NoteKind.OLD_REFUSAL, key);
  if (note?.length === 0) return 'always';
  return note || rounds.refusesUnheldPosts ? 'without a hold' : undefined;
}

export function storeOldRefusal({ notes }: RefusalTables, key: Uint32Array, when: OldAnswer = 'always'): void {
  if (notes.find(NoteKind.OLD_REFUSAL, key)?.length !== 0)
    notes.add(NoteKind.OLD_REFUSAL, key, new Uint8Array(when === 'always' ? 0 : 1));
}

/** Applies the result of a search of the log. */
export function adoptOldRefusals(tables: RefusalTables, facts: RefusalFacts): void {
  const { oldRefusals = [], refusesUnheldPosts = false, unheldPostsFrom = 0 } = facts;
  tables.rounds.unheldPostsFrom ||= unheldPostsFrom;
  tables.rounds.awaitsOldRefusals = false;
  tables.rounds.refusesUnheldPosts ||= refusesUnheldPosts;
  for (const key of oldRefusals)
    storeOldRefusal(tables, new Uint32Array(Uint8Array.from(Buffer.from(key, 'hex')).buffer));
}

/** Collects the refusals for a version entry. */
export class OldRefusals {
  /** The posts that newer rules would pay at once. If there are too many, no post pays without a hold. */
  private readonly payable = new Set<string>();
  /** The other posts pay only if their hold still arrives, so the newest ones get the room that is left. */
  private others: string[] = [];
  private refusesAll = false;

  /** @param command a request that rules version 5 has refused; see `isForLackOfHold` */
  addRequest(command: Command | undefined, result = ResultCode.PENDING_TRANSFER_NOT_FOUND): void {
    if (!isForcedPost(command)) return;
    const hadEnded = result !== ResultCode.PENDING_TRANSFER_NOT_FOUND;
    // The state shows that a hold has ended, unless an earlier transfer of the refused transaction had ended it.
    if (hadEnded && !command.group?.index) return;
    const key = Buffer.from(idFieldsOf(command.id).id.words.slice().buffer).toString('hex');
    if (hadEnded || (command.debit && command.credit && command.amount)) this.addFacts({ oldRefusals: [key] });
    else if (this.others.push(key) >= 2 * MAX_OLD_REFUSALS) this.others = this.others.slice(-MAX_OLD_REFUSALS);
  }

  addFacts({ oldRefusals = [], refusesUnheldPosts = false }: RefusalFacts): void {
    for (const key of oldRefusals) if (this.payable.size <= MAX_OLD_REFUSALS) this.payable.add(key);
    this.refusesAll ||= refusesUnheldPosts || this.payable.size > MAX_OLD_REFUSALS;
  }

  get isEmpty(): boolean {
    return !this.refusesAll && this.payable.size + this.others.length === 0;
  }

  get facts(): RefusalFacts {
    const keys = new Set([...this.payable, ...this.others.toReversed()]);
    return { oldRefusals: [...keys].slice(0, MAX_OLD_REFUSALS), refusesUnheldPosts: this.refusesAll };
  }
}
