/**
 * `log.v1.Log.JoinConsumer`: one member of a named consumer. The call sends the records of all partitions assigned to
 * the member. When the caller half-closes, the offsets that it has reported as done are committed before the call ends.
 */
import { type ServerDuplexStream } from '@grpc/grpc-js';
import { type JoinConsumerRequest, type JoinConsumerResponseOut } from '../../proto/log-v1';
import { isConsumerOfWebhook } from '../../ledger/rules/webhook-rules';
import { streamObject } from '../../security/rights/objects';
import { type AssignedPartition, type ConsumerMembership } from '../../group/node-port';
import { invalid, shuttingDown } from '../errors';
import { recordFeed } from '../follow/record-feed';
import { decoded, type Door, failStream, notBuilt } from './door';
import { offsetOf, recordOut } from './record-codec';
import { drained, lifetimeOf, StreamEnded } from './stream-writer';

/** A partition that is being read. */
interface Feed {
  /** Offset after the last record that was sent. */
  nextOffset: number;
  readonly stop: AbortController;
}

type Call = ServerDuplexStream<JoinConsumerRequest, JoinConsumerResponseOut>;

export function joinConsumer(door: Door): (call: Call) => void {
  return (call) => {
    const leave = door.calls.enter();
    const permission = door.accessOf(call).watch();
    const lifetime = lifetimeOf(call, door.calls.stopSignal, permission.lost);
    const work = async (): Promise<void> => {
      await new ConsumerCall(door, call, lifetime.signal).serve();
      call.end(door.leaderMetadata());
    };
    work()
      .catch((error: unknown) => {
        if (call.cancelled) return;
        failStream(
          call,
          door.failure(door.calls.stopping ? shuttingDown() : (permission.lost.reason ?? error), 'JoinConsumer'),
        );
        // Drain what the caller still sends, or it would never see the status.
        call.resume();
      })
      .finally(() => {
        permission.release();
        lifetime.release();
        leave();
      });
  };
}

class ConsumerCall {
  /** Aborted when the call is over, whatever the reason. */
  private readonly over = new AbortController();
  private failure: Error | undefined;
  private stream = '';
  private member: ConsumerMembership | undefined;
  /**
   * Offset after the last record sent, by partition. It includes partitions that are no longer assigned to the member.
   */
  private readonly sent = new Map<number, number>();
  private readonly feeds = new Map<AssignedPartition, Feed>();

  constructor(
    private readonly door: Door,
    private readonly call: Call,
    private readonly lifetime: AbortSignal,
  ) {}

  /** Resolves when the caller has half-closed and its reported offsets are committed. */
  async serve(): Promise<void> {
    const { door, call, lifetime } = this;
    const end = (): void => this.over.abort();
    lifetime.addEventListener('abort', end, { once: true });
    if (lifetime.aborted) end();
    try {
      const { consumer, stream } = decoded(await this.firstRequest());
      this.stream = stream;
      door.accessOf(call).demand('consume', streamObject(stream));
      if (isConsumerOfWebhook(consumer)) {
        throw invalid('consumer', 'CONSUMER_NAME_INVALID', 'Names that begin with "webhook." are reserved for webhooks.');
      }
      if (!door.port.joinConsumer) throw notBuilt('JoinConsumer');
      this.member = await door.port.joinConsumer(consumer, stream, door.stepBudget(call).workMs);
      call.sendMetadata(door.leaderMetadata());
      call.resume();
      await this.follow(this.member);
    } finally {
      lifetime.removeEventListener('abort', end);
      this.over.abort();
      await this.member?.leave();
    }
  }

  /** Resolves to the first request. Later requests go to `handleRequest`. */
  private firstRequest(): Promise<JoinConsumerRequest> {
    const { call, over } = this;
    return new Promise((resolve, reject) => {
      over.signal.addEventListener('abort', () => reject(new StreamEnded()), { once: true });
      call.once('data', (first: JoinConsumerRequest) => {
        // Further requests cannot be handled until the caller has joined the consumer.
        call.pause();
        call.on('data', (request: JoinConsumerRequest) => this.receive(request));
        resolve(first);
      });
      call.on('end', () => {
        // The rejection has no effect if a first message has already arrived.
        reject(invalid('consumer', 'CONSUMER_NAME_INVALID', 'The first message has to name a consumer.'));
        over.abort();
      });
    });
  }

  private receive(request: JoinConsumerRequest): void {
    try {
      this.take(decoded(request));
    } catch (error) {
      this.fail(error);
    }
  }

  private take({ done, consumer, stream }: JoinConsumerRequest): void {
    this.door.accessOf(this.call).renew();
    if (consumer !== '' || stream !== '') {
      throw invalid('consumer', 'CONSUMER_CHANGED', 'Only the first message names the consumer and its stream.');
    }
    const positions = done.map(({ partition, next_offset: next }) => ({ partition, next: offsetOf(next) }));
    for (const { partition, next } of positions) this.demandSent(partition, next);
    for (const { partition, next } of positions) this.member?.done(partition, next);
  }

  /** Rejects an offset beyond the records sent, because committing it would skip records. */
  private demandSent(partition: number, next: number): void {
    const sent = this.sent.get(partition);
    if (sent !== undefined && next <= sent) return;
    const what = sent === undefined ? 'nothing' : `only records before offset ${sent}`;
    const message = `This call has sent ${what} of partition ${partition}, so offset ${next} cannot be committed.`;
    throw invalid('done', 'POSITION_INVALID', message);
  }

  /** @param next the offset after the last record that the caller has */
  private reach(partition: number, next: number): void {
    this.sent.set(partition, Math.max(next, this.sent.get(partition) ?? 0));
  }

  private async follow(member: ConsumerMembership): Promise<void> {
    const { signal } = this.over;
    let assigned: readonly AssignedPartition[] | undefined;
    try {
      for (;;) {
        assigned = await member.assigned(assigned, signal);
        await this.change(assigned);
      }
    } catch (error) {
      if (this.failure !== undefined) throw this.failure;
      if (this.lifetime.aborted) throw new StreamEnded();
      // Aborted without a failure: the caller has half-closed.
      if (!signal.aborted) throw error;
    }
  }

  private async change(assigned: readonly AssignedPartition[]): Promise<void> {
    for (const [partition, feed] of this.feeds) {
      if (assigned.includes(partition)) continue;
      feed.stop.abort();
      this.feeds.delete(partition);
    }
    const added = assigned.filter((one) => !this.feeds.has(one));
    const starts = await Promise.all(added.map((one) => this.startOf(one)));
    for (const [i, one] of added.entries()) {
      this.reach(one.partition, starts[i]!);
      this.feeds.set(one, { nextOffset: starts[i]!, stop: new AbortController() });
    }
    await this.write({
      assigned: assigned.map((one) => ({ partition: one.partition, next_offset: this.feeds.get(one)!.nextOffset })),
    });
    for (const one of added) this.read(one.partition, this.feeds.get(one)!);
  }

  /**
   * Returns the start offset. A new consumer, or one that has fallen behind retention, starts at the first retained
   * record.
   */
  private async startOf({ partition, nextOffset }: AssignedPartition): Promise<number> {
    const budget = this.door.stepBudget(this.call);
    const log = await this.door.partitions.find(this.stream, partition, budget);
    const { firstOffset } = await log.readRecords(Number.MAX_SAFE_INTEGER, 1, budget.workMs);
    return Math.max(nextOffset, firstOffset);
  }

  private read(partition: number, feed: Feed): void {
    const { signal } = feed.stop;
    const stop = (): void => feed.stop.abort();
    this.over.signal.addEventListener('abort', stop, { once: true });
    this.send(partition, feed)
      .catch((error: unknown) => {
        if (!signal.aborted) this.fail(error);
      })
      .finally(() => this.over.signal.removeEventListener('abort', stop));
  }

  private async send(partition: number, feed: Feed): Promise<void> {
    const { door, call, stream } = this;
    const { signal } = feed.stop;
    const access = door.accessOf(call);
    const budget = () => door.stepBudget(call);
    const port = await door.partitions.find(stream, partition, budget());
    const options = { port, filter: undefined, budget, signal, time: door.time, lease: door.leaseOf(call) };
    for await (const { record } of recordFeed(feed.nextOffset, options)) {
      access.renew();
      access.demand('consume', streamObject(stream));
      signal.throwIfAborted();
      if (!record) continue;
      feed.nextOffset = record.offset + 1;
      this.reach(partition, record.offset + 1);
      await this.write({ partition, record: recordOut(record) });
    }
  }

  private async write(response: JoinConsumerResponseOut): Promise<void> {
    this.over.signal.throwIfAborted();
    if (!this.call.write(response)) await drained(this.call, this.over.signal);
  }

  private fail(error: unknown): void {
    this.failure ??= error instanceof Error ? error : new Error(String(error));
    this.over.abort();
  }
}
