import { minorFromText } from '../../ledger/commands/amounts';
import { type CrossingCommand, type CrossingTransfer } from '../../ledger/commands/commands';
import { formatId } from '../../ledger/commands/identifiers';
import { type OutcomeRow } from '../../ledger/commands/outcome-row';
import { ResultCode, resultName } from '../../ledger/commands/result-codes';
import { nameInTransit } from '../../ledger/rules/crossing-accounts';
import { type AccountRows } from './account-rows';
import { type ChangedCrossings } from './changed-crossings';
import { type KnownAccounts } from './known-accounts';
import { type KnownCrossing, type KnownCrossings } from './known-crossings';
import { type KnownLedgers } from './known-ledgers';
import { type Place } from './place';
import { type NewRows } from './table-rows';
import { type CrossingStep, type TransferRows } from './transfer-rows';

interface CrossingRowsParts {
  readonly rows: NewRows;
  readonly ledgers: KnownLedgers;
  readonly accounts: KnownAccounts;
  readonly accountRows: AccountRows;
  readonly transferRows: TransferRows;
  readonly known: KnownCrossings;
  readonly changed: ChangedCrossings;
}

type CommandOf<Kind extends CrossingCommand['kind']> = Extract<CrossingCommand, { readonly kind: Kind }>;

/**
 * Writes the rows for cross-partition transfers (src/partitions describes the protocol). In the payer's partition, the
 * transfer's row comes from the record that decides it. In the payee's partition, it comes from the record that settles
 * it. The other steps get rows of kind `crossing`, because they change pending amounts.
 */
export class CrossingRows {
  constructor(private readonly parts: CrossingRowsParts) {}

  /** @param subject the authenticated subject that wrote the record */
  add(command: CrossingCommand, outcome: OutcomeRow, place: Place, subject: string): void {
    switch (command.kind) {
      case 'start_crossing':
        return this.start(command, outcome, place, subject);
      case 'reserve_crossing':
        return this.reserve(command, outcome, place, subject);
      case 'decide_crossing':
        return this.decide(command, outcome, place, subject);
      case 'settle_crossing':
        return this.settle(command, outcome, place, subject);
      case 'resolve_crossing':
        return this.resolve(command, outcome, place, subject);
      case 'finish_crossings':
        return;
    }
  }

  /**
   * Handles the first step. A problem on the payer's side refuses the transfer immediately, as for a local transfer.
   */
  private start(command: CommandOf<'start_crossing'>, outcome: OutcomeRow, place: Place, writer: string): void {
    const { from, spread, to, transfer } = command;
    // A record that only proposes part of a multi-payer transaction has no row here, only in that payer's partition.
    if (spread && !spread.proposal) return;
    const { changed, known, ledgers, transferRows } = this.parts;
    const subject = spread?.proposal?.subject ?? writer;
    this.openInTransit(outcome.creditHandle, from, to, outcome.ledgerNumber, place);
    if (outcome.result !== ResultCode.TRANSFER_UNDER_WAY) {
      transferRows.transfer(transfer, outcome, place, { kind: 'own', remote: 'credit' });
      return this.addCaller({ subject }, place, writer);
    }
    transferRows.transfer(transfer, outcome, place, { kind: 'crossing', remote: 'credit' });
    const { code, scale } = ledgers.get(outcome.ledgerNumber);
    // A transfer that ends a hold has no amount in this outcome, so use the requested amount.
    const amount = outcome.amount > 0n ? outcome.amount : askedFor(transfer, scale);
    const crossing = { side: 'payer', from, start: place.offset, transfer, amount, subject } as const;
    const more = { to, id: formatId(transfer.id), ledger: code, scale };
    known.add(crossing);
    changed.begin({ ...crossing, ...more }, { status: 'trying', result: resultName(outcome.result), place });
  }

  private reserve(command: CommandOf<'reserve_crossing'>, outcome: OutcomeRow, place: Place, writer: string): void {
    const { amount, from, ledger, scale, settles = false, start, subject, to, transfer } = command;
    const { changed, known, transferRows } = this.parts;
    this.openInTransit(outcome.debitHandle, to, from, outcome.ledgerNumber, place);
    const result = resultName(outcome.result);
    const crossing = { side: 'payee', from, start, transfer, amount, subject } as const;
    const begun = { ...crossing, to, id: formatId(transfer.id), ledger, scale };
    // The transfer was cancelled before this step arrived.
    if (outcome.result === ResultCode.PENDING_TRANSFER_ALREADY_VOIDED) return;
    if (outcome.result === ResultCode.PENDING_TRANSFER_NOT_FOUND) return;
    if (outcome.result !== ResultCode.OK) return changed.begin(begun, { status: 'refused', result, place });
    const kind = settles ? 'arrival' : 'crossing';
    transferRows.transfer(transfer, outcome, place, { kind, remote: 'debit' });
    const standing = { status: settles ? 'posted' : 'held', result, place } as const;
    changed.begin(begun, standing);
    if (!settles) return known.add(crossing);
    changed.end(crossing, standing);
    this.addCaller(crossing, place, writer);
  }

  private decide({ start }: CommandOf<'decide_crossing'>, outcome: OutcomeRow, place: Place, writer: string): void {
    // There is no row if another leader has already finished the transfer, or if this decides a proposal.
    if (outcome.debitHandle === 0) return;
    const { changed, known, transferRows } = this.parts;
    const crossing = known.end('payer', place.group, start);
    transferRows.transfer(crossing.transfer, outcome, place, {
      kind: 'own',
      remote: 'credit',
      ...stays(crossing, outcome),
    });
    this.addCaller(crossing, place, writer);
    const status = outcome.result === ResultCode.OK ? 'posted' : 'cancelled';
    changed.end(crossing, { status, result: resultName(outcome.result), place });
  }

  private settle(command: CommandOf<'settle_crossing'>, outcome: OutcomeRow, place: Place, writer: string): void {
    // The transfer was cancelled before any amount was reserved.
    if (outcome.effect === 'none' && outcome.hold === 0) return;
    const { changed, known, transferRows } = this.parts;
    const crossing = known.end('payee', command.from, command.start);
    const kind = command.posts ? 'arrival' : 'crossing';
    transferRows.transfer(crossing.transfer, outcome, place, { kind, remote: 'debit', ...stays(crossing, outcome) });
    this.addCaller(crossing, place, writer);
    const status = command.posts ? 'posted' : 'cancelled';
    changed.end(crossing, { status, result: resultName(outcome.result), place });
  }

  /** Handles the step that ends a hold in the payee's partition after it has ended in the payer's partition. */
  private resolve(command: CommandOf<'resolve_crossing'>, outcome: OutcomeRow, place: Place, writer: string): void {
    const { from, start, subject, transfer } = command;
    const { changed, ledgers, transferRows } = this.parts;
    if (transfer === undefined) return transferRows.expiry(outcome, place, 'arrival_expiry');
    const crossing = { side: 'payee', from, start, transfer, amount: outcome.amount, subject } as const;
    transferRows.transfer(transfer, outcome, place, { kind: 'arrival', remote: 'debit' });
    this.addCaller(crossing, place, writer);
    const { code, scale } = ledgers.get(outcome.ledgerNumber);
    const more = { to: place.group, id: formatId(transfer.id), ledger: code, scale };
    const standing = { status: 'posted', result: resultName(outcome.result), place } as const;
    changed.begin({ ...crossing, ...more }, standing);
    changed.end(crossing, standing);
  }

  /**
   * Adds an in-transit account on first use. No outcome flags that it was opened, but the record that opens it is
   * always the first whose outcome refers to it.
   */
  private openInTransit(handle: number, own: number, other: number, ledgerNumber: number, place: Place): void {
    const { accountRows, accounts, ledgers } = this.parts;
    if (handle === 0 || accounts.find(handle) !== undefined) return;
    const ledger = ledgers.get(ledgerNumber);
    accountRows.openedInTransit(nameInTransit(own, other, ledger.code), handle, ledger, place);
  }

  /**
   * Attributes the record to the subject that requested the transfer, since a node wrote it on that subject's behalf.
   */
  private addCaller({ subject }: Pick<KnownCrossing, 'subject'>, { group, offset }: Place, writer: string): void {
    if (subject === '' || writer !== '') return;
    const { callers } = this.parts.rows;
    callers.row();
    callers.int4(group);
    callers.int8(offset);
    callers.int8(offset);
    callers.text(subject);
  }
}

/** Returns the amount that a pending transfer keeps on hold. The outcome omits it, because this step moves nothing. */
function stays({ amount }: KnownCrossing, { effect, hold, result }: OutcomeRow): Pick<CrossingStep, 'stays'> {
  return result === ResultCode.OK && effect === 'none' && hold !== 0 ? { stays: amount } : {};
}

/** Returns the requested amount in minor units, or 0 if it is inherited from the transfer that this one refers to. */
function askedFor({ amount }: CrossingTransfer, scale: number): bigint {
  if (amount === undefined) return 0n;
  const read = 'minor' in amount ? amount : minorFromText(amount.text, scale, 'half_up');
  return 'minor' in read ? read.minor : 0n;
}
