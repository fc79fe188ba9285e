import type { Message } from './messages';
import type { ReadRefusal, ReadState } from './ready';
import type { LogPosition, NodeId, SnapshotMeta } from './types';

/** Collects messages and requests to the replica for the next Ready. */
export class Outbox {
  readonly messages: Message[] = [];
  readonly messagesAfterSync: Message[] = [];
  readonly readStates: ReadState[] = [];
  readonly readRefusals: ReadRefusal[] = [];
  readonly snapshotsToSend: { to: NodeId }[] = [];
  readonly reads: { peer: NodeId; from: number }[] = [];
  installSnapshot: SnapshotMeta | undefined;
  lossBound: LogPosition | undefined;
  lossRecovered = false;

  get isEmpty(): boolean {
    return (
      this.messages.length === 0 &&
      this.messagesAfterSync.length === 0 &&
      this.readStates.length === 0 &&
      this.readRefusals.length === 0 &&
      this.snapshotsToSend.length === 0 &&
      this.reads.length === 0 &&
      this.installSnapshot === undefined &&
      this.lossBound === undefined &&
      !this.lossRecovered
    );
  }

  /** Queues a message that depends on a term, vote or entries that are not durable yet. It is sent after the sync. */
  sendAfterSync(message: Message): void {
    const last = this.messagesAfterSync.at(-1);
    if (last !== undefined && supersedes(message, last)) this.messagesAfterSync.pop();
    this.messagesAfterSync.push(message);
  }
}

/**
 * Whether `message` makes `earlier` redundant. Of two successful append responses for the same peer, only the response
 * with the higher index is needed.
 */
function supersedes(message: Message, earlier: Message): boolean {
  return (
    message.type === 'appendResp' &&
    earlier.type === 'appendResp' &&
    !message.reject &&
    !earlier.reject &&
    message.to === earlier.to &&
    message.term === earlier.term &&
    message.index >= earlier.index
  );
}
