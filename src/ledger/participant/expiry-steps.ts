import { type FinishCrossTransfersCommand, type ResolveCrossTransferCommand } from '../commands/commands';
import { isValidOrigin } from '../commands/origin-key';
import { OutcomeFlag } from '../records/outcome-row';
import { ResultCode } from '../commands/result-codes';
import { type Gate } from '../locks/gate';
import { type ApplyContext } from '../rules/apply-context';
import { type HoldRules } from '../rules/hold-rules';
import { NO_ID, locksHold } from '../tables/cross-transfer-table';
import { type Tables } from '../tables/tables';

/** Carries the expiry of a cross-partition hold from the payer's partition to the payee's, which cannot refuse it. */
export class ExpirySteps {
  private readonly amount = new Uint32Array(4);

  constructor(
    private readonly tables: Tables,
    private readonly holdRules: HoldRules,
    private readonly gate: Gate,
  ) {}

  /**
   * Starts releasing an expired hold in the payee's partition. An expiry cannot be refused, so its entry is created as
   * already decided.
   */
  startExpiry(hold: number, context: ApplyContext): void {
    const { crossTransfers, holds } = this.tables;
    const remoteHold = crossTransfers.findHold(hold);
    if (remoteHold === undefined) return;
    crossTransfers.endHold(hold);
    const { offset, time } = context;
    const amount = holds.amount(hold);
    crossTransfers.putOpen({
      start: offset,
      time,
      to: remoteHold.partition,
      debit: holds.debit(hold),
      credit: holds.credit(hold),
      amount,
      moved: amount,
      subject: 0,
      id: NO_ID,
      kind: 'expiry',
      transfer: Buffer.alloc(0),
      group: undefined,
      hold,
      holdStart: remoteHold.start,
      reversed: -1,
      decision: { result: ResultCode.OK, offset, time },
    });
  }

  /**
   * Stops tracking transfers that are settled on both sides. Undecided transfers are kept even if the command lists
   * them.
   */
  finish({ starts }: FinishCrossTransfersCommand, context: ApplyContext): boolean {
    const { crossTransfers } = this.tables;
    for (const start of starts) {
      const crossTransfer = crossTransfers.openAt(start);
      if (crossTransfer?.decision === undefined) continue;
      crossTransfers.finish(start);
      if (crossTransfer.hold !== 0 && locksHold(crossTransfer)) this.tables.queueExpiry(crossTransfer.hold);
    }
    context.write(ResultCode.OK, 0, 0, 0, undefined);
    return true;
  }

  /** Releases the payee's side of the hold. Returns false if the command is malformed. */
  release(command: ResolveCrossTransferCommand, context: ApplyContext): boolean {
    const { crossTransfers } = this.tables;
    const { from, start, oldest } = command;
    if (!isValidOrigin(command)) return false;
    crossTransfers.finishBefore(from, oldest);
    const hold = crossTransfers.findIncomingHold(from, command.hold);
    if (crossTransfers.incomingAt(from, start) !== undefined || crossTransfers.isFinished(from, start))
      context.writeResult(ResultCode.OK, OutcomeFlag.REPLAYED);
    else if (this.gate.admitsExpiry(hold)) this.releaseHold(hold, command, context);
    else this.gate.postpone(context);
    return true;
  }

  private releaseHold(hold: number, { from, start, time }: ResolveCrossTransferCommand, context: ApplyContext): void {
    const { accounts, crossTransfers, holds, ledgers } = this.tables;
    const [debit, credit, amount, result] = [holds.debit(hold), holds.credit(hold), holds.amount(hold), ResultCode.OK];
    this.holdRules.release(hold, context.offset);
    crossTransfers.endHold(hold);
    crossTransfers.putIncoming({
      from,
      start,
      status: 'cancelled',
      result,
      debit,
      credit,
      amount,
      subject: 0,
      transfer: Buffer.alloc(0),
    });
    holds.copyAmount(hold, this.amount);
    context.setTime(time ?? context.time);
    context.write(result, OutcomeFlag.RELEASES, debit, credit, ledgers.byNumber(accounts.ledgerOf(credit)));
    context.setAmount(this.amount, 0);
    context.setHold(hold);
  }
}
