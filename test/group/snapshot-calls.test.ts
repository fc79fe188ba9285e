import { snapshotTransfer } from '../../src/group/peers/snapshot-calls';
import type { Replica } from '../../src/raft/replica/replica';
import { UnreadLog } from '../../src/raft/replica/unread-log';
import { CatchUpThrottle } from '../../src/raft/replica/catch-up-throttle';
import { systemClock, systemScheduler } from '../../src/platform/environment';
import type { CoreStatus } from '../../src/raft/core';
import { CallError } from '../../src/raft/transport';
import { SnapshottedGroup } from '../raft/replica/snapshotted-group';
import { TransferEnd } from '../raft/replica/transfer-end';
import { RunReceiver } from '../../src/row-store/run-receiver';
import { NodeFiles } from '../../src/platform/node-files';
import { recordedEvents } from '../node/recorded-events';

const PEER = '00000000000000b2';

describe('a peer that is sent a snapshot', () => {
  const folder = SnapshottedGroup.folder();
  afterAll(() => SnapshottedGroup.remove(folder));

  test('pins the log after the snapshot until it reaches the commit index, as long as this node leads', async () => {
    const group = await SnapshottedGroup.open(folder);
    await group.write(10);
    await group.snapshotter.take();
    await group.write(10);
    const unread = new UnreadLog();
    let status = { commit: 20, peers: [{ id: PEER, match: 0 }] } as unknown as CoreStatus;
    const storage = {
      snapshots: group.store,
      snapshotter: group.snapshotter,
      unread,
      attachments: new RunReceiver(new NodeFiles(), folder),
    } as unknown as Parameters<typeof snapshotTransfer>[0];
    const replica = { receive: () => undefined, status: () => status, snapshotArriving: () => undefined };
    const transfer = snapshotTransfer(storage, () => replica, {
      id: '00000000000000a1',
      group: 0,
      events: recordedEvents(),
      call: () => Promise.reject(new CallError('UNAVAILABLE', 'CONNECTION_LOST', 'gone', { sent: true })),
      throttle: new CatchUpThrottle(systemClock, systemScheduler, 1 << 20),
    });
    const needs = (): readonly boolean[] => [10, 11, 15, 21].map((index) => unread.has(index));
    expect(needs()).toEqual([false, false, false, false]);
    await transfer.send(PEER, 1);
    expect(needs()).toEqual([false, true, true, true]);
    status = { ...status, peers: [{ id: PEER, match: 14 }] } as unknown as CoreStatus;
    expect(needs()).toEqual([false, false, true, true]);
    status = { ...status, peers: [{ id: PEER, match: 20 }] } as unknown as CoreStatus;
    expect(needs()).toEqual([false, false, false, false]);
    await transfer.send(PEER, 1);
    status = { ...status, peers: [] };
    expect(needs()).toEqual([false, false, false, false]);
    await group.close();
  });
});

test('the replica is told of each chunk of a snapshot that arrives', async () => {
  const end = await TransferEnd.open(PEER, new Map());
  const snapshotArriving = jest.fn();
  const storage = { snapshots: end.store } as unknown as Parameters<typeof snapshotTransfer>[0];
  const replica = { snapshotArriving } as unknown as Replica;
  const transfer = snapshotTransfer(storage, () => replica, {
    id: '00000000000000a1',
    group: 0,
    events: recordedEvents(),
    call: jest.fn(),
    throttle: new CatchUpThrottle(systemClock, systemScheduler, 1 << 20),
  });
  const numbers = (...values: bigint[]): Buffer => Buffer.from(BigUint64Array.from(values).buffer);
  const [index, term, bytes] = [40n, 2n, 1_000n];
  await transfer.begin(end.call(0, numbers(index, term, bytes)));
  for (const at of [0n, 100n]) await transfer.chunk(end.call(0, Buffer.concat([numbers(at), Buffer.alloc(100)])));
  expect(snapshotArriving).toHaveBeenCalledTimes(2);
  await expect(transfer.finish(end.call(0, numbers(1n)))).rejects.toBeInstanceOf(CallError);
  SnapshottedGroup.remove(end.folder);
});
