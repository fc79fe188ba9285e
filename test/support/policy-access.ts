import { Access } from '../../src/security/access';
import { ACTIONS } from '../../src/security/permissions/objects';
import { Permissions } from '../../src/security/permissions/permissions';
import { type Policy } from '../../src/security/permissions/policy';

/** Returns the lines that give these subjects every permission. */
export function fullPolicy(...subjects: readonly string[]): string {
  return subjects.flatMap((subject) => ACTIONS.map((action) => `p, ${subject}, *, ${action}\n`)).join('');
}

/** Returns the access that a fixed policy gives to one write of a caller. */
export function accessUnder(policy: Policy, subject: string): Access {
  const [permissions, caller] = [new Permissions(policy), { subject, by: 'key' } as const];
  const ignore = (): undefined => undefined;
  const access: Access = new Access(caller, {
    policy: ignore,
    confirm: ignore,
    revalidate: ignore,
    onRefused: ignore,
    forCall: () => access,
    grants: () => permissions.ofCaller(caller),
    hasObjects: true,
    isRead: false,
  });
  return access;
}
