import { encodeValues } from '../../../src/log/chunk';
import { entryOf } from '../../../src/raft/replica/entries';
import { BatchChain } from '../../support/batch-chain';
import { B, C, LoneReplica } from './lone-replica';

describe('a follower that gets one entry after the other', () => {
  let node: LoneReplica;
  let chain: BatchChain;

  /** Delivers the next entry, in a message that commits the previous one. */
  const arrive = async () => {
    const entry = entryOf(chain.next({ term: 3, payload: encodeValues(0, [Buffer.alloc(1)]) }));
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

  test('acknowledges each at once, and applies those that are committed', () => {
    expect(node.sentOf('appendResp').map(({ index }) => index)).toEqual([1, 2, 3]);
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
});
