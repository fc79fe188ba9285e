/**
 * Stores grants as notes of accounts. A grant has its terms, and an owner has the grants that were unexpired when the
 * last one was opened, in spending order. So the cost of a send does not grow with the grants that have expired. The
 * notes have names instead of handles, because the coordinator copies them to a ledger with other handles.
 *
 * Both notes consist of entries: f64 expiry in µs (infinite for none), u8 priority, u8 length of a name, and the name.
 */
import { textOf } from '../codecs/message-fields';
import { NoteKind, noteKey } from '../tables/note-table';
import { type Tables } from '../tables/tables';
import { type GrantTerms, type ListedGrant } from './grant-terms';

const At = { EXPIRY: 0, PRIORITY: 8, LENGTH: 9, NAME: 10 } as const;

/** Reused, because every view of an account asks for its terms. */
const lookupKey = noteKey(0);

/** Returns undefined unless the account is a grant. */
export function termsOfGrant(tables: Tables, handle: number): GrantTerms | undefined {
  const bytes = findNote(tables, NoteKind.GRANT_TERMS, handle);
  if (bytes === undefined) return undefined;
  const { name: owner, expiresAt, priority } = entryAt(bytes, 0);
  return { owner, expiresAt, priority };
}

/** Returns the owner's grants that have not expired at `time`, in spending order. */
export function unexpiredGrants(tables: Tables, owner: number, time: number): ListedGrant[] {
  const bytes = findNote(tables, NoteKind.OWNED_GRANTS, owner);
  const grants: ListedGrant[] = [];
  if (bytes === undefined) return grants;
  for (let at = 0; at < bytes.length; at += At.NAME + (bytes[at + At.LENGTH] as number))
    if (bytes.readDoubleLE(at + At.EXPIRY) > time) grants.push(entryAt(bytes, at));
  return grants;
}

export function isUnexpired(grant: Pick<GrantTerms, 'expiresAt'>, time: number): boolean {
  return expiryOf(grant) > time;
}

/** Makes an account that was just opened a grant. */
export function storeGrant(tables: Tables, handle: number, terms: GrantTerms, time: number): void {
  const { accounts, notes } = tables;
  notes.add(NoteKind.GRANT_TERMS, noteKey(handle), encodeEntry({ ...terms, name: terms.owner }));
  if (!isUnexpired(terms, time)) return;
  const owner = accounts.findText(terms.owner);
  const grants = unexpiredGrants(tables, owner, time);
  const position = grants.findLastIndex((other) => !isSpentBefore(terms, other)) + 1;
  grants.splice(position, 0, { ...terms, name: accounts.name(handle) });
  notes.add(NoteKind.OWNED_GRANTS, noteKey(owner), Buffer.concat(grants.map(encodeEntry)));
}

function isSpentBefore(grant: GrantTerms, other: ListedGrant): boolean {
  return grant.priority === other.priority ? expiryOf(grant) < expiryOf(other) : grant.priority < other.priority;
}

function expiryOf({ expiresAt }: Pick<GrantTerms, 'expiresAt'>): number {
  return expiresAt ?? Infinity;
}

function findNote({ notes }: Tables, kind: NoteKind, handle: number): Buffer | undefined {
  lookupKey[0] = handle;
  return notes.find(kind, lookupKey);
}

function encodeEntry(entry: ListedGrant): Buffer {
  const length = Buffer.byteLength(entry.name);
  const bytes = Buffer.allocUnsafe(At.NAME + length);
  bytes.writeDoubleLE(expiryOf(entry), At.EXPIRY);
  bytes.writeUInt8(entry.priority, At.PRIORITY);
  bytes.writeUInt8(length, At.LENGTH);
  bytes.write(entry.name, At.NAME);
  return bytes;
}

function entryAt(bytes: Buffer, at: number): ListedGrant {
  const expiry = bytes.readDoubleLE(at + At.EXPIRY);
  return {
    name: textOf(bytes, at + At.NAME, at + At.NAME + bytes.readUInt8(at + At.LENGTH)),
    expiresAt: expiry === Infinity ? undefined : expiry,
    priority: bytes.readUInt8(at + At.PRIORITY),
  };
}
