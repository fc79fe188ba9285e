/** Makes sure that a node does not authorize calls with a policy or access keys that the cluster has replaced. */

/** The Raft group that holds the policy and the access keys, as seen from this node. */
export interface AccessState {
  /** Returns a value whose identity changes when a snapshot replaces the applied state. */
  identity(): object;
  /** Whether the state has already caught up on its own, as it does after startup. */
  hasCaughtUp(): boolean;
  /** Whether the applied state has a policy or an access key, or callers can authenticate in another way. */
  isSecured(): boolean;
  /** The term in which this node leads the group, or 0 if this node is not the leader. */
  leaderTerm(): number;
  /**
   * Resolves once this node has applied everything that was committed before the call. Throws or rejects if it cannot.
   */
  catchUp(timeoutMs: number): Promise<void>;
}

/** How long a call waits for a node that has just started or joined. */
const CATCH_UP_TIMEOUT_MS = 4_000;
/** In a cluster without access control, a follower that accepts writes checks with its leader at most this often. */
const UNSECURED_LEASE_MS = 1_000;

export class PolicyFreshness {
  /** The identities of the states that have caught up at least once. */
  private readonly caughtUpIdentities = new WeakSet<object>();
  private pendingCatchUp: Promise<void> | undefined;
  private confirmedTerm = 0;
  private confirmedAt = -Infinity;

  /** @param now a monotonic clock, in milliseconds */
  constructor(
    private readonly state: AccessState,
    private readonly now: () => number,
  ) {}

  /** See PolicySource.ensureCaughtUp. */
  ensureCaughtUp(): Promise<void> | undefined {
    const identity = this.state.identity();
    if (this.caughtUpIdentities.has(identity)) return undefined;
    if (this.state.hasCaughtUp()) {
      this.caughtUpIdentities.add(identity);
      return undefined;
    }
    this.pendingCatchUp ??= this.catchUp(CATCH_UP_TIMEOUT_MS).finally(() => {
      this.pendingCatchUp = undefined;
    });
    return this.pendingCatchUp;
  }

  /** See PolicySource.confirm. */
  confirm(timeoutMs: number): Promise<void> | undefined {
    return this.isCurrent() ? undefined : this.catchUp(timeoutMs);
  }

  /** Catches up before a refusal. Unlike `confirm`, this relies on no earlier answer of the leader. */
  refresh(timeoutMs: number): Promise<void> | undefined {
    return this.state.leaderTerm() !== 0 && this.isCurrent() ? undefined : this.catchUp(timeoutMs);
  }

  /**
   * Whether this node's policy can be used without catching up. A leader applies each change before acknowledging it,
   * so a leader only has to catch up once in each term.
   */
  private isCurrent(): boolean {
    const { state } = this;
    const term = state.leaderTerm();
    if (term !== 0) return term === this.confirmedTerm;
    return this.now() - this.confirmedAt < UNSECURED_LEASE_MS && !state.isSecured();
  }

  private async catchUp(timeoutMs: number): Promise<void> {
    const { state } = this;
    const [term, startedAt] = [state.leaderTerm(), this.now()];
    await state.catchUp(timeoutMs);
    this.caughtUpIdentities.add(state.identity());
    this.confirmedTerm = Math.max(this.confirmedTerm, term);
    this.confirmedAt = Math.max(this.confirmedAt, startedAt);
  }
}
