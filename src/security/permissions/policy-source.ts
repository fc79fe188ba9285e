import { type Permissions } from './permissions';

/** Supplies the policy that this node enforces. */
export interface PolicySource {
  /** Returns the current permissions, or undefined if there is no policy. Throws if the policy is unusable. */
  permissions(): Permissions | undefined;
  /**
   * Resolves once this node has caught up with the cluster's policy and access keys. The node must catch up after
   * startup, and after a snapshot has replaced its state. Returns undefined if the node has already caught up. Throws
   * or rejects if the node cannot catch up.
   */
  ensureCaughtUp(): Promise<void> | undefined;
  /**
   * Resolves once this node has applied every change to the policy and the access keys that was acknowledged before the
   * call. Returns undefined if the node is already known to be up to date.
   */
  confirm?(timeoutMs: number): Promise<void> | undefined;
  /**
   * Catches up, and resolves to whether that has changed the policy, the rules version or the streams. Returns undefined
   * if the node is already known to be up to date.
   */
  refresh?(timeoutMs: number): Promise<boolean> | undefined;
}

export const NO_POLICY: PolicySource = { permissions: () => undefined, ensureCaughtUp: () => undefined };
