/** The permissions of each subject under the current policy. */
import { type ReadScope } from '../../partitions/history';
import { type Caller } from '../caller';
import { CERTIFICATE_PREFIX, ROLE_PREFIX } from '../subjects';
import { AccountDecisionCache, MAX_PAGES } from './account-decision-cache';
import { accountObject, type Action, actionOf, type AccountOperation, ACCOUNT_OPERATIONS } from './objects';
import { type Policy, SubjectPolicy } from './policy';

/**
 * Maximum number of subjects whose decisions are cached. At this limit, or at MAX_PAGES, the whole cache is cleared.
 */
const MAX_SUBJECTS = 4096;

/** The fields of an account that authorization needs. */
export interface AccountToAuthorize {
  readonly handle: number;
  readonly name: string;
  readonly ledger: { readonly code: string };
}

/** The permissions of one subject. */
export interface Grants {
  /** Whether the policy gives the subject MONITOR_ROLE. */
  readonly isMonitor?: boolean;
  allows(action: Action, object: string): boolean;
  /** Whether the subject may perform this action on every object. */
  allowsAll(action: Action): boolean;
  /**
   * Whether the subject might have this permission on some object. Returns false only if the subject certainly does
   * not.
   */
  allowsAny(action: Action): boolean;
  /** Whether the subject is known to have this permission on every object that begins with the prefix. */
  allowsPrefix(action: Action, prefix: string): boolean;
  /**
   * Whether the subject might have this permission on some object that begins with the prefix. Returns false only if
   * the subject certainly does not.
   */
  allowsAnyWithPrefix(action: Action, prefix: string): boolean;
  allowsAccount(operation: AccountOperation, account: AccountToAuthorize): boolean;
  /** Returns the accounts that the subject may read, or undefined if the model cannot list them. */
  readScope(): ReadScope | undefined;
  /** Whether a payment may open this account in a ledger with `auto_open`. */
  mayOpenByPaying(ledger: string, name: string): boolean;
  /** Returns the cached result of `allowsAccount`, or undefined if there is none. */
  cachedDecision(operation: AccountOperation, handle: number): boolean | undefined;
}

export const ALL_GRANTS: Grants = {
  allows: () => true,
  allowsAll: () => true,
  allowsAny: () => true,
  allowsPrefix: () => true,
  allowsAnyWithPrefix: () => true,
  allowsAccount: () => true,
  readScope: () => ({ exact: [], prefixes: [''] }),
  mayOpenByPaying: () => true,
  cachedDecision: () => true,
};

export const NO_GRANTS: Grants = {
  allows: () => false,
  allowsAll: () => false,
  allowsAny: () => false,
  allowsPrefix: () => false,
  allowsAnyWithPrefix: () => false,
  allowsAccount: () => false,
  readScope: () => ({ exact: [], prefixes: [] }),
  mayOpenByPaying: () => false,
  cachedDecision: () => false,
};

export class Permissions {
  private readonly grantsBySubject = new Map<string, Grants>();
  private readonly grantsByCertificate = new Map<string, Grants>();
  private grantsByCallerWithRoles = new WeakMap<Caller, Grants>();
  private cachedPageCount = 0;

  constructor(private currentPolicy: Policy) {}

  get policy(): Policy {
    return this.currentPolicy;
  }

  /** Replaces the policy. The new policy also applies to streams that are already open. */
  change(policy: Policy): void {
    this.currentPolicy = policy;
    this.clearCache();
  }

  of(subject: string): Grants {
    return this.grantsBySubject.get(subject) ?? this.remember(this.grantsBySubject, subject, [subject]);
  }

  /** The permissions of the caller's subject, of its certificate, and of the roles in its token. */
  ofCaller(caller: Caller): Grants {
    const { subject, by, roles } = caller;
    if (by === 'certificate' && !subject.startsWith(CERTIFICATE_PREFIX)) {
      const cache = this.grantsByCertificate;
      return cache.get(subject) ?? this.remember(cache, subject, this.namesOfCertificate(subject));
    }
    const { tokenRoles } = this.currentPolicy;
    if (roles === undefined || tokenRoles.size === 0) return this.of(subject);
    return this.grantsByCallerWithRoles.getOrInsertComputed(caller, () =>
      this.grantsOf([...roles.map((role) => ROLE_PREFIX + role).filter((name) => tokenRoles.has(name)), subject]),
    );
  }

  /** Names are combined as a union, which would override the deny rules of a custom model. */
  private namesOfCertificate(name: string): string[] {
    return this.currentPolicy.isSimpleAllowList ? [name, CERTIFICATE_PREFIX + name] : [name];
  }

  private remember(cache: Map<string, Grants>, subject: string, names: readonly string[]): Grants {
    if (cache.size >= MAX_SUBJECTS) this.clearCache();
    const grants = this.grantsOf(names);
    cache.set(subject, grants);
    return grants;
  }

  private grantsOf(names: readonly string[]): Grants {
    return new SubjectGrants(names, this.currentPolicy, () => this.addPage());
  }

  private addPage(): void {
    // Clearing is safe, because a call that is being authorized keeps its own reference to the old cache until the call
    // finishes.
    if (this.cachedPageCount >= MAX_PAGES) this.clearCache();
    this.cachedPageCount++;
  }

  private clearCache(): void {
    this.grantsBySubject.clear();
    this.grantsByCertificate.clear();
    this.grantsByCallerWithRoles = new WeakMap();
    this.cachedPageCount = 0;
  }
}

/** A subject's policy, with a cache of authorization decisions about accounts. */
class SubjectGrants extends SubjectPolicy implements Grants {
  private readonly accounts: AccountDecisionCache;

  constructor(names: readonly string[], policy: Policy, onPage: () => void) {
    super(names, policy);
    this.accounts = new AccountDecisionCache(onPage);
  }

  allowsAccount(operation: AccountOperation, account: AccountToAuthorize): boolean {
    const cached = this.cachedDecision(operation, account.handle);
    if (cached !== undefined) return cached;
    const isAllowed = this.allows(actionOf(operation), accountObject(operation, account.ledger.code, account.name));
    this.accounts.set(account.handle, ACCOUNT_OPERATIONS.indexOf(operation), isAllowed);
    return isAllowed;
  }

  cachedDecision(operation: AccountOperation, handle: number): boolean | undefined {
    return this.accounts.get(handle, ACCOUNT_OPERATIONS.indexOf(operation));
  }
}
