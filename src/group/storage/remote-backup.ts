import { NodeError } from '../../errors/node-error';
import { type NodeId } from '../../raft/core';
import { CallError } from '../../raft/transport';
import { type CallMember, PEER_CALLS } from '../peers/peer-calls';
import { replicaCallError, type ReplicaRequest, type ReplicaResponse } from '../peers/peer-replica';
import { type CallName, type CallReplica, type LogEnd } from '../queries/call-replica';
import { decodeValue, encodeValue } from '../queries/value-codec';
import { type PreparedBackup } from './group-backup';

const CALL_TIMEOUT_MS = 30_000;
/** The replica verifies its snapshot, which is as large as its accounts and holds. */
const PREPARE_TIMEOUT_MS = 600_000;
const KEEP_ALIVE_INTERVAL_MS = 15_000;

/**
 * Prepares the backup of a stream's group on the first member that can. Resolves to undefined if that member runs a
 * release up to 0.8.0, which only `backupFromMember` can ask. Rejects with a NodeError.
 */
export async function prepareOnMember(
  group: number,
  members: readonly NodeId[],
  callMember: CallMember,
  timeoutMs: number,
): Promise<PreparedBackup | undefined> {
  let failure = new NodeError(
    'NOT_READY',
    `No member of group ${group} is alive. Start one, and begin the backup again.`,
  );
  for (const member of members) {
    const call = async (name: CallName, args: readonly unknown[], callMs: number): Promise<unknown> => {
      const request = encodeValue({ name, args, minIndex: 0 } satisfies ReplicaRequest);
      try {
        return (decodeValue(await callMember(member, PEER_CALLS.replica, request, callMs)) as ReplicaResponse).value;
      } catch (error) {
        throw replicaCallError(error, group);
      }
    };
    try {
      return await prepareRemoteBackup(call as CallReplica, timeoutMs);
    } catch (error) {
      if (!(error instanceof NodeError)) throw error;
      if (error.cause instanceof CallError && error.cause.reason === 'METHOD_UNKNOWN') return undefined;
      failure = error;
    }
  }
  throw failure;
}

/** Prepares the backup of a group on another node. Rejects with a NodeError. */
export async function prepareRemoteBackup(call: CallReplica, timeoutMs: number): Promise<PreparedBackup> {
  const expectedBytes = await call('backupBytes', [], timeoutMs);
  const backupNumber = await call('prepareBackup', [], PREPARE_TIMEOUT_MS);
  const notifyLeader = (name: 'keepBackup' | 'endBackup'): Promise<void> =>
    call(name, [backupNumber], CALL_TIMEOUT_MS).catch((error: unknown) => {
      // A failed call can be ignored. The replica ends an idle backup by itself, and the next read then reports that
      // the backup has ended.
      if (!(error instanceof NodeError)) throw error;
    });
  const keepAliveTimer = setInterval(() => void notifyLeader('keepBackup'), KEEP_ALIVE_INTERVAL_MS).unref();
  const close = (): Promise<void> => {
    clearInterval(keepAliveTimer);
    return notifyLeader('endBackup');
  };
  async function* entries(from: number, to: number): AsyncGenerator<readonly Buffer[]> {
    for (let nextIndex = from; nextIndex <= to;) {
      const batches = await call('backupEntries', [backupNumber, nextIndex, to], CALL_TIMEOUT_MS);
      yield batches;
      nextIndex += batches.length;
    }
  }
  async function* bytes({ lastIndex, nextOffset }: LogEnd): AsyncGenerator<Buffer> {
    const nextPiece = (): Promise<Buffer | undefined> =>
      call('backupPiece', [backupNumber, { lastIndex, nextOffset }], CALL_TIMEOUT_MS);
    for (let piece = await nextPiece(); piece; piece = await nextPiece()) yield piece;
  }
  return {
    end: (endMs) => call('backupEnd', [backupNumber, endMs], endMs),
    entries,
    run: (end) => ({ expectedBytes, bytes: bytes(end), close }),
    close,
  };
}
