/** Runs the same sums query on the projection of every partition. */
import { type SumRow, type SumsQuery, type SumsResult } from '../../partitions/history';
import { IN_TRANSIT_PREFIX } from '../../placement/account-placement';
import { type Ledger } from '../../partitions/ledger';
import { definedFields } from '../../platform/values';
import { parseMinorUnits } from '../../projection/history/number-parsing';
import { queryPartition } from '../history/every-partition';

/** Amounts are in minor units. `opening` is credits minus debits. */
export interface Sums {
  readonly accounts: number;
  readonly opening: bigint;
  readonly debits: bigint;
  readonly credits: bigint;
}

export interface AccountSums extends Sums, Pick<SumRow, 'held'> {
  readonly name: string;
  /** Index of the matching entry in the chart of accounts, or -1 if there is none. */
  readonly entry: number;
}

export const NO_SUMS: Sums = { accounts: 0, opening: 0n, debits: 0n, credits: 0n };

export function addSums(a: Sums, b: Sums): Sums {
  return {
    accounts: a.accounts + b.accounts,
    opening: a.opening + b.opening,
    debits: a.debits + b.debits,
    credits: a.credits + b.credits,
  };
}

export function closingOf({ opening, debits, credits }: Sums): bigint {
  return opening + credits - debits;
}

/**
 * Whether the name belongs to an in-transit account. A ledger with one partition has no in-transit accounts, so in such
 * a ledger an ordinary account may have the in-transit prefix.
 */
export function isInTransit({ partitionCount }: Pick<Ledger, 'partitionCount'>, name: string): boolean {
  return partitionCount > 1 && name.startsWith(IN_TRANSIT_PREFIX);
}

export interface LedgerSumsQuery extends Omit<SumsQuery, 'kind' | 'inTransitPrefix' | 'visibleOffset'> {
  /** The `visibleOffset` of each partition. Queries with the same offsets see the same transfers. */
  readonly visibleOffsets?: readonly number[] | undefined;
}

export function partitionSums(
  ledger: Ledger,
  query: LedgerSumsQuery,
  scale: number,
  timeoutMs: number,
): Promise<AccountSums[][]> {
  return Promise.all(
    Array.from(
      { length: ledger.partitionCount },
      async (_, partition) => (await sumsOfPartition(ledger, partition, query, scale, timeoutMs)).sums,
    ),
  );
}

export async function sumsOfPartition(
  ledger: Ledger,
  partition: number,
  { visibleOffsets, ...query }: LedgerSumsQuery,
  scale: number,
  timeoutMs: number,
): Promise<{ sums: AccountSums[]; pageEnd: SumsResult['pageEnd'] }> {
  const visibleOffset = visibleOffsets?.[partition];
  const sumsQuery: SumsQuery = {
    ...query,
    kind: 'sums',
    ...(ledger.partitionCount > 1 && { inTransitPrefix: IN_TRANSIT_PREFIX }),
    ...definedFields({ visibleOffset }),
  };
  const { sums, pageEnd } = await queryPartition(ledger, partition, sumsQuery, timeoutMs, visibleOffset);
  const parsed = sums.map(({ opening, debits, credits, ...rest }) => ({
    ...rest,
    opening: parseMinorUnits(opening, scale),
    debits: parseMinorUnits(debits, scale),
    credits: parseMinorUnits(credits, scale),
  }));
  return { sums: parsed, pageEnd };
}
