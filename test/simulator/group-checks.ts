import type { Configuration, NodeId } from '../../src/raft/core';
import { CheckQuorum } from './check-quorum';
import { CommittedHistory } from './committed-history';
import type { GroupMember } from './group-member';
import { MembershipChecks } from './membership-checks';
import { RaftChecks } from './raft-checks';
import type { SimWorld } from './sim-world';
import { expectBoundedTail } from './tail-checks';

/** Everything that the simulation records and checks about one Raft group. */
export class GroupChecks {
  readonly committed: CommittedHistory;
  readonly membership = new MembershipChecks();
  readonly raft: RaftChecks;
  readonly quorum: CheckQuorum;

  constructor(private readonly world: Pick<SimWorld, 'time' | 'settings' | 'partitions' | 'nameOf'>) {
    this.committed = new CommittedHistory(world.partitions > 1);
    this.raft = new RaftChecks(this.committed, this.membership, (id: NodeId) => world.nameOf(id));
    this.quorum = new CheckQuorum(() => world.time.now, world.settings.timing);
  }

  /** Returns every configuration that may be in effect on some node. */
  configurations(): Configuration[] {
    return this.membership.inForceAbove(this.committed.lastIndex);
  }

  /** Checks a member after something has happened in its process. */
  look(member: GroupMember): void {
    const status = member.running?.replica.status();
    if (!status) return;
    this.raft.look(member, status);
    this.quorum.look(member, status);
    expectBoundedTail(member, status, this.world.settings.limits.uncommittedBytes);
  }
}
