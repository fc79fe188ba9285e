import { AccountingRules } from '../accounting/accounting-rules';
import { SplitRules } from '../splits/split-rules';
import { type Tables } from '../tables/tables';
import { AccountRules } from './account-rules';
import { Posting } from './posting';
import { TransactionRules } from './transaction-rules';
import { TransferRules } from './transfer-rules';

/** The rules for accounts and everything that moves money. They decide on one state, and know nothing of partitions. */
export class MoneyRules {
  readonly posting: Posting;
  readonly accounts: AccountRules;
  readonly accounting: AccountingRules;
  readonly transfers: TransferRules;
  readonly transactions: TransactionRules;
  readonly splits: SplitRules;

  constructor(tables: Tables) {
    this.posting = new Posting(tables);
    this.accounts = new AccountRules(tables);
    this.accounting = new AccountingRules(tables);
    this.transfers = new TransferRules(tables, this.accounts, this.posting);
    this.transactions = new TransactionRules(tables, this.transfers);
    this.splits = new SplitRules(tables, this.transfers, this.transactions);
  }
}
