import { type Account } from '../api/types';
import { Badge } from '../ui/values';

const FREEZE_TITLES = { debits: 'Debits frozen', credits: 'Credits frozen', all: 'Frozen' };

/** Shows the states in which an account refuses transfers. */
export function AccountBadges({ account }: { account: Account }) {
  const { closed, frozen = 'none', balance, freeze_locked, limits_locked } = account;
  return (
    <>
      {closed && <Badge tone="neutral">Closed</Badge>}{' '}
      {frozen !== 'none' && <Badge tone="warning">{FREEZE_TITLES[frozen]}</Badge>}{' '}
      {freeze_locked && <Badge tone="neutral">Freeze locked</Badge>}{' '}
      {limits_locked && <Badge tone="neutral">Limits locked</Badge>}{' '}
      {balance.available?.startsWith('-') && <Badge tone="bad">Overdrawn</Badge>}
    </>
  );
}
