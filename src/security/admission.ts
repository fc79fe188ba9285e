/** Runs first for every call. Authenticates the caller and checks that the caller may make this kind of call at all. */
import { NodeError } from '../errors/node-error';
import { type Clock, type EventLog } from '../platform/environment';
import { LogRateLimiter } from '../platform/log-rate-limiter';
import { waitAtMost } from '../platform/waiting';
import { Access, fixedAccess, fullAccess } from './access';
import { type AccessRules, checkCall, grantsOf } from './access-decision';
import { type AuthenticatedCaller, type Authentication, type Credentials } from './authentication';
import { type Caller } from './caller';
import { hasAccessKey } from './issued-keys';
import { LockOutGuard, type LockOutOptions } from './lock-out';
import { RefusedError } from './refused';
import { RESCUE_CALLER } from './rescue-key';
import { type CallPermission, isAdministration, permissionOfMethod } from './permissions/call-permissions';
import { type PolicySource } from './permissions/policy-source';
import { ALL_GRANTS, NO_GRANTS } from './permissions/permissions';
import { TokenSessions } from './token-sessions';

/** How long a diagnostic call waits for the node to catch up. Clients allow a second for their first calls. */
const DIAGNOSIS_WAIT_MS = 250;
const REFRESH_TIMEOUT_MS = 2_000;
/** The final refusals, other than those of the policy, that handlers derive from this node's copy of group 0. */
const REASONS_FROM_METADATA: ReadonlySet<unknown> = new Set([
  'RULES_TOO_OLD',
  'PARTITION_NOT_FOUND',
  'TOO_MANY_PARTITIONS',
]);

export interface AdmissionOptions extends Pick<LockOutOptions, 'hasPeerSeenCertificate'> {
  readonly authentication: Authentication;
  /** Authenticates by what is in this node's log, whether it is applied or not. Resolves to undefined if it cannot. */
  readonly storedAuthentication?: () => Promise<Authentication | undefined>;
  readonly policy: PolicySource;
  /** The file that the policy comes from, if this node does not use the cluster's policy. */
  readonly policyFile?: string | undefined;
  /** Waits until the ledger's rules allow the call, or rejects. Returns undefined if there is nothing to wait for. */
  readonly untilServed?: (call: string) => Promise<void> | undefined;
  /** Whether the keys and the policy come from a restore that no operator has confirmed yet. */
  readonly allowsOnlyAdministration?: () => boolean;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly log: Pick<EventLog, 'warn'>;
}

export class Admission {
  readonly sessions = new TokenSessions();
  readonly lockOut: LockOutGuard;
  private readonly rules: AccessRules;
  private readonly warnings: LogRateLimiter;
  private readonly refusalCounts = new Map<string, number>();

  constructor(private readonly options: AdmissionOptions) {
    this.lockOut = new LockOutGuard(options);
    this.rules = { permissions: () => options.policy.permissions(), isOpen: () => !options.authentication.isRequired };
    this.warnings = new LogRateLimiter(options.clock, options.log);
  }

  /** Counts of refused calls, keyed by reason. */
  refused(): ReadonlyMap<string, number> {
    return this.refusalCounts;
  }

  /**
   * Authenticates and authorizes a call.
   * @param call the name of the gRPC method or the HTTP route
   * @returns the caller's permissions. Throws or rejects with a RefusedError.
   */
  admit(call: string, credentials: Credentials, permission = permissionOfMethod(call)): Access | Promise<Access> {
    if (!permission) throw noPermissionDefinedError(call);
    const refuse = (error: unknown): never => {
      if (error instanceof RefusedError) this.recordRefusal(call, credentials.connection, error);
      throw error;
    };
    try {
      this.options.authentication.checkConnection(credentials.connection);
      if (permission.needs === 'nothing') return fullAccess();
      const access = this.admitWhenCaughtUp(call, permission, credentials);
      const whenServed = (granted: Access): Access | Promise<Access> =>
        this.options.untilServed?.(call)?.then(() => granted) ?? granted;
      return access instanceof Promise ? access.then(whenServed, refuse) : whenServed(access);
    } catch (error) {
      return refuse(error);
    }
  }

  /**
   * Waits until this node knows the cluster's policy and access keys, because the node cannot authorize a call without
   * them.
   */
  private admitWhenCaughtUp(
    call: string,
    permission: CallPermission,
    credentials: Credentials,
  ): Access | Promise<Access> {
    const { authentication, policy, policyFile } = this.options;
    const authenticate = (): Access | Promise<Access> => {
      const authenticated = authentication.authenticate(credentials);
      return authenticated instanceof Promise
        ? authenticated.then((result) => this.createAccess(call, permission, result))
        : this.createAccess(call, permission, authenticated);
    };
    // Calls that don't depend on the cluster's policy skip the wait. An operator with a certificate can then still find
    // out why a node does not catch up.
    const needsNoPolicy = (permission.needs === 'credentials' && permission.isMonitoring) || policyFile !== undefined;
    const isCertified = credentials.authorization === undefined && credentials.connection.by === 'certificate';
    const catchUp = needsNoPolicy && isCertified ? undefined : policy.ensureCaughtUp();
    if (!catchUp) return this.refreshBeforeRefusal(authenticate, credentials);
    if (!('isDiagnostic' in permission)) return catchUp.then(authenticate);
    return this.admitDiagnosis(catchUp, credentials).then((access) => access ?? catchUp.then(authenticate));
  }

  /** A follower may not have applied the caller's new key or permissions yet, so it catches up and tries again. */
  private refreshBeforeRefusal(
    admit: () => Access | Promise<Access>,
    { authorization }: Credentials,
  ): Access | Promise<Access> {
    const retry = (error: unknown): Promise<Access> => {
      const isUnknownKey = reasonOf(error) === 'CREDENTIALS_INVALID' && hasAccessKey(authorization);
      const refresh = (isUnknownKey || this.mayBeStale(error)) && this.options.policy.refresh?.(REFRESH_TIMEOUT_MS);
      if (!refresh) throw error;
      return refresh.then(admit);
    };
    try {
      const access = admit();
      return access instanceof Promise ? access.catch(retry) : access;
    } catch (error) {
      return retry(error);
    }
  }

  /**
   * Resolves to the error to report for a failed call. A final refusal stands only if this node was up to date, and is
   * otherwise replaced by an error that clients retry. Never rejects.
   */
  async recheck(error: unknown, timeoutMs = REFRESH_TIMEOUT_MS): Promise<unknown> {
    try {
      if (!this.mayBeStale(error) || !(await this.options.policy.refresh?.(timeoutMs))) return error;
      return new NodeError('NOT_READY', 'This node was behind the cluster when it checked the call. Ask again.');
    } catch (failure) {
      return failure;
    }
  }

  private mayBeStale(error: unknown): boolean {
    const reason = reasonOf(error);
    return reason === 'NOT_PERMITTED' ? this.options.policyFile === undefined : REASONS_FROM_METADATA.has(reason);
  }

  /**
   * Admits a caller that the node's own log knows, if the node does not catch up soon. Resolves to undefined if the call
   * has to wait for `catchUp`, which then reports its own failure or the refusal.
   */
  private async admitDiagnosis(catchUp: Promise<void>, credentials: Credentials): Promise<Access | undefined> {
    const [early] = (await waitAtMost(Promise.allSettled([catchUp]), DIAGNOSIS_WAIT_MS)) ?? [];
    const authentication = early?.status === 'fulfilled' ? undefined : await this.options.storedAuthentication?.();
    try {
      const caller = (await authentication?.authenticate(credentials))?.caller;
      // Only a cluster without access control accepts an anonymous caller.
      return caller && fixedAccess(caller, caller.by === 'none' ? ALL_GRANTS : NO_GRANTS);
    } catch (error) {
      if (error instanceof RefusedError) return undefined;
      throw error;
    }
  }

  private createAccess(call: string, permission: CallPermission, authenticated: AuthenticatedCaller): Access {
    const { caller, revalidate: renew } = authenticated;
    const { policy } = this.options;
    const isRescue = caller === RESCUE_CALLER;
    const check = (): void => checkCall(permission, caller, this.rules);
    check();
    if (this.options.allowsOnlyAdministration?.() === true && !isAdministration(call, permission))
      throw unconfirmedError();
    return new Access(caller, {
      grants: () => grantsOf(caller, this.rules),
      policy: () => (isRescue ? undefined : policy.permissions()?.policy),
      hasObjects: permission.needs === 'objects',
      isRead: isRead(permission),
      confirm: (timeoutMs) => policy.confirm?.(timeoutMs),
      revalidate: () => {
        try {
          renew();
          check();
        } catch (error) {
          if (error instanceof RefusedError) this.recordRefusal(call, caller, error);
          throw error;
        }
      },
      onRefused: (refusal) => this.recordRefusal(call, caller, refusal),
      forCall: (other) => this.createAccessOnStream(other, authenticated),
    });
  }

  private createAccessOnStream(call: string, authenticated: AuthenticatedCaller): Access {
    const permission = permissionOfMethod(call);
    try {
      if (!permission) throw noPermissionDefinedError(call);
      return this.createAccess(call, permission, authenticated);
    } catch (error) {
      if (error instanceof RefusedError) this.recordRefusal(call, authenticated.caller, error);
      throw error;
    }
  }

  private recordRefusal(call: string, { subject, by }: Caller, { reason, message }: RefusedError): void {
    this.refusalCounts.set(reason, (this.refusalCounts.get(reason) ?? 0) + 1);
    this.warnings.warn({ call, subject, by, reason }, `a call was refused: ${message}`);
  }
}

function reasonOf(error: unknown): unknown {
  return error instanceof Error && 'reason' in error ? error.reason : undefined;
}

function unconfirmedError(): RefusedError {
  return new RefusedError(
    'RESTORE_UNCONFIRMED',
    'This cluster was restored, and allows only administration until an operator has confirmed its keys and its policy. ' +
      '"ledger health" shows how.',
  );
}

function noPermissionDefinedError(call: string): RefusedError {
  return new RefusedError('NOT_PERMITTED', `Nobody is permitted to call ${call}: no permission is defined for it.`);
}

/** Whether the call is read-only. */
function isRead(permission: CallPermission): boolean {
  return !('actions' in permission) || permission.actions.every((action) => action === 'read' || action === 'consume');
}
