import {
  type CrossTransferCommand,
  type CrossTransferRequest,
  type ReserveCrossTransferCommand,
  type StartCrossTransferCommand,
} from '../commands/commands';
import { kindOf } from '../tables/cross-transfer-table';
import { MONEY_FLOWS_VERSION, type Tables } from '../tables/tables';
import { type AccountRules } from './account-rules';
import { type ApplyContext } from './apply-context';
import { CrossTransferPayeeRules } from './cross-transfer-payee-rules';
import { CrossTransferPayerRules } from './cross-transfer-payer-rules';
import { type Posting } from './posting';
import { type TransferRules } from './transfer-rules';

/** Exclusive upper bound for the number of a ledger partition. */
const PARTITION_LIMIT = 0x1_0000;
/** Exclusive upper bound for offsets, which rows store as signed 48-bit integers. */
const OFFSET_LIMIT = 2 ** 47;
/** Maximum number of transfers in a transaction that spans several partitions. */
export const MAX_CROSS_TRANSFERS_PER_TRANSACTION = 1_000;

/**
 * Rules for cross-partition transfers (src/partitions/cross-transfer.ts describes the protocol). Every step is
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
    transferRules: TransferRules,
  ) {
    this.payer = new CrossTransferPayerRules(tables, posting, transferRules);
    this.payee = new CrossTransferPayeeRules(tables, accountRules, posting, transferRules);
  }

  /** Returns false if the command is malformed. In that case nothing is changed and no outcome is written. */
  apply(command: CrossTransferCommand, context: ApplyContext): boolean {
    if (!isValid(command, this.tables.rulesVersion)) return false;
    switch (command.kind) {
      case 'start_crossing':
        return this.payer.start(command, context);
      case 'decide_crossing':
        return this.payer.decide(command, context);
      case 'finish_crossings':
        return this.payer.finish(command, context);
      case 'reserve_crossing':
        return this.payee.reserve(command, context);
      case 'settle_crossing':
        return this.payee.settle(command, context);
      case 'resolve_crossing':
        return this.payee.resolve(command, context);
    }
  }

  /** @param hold number of a hold that has expired; 0 for none */
  onHoldExpired(hold: number, context: ApplyContext): void {
    if (hold !== 0) this.payer.startExpiry(hold, context);
  }
}

function isValid(command: CrossTransferCommand, rulesVersion: number): boolean {
  switch (command.kind) {
    case 'start_crossing':
      return (
        isAllowedCrossTransfer(command, rulesVersion) &&
        hasBothAccountNames(command.transfer) &&
        hasValidMultiPayerFields(command)
      );
    case 'reserve_crossing':
      return (
        isAllowedCrossTransfer(command, rulesVersion) && hasBothAccountNames(command.transfer) && isValidOrigin(command)
      );
    case 'settle_crossing':
    case 'resolve_crossing':
      return isValidOrigin(command);
    default:
      return true;
  }
}

/**
 * In a transaction, transfers within the payer's partition also use the cross-partition protocol, and so do the
 * transfers that refer to them. Only these may have `from` equal to `to`.
 */
function isAllowedCrossTransfer(
  { from, to, transfer }: StartCrossTransferCommand | ReserveCrossTransferCommand,
  rulesVersion: number,
): boolean {
  const kind = kindOf(transfer);
  const allowsAllKinds = rulesVersion >= MONEY_FLOWS_VERSION;
  const isAllowed =
    transfer.group === undefined
      ? from !== to || kind === 'reversal' || (allowsAllKinds && transfer.kind === 'refer')
      : (kind === 'plain' || (allowsAllKinds && kind !== 'adjust')) &&
        transfer.group.size <= MAX_CROSS_TRANSFERS_PER_TRANSACTION;
  return isAllowed && from < PARTITION_LIMIT && to < PARTITION_LIMIT;
}

/** Checks the multi-payer fields, which are allowed only on a transfer that belongs to a transaction. */
function hasValidMultiPayerFields({ multiPayer, transfer }: StartCrossTransferCommand): boolean {
  if (multiPayer === undefined) return true;
  const { proposal } = multiPayer;
  // The coordinator cannot know whether a hold in another partition is still open when it decides.
  if (transfer.kind === 'refer' && transfer.action !== 'reverse') return false;
  return transfer.group !== undefined && (!proposal || isValidOrigin({ ...proposal, from: proposal.partition }));
}

function isValidOrigin({ from, start, oldest }: { from: number; start: number; oldest: number }): boolean {
  return from < PARTITION_LIMIT && start < OFFSET_LIMIT && oldest <= start;
}

/** Both accounts must be given by name, because handles are local to a partition. */
function hasBothAccountNames({ debit, credit }: CrossTransferRequest): boolean {
  return 'name' in debit && 'name' in credit;
}
