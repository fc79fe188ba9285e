/**
 * The permissions of the caller of one call. The call's handler uses them to authorize the objects that the request
 * names.
 */
import { upkeepTimers } from '../platform/upkeep-timers';
import { type Caller, NOBODY } from './caller';
import { RefusedError } from './refused';
import { type Action, EVERYTHING } from './rights/objects';
import { ALL_GRANTS, type Grants, type JudgedAccount } from './rights/rights';

/** Interval at which the permissions of an idle stream are checked again. */
const IDLE_CHECK_MS = 500;
/**
 * Maximum number of checks that are kept for revalidation. A stream's further objects are checked only when it names
 * them again.
 */
const MAX_CONDITIONS = 1_000;

export interface AccessOptions {
  /** Returns the caller's permissions under the current policy. */
  readonly grants: () => Grants;
  /** Returns a value whose identity changes with the policy. */
  readonly policy: () => unknown;
  /**
   * Throws a RefusedError if the call itself would now be refused. Permissions can be revoked, and credentials can
   * expire, while a stream is open.
   */
  readonly renew: () => void;
  /** See PolicySource.confirm. */
  readonly confirm: (timeoutMs: number) => Promise<void> | undefined;
  /** Whether the permission depends on the objects that the request names. */
  readonly hasObjects: boolean;
  /** Whether the call is read-only. */
  readonly isRead: boolean;
  /** Called for every refusal. */
  readonly onRefused: (refusal: RefusedError) => void;
}

export class Access {
  private judged = false;
  /** The policy under which the handler first asked for permissions. */
  private judgedBy: unknown;
  /** Checks that have passed and must pass again under a new policy, keyed by the action and object that they cover. */
  private conditions: Map<string, () => void> | undefined;
  private conditionsMetBy: unknown;

  constructor(
    readonly caller: Caller,
    private readonly options: AccessOptions,
  ) {}

  /** Must be awaited before a response is sent. Rejects with a RefusedError. */
  async conclude(): Promise<void> {
    const { hasObjects, isRead, policy, renew } = this.options;
    if (hasObjects && !this.judged) throw new Error('The handler did not check the permissions for its objects.');
    if (!isRead) return;
    renew();
    if (!this.judged || this.judgedBy === policy()) return;
    // The data that was read may be newer than the policy that permitted it.
    throw new RefusedError('UNAVAILABLE', 'POLICY_CHANGED', 'The policy changed during the call. Ask again.');
  }

  /** Marks the call as authorized. Handlers call this directly if the request names no object. */
  judgeNothing(): void {
    if (this.judged) return;
    this.judged = true;
    this.judgedBy = this.options.policy();
  }

  get grants(): Grants {
    this.judgeNothing();
    return this.options.grants();
  }

  /** Whether the caller has `admin` on everything. Asking does not count as authorizing the call, and never refuses it. */
  isAdmin(): boolean {
    try {
      return this.options.grants().allows('admin', EVERYTHING);
    } catch (error) {
      // If the policy is unusable, no caller is an admin. The call's own check reports the error.
      if (error instanceof RefusedError) return false;
      throw error;
    }
  }

  /**
   * Checks the credentials, and all permissions required so far, against the current policy. Throws a RefusedError if
   * one fails.
   */
  renew(): void {
    this.options.renew();
    const policy = this.conditions && this.options.policy();
    if (!this.conditions || policy === this.conditionsMetBy) return;
    for (const check of this.conditions.values()) check();
    this.conditionsMetBy = policy;
  }

  /**
   * Must be awaited before a write is authorized and submitted, because a follower may not have applied the newest policy
   * or revocation. Returns undefined if there is nothing to wait for. Throws or rejects if the caller is refused now.
   */
  confirm(timeoutMs: number): Promise<void> | undefined {
    const confirming = this.options.confirm(timeoutMs);
    if (confirming) return confirming.then(() => this.renew());
    this.renew();
    return undefined;
  }

  /**
   * Periodically revalidates a stream that may be idle. `lost` is aborted with the refusal once the caller loses its
   * permissions.
   */
  watch(): { readonly lost: AbortSignal; readonly release: () => void } {
    const lost = new AbortController();
    const release = upkeepTimers.every(IDLE_CHECK_MS, () => {
      try {
        this.renew();
      } catch (error) {
        release();
        lost.abort(error);
      }
    });
    return { lost: lost.signal, release };
  }

  mayRead(account: JudgedAccount): boolean {
    return this.grants.allowsAccount('read', account);
  }

  /**
   * Throws a RefusedError if the caller lacks the permission. `revalidate` also throws once the permission is revoked.
   */
  demand(action: Action, object = EVERYTHING): void {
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
    this.conditions ??= new Map();
    if (this.conditions.size < MAX_CONDITIONS) this.conditions.set(key, check);
  }

  /**
   * Creates and reports the error for a missing permission.
   * @param advice one or two sentences to append to the message
   */
  refusal(action: Action, object: string, advice?: string): RefusedError {
    const refusal = notPermitted(this.caller, action, object, advice);
    this.options.onRefused(refusal);
    return refusal;
  }
}

export function notPermitted({ subject }: Caller, action: Action, object: string, advice?: string): RefusedError {
  const message = `${subject} not permitted to ${action} to ${object}`;
  return new RefusedError(
    'PERMISSION_DENIED',
    'NOT_PERMITTED',
    advice === undefined ? message : `${message}. ${advice}`,
  );
}

/** Returns an Access that allows everything, for a call that needs no permissions. */
export function fullAccess(caller: Caller = NOBODY): Access {
  return new Access(caller, {
    grants: () => ALL_GRANTS,
    policy: () => undefined,
    hasObjects: false,
    isRead: false,
    confirm: () => undefined,
    renew: () => undefined,
    onRefused: () => undefined,
  });
}
