import { idFieldsOf } from '../codecs/transfer-fields';
import { type LockRowsCommand } from '../commands/round-commands';
import { type Tables } from '../tables/tables';
import { EVERYTHING_KEY, accountOfLockKey, idOfLockKey } from './lock-keys';

/** The keys of one lock record as handles and hashes, which is how packed rows name their accounts and ids. */
export class LockedRows {
  private readonly handles = new Set<number>();
  private readonly idHashes = new Set<number>();
  /** A later handle may belong to a name that was locked before its account existed. */
  private readonly lastFreeHandle: number;

  /** Don't build this during a dry run, whose handles are given to other names afterwards. */
  constructor(
    { accounts, transfers }: Tables,
    readonly locks: LockRowsCommand,
  ) {
    this.lastFreeHandle = locks.keys.includes(EVERYTHING_KEY) ? 0 : accounts.count;
    for (const key of locks.keys) {
      const [name, id] = [accountOfLockKey(key), idOfLockKey(key)];
      if (name !== undefined) this.handles.add(accounts.findText(name));
      if (id !== undefined) this.idHashes.add(transfers.hashOf(idFieldsOf(id).id.words, 0));
    }
  }

  mayIncludeAccount(handle: number): boolean {
    return handle > this.lastFreeHandle || this.handles.has(handle);
  }

  mayIncludeId(hash: number): boolean {
    return this.idHashes.has(hash);
  }
}
