import { SenderSessions, type Session } from './replay-window';
import {
  MAX_EVENT_NAME_BYTES,
  MAX_EVENT_PAYLOAD_BYTES,
  isEventName,
  writeUserEvent,
  type UserEvent,
} from './user-event';

const MAX_QUEUED = 128;
const FANOUT = 3;

interface QueuedEvent {
  readonly bytes: Buffer;
  readonly origin: string;
  sendsLeft: number;
}

export interface UserEventsOptions {
  readonly self: string;
  readonly session: Session;
  /** Maximum number of origins for which duplicate events are detected. */
  readonly originLimit: number;
  /** False while this node is joining, so that it cannot carry events from one cluster to another. */
  readonly mayRelay: () => boolean;
  /** Returns up to `count` other live members in random order. */
  readonly pick: (count: number) => readonly string[];
  readonly send: (message: Buffer, to: string) => void;
  readonly deliver: (event: UserEvent) => void;
}

/**
 * Broadcasts events by rumour mongering (Demers et al., 1987). The origin sends an event to all live members. Each of
 * them forwards it to a few others, immediately and again in the following rounds, to make up for lost datagrams. An
 * event is identified by its session and number, so each node delivers it only once. Delivery is not guaranteed: a
 * member that is unreachable during that time misses the event.
 */
export class UserEvents {
  private readonly seen: SenderSessions;
  private readonly queue: QueuedEvent[] = [];
  private nextNumber = 0;

  constructor(private readonly options: UserEventsOptions) {
    this.seen = new SenderSessions(options.originLimit);
  }

  /**
   * Sends an event to all live members, and delivers it on this node before returning. Throws `RangeError` for an
   * invalid name or payload.
   */
  broadcast(name: string, payload: Buffer, now: number): void {
    if (!isEventName(name)) {
      throw new RangeError(
        `The event name "${name}" is not 1 to ${MAX_EVENT_NAME_BYTES} letters, digits, ".", "_", ":" or "-".`,
      );
    }
    if (payload.length > MAX_EVENT_PAYLOAD_BYTES) {
      throw new RangeError(
        `The event's payload has ${payload.length} bytes; at most ${MAX_EVENT_PAYLOAD_BYTES} fit a datagram.`,
      );
    }
    const { self, session } = this.options;
    const event: UserEvent = { origin: self, session, number: this.nextNumber, name, payload: Buffer.from(payload) };
    this.nextNumber += 1;
    this.seen.accept(self, session, event.number, now);
    this.spread(event, this.options.pick(Infinity));
    this.options.deliver(event);
  }

  receive(event: UserEvent, now: number): void {
    if (this.seen.accept(event.origin, event.session, event.number, now) !== 'accepted') return;
    if (this.options.mayRelay()) this.spread(event, this.options.pick(FANOUT));
    this.options.deliver(event);
  }

  /** Retransmits recent events. Called once per gossip round. */
  round(): void {
    for (const queued of this.queue) {
      for (const to of this.options.pick(FANOUT)) {
        if (to !== queued.origin) this.options.send(queued.bytes, to);
      }
      queued.sendsLeft -= 1;
    }
    const kept = this.queue.filter((queued) => queued.sendsLeft > 0);
    this.queue.splice(0, this.queue.length, ...kept);
  }

  private spread(event: UserEvent, to: readonly string[]): void {
    const bytes = writeUserEvent(event);
    for (const host of to) {
      if (host !== event.origin) this.options.send(bytes, host);
    }
    const members = this.options.pick(Infinity).length + 1;
    const sendsLeft = 2 + Math.ceil(Math.log2(members + 1));
    if (this.queue.length >= MAX_QUEUED) this.queue.shift();
    this.queue.push({ bytes, origin: event.origin, sendsLeft });
  }
}
