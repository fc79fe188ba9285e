import { encodeJson, PEER_CALLS, PeerBodyError } from '../../src/group/peers/peer-calls';
import { serveEntries } from '../../src/group/peers/peer-entries';
import { serveFiles } from '../../src/group/peers/peer-files';
import { type RepairPeers } from '../../src/group/storage/log-repair';
import { SnapshotRecovery } from '../../src/group/storage/snapshot-recovery';
import { SnapshotError, type SnapshotFileMeta } from '../../src/raft/snapshot';
import { CallError } from '../../src/raft/transport';
import { IdFileDamageError } from '../../src/row-store/run-format';
import { recordedEvents } from '../node/recorded-events';
import { metaAt, openStore } from '../raft/snapshot/snapshot-fixtures';
import { BatchChain } from '../support/batch-chain';
import { FaultyFiles } from '../support/faulty-files';
import { MemoryLog } from '../support/memory-log';

type Serve = (body: Buffer) => Promise<Buffer>;

interface Peer {
  /** The term of each entry. */
  readonly terms: readonly number[];
  readonly commit: number;
  /** The number of requests for entries that it answers before it falls silent. */
  readonly answers?: number;
  readonly files?: Serve;
}

const NO_ANSWER = new CallError('UNAVAILABLE', 'NO_CONNECTION', 'nobody answers', { sent: false });
const OWN_TERMS = [1, 1, 3, 3];
const SILENT: Peer = { terms: OWN_TERMS, commit: 4, answers: 0 };
const DEPOSED_LEADER: Peer = { terms: [1, 1, 2, 2, 2], commit: 2 };

function logOf(terms: readonly number[]): MemoryLog {
  const chain = new BatchChain();
  const log = new MemoryLog();
  for (const term of terms) log.append(chain.next({ term }));
  return log;
}

function raise(error: Error): never {
  throw error;
}

/** Serves these snapshots in small pieces, so that a copy needs several reads. */
async function serving(...snapshots: SnapshotFileMeta[]): Promise<Serve> {
  const files = new FaultyFiles();
  const store = await openStore(files, '/peer/snapshots');
  for (const meta of snapshots) await store.write(meta, [Buffer.alloc(1_000)]);
  return async (body) => (await serveFiles(files, '/peer', body)).subarray(0, 1_000);
}

async function recoveryWith(members: readonly Peer[]) {
  const asked: string[] = [];
  const peers: RepairPeers = {
    peers: () => Object.keys(members),
    alone: () => false,
    pause: jest.fn(),
    call: async (to, method, body) => {
      const { terms, commit, files, answers = Infinity } = members[Number(to)]!;
      if (method === PEER_CALLS.files && files) return files(body);
      if (method !== PEER_CALLS.entries || asked.filter((peer) => peer === to).length >= answers) throw NO_ANSWER;
      asked.push(to);
      return serveEntries(logOf(terms), commit, body);
    },
  };
  const store = await openStore(new FaultyFiles());
  const recovery = new SnapshotRecovery({ peers, store, log: logOf(OWN_TERMS), events: recordedEvents() });
  return {
    peers,
    store,
    step: () => recovery.step('damaged'),
    stored: () => store.list().map(({ meta }) => meta.index),
  };
}

const decisionWith = async (members: readonly Peer[]): Promise<string> => (await recoveryWith(members)).step();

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

describe('the snapshots of peers', () => {
  const SHORT = { terms: [1], commit: 1 };
  const COMPLETE = { terms: OWN_TERMS, commit: 4 };

  test('the newest one that the log continues is copied instead of starting over, and each only once', async () => {
    const files = await serving(metaAt(5, 3), metaAt(4, 2), metaAt(3, 3), metaAt(2, 1));
    const { step, stored } = await recoveryWith([SILENT, { ...COMPLETE, files }]);
    expect([await step(), stored()]).toEqual(['restore again', [3]]);
    expect([await step(), stored()]).toEqual(['restore again', [2, 3]]);
    expect(await step()).toBe('start over');
  });

  test.each<[string, (bytes: Buffer) => Buffer]>([
    ['is damaged', (bytes) => Buffer.alloc(bytes.length)],
    ['is cut short', () => Buffer.alloc(0)],
    ['stops arriving', () => raise(NO_ANSWER)],
    ['is answered with nonsense', () => raise(new PeerBodyError('nonsense'))],
  ])('if one %s, the same snapshot is copied from the next peer', async (_, change) => {
    const files = await serving(metaAt(3, 3));
    const faulty: Serve = async (body) => (body.includes('"read"') ? change(await files(body)) : files(body));
    const { step, stored } = await recoveryWith([
      { ...COMPLETE, files: faulty },
      { ...SHORT, files },
    ]);
    expect([await step(), stored()]).toEqual(['restore again', [3]]);
  });

  test('if the newest one is damaged, an older one of the same peer is copied, without a read beyond its end', async () => {
    const serve = await serving(metaAt(3, 3), metaAt(2, 1));
    const ends = new Set<number>();
    const files: Serve = async (body) => {
      const { file, position, length } = JSON.parse(body.toString());
      if (file?.includes('3')) return Buffer.alloc(0);
      if (file) ends.add(position + length);
      return serve(body);
    };
    const { step, stored, store } = await recoveryWith([{ ...COMPLETE, files }]);
    expect([await step(), stored(), [...ends]]).toEqual(['restore again', [2], [store.newest?.bytes]]);
  });

  test('an interrupted copy is tried again after a pause', async () => {
    const serve = await serving(metaAt(3, 3));
    const files = jest.fn(serve).mockImplementationOnce(serve).mockRejectedValueOnce(NO_ANSWER);
    const { step, stored, peers, store } = await recoveryWith([{ ...SHORT, files }]);
    const reconsider = jest.spyOn(store, 'reconsiderRefused');
    expect([await step(), stored(), await step(), stored()]).toEqual(['restore again', [], 'restore again', [3]]);
    for (const once of [peers.pause, reconsider]) expect(once).toHaveBeenCalledTimes(1);
  });

  test.each(['DISK_FULL', 'FOREIGN'] as const)('only a fault of the copy permits starting over: %s', async (code) => {
    const { step, store } = await recoveryWith([{ ...COMPLETE, files: await serving(metaAt(3, 3)) }]);
    const incoming = await store.beginReceive(metaAt(3, 3), 1);
    const abort = jest.spyOn(incoming, 'abort');
    jest.spyOn(incoming, 'write').mockRejectedValue(new SnapshotError(code, code));
    jest.spyOn(store, 'beginReceive').mockResolvedValue(incoming);
    expect(await step().catch(({ message }) => message)).toBe(code === 'FOREIGN' ? 'start over' : code);
    expect(abort).toHaveBeenCalled();
  });
});

const RUN = `64-64-${'0'.repeat(64)}.rows`;

test.each<[string, (row: number) => string[], string]>([
  ['has the same run', (row) => (row === 127 ? [RUN] : []), 'restore again'],
  ['has those rows in its snapshot', () => [], 'start over'],
  ['falls silent', () => raise(NO_ANSWER), 'restore again'],
  ['causes an unexpected error', () => raise(new Error('unexpected')), 'unexpected'],
])('a node with a damaged run copies no snapshot, and asks a peer that %s', async (_, runsWith, decision) => {
  const serve = await serving(metaAt(3, 3));
  const files: Serve = async (body) =>
    body.includes('"runs"') ? encodeJson({ runs: runsWith(JSON.parse(body.toString()).row) }) : serve(body);
  const { step, store, stored } = await recoveryWith([{ terms: OWN_TERMS, commit: 4, files }]);
  for (const cause of [undefined, new IdFileDamageError(`/ids/${RUN}`, 0, 'a checksum differs')])
    store.refused.push({ file: 'own', error: new SnapshotError('DAMAGED', 'damaged', { cause }) });
  expect([await step().catch(({ message }) => message), stored()]).toEqual([decision, []]);
});
