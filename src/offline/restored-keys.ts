/** Keeps a restore from bringing back the access that was withdrawn after the restore point. */
import { randomBytes } from 'node:crypto';
import type { Command } from '../ledger/commands/commands';
import { KEY_HASH_BYTES, POLICY_MAX_BYTES } from '../ledger/metadata/access-rules';
import type { AccessKey } from '../ledger/metadata/access-table';
import type { LedgerReader } from '../ledger/reader';

export interface RestoredKey {
  readonly name: string;
  readonly isRevoked: boolean;
}

type KeyName = Pick<AccessKey, 'name' | 'createdBy'>;

/** Later keys are not carried over, because the restore may be meant to undo an intruder's changes. */
export class RestoredKeys {
  private stored: readonly AccessKey[] = [];
  private storedPolicy = '';
  private policy = '';
  private readonly revoked = new Set<string>();
  /** The keys with new names that were created after the restore point, by name. */
  private readonly later = new Map<string, KeyName>();

  /** Keeps what is needed of the state at the restore point. */
  read(reader: Pick<LedgerReader, 'accessKeys' | 'accessPolicy'>): void {
    this.stored = reader.accessKeys();
    this.storedPolicy = reader.accessPolicy();
    this.policy = this.storedPolicy;
  }

  /** @param commands the system commands after the restore point */
  async readLater(commands: AsyncIterable<Command> | Iterable<Command>): Promise<void> {
    const hashes = new Map(this.stored.map(({ name, hash }) => [name, hash]));
    for await (const command of commands) {
      if (command.kind === 'set_access_policy' && Buffer.byteLength(command.policy) <= POLICY_MAX_BYTES)
        this.policy = command.policy;
      if (command.kind === 'revoke_access_key' && hashes.has(command.name)) this.revoked.add(command.name);
      if (command.kind !== 'create_access_key') continue;
      const { name, hash, createdBy } = command;
      // A node undoes the revocation of the last admin's key by creating the same key again.
      if (hashes.get(name)?.equals(hash)) this.revoked.delete(name);
      else if (!hashes.has(name)) this.later.set(name, { name, createdBy });
    }
  }

  get keys(): RestoredKey[] {
    return this.stored.map(({ name }) => ({ name, isRevoked: this.revoked.has(name) }));
  }

  get hasNewerPolicy(): boolean {
    return this.policy !== this.storedPolicy;
  }

  /** Whether the restored cluster has keys or a policy. */
  get hasCredentials(): boolean {
    return this.policy !== '' || this.stored.length > 0 || this.later.size > 0;
  }

  /** The commands to append to the log of group 0. */
  commands(): Command[] {
    const { policy, stored, later, revoked } = this;
    const commands = [...revoked].map(revocation);
    if (this.hasNewerPolicy) commands.push({ kind: 'set_access_policy', policy });
    // A revoked key keeps its name. Otherwise a certificate with that name would get the key's permissions.
    for (const key of later.values())
      if (policy.includes(key.name)) commands.push(uselessKey(key), revocation(key.name));
    // A cluster with neither keys nor a policy admits anonymous callers, so it gets a key that nobody has.
    const first = stored[0] ?? later.values().next().value;
    return first && policy === '' && revoked.size === stored.length ? [...commands, uselessKey(first)] : commands;
  }
}

function revocation(name: string): Command {
  return { kind: 'revoke_access_key', name };
}

function uselessKey({ name, createdBy }: KeyName): Command {
  return { kind: 'create_access_key', name, hash: randomBytes(KEY_HASH_BYTES), createdBy };
}
