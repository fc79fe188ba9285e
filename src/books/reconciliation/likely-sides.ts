/** Finds the side on which an account books money that comes in, from the same evidence as `ledger import`. */
import { type AccountType } from '../../ledger/accounting/chart';
import { type PastTransfer } from '../../partitions/history';
import { type Ledger } from '../../partitions/ledger';
import { ZERO } from '../import-files/statement/exact';
import { chartSide, isDerivedId, provenSide } from '../import-files/statement/money-in';
import { openingId } from '../import-files/ids/derived-ids';
import { scanTransfers } from '../jobs/history-pages';
import { type JobContext } from '../jobs/job';
import { KeptPages } from './kept-pages';
import { type MoneyIn } from './reconciliation-types';

export interface SideFacts {
  readonly name: string;
  /** The side that the request or the account's label states. */
  readonly side: MoneyIn | undefined;
  readonly type: AccountType | undefined;
}

const CREDIT_FIRST: readonly MoneyIn[] = ['credit', 'debit'];
const DEBIT_FIRST: readonly MoneyIn[] = ['debit', 'credit'];

/** Returns the possible sides, most likely first. The list is empty if neither side is more likely. */
export async function likelySides(
  ledger: Ledger,
  { name, side, type }: SideFacts,
  showsDebt: boolean,
  context: JobContext,
): Promise<readonly MoneyIn[]> {
  if (side) return [side];
  if (!type) return [];
  if (chartSide(type, showsDebt) === 'credit') return CREDIT_FIRST;
  const kept = new KeptPages((filter) =>
    scanTransfers(ledger, { ...filter, account: name }, { level: 'LINEARIZABLE' }, context),
  );
  const firstPage = await kept.pages({}).next();
  return sidesInUse(name, firstPage.done ? [] : firstPage.value.transfers, showsDebt);
}

/** Imports that preceded the chart credited the account, and left no label on it. */
function sidesInUse(name: string, transfers: readonly PastTransfer[], showsDebt: boolean): readonly MoneyIn[] {
  const opening = openingId(name);
  const derived = transfers.filter(({ id }) => isDerivedId(id));
  for (const { id, creditAccount, moved: amount, effectiveTime = 0, metadata } of derived) {
    const text = Buffer.from(metadata, 'hex').toString('utf8');
    const side = id === opening ? 'credit' : provenSide(name, { id, creditAccount, amount, effectiveTime, text });
    if (side) return side === 'credit' ? CREDIT_FIRST : DEBIT_FIRST;
  }
  const looksImported = ({ metadata, effectiveTime = 0 }: PastTransfer): boolean =>
    metadata !== '' && effectiveTime > 0;
  const credited = transfers.reduce(
    (sum, { creditAccount, moved }) => (creditAccount === name ? sum.plus(moved) : sum.minus(moved)),
    ZERO,
  );
  const contradictsChart = credited.gt(0) && !showsDebt && transfers.some(looksImported);
  // A transfer that a reconciliation booked has a derived id too, but it also has a label.
  if (contradictsChart || derived.some((transfer) => looksImported(transfer) && !transfer.labels && !transfer.group))
    return [];
  // If the transfers agree with the chart, a refund that resembles its payment must not reverse the side.
  return credited.lt(0) && !transfers.some((one) => looksImported(one) && !one.labels) ? ['debit'] : DEBIT_FIRST;
}
