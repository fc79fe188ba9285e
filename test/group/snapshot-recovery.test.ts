import { PEER_CALLS } from '../../src/group/peers/peer-calls';
import { serveEntries } from '../../src/group/peers/peer-entries';
import { type RepairPeers } from '../../src/group/storage/log-repair';
import { SnapshotRecovery } from '../../src/group/storage/snapshot-recovery';
import { CallError } from '../../src/raft/transport';
import { recordedEvents } from '../node/recorded-events';
import { openStore } from '../raft/snapshot/snapshot-fixtures';
import { BatchChain } from '../support/batch-chain';
import { FaultyFiles } from '../support/faulty-files';
import { MemoryLog } from '../support/memory-log';

interface Peer {
  /** The term of each entry. */
  readonly terms: readonly number[];
  readonly commit: number;
  /** The number of requests for entries that it answers before it falls silent. */
  readonly answers?: number;
}

const OWN_TERMS = [1, 1, 3, 3];
const SILENT: Peer = { terms: OWN_TERMS, commit: 4, answers: 0 };
const DEPOSED_LEADER: Peer = { terms: [1, 1, 2, 2, 2], commit: 2 };

function logOf(terms: readonly number[]): MemoryLog {
  const chain = new BatchChain();
  const log = new MemoryLog();
  for (const term of terms) log.append(chain.next({ term }));
  return log;
}

async function decisionWith(members: readonly Peer[]): Promise<string> {
  const asked: string[] = [];
  const peers: RepairPeers = {
    peers: () => Object.keys(members),
    alone: () => false,
    pause: async () => undefined,
    call: async (to, method, body) => {
      const { terms, commit, answers = Infinity } = members[Number(to)]!;
      if (method !== PEER_CALLS.entries || asked.filter((peer) => peer === to).length >= answers)
        throw new CallError('UNAVAILABLE', 'NO_CONNECTION', 'nobody answers', { sent: false });
      asked.push(to);
      return serveEntries(logOf(terms), commit, body);
    },
  };
  const store = await openStore(new FaultyFiles());
  return new SnapshotRecovery({ peers, store, log: logOf(OWN_TERMS), events: recordedEvents() }).step('damaged');
}

test.each<[string, Peer]>([
  ['is silent', SILENT],
  ['has a longer log from an older term', DEPOSED_LEADER],
  ['has an equally long log from an older term', { terms: [1, 1, 2, 2], commit: 2 }],
  ['lacks exactly one entry', { terms: [1, 1, 3], commit: 3 }],
  ['has an empty log', { terms: [], commit: 0 }],
  ['falls silent before it shows its last entry', { terms: OWN_TERMS, commit: 3, answers: 1 }],
])('a node without a usable snapshot keeps its log if its peer %s', async (_, peer) => {
  expect(await decisionWith([peer])).toBe('restore again');
});

test.each<[string, Peer]>([
  ['has committed exactly its entries', { terms: OWN_TERMS, commit: 4, answers: 1 }],
  ['has the same entries without knowing that they are committed', { terms: OWN_TERMS, commit: 0 }],
  ['has a longer log from the same term', { terms: [...OWN_TERMS, 3], commit: 2 }],
  ['has a shorter log from a newer term', { terms: [1, 1, 4], commit: 2 }],
])('a node without a usable snapshot starts over if one of its peers %s', async (_, peer) => {
  expect(await decisionWith([peer, DEPOSED_LEADER])).toBe('start over');
  expect(await decisionWith([SILENT, DEPOSED_LEADER, peer])).toBe('start over');
});
