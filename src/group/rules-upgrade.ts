import { encodeRulesVersion, type Rules } from '../ledger/rules-versions';
import { type SwitchFacts } from '../ledger/tables/tables';
import { EntryKind, type Server } from '../raft/core';
import type { EventLog } from '../platform/environment';
import { ReplicaError } from '../raft/replica/errors';
import type { Replica } from '../raft/replica/replica';
import { CallError } from '../raft/transport';
import { decodeBody, encodeJson, PEER_CALLS, PEER_IDENTITY_SCHEMA, type QueryMember } from './peers/peer-calls';

interface RulesUpgradeOptions {
  readonly replica: Pick<Replica, 'id' | 'isLeader' | 'status' | 'appliedIndex' | 'linearizable' | 'submit'>;
  readonly rules: Rules;
  /** This node's `--max-rules-version`. It applies only to group 0, which the other groups follow. */
  readonly maxVersion?: number | undefined;
  /** Returns the rules version that is active on this node. */
  readonly activeVersion: () => number;
  /** Resolves to what the version entry has to say besides the version, or to undefined if that is not known yet. */
  readonly facts?: () => Promise<SwitchFacts | undefined>;
  /** Whether the entry of the active version has left some facts to a further entry. */
  readonly awaitsFacts?: () => boolean;
  readonly call: QueryMember;
  readonly events: EventLog;
}

interface MemberRules {
  readonly name: string;
  /** The newest version that the member supports, or 0 if it does not respond. */
  readonly version: number;
  readonly maxVersion?: number | undefined;
}

/** The version that group 0 has activated. No other group goes beyond it. */
interface FirstGroupRules {
  readonly version: number;
  /** If false, the group switches without asking its members, because group 0 has found that all support the version. */
  readonly asksMembers: boolean;
}

const DEADLINE_MS = 5_000;

/**
 * Runs on the leader and appends an entry that activates the newest rules version that all members support and allow.
 * The leader first queries every member, including learners. If a member does not respond, the upgrade waits, because
 * that node may come back with an old program. See docs/internals/rules-versions.md.
 */
export class RulesUpgrade {
  private busy = false;
  /** The highest version that this node has proposed since it became leader. */
  private proposedVersion = 0;
  /** The result of an earlier proposal is unknown until the log is applied up to this index. */
  private proposalPendingUntilIndex = 0;
  private waitsFor: readonly string[] = [];

  constructor(private readonly options: RulesUpgradeOptions) {}

  /**
   * The lowest rules version that a new member must support. This is the active version, or the version that is about
   * to be activated.
   */
  get required(): number {
    return Math.max(this.options.activeVersion(), this.options.replica.isLeader ? this.proposedVersion : 0);
  }

  /** On the leader, the members that newer rules are waiting for, each with the reason. */
  get membersBehind(): readonly string[] {
    return this.options.replica.isLeader ? this.waitsFor : [];
  }

  /**
   * Checks the members once, and proposes at most one version. Called periodically.
   * @param first is left out for group 0 itself
   */
  async step(first?: FirstGroupRules): Promise<void> {
    const { replica, rules, activeVersion, awaitsFacts, events } = this.options;
    if (!replica.isLeader) this.proposedVersion = 0;
    if (this.busy || !replica.isLeader || (activeVersion() >= rules.newest && !awaitsFacts?.())) return;
    this.busy = true;
    try {
      if (!awaitsFacts?.()) await this.upgrade(first);
      if (awaitsFacts?.()) await this.completeFacts();
    } catch (error) {
      if (!(error instanceof ReplicaError)) throw error;
      // The next step retries, on this node or on the next leader.
      events.debug({ reason: error.reason }, 'new rules were not switched on yet');
    } finally {
      this.busy = false;
    }
  }

  private async upgrade(first: FirstGroupRules | undefined): Promise<void> {
    const { replica, events, activeVersion } = this.options;
    // This barrier ensures that the leader has applied every version that an earlier leader committed.
    await replica.linearizable(DEADLINE_MS);
    if (replica.appliedIndex < this.proposalPendingUntilIndex) return;
    const { configuration, configurationIndex } = replica.status();
    const version = await this.versionToActivate(configuration.servers, first);
    const facts = version > activeVersion() && this.options.facts ? await this.options.facts() : {};
    if (facts === undefined) return;
    const currentStatus = replica.status();
    // Give up if the configuration has changed, because a newly added member has not been queried.
    if (!replica.isLeader || currentStatus.configurationIndex !== configurationIndex || version <= activeVersion())
      return;
    this.proposedVersion = version;
    this.proposalPendingUntilIndex = Number.MAX_SAFE_INTEGER;
    try {
      const { index } = await replica.submit(EntryKind.version, encodeRulesVersion(version, facts), 0, DEADLINE_MS);
      this.proposalPendingUntilIndex = index;
      events.info({ version, index }, 'new rules of money are in force');
    } catch (error) {
      this.proposalPendingUntilIndex = replica.status().lastIndex;
      throw error;
    }
  }

  /** Repeats the entry of the active version with the missing facts. It does no harm if two leaders do so. */
  private async completeFacts(): Promise<void> {
    const { replica, events, activeVersion } = this.options;
    const facts = await this.options.facts?.();
    if (facts === undefined) return;
    await replica.submit(EntryKind.version, encodeRulesVersion(activeVersion(), facts), 0, DEADLINE_MS);
    events.info({ posts: facts.oldRefusals?.length ?? 0 }, 'the log has been searched for refused forced posts');
  }

  /** Returns 0 if any member does not respond. */
  private async versionToActivate(servers: readonly Server[], first: FirstGroupRules | undefined): Promise<number> {
    if (first?.asksMembers === false) return first.version;
    const members = await Promise.all(servers.map((server) => this.rulesOfMember(server)));
    const target = first?.version ?? this.options.rules.newest;
    const limitOf = ({ version, maxVersion }: MemberRules): number =>
      Math.min(version, first?.version ?? maxVersion ?? version);
    this.logWaiting(members.filter((member) => limitOf(member) < target));
    return Math.min(...members.map(limitOf));
  }

  private async rulesOfMember({ id, name }: Server): Promise<MemberRules> {
    const { replica, rules, maxVersion, call } = this.options;
    if (id === replica.id) return { name, version: rules.newest, maxVersion };
    try {
      const response = decodeBody(PEER_IDENTITY_SCHEMA, await call(id, PEER_CALLS.identify, encodeJson({})));
      if (response.nodeId !== id) return { name, version: 0 };
      return { name, version: response.rulesVersion, maxVersion: response.maxRulesVersion };
    } catch (error) {
      if (error instanceof CallError) return { name, version: 0 };
      throw error;
    }
  }

  /** Logs which members are behind. Logs nothing if the list is the same as last time. */
  private logWaiting(behind: readonly MemberRules[]): void {
    const labels = behind.map(({ name, version, maxVersion = version }) => {
      if (version === 0) return `${name} (no answer)`;
      return maxVersion < version ? `${name} (--max-rules-version ${maxVersion})` : `${name} (${version})`;
    });
    const isSame = labels.join() === this.waitsFor.join();
    this.waitsFor = labels;
    if (isSame || labels.length === 0) return;
    this.options.events.info(
      { newest: this.options.rules.newest, active: this.options.activeVersion(), waitsFor: labels },
      'newer rules of money wait until every member runs a program that knows them, and allows them',
    );
  }
}
