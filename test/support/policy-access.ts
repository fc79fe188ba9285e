import { Access } from '../../src/security/access';
import { Permissions } from '../../src/security/permissions/permissions';
import { type Policy } from '../../src/security/permissions/policy';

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
