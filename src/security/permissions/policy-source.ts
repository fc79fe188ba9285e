import { type Permissions } from './permissions';

/** Supplies the policy that this node enforces. */
export interface PolicySource {
  /**
   * Returns the current permissions, or undefined if there is no policy, in which case every authenticated caller may
   * do everything. Throws if the policy is unusable.
   */
  permissions(): Permissions | undefined;
  /**
   * Resolves once this node has caught up with the cluster's policy and access keys after startup, or after a snapshot
   * replaced its state. Returns undefined if it already has. Throws or rejects if it cannot catch up.
   */
  ensureCaughtUp(): Promise<void> | undefined;
  /**
   * Resolves once this node has applied every change to the policy and the access keys that was acknowledged before the
   * call. Returns undefined if that is already known to be the case.
   */
  confirm?(timeoutMs: number): Promise<void> | undefined;
}

export const NO_POLICY: PolicySource = { permissions: () => undefined, ensureCaughtUp: () => undefined };
