import { isReservedName } from '../../placement/account-placement';
import { type AccountRef } from '../commands/commands';
import { type TransferId, formatId } from '../commands/identifiers';
import { type Delivery, type LockRowsCommand } from '../commands/round-commands';
import { idFieldsOf, type IdSource } from '../codecs/transfer-fields';
import { type InFlightReader } from '../in-flight-reader';
import { hasLegacyInFlight } from '../locks/conflicts';
import { accountLockKey } from '../locks/lock-keys';
import { type Claim, findClaim } from '../tables/claim-rows';
import { claimOfOtherKind, isCrossTransactionId, isUsedByOtherKind } from '../tables/id-kinds';
import { findIncomingTransfer } from '../tables/incoming-transfer';
import {
  accountsToCompare,
  type ChartLimits,
  changesLockedLimits,
  MAX_COMPARED_ACCOUNTS,
} from '../tables/locked-settings';
import { NoteKind } from '../tables/note-table';
import { type OldAnswer, oldAnswerOf } from '../tables/old-refusals';
import { type RoundTable } from '../tables/round-table';
import { type Tables } from '../tables/tables';
import { TransferExtras } from '../tables/transfer-extras';
import { membersOf } from '../transaction-views';
import { type DeliveredChanges, changesOf } from './delivered-changes';
import { type AccountCopy, type TransferCopy, copyAccount, copyTransfer } from './row-copies';
import { TRANSACTION_NOTE_CODEC, type TransactionNote, noteOfTransaction } from './transaction-note';
import { incomingHoldsOf } from '../locks/held-credits';
import { findChange } from '../rules/change-keys';
import { EXCLUSIVE_IDS_VERSION, VERSIONED_ROUNDS_VERSION } from '../commands/versions';

export interface RoundStatus
  extends
    Pick<LockRowsCommand, 'epoch' | 'sequence'>,
    Pick<RoundTable, 'applied' | 'usedStarts' | 'firstOffset' | 'hasLocks'> {
  /** The time of the last batch, in microseconds. */
  readonly time: number;
  readonly nextOffset: number;
  /** Equal in two partitions if they have the same rules, ledgers, charts and closed periods. */
  readonly setup: string;
  readonly hasTransfersInFlight: boolean;
  readonly hasLegacyInFlight: boolean;
  /** See RoundTable. */
  readonly refusedDelivery: number;
}

/** What a partition knows about an id. */
export interface IdState<Stored> {
  readonly stored?: Stored | undefined;
  readonly claim?: Claim | undefined;
  readonly isInFlight?: boolean;
  /** Without `stored`: whether the other kind of request has used or claimed the id here, or is in flight with it. */
  readonly hasOtherKind?: boolean;
  /** Accompanies `legacy`. */
  readonly old?: OldTransaction;
}

/** What one partition has stored about a cross-partition transaction of rules version 3 or 4. */
export interface OldTransaction {
  /** The encoded notes TRANSACTION_REFUSAL and SPLIT. */
  readonly refusal: Buffer | undefined;
  readonly split: Buffer | undefined;
  /** The row that each payer's partition has if the payers were in several. */
  readonly row: TransactionNote | undefined;
  /** The number of transfers, or 0 if their places were not recorded. */
  readonly size: number;
}

/** `legacy` stands for a cross-partition transaction of rules version 3 or 4. */
export type TransactionCopy = 'legacy' | { readonly note: TransactionNote; readonly split: Buffer | undefined };

/** The public interface of RoundReader. Partitions on other nodes implement it too. */
export type RoundView = Pick<RoundReader, keyof RoundReader>;

/** Read access to a partition for the coordinator, and for reads that overlap its rounds. */
export class RoundReader {
  private setup = { changes: -1, text: '' };

  constructor(
    private readonly tables: Tables,
    private readonly inFlight: InFlightReader,
  ) {}

  status(): RoundStatus {
    const { tables } = this;
    const { locks, applied, usedStarts, firstOffset, hasLocks } = tables.rounds;
    let hasTransfersInFlight = false;
    for (const { decision } of tables.crossTransfers.open()) if ((hasTransfersInFlight = decision === undefined)) break;
    return {
      epoch: locks.epoch,
      sequence: locks.sequence,
      applied,
      usedStarts,
      firstOffset,
      hasLocks,
      time: tables.lastTime,
      nextOffset: tables.nextOffset,
      setup: this.setupText(),
      hasTransfersInFlight,
      hasLegacyInFlight: hasLegacyInFlight(tables),
      refusedDelivery: tables.rounds.refusedDelivery,
    };
  }

  /** In partition 0: the coordinator's epoch, and the last delivery to each partition. */
  decisions(): { readonly epoch: number; readonly deliveries: readonly Delivery[] } {
    const { epoch, deliveries } = this.tables.rounds;
    return { epoch, deliveries: [...deliveries.values()] };
  }

  /** In partition 0: what the last delivery to a partition changes there. */
  lastChanges(partition: number): DeliveredChanges | undefined {
    const delivery = this.tables.rounds.deliveries.get(partition);
    return delivery && changesOf(delivery, this.tables.ledgers);
  }

  /** Whether a round may change the account. Any round may change an in-transit account. */
  isLocked(name: string): boolean {
    const { rounds } = this.tables;
    return rounds.hasLocks && (isReservedName(name) || rounds.useOf(accountLockKey(name)) !== undefined);
  }

  account(ref: AccountRef): AccountCopy | undefined {
    const { accounts } = this.tables;
    const handle = 'name' in ref ? accounts.findText(ref.name) : accounts.findHandle(ref.handle, 0);
    return handle === 0 ? undefined : copyAccount(this.tables, handle, 'name' in ref ? ref.name : undefined);
  }

  /** See `findChange`. This query and the next two require rules version 6. */
  change(key: string): string | undefined {
    return findChange(this.tables, key);
  }

  hasIncomingHolds(): boolean {
    return this.tables.crossTransfers.hasIncomingHolds;
  }

  incomingHolds(handle: number): ReadonlyMap<number, readonly number[]> {
    return incomingHoldsOf(this.tables, handle);
  }

  /** See `changesLockedLimits`. This query requires rules version 7. */
  changesLockedLimits(ledger: string, chart: ChartLimits): boolean {
    return changesLockedLimits(this.tables, ledger, chart);
  }

  /** See `accountsToCompare`. This query requires rules version 9. */
  countAccountsToCompare(ledger: string, chart: ChartLimits): number {
    return accountsToCompare(this.tables, ledger, chart, MAX_COMPARED_ACCOUNTS + 1).length;
  }

  /** See `oldAnswerOf`. This query requires rules version 7. */
  oldAnswer(post: TransferId): OldAnswer | undefined {
    return oldAnswerOf(this.tables, idFieldsOf(post).id.words);
  }

  /** Whether the payer's side of each of these cross-partition holds is open. */
  areHoldsOpen(starts: readonly number[]): boolean {
    return starts.every((start) => this.tables.crossTransfers.hasPayerHold(start));
  }

  transfer(transferId: TransferId): IdState<TransferCopy> {
    const { transfers } = this.tables;
    const { source, id } = idFieldsOf(transferId);
    const row = transfers.find(transfers.hashOf(id.words, 0), source, id);
    if (row >= 0) return { stored: copyTransfer(this.tables, row) };
    return {
      claim: findClaim(transfers, id, false),
      isInFlight: this.inFlight.isInFlight(transferId, false),
      hasOtherKind: this.hasOtherKind(transferId, { source, id }, false),
    };
  }

  /** Returns the payee's side of a transfer. */
  incoming(id: TransferId, from: number, start: number): TransferCopy | undefined {
    const row = findIncomingTransfer(this.tables.transfers, from, start, Buffer.from(formatId(id)));
    return row < 0 ? undefined : copyTransfer(this.tables, row);
  }

  transaction(transactionId: TransferId): IdState<TransactionCopy> {
    const { notes, transactions, transfers } = this.tables;
    const { source, id } = idFieldsOf(transactionId);
    const [decided, row] = [notes.find(NoteKind.DECIDED_TRANSACTION, id.words), transactions.find(source, id)];
    const claim = findClaim(transfers, id, true);
    // The coordinator also stores members in partitions that have given the id away.
    const unused = (): IdState<TransactionCopy> => ({
      claim,
      hasOtherKind: this.hasOtherKind(transactionId, { source, id }, true),
    });
    if (!decided && claim?.isElsewhere === true) return unused();
    if (!decided && (isCrossTransactionId(this.tables, id) || this.isMultiPayer(row))) {
      const old = {
        refusal: notes.find(NoteKind.TRANSACTION_REFUSAL, id.words),
        split: notes.find(NoteKind.SPLIT, id.words),
        row: row < 0 ? undefined : noteOfTransaction(this.tables, row),
        size: membersOf(this.tables, transactionId).size,
      };
      return { stored: 'legacy', old };
    }
    const note = decided
      ? TRANSACTION_NOTE_CODEC.decode(decided)
      : row < 0
        ? undefined
        : noteOfTransaction(this.tables, row);
    return note ? { stored: { note, split: notes.find(NoteKind.SPLIT, id.words) } } : unused();
  }

  /** Returns the transfers of a transaction that this partition stores. */
  members(id: TransferId): readonly { readonly index: number; readonly copy: TransferCopy }[] {
    return membersOf(this.tables, id).members.map(({ index, transfer }) => ({
      index,
      copy: copyTransfer(this.tables, transfer),
    }));
  }

  private hasOtherKind(value: TransferId, { source, id }: IdSource, isTransaction: boolean): boolean {
    const { inFlight, tables } = this;
    return (
      tables.rulesVersion >= EXCLUSIVE_IDS_VERSION &&
      (isUsedByOtherKind(tables, source, id, isTransaction) ||
        claimOfOtherKind(tables, id, isTransaction) !== undefined ||
        (isTransaction && inFlight.isInFlight(value, false)))
    );
  }

  private isMultiPayer(transaction: number): boolean {
    const { transactions, transfers } = this.tables;
    if (transaction < 0 || transactions.size(transaction) === 0) return false;
    return transfers.readExtras(transactions.firstRow(transaction), new TransferExtras()).group !== transaction + 1;
  }

  /** Ledgers, revisions and periods only ever grow, so sums are enough to compare them. */
  private setupText(): string {
    const { accounting, ledgers, rulesVersion } = this.tables;
    const changes = accounting.changes + ledgers.count + rulesVersion;
    if (changes === this.setup.changes) return this.setup.text;
    const books = accounting
      .all()
      .reduce((sum, [, { chart, periods }]) => sum + BigInt(chart?.revision ?? 0) + BigInt(periods.length), 0n);
    // A partition cannot apply what newer rules have decided. Older releases compare the text without a version.
    this.setup = {
      changes,
      text: `${ledgers.count} ${books}${rulesVersion < VERSIONED_ROUNDS_VERSION ? '' : ` ${rulesVersion}`}`,
    };
    return this.setup.text;
  }
}
