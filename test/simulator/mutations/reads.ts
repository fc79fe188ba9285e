import type { Mutation } from './mutation';

const READ_INDEX = 'src/raft/core/read-index.ts';
const BARRIER = 'src/group/read-barrier.ts';
const ROUNDS = 'src/raft/replica/read-rounds.ts';

/** Bugs in reads: which state may be returned, and when. */
export const READ_MUTATIONS: readonly Mutation[] = [
  {
    name: 'read-before-the-first-commit-of-the-term',
    source: '6.4; etcd#7331, TiKV, RedisRaft',
    breaks: 'A new leader answers a read before it knows what its predecessor has committed.',
    edits: [
      {
        file: READ_INDEX,
        original: `if (!hasCommittedInTerm(r)) refuse(r, read, 'not_committed_in_term');
  else if`,
        replacement: `if`,
      },
    ],
  },
  {
    name: 'read-without-a-quorum',
    source: '6.4; etcd 0.4',
    breaks: 'A leader that may be deposed answers a read without asking whether it still leads.',
    edits: [
      {
        file: READ_INDEX,
        original: `id === r.id ? ownRound : (r.progress.get(id)?.readRound ?? 0),`,
        replacement: `(id ? ownRound : 0),`,
      },
    ],
  },
  {
    name: 'request-for-a-read-taken-as-a-vote',
    runs: ['--partitions', '1', '--only', 'deposed-leader'],
    source: '6.4',
    breaks: 'A deposed leader takes a delayed request for a read as proof that its sender still follows it.',
    edits: [
      {
        file: READ_INDEX,
        original: `(r.progress.get(id)?.readRound ?? 0),`,
        replacement: `Math.max(r.progress.get(id)?.readRound ?? 0, r.reads.isInNewestRound(id) ? ownRound : 0),`,
      },
    ],
  },
  {
    name: 'read-by-a-lease-in-ticks',
    source: '6.4.1; etcd#20418',
    breaks: 'A leader answers reads under a lease counted in ticks, which stop while the process is paused.',
    edits: [
      {
        file: READ_INDEX,
        original: `  if (r.isLeader) {
    addRead(r, { from: r.id, context });`,
        replacement: `  const heard = [...r.progress.values()].filter((peer) => peer.recentActive).length;
  if (hasCommittedInTerm(r) && 2 * (heard + 1) > r.configuration.voters.length) {
    r.outbox.readStates.push({ context, index: r.log.commit });
  } else if (r.isLeader) {
    addRead(r, { from: r.id, context });`,
      },
    ],
  },
  {
    name: 'read-joins-a-round-under-way',
    source: '6.4',
    breaks: 'A read is confirmed by a round that began before it was asked for, and misses what was committed since.',
    edits: [
      {
        file: ROUNDS,
        original: `      this.waitingReads.push({ deadlineAt, firstContext: this.lastContext + 1, resolve, reject });`,
        replacement: `      (this.round?.readers ?? this.waitingReads).push({ deadlineAt, firstContext: this.lastContext, resolve, reject });`,
      },
    ],
  },
  {
    name: 'batched-read-joins-an-earlier-confirmation',
    source: '6.4',
    breaks: 'A read in BatchCalls shares a confirmation that began before it, and misses what was committed since.',
    edits: [
      {
        file: 'src/api/grpc/batch-calls.ts',
        original: `      if (isAlone) timeline?.noteRequest(first.request);`,
        replacement: `      if (isAlone) timeline?.noteRequest(first.request);
      if (first.method.shortName === 'GetBalance' && first.request.consistency.level === 0) {
        const api: typeof this.api & { confirming?: Promise<void> } = this.api;
        const confirm = () => api.node.ledger.barrier({ level: 'LINEARIZABLE' }, budget.deadline.remainingMs());
        await (api.confirming ??= confirm().finally(() => (api.confirming = undefined)));
        for (const { request } of calls) request.consistency.level = 2;
      }`,
      },
    ],
  },
  {
    name: 'read-confirmed-by-a-round-given-up',
    source: '6.4',
    breaks: 'A late response to an abandoned round is accepted for the current round.',
    edits: [
      {
        file: ROUNDS,
        original: `if (reader.firstContext <= context) reader.resolve(index);`,
        replacement: `if (reader) reader.resolve(index);`,
      },
    ],
  },
  {
    name: 'rounds-numbered-anew-by-each-process',
    runs: ['--partitions', '1', '--nodes', '5', '--only', 'late-word'],
    source: 'this program, seed 494',
    breaks: 'A late response to a round of the previous process is accepted for a round of this one.',
    edits: [
      {
        file: ROUNDS,
        original: `return Math.floor(random.next() * CONTEXT_RANGES) * CONTEXTS_PER_RANGE;`,
        replacement: `return random.next() * 0;`,
      },
    ],
  },
  {
    name: 'read-does-not-wait-for-apply',
    source: '6.4',
    breaks: 'A read does not wait until its read index is applied.',
    edits: [
      {
        file: 'src/raft/replica/replica.ts',
        original: `    await this.applier.waitFor(index, deadlineAt);
    this.lastKnownCurrentAt`,
        replacement: `    if (index < 0) await this.applier.waitFor(index, deadlineAt);
    this.lastKnownCurrentAt`,
      },
    ],
  },
  {
    name: 'stale-bound-ignored',
    source: 'this program’s contract',
    breaks: 'A read with a staleness bound is answered however old the state is.',
    edits: [
      {
        file: BARRIER,
        original: `if (maxStalenessMs <= 0 || this.replica.staleness() <= maxStalenessMs) return;`,
        replacement: `if (maxStalenessMs >= 0) return;`,
      },
    ],
  },
  {
    name: 'freshness-counted-from-the-answer',
    source: 'this program’s contract',
    breaks: 'Staleness is measured from the leader’s response instead of from the request.',
    edits: [
      {
        file: 'src/raft/replica/replica.ts',
        original: `this.lastKnownCurrentAt = Math.max(this.lastKnownCurrentAt, startedAt);`,
        replacement: `this.lastKnownCurrentAt = this.options.clock.monotonicMs();`,
      },
    ],
  },
  {
    name: 'records-filtered-before-their-accounts-are-known',
    runs: ['--partitions', '1', '--nodes', '3', '--only', 'lagging-reader,snapshot'],
    source: 'this program’s contract',
    breaks:
      'A node that is behind filters records of a peer by the accounts that it knows itself, and leaves out those of newer ones.',
    edits: [
      {
        file: 'src/service/follow/record-feed.ts',
        original: `if (filter) await waitUntilApplied(port, page.records, signal);`,
        replacement: ``,
      },
    ],
  },
  {
    name: 'token-ignored',
    source: '6.4; read your writes',
    breaks: 'A read with the token of a write does not wait for that write.',
    edits: [
      {
        file: BARRIER,
        original: `await this.replica.waitApplied(position.index, timeoutMs);`,
        replacement: `await this.replica.waitApplied(0, timeoutMs);`,
      },
    ],
  },
];
