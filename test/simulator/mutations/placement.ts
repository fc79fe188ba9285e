import type { Mutation } from './mutation';

const RUNS = ['--partitions', '4', '--nodes', '5', '--spread', '--seconds', '8'];

/** Bugs that need partitions that are on only some of the nodes. */
export const PLACEMENT_MUTATIONS: readonly Mutation[] = [
  {
    name: 'remote-read-takes-any-states',
    source: 'consistent cuts (Chandy and Lamport)',
    breaks:
      'A node combines the answers of partitions on other nodes although one depends on records that another lacks.',
    runs: RUNS,
    edits: [
      {
        file: 'src/partitions/reads/recorded-cut.ts',
        original: `requiredOffsetIn(partition, states.values()) <= nextOffset);`,
        replacement: `requiredOffsetIn(partition, states.values()) <= nextOffset + Infinity);`,
      },
    ],
  },
  {
    name: 'remote-partition-goes-back',
    source: '6.4; linearizable reads',
    breaks: 'A node waits for one replica of a partition to catch up, and then reads another one that has not.',
    runs: RUNS,
    edits: [
      {
        file: 'src/group/peers/remote-partition.ts',
        original: `minIndex: this.position().appliedIndex };`,
        replacement: `minIndex: 0 };`,
      },
    ],
  },
];
