import type { Mutation } from './mutation';

const QUIESCENCE_FILE = 'src/raft/core/quiescence.ts';

/** Bugs in quiescence: when a group may become quiescent, and what wakes it. */
export const QUIESCENCE_MUTATIONS: readonly Mutation[] = [
  {
    name: 'rest-without-a-leader',
    source: 'TiKV: hibernated regions whose leader was gone',
    breaks: 'A member stays quiescent when it loses the connection to its leader, so no new leader is elected.',
    edits: [
      {
        file: QUIESCENCE_FILE,
        original: `if (r.isLeader ? r.progress.has(peer) : r.leader === peer) wakeFollower(r);`,
        replacement: `if (r.isLeader && r.progress.has(peer)) wakeFollower(r);`,
      },
    ],
  },
  {
    name: 'woken-without-a-clock',
    source: '3.4',
    breaks: 'A member that wakes counts no ticks, so it never finds that its leader is silent.',
    edits: [
      {
        file: 'src/raft/replica/replica.ts',
        original: `if (!this.core.isQuiescent) this.keepTicking();`,
        replacement: ``,
      },
    ],
  },
  {
    name: 'resting-leader-answers-reads-alone',
    runs: ['--partitions', '1', '--nodes', '3', '--seconds', '1', '--only', 'overslept'],
    source: '6.4; a lease without an end',
    breaks: 'A quiescent leader assumes that it still leads, and answers reads without asking a majority.',
    edits: [
      {
        file: 'src/raft/core/read-index.ts',
        original: `  wakeFollower(r);
  if (r.isLeader) {`,
        replacement: `  if (r.isLeader && r.quiescent) {
    r.outbox.readStates.push({ context, index: r.log.commit });
    return;
  }
  wakeFollower(r);
  if (r.isLeader) {`,
      },
    ],
  },
];
