import { OutcomeFlag } from '../records/outcome-row';
import { type AccountFields, type TransferFields } from '../codecs/transfer-fields';
import { type LedgerEntry } from '../tables/ledger-table';
import { type Tables } from '../tables/tables';
import { type ApplyContext } from '../rules/apply-context';
import { PARTITION_GUARANTEES_VERSION } from '../commands/versions';

/**
 * Keeps a refused cross-partition transfer from opening an account. A step has to put its amount on hold before the
 * other partitions have checked the transfer, so a new account is at first only provisional:
 *
 * - The first transfer that is accepted on the account confirms it. That record counts as the one that opened it.
 * - If all its transfers are cancelled instead, the account has nothing on hold any more, and is then abandoned. It
 *   cannot be found by name or handle, and its name is free again; see `AccountTable.isAbandoned`.
 * - Until then, any command whose result depends on whether the account exists has to wait.
 */
export class ProvisionalAccounts {
  constructor(private readonly tables: Tables) {}

  /** Marks an account that a step has just opened. Returns false under rules that have no provisional accounts. */
  mark(handle: number): boolean {
    const { accounts, journal, rulesVersion } = this.tables;
    if (rulesVersion < PARTITION_GUARANTEES_VERSION) return false;
    if (!journal.isRecording) accounts.unindexAbandonedNamesake(handle);
    accounts.setProvisional(handle);
    return true;
  }

  /** Confirms the account of an accepted transfer. Returns whether the account was provisional. */
  confirm(handle: number, { offset, time }: ApplyContext): boolean {
    const { accounts, journal } = this.tables;
    if (!accounts.isProvisional(handle)) return false;
    journal.saveRow(accounts.hot, handle);
    journal.saveRow(accounts.cold, handle);
    accounts.confirm(handle, offset, time);
    return true;
  }

  /**
   * Whether the account is provisional, and belongs to a request other than the given transaction. A dry run cannot
   * wait for that request, so it treats the account as open.
   * @param transaction the id of a cross-partition transaction, or an empty string
   */
  isInDoubt(handle: number, transaction = ''): boolean {
    const { accounts, crossTransfers, isDryRun } = this.tables;
    if (!accounts.isProvisional(handle) || isDryRun) return false;
    if (transaction === '') return true;
    const holders = [crossTransfers.outgoingHolds.of(handle), crossTransfers.incomingReservations.of(handle)];
    return !holders.some((holds) => [...holds.values()].includes(transaction));
  }

  /**
   * Whether a transfer has to wait for a provisional account. It need not wait if it would open the account in the same
   * way itself, so that concurrent payments to a new account do not block each other.
   * @param ledger the ledger that the transfer names
   * @param isStep whether the transfer takes the steps of a cross-partition transfer
   */
  blocks(
    handle: number,
    fields: TransferFields,
    account: AccountFields,
    ledger: LedgerEntry | undefined,
    isStep: boolean,
  ): boolean {
    const { accounting, accounts } = this.tables;
    if (!accounts.isProvisional(handle)) return false;
    if (ledger?.number === accounts.ledgerOf(handle) && account.hasName && !fields.hasReference) {
      const { isAllowed, autoOpen, limits } = accounting.openingPolicy(ledger, accounts.name(handle));
      if (isAllowed && autoOpen && limits === accounts.limitsOf(handle)) return false;
    }
    return this.isInDoubt(handle, isStep ? fields.transactionId : '');
  }
}

/** Returns the outcome flag of a step that starts one side of a transfer, if the rules have that flag. */
export function hiddenStepFlag({ rulesVersion }: Tables): number {
  return rulesVersion >= PARTITION_GUARANTEES_VERSION ? OutcomeFlag.HIDDEN_STEP : 0;
}
