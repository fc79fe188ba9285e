import { type LoggedGrant } from './generated/ledger-v1';

/** Returns the terms in an `open_account` record as flat fields, with the names that they have in SQL and in exports. */
export function grantFieldsOf(grant: LoggedGrant | null | undefined): Record<string, string | number> {
  if (!grant) return {};
  const { owner, expires_at: expiresAt, priority } = grant;
  return { grant_of: owner, ...(expiresAt !== '0' && { grant_expires_at: expiresAt }), grant_priority: priority };
}
