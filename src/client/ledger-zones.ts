/**
 * Finds the zone of the days, and of the times without an offset, that a call gives without one. The zone is not cached,
 * because another program can set it at any moment.
 */
import { type ZoneSubjectOut } from '../proto/generated/ledger-v1';
import { clientDefinition } from '../proto/load';
import { needsZone } from '../text/time-text';
import { DIFFERENT_ZONES_MESSAGE } from '../text/zone-names';
import { unlessAborted } from './environment';
import { closedError, invalidArgument, LedgerError } from './errors';
import { type SendInput } from './flows/flow-types';
import { type CallLimits, type Caller } from './transport/caller';
import {
  type AccountInput,
  type DryRunInput,
  type ListTransfersOptions,
  type PointInTime,
  type ReadOptions,
  type Time,
  type TransferInput,
} from './types';
import { consistencyToWire } from './wire-views';
import { definedFields } from '../platform/values';
import { microsOf } from './times';

const GET_TIME_ZONES = clientDefinition('ledger.v1.Accounting').GetTimeZones;
const MAX_SUBJECTS_PER_CALL = 1_000;

export type ZoneSubject = ZoneSubjectOut;

/** The fields of all inputs and options that can have a day. */
export interface Dated {
  readonly timeZone?: string | undefined;
  readonly effectiveTime?: Time | undefined;
  readonly importedTime?: Time | undefined;
  readonly grant?: { readonly expiresAt?: Time | undefined } | undefined;
}

type Limits = CallLimits & Pick<ReadOptions, 'consistency'>;

function lacksZone({ timeZone, effectiveTime, importedTime, grant }: Dated): boolean {
  return !timeZone && (needsZone(effectiveTime) || needsZone(importedTime) || needsZone(grant?.expiresAt));
}

export function timeOfPoint(point: PointInTime | undefined): Time | undefined {
  return point && 'time' in point ? point.time : undefined;
}

/** An id marks a subject as that of a write. A write that has none yet cannot be a retry, so any unused id will do. */
export const NEW_WRITE = 'a write that has no id yet';

export function subjectOfTransfer(transfer: TransferInput, id = transfer.id): ZoneSubject {
  const { ledger = '', debitAccount = '', creditAccount = '', debitHandle, creditHandle } = transfer;
  return {
    ledgers: [ledger],
    accounts: [debitAccount, creditAccount],
    handles: [debitHandle, creditHandle].flatMap((handle) => (handle ? String(handle) : [])),
    refers_to: transfer.pendingId || transfer.reverses || '',
    id: id || NEW_WRITE,
  };
}

export function subjectOfSend({ ledger = '', from, to, id }: SendInput): ZoneSubject {
  return { ledgers: [ledger], accounts: [...from, ...to].map(({ account }) => account), id: id || NEW_WRITE };
}

export function subjectOfAccount({ ledger, name }: AccountInput): ZoneSubject {
  return { ledgers: [ledger], opens: name };
}

/** The nodes do not know the accounts that a dry run opens. */
function withLedgerOf(accounts: readonly AccountInput[], transfer: TransferInput): TransferInput {
  const opened = accounts.find(({ name }) => name === transfer.debitAccount || name === transfer.creditAccount);
  return opened && !transfer.ledger ? { ledger: opened.ledger, ...definedFields({ id: transfer.id }) } : transfer;
}

export class LedgerZones {
  /** The last write that is waiting for its zones, or for an earlier such write. */
  private lastWaiting: Promise<unknown> | undefined;
  /** The writes of one turn of the event loop share their questions. */
  private gathered: { readonly subjects: ZoneSubject[]; readonly zones: Promise<string[]> } | undefined;

  constructor(
    private readonly caller: Caller,
    private readonly newestToken: () => string,
  ) {}

  /** Rejects if the ledgers of the subject have different zones. */
  async of(subject: ZoneSubject, limits: Limits): Promise<string> {
    return required((await this.ask([subject], limits))[0]);
  }

  /** Returns the zone of each subject, or an empty text if its ledgers have different zones. */
  async ask(subjects: readonly ZoneSubject[], { signal, timeoutMs, consistency }: Limits): Promise<string[]> {
    const plan = { target: 'follower', kind: 'read', signal, timeoutMs } as const;
    const calls = Array.from({ length: Math.ceil(subjects.length / MAX_SUBJECTS_PER_CALL) }, async (_, i) => {
      const part = subjects.slice(i * MAX_SUBJECTS_PER_CALL, (i + 1) * MAX_SUBJECTS_PER_CALL);
      const request = { subjects: part, consistency: consistencyToWire(consistency, this.newestToken()) };
      try {
        return (await this.caller.unary(plan, GET_TIME_ZONES, request)).time_zones;
      } catch (error) {
        // No ledger can have a zone while such a node is a member.
        if (error instanceof LedgerError && error.code === 'UNIMPLEMENTED') return part.map(() => 'UTC');
        throw error;
      }
    });
    return (await Promise.all(calls)).flat();
  }

  /** Returns the options of a read, with the zone of the subject if one of the times needs it. */
  async forRead<T extends Limits & Pick<Dated, 'timeZone'>>(
    options: T,
    subject: ZoneSubject,
    ...times: (Time | undefined)[]
  ): Promise<T> {
    if (options.timeZone || !times.some(needsZone)) return options;
    return { ...options, timeZone: await this.of(subject, options) };
  }

  forList<T extends Limits & ListTransfersOptions>(options: T): Promise<T> {
    const { ledger = '', account = '', fromTime, toTime } = options;
    return this.forRead(options, { ledgers: [ledger], accounts: [account] }, fromTime, toTime);
  }

  /** Whether `forWrite` would call `send` at once. */
  isReady(item: Dated): boolean {
    return this.lastWaiting === undefined && !lacksZone(item);
  }

  /**
   * Calls `send` with the items, after giving a zone to those that need one. Writes keep the order of their calls, so one
   * that needs no zone waits for earlier ones that do. Otherwise `send` is called at once.
   */
  forWrite<Item extends Dated, T>(
    items: readonly Item[],
    subjectOf: (item: Item) => ZoneSubject,
    limits: CallLimits,
    send: (items: readonly Item[]) => Promise<T>,
  ): Promise<T> {
    if (this.lastWaiting === undefined && !items.some(lacksZone)) return send(items);
    const { writes } = this.caller;
    const zoning = this.withZones(items, subjectOf, limits);
    const turn = Promise.allSettled([this.lastWaiting, zoning]).then(() => zoning);
    const result = turn.then((zoned) => writes.resume(() => send(zoned)));
    const waiting = Promise.allSettled([turn]).then(() => {
      if (this.lastWaiting === waiting) this.lastWaiting = undefined;
    });
    this.lastWaiting = waiting;
    return writes.track(result);
  }

  /** Gives zones to the accounts and transfers of a dry run. */
  async forDryRun({ accounts = [], transfers = [] }: DryRunInput, limits: CallLimits): Promise<DryRunInput> {
    const zoned = await Promise.all([
      this.withZones(accounts, subjectOfAccount, limits),
      this.withZones(transfers, (transfer) => subjectOfTransfer(withLedgerOf(accounts, transfer)), limits),
    ]);
    return { accounts: zoned[0], transfers: zoned[1] };
  }

  /** Converts the time at which a reader of the ledger's log begins. */
  async startOf(time: Time, subject: ZoneSubject, limits: CallLimits): Promise<number> {
    return microsOf(time, needsZone(time) ? await this.of(subject, limits) : undefined);
  }

  private async withZones<Item extends Dated>(
    items: readonly Item[],
    subjectOf: (item: Item) => ZoneSubject,
    limits: CallLimits,
  ): Promise<readonly Item[]> {
    if (this.caller.writes.refusesCalls) throw closedError();
    const lacking = items.filter(lacksZone);
    if (lacking.length === 0) return items;
    const zones = await unlessAborted(
      this.gather(
        lacking.map((item) => subjectOf(item)),
        limits,
      ),
      limits.signal,
    );
    const zoneOf = new Map(lacking.map((item, i) => [item, required(zones[i])]));
    return items.map((item) => (zoneOf.has(item) ? withZone(item, zoneOf.get(item)) : item));
  }

  private async gather(subjects: readonly ZoneSubject[], { timeoutMs }: CallLimits): Promise<string[]> {
    if (this.gathered === undefined) {
      const all: ZoneSubject[] = [];
      const zones = Promise.resolve().then(() => {
        this.gathered = undefined;
        return this.caller.writes.resume(() => this.ask(all, { timeoutMs }));
      });
      this.gathered = { subjects: all, zones };
    }
    const { subjects: all, zones } = this.gathered;
    const start = all.length;
    for (const subject of subjects) all.push(subject);
    return (await zones).slice(start, start + subjects.length);
  }
}

/** An input can be an instance of a class, whose getters a spread would lose. */
function withZone<Item extends Dated>(item: Item, timeZone: string | undefined): Item {
  const fields: Record<string, unknown> = {};
  for (let owner: object | null = item; owner !== null; owner = Object.getPrototypeOf(owner) as object | null)
    for (const name of Object.getOwnPropertyNames(owner)) {
      const value: unknown = Reflect.get(item, name);
      if (!(name in fields) && typeof value !== 'function') fields[name] = value;
    }
  return { ...item, ...fields, timeZone };
}

function required(zone: string | undefined): string {
  if (zone) return zone;
  throw invalidArgument(DIFFERENT_ZONES_MESSAGE, { field: 'timeZone' });
}
