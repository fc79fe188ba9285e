/** Runs first for every call. Authenticates the caller and checks that the caller may make this kind of call at all. */
import { NodeError } from '../errors/node-error';
import { type Clock, type EventLog } from '../platform/environment';
import { LogRateLimiter } from '../platform/log-rate-limiter';
import { waitAtMost } from '../platform/waiting';
import { Access, fixedAccess, fullAccess, notPermitted } from './access';
import { type AuthenticatedCaller, type Authentication, type Credentials } from './authentication';
import { type Caller } from './caller';
import { hasAccessKey } from './issued-keys';
import { RefusedError } from './refused';
import { RESCUE_CALLER, RESCUE_GRANTS } from './rescue-key';
import { type CallPermission, permissionOfMethod } from './permissions/call-permissions';
import { EVERYTHING } from './permissions/objects';
import { Policy, PolicyError } from './permissions/policy';
import { type PolicySource } from './permissions/policy-source';
import { ALL_GRANTS, type Grants, NO_GRANTS } from './permissions/permissions';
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

export interface AdmissionOptions {
  readonly authentication: Authentication;
  /** Authenticates by what is in this node's log, whether it is applied or not. Resolves to undefined if it cannot. */
  readonly storedAuthentication?: () => Promise<Authentication | undefined>;
  readonly policy: PolicySource;
  /** The file that the policy comes from, if this node does not use the cluster's policy. */
  readonly policyFile?: string | undefined;
  /** Whether callers can authenticate with a client certificate or an issuer's token instead of an access key. */
  readonly hasExternalAuth: boolean;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly log: Pick<EventLog, 'warn'>;
}

export class Admission {
  readonly sessions = new TokenSessions();
  private readonly warnings: LogRateLimiter;
  private readonly refusalCounts = new Map<string, number>();

  constructor(private readonly options: AdmissionOptions) {
    this.warnings = new LogRateLimiter(options.clock, options.log);
  }

  /**
   * Validates a new cluster policy. Throws a PolicyError if the policy is invalid, or if no admin would be able to
   * change the policy again.
   *
   * @param hasKey whether the cluster has an access key with this name
   */
  checkPolicy(text: string, hasKey: (name: string) => boolean): void {
    const { hasExternalAuth, policyFile } = this.options;
    if (policyFile !== undefined) {
      throw new PolicyError(`This node uses the policy in ${policyFile} (--acl-policy-file); edit that file instead.`);
    }
    if (text === '') return;
    const admins = Policy.parse(text).admins();
    if (admins.length === 0) {
      throw new PolicyError(
        'This policy would lock out all admins: it gives no one "admin" on *, as "p, NAME, *, admin" does.',
      );
    }
    if (hasExternalAuth || admins.some(hasKey)) return;
    throw new PolicyError(
      `This policy would lock out all admins: it gives "admin" to ${admins.join(', ')}, and none of them has an access key. ` +
        `Make one first: ledger token create ${admins[0]}.`,
    );
  }

  /**
   * Whether an admin could still authenticate under the current policy if the only access keys were those in
   * `keyNames`.
   */
  hasAdmin(keyNames: readonly string[]): boolean {
    const permissions = this.options.policy.permissions();
    if (!permissions || this.options.hasExternalAuth) return true;
    return keyNames.some((name) => permissions.of(name).allows('admin', EVERYTHING));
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
      return access instanceof Promise ? access.catch(refuse) : access;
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
    const needsNoPolicy = permission.needs === 'credentials' || policyFile !== undefined;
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
    // The rescue key works even while the policy is unusable.
    const isRescue = caller === RESCUE_CALLER;
    const grants = (): Grants => (isRescue ? RESCUE_GRANTS : (policy.permissions()?.ofCaller(caller) ?? ALL_GRANTS));
    const check = (): void =>
      permission.needs === 'credentials' ? undefined : checkCall(permission, caller, grants());
    check();
    return new Access(caller, {
      grants,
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

function noPermissionDefinedError(call: string): RefusedError {
  return new RefusedError('NOT_PERMITTED', `Nobody is permitted to call ${call}: no permission is defined for it.`);
}

/** Whether the call is read-only. */
function isRead(permission: CallPermission): boolean {
  return !('actions' in permission) || permission.actions.every((action) => action === 'read' || action === 'consume');
}

function checkCall(permission: CallPermission, caller: Caller, grants: Grants): void {
  if (permission.needs === 'everything') {
    for (const action of permission.actions) {
      if (!grants.allows(action, EVERYTHING)) throw notPermitted(caller, action, EVERYTHING);
    }
  }
  // The call's handler checks the specific objects. Here the caller only needs one of the actions on some object.
  const [first, ...others] = permission.needs === 'objects' ? permission.actions : [];
  if (first === undefined || grants.allowsAny(first) || others.some((action) => grants.allowsAny(action))) return;
  throw notPermitted(caller, first, EVERYTHING);
}
