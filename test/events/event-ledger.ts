import { type LedgerClient } from '../../src/client';
import { DEFAULT_LIMITS } from '../../src/group/limits';
import { type Ledger } from '../../src/partitions/ledger';
import { eventJson } from '../../src/proto/event-json';
import { type LedgerEvent, type TransferEventData } from '../../src/proto/event-types';
import { type EventCriteria, EventFilter } from '../../src/service/events/event-filter';
import { type EventPage, type ListContext, listEvents } from '../../src/service/events/list-events';
import { Access, fullAccess } from '../../src/security/access';
import { ANONYMOUS } from '../../src/security/caller';
import { Permissions } from '../../src/security/permissions/permissions';
import { Policy } from '../../src/security/permissions/policy';
import { FundedPartitions } from '../partitions/funded-partitions';
import { type Call, serviceOf } from '../support/service-calls';

export function transfersOf({ data }: LedgerEvent): readonly TransferEventData[] {
  return 'transfers' in data ? data.transfers : 'from' in data ? [data] : [];
}

/** Leaves out what depends on the delivery: the order and the cursors. */
export function byId(events: readonly LedgerEvent[]): Record<string, LedgerEvent> {
  return Object.fromEntries(events.map((event) => [event.id, { ...event, cursor: '' }]));
}

export async function polledEvents(client: LedgerClient<'return'>, after?: string): Promise<LedgerEvent[]> {
  const { events, nextCursor, hasMore } = await client.events.list({ after, pageSize: 1000 });
  return [...events, ...(hasMore ? await polledEvents(client, nextCursor) : [])];
}

/** Checks that the events alone give the balances of the accounts that they open, and returns the events. */
export async function expectEventsToGiveBalances(client: LedgerClient<'return'>): Promise<LedgerEvent[]> {
  const events = await polledEvents(client);
  const names = events.flatMap(({ type, data }) => (type === 'account.opened' ? data.name : []));
  const balances = await Promise.all(names.map((name) => client.balance(name)));
  expect(names.length).toBeGreaterThan(0);
  expect(rebuiltBalances(events, names)).toEqual(
    balances.map(({ posted, debitsPending, creditsPending }) =>
      [posted, debitsPending, creditsPending].map((amount) => BigInt(amount.replace('.', ''))).join('/'),
    ),
  );
  return events;
}

/** Returns `posted/debits pending/credits pending` of each account in minor units, from the events alone. */
export function rebuiltBalances(events: readonly LedgerEvent[], names: readonly string[]): string[] {
  const transfers = events.flatMap(transfersOf);
  return names.map((name) => {
    const sum = (side: 'from' | 'to', amount: 'moved' | 'held' | 'released'): bigint =>
      transfers
        .filter((one) => one[side] === name)
        .reduce((total, one) => total + BigInt(one[`amount_${amount}`].replace('.', '')), 0n);
    const pending = (side: 'from' | 'to'): bigint => sum(side, 'held') - sum(side, 'released');
    return `${sum('to', 'moved') - sum('from', 'moved')}/${pending('from')}/${pending('to')}`;
  });
}

export function filterOf(criteria: Partial<EventCriteria>): EventFilter {
  const names = { types: 'types', accounts: 'accounts', ledgers: 'ledgers' };
  return new EventFilter({ types: [], accounts: [], ledgers: [], ...criteria }, names, DEFAULT_LIMITS);
}

/** A caller that may read these `LEDGER/NAME`, or everything if none is given. */
export function readerOf(...paths: string[]): ListContext {
  const budget = { stepMs: 60_000, graceMs: Infinity };
  if (paths.length === 0) return { access: fullAccess(), budget };
  const policy = Policy.parse(paths.map((path) => `p, tenant, account/${path}, read`).join('\n'));
  const grants = new Permissions(policy).of('tenant');
  return { access: new Access(ANONYMOUS, { ...fullAccess()['options'], grants: () => grants }), budget };
}

/** In-memory partitions with the service layer. */
export class EventLedger extends FundedPartitions {
  private readonly service = serviceOf(this.ledger, queueMicrotask);

  constructor(...options: ConstructorParameters<typeof FundedPartitions>) {
    super(...options);
    // The tokens of these groups name no partition, and the groups never lag.
    this.ledger['partitions']['positionsIn'] = () => [];
  }

  async run(...calls: Call[]): Promise<void> {
    for (const call of calls) await this.service(call, 60_000);
  }

  /** Returns the same ledger without the pages and indexes that earlier readers have left. */
  otherNode(): Ledger {
    return Object.create(this.ledger);
  }

  page(after = '', pageSize = 1000, workMs = 60_000): Promise<EventPage> {
    const filter = filterOf({});
    return listEvents(
      this.otherNode(),
      { after, filter, pageSize },
      { access: fullAccess(), budget: { stepMs: workMs, graceMs: Infinity } },
    );
  }

  async events(after = '', pageSize?: number, workMs?: number): Promise<LedgerEvent[]> {
    const { events, next_cursor, has_more } = await this.page(after, pageSize, workMs);
    return [...events.map(eventJson), ...(has_more ? await this.events(next_cursor, pageSize, workMs) : [])];
  }

  /** Returns the events that the work adds. */
  async eventsOf(work: () => Promise<unknown>): Promise<LedgerEvent[]> {
    const { next_cursor } = await this.page('latest');
    await work();
    await this.untilIdle();
    return this.events(next_cursor);
  }
}
