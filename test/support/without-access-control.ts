import { systemClock } from '../../src/platform/environment';
import { Admission } from '../../src/security/admission';
import { Authentication } from '../../src/security/authentication';
import { NO_POLICY } from '../../src/security/permissions/policy-source';

/** Returns an Admission that gives every caller all permissions. */
export function withoutAccessControl(): Admission {
  const authentication = new Authentication({ tls: false, isRequired: () => false });
  const log = { warn: () => undefined };
  return new Admission({ clock: systemClock, log, policy: NO_POLICY, authentication });
}
