/**
 * Checks that no hold is long overdue, and that no lock or cross-partition transfer is stuck. Only the leader of a partition
 * judges this, because its clock decides when holds expire. Age alone proves nothing after an outage or a jump of the
 * clock, so the check also watches a suspect for a while, during which every partition has a leader.
 */
import { type ScannedBooks } from '../ledger/audit/books-scan';
import { formatId } from '../ledger/commands/identifiers';
import { type LedgerReader } from '../ledger/reader';
import { NodeError } from '../errors/node-error';
import { exponentialDelay } from '../platform/exponential-delay';
import { type AuditContext, LINEARIZABLE, partitionsOf, READ_TIMEOUT_MS } from './audit-context';
import { amountText, type Difference } from './difference';

/** Returns the difference if the work has still made no progress, and undefined otherwise. */
type Suspect = (reader: LedgerReader) => Difference | undefined;

const MIN_AGE_MICROS = 10_000_000;
const WATCH_MS = 15_000;
const FIRST_POLL_MS = 20;
const MAX_POLL_MS = 1_000;

/** Rejects with a NodeError if a partition has no leader, which explains any delay. */
export async function checkProgress(
  context: AuditContext,
  partition: number,
  firstExpiry: ScannedBooks['firstExpiry'],
): Promise<Difference[]> {
  const { ledger, time } = context;
  const now = context.leaderTime(partition);
  if (now === undefined) return [];
  const reader = (): LedgerReader => ledger.readerOf(partition);
  let suspects = [
    ...(firstExpiry && firstExpiry.expiresAt < now - MIN_AGE_MICROS ? [overdueHold(partition, firstExpiry)] : []),
    ...oldestTransfer(partition, reader(), now),
    ...currentLocks(partition, reader()),
  ];
  const deadline = time.now() + WATCH_MS;
  for (let polls = 0; suspects.length > 0 && time.now() < deadline; polls++) {
    const ms = exponentialDelay(FIRST_POLL_MS, MAX_POLL_MS, polls);
    await context.pause(ms);
    if (context.leaderTime(partition) === undefined) return [];
    suspects = suspects.filter((suspect) => suspect(reader()));
    if (suspects.length === 0 || ms < MAX_POLL_MS) continue;
    if (partitionsOf(ledger).some((one) => ledger.partition(one).leaderId() === ''))
      throw new NodeError('NO_LEADER', 'A partition has no leader.');
    await ledger.barrier(LINEARIZABLE, READ_TIMEOUT_MS);
  }
  return suspects.flatMap((suspect) => suspect(reader()) ?? []);
}

function overdueHold(partition: number, { hold, expiresAt }: NonNullable<ScannedBooks['firstExpiry']>): Suspect {
  return (reader) => {
    const view = reader.hold(hold);
    if (view?.status !== 'pending' || view.expiresAt !== expiresAt) return undefined;
    const payer = reader.accountByHandle(reader.inFlight.hold(hold).debit);
    const ledger = payer?.ledger ?? { code: '', scale: 0 };
    const amount = amountText(view.amount, ledger);
    const message = `A hold of ${amount} ${ledger.code} in partition ${partition} expired at ${timeText(expiresAt)}, but is not released.`;
    const requests = [view.transferId];
    return { cause: 'hold_overdue', ledger: ledger.code, partitions: [partition], amount, requests, message };
  };
}

function oldestTransfer(partition: number, current: LedgerReader, now: number): Suspect[] {
  const start = current.oldestCrossTransfer();
  if (start === undefined || (current.inFlight.openAt(start)?.time ?? now) >= now - MIN_AGE_MICROS) return [];
  const suspect: Suspect = (reader) => {
    const open = reader.crossTransfer(start);
    if (open === undefined) return undefined;
    const { ledger, to, time, transfer } = open;
    const amount = amountText(open.amount, open);
    const message = `A transfer of ${amount} ${ledger} from partition ${partition} to ${to} has been in flight since ${timeText(time)}.`;
    const requests = transfer ? [formatId(transfer.id)] : [];
    return { cause: 'request_stuck', ledger, partitions: [partition, to], amount, requests, message };
  };
  return [suspect];
}

/** Each round of the coordinator replaces the locks, so locks that stay the same belong to a round that does not end. */
function currentLocks(partition: number, current: LedgerReader): Suspect[] {
  const { hasLocks, epoch, sequence } = current.rounds.status();
  const suspect: Suspect = (reader) => {
    const status = reader.rounds.status();
    if (status.epoch !== epoch || status.sequence !== sequence) return undefined;
    const message = `The coordinator has kept the same locks in partition ${partition} for more than ${WATCH_MS / 1_000} s.`;
    return { cause: 'request_stuck', partitions: [partition], message };
  };
  return hasLocks ? [suspect] : [];
}

function timeText(micros: number): string {
  return new Date(micros / 1_000).toISOString();
}
