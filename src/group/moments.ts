/**
 * Finds where the logs of all groups ended at one instant. Backups and the archive need this, because programs link the
 * groups in ways that no log shows: a worker reads a record, pays, produces an outcome, and then reports its position.
 * Timestamps cannot order these steps, since each group has the clock of its own leader.
 *
 * So every leader notes the end of its log and proposes nothing more, until all leaders have done so. At the instant T
 * at which the last one does, no log goes beyond its noted end. Whatever a noted entry depends on was proposed before T,
 * and is therefore noted too. Writes wait for one round trip, and not at all if one node leads every group.
 *
 * A node may only believe that it leads. After T, a majority of each group's voters must therefore report that they have
 * seen no later term. Unlike a linearizable read, this wakes no idle group.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import { NodeError } from '../errors/node-error';
import { POSITIONS_SCHEMA } from '../raft/backup';
import type { NodeId } from '../raft/core';
import { ReplicaError } from '../raft/replica/errors';
import { CallError, type PeerTransport } from '../raft/transport';
import type { GroupRuntime } from './group-runtime';
import { decodeBody, encodeJson, PEER_CALLS } from './peers/peer-calls';

const COUNT = z.int().min(0);
const END_SCHEMA = z.object({ group: COUNT, lastIndex: COUNT, nextOffset: COUNT });

export const MOMENT_SCHEMA = z.object({
  /** The log time of group 0, in microseconds. */
  time: COUNT,
  /**
   * `lead` says by how many microseconds the group's log time was ahead of `time`, if that could be measured. Only
   * `takePositions` gives the leader's `term`, which logs with uncommitted entries need.
   */
  ends: z.array(END_SCHEMA.extend({ lead: z.int().optional(), term: COUNT.optional() })),
  /** The positions of the consumers just before the moment. */
  positions: POSITIONS_SCHEMA,
  /** Whether timestamps order the entries of different groups, as they do in a cluster of one node. */
  hasOneClock: z.boolean(),
  /** Whether the cluster was stopping for lack of a majority, so that no write followed. */
  isLast: z.boolean().optional(),
});

export type Moment = z.output<typeof MOMENT_SCHEMA>;

const REQUEST_SCHEMA = z.discriminatedUnion('step', [
  z.object({ step: z.literal('probe') }),
  z.object({ step: z.literal('note'), id: z.string(), pauses: z.boolean() }),
  z.object({ step: z.literal('confirm'), id: z.string() }),
]);
const PROBE_SCHEMA = z.object({ leads: z.boolean(), isStopping: z.boolean() });
const NOTED_SCHEMA = z.array(END_SCHEMA.extend({ time: COUNT, term: COUNT, voters: z.array(z.string()) }));
const CONFIRMED_SCHEMA = z.object({
  /** The term of every group that is open on the node. */
  terms: z.array(z.tuple([COUNT, COUNT])),
  /** The groups whose noted entries are committed, and that proposed nothing while they should not. */
  committed: z.array(COUNT),
});

type Purpose = 'archive' | 'backup' | 'positions';
type Request = z.output<typeof REQUEST_SCHEMA>;
type NotedEnd = z.output<typeof NOTED_SCHEMA>[number];
type Confirmation = z.output<typeof CONFIRMED_SCHEMA>;

interface Notes {
  readonly ends: ReadonlyMap<GroupRuntime, NotedEnd>;
  readonly resume: () => void;
}

interface MomentsOptions {
  readonly data: { readonly nodeId: NodeId; readonly clusterId: string; readonly partitions: number };
  readonly transport: Pick<PeerTransport, 'call' | 'handle'>;
  /** The groups that are open on this node, starting with group 0. */
  readonly groups: () => readonly GroupRuntime[];
  readonly isStopping: () => boolean;
}

/** Writes go on after this time, even if the node that asked has failed. */
const MAX_PAUSE_MS = 500;
const PROBE_TIMEOUT_MS = 500;
const COMMIT_TIMEOUT_MS = 2_000;
const RETRY_PAUSE_MS = 200;
/** Each member takes at most one moment at a time for each of the archive, a backup and its positions. */
const MAX_OPEN_NOTES = 64;
const FIRST_GROUP = 0;

/** Takes moments of the cluster, and takes part in those of the other members. */
export class Moments {
  /** Called for each group that this node leads when a moment for the archive has been noted. */
  onArchiveMoment: (group: number, lastIndex: number) => void = () => undefined;
  private readonly notes = new Map<string, Notes>();
  private attempts = 0;

  constructor(private readonly options: MomentsOptions) {
    options.transport.handle(PEER_CALLS.moment, async ({ body, peer }) => {
      // The transport also accepts nodes that have no cluster yet.
      if (peer.clusterId !== options.data.clusterId)
        throw new CallError('PERMISSION_DENIED', 'PEER_REFUSED', 'only members may take a moment', { sent: true });
      return encodeJson({ answer: await this.serve(decodeBody(REQUEST_SCHEMA, body)) });
    });
  }

  /**
   * Returns a moment that has every write which was acknowledged before the call. Returns undefined if there is only one
   * group, or if a member runs a release that cannot take part. Rejects with NodeError.
   * @param timeoutMs no further attempt begins after this time
   */
  async take(purpose: Purpose, timeoutMs: number): Promise<Moment | undefined> {
    for (const deadline = performance.now() + timeoutMs; ; await sleep(RETRY_PAUSE_MS)) {
      const result = await this.attempt(purpose);
      if (typeof result !== 'number') return result;
      if (performance.now() + RETRY_PAUSE_MS < deadline) continue;
      const name = this.first.machine.reader.catalog.group(result);
      const what = name?.stream
        ? `partition ${name.partition} of the stream "${name.stream}"`
        : `partition ${result} of the ledger`;
      const message = `No moment of the ledger and all streams can be fixed, because ${what} has no leader that answers in time. Start the nodes that have it.`;
      throw new NodeError('NOT_READY', message, { retryAfterMs: COMMIT_TIMEOUT_MS });
    }
  }

  /** Whether a member can lack entries of one group that came before those which it has of another. */
  get mayLagUnevenly(): boolean {
    return this.first.replica.status().configuration.servers.length > 1 && this.groupNumbers().length > 1;
  }

  /** Returns the positions that this node has applied, with the end of group 0 only. */
  ownPositions(): Moment {
    const { replica, machine } = this.first;
    const end = { group: FIRST_GROUP, lastIndex: replica.appliedIndex, nextOffset: machine.nextOffset };
    return { time: replica.logMicros(), ends: [end], positions: this.positions(), hasOneClock: false };
  }

  /**
   * Like `ownPositions`, with ends of the other groups that contain every write which came before these positions. Those
   * need not be one instant, so no write waits. Resolves and rejects like `take`.
   */
  async takePositions(): Promise<Moment | undefined> {
    const own = this.ownPositions();
    const later = await this.take('positions', 0);
    return later && { ...own, ends: [...own.ends, ...later.ends.slice(1)] };
  }

  /** Whether the groups that are open on this node have reached a moment. */
  hasApplied({ ends }: Moment): boolean {
    const applied = new Map(this.options.groups().map(({ id, replica }) => [id, replica.appliedIndex]));
    return ends.every(({ group, lastIndex }) => (applied.get(group) ?? Infinity) >= lastIndex);
  }

  /** Whether too few voters go on running to commit anything. Call this on a node that is stopping. */
  async isClusterStopping(): Promise<boolean> {
    const { voters } = this.first.replica;
    const answers = await this.askAll(voters, { step: 'probe' }, PROBE_SCHEMA, PROBE_TIMEOUT_MS);
    const running = [...answers.values()].filter((answer) => answer === 'too old' || !answer.isStopping);
    return running.length <= voters.length / 2;
  }

  /** Returns how far this node has applied every group of the cluster. That is 0 for a group that it does not have. */
  appliedEnds(): Moment['ends'] {
    const open = new Map(this.options.groups().map((group) => [group.id, group]));
    return this.groupNumbers().map((group) => {
      const runtime = open.get(group);
      return { group, lastIndex: runtime?.replica.appliedIndex ?? 0, nextOffset: runtime?.machine.nextOffset ?? 0 };
    });
  }

  private get first(): GroupRuntime {
    return this.options.groups()[0]!;
  }

  private groupNumbers(): number[] {
    const ledger = Array.from({ length: Math.max(1, this.options.data.partitions) }, (_, partition) => partition);
    return [...new Set([...ledger, ...this.first.machine.reader.catalog.groups().map(({ group }) => group)])];
  }

  /** Resolves to the number of a group if the attempt has failed because of that group. */
  private async attempt(purpose: Purpose): Promise<Moment | number | undefined> {
    const id = `${purpose} ${this.options.data.nodeId} ${++this.attempts}`;
    const earlierGroups = this.groupNumbers();
    if (earlierGroups.length === 1) return undefined;
    const positions = this.positions();
    const members = this.first.replica.status().configuration.servers.map((server) => server.id);
    // Members that are down are found first, so that no write waits for them.
    const probes = await this.askAll(members, { step: 'probe' }, PROBE_SCHEMA, PROBE_TIMEOUT_MS);
    if ([...probes.values()].includes('too old')) return undefined;
    const leaders = [...probes].flatMap(([member, probe]) => (probe !== 'too old' && probe.leads ? [member] : []));
    const startedAt = performance.now();
    const noted = await this.askAll(
      leaders,
      { step: 'note', id, pauses: leaders.length > 1 && purpose !== 'positions' },
      NOTED_SCHEMA,
      MAX_PAUSE_MS,
    );
    const roundTripMicros = (performance.now() - startedAt + 1) * 1_000;
    const confirm = { step: 'confirm', id } as const;
    const confirmed = await this.askAll([...probes.keys()], confirm, CONFIRMED_SCHEMA, 2 * COMMIT_TIMEOUT_MS);
    const ends = confirmedEnds(noted, confirmed);
    const first = ends.get(FIRST_GROUP);
    // The catalog at the moment lies between the two that this node reads.
    if (!first || !(await hasApplied(this.first, first.lastIndex))) return FIRST_GROUP;
    const groups = [...new Set([...earlierGroups, ...this.groupNumbers()])].sort((a, b) => a - b);
    const missing = groups.find((group) => !ends.has(group));
    if (missing !== undefined) return missing;
    const momentEnds = groups.map((group): Moment['ends'][number] => {
      const { lastIndex, nextOffset, time, term } = ends.get(group)!;
      if (purpose === 'positions') return { group, lastIndex, nextOffset, term };
      const lead = time - first.time;
      return { group, lastIndex, nextOffset, ...(Math.abs(lead) > roundTripMicros && { lead }) };
    });
    const hasOneClock = members.length === 1 && momentEnds.every(({ lead }) => lead === undefined);
    return { time: first.time, ends: momentEnds, positions, hasOneClock };
  }

  private positions(): Moment['positions'] {
    const { catalog } = this.first.machine.reader;
    return ['', ...catalog.streams().map(({ name }) => name)]
      .flatMap((stream) => catalog.consumers(stream))
      .map(({ consumer, stream, epochs, offsets }) => ({
        consumer,
        stream,
        offsets: Array.from(offsets, (offset, partition) => (offset === 0 && !epochs[partition] ? null : offset)),
      }));
  }

  /** The result lacks the members that do not answer. */
  private async askAll<T>(
    members: readonly NodeId[],
    request: Request,
    schema: z.ZodType<T>,
    timeoutMs: number,
  ): Promise<Map<NodeId, T | 'too old'>> {
    const { data, transport } = this.options;
    const answers = new Map<NodeId, T | 'too old'>();
    const ask = async (member: NodeId): Promise<void> => {
      if (member === data.nodeId) return void answers.set(member, schema.parse(await this.serve(request)));
      try {
        const body = await transport.call(member, FIRST_GROUP, PEER_CALLS.moment, encodeJson(request), { timeoutMs });
        answers.set(member, decodeBody(z.object({ answer: schema }), body).answer);
      } catch (error) {
        if (!(error instanceof CallError)) throw error;
        if (error.reason === 'METHOD_UNKNOWN') answers.set(member, 'too old');
      }
    };
    await Promise.all(members.map(ask));
    return answers;
  }

  private async serve(request: Request): Promise<object> {
    const { groups, isStopping } = this.options;
    if (request.step === 'probe')
      return { leads: groups().some(({ replica }) => replica.isLeader), isStopping: isStopping() };
    return request.step === 'note' ? this.note(request.id, request.pauses) : this.confirm(request.id);
  }

  private note(id: string, pauses: boolean): NotedEnd[] {
    if (this.notes.size >= MAX_OPEN_NOTES) return [];
    const ends = new Map<GroupRuntime, NotedEnd>();
    for (const runtime of this.options.groups()) {
      const { id: group, replica, log } = runtime;
      if (!replica.isLeader) continue;
      const [{ lastIndex, nextOffset }, { term, voters }] = [log, replica];
      ends.set(runtime, { group, lastIndex, nextOffset, term, voters: [...voters], time: replica.logMicros() });
    }
    const resumers = pauses ? Array.from(ends.keys(), ({ replica }) => replica.pauseProposals()) : [];
    const resume = (): void => {
      clearTimeout(timer);
      this.notes.delete(id);
      for (const resumeGroup of resumers) resumeGroup();
    };
    const timer = setTimeout(resume, pauses ? MAX_PAUSE_MS : 2 * COMMIT_TIMEOUT_MS).unref();
    this.notes.set(id, { ends, resume });
    return [...ends.values()];
  }

  private async confirm(id: string): Promise<Confirmation> {
    const notes = this.notes.get(id);
    notes?.resume();
    const terms = this.options.groups().map(({ id: group, replica }): [number, number] => [group, replica.term]);
    const committed: number[] = [];
    const check = async ([runtime, { group, lastIndex, term }]: [GroupRuntime, NotedEnd]): Promise<void> => {
      // Another leader may have replaced the noted entries.
      if (!(await hasApplied(runtime, lastIndex)) || runtime.replica.term !== term) return;
      committed.push(group);
      if (id.startsWith('archive')) this.onArchiveMoment(group, lastIndex);
    };
    await Promise.all(Array.from(notes?.ends ?? [], check));
    return { terms, committed };
  }
}

async function hasApplied({ replica }: GroupRuntime, index: number): Promise<boolean> {
  try {
    await replica.waitApplied(index, COMMIT_TIMEOUT_MS);
    return true;
  } catch (error) {
    if (error instanceof ReplicaError) return false;
    throw error;
  }
}

/** Returns the noted ends, by group, beyond which no other leader can have gone. */
function confirmedEnds(
  noted: ReadonlyMap<NodeId, readonly NotedEnd[] | 'too old'>,
  confirmations: ReadonlyMap<NodeId, Confirmation | 'too old'>,
): Map<number, NotedEnd> {
  const reports = new Map<NodeId, { terms: Map<number, number>; committed: Set<number> }>();
  for (const [member, answer] of confirmations)
    if (answer !== 'too old')
      reports.set(member, { terms: new Map(answer.terms), committed: new Set(answer.committed) });
  const ends = new Map<number, NotedEnd>();
  for (const [leader, ledEnds] of noted) {
    for (const end of ledEnds === 'too old' ? [] : ledEnds) {
      const loyal = end.voters.filter((voter) => (reports.get(voter)?.terms.get(end.group) ?? Infinity) <= end.term);
      if (loyal.length > end.voters.length / 2 && reports.get(leader)?.committed.has(end.group))
        ends.set(end.group, end);
    }
  }
  return ends;
}
