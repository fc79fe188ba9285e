/** Keeps a restore from bringing back the access keys that were revoked after the restore point. */
import { randomBytes } from 'node:crypto';
import type { Command } from '../ledger/commands/commands';
import { KEY_HASH_BYTES } from '../ledger/metadata/access-rules';
import type { AccessKey } from '../ledger/metadata/access-table';
import type { LedgerReader } from '../ledger/reader';

export interface RestoredKey {
  readonly name: string;
  readonly isRevoked: boolean;
}

/** Later keys and policies are not carried over, because the restore may be meant to undo an intruder's changes. */
export class RestoredKeys {
  private stored: readonly AccessKey[] = [];
  private hasPolicy = false;
  private readonly revoked = new Set<string>();

  /** Keeps what is needed of the state at the restore point. */
  read(reader: Pick<LedgerReader, 'accessKeys' | 'accessPolicy'>): void {
    this.stored = reader.accessKeys();
    this.hasPolicy = reader.accessPolicy() !== '';
  }

  /** @param later the system commands after the restore point, which are read only if there is a key */
  async findRevoked(later: AsyncIterable<Command> | Iterable<Command>): Promise<void> {
    if (this.stored.length === 0) return;
    const hashes = new Map(this.stored.map(({ name, hash }) => [name, hash]));
    for await (const command of later) {
      if (command.kind === 'revoke_access_key' && hashes.has(command.name)) this.revoked.add(command.name);
      // A node undoes the revocation of the last admin's key by creating the same key again.
      if (command.kind === 'create_access_key' && hashes.get(command.name)?.equals(command.hash))
        this.revoked.delete(command.name);
    }
  }

  get keys(): RestoredKey[] {
    return this.stored.map(({ name }) => ({ name, isRevoked: this.revoked.has(name) }));
  }

  /** The commands to append to the log of group 0. */
  commands(): Command[] {
    const revocations = [...this.revoked].map((name): Command => ({ kind: 'revoke_access_key', name }));
    const [first] = this.stored;
    if (!first || this.hasPolicy || this.revoked.size < this.stored.length) return revocations;
    // A cluster with neither keys nor a policy admits anonymous callers, so it gets a key that nobody has.
    const { name, createdBy } = first;
    return [...revocations, { kind: 'create_access_key', name, hash: randomBytes(KEY_HASH_BYTES), createdBy }];
  }
}
