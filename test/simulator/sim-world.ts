import type { LevelSizes } from '../../src/row-store/levels/id-memory';
import type { GroupOptions } from '../../src/group/group-runtime';
import type { GroupStorage } from '../../src/group/storage/group-storage';
import type { LedgerMachine } from '../../src/group/ledger-machine';
import type { Rules } from '../../src/ledger/rules-versions';
import type { Message, NodeId } from '../../src/raft/core';
import type { ReplicaLimits, ReplicaTiming } from '../../src/raft/replica/replica-options';
import type { StateMachine } from '../../src/raft/replica/state-machine';
import type { RareStates } from '../support/rare-states';
import type { Calls } from './calls';
import type { FaultCounts } from './fault-counts';
import type { GroupMember } from './group-member';
import type { LateSteps } from './late-steps';
import type { Network } from './network';
import type { SimNode } from './sim-node';
import type { Trace } from './trace';
import type { VirtualTime } from './virtual-time';

/** Settings that are drawn once per run and shared by all nodes. */
export interface NodeSettings {
  readonly timing: ReplicaTiming;
  readonly limits: ReplicaLimits;
  readonly ids: GroupOptions['ids'];
  readonly levelSizes: LevelSizes;
  readonly idMemoryBytes: number;
  readonly responseTimeoutMs: number;
  readonly replaceFailedAfterMs: number;
  readonly storage: {
    readonly segmentBytes: number;
    readonly snapshotBytes: number;
    readonly retentionBytes: number | undefined;
  };
}

/** A simulated cluster as one of its nodes sees it. */
export interface SimWorld {
  readonly options: { readonly audit?: boolean };
  readonly time: VirtualTime;
  readonly trace: Trace;
  readonly calls: Calls;
  readonly network: Network;
  /** All machines, including spares. */
  readonly nodes: readonly SimNode[];
  readonly counts: FaultCounts;
  readonly states: RareStates;
  readonly settings: NodeSettings;
  /** The rules that every node supports at first. */
  readonly oldRules: Rules;
  readonly clusterId: string;
  /** Number of ledger partitions. Each is a Raft group on all machines. */
  readonly partitions: number;
  readonly lateSteps: LateSteps;
  /** Nodes that were active in this step. They are checked at the end of the step. */
  readonly touched: SimNode[];
  nameOf(id: NodeId): string;
  /** Called when the machine's disk has been given a node id. */
  named(node: SimNode): void;
  /** Sends a message to the node at `address`, provided that it is the intended recipient. */
  send(group: number, message: Message, address: string): void;
  /** Whether the node has a connection to this peer. */
  isLinked(node: SimNode, peer: NodeId): boolean;
  /** Called when a process has received a message. */
  received(member: GroupMember, message: Message): void;
  /** Wraps the state machine for a replica, so that every applied batch is checked. */
  observed(member: GroupMember, machine: LedgerMachine): StateMachine;
  /** Called when a process has recovered from its disk and is about to participate. */
  started(node: SimNode, member: GroupMember, storage: GroupStorage): void;
  /** Called when a process has closed a group of which it is no longer a member. */
  closed(member: GroupMember): void;
  /** Called when a process was killed but its machine stays up. */
  processEnded(node: SimNode): void;
  /** Returns true if data on the node's disk was lost or corrupted, and the node has not fully recovered yet. */
  isHurt(node: SimNode): boolean;
  /** Ends the run because an invariant was violated. */
  fail(error: unknown): void;
}
