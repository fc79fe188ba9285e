import { type CrossTransferStep, type FinishCrossTransfersCommand } from '../commands/commands';
import { isValidOrigin } from '../commands/origin-key';
import { type Tables } from '../tables/tables';
import { type AccountRules } from '../rules/account-rules';
import { type ApplyContext } from '../rules/apply-context';
import { CrossTransferPayeeRules } from './cross-transfer-payee-rules';
import { CrossTransferPayerRules } from './cross-transfer-payer-rules';
import { checkDeferredCondition } from './deferred-conditions';
import { type Posting } from '../rules/posting';
import { type LegacyTransferRules } from './legacy-transfer-rules';

/**
 * Rules for cross-partition transfers (src/partitions/cross/cross-transfer.ts describes the protocol). Every step is
 * idempotent, so late or duplicate records change nothing: `start` identifies the transfer, the first decision is
 * final, and each side keeps its result until no more retries are possible.
 */
export class CrossTransferRules {
  private readonly payer: CrossTransferPayerRules;
  private readonly payee: CrossTransferPayeeRules;

  constructor(
    private readonly tables: Tables,
    accountRules: AccountRules,
    posting: Posting,
    transferRules: LegacyTransferRules,
  ) {
    this.payer = new CrossTransferPayerRules(tables, posting, transferRules);
    this.payee = new CrossTransferPayeeRules(tables, accountRules, posting, transferRules);
  }

  /** Returns false if the command is malformed. In that case nothing is changed and no outcome is written. */
  apply(command: Exclude<CrossTransferStep, FinishCrossTransfersCommand>, context: ApplyContext): boolean {
    if ('oldest' in command && !isValidOrigin(command)) return false;
    switch (command.kind) {
      case 'start_crossing':
        return this.payer.start(command, context);
      case 'decide_crossing':
        return this.payer.decide(command, context);

      case 'reserve_crossing':
        return this.payee.reserve(command, context);
      case 'check_crossing':
        context.writeResult(checkDeferredCondition(this.tables, command));
        return true;
      case 'settle_crossing':
        return this.payee.settle(command, context);
      case 'resolve_crossing':
        return this.payee.resolve(command, context);
    }
  }
}
