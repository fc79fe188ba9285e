import type { RecordPage } from '../../src/group/node-port';
import { encodeValues } from '../../src/log/chunk';
import { PEER_CALLS, decodeJson, encodeJson, encodeRecordPage } from '../../src/group/peers/peer-calls';
import { OutcomeDamageError } from '../../src/group/storage/outcome-manager';
import { PeerRecords } from '../../src/group/peers/peer-records';
import { ProjectionFeed } from '../../src/group/projection-feed';
import { ChangeSignal } from '../../src/platform/change-signal';
import { RecordReader } from '../../src/group/storage/record-reader';
import { CallError } from '../../src/raft/transport';
import { BatchChain } from '../support/batch-chain';
import { MemoryLog } from '../support/memory-log';
import { recordedEvents } from '../node/recorded-events';

const ALL = 1 << 30;
const ROW = 64;

/** A peer that has the whole log and serves calls for it. */
class Holder {
  readonly log = new MemoryLog();
  readonly reader: RecordReader;
  readonly feed: ProjectionFeed;
  readonly chain = new BatchChain();

  constructor(batches: number, recordsPerBatch: number) {
    for (let batch = 0; batch < batches; batch += 1) {
      const values = Array.from({ length: recordsPerBatch }, (_, at) => Buffer.from(`${batch}.${at}`));
      this.log.append(this.chain.next({ count: recordsPerBatch, payload: encodeValues(0, values) }));
    }
    const options = {
      log: this.log,
      readOutcomes: async (_offset: number, count: number) => Buffer.alloc(count * ROW, 7),
      repairOutcomes: async () => false,
      damageAt: (offset: number) => new OutcomeDamageError(offset, undefined),
      appliedIndex: () => this.log.lastIndex,
      nextOffset: () => this.log.nextOffset,
      signal: new ChangeSignal(),
      ledgerCodes: () => undefined,
      holds: () => undefined,
    };
    this.reader = new RecordReader({ ...options, fromPeers: async () => undefined });
    this.feed = new ProjectionFeed({ ...options, fromPeers: async () => [] });
  }
}

type Peer = (method: number, body: Buffer) => Promise<Buffer> | Buffer;

describe('PeerRecords', () => {
  const events = recordedEvents();
  const asked: [string, number][] = [];
  let now = 0;
  beforeEach(() => {
    asked.length = 0;
    now = 0;
  });

  const history = (peers: Readonly<Record<string, Peer>> = {}): PeerRecords =>
    new PeerRecords({
      peers: () => Object.keys(peers),
      call: async (to, method, body, timeoutMs) => {
        asked.push([to, timeoutMs]);
        return (peers[to] as Peer)(method, body);
      },
      events,
      now: () => now,
    });

  const holding = (holder: Holder): Peer => {
    const own = history();
    return (method, body) =>
      method === PEER_CALLS.records ? own.serveRecords(holder.reader, body) : own.serveBatches(holder.feed, body);
  };
  const unreachable: Peer = () => {
    throw new CallError('UNAVAILABLE', 'PEER_UNREACHABLE', 'nobody is there', { sent: false });
  };

  describe('records', () => {
    test('are fetched unchanged from a peer that has them', async () => {
      const holder = new Holder(3, 2);
      const page = await history({ a: holding(holder) }).records(1, ALL, 1_000);
      expect(page?.records.map(({ offset, value }) => [offset, value.toString()])).toEqual([
        [1, '0.1'],
        [2, '1.0'],
        [3, '1.1'],
        [4, '2.0'],
        [5, '2.1'],
      ]);
    });

    test.each<[string, Peer]>([
      ['cannot be reached', unreachable],
      ['does not have them', holding(new Holder(0, 0))],
      ['sends junk', () => Buffer.from('?')],
      ['sends others than were asked for', () => encodeRecordPage(pageFrom(7))],
    ])('if one peer %s, the next is asked', async (_what, peer) => {
      const page = await history({ a: peer, b: holding(new Holder(1, 2)) }).records(0, ALL, 1_000);
      expect(page?.records).toHaveLength(2);
      expect(asked.map(([to]) => to)).toEqual(['a', 'b']);
    });

    test('the deadline applies across all peers', async () => {
      const slow: Peer = () => {
        now += 400;
        return unreachable(0, Buffer.alloc(0));
      };
      expect(await history({ a: slow, b: slow, c: slow, d: slow }).records(0, ALL, 1_000)).toBeUndefined();
      expect(asked).toEqual([
        ['a', 1_000],
        ['b', 600],
        ['c', 200],
      ]);
    });

    test('requests never ask for more than fits in a response', async () => {
      const holder = new Holder(1, 1);
      let wanted: unknown;
      const peer: Peer = (method, body) => {
        wanted = decodeJson(body)['maxBytes'];
        return holding(holder)(method, body);
      };
      await history({ a: peer }).records(0, ALL, 1_000);
      expect(wanted).toBe(4 << 20);
    });

    test('an unexpected error is passed on unchanged', async () => {
      const bug = new TypeError('a bug');
      const peer: Peer = () => {
        throw bug;
      };
      await expect(history({ a: peer }).records(0, ALL, 1_000)).rejects.toBe(bug);
    });
  });

  describe('batches', () => {
    test('include the outcomes of their records', async () => {
      const holder = new Holder(4, 3);
      const found = await history({ a: holding(holder) }).batches(2, ALL);
      expect(found.map(({ batch }) => batch)).toEqual(await holder.log.read(2, ALL));
      for (const { outcomes } of found) expect(outcomes).toEqual(Buffer.alloc(3 * ROW, 7));
    });

    test('the size limit of a response counts outcomes, but allows at least one batch', async () => {
      const holder = new Holder(6, 20_000);
      const found = await history({ a: holding(holder) }).batches(1, ALL);
      const bytes = found.reduce((sum, { batch, outcomes }) => sum + batch.length + outcomes.length, 0);
      expect(found.length).toBeGreaterThan(0);
      expect(found.length).toBeLessThan(6);
      expect(bytes).toBeLessThanOrEqual(4 << 20);
    });

    test.each<[string, (sound: Buffer) => Buffer]>([
      ['ends within a batch', (sound) => sound.subarray(0, -1)],
      ['begins elsewhere', (sound) => sound.subarray(new Holder(1, 3).log.cached(1, ALL)?.[0]?.length)],
      ['is no batch', () => Buffer.alloc(200, 1)],
      ['is too short for a header', () => Buffer.alloc(10)],
    ])('a response that %s is rejected, and the next peer is asked', async (_what, change) => {
      const holder = new Holder(2, 3);
      const broken: Peer = async (method, body) => change(await holding(holder)(method, body));
      const found = await history({ a: broken, b: holding(holder) }).batches(1, ALL);
      expect(found).toHaveLength(2);
      expect(asked.map(([to]) => to)).toEqual(['a', 'b']);
    });

    test('that no peer has are reported to the projection as gone', async () => {
      await expect(history({ a: unreachable }).batches(5, ALL)).rejects.toThrow('has the log from index 5 on');
    });

    test.each([{}, { fromIndex: 1.5, maxBytes: 1 }, { fromIndex: 1, maxBytes: 'all' }])(
      'a request with %j is malformed',
      async (body) => {
        await expect(history().serveBatches(new Holder(1, 1).feed, encodeJson(body))).rejects.toThrow(
          'A peer sent a JSON body',
        );
      },
    );

    test.each([-1, 0, 99])('a request from index %d on gets nothing', async (fromIndex) => {
      const body = encodeJson({ fromIndex, maxBytes: 1_000 });
      expect(await history().serveBatches(new Holder(1, 1).feed, body)).toHaveLength(0);
    });
  });
});

function pageFrom(offset: number): RecordPage {
  const record = { offset, term: 1, timestamp: 1, type: 0, value: Buffer.from('x') };
  return { records: [record], firstOffset: 0, nextOffset: 9 };
}
