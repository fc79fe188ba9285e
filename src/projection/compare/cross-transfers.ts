/**
 * Computes the expected rows for the steps of cross-partition transfers. Later steps do not contain the transfer, so
 * the transfers in flight are tracked during the replay.
 */
import { type CrossTransferRequest } from '../../ledger/commands/commands';
import { formatId } from '../../ledger/commands/identifiers';
import { ResultCode, resultName } from '../../ledger/commands/result-codes';
import { type LedgerReader, type LedgerView } from '../../ledger/reader';
import { type OutcomeRow } from '../../ledger/records/outcome-row';
import { keyOf } from '../rows/cross-transfer-cache';
import { type HiddenSides } from './visible-state';
import { type AnyTransfer, type DecidedRecord } from './records';
import { type ComparedTable, comparedTable, type ExpectedRow } from './table';
import { amountOrNull, type ExpectedValue, timeText } from './text';

const ENDED_COLUMNS = [
  'side',
  'payer_partition',
  'start_offset',
  'id',
  'debit_account',
  'credit_account',
  'status',
  'result',
  'ended_at',
  'payee_partition',
  'ledger',
  'amount',
  'subject',
  'began_at',
];

/** The rows of `ledger.crossings` for those sides of cross-partition transfers that have ended. */
export const ENDED_SIDE_TABLE: ComparedTable = {
  ...comparedTable('crossings', 'side of a cross-partition transfer', ENDED_COLUMNS, 'ended_offset'),
  partition: 'partition',
};

/** The expected row of `ledger.transfers` for a step. */
export interface StepRow {
  readonly transfer: AnyTransfer | 'expiry';
  /**
   * `own` is the transfer's row in the payer's partition, and `arrival` is its row in the payee's partition. `crossing`
   * is the row of any other step.
   */
  readonly role: 'own' | 'arrival' | 'crossing';
  /** The account that is in the other partition. */
  readonly remote: 'debit' | 'credit';
  /** For the last step of a hidden side: the outcome that the row shows instead of the record's own. */
  readonly outcome?: OutcomeRow | undefined;
}

interface Side {
  readonly side: 'payer' | 'payee';
  readonly from: number;
  readonly start: number;
  readonly transfer: CrossTransferRequest;
  /** The amount of the temporary hold, if the side has one. */
  readonly amount: bigint;
  /**
   * The caller that requested the transfer. Undefined if the transfer was loaded from a snapshot that does not record
   * its caller.
   */
  readonly subject: string | undefined;
  /** The last five of `ENDED_COLUMNS`, which the first step writes. Undefined if that step precedes the replay. */
  readonly firstColumns?: readonly ExpectedValue[];
}

/** The rows that one record contributes to the tables. */
export interface Step {
  readonly row?: StepRow;
  /** The caller on whose behalf a node wrote the record. */
  readonly caller?: { readonly subject: string | undefined };
  readonly ended?: ExpectedRow;
}

export class CrossTransferSteps {
  private readonly inFlight = new Map<string, Side>();

  /**
   * @param initial the ledger state at which the replay begins. Omit it if the replay begins with the empty state
   * @param hiddenSides those of the initial state. The set is kept up to date during the replay
   */
  constructor(
    private readonly group: number,
    initial: LedgerReader | undefined,
    readonly hiddenSides: HiddenSides,
  ) {
    for (const { start, transfer, amount, subject, decision } of initial?.crossTransfers() ?? []) {
      if (transfer && !decision) this.begin({ side: 'payer', from: group, start, transfer, amount, subject });
    }
    for (const { from, start, transfer, amount } of initial?.incomingTransfers() ?? []) {
      if (transfer) this.begin({ side: 'payee', from, start, transfer, amount, subject: undefined });
    }
  }

  /**
   * Returns the expected rows for the next record. Call this for every record, in order.
   * @param time the timestamp of the record's batch, as Postgres prints it
   * @param reader the ledger state after that batch
   */
  next(record: DecidedRecord, time: string, reader: LedgerReader): Step {
    const { command, offset, outcome } = record;
    const isOk = outcome.result === ResultCode.OK;
    const { amount, isHiddenStep } = outcome;
    const endingStep = (side: Side, status: string, role: StepRow['role']): Step =>
      this.end(side, status, role, record, time);
    const firstColumnsOf = (to: number, subject: string): ExpectedValue[] =>
      firstColumnsFor(to, reader.ledgerByNumber(outcome.ledgerNumber), amount, subject, time);
    if (outcome.result === ResultCode.MALFORMED_RECORD) return {};
    switch (command?.kind) {
      case 'start_crossing': {
        const { multiPayer, transfer } = command;
        if (multiPayer && !multiPayer.proposal) return {};
        const subject = multiPayer?.proposal?.subject ?? record.subject;
        const [start, firstColumns] = [command.start ?? offset, firstColumnsOf(command.to, subject)];
        const side = { side: 'payer', from: this.group, start, transfer, amount, subject, firstColumns } as const;
        if (command.start !== undefined) return endingStep(side, isOk ? 'posted' : 'cancelled', 'own');
        if (outcome.result !== ResultCode.TRANSFER_UNDER_WAY) {
          return { row: { transfer, role: 'own', remote: 'credit' }, caller: { subject } };
        }
        this.begin(side, isHiddenStep);
        return isHiddenStep ? {} : { row: { transfer, role: 'crossing', remote: 'credit' } };
      }
      case 'decide_crossing':
        if (outcome.creditHandle === 0) return {};
        if (outcome.result === ResultCode.PARTITION_UNAVAILABLE && timeText(outcome.timestamp) !== time)
          return endingStep({ ...this.take('payer', this.group, command.start), subject: '' }, 'postponed', 'crossing');
        return endingStep(this.take('payer', this.group, command.start), isOk ? 'posted' : 'cancelled', 'own');
      case 'reserve_crossing': {
        const { from, ledger: code, scale, start, subject, to, transfer } = command;
        const firstColumns = firstColumnsFor(to, { code, scale }, command.amount, subject, time);
        const side = { side: 'payee', from, start, transfer, amount, subject, firstColumns } as const;
        if (LATE_RESULTS.has(outcome.result)) return {};
        if (!isOk) return { ended: endedRow(side, 'refused', record, time) };
        if (command.settles === true) return endingStep(side, 'posted', 'arrival');
        this.begin(side, isHiddenStep);
        return isHiddenStep ? {} : { row: { transfer, role: 'crossing', remote: 'debit' } };
      }
      case 'settle_crossing': {
        if (outcome.debitHandle === 0) return {};
        const side = this.take('payee', command.from, command.start);
        return command.posts ? endingStep(side, 'posted', 'arrival') : endingStep(side, 'cancelled', 'crossing');
      }
      case 'resolve_crossing': {
        const { from, start, subject, transfer } = command;
        if (!transfer) return { row: { transfer: 'expiry', role: 'arrival', remote: 'debit' } };
        const firstColumns = firstColumnsOf(this.group, subject);
        return endingStep({ side: 'payee', from, start, transfer, amount, subject, firstColumns }, 'posted', 'arrival');
      }
      default:
        return {};
    }
  }

  private begin(side: Side, isHidden = false): void {
    const key = keyOf(side.side, side.from, side.start);
    this.inFlight.set(key, side);
    if (isHidden) this.hiddenSides.add(key);
  }

  private end(side: Side, status: string, role: StepRow['role'], record: DecidedRecord, time: string): Step {
    const isHidden = this.hiddenSides.delete(keyOf(side.side, side.from, side.start));
    const step = { caller: side, ended: endedRow(side, status, record, time) };
    if (isHidden && role === 'crossing') return step;
    const outcome = isHidden ? visibleOutcomeOf(side, record.outcome) : undefined;
    return {
      ...step,
      row: { transfer: side.transfer, role, remote: side.side === 'payer' ? 'credit' : 'debit', outcome },
    };
  }

  private take(name: Side['side'], from: number, start: number): Side {
    const key = keyOf(name, from, start);
    const side = this.inFlight.get(key);
    if (!side) throw new Error(`The replay ended transfer ${start} of partition ${from}, which it had not started.`);
    this.inFlight.delete(key);
    return side;
  }
}

/** Returns the outcome of a hidden side's last step as if the transfer had been decided in that step alone. */
function visibleOutcomeOf({ amount }: Side, outcome: OutcomeRow): OutcomeRow {
  const { effect, hold, result } = outcome;
  if (result === ResultCode.OK) {
    if (hold === 0) return { ...outcome, effect: 'none' };
    return effect === 'none' ? { ...outcome, effect: 'held', amount } : outcome;
  }
  const refusal = { ...outcome, effect: 'none', amount: 0n } as const;
  return result === ResultCode.LINKED_TRANSFER_FAILED
    ? { ...refusal, debitHandle: 0, creditHandle: 0, ledgerNumber: 0 }
    : refusal;
}

/** The possible results of a reserve step that arrives after its transfer has ended. */
const LATE_RESULTS: ReadonlySet<ResultCode> = new Set([
  ResultCode.PENDING_TRANSFER_ALREADY_VOIDED,
  ResultCode.PENDING_TRANSFER_NOT_FOUND,
]);

/** If the step has no amount, the row has the requested one, which is not compared. */
function firstColumnsFor(
  to: number,
  ledger: Pick<LedgerView, 'code' | 'scale'> | undefined,
  amount: bigint,
  subject: string,
  time: string,
): ExpectedValue[] {
  return [String(to), ledger?.code, (ledger && amountOrNull(amount, ledger.scale)) ?? undefined, subject, time];
}

function endedRow(
  { side, from, start, transfer, firstColumns = [] }: Side,
  status: string,
  { offset, outcome }: DecidedRecord,
  time: string,
): ExpectedRow {
  const names = [transfer.debit, transfer.credit].map((account) => ('name' in account ? account.name : undefined));
  return {
    offset,
    values: [
      side,
      String(from),
      String(start),
      formatId(transfer.id),
      ...names,
      status,
      resultName(outcome.result),
      time,
      ...firstColumns,
    ],
  };
}
