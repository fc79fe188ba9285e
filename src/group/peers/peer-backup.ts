/**
 * Backs up a group when the node that got the backup request has no replica of the group. That node fetches the backup
 * from a member of the group, piece by piece.
 */
import { z } from 'zod';
import type { Scheduler } from '../../platform/environment';
import type { NodeId } from '../../raft/core';
import { CallError } from '../../raft/transport';
import type { GroupBackup } from '../storage/group-backup';
import { NodeError } from '../../errors/node-error';
import { type RunningBackup } from '../node-port';
import { type CallMember, decodeBody, encodeJson, PEER_CALLS } from './peer-calls';
import { messageOf } from '../../platform/error-text';
import { throwAsCallError } from './peer-errors';

/** A member aborts a backup if no piece was requested for this long. */
const IDLE_TIMEOUT_MS = 60_000;
const PIECE_BYTES = 1 << 20;
const PIECE_TIMEOUT_MS = 30_000;
const RETRY_AFTER_MS = 5_000;
const END_OF_BACKUP = Buffer.alloc(0);
const BACKUP_REQUEST_SCHEMA = z.object({ number: z.int().optional(), isOver: z.boolean().optional() });
const BACKUP_STARTED_SCHEMA = z.object({ number: z.int(), expectedBytes: z.int() });

interface OutgoingBackup {
  readonly number: number;
  readonly running: RunningBackup;
  readonly pieces: AsyncIterator<Buffer>;
  readonly stopIdleTimer: () => void;
  /** Bytes that were read from the backup but not sent yet. */
  rest: Buffer;
  wasRequestedRecently: boolean;
}

/**
 * Sends backups to peers (PEER_CALLS.backup). A request without a backup number starts a backup. A request with a
 * backup number gets the next piece of that backup; an empty piece marks the end.
 */
export class BackupSender {
  private current: OutgoingBackup | undefined;
  private lastBackupNumber = 0;

  constructor(
    private readonly backup: Pick<GroupBackup, 'begin'>,
    private readonly scheduler: Scheduler,
  ) {}

  async serve(body: Buffer, timeoutMs: number): Promise<Buffer> {
    try {
      const { number, isOver } = decodeBody(BACKUP_REQUEST_SCHEMA, body);
      if (number === undefined) return await this.begin(timeoutMs);
      if (!isOver) return await this.next(number);
      await this.end(number);
      return END_OF_BACKUP;
    } catch (error) {
      throwAsCallError(error);
    }
  }

  private async begin(timeoutMs: number): Promise<Buffer> {
    const running = await this.backup.begin(timeoutMs);
    const number = ++this.lastBackupNumber;
    const stopIdleTimer = this.scheduler.every(IDLE_TIMEOUT_MS, () => {
      if (this.current?.wasRequestedRecently === false) void this.end(number);
      else if (this.current) this.current.wasRequestedRecently = false;
    });
    const pieces = running.bytes[Symbol.asyncIterator]();
    this.current = { number, running, pieces, stopIdleTimer, rest: END_OF_BACKUP, wasRequestedRecently: true };
    return encodeJson({ number, expectedBytes: running.expectedBytes });
  }

  private async next(number: number): Promise<Buffer> {
    const { current } = this;
    if (current?.number !== number) throw backupInterruptedError('this member has ended the backup');
    current.wasRequestedRecently = true;
    while (current.rest.length < PIECE_BYTES) {
      const next = await current.pieces.next();
      if (next.done === true) break;
      current.rest = current.rest.length === 0 ? next.value : Buffer.concat([current.rest, next.value]);
    }
    const piece = current.rest.subarray(0, PIECE_BYTES);
    current.rest = current.rest.subarray(PIECE_BYTES);
    if (piece.length === 0) await this.end(number);
    return piece;
  }

  private async end(number: number): Promise<void> {
    const { current } = this;
    if (current?.number !== number) return;
    this.current = undefined;
    current.stopIdleTimer();
    await current.running.close();
  }
}

/** Starts a backup on the first member that is able to make a backup. Rejects with NodeError if no member is. */
export async function backupFromMember(
  members: readonly NodeId[],
  call: CallMember,
  timeoutMs: number,
): Promise<RunningBackup> {
  let lastError: unknown = 'none of its members is alive';
  for (const member of members) {
    try {
      const response = await call(member, PEER_CALLS.backup, encodeJson({}), timeoutMs);
      const { number, expectedBytes } = decodeBody(BACKUP_STARTED_SCHEMA, response);
      const callBackupSender = (rest: z.input<typeof BACKUP_REQUEST_SCHEMA>): Promise<Buffer> =>
        call(member, PEER_CALLS.backup, encodeJson({ number, ...rest }), PIECE_TIMEOUT_MS);
      // If this call is lost, the member ends the backup after its idle timeout.
      const close = (): Promise<void> => callBackupSender({ isOver: true }).then(ignore, ignore);
      return { expectedBytes, bytes: piecesFrom(() => callBackupSender({})), close };
    } catch (error) {
      if (!(error instanceof CallError)) throw error;
      lastError = error;
    }
  }
  throw backupInterruptedError(messageOf(lastError), lastError);
}

async function* piecesFrom(next: () => Promise<Buffer>): AsyncGenerator<Buffer, void, undefined> {
  try {
    for (let piece = await next(); piece.length > 0; piece = await next()) yield piece;
  } catch (error) {
    if (!(error instanceof CallError)) throw error;
    throw backupInterruptedError(error.message, error);
  }
}

function backupInterruptedError(reason: string, cause?: unknown): NodeError {
  const summary = 'A part of the backup could not be fetched from the nodes that store it';
  const message = `${summary}: ${reason}. Begin the backup again.`;
  return new NodeError('NOT_READY', message, { retryAfterMs: RETRY_AFTER_MS, cause });
}

function ignore(): void {
  // The result of the call is not needed.
}
