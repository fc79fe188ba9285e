import { type AccountRef } from '../../ledger/commands/commands';
import { type TransferId, normaliseId } from '../../ledger/commands/identifiers';
import { ResultCode } from '../../ledger/commands/result-codes';
import { invariant } from '../../ledger/invariant';
import {
  type AccountView,
  type LedgerView,
  type SendGrants,
  type TransactionView,
  type TransferView,
} from '../../ledger/reader';
import { type TransferOrigin } from '../../ledger/transfer-origin';
import { type PartsPage } from '../../ledger/transfer-parts';
import { type Ledger } from '../../partitions/ledger';

export type StoredTransfer = TransferView & { readonly origin: TransferOrigin };

const WITH_ORIGIN: PartsPage = { limit: 0, withOrigin: true };

/**
 * Looks up what a record does not say, such as inherited labels and the transfers of other partitions. Use it inside
 * `Ledger.lookUp`. A missing row does not throw, so that one pass asks for all rows that are on other nodes.
 */
export class StoredRows {
  private readonly transactions = new Map<string, readonly StoredTransfer[]>();

  /**
   * @param lastOffset the newest record of `partition` that the lookups are for
   * @param caughtUp the partitions that have applied everything that was committed before that record was read
   * @param awaited collects the partitions whose state may be too old. Unless it stays empty, the answers must be discarded
   */
  constructor(
    private readonly ledger: Ledger,
    private readonly partition: number,
    private readonly lastOffset: number,
    private readonly caughtUp: ReadonlySet<number>,
    readonly awaited = new Set<number>(),
    private readonly parts = WITH_ORIGIN,
  ) {}

  /** Returns the same lookups, which also fill in `origin.changed` for this time. */
  withLabelsAt(labelsAt: number): StoredRows {
    const { ledger, partition, lastOffset, caughtUp, awaited } = this;
    return new StoredRows(ledger, partition, lastOffset, caughtUp, awaited, { ...WITH_ORIGIN, labelsAt });
  }

  /** Finds a transfer that need not exist. */
  find(id: TransferId, partition = this.partition): StoredTransfer | undefined {
    const reader = this.ledger.readerOf(partition);
    const found = reader.transferById(id, this.parts) as StoredTransfer | undefined;
    const isRecent =
      partition === this.partition ? reader.nextOffset > this.lastOffset : found || this.caughtUp.has(partition);
    if (!isRecent) this.awaited.add(partition);
    return found;
  }

  /** Finds the transfer that a record of this partition has stored, if any. This is much slower than `find`. */
  findAt(offset: number): StoredTransfer | undefined {
    const reader = this.ledger.readerOf(this.partition);
    if (reader.nextOffset <= offset) this.awaited.add(this.partition);
    return reader.transferAtOffset(offset, this.parts) as StoredTransfer | undefined;
  }

  /** Finds a transfer that was committed, although its partition may not have stored it yet. */
  expect(id: TransferId, partition = this.partition): StoredTransfer | undefined {
    const found = this.find(id, partition);
    if (!found) this.awaited.add(partition);
    return found;
  }

  /** Finds what a send from grants has stored. Its first record must be one of this partition. */
  grantsOfSend(id: TransferId): SendGrants | undefined {
    const reader = this.ledger.readerOf(this.partition);
    if (reader.nextOffset <= this.lastOffset) this.awaited.add(this.partition);
    return reader.grantsOfSend(id);
  }

  /** Finds an account that was open at this time. One that was opened later must not change an event. */
  accountAt(account: AccountRef, time: number): AccountView | undefined {
    const partition = 'name' in account ? this.ledger.partitionOf(account.name) : this.partition;
    const reader = this.ledger.readerOf(partition);
    const found = 'name' in account ? reader.account(account.name) : reader.accountByHandle(account.handle);
    if (!found && !this.caughtUp.has(partition)) this.awaited.add(partition);
    return found && !found.isProvisional && found.openedAt <= time ? found : undefined;
  }

  /** Finds the ledger that a request of this time has named, or else that of its first open payer. */
  ledgerAt(code: string, payers: readonly string[], time: number): LedgerView | undefined {
    if (code === '') return payers.map((name) => this.accountAt({ name }, time)).find(Boolean)?.ledger;
    const found = this.ledger.readerOf(this.partition).ledger(code);
    if (!found && !this.caughtUp.has(this.partition)) this.awaited.add(this.partition);
    return found && found.createdAt <= time ? found : undefined;
  }

  /** Returns the transfers of a transaction that has one in this partition, in their order. */
  members(id: string): readonly StoredTransfer[] {
    return this.transactions.getOrInsertComputed(id, () => this.readMembers(storedId(id)));
  }

  /** Returns the holds of the same transaction that have expired at the same time as this one, including itself. */
  expiredWith(pending: StoredTransfer, transaction: string): readonly StoredTransfer[] {
    return this.members(transaction).filter(({ hold, debitAccount, origin }) => {
      const isDue = hold?.expiresAt === pending.hold?.expiresAt;
      if (hold?.status !== 'pending') return isDue && origin.hasExpired;
      const partition = this.ledger.partitionOf(debitAccount);
      // A replica that lags may also lack the adjustment that has made the hold due.
      if (isDue || !this.caughtUp.has(partition)) this.awaited.add(partition);
      return false;
    });
  }

  /** Returns the transaction that a transfer refers to. For the refund of a post, that is the transaction of the hold. */
  referencedTransaction(transfer: StoredTransfer): string | undefined {
    const { kind, refersTo, debitAccount, creditAccount, result, offset } = transfer;
    // These refusals precede the search for the referenced transfer, which might be created later.
    if (
      refersTo === undefined ||
      result === ResultCode.DEBIT_ACCOUNT_NOT_FOUND ||
      result === ResultCode.CREDIT_ACCOUNT_NOT_FOUND
    )
      return undefined;
    const referenced = this.find(
      storedId(refersTo),
      this.ledger.partitionOf(kind === 'reversal' ? creditAccount : debitAccount),
    );
    // A forced post can precede its hold, or even name itself.
    if (kind === 'post' && referenced && referenced.offset >= offset) return undefined;
    const refundsPost = kind === 'reversal' && referenced?.kind === 'post';
    return (refundsPost ? this.referencedTransaction(referenced) : undefined) ?? referenced?.group;
  }

  private readMembers(id: TransferId): readonly StoredTransfer[] {
    const partOf = (partition: number): TransactionView | undefined =>
      this.ledger.readerOf(partition).transactionById(id, this.parts);
    const own = partOf(this.partition);
    const members = [...(own?.members ?? [])];
    if (!own) this.awaited.add(this.partition);
    else if (own.result === ResultCode.OK && members.length < own.size) {
      const all = Array.from({ length: this.ledger.partitionCount }, (_, partition) => partition);
      for (const part of all.filter((other) => other !== this.partition).map(partOf))
        if (part?.result === ResultCode.OK) members.push(...part.members);
      if (members.length < own.size) for (const partition of all) this.awaited.add(partition);
    }
    return members.sort((a, b) => a.index - b.index).map(({ transfer }) => transfer as StoredTransfer);
  }
}

export function storedId(text: string): TransferId {
  const id = normaliseId(text);
  invariant(id !== undefined, 'An id that the ledger has stored must be valid.');
  return id;
}
