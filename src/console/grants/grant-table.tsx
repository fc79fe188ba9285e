import { type ComponentChildren } from 'preact';
import { type GrantBalance } from '../api/types';
import { formatAmount } from '../format/money';
import { type Column, LongTable } from '../ui/table';
import { AccountLink, Amount, Time } from '../ui/values';

export interface GrantRow extends Omit<GrantBalance, 'spendable'> {
  /** Undefined if it is not known. */
  readonly spendable: string | undefined;
  readonly isExpired?: boolean | undefined;
  readonly badges?: ComponentChildren;
}

export function Expiry({ micros }: { micros: number | null }) {
  return micros === null ? <>Never</> : <Time micros={micros} />;
}

function columnsOf(ledger: string): Column<GrantRow>[] {
  return [
    {
      title: 'Grant',
      cell: ({ account, badges, expires_at: expiresAt, isExpired, priority }) => (
        <>
          <AccountLink name={account} /> {badges}
          <small class="phone-only">
            {expiresAt === null ? 'Never expires' : isExpired ? 'Expired' : 'Expires'}{' '}
            {expiresAt !== null && <Time micros={expiresAt} />}
          </small>
          <small class="phone-only">Priority {priority}</small>
        </>
      ),
    },
    { title: 'Expires', isOptional: true, cell: ({ expires_at: expiresAt }) => <Expiry micros={expiresAt} /> },
    { title: 'Priority', isNumber: true, isOptional: true, cell: ({ priority }) => priority },
    {
      title: 'Spendable',
      isNumber: true,
      isOptional: true,
      cell: ({ spendable }) => (spendable === undefined ? '–' : <Amount value={spendable} ledger={ledger} />),
    },
    {
      title: 'Balance',
      isNumber: true,
      cell: ({ posted, spendable = posted }) => (
        <>
          <Amount value={posted} ledger={ledger} />
          {spendable !== posted && <small class="phone-only">{formatAmount(spendable)} spendable</small>}
        </>
      ),
    },
  ];
}

export function GrantTable({ rows, ledger }: { rows: readonly GrantRow[]; ledger: string }) {
  return <LongTable label="Grants" columns={columnsOf(ledger)} rows={rows} hasRowLinks />;
}
