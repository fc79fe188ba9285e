/** Decides what a caller may do, for every interface. Whatever nothing here grants is denied. */
import { notPermitted } from './access';
import { type Caller } from './caller';
import { type CallPermission } from './permissions/call-permissions';
import { type Action, EVERYTHING } from './permissions/objects';
import { ALL_GRANTS, type Grants, NO_GRANTS, type Permissions } from './permissions/permissions';
import { RESCUE_CALLER, RESCUE_GRANTS } from './rescue-key';
import { ROOT } from './subjects';

export interface AccessRules {
  /** Returns undefined if there is no policy. Throws a RefusedError if the policy is unusable. */
  readonly permissions: () => Permissions | undefined;
  /** Whether this node admits callers without credentials. */
  readonly isOpen: () => boolean;
}

const NO_POLICY_ADVICE = `Without a policy, only the certificate or access key "${ROOT}" may do this. See docs/security.md.`;

/** Returns the caller's permissions. */
export function grantsOf(caller: Caller, rules: AccessRules): Grants {
  // The rescue key works even while the policy is unusable.
  if (caller === RESCUE_CALLER) return RESCUE_GRANTS;
  const permissions = rules.permissions();
  if (permissions) return permissions.ofCaller(caller);
  if (caller.by === 'none') return rules.isOpen() ? ALL_GRANTS : NO_GRANTS;
  return caller.by !== 'jwt' && caller.subject === ROOT ? ALL_GRANTS : NO_GRANTS;
}

/** Throws a RefusedError unless an authenticated caller may make this kind of call at all. */
export function checkCall(permission: CallPermission, caller: Caller, rules: AccessRules): void {
  const action = missingAction(permission, caller, rules);
  if (action === undefined) return;
  const hasNoPolicy = caller !== RESCUE_CALLER && rules.permissions() === undefined;
  throw notPermitted(caller, action, EVERYTHING, hasNoPolicy ? NO_POLICY_ADVICE : undefined);
}

function missingAction(permission: CallPermission, caller: Caller, rules: AccessRules): Action | undefined {
  if (permission.needs === 'nothing') return undefined;
  if (permission.needs === 'credentials') {
    if (permission.isMonitoring || rules.permissions()) return undefined;
    return grantsOf(caller, rules).allowsAll('read') ? undefined : 'read';
  }
  const grants = grantsOf(caller, rules);
  const { actions } = permission;
  if (permission.needs === 'everything') return actions.find((action) => !grants.allows(action, EVERYTHING));
  // The call's handler checks the specific objects. Here the caller only needs one of the actions on some object.
  return actions.some((action) => grants.allowsAny(action)) ? undefined : actions[0];
}
