import { encodeValues } from '../../../src/log/chunk';
import { entryOf } from '../../../src/raft/replica/entries';
import { BatchChain } from '../../support/batch-chain';
import { B, C, LoneReplica } from './lone-replica';

// The first write through a node waits for such a read, so its delay would be added to a failover.
describe('a linearizable read during an election', () => {
  let node: LoneReplica;
  let isAnswered: boolean;

  beforeEach(() => {
    node = new LoneReplica([B, C]);
    isAnswered = false;
  });
  afterEach(() => node.stop());

  const read = () =>
    void node.replica.linearizable(10_000).then(
      () => (isAnswered = true),
      () => (isAnswered = false),
    );
  const hear = (from: string, term: number) => node.receive({ type: 'heartbeat', from, term, commit: 0, context: 0 });
  const asked = () => node.sentOf('readIndex').map(({ to }) => to);
  const answer = (from: string, term: number, refusal: '' | 'not_committed_in_term') => {
    const { context } = node.sentOf('readIndex').at(-1)!;
    node.receive({ type: 'readIndexResp', from, term, context, index: 0, refusal });
  };

  test('goes to the leader as soon as there is one', async () => {
    read();
    await node.settle();
    expect(asked()).toEqual([]);
    hear(B, 2);
    expect(asked()).toEqual([B]);
    answer(B, 2, '');
    await node.settle();
    expect(isAnswered).toBe(true);
  });

  test('does not wait for a leader that was replaced', async () => {
    hear(B, 2);
    read();
    await node.settle();
    hear(C, 3);
    expect(asked()).toEqual([B, C]);
    answer(C, 3, '');
    await node.settle();
    expect(isAnswered).toBe(true);
  });

  test('is repeated when the leader that refused it has committed an entry', async () => {
    hear(B, 2);
    read();
    await node.settle();
    answer(B, 2, 'not_committed_in_term');
    await node.settle();
    expect(asked()).toEqual([B]);
    const entry = entryOf(new BatchChain().next({ term: 2, payload: encodeValues(0, [Buffer.from('x')]) }));
    node.receive({ type: 'append', from: B, term: 2, prevIndex: 0, prevTerm: 0, entries: [entry], commit: 1 });
    await node.settle();
    expect(asked()).toEqual([B, B]);
  });

  test('is repeated at the next tick after a refusal, and not while it may still be answered', () => {
    hear(B, 2);
    read();
    node.ticks(1);
    expect(asked()).toEqual([B]);
    answer(B, 2, 'not_committed_in_term');
    node.ticks(1);
    expect(asked()).toEqual([B, B]);
  });
});
