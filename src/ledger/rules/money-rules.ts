import { AccountingRules } from '../accounting/accounting-rules';
import { type Tables } from '../tables/tables';
import { AccountRules } from './account-rules';
import { CrossTransferRules } from '../legacy/cross-transfer-rules';
import { TransactionRules } from './transaction-rules';
import { PackedRules } from './packed-rules';
import { Posting } from './posting';
import { TransferRules } from './transfer-rules';
import { SplitRules } from '../splits/split-rules';
import { ClaimRules } from '../participant/claim-rules';

/** The rules for accounts and everything that moves money. */
export class MoneyRules {
  readonly accounts: AccountRules;
  readonly accounting: AccountingRules;
  readonly transfers: TransferRules;
  readonly transactions: TransactionRules;
  readonly splits: SplitRules;
  readonly claims: ClaimRules;
  readonly packed: PackedRules;
  readonly crossTransfers: CrossTransferRules;

  constructor(tables: Tables) {
    const posting = new Posting(tables);
    this.accounts = new AccountRules(tables);
    this.accounting = new AccountingRules(tables);
    this.transfers = new TransferRules(tables, this.accounts, posting);
    this.transactions = new TransactionRules(tables, this.transfers);
    this.splits = new SplitRules(tables, this.transfers, this.transactions);
    this.claims = new ClaimRules(tables, this.transfers);
    this.packed = new PackedRules(tables, posting, this.transfers);
    this.crossTransfers = new CrossTransferRules(tables, this.accounts, posting, this.transfers);
  }
}
