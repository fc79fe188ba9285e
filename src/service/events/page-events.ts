import { type LogRecordView } from '../../group/node-port';
import { type Ledger } from '../../partitions/ledger';
import { type Budget, deadlineOf } from '../deadline';
import { automaticOpening } from './account-event';
import { RETRY_PAUSE_MS, partNotApplied, untilNextRecord } from './committed-rounds';
import { type EventContent, type EventMessage } from './event-content';
import { positionOf } from './event-cursor';
import { sizeOf, withinSizeLimit } from './event-size';
import { type DecodedRecord, NearbyRecords } from './nearby-records';
import { type EventPlan, planEvent } from './record-event';
import { StoredRows } from './stored-rows';
import { TimeShare } from './time-share';

export interface PlacedEvent {
  readonly event: EventMessage;
  /** The position after the event; see event-cursor.ts. */
  readonly next: number;
  /** The estimated size of the event. */
  readonly bytes: number;
}

type EventsByOffset = Map<number, readonly PlacedEvent[]>;

const NO_EVENTS: readonly PlacedEvent[] = [];

/**
 * The events of one page of a partition's log, without their cursors. They are built when they are first asked for.
 * Several readers may share a page, so nobody may change an event.
 */
export class PageEvents {
  readonly firstOffset: number;
  private built: EventsByOffset = new Map();
  /** The conversions in progress, by each of their offsets. They never reject. */
  private readonly building = new Map<number, Promise<unknown>>();
  private onGrowth: ((bytes: number) => void) | undefined;

  constructor(
    private readonly ledger: Ledger,
    readonly partition: number,
    readonly records: readonly LogRecordView[],
    private readonly share = new TimeShare(),
  ) {
    this.firstOffset = records[0]?.offset ?? 0;
  }

  /** Keeps all events until `dropEvents`. Otherwise the page keeps only those that were built last. */
  keepEvents(onGrowth: (bytes: number) => void): void {
    this.onGrowth = onGrowth;
  }

  dropEvents(): void {
    this.onGrowth = undefined;
    this.built = new Map();
  }

  recordAt(offset: number): LogRecordView | undefined {
    return offset < this.firstOffset ? undefined : this.records[offset - this.firstOffset];
  }

  builtAt(offset: number): readonly PlacedEvent[] | undefined {
    return this.built.get(offset);
  }

  /** @param slice the offsets to convert together, including `offset` */
  async eventsAt(offset: number, slice: readonly number[], budget: Budget): Promise<readonly PlacedEvent[]> {
    // If another reader's conversion fails, this one tries again within its own time limit.
    if (this.building.has(offset)) await this.building.get(offset);
    const known = this.built.get(offset);
    if (known) return known;
    const offsets = slice
      .filter((one) => one === offset || (this.recordAt(one) && !this.built.has(one) && !this.building.has(one)))
      .sort((a, b) => a - b);
    const conversion = this.share.run(() => this.convert(offsets, budget));
    const settled = Promise.allSettled([conversion]);
    for (const one of offsets) this.building.set(one, settled);
    try {
      return (await conversion).get(offset)!;
    } finally {
      for (const one of offsets) this.building.delete(one);
    }
  }

  private async convert(offsets: readonly number[], budget: Budget): Promise<EventsByOffset> {
    const nearby = new NearbyRecords(this.ledger, this.partition, this.records, budget);
    const records = offsets.map((offset) => nearby.inPage(offset));
    const plans: EventPlan[] = [];
    for (const record of records) {
      const plan = record && planEvent(record, nearby);
      plans.push(plan instanceof Promise ? await plan : plan);
    }
    const contents = await this.complete(plans, offsets.at(-1)!, budget);
    const built = this.onGrowth ? this.built : (this.built = new Map<number, readonly PlacedEvent[]>());
    let bytes = 0;
    for (const [i, record] of records.entries()) {
      const events = record ? this.placeEvents(record, contents[i]) : NO_EVENTS;
      built.set(offsets[i]!, events);
      for (const event of events) bytes += event.bytes;
    }
    this.onGrowth?.(bytes);
    return built;
  }

  private placeEvents(record: DecodedRecord, own: EventContent | undefined): readonly PlacedEvent[] {
    const { offset, outcome } = record;
    if (!own && !outcome.openedDebit && !outcome.openedCredit) return NO_EVENTS;
    const { timestamp: time, debitHandle, creditHandle } = outcome;
    return [automaticOpening(record, 'debit'), automaticOpening(record, 'credit'), own].flatMap((content, slot) => {
      if (!content) return [];
      const {
        type,
        transfer = null,
        transaction = null,
        account = null,
        period = null,
        balances = [],
        refusal,
        countedGrants,
      } = content;
      const suffix = type === 'account.opened' ? `-${slot === 0 ? debitHandle : creditHandle}` : '';
      // The id includes the time, because a restored cluster may use an offset again. SQL's `ledger.events` repeats it.
      const id = `event-${this.partition}-${offset}-${time}${suffix}`;
      const event = withinSizeLimit({
        id,
        type,
        time,
        cursor: '',
        transfer,
        transaction,
        account,
        period,
        balances,
        refusal,
        countedGrants,
      });
      return { event, next: positionOf(offset) + slot + 1, bytes: sizeOf(event) };
    });
  }

  private async complete(
    plans: readonly EventPlan[],
    lastOffset: number,
    budget: Budget,
  ): Promise<readonly (EventContent | undefined)[]> {
    const { ledger, partition } = this;
    const caughtUp = new Set<number>();
    for (const deadline = deadlineOf(budget, performance); ;) {
      const { contents, awaited } = await ledger.lookUp(deadline.remainingMs(), () => {
        const rows = new StoredRows(ledger, partition, lastOffset, caughtUp);
        return {
          contents: plans.map((plan) => (typeof plan === 'function' ? plan(rows) : plan)),
          awaited: [...rows.awaited],
        };
      });
      if (awaited.length === 0) return contents;
      if (deadline.remainingMs() <= RETRY_PAUSE_MS) throw partNotApplied();
      if (awaited.every((other) => caughtUp.has(other))) await untilNextRecord(ledger, awaited[0]!);
      await Promise.all(awaited.map((other) => ledger.partition(other).leaderOffset(deadline.remainingMs())));
      for (const other of awaited) caughtUp.add(other);
    }
  }
}
