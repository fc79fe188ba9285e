import { encodeValues } from '../../../src/log/chunk';
import { entryOf } from '../../../src/raft/replica/entries';
import { BatchChain } from '../../support/batch-chain';
import { B, C, LoneReplica } from './lone-replica';

describe('a follower that gets one entry after the other', () => {
  let node: LoneReplica;
  let chain: BatchChain;

  /** Delivers the next entry, in a message that commits the previous one. */
  const arrive = async (bytes = 1) => {
    const entry = entryOf(chain.next({ term: 3, payload: encodeValues(0, [Buffer.alloc(bytes)]) }));
    const prevIndex = entry.index - 1;
    const previous = { prevIndex, prevTerm: prevIndex === 0 ? 0 : 3 };
    node.receive({ type: 'append', from: B, term: 3, ...previous, entries: [entry], commit: prevIndex });
    await node.settle();
  };

  beforeEach(async () => {
    node = new LoneReplica([B, C]);
    chain = new BatchChain();
    for (let i = 0; i < 3; i++) await arrive();
  });
  afterEach(() => node.stop());

  test('acknowledges each at once, and applies them together within 10 ms', () => {
    expect(node.sentOf('appendResp').map(({ index }) => index)).toEqual([1, 2, 3]);
    expect(node.applied).toEqual([]);
    node.ticks(1);
    expect(node.applied).toEqual([1, 2]);
  });

  test('applies them at once for a reader', async () => {
    await node.replica.waitApplied(2, 1_000);
    expect(node.applied).toEqual([1, 2]);
  });

  test('does not let a reader wait for more than the entry that it needs', async () => {
    const waiting = node.replica.waitApplied(3, 1_000);
    await node.settle();
    await arrive();
    expect(node.applied).toEqual([1, 2, 3]);
    await waiting;
  });

  test('applies them at once when no more follow', async () => {
    node.receive({ type: 'append', from: B, term: 3, prevIndex: 3, prevTerm: 3, entries: [], commit: 3 });
    await node.settle();
    expect(node.applied).toEqual([1, 2, 3]);
  });

  test('applies them at once when a large one follows', async () => {
    await arrive(20_000);
    expect(node.applied).toEqual([1, 2, 3]);
  });

  describe('while its node has more urgent work', () => {
    beforeEach(async () => {
      node.hasUrgentWork = true;
      await arrive(20_000);
      node.ticks(5);
    });

    test('acknowledges large entries at once, and applies them after 100 ms even if more follow', async () => {
      await arrive(20_000);
      node.ticks(4);
      expect([node.sentOf('appendResp').at(-1)?.index, node.applied]).toEqual([5, []]);
      node.ticks(1);
      expect(node.applied).toEqual([1, 2, 3, 4]);
    });

    test('applies them when that work is done', () => {
      node.hasUrgentWork = false;
      node.ticks(1);
      expect(node.applied).toEqual([1, 2, 3]);
    });

    test('applies them at once for a reader', async () => {
      await node.replica.waitApplied(3, 1_000);
      expect(node.applied).toEqual([1, 2, 3]);
    });
  });

  test.each([40, 90, 100, 400])('postpones them for at most 100 ms if a tick takes %i ms', async (tickMs) => {
    await node.stop();
    node = new LoneReplica([B, C], {}, { timing: { tickMs, electionTicks: [10, 20], heartbeatTicks: 2 } });
    node.hasUrgentWork = true;
    chain = new BatchChain();
    for (let i = 0; i < 2; i++) await arrive(20_000);
    node.ticks(7);
    expect(node.applied).toEqual([]);
    node.ticks(3);
    expect(node.applied).toEqual([1]);
  });

  test('asks the leader once for an entry that readers need, if the leader may be delaying it', async () => {
    await node.stop();
    node = new LoneReplica([B, C], {}, { bulk: { minEntryBytes: 1, maxEntryBytes: 1_000, delayTicks: 1 } });
    chain = new BatchChain();
    for (let i = 0; i < 2; i++) await arrive();
    const readers = [1, 2, 2].map((index) => node.replica.waitApplied(index, 1_000));
    expect(node.sentOf('heartbeatResp')).toMatchObject([{ to: B, term: 3, context: 0 }]);
    await arrive();
    await Promise.all(readers);
    expect(node.applied).toEqual([1, 2]);
  });

  test('applies nothing after its stop', async () => {
    await node.stop();
    node.ticks(1);
    expect(node.applied).toEqual([]);
  });
});

test('a leader applies its entries at once, even while its node has other urgent work', async () => {
  const node = new LoneReplica([B, C]);
  node.hasUrgentWork = true;
  await node.lead(B, C);
  expect(node.applied).toEqual([1]);
  await node.stop();
});
