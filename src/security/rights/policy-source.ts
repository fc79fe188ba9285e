import { type Rights } from './rights';

/** Supplies the policy that this node enforces. */
export interface PolicySource {
  /** Undefined without a policy, when every authenticated caller may do everything. Throws if the policy cannot be used. */
  rights(): Rights | undefined;
  /**
   * Resolves once this node has caught up with the cluster's policy and access keys after its start, or after a snapshot
   * replaced its state. Returns undefined if it has. Throws or rejects while it cannot.
   */
  settle(): Promise<void> | undefined;
  /**
   * Resolves once this node has applied every change of the policy and the access keys that was acknowledged before the call.
   * Returns undefined if it certainly has.
   */
  confirm?(timeoutMs: number): Promise<void> | undefined;
}

export const NO_POLICY: PolicySource = { rights: () => undefined, settle: () => undefined };
