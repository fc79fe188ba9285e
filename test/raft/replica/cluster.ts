import type { Configuration, HardState, Message, NodeId } from '../../../src/raft/core';
import { systemClock, systemRandom, systemScheduler } from '../../../src/platform/environment';
import type { AppendCheck } from '../../../src/raft/replica/append-check';
import { DEFAULT_REPLICA_LIMITS, type ReplicaLimits } from '../../../src/raft/replica/replica-options';
import { Replica } from '../../../src/raft/replica/replica';
import { ListMachine } from '../../support/list-machine';
import { MemoryLog } from '../../support/memory-log';

export interface Member {
  readonly id: NodeId;
  readonly replica: Replica;
  readonly machine: ListMachine;
  readonly log: MemoryLog;
}

interface MemberParts {
  readonly machine: ListMachine;
  readonly appendCheck?: AppendCheck;
}

const quiet = { debug: () => undefined, info: () => undefined, warn: () => undefined, error: () => undefined };

/**
 * Three replicas in one process, on a network that can be cut. Everything except the log and the network is production
 * code.
 */
export class ReplicaCluster {
  readonly members: Member[] = [];
  readonly cut = new Set<NodeId>();
  readonly failures: unknown[] = [];

  /** @param parts creates the components that each member has its own instance of */
  constructor(
    size: number,
    limits: Partial<ReplicaLimits> = {},
    private readonly parts: () => MemberParts = () => ({ machine: new ListMachine() }),
  ) {
    const ids = Array.from({ length: size }, (_, at) => String(at + 1).padStart(16, '0'));
    const configuration: Configuration = {
      voters: ids,
      votersOutgoing: [],
      learners: [],
      servers: ids.map((id) => ({ id, name: `node-${Number(id)}`, rpcAddr: `127.0.0.1:${Number(id)}` })),
    };
    for (const id of ids) this.members.push(this.member(id, configuration, { ...DEFAULT_REPLICA_LIMITS, ...limits }));
    for (const { replica } of this.members) replica.start();
  }

  private member(id: NodeId, configuration: Configuration, limits: ReplicaLimits): Member {
    const log = new MemoryLog();
    const { machine, appendCheck } = this.parts();
    const saved: HardState[] = [];
    const replica = new Replica({
      group: 0,
      id,
      log,
      machine,
      ...(appendCheck && { appendCheck }),
      hardState: { term: 0, vote: '' },
      snapshotMeta: { index: 0, term: 0, configuration },
      configurations: [],
      saveHardState: (hardState) => {
        saved.push(hardState);
        return new Promise((resolve) => setImmediate(resolve));
      },
      saveLossBound: () => Promise.resolve(),
      lossRecovered: () => Promise.resolve(),
      send: (to, message) => this.deliver(id, to, message),
      snapshots: {
        send: () => Promise.resolve(undefined),
        install: () => Promise.reject(new Error('no snapshots here')),
      },
      clock: systemClock,
      scheduler: systemScheduler,
      random: systemRandom,
      limits,
      timing: { tickMs: 5, electionTicks: [20, 40], heartbeatTicks: 4 },
      events: quiet,
      listener: {
        applied: () => undefined,
        leaderChanged: () => undefined,
        configurationChanged: () => undefined,
        fatal: (error) => this.failures.push(error),
      },
    });
    return { id, replica, machine, log };
  }

  private deliver(from: NodeId, to: NodeId, message: Message): void {
    if (this.cut.has(from) || this.cut.has(to)) return;
    const target = this.members.find((member) => member.id === to);
    setImmediate(() => target?.replica.receive(message));
  }

  async leader(): Promise<Member> {
    return this.until('one leader', () => {
      const leaders = this.members.filter((member) => !this.cut.has(member.id) && member.replica.isLeader);
      return leaders.length === 1 ? leaders[0] : undefined;
    });
  }

  /** Polls until `look` returns a value. After the deadline, fails with a message that names `what`. */
  async until<T>(what: string, look: () => T | undefined, timeoutMs = 60_000): Promise<T> {
    const end = Date.now() + timeoutMs;
    for (;;) {
      if (this.failures.length > 0) throw this.failures[0];
      const found = look();
      if (found !== undefined) return found;
      if (Date.now() > end) throw new Error(`Waited ${timeoutMs} ms in vain for ${what}.`);
      await new Promise((resolve) => setTimeout(resolve, 5));
    }
  }

  async stop(): Promise<void> {
    for (const { replica } of this.members) await replica.stop();
  }
}
