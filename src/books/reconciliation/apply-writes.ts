/** Stores the result of a reconciliation. Every write is idempotent, so a run that was interrupted can be repeated. */
import { hash } from 'node:crypto';
import { formatMinor } from '../../ledger/commands/amounts';
import { type TransferId } from '../../ledger/commands/identifiers';
import { type OutcomeRow } from '../../ledger/records/outcome-row';
import { ResultCode } from '../../ledger/commands/result-codes';
import { type LedgerReader } from '../../ledger/reader';
import { type Transfer, TransferKind } from '../../proto/generated/ledger-v1';
import { scopedId } from '../import-files/ids/derived-ids';
import { RefusedError } from '../../security/refused';
import { endingOfResult } from '../../errors/endings';
import { partialWriteError } from '../../errors/node-error';
import { settleWrites } from '../../errors/settle-writes';
import { remainingWorkMs } from '../../service/deadline';
import { ApiError } from '../../service/errors';
import { labelTransfer } from '../../service/transactions/label-transfer';
import { type WriteServices, isOk } from '../../service/transactions/run-transaction';
import { type Job, type JobContext } from '../jobs/job';
import { infoOf, ItemError } from '../../service/ledger/item-error';
import { atLeast, readAt } from '../../service/ledger/reads';
import { transferCommand } from '../../service/ledger/transfer-item';
import { reconciledLabel } from '../../security/permissions/reconciled-label';
import { type Reconciler } from './reconciler';
import { type Lists, type MoneyIn, type ReconciledAccount, type Write } from './reconciliation-types';
import { NO_PARTS } from '../../ledger/transfer-parts';

/** Maximum number of writes per batch. This many bookings fit into one batch even with the longest text. */
const WRITES_AT_ONCE = 250;
/** Maximum number of ids that are tried for a statement line. Each run whose booking is refused may use up one id. */
const MAX_ATTEMPTS = 20;

interface WriteTarget {
  readonly account: ReconciledAccount;
  readonly moneyIn: MoneyIn;
  readonly book: string;
  /** Rejects if another run may have changed the account since it was read. */
  readonly confirmLock: (() => Promise<void>) | undefined;
}

interface AppliedWrites {
  labelled: number;
  booked: number;
  readonly refused: Lists['refused'];
}

type Booking = Extract<Write, { readonly amount: bigint }>;

export async function applyWrites(
  services: WriteServices,
  job: Job<Reconciler>,
  target: WriteTarget,
  context: JobContext,
): Promise<AppliedWrites> {
  const applied: AppliedWrites = { labelled: 0, booked: 0, refused: [] };
  for (let writes: Write[]; (writes = await job.call('takeWrites', WRITES_AT_ONCE)).length > 0;) {
    const stepContext = { ...context, receivedAt: performance.now() };
    const labelMatchedTransfer = async ({ line, transfer, update }: Exclude<Write, Booking>): Promise<void> => {
      try {
        await labelTransfer(services, { id: transfer, ...update }, contextOfChange(stepContext, update));
        applied.labelled++;
      } catch (error) {
        if (!concernsOneTransfer(error)) throw error;
        const message = error.reason === 'LABELS_TOO_LARGE' ? noRoomMessage(transfer, error) : error.message;
        applied.refused.push({ line, result: error.reason.toLowerCase(), message });
      }
    };
    if (writes.some((write) => 'transfer' in write)) await target.confirmLock?.();
    const labelling = writes.flatMap((write) => ('transfer' in write ? labelMatchedTransfer(write) : []));
    // A failure ends the lock, which no write may outlast.
    await settleWrites(labelling);
    await bookLines(
      services,
      writes.filter((write) => 'amount' in write),
      target,
      applied,
      stepContext,
    );
  }
  applied.refused.sort((a, b) => a.line - b.line);
  return applied;
}

function noRoomMessage(transfer: string, limitError: Error): string {
  return (
    `The transfer ${JSON.stringify(transfer)} has no room for the match, which takes up to 3 labels. ` +
    `${limitError.message} Remove some of its labels, or ask its sender to do so, and reconcile again.`
  );
}

/** A retry can arrive at another change for the same transfer, so each change has a key of its own. */
function contextOfChange(context: JobContext, update: object): JobContext {
  const { idempotencyKey: key, signal } = context;
  const idempotencyKey = key && hash('sha256', JSON.stringify([key, update]));
  return { ...context, idempotencyKey, isCancelled: () => signal.aborted };
}

/**
 * Whether an error affects only one transfer rather than the whole run. That is the case if the transfer's other
 * account belongs to another caller, or if the transfer has no space for another label.
 */
function concernsOneTransfer(error: unknown): error is ApiError | RefusedError {
  if (error instanceof RefusedError) return error.reason === 'NOT_PERMITTED';
  return error instanceof ApiError && error.reason === 'LABELS_TOO_LARGE';
}

/**
 * Books each line as a transfer. A line's id may already be used up, either by a refusal such as `insufficient_funds`
 * or by the statement of another account. The line then gets the next id of a fixed sequence. An id stays used up
 * forever, so concurrent runs arrive at the same id and cannot book a line twice.
 */
async function bookLines(
  { ledger, transfers }: WriteServices,
  all: readonly Booking[],
  target: WriteTarget,
  applied: AppliedWrites,
  context: JobContext,
): Promise<void> {
  for (let attempt = 0, lines = all; lines.length > 0; attempt++) {
    const items = await ledger.lookUp(remainingWorkMs(context.budget), (reader) =>
      lines.map((line) => transferCommand(transferOf(line, attempt, target), reader)),
    );
    await target.confirmLock?.();
    const { outcomes, position } = await transfers.submit(items, 'book', context);
    const { value: isUsedUp } = await readAt(ledger, atLeast(position.token), context.budget, (reader) =>
      items.map(
        (item, i) => !(item instanceof ItemError) && isIdUsedUp(reader, item.id, outcomes[i]!, target.account.name),
      ),
    );
    lines = lines.filter(({ line }, i) => {
      if (isUsedUp[i] && attempt < MAX_ATTEMPTS) return true;
      const outcome = outcomes[i]!;
      const { name, message } = infoOf(outcome);
      // The list of refused lines would say that this one was not booked.
      if (endingOfResult(name) === 'unknown') throw partialWriteError(new Error(`Line ${line}: ${message}`));
      if (isOk(outcome)) applied.booked++;
      else applied.refused.push({ line, result: name, message });
      return false;
    });
  }
}

/**
 * Whether a line's id was used up earlier. A refusal in the current run does not count. Such a refusal is reported, and
 * the next run tries the line again.
 */
function isIdUsedUp(reader: LedgerReader, id: TransferId, outcome: OutcomeRow | ItemError, account: string): boolean {
  if (isOk(outcome)) return false;
  const isReplayed = !(outcome instanceof ItemError) && outcome.replayed;
  const existingTransfer =
    isReplayed || infoOf(outcome).name.startsWith('exists') ? reader.transferById(id, NO_PARTS) : undefined;
  if (existingTransfer === undefined || existingTransfer.result === ResultCode.TRANSFER_UNDER_WAY) return false;
  return (
    existingTransfer.result !== ResultCode.OK ||
    (existingTransfer.debitAccount !== account && existingTransfer.creditAccount !== account)
  );
}

function transferOf(
  { id, amount, time = 0, text }: Booking,
  attempt: number,
  { account, moneyIn, book }: WriteTarget,
): Transfer {
  const isDebit = amount > 0n === (moneyIn === 'debit');
  return {
    // After the first attempt, the id is also derived from the account name. `ledger import` does the same when another
    // account has used the plain id.
    id: attempt === 0 ? id : scopedId(account.name, id + '\n'.repeat(attempt - 1)),
    debit_account: isDebit ? account.name : book,
    credit_account: isDebit ? book : account.name,
    amount: formatMinor(amount < 0n ? -amount : amount, account.scale),
    ledger: account.ledger,
    metadata: Buffer.from(text),
    labels: [{ key: reconciledLabel(account.name), value: id }],
    effective_time: String(time),
    kind: TransferKind.PLAIN,
    code: 0,
    user_data: '0',
    debit_handle: '0',
    credit_handle: '0',
    pending_id: '',
    timeout_ms: '0',
    balancing: false,
    reverses: '',
    imported_time: '0',
    group: '',
    conditions: [],
    keep_rest: false,
    force: false,
    return_balances: false,
    group_conditions: [],
  };
}
