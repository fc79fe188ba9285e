/**
 * Computes the expected rows for the steps of cross-partition transfers. Later steps do not contain the transfer, so
 * the transfers in flight are tracked during the replay.
 */
import { type CrossTransferRequest } from '../../ledger/commands/commands';
import { formatId } from '../../ledger/commands/identifiers';
import { ResultCode, resultName } from '../../ledger/commands/result-codes';
import { type LedgerReader } from '../../ledger/reader';
import { type AnyTransfer, type DecidedRecord } from './records';
import { type ComparedTable, comparedTable, type ExpectedRow } from './table';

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
}

interface Side {
  readonly side: 'payer' | 'payee';
  readonly from: number;
  readonly start: number;
  readonly transfer: CrossTransferRequest;
  /**
   * The caller that requested the transfer. Undefined if the transfer was loaded from a snapshot that does not record
   * its caller.
   */
  readonly subject: string | undefined;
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

  /** @param initial the ledger state at which the replay begins. Omit it if the replay begins with the empty state */
  constructor(
    private readonly group: number,
    initial: LedgerReader | undefined,
  ) {
    for (const { start, transfer, subject, decision } of initial?.crossTransfers() ?? []) {
      if (transfer && !decision) this.begin({ side: 'payer', from: group, start, transfer, subject });
    }
    for (const { from, start, transfer } of initial?.incomingTransfers() ?? []) {
      if (transfer) this.begin({ side: 'payee', from, start, transfer, subject: undefined });
    }
  }

  /**
   * Returns the expected rows for the next record. Call this for every record, in order.
   * @param time the timestamp of the record's batch, as Postgres prints it
   */
  next(record: DecidedRecord, time: string): Step {
    const { command, offset, outcome } = record;
    const isOk = outcome.result === ResultCode.OK;
    const endingStep = (side: Side, status: string, role: StepRow['role']): Step => ({
      row: { transfer: side.transfer, role, remote: side.side === 'payer' ? 'credit' : 'debit' },
      caller: side,
      ended: endedRow(side, status, record, time),
    });
    if (outcome.result === ResultCode.MALFORMED_RECORD) return {};
    switch (command?.kind) {
      case 'start_crossing': {
        const { multiPayer, transfer } = command;
        if (multiPayer && !multiPayer.proposal) return {};
        const subject = multiPayer?.proposal?.subject ?? record.subject;
        if (outcome.result !== ResultCode.TRANSFER_UNDER_WAY) {
          return { row: { transfer, role: 'own', remote: 'credit' }, caller: { subject } };
        }
        this.begin({ side: 'payer', from: this.group, start: offset, transfer, subject });
        return { row: { transfer, role: 'crossing', remote: 'credit' } };
      }
      case 'decide_crossing':
        if (outcome.debitHandle === 0) return {};
        return endingStep(this.take('payer', this.group, command.start), isOk ? 'posted' : 'cancelled', 'own');
      case 'reserve_crossing': {
        const { from, start, subject, transfer } = command;
        const side = { side: 'payee', from, start, transfer, subject } as const;
        if (LATE_RESULTS.has(outcome.result)) return {};
        if (!isOk) return { ended: endedRow(side, 'refused', record, time) };
        if (command.settles === true) return endingStep(side, 'posted', 'arrival');
        this.begin(side);
        return { row: { transfer, role: 'crossing', remote: 'debit' } };
      }
      case 'settle_crossing': {
        if (outcome.debitHandle === 0) return {};
        const side = this.take('payee', command.from, command.start);
        return command.posts ? endingStep(side, 'posted', 'arrival') : endingStep(side, 'cancelled', 'crossing');
      }
      case 'resolve_crossing': {
        const { from, start, subject, transfer } = command;
        if (!transfer) return { row: { transfer: 'expiry', role: 'arrival', remote: 'debit' } };
        return endingStep({ side: 'payee', from, start, transfer, subject }, 'posted', 'arrival');
      }
      default:
        return {};
    }
  }

  private begin(side: Side): void {
    this.inFlight.set(`${side.side} ${side.from} ${side.start}`, side);
  }

  private take(name: Side['side'], from: number, start: number): Side {
    const key = `${name} ${from} ${start}`;
    const side = this.inFlight.get(key);
    if (!side) throw new Error(`The replay ended transfer ${start} of partition ${from}, which it had not started.`);
    this.inFlight.delete(key);
    return side;
  }
}

/** The possible results of a reserve step that arrives after its transfer has ended. */
const LATE_RESULTS: ReadonlySet<ResultCode> = new Set([
  ResultCode.PENDING_TRANSFER_ALREADY_VOIDED,
  ResultCode.PENDING_TRANSFER_NOT_FOUND,
]);

function endedRow(
  { side, from, start, transfer }: Side,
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
    ],
  };
}
