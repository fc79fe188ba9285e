import { setTimeout as pause } from 'node:timers/promises';
import { NodeError } from '../../errors/node-error';
import { type LogRecordView } from '../../group/node-port';
import { type Ledger } from '../../partitions/ledger';
import { yieldToEventLoop } from '../../platform/waiting';
import { type Event, type Int64 } from '../../proto/ledger-v1';
import { automaticOpening } from './account-event';
import { type EventContent } from './event-content';
import { positionOf } from './event-cursor';
import { type DecodedRecord, NearbyRecords } from './nearby-records';
import { type EventPlan, planEvent } from './record-event';
import { StoredRows } from './stored-rows';

export type EventMessage = Event<Int64>;

export interface PlacedEvent {
  readonly event: EventMessage;
  /** The position after the event; see event-cursor.ts. */
  readonly next: number;
}

/** Lookups block the event loop, so only this many records are converted at a time. */
const MAX_SLICE_RECORDS = 128;
/** Slices double from this size, so that a slow node has its first events before the caller's deadline. */
const MIN_SLICE_RECORDS = 8;
const RETRY_PAUSE_MS = 25;

/** The events of one page of a partition's log, without their cursors. They are built when they are first asked for. */
export class PageEvents {
  private readonly nearby: NearbyRecords;
  private slice: readonly (readonly PlacedEvent[])[] = [];
  private sliceOffset = 0;

  /** @param workMs the time limit for each read, and for waiting until another partition has its part of a request */
  constructor(
    private readonly ledger: Ledger,
    private readonly partition: number,
    private readonly records: readonly LogRecordView[],
    private readonly workMs: number,
  ) {
    this.nearby = new NearbyRecords(ledger, partition, records, workMs);
  }

  recordAt(offset: number): LogRecordView | undefined {
    return this.records[offset - (this.records[0]?.offset ?? 0)];
  }

  /** Resolves to the events of a record. Ask in the order of the log. */
  async eventsAt(offset: number): Promise<readonly PlacedEvent[]> {
    if (offset >= this.sliceOffset + this.slice.length) {
      await yieldToEventLoop();
      this.slice = await this.convert(offset);
      this.sliceOffset = offset;
    }
    return this.slice[offset - this.sliceOffset] ?? [];
  }

  private async convert(from: number): Promise<(readonly PlacedEvent[])[]> {
    const plans: EventPlan[] = [];
    const records: (DecodedRecord | undefined)[] = [];
    const size = Math.min(MAX_SLICE_RECORDS, Math.max(MIN_SLICE_RECORDS, 2 * this.slice.length));
    for (let offset = from; plans.length < size && this.recordAt(offset); offset++) {
      const record = await this.nearby.at(offset);
      plans.push(record && (await planEvent(record, this.nearby)));
      records.push(record);
    }
    const contents = await this.complete(plans, from + plans.length - 1);
    return records.map((record, i) => (record ? this.placeEvents(record, contents[i]) : []));
  }

  private placeEvents(record: DecodedRecord, own: EventContent | undefined): PlacedEvent[] {
    const { offset, outcome } = record;
    const { timestamp: time, debitHandle, creditHandle } = outcome;
    return [automaticOpening(record, 'debit'), automaticOpening(record, 'credit'), own].flatMap((content, slot) => {
      if (!content) return [];
      const { type, transfer = null, transaction = null, account = null, period = null } = content;
      const suffix = type === 'account.opened' ? `-${slot === 0 ? debitHandle : creditHandle}` : '';
      // The id includes the time, because a restored cluster may use an offset again. SQL's `ledger.events` repeats it.
      const id = `event-${this.partition}-${offset}-${time}${suffix}`;
      return {
        event: { id, type, time, cursor: '', transfer, transaction, account, period },
        next: positionOf(offset) + slot + 1,
      };
    });
  }

  private async complete(
    plans: readonly EventPlan[],
    lastOffset: number,
  ): Promise<readonly (EventContent | undefined)[]> {
    const { ledger, partition, workMs } = this;
    const caughtUp = new Set<number>();
    for (const deadline = performance.now() + workMs; ;) {
      const { contents, awaited } = await ledger.lookUp(workMs, () => {
        const rows = new StoredRows(ledger, partition, lastOffset, caughtUp);
        return {
          contents: plans.map((plan) => (typeof plan === 'function' ? plan(rows) : plan)),
          awaited: [...rows.awaited],
        };
      });
      if (awaited.length === 0) return contents;
      if (performance.now() > deadline)
        throw new NodeError(
          'NOT_READY',
          'The next event waits for a partition that has not applied its part; try again.',
        );
      if (awaited.every((other) => caughtUp.has(other))) await pause(RETRY_PAUSE_MS);
      await Promise.all(awaited.map((other) => ledger.partition(other).leaderOffset(workMs)));
      for (const other of awaited) caughtUp.add(other);
    }
  }
}
