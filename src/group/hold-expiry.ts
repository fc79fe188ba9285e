import { encodeCommand } from '../ledger/codecs/command-codec';
import type { LedgerReader } from '../ledger/reader';
import { encodeValues, RecordType } from '../log/chunk';
import { MAX_BATCH_ITEMS } from '../platform/batch-limit';
import { EntryKind } from '../raft/core';
import type { EventLog } from '../platform/environment';
import { ReplicaError } from '../raft/replica/errors';
import type { Replica } from '../raft/replica/replica';
import { type GroupEnvironment, systemEnvironment } from './group-environment';

type HoldReader = Pick<LedgerReader, 'nextExpiry' | 'countExpiredHolds'>;

interface HoldExpiryOptions {
  readonly replica: Pick<Replica, 'isLeader' | 'submit' | 'logMicros'>;
  /** Returns the current state. This is a function because a snapshot may replace the state. */
  readonly reader: () => HoldReader;
  /** While this returns false, the holds stay as they are. */
  readonly allowsWrites?: (() => boolean) | undefined;
  readonly events: EventLog;
  readonly environment?: GroupEnvironment;
}

/** Minimum timer delay, so that holds that expire close together are released in one batch. */
const BATCH_WINDOW_MS = 100;
const POLL_INTERVAL_MS = 1_000;
const DEADLINE_MS = 10_000;
const EXPIRE_HOLD_RECORD = encodeCommand({ kind: 'expire_hold' });

/** Builds one record for each expired hold, to release the hold's funds. Returns undefined if no hold has expired. */
export function expiryRecords(
  reader: HoldReader,
  nowMicros: number,
): { readonly chunk: Buffer; readonly count: number } | undefined {
  const nextExpiryTime = reader.nextExpiry();
  if (nextExpiryTime === undefined || nextExpiryTime > nowMicros) return undefined;
  const count = reader.countExpiredHolds(nowMicros, MAX_BATCH_ITEMS);
  const records = Array.from({ length: count }, () => EXPIRE_HOLD_RECORD);
  return { chunk: encodeValues(RecordType.Ledger, records), count };
}

/**
 * Runs on the leader and writes the records that release expired holds. A hold expires on time even without such a
 * record. The record only makes the funds available again. So a late record does no harm, and an unnecessary record has
 * no effect.
 */
export class HoldExpiry {
  private readonly environment: GroupEnvironment;
  private cancelTimer: (() => void) | undefined;
  /** The expiry time, on the log's clock, that the timer is set for. */
  private scheduledExpiry = Infinity;
  private runningStep: Promise<void> | undefined;
  private stopPolling: (() => void) | undefined;

  constructor(private readonly options: HoldExpiryOptions) {
    this.environment = options.environment ?? systemEnvironment;
  }

  start(): void {
    this.stopPolling = this.environment.maintenance.every(POLL_INTERVAL_MS, () => this.scheduleNext());
  }

  /** Stops releasing holds, and resolves when the current step has finished. */
  async stop(): Promise<void> {
    this.stopPolling?.();
    this.stopPolling = undefined;
    this.cancelTimer?.();
    await this.runningStep;
  }

  /** Sets the timer if a hold expires within the next second. Called every second, and after each state change. */
  scheduleNext(): void {
    const { replica, reader } = this.options;
    const nextExpiryTime = this.stopPolling && replica.isLeader ? reader().nextExpiry() : undefined;
    if (nextExpiryTime === undefined || nextExpiryTime >= this.scheduledExpiry) return;
    const ms = (nextExpiryTime - replica.logMicros()) / 1_000;
    if (ms > POLL_INTERVAL_MS) return;
    this.cancelTimer?.();
    this.scheduledExpiry = nextExpiryTime;
    this.cancelTimer = this.environment.after(Math.max(BATCH_WINDOW_MS, ms), () => this.run());
  }

  private run(): void {
    this.runningStep ??= this.step().finally(() => {
      this.runningStep = undefined;
      this.scheduledExpiry = Infinity;
      this.scheduleNext();
    });
  }

  /**
   * Releases the holds that have expired by now. Never rejects. After a failure, the next step or the next leader tries
   * again.
   */
  async step(): Promise<void> {
    const { replica, reader, events } = this.options;
    if (!replica.isLeader || this.options.allowsWrites?.() === false) return;
    const expiryBatch = expiryRecords(reader(), replica.logMicros());
    if (!expiryBatch) return;
    const { chunk, count } = expiryBatch;
    try {
      await replica.submit(EntryKind.records, chunk, count, DEADLINE_MS);
      events.debug({ holds: count }, 'released expired holds');
    } catch (error) {
      const reason = error instanceof ReplicaError ? error.reason : undefined;
      if (reason === undefined) events.error({ err: error }, 'expired holds were not released; trying again');
      else events.debug({ reason, holds: count }, 'expired holds were not released yet');
    }
  }
}
