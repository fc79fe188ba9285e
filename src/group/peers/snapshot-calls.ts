import type { Replica } from '../../raft/replica/replica';
import { SnapshotTransfer, type SnapshotTransferOptions } from '../../raft/replica/snapshot-transfer';
import type { CoreStatus, NodeId } from '../../raft/core';
import type { IncomingCall } from '../../raft/transport';
import { listedIn } from '../pages/group-attachments';
import type { GroupStorage } from '../storage/group-storage';
import { PEER_CALLS } from './peer-calls';

/** The peer call numbers that SnapshotTransfer uses. */
export const SNAPSHOT_CALLS = {
  begin: PEER_CALLS.snapshotBegin,
  chunk: PEER_CALLS.snapshotChunk,
  finish: PEER_CALLS.snapshotFinish,
  attachmentBegin: PEER_CALLS.attachmentBegin,
  attachmentChunk: PEER_CALLS.attachmentChunk,
  attachmentFinish: PEER_CALLS.attachmentFinish,
} as const;

type TransferContext = Pick<SnapshotTransferOptions, 'id' | 'group' | 'call' | 'throttle' | 'events'>;

/** Creates the SnapshotTransfer that sends this group's snapshots to peers and receives snapshots from them. */
export function snapshotTransfer(
  {
    snapshots,
    attachments,
    snapshotter,
    unread,
  }: Pick<GroupStorage, 'snapshots' | 'attachments' | 'snapshotter' | 'unread'>,
  replica: () => Pick<Replica, 'receive' | 'status' | 'snapshotArriving'>,
  context: TransferContext,
): SnapshotTransfer {
  return new SnapshotTransfer({
    ...context,
    store: snapshots,
    attachments,
    listedIn: (attachment) => listedIn(attachments, attachment),
    calls: SNAPSHOT_CALLS,
    step: (message) => replica().receive(message),
    onSending: (to, index) => unread.setReader(`peer ${to}`, () => firstIndexNeededBy(replica().status(), to, index)),
    onReceived: () => replica().snapshotArriving(),
    onDamaged: () => snapshotter.replaceNewest(),
  });
}

/**
 * Returns the first entry that the peer needs after the snapshot at `index`, or undefined if the peer has caught up.
 */
function firstIndexNeededBy({ peers, commit }: CoreStatus, to: NodeId, index: number): number | undefined {
  const peer = peers.find(({ id }) => id === to);
  if (!peer || peer.match >= commit) return undefined;
  return Math.max(peer.match, index) + 1;
}

/** Serves the calls of peers that send a snapshot. */
export function serveSnapshots(
  handle: (method: number, handler: (call: IncomingCall) => Promise<Buffer>) => unknown,
  transfer: SnapshotTransfer,
): void {
  handle(SNAPSHOT_CALLS.begin, (call) => transfer.begin(call));
  handle(SNAPSHOT_CALLS.chunk, (call) => transfer.chunk(call));
  handle(SNAPSHOT_CALLS.finish, (call) => transfer.finish(call));
  handle(SNAPSHOT_CALLS.attachmentBegin, (call) => transfer.attachmentBegin(call));
  handle(SNAPSHOT_CALLS.attachmentChunk, (call) => transfer.attachmentChunk(call));
  handle(SNAPSHOT_CALLS.attachmentFinish, (call) => transfer.attachmentFinish(call));
}
