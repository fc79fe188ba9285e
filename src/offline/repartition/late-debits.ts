import { type AccountView } from '../../ledger/reader';
import { allowancesOf } from '../../ledger/spending/allowances';
import { MICROS_PER_MINUTE } from '../../ledger/spending/calendar';
import { type SpendingLimit, type SpendingSetting } from '../../ledger/spending/spending-limits';
import { type NewLedger, add } from './new-ledger';

/**
 * Merging logs can delay a request from just before midnight into the next day. It would then use up that day's
 * spending limit, and a later payment would be refused although it has succeeded. The limits whose periods have ended
 * are therefore lifted while such a request is placed.
 * @param time the request's timestamp, if it is not that of the batch that is being replayed
 */
export function placeInOwnPeriod(
  ledger: NewLedger,
  payers: () => readonly (string | undefined)[],
  time: number | undefined,
  place: () => void,
): void {
  const oldTime = time ?? ledger.oldTime;
  const newTime = ledger.partitions.length === 1 ? ledger.at(0).nextTime(ledger.time) : (time ?? ledger.time);
  if (Math.floor(oldTime / MICROS_PER_MINUTE) === Math.floor(newTime / MICROS_PER_MINUTE)) return place();
  ledger.flush();
  const currentLimitsOf = (account: AccountView): SpendingLimit[] =>
    allowancesOf(account, oldTime).flatMap(({ limit, resetsAt = Infinity }) => (resetsAt > newTime ? limit : []));
  const late = [...new Set(payers())]
    .flatMap((name) => ledger.reader.account(name ?? '') ?? [])
    .filter((account) => currentLimitsOf(account).length < (account.spending?.limits.length ?? 0));
  const set = (name: string, spendingLimits: SpendingSetting): void => {
    const unchanged = { min: undefined, max: undefined, closed: undefined };
    ledger.flushQueue();
    add(ledger.partitionOf(name), { kind: 'update_account', account: { name }, spendingLimits, ...unchanged }, '');
  };
  for (const account of late) set(account.name, currentLimitsOf(account));
  place();
  for (const { name, spending } of late) set(name, spending?.isFromChart === false ? spending.limits : 'chart');
}
