import { MAX_PAYLOAD_BYTES } from '../../../src/log/batch';
import { withSubject } from '../../../src/log/chunk';
import { ReplicaError } from '../../../src/raft/replica/errors';
import { ProposalQueue, rejectProposal } from '../../../src/raft/replica/proposal-queue';
import { proposal, type SeenProposal, type Wanted } from './proposals';

const LIMITS = { batchBytes: 100, batchRecords: 8, queueBytes: 1_000, queueProposals: 50 };

describe('ProposalQueue', () => {
  let queue: ProposalQueue;
  beforeEach(() => {
    queue = new ProposalQueue(LIMITS);
  });
  const push = (wanted: Wanted = {}): SeenProposal => {
    const made = proposal(wanted);
    queue.push(made);
    return made;
  };

  test('returns all waiting proposals as one batch, in order of arrival', () => {
    const waiting = [push(), push(), push()];
    expect([queue.size, queue.queuedBytes]).toEqual([3, 30]);
    expect(queue.take()).toEqual(waiting);
    expect([queue.size, queue.queuedBytes]).toEqual([0, 0]);
    expect(queue.take()).toEqual([]);
  });

  test('a batch is bounded in bytes and in records, and of one kind', () => {
    for (const bytes of [60, 40, 1]) push({ bytes });
    expect(queue.take().map(({ chunk }) => chunk.length)).toEqual([60, 40]);
    expect(queue.take()).toHaveLength(1);
    for (const count of [5, 3, 1]) push({ count });
    expect(queue.take().map(({ count }) => count)).toEqual([5, 3]);
    expect(queue.take()).toHaveLength(1);
    // Records and system records overtake each other, but not a change of the rules version.
    for (const kind of [0, 3, 0, 3, 4, 0]) push({ kind });
    const batches = Array.from({ length: 4 }, () => queue.take().map(({ kind }) => kind));
    expect([batches, queue.size, queue.queuedBytes]).toEqual([[[0, 0], [3, 3], [4], [0]], 0, 0]);
  });

  test('a proposal that no log entry can hold is refused', () => {
    expect(() => push({ bytes: MAX_PAYLOAD_BYTES + 1 })).toThrow('Send fewer items');
    push({ bytes: MAX_PAYLOAD_BYTES });
    expect(queue.size).toBe(1);
  });

  test('a proposal that is larger than a batch is sent alone', () => {
    push({ bytes: 500, count: 100 });
    push();
    expect(queue.take()).toHaveLength(1);
    expect(queue.take()).toHaveLength(1);
  });

  test('shares a limit with the queues of other groups, but always takes one write if nothing waits', () => {
    const sharedQueue = { bytes: 0, maxBytes: 100 };
    const [one, other] = [new ProposalQueue({ ...LIMITS, sharedQueue }), new ProposalQueue({ ...LIMITS, sharedQueue })];
    one.push(proposal({ bytes: 150 }));
    expect(() => other.push(proposal({ bytes: 1 }))).toThrow(ReplicaError);
    const taken = one.take();
    other.push(proposal({ bytes: 60 }));
    one.push(proposal({ bytes: 40 }));
    expect(() => one.push(proposal({ bytes: 1 }))).toThrow(ReplicaError);
    one.putBack(taken);
    expect(sharedQueue.bytes).toBe(250);
    for (const queue of [one, other]) queue.rejectAll(new ReplicaError('STOPPING', 'The end.'));
    expect(sharedQueue.bytes).toBe(0);
  });

  test('keeps a bounded reserve for other subjects when one subject has filled it', () => {
    const chunkOf = (subject: string): Buffer => withSubject(Buffer.alloc(16), subject);
    const write = (subject: string): void => queue.push({ ...proposal({}), chunk: chunkOf(subject) });
    queue = new ProposalQueue({ ...LIMITS, queueProposals: 100, queueBytes: 64 * chunkOf('a').length });
    for (const [greedy, others] of [
      ['a', 'bcdefghi'],
      ['b', 'acdefghi'],
    ] as const) {
      for (let i = 0; i < 64; i++) write(greedy);
      expect(() => write(greedy)).toThrow(ReplicaError);
      for (const subject of others) write(subject);
      expect(() => write('z')).toThrow(ReplicaError);
      while (queue.size > 0) queue.take();
    }
  });

  test('is bounded in bytes and in number, and says so at once', () => {
    push({ bytes: 995 });
    expect(() => push({ bytes: 6 })).toThrow(expect.objectContaining({ reason: 'OVERLOADED' }) as Error);
    push({ bytes: 5 });
    queue.take();
    queue.take();
    for (let at = 0; at < LIMITS.queueProposals; at += 1) push({ bytes: 1 });
    expect(() => push({ bytes: 1 })).toThrow(/50 writes with 50 bytes are waiting/);
  });

  test('accepts a proposal that is larger than the whole queue if the queue is empty', () => {
    expect(() => push({ bytes: 5_000 })).not.toThrow();
  });

  test('returned proposals come first again', () => {
    const first = [push({ bytes: 60 }), push({ bytes: 40 })];
    const second = push({ bytes: 30 });
    queue.putBack(queue.take());
    expect([queue.size, queue.queuedBytes]).toEqual([3, 130]);
    expect(queue.take()).toEqual(first);
    expect(queue.take()).toEqual([second]);
    expect(queue.queuedBytes).toBe(0);
  });

  test('a proposal past its deadline is refused, is never applied, and frees its slot', () => {
    const late = push({ deadlineAt: 10 });
    const inTime = push({ deadlineAt: 11 });
    queue.expire(10);
    queue.expire(10);
    expect(late.ending).toMatchObject({ reason: 'NO_LEADER' });
    expect(queue.take()).toEqual([inTime]);
    expect([queue.size, queue.queuedBytes]).toEqual([0, 0]);
  });

  test('everything that waits can be refused', () => {
    const waiting = [push(), push()];
    queue.rejectAll(new ReplicaError('NOT_LEADER', 'not any more'));
    expect(waiting.map(({ ending }) => ending)).toMatchObject([{ reason: 'NOT_LEADER' }, { reason: 'NOT_LEADER' }]);
    expect([queue.size, queue.queuedBytes, queue.take()]).toEqual([0, 0, []]);
  });

  test('keeps order and count over many rounds', () => {
    const taken: SeenProposal[] = [];
    const pushed: SeenProposal[] = [];
    for (let round = 0; round < 2_000; round += 1) {
      for (let at = 0; at <= round % 3; at += 1) if (queue.size < 40) pushed.push(push({ bytes: 1 }));
      if (round % 2 === 0) taken.push(...(queue.take() as SeenProposal[]));
      if (round % 7 === 0) {
        const again = queue.take();
        queue.putBack(again);
      }
    }
    while (queue.size > 0) taken.push(...(queue.take() as SeenProposal[]));
    expect(taken.length).toBe(pushed.length);
    expect(taken.every((one, at) => one === pushed[at])).toBe(true);
    expect(queue.queuedBytes).toBe(0);
  });

  test('a proposal is settled once', () => {
    const one = proposal();
    rejectProposal(one, new ReplicaError('STOPPING', 'first'));
    rejectProposal(one, new ReplicaError('STOPPING', 'second'));
    expect(one.ending).toMatchObject({ message: 'first' });
  });
});
