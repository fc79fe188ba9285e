/** Checks a condition of a cross-partition request whose amounts are already on hold. */
import { type CheckCrossTransferCommand } from '../commands/commands';
import { compareWithDecimal } from '../commands/conditions';
import { ResultCode } from '../commands/result-codes';
import { movesMoney, usesExistingHold } from '../tables/cross-transfer-table';
import { type Tables } from '../tables/tables';

/** What the transfers in flight mean for one account. The amounts are in minor units. */
interface InFlight {
  /** The number of changes that the temporary holds of the request itself have added to the account's version. */
  ownChanges: number;
  /** The number of other transfers. */
  others: number;
  /** The most that the other transfers can add to the posted balance, and take from it. */
  credits: bigint;
  debits: bigint;
  /** The most that the other transfers can release from the pending debits. */
  releases: bigint;
}

/**
 * Returns OK or CONDITION_FAILED if the result is the same however the other transfers in flight end. Otherwise
 * returns PARTITION_UNAVAILABLE, and the request is tried again. A dry run cannot wait, so it ignores those transfers.
 */
export function checkDeferredCondition(tables: Tables, command: CheckCrossTransferCommand): ResultCode {
  const handle = tables.accounts.findText(command.condition.account);
  if (handle === 0) return ResultCode.CONDITION_FAILED;
  const inFlight = inFlightOn(tables, handle, command);
  const { isMetNow, isInDoubt } = evaluate(tables, handle, command, inFlight);
  const mayNotExist = inFlight.ownChanges === 0 && tables.accounts.isProvisional(handle);
  if ((isInDoubt || mayNotExist) && !tables.isDryRun) return ResultCode.PARTITION_UNAVAILABLE;
  return isMetNow ? ResultCode.OK : ResultCode.CONDITION_FAILED;
}

function evaluate(
  { accounts, ledgers, limits }: Tables,
  handle: number,
  { condition: { test, value }, change }: CheckCrossTransferCommand,
  { ownChanges, others, credits, debits, releases }: InFlight,
): { readonly isMetNow: boolean; readonly isInDoubt: boolean } {
  if (test === 'version') {
    // Each other transfer has added at most one to the version, which is taken back if that transfer is refused.
    const version = BigInt(accounts.version(handle) - ownChanges);
    const distance = compareWithDecimal(version, 0, value);
    const isInRange = distance >= 0n && compareWithDecimal(version - BigInt(others), 0, value) <= 0n;
    return { isMetNow: distance === 0n, isInDoubt: others > 0 && isInRange };
  }
  const scale = ledgers.byNumber(accounts.ledgerOf(handle))?.scale ?? 0;
  const isMetBy = (balance: bigint): boolean => {
    const difference = compareWithDecimal(balance, scale, value);
    return test === 'posted_lte' ? difference <= 0n : difference >= 0n;
  };
  const posted = accounts.creditsPosted(handle) - accounts.debitsPosted(handle) + change;
  if (test !== 'available_gte')
    return { isMetNow: isMetBy(posted), isInDoubt: isMetBy(posted - debits) !== isMetBy(posted + credits) };
  const minimum = limits.minimum(accounts.limitsOf(handle));
  if (minimum === undefined) return { isMetNow: true, isInDoubt: false };
  const available = posted - accounts.debitsPending(handle) - minimum;
  return { isMetNow: isMetBy(available), isInDoubt: isMetBy(available) !== isMetBy(available + credits + releases) };
}

function inFlightOn({ crossTransfers, holds }: Tables, handle: number, command: CheckCrossTransferCommand): InFlight {
  const found = { ownChanges: 0, others: 0, credits: 0n, debits: 0n, releases: 0n };
  const isOwn = (transaction: string, from: number, start: number): boolean =>
    command.transaction === '' ? from === command.from && start === command.start : transaction === command.transaction;
  for (const [{ start, debit, hold, kind, moved }, transaction] of crossTransfers.outgoingHolds.of(handle)) {
    if (isOwn(transaction, command.to, start)) {
      if (!usesExistingHold(kind)) found.ownChanges++;
      continue;
    }
    found.others++;
    const posted = movesMoney(kind) ? moved : 0n;
    if (debit !== handle) found.credits += posted;
    else {
      found.debits += posted;
      found.releases += hold !== 0 && usesExistingHold(kind) ? holds.amount(hold) : moved;
    }
  }
  for (const [{ from, start, amount }, transaction] of crossTransfers.incomingReservations.of(handle)) {
    if (isOwn(transaction, from, start)) found.ownChanges++;
    else {
      found.others++;
      found.credits += amount;
    }
  }
  return found;
}
