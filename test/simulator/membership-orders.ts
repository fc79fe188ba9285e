import { MAX_VOTERS } from '../../src/group/limits';
import type { Rules } from '../../src/ledger/rules-versions';
import { FaultInjector } from './fault-injector';
import type { SimNode } from './sim-node';
import { NEW_RULES } from './sim-rules';
import { MILLISECOND, SECOND } from './virtual-time';

const FEWEST_MEMBERS = 3;
const PRESS_MICROS = 100 * MILLISECOND;
const RUSHED_ORDERS = 30;
const RUSH_MICROS = 3 * MILLISECOND;
const MAX_AFTERLIFE = 4 * SECOND;
const MAX_DOUBT = 4 * SECOND;
const MAX_ROLL_OUT = 8 * SECOND;

/** Membership changes that operators request while the other faults are being injected. */
export class MembershipOrders extends FaultInjector {
  private active = true;
  private rolledOut = false;

  /** Stops issuing new requests. Those already issued are still completed. */
  end(): void {
    for (const node of this.targets.nodes) {
      node.doubts.clear();
      // The cluster may have activated newer rules in the meantime, and does not admit a node that lacks them.
      if (node.duty === 'serving' && !this.targets.isMember(node)) this.install(node, NEW_RULES);
    }
    this.active = false;
  }

  /** Starts an empty machine and points it at the cluster. */
  join(): void {
    const node = this.any(this.targets.nodes.filter(({ duty }) => duty === 'spare'));
    if (!node) return;
    node.duty = 'serving';
    this.report(node.name, 'machine joins');
    node.boot();
  }

  /** Permanently removes a machine from the cluster. Its process keeps running for a while. */
  remove(): void {
    const { nodes, damage } = this.targets;
    const serving = nodes.filter(({ duty }) => duty === 'serving');
    const node = this.any(serving);
    if (!node || serving.length <= FEWEST_MEMBERS || !damage.isWhole) return;
    if (nodes.some(({ duty }) => duty === 'leaving')) return;
    node.duty = 'leaving';
    this.report(node.name, 'machine is removed');
    this.press(node);
  }

  /** Replaces the set of voters in one step, through a joint configuration. */
  setVoters(): void {
    const { nodes, damage } = this.targets;
    const leader = this.leader();
    if (!leader?.running || !damage.isWhole || nodes.some(({ duty }) => duty === 'leaving')) return;
    const { servers } = leader.running.replica.status().configuration;
    const known = servers.filter(({ id }) => nodes.some((node) => node.id === id && node.duty === 'serving'));
    const voters = known.map(({ id }) => id).filter(() => this.random.chance(0.7));
    if (voters.length === 0 || voters.length > MAX_VOTERS) return;
    const refusal = leader.running.replica.changeConfiguration({ type: 'setVoters', voters });
    if (refusal === undefined) this.report(leader.name, 'several voters changed at once');
  }

  /**
   * Issues several changes without waiting for the previous one to finish. Those that come too early must be refused.
   */
  rush(): void {
    let left = RUSHED_ORDERS;
    const next = (): void => {
      if (!this.active || left <= 0) return;
      left -= 1;
      this.setVoters();
      this.targets.time.after(this.random.below(RUSH_MICROS), next);
    };
    this.report('world', 'overlapping membership changes');
    next();
  }

  /** Restarts a machine under the same name with an empty disk. */
  loseDisk(): void {
    const { nodes, damage } = this.targets;
    const node = this.any(nodes.filter(({ duty }) => duty === 'serving'));
    if (!node || !damage.mayHurt(node)) return;
    damage.hurts(node);
    node.loseDisk();
    this.report(node.name, 'disk lost');
  }

  /** Changes a machine's address, effective from its next start. */
  move(): void {
    const node = this.any(this.targets.nodes.filter(({ life, duty }) => !life && duty !== 'spare'));
    if (!node) return;
    node.changeAddress();
    this.report(node.name, 'address changed');
    node.boot();
  }

  /** Starts a process. If its version was too old, it is first upgraded with probability `upgrades`. */
  start(node: SimNode, upgrades: number): void {
    if (node.needsUpgrade && this.random.chance(upgrades)) {
      node.needsUpgrade = false;
      node.rules = NEW_RULES;
    }
    node.boot();
  }

  /** Rolls out a newer version one machine at a time. Later calls downgrade or upgrade individual machines. */
  upgrade(rollOutMicros = MAX_ROLL_OUT): void {
    const { nodes, time } = this.targets;
    if (this.rolledOut) {
      this.install(this.any(nodes)!, this.random.chance(0.5) ? NEW_RULES : this.targets.oldRules);
      return;
    }
    this.rolledOut = true;
    for (const node of nodes) time.after(this.random.below(rollOutMicros), () => this.install(node, NEW_RULES));
  }

  private install(node: SimNode, rules: Rules): void {
    if (!this.active || node.rules === rules) return;
    this.report(node.name, rules === NEW_RULES ? 'program upgraded' : 'program downgraded');
    node.kill();
    node.rules = rules;
    if (node.duty !== 'spare') node.boot();
  }

  /** Makes gossip wrongly report a machine as failed. */
  doubt(): void {
    const node = this.any(this.targets.nodes)!;
    const other = this.any(this.targets.nodes)!;
    if (node === other) return;
    node.doubts.add(other.name);
    this.report(node.name, 'false failure report');
    this.targets.time.after(this.random.below(MAX_DOUBT), () => node.doubts.delete(other.name));
  }

  /**
   * Keeps asking the current leader to remove the node until it succeeds. The machine announces its departure only
   * after it has left the leader's configuration, because the others must be able to find it while they may still need
   * it.
   */
  private press(node: SimNode): void {
    const { time, trace } = this.targets;
    const replica = this.leader()?.running?.replica;
    const server = replica?.status().configuration.servers.find(({ name }) => name === node.name);
    const removed =
      replica &&
      !this.isOnlyVoterOfPartition(node) &&
      (!server || replica.changeConfiguration({ type: 'remove', id: server.id }) === undefined);
    node.saysFarewell = removed === true;
    if (removed && !this.targets.isMember(node)) {
      node.duty = 'removed';
      trace.add(node.name, 'is no member any more');
      time.after(this.random.below(MAX_AFTERLIFE), () => this.retire(node));
      this.keepOut(node);
      return;
    }
    time.after(PRESS_MICROS, () => this.press(node));
  }

  /** The command that removes a member waits while this is true. */
  private isOnlyVoterOfPartition({ id }: SimNode): boolean {
    const replicas = this.targets.nodes.flatMap(({ members }) =>
      members.slice(1).flatMap(({ running }) => running ?? []),
    );
    return replicas.some(({ replica }) => replica.status().configuration.voters.join() === id);
  }

  /**
   * Makes sure that a removed node stays removed. A leader that missed its departure, or that contacted it just before
   * it was wiped, may add it again.
   */
  private keepOut(node: SimNode): void {
    if (node.duty !== 'removed' && node.duty !== 'spare') return;
    if (this.targets.isMember(node)) {
      node.duty = 'leaving';
      this.press(node);
    } else this.targets.time.after(PRESS_MICROS, () => this.keepOut(node));
  }

  /** Retires a removed machine. If a leader has added it again, it is first removed once more. */
  private retire(node: SimNode): void {
    if (!this.active || node.duty !== 'removed' || this.targets.isMember(node)) return;
    node.loseDisk();
    node.duty = 'spare';
    node.saysFarewell = false;
    this.targets.trace.add(node.name, 'is stopped and emptied');
  }

  private leader(): SimNode | undefined {
    return this.any(this.targets.nodes.filter(({ life, running }) => !life?.isPaused && running?.replica.isLeader));
  }
}
