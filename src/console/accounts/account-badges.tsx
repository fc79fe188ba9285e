import { type Account } from '../api/types';
import { Badge } from '../ui/values';

const FREEZE_TITLES = { debits: 'Debits frozen', credits: 'Credits frozen', all: 'Frozen' };

/** Shows the states in which an account refuses transfers. */
export function AccountBadges({ account: { closed, frozen = 'none', balance } }: { account: Account }) {
  return (
    <>
      {closed && <Badge tone="neutral">Closed</Badge>}{' '}
      {frozen !== 'none' && <Badge tone="warning">{FREEZE_TITLES[frozen]}</Badge>}{' '}
      {balance.available?.startsWith('-') && <Badge tone="bad">Overdrawn</Badge>}
    </>
  );
}
