import { type Account } from '../api/types';
import { Badge } from '../ui/values';

const FREEZE_TITLES = { debits: 'Debits frozen', credits: 'Credits frozen', all: 'Frozen' };

/** Shows whether an account is a grant, and the states in which it refuses transfers. */
export function AccountBadges({ account, isAmongGrants = false }: { account: Account; isAmongGrants?: boolean }) {
  const { closed, frozen = 'none', balance, freeze_locked, limits_locked, grant, grant_expired } = account;
  return (
    <>
      {grant && !grant_expired && !isAmongGrants && <Badge tone="info">Grant</Badge>}{' '}
      {grant_expired && <Badge tone="neutral">{isAmongGrants ? 'Expired' : 'Expired grant'}</Badge>}{' '}
      {closed && <Badge tone="neutral">Closed</Badge>}{' '}
      {frozen !== 'none' && <Badge tone="warning">{FREEZE_TITLES[frozen]}</Badge>}{' '}
      {freeze_locked && <Badge tone="neutral">Freeze locked</Badge>}{' '}
      {limits_locked && <Badge tone="neutral">Limits locked</Badge>}{' '}
      {balance.available?.startsWith('-') && <Badge tone="bad">Overdrawn</Badge>}
    </>
  );
}
