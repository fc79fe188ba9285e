/**
 * The caller's permissions for one call. The call's handler uses these permissions to authorize the objects that the
 * request names.
 */
import { maintenanceTimers } from '../platform/maintenance-timers';
import { type Caller, ANONYMOUS } from './caller';
import { RefusedError } from './refused';
import { type Action, EVERYTHING } from './permissions/objects';
import { ALL_GRANTS, type Grants, type AccountToAuthorize, NO_GRANTS } from './permissions/permissions';

/** Interval at which the permissions of an idle stream are checked again. */
const IDLE_CHECK_MS = 500;
/**
 * Maximum number of checks that are kept for revalidation. Further objects are checked only when the stream names them
 * again.
 */
const MAX_STORED_CHECKS = 1_000;

export interface AccessOptions {
  /** Returns the caller's permissions under the current policy. */
  readonly grants: () => Grants;
  /** Returns an object that identifies the current policy. Compare it by reference to detect a policy change. */
  readonly policy: () => unknown;
  /**
   * Throws a RefusedError if the call itself would now be refused. Permissions can be revoked, and credentials can
   * expire, while a stream is open.
   */
  readonly revalidate: () => void;
  /** See PolicySource.confirm. */
  readonly confirm: (timeoutMs: number) => Promise<void> | undefined;
  /** Whether the permission depends on the objects that the request names. */
  readonly hasObjects: boolean;
  /** Whether the call is read-only. */
  readonly isRead: boolean;
  /** Called for every refusal. */
  readonly onRefused: (refusal: RefusedError) => void;
  /** See Access.forCall. */
  readonly forCall: (call: string) => Access;
}

export class Access {
  private isAuthorized = false;
  /** The policy that was in force when the handler first asked for permissions. */
  private policyAtAuthorization: unknown;
  /**
   * Checks that have passed, keyed by the action and object that they cover. Each check must pass again after a policy
   * change.
   */
  private checks: Map<string, () => void> | undefined;
  private policyAtLastCheck: unknown;
  private lastReadRefusal: string | undefined;

  constructor(
    readonly caller: Caller,
    private readonly options: AccessOptions,
  ) {}

  /**
   * Returns the caller's permissions for a call that arrived on this stream. Throws a RefusedError if the caller may
   * not make such a call at all.
   * @param call the call's key in CALL_PERMISSIONS
   */
  forCall(call: string): Access {
    return this.options.forCall(call);
  }

  /** Checks that the call is still permitted. Await this before sending a response. Rejects with a RefusedError. */
  async checkBeforeResponse(): Promise<void> {
    const { hasObjects, isRead, policy, revalidate } = this.options;
    if (hasObjects && !this.isAuthorized) throw new Error('The handler did not check the permissions for its objects.');
    if (!isRead) return;
    revalidate();
    if (!this.isAuthorized || this.policyAtAuthorization === policy()) return;
    // The data that was read may be newer than the policy that permitted it.
    throw new RefusedError('POLICY_CHANGED', 'The policy changed during the call. Ask again.');
  }

  /** Marks the call as authorized. Handlers call this directly if the request names no object. */
  markAuthorized(): void {
    if (this.isAuthorized) return;
    this.isAuthorized = true;
    this.policyAtAuthorization = this.options.policy();
  }

  get grants(): Grants {
    this.markAuthorized();
    return this.options.grants();
  }

  /**
   * Whether the caller has `admin` on everything. Calling this method neither marks the call as authorized nor refuses
   * the call.
   */
  isAdmin(): boolean {
    return this.currentGrants().allows('admin', EVERYTHING);
  }

  /** Whether the caller may see the names of all consumers and webhooks in the metrics. */
  mayMonitorTenants(): boolean {
    return this.isAdmin() || this.currentGrants().isMonitor === true;
  }

  private currentGrants(): Grants {
    try {
      return this.options.grants();
    } catch (error) {
      // If the policy is unusable, no caller has a permission. The call's own check reports the error.
      if (error instanceof RefusedError) return NO_GRANTS;
      throw error;
    }
  }

  /**
   * Checks the credentials, and all permissions required so far, against the current policy. Throws a RefusedError if a
   * check fails.
   */
  revalidate(): void {
    this.options.revalidate();
    const policy = this.checks && this.options.policy();
    if (!this.checks || policy === this.policyAtLastCheck) return;
    for (const check of this.checks.values()) check();
    this.policyAtLastCheck = policy;
  }

  /**
   * Waits until this node has the newest policy and revocations. A follower may not have applied them yet. Await this
   * before a write is authorized and submitted. Returns undefined if there is nothing to wait for. Throws or rejects if
   * the caller is refused now.
   */
  confirm(timeoutMs: number): Promise<void> | undefined {
    const confirmation = this.options.confirm(timeoutMs);
    if (confirmation) return confirmation.then(() => this.revalidate());
    this.revalidate();
    return undefined;
  }

  /**
   * Periodically revalidates a stream that may be idle. If the caller loses its permissions, the `lost` signal is
   * aborted with the refusal as its reason.
   */
  watch(): { readonly lost: AbortSignal; readonly release: () => void } {
    const accessLost = new AbortController();
    const release = maintenanceTimers.every(IDLE_CHECK_MS, () => {
      try {
        this.revalidate();
      } catch (error) {
        release();
        accessLost.abort(error);
      }
    });
    return { lost: accessLost.signal, release };
  }

  mayRead(account: AccountToAuthorize): boolean {
    return this.grants.allowsAccount('read', account);
  }

  /**
   * Throws a RefusedError if the caller lacks the permission. If the permission is revoked later, `revalidate` throws
   * too.
   */
  authorize(action: Action, object = EVERYTHING): void {
    this.require(`${action} ${object}`, () => {
      if (!this.grants.allows(action, object)) throw this.refusal(action, object);
    });
  }

  /**
   * Runs a check now, and again in `revalidate` after each policy change.
   * @param key identifies the check, so that it is stored only once
   */
  require(key: string, check: () => void): void {
    check();
    this.checks ??= new Map();
    if (this.checks.size < MAX_STORED_CHECKS) this.checks.set(key, check);
  }

  /**
   * Creates and reports the error for a missing permission.
   * @param advice one or two sentences to append to the message
   */
  refusal(action: Action, object: string, advice?: string): RefusedError {
    const refusal = notPermitted(this.caller, action, object, advice);
    // A read of a partition on another node is attempted several times, but it is still one refusal.
    if (refusal.message !== this.lastReadRefusal) this.options.onRefused(refusal);
    if (action === 'read') this.lastReadRefusal = refusal.message;
    return refusal;
  }
}

export function notPermitted({ subject }: Caller, action: Action, object: string, advice?: string): RefusedError {
  const message = `${subject} not permitted to ${action} to ${object}`;
  return new RefusedError('NOT_PERMITTED', advice === undefined ? message : `${message}. ${advice}`);
}

/** Returns an Access that allows everything, for a call that needs no permissions. */
export function fullAccess(caller: Caller = ANONYMOUS): Access {
  return fixedAccess(caller, ALL_GRANTS);
}

/** Returns an Access that does not depend on the policy. */
export function fixedAccess(caller: Caller, grants: Grants): Access {
  return new Access(caller, {
    grants: () => grants,
    policy: () => undefined,
    hasObjects: false,
    isRead: false,
    confirm: () => undefined,
    revalidate: () => undefined,
    onRefused: () => undefined,
    forCall: () => fixedAccess(caller, grants),
  });
}
