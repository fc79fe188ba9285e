import type { Mutation } from './mutation';

const JUDGEMENT = 'src/log/tail-analysis.ts';

/** Bugs in the handling of corrupt data on disk. */
export const CORRUPTION_MUTATIONS: readonly Mutation[] = [
  {
    name: 'torn-tail-taken-for-rot',
    runs: ['--partitions', '1', '--nodes', '3', '--only', 'ambush,power,power-everywhere,slow-disk'],
    source: 'NATS 2.12, TigerBeetle’s paper on recovery',
    breaks: 'A torn write at the end of the log is mistaken for corruption of acknowledged entries.',
    edits: [
      {
        file: JUDGEMENT,
        original: `> mark.zeroSectors) return this.cutVerdict(dirtyEnd);`,
        replacement: `> mark.zeroSectors) return this.cutVerdict(dirtyEnd, this.expectedIndex);`,
      },
    ],
  },
  {
    name: 'rot-cut-like-a-torn-tail',
    source: 'NATS 2.12: one flipped bit on one node of five took half the data',
    breaks: 'Corrupt durable entries are truncated as if they were a torn write.',
    edits: [
      {
        file: JUDGEMENT,
        original: `return { verdict: 'damaged', from: this.scan.endPosition, toIndex: Math.max(this.expectedIndex, validIndex - 1) };`,
        replacement: `return this.cutVerdict(this.size);`,
      },
    ],
  },
  {
    name: 'loss-not-remembered',
    source: 'Protocol-aware recovery (Alagappan, FAST 2018)',
    breaks: 'A node that may have lost what it acknowledged votes as if it had not.',
    edits: [
      {
        file: JUDGEMENT,
        original: `return lostAcknowledged === undefined ? cutVerdict : { ...cutVerdict, lostAcknowledged };`,
        replacement: `return cutVerdict;`,
      },
    ],
  },
];
