import { AccountingRules } from '../accounting/accounting-rules';
import { type Command } from '../commands/commands';
import { type AccountRules } from '../rules/account-rules';
import { type MoneyRules } from '../rules/money-rules';
import { Posting } from '../rules/posting';
import { type TransactionRules } from '../rules/transaction-rules';
import { type Tables } from '../tables/tables';
import { CrossTransferRules } from './cross-transfer-rules';
import { LegacyAccountRules } from './legacy-account-rules';
import { LegacySplitRules } from './legacy-split-rules';
import { LegacyTransactionRules } from './legacy-transaction-rules';
import { LegacyTransferRules } from './legacy-transfer-rules';

/**
 * The rules of versions 1 to 4. The decisions of everything in this folder are frozen, including their mistakes,
 * because old logs must replay identically.
 */
export class LegacyRules implements MoneyRules {
  readonly posting: Posting;
  readonly accounts: AccountRules;
  readonly accounting: AccountingRules;
  readonly transfers: LegacyTransferRules;
  readonly transactions: TransactionRules;
  readonly splits: LegacySplitRules;
  readonly crossTransfers: CrossTransferRules;

  constructor(tables: Tables) {
    this.posting = new Posting(tables);
    this.accounts = new LegacyAccountRules(tables);
    this.accounting = new AccountingRules(tables);
    this.transfers = new LegacyTransferRules(tables, this.accounts, this.posting);
    this.transactions = new LegacyTransactionRules(tables, this.transfers);
    this.splits = new LegacySplitRules(tables, this.transfers, this.transactions);
    this.crossTransfers = new CrossTransferRules(tables, this.accounts, this.posting, this.transfers);
  }
}

/** Whether a router of version 4 has prepared the split for several partitions. */
export function isLegacySplit(command: Command | undefined): boolean {
  return command?.kind === 'split' && (command.request?.partitions ?? command.request?.resultWithoutLegs) !== undefined;
}
