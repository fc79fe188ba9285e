import { type OpenAccountCommand, type UpdateAccountCommand } from '../commands/commands';
import { ResultCode } from '../commands/result-codes';
import { AccountRules, isValidOpening, isValidUpdate } from '../rules/account-rules';
import { type ApplyContext } from '../rules/apply-context';
import { ProvisionalAccounts } from './provisional-accounts';

/** The rules for accounts in versions 1 to 4, in which a command waits for a provisional account. */
export class LegacyAccountRules extends AccountRules {
  private readonly provisional = new ProvisionalAccounts(this.tables);

  override openAccount(command: OpenAccountCommand, context: ApplyContext): void {
    if (this.provisional.isInDoubt(this.find(command)) && isValidOpening(command, Buffer.from(command.name)))
      context.writeResult(ResultCode.PARTITION_UNAVAILABLE);
    else super.openAccount(command, context);
  }

  override updateAccount(command: UpdateAccountCommand, context: ApplyContext): void {
    if (isValidUpdate(command) && this.provisional.isInDoubt(this.find(command.account)))
      context.writeResult(ResultCode.PARTITION_UNAVAILABLE);
    else super.updateAccount(command, context);
  }
}
