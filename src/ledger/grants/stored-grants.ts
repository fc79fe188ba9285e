/**
 * Stores grants as notes of accounts. A grant has its terms, and an owner has a list of its grants in spending order. The
 * list is pruned whenever a grant is added, so the cost of a send does not grow with the grants that have expired. The
 * notes have names instead of handles, because the coordinator copies them to a ledger with other handles.
 *
 * Both notes consist of entries: f64 expiry in µs (infinite for none), u8 priority, u8 length of a name, and the name.
 */
import { textOf } from '../codecs/message-fields';
import { KEPT_GRANTS_VERSION, NAMED_EXPIRY_VERSION } from '../commands/versions';
import { NoteKind, noteKey } from '../tables/note-table';
import { type Tables } from '../tables/tables';
import { type GrantTerms, type ListedGrant, MAX_GRANTS, MAX_INACTIVE_GRANTS } from './grant-terms';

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

/**
 * Whether the account is a grant whose expiry stops a request that names it as a payer.
 * @param usedAt the request's time, or its effective time if that is earlier
 */
export function isExpiredGrant(tables: Tables, handle: number, usedAt: number): boolean {
  if (tables.rulesVersion < NAMED_EXPIRY_VERSION) return false;
  const bytes = findNote(tables, NoteKind.GRANT_TERMS, handle);
  return bytes !== undefined && bytes.readDoubleLE(At.EXPIRY) <= usedAt;
}

/** Returns the handle of a grant's owner, or 0 for any other account. */
export function ownerOfGrant(tables: Tables, handle: number): number {
  const terms = termsOfGrant(tables, handle);
  return terms === undefined ? 0 : tables.accounts.findText(terms.owner);
}

/** Returns the grants in the owner's list that have not expired at `time`, in spending order. */
export function unexpiredGrants(tables: Tables, owner: number, time: number): ListedGrant[] {
  return entriesIn(findNote(tables, NoteKind.OWNED_GRANTS, owner), time);
}

/** Decodes the entries of a note that have not expired at `time`. */
export function entriesIn(bytes: Buffer | undefined, time = -Infinity): ListedGrant[] {
  const grants: ListedGrant[] = [];
  if (bytes === undefined) return grants;
  for (let at = 0; at < bytes.length; at += At.NAME + (bytes[at + At.LENGTH] as number))
    if (bytes.readDoubleLE(at + At.EXPIRY) > time) grants.push(entryAt(bytes, at));
  return grants;
}

/** Returns the owner's whole list, in spending order. */
export function storedGrants(tables: Tables, owner: number): ListedGrant[] {
  return unexpiredGrants(tables, owner, -Infinity);
}

/**
 * Returns the grants that may pay in a send, in spending order.
 * @param usedAt see `grantTimeOf`
 */
export function grantsAt(tables: Tables, owner: number, time: number, usedAt = time): ListedGrant[] {
  return unexpiredGrants(tables, owner, tables.rulesVersion < KEPT_GRANTS_VERSION ? time : Math.min(time, usedAt));
}

/** Returns the names of an owner and of the grants in its list, given any of them. Other accounts have no family. */
export function familyOf(tables: Tables, handle: number): string[] {
  const owner = ownerOfGrant(tables, handle) || handle;
  const names = storedGrants(tables, owner).map(({ name }) => name);
  return names.length === 0 && owner === handle ? names : [tables.accounts.name(owner), ...names];
}

export function isUnexpired(grant: Pick<GrantTerms, 'expiresAt'>, time: number): boolean {
  return expiryOf(grant) > time;
}

/** Whether the owner may get another open grant with these terms. */
export function hasRoomFor(tables: Tables, terms: GrantTerms, time: number): boolean {
  const { accounts, rulesVersion } = tables;
  if (!isUnexpired(terms, time)) return true;
  const unexpired = unexpiredGrants(tables, accounts.findText(terms.owner), time);
  if (unexpired.length < MAX_GRANTS) return true;
  if (rulesVersion < KEPT_GRANTS_VERSION) return false;
  return unexpired.filter(({ name }) => !accounts.isClosed(accounts.findText(name))).length < MAX_GRANTS;
}

/** Makes an account that was just opened a grant. */
export function storeGrant(tables: Tables, handle: number, terms: GrantTerms, time: number): void {
  tables.notes.add(NoteKind.GRANT_TERMS, noteKey(handle), encodeEntry({ ...terms, name: terms.owner }));
  if (isUnexpired(terms, time) || tables.rulesVersion >= KEPT_GRANTS_VERSION) listGrant(tables, handle, terms, time);
}

/** Adds a grant to its owner's list, unless it is there. */
export function listGrant(tables: Tables, handle: number, terms: GrantTerms, time: number): void {
  const { accounts, notes } = tables;
  const [owner, added] = [accounts.findText(terms.owner), { ...terms, name: accounts.name(handle) }];
  const keepsExpired = tables.rulesVersion >= KEPT_GRANTS_VERSION;
  const grants = keepsExpired ? storedGrants(tables, owner) : unexpiredGrants(tables, owner, time);
  if (grants.some(({ name }) => name === added.name)) return;
  const follows = (other: ListedGrant): boolean => {
    if (other.priority !== added.priority) return other.priority < added.priority;
    if (other.expiresAt !== added.expiresAt) return expiryOf(other) < expiryOf(added);
    return !keepsExpired || accounts.offset(accounts.findText(other.name)) <= accounts.offset(handle);
  };
  grants.splice(grants.findLastIndex(follows) + 1, 0, added);
  const kept = keepsExpired ? pruned(tables, grants, added, time) : grants;
  notes.add(NoteKind.OWNED_GRANTS, noteKey(owner), Buffer.concat(kept.map(encodeEntry)));
}

/**
 * Drops the expired and closed grants beyond their limit. Those that can pay nothing go first and debts last, and
 * otherwise the earliest expiry does. A grant that was just added stays, because it cannot have been funded yet.
 */
function pruned({ accounts }: Tables, grants: ListedGrant[], added: ListedGrant, time: number): ListedGrant[] {
  if (grants.length <= MAX_INACTIVE_GRANTS) return grants;
  const inactive = grants
    .map((grant) => ({ grant, handle: accounts.findText(grant.name) }))
    .filter(({ grant, handle }) => !isUnexpired(grant, time) || accounts.isClosed(handle));
  if (inactive.length <= MAX_INACTIVE_GRANTS) return grants;
  const worthOf = (handle: number): number => {
    const posted = accounts.creditsPosted(handle) - accounts.debitsPosted(handle);
    if (posted < accounts.debitsPending(handle)) return 2;
    return !accounts.isClosed(handle) && posted + accounts.creditsPending(handle) > 0n ? 1 : 0;
  };
  const candidates = inactive
    .filter(({ grant }) => grant !== added)
    .map(({ grant, handle }) => ({ grant, worth: worthOf(handle), expiry: grant.expiresAt ?? Number.MAX_VALUE }))
    .sort((a, b) => a.worth - b.worth || a.expiry - b.expiry);
  const dropped = new Set(candidates.slice(0, inactive.length - MAX_INACTIVE_GRANTS).map(({ grant }) => grant));
  return grants.filter((grant) => !dropped.has(grant));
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
