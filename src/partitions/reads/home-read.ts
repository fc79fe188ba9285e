/** Looks up a transfer or transaction without involving the partitions that have no part in it. */
import { type ReadPort } from '../../group/node-port';
import { homeOfId } from '../../ledger/commands/id-placement';
import { type TransferId } from '../../ledger/commands/identifiers';
import { type LedgerReader, type SendGrants, type TransactionView, type TransferView } from '../../ledger/reader';
import { NO_PARTS, type OldestPosts, type PartsPage } from '../../ledger/transfer-parts';
import { type PartitionStates } from '../ledger-reader';
import { type PartitionSet } from '../partition-set';
import { AccountsPort } from './accounts-port';
import { CommittedView } from './committed-view';

/**
 * Returns a port that reads the id's home, and reads all partitions only if the home does not have everything.
 * Partition 0 is always read, because it has the policy and the commit points of rounds.
 */
export function homeFirstPort(set: PartitionSet, id: TransferId): ReadPort {
  const home = homeOfId(id, set.combinedReader.placement);
  const homePort = new AccountsPort(set, home === 0 ? [0] : [0, home], undefined, () => new HomeView(set.states, home));
  return {
    async read(consistency, timeoutMs, read, caller) {
      const deadline = set.time.now() + timeoutMs;
      const tryRead = (view: LedgerReader) => (view as HomeView).answer(read);
      const { value: answer, position } = await homePort.read(consistency, timeoutMs, tryRead, caller);
      if (answer) return { value: answer.value, position };
      return new AccountsPort(set, set.all).read(consistency, Math.max(1, deadline - set.time.now()), read, caller);
    },
  };
}

/**
 * Shows the transfers whose accounts are both in one partition. Their posts and reversals have the same accounts, so
 * they are in that partition too.
 */
class HomeView extends CommittedView {
  private needsOthers = false;

  constructor(
    source: PartitionStates,
    private readonly home: number,
  ) {
    super(source);
  }

  /** Returns undefined if `read` has looked up anything else, in which case its result or error means nothing. */
  answer<T>(read: (reader: LedgerReader) => T): { readonly value: T } | undefined {
    try {
      const value = read(this);
      return this.needsOthers ? undefined : { value };
    } catch (error) {
      if (!this.needsOthers) throw error;
      return undefined;
    }
  }

  override transferById(id: TransferId, parts?: PartsPage): TransferView | undefined {
    const found = this.inFlightIn(this.home).isUsed(id, false) ? super.transferById(id, parts) : undefined;
    if (found && this.isLocal(found)) return found;
    this.needsOthers = true;
    return undefined;
  }

  override transactionById(id: TransferId, parts?: PartsPage | OldestPosts): TransactionView | undefined {
    const found = this.inFlightIn(this.home).isUsed(id, true) ? super.transactionById(id, parts) : undefined;
    if (found?.members.every(({ transfer }) => this.isLocal(transfer))) return found;
    this.needsOthers = true;
    return undefined;
  }

  override grantsOfSend(id: TransferId): SendGrants | undefined {
    return this.transactionById(id, NO_PARTS) && super.grantsOfSend(id, [this.home]);
  }

  protected override likelyPartitionOf(): number {
    return this.home;
  }

  protected override noteIfUndelivered(id: string): void {
    super.noteIfUndelivered(id, [this.home]);
  }

  /** What is not found here is left to the read of all partitions, which waits if it has to. */
  protected override noteIfInFlight(): undefined {
    return undefined;
  }

  private isLocal({ crossTransfer, debitAccount, creditAccount }: TransferView): boolean {
    return !crossTransfer && [debitAccount, creditAccount].every((name) => this.partitionOf(name) === this.home);
  }
}
