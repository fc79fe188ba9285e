/**
 * `log.v1.Log.JoinConsumer`: one member of a named consumer. The call sends the records of all partitions assigned to
 * the member. When the caller half-closes, the offsets that the caller has reported as processed are committed before
 * the call ends.
 */
import { type ServerDuplexStream } from '@grpc/grpc-js';
import { NodeError } from '../../../errors/node-error';
import { ChangeSignal } from '../../../platform/change-signal';
import { asError } from '../../../platform/error-text';
import { type JoinConsumerRequest, type JoinConsumerResponseOut } from '../../../proto/generated/log-v1';
import { DEFAULT_PROCESSING_TIMEOUT_MS, isProcessingTimeout } from '../../../proto/processing-timeout';
import { isConsumerOfWebhook } from '../../../ledger/metadata/webhook-rules';
import { streamObject } from '../../../security/permissions/objects';
import { type AssignedPartition, type ConsumerMembership } from '../../../group/node-port';
import { remainingWorkMs } from '../../../service/deadline';
import { invalid } from '../../../service/errors';
import { eventFeed } from '../../../service/events/event-feed';
import type { EventFilter } from '../../../service/events/event-filter';
import { recordFeed } from '../../../service/follow/record-feed';
import { catchUp } from '../../../service/ledger/reads';
import { checkedEventFilter, startConsumer } from '../../../service/streams/consumers';
import { lostRecordsError } from '../../../service/streams/lost-records';
import { ALL_RECORDS } from '../../../streams/consumer-filter';
import { MemberProgress } from '../../../streams/member-progress';
import { serveStream } from '../calls/subscription-stream';
import { asEventRecords } from './consumer-events';
import { requireDecoded, type GrpcApi } from '../grpc-api';
import { offsetOf, recordToWire } from '../record-codec';
import { waitForDrain, StreamEnded } from '../calls/stream-writer';

/** Interval between checks of the conditions that depend on time. */
const CHECK_INTERVAL_MS = 250;
const WAIT_SLICE_MS = 60_000;

/** A partition that is being read. */
interface Feed {
  /** Offset after the last record that was sent. */
  nextOffset: number;
  readonly stop: AbortController;
}

/** The caller's membership, once it has joined. */
interface Joined {
  readonly member: ConsumerMembership;
  readonly progress: MemberProgress;
}

type Call = ServerDuplexStream<JoinConsumerRequest, JoinConsumerResponseOut>;

export function joinConsumer(api: GrpcApi): (call: Call) => void {
  return (call) =>
    void serveStream(api, 'JoinConsumer', call, async (signal) => {
      await new ConsumerCall(api, call, signal).serve();
      call.end(api.leaderMetadata());
    });
}

function processingTimeoutOf({ processing_timeout_ms: ms }: JoinConsumerRequest): number {
  if (ms === 0) return DEFAULT_PROCESSING_TIMEOUT_MS;
  if (isProcessingTimeout(ms)) return ms;
  const message = `The processing timeout is ${ms} ms, but it must be between one second and one day.`;
  throw invalid('processing_timeout_ms', 'PROCESSING_TIMEOUT_INVALID', message);
}

class ConsumerCall {
  /** Aborted when the call is over, whatever the reason. */
  private readonly finishController = new AbortController();
  private failure: Error | undefined;
  private consumer = '';
  private stream = '';
  private eventFilter: EventFilter | undefined;
  private assignmentNumber = 0;
  /** Wakes the feeds that wait until the caller may be sent more records. */
  private readonly roomSignal = new ChangeSignal();
  /**
   * Offset after the last record sent, by partition. It includes partitions that are no longer assigned to the member.
   */
  private readonly sent = new Map<number, number>();
  private readonly feeds = new Map<AssignedPartition, Feed>();

  constructor(
    private readonly api: GrpcApi,
    private readonly call: Call,
    private readonly lifetime: AbortSignal,
  ) {}

  /** Resolves when the caller has half-closed and its reported offsets are committed. */
  async serve(): Promise<void> {
    const { api, call, lifetime } = this;
    const end = (): void => this.finishController.abort();
    lifetime.addEventListener('abort', end, { once: true });
    if (lifetime.aborted) end();
    let member: ConsumerMembership | undefined;
    let checkTimer: NodeJS.Timeout | undefined;
    try {
      const request = requireDecoded(await this.firstRequest());
      const { consumer, stream, confirms_assignments: confirmsAssignments } = request;
      this.consumer = consumer;
      this.stream = stream;
      api.accessOf(call).authorize('consume', streamObject(stream));
      if (isConsumerOfWebhook(consumer)) {
        throw invalid(
          'consumer',
          'CONSUMER_NAME_INVALID',
          'Names that begin with "webhook." are reserved for webhooks.',
        );
      }
      const timeoutMs = processingTimeoutOf(request);
      const filter = request.filter ? checkedEventFilter(request.filter, stream, api.limits) : undefined;
      this.eventFilter = filter?.selector;
      const time = request.start_time === undefined ? undefined : Number(request.start_time);
      const context = { access: api.accessOf(call), budget: api.stepBudget(call) };
      await startConsumer(api.node, api.partitions, { consumer, stream, start: request.start, time }, context);
      member = await api.node.streams.joinConsumer(
        consumer,
        stream,
        api.stepBudget(call).stepMs,
        filter?.stored ?? ALL_RECORDS,
      );
      // A node that lags could still have a deleted stream of this name, whose offsets would skip records of the new one.
      if (stream !== '') await catchUp(api.node.ledger, api.stepBudget(call));
      const joined = { member, progress: new MemberProgress({ confirmsAssignments, now: () => api.time.now() }) };
      checkTimer = setInterval(() => this.checkProgress(joined, timeoutMs), CHECK_INTERVAL_MS);
      call.on('data', (later: JoinConsumerRequest) => this.receive(joined, later));
      call.sendMetadata(api.leaderMetadata());
      call.resume();
      // A member without partitions has no feed that would fail, although it could not be assigned one either.
      const assignor = api.node.streams.group(0);
      assignor.whileInContact?.(this.finishController.signal).catch((error: unknown) => this.fail(error));
      await this.watchAssignments(joined);
    } finally {
      clearInterval(checkTimer);
      lifetime.removeEventListener('abort', end);
      this.finishController.abort();
      await member?.leave();
    }
  }

  /** Resolves to the first request, and pauses the call. */
  private firstRequest(): Promise<JoinConsumerRequest> {
    const { call, finishController } = this;
    return new Promise((resolve, reject) => {
      finishController.signal.addEventListener('abort', () => reject(new StreamEnded()), { once: true });
      call.once('data', (first: JoinConsumerRequest) => {
        // Further requests cannot be handled until the caller has joined the consumer.
        call.pause();
        resolve(first);
      });
      call.on('end', () => {
        // The rejection has no effect if a first message has already arrived.
        reject(invalid('consumer', 'CONSUMER_NAME_INVALID', 'The first message has to name a consumer.'));
        finishController.abort();
      });
    });
  }

  private receive(joined: Joined, request: JoinConsumerRequest): void {
    try {
      this.handleRequest(joined, requireDecoded(request));
    } catch (error) {
      this.fail(error);
    }
  }

  private handleRequest({ member, progress }: Joined, request: JoinConsumerRequest): void {
    const { done, consumer, stream, confirmed_assignment: confirmed } = request;
    this.api.accessOf(this.call).revalidate();
    if (consumer !== '' || stream !== '' || request.filter) {
      throw invalid('consumer', 'CONSUMER_CHANGED', 'Only the first message names the consumer and its stream.');
    }
    const positions = done.map(({ partition, next_offset: next }) => ({ partition, next: offsetOf(next) }));
    for (const { partition, next } of positions) this.requireOffsetWasSent(partition, next);
    if (confirmed > this.assignmentNumber) {
      const message = `This call has not sent assignment ${confirmed}, so it cannot be confirmed.`;
      throw invalid('confirmed_assignment', 'POSITION_INVALID', message);
    }
    for (const { partition, next } of positions) {
      member.done(partition, next);
      progress.done(partition, next);
    }
    progress.confirm(confirmed);
    this.releaseAndResume(progress);
  }

  private releaseAndResume(progress: MemberProgress): void {
    progress.releaseStopped();
    this.roomSignal.notify();
  }

  private checkProgress({ member, progress }: Joined, timeoutMs: number): void {
    this.releaseAndResume(progress);
    // Removing the only member would help nobody, and would make it process its records again.
    if (member.isAlone || progress.stalledMs() <= timeoutMs) return;
    const message =
      `This member made no progress for ${timeoutMs} ms, so its partitions go to other members. ` +
      'If its records need more time, raise the processing timeout.';
    this.fail(new NodeError('CONSUMER_STALLED', message));
  }

  /** Rejects an offset beyond the records sent, because committing it would skip records. */
  private requireOffsetWasSent(partition: number, next: number): void {
    const sent = this.sent.get(partition);
    if (sent !== undefined && next <= sent) return;
    const description = sent === undefined ? 'nothing' : `only records before offset ${sent}`;
    const message = `This call has sent ${description} of partition ${partition}, so offset ${next} cannot be committed.`;
    throw invalid('done', 'POSITION_INVALID', message);
  }

  /**
   * Records how far a partition has been sent to the caller.
   * @param next the offset after the last record that the caller has
   */
  private markSent(partition: number, next: number): void {
    this.sent.set(partition, Math.max(next, this.sent.get(partition) ?? 0));
  }

  private async watchAssignments(joined: Joined): Promise<void> {
    const { signal } = this.finishController;
    let assignedPartitions: readonly AssignedPartition[] | undefined;
    try {
      for (;;) {
        assignedPartitions = await joined.member.assigned(assignedPartitions, signal);
        await this.applyAssignment(joined, assignedPartitions);
      }
    } catch (error) {
      if (this.failure !== undefined) throw this.failure;
      if (this.lifetime.aborted) throw new StreamEnded();
      // If the signal was aborted, the caller has half-closed the stream, which is not an error.
      if (!signal.aborted) throw error;
    }
  }

  private async applyAssignment(
    { member, progress }: Joined,
    assignedPartitions: readonly AssignedPartition[],
  ): Promise<void> {
    const addedAssignments = assignedPartitions.filter((assignment) => !this.feeds.has(assignment));
    const releases = addedAssignments.map((assignment) => member.retain(assignment));
    const startOffsets = await Promise.all(addedAssignments.map((assignment) => this.startOffset(assignment)));
    this.assignmentNumber += 1;
    for (const [assignment, feed] of this.feeds) {
      if (assignedPartitions.includes(assignment)) continue;
      feed.stop.abort();
      this.feeds.delete(assignment);
      progress.revoke(assignment.partition, this.assignmentNumber);
    }
    for (const [i, assignment] of addedAssignments.entries()) {
      // Store a new consumer's start even if it processes nothing, because the next owner resumes from there.
      member.done(assignment.partition, startOffsets[i]!);
      progress.assign(assignment.partition, startOffsets[i]!, releases[i]!);
      this.markSent(assignment.partition, startOffsets[i]!);
      this.feeds.set(assignment, { nextOffset: startOffsets[i]!, stop: new AbortController() });
    }
    await this.write({
      supports_start: true,
      assignment_number: this.assignmentNumber,
      assigned: assignedPartitions.map((assignment) => ({
        partition: assignment.partition,
        next_offset: this.feeds.get(assignment)!.nextOffset,
      })),
    });
    for (const assignment of addedAssignments) this.read(progress, assignment.partition, this.feeds.get(assignment)!);
  }

  /**
   * Returns the start offset. Only a partition's first owner starts at the first retained record. For any later owner,
   * that would silently skip the records that retention has deleted since.
   */
  private async startOffset({ partition, epoch, nextOffset }: AssignedPartition): Promise<number> {
    if (epoch > 1 || nextOffset > 0) return nextOffset;
    const budget = this.api.stepBudget(this.call);
    const log = await this.api.partitions.find(this.stream, partition, budget);
    const { firstOffset } = await log.readRecords(Number.MAX_SAFE_INTEGER, 1, remainingWorkMs(budget));
    return firstOffset;
  }

  private read(progress: MemberProgress, partition: number, feed: Feed): void {
    const { signal } = feed.stop;
    const stop = (): void => feed.stop.abort();
    this.finishController.signal.addEventListener('abort', stop, { once: true });
    this.send(progress, partition, feed)
      .catch((error: unknown) => {
        if (!signal.aborted) this.fail(lostRecordsError(error, this.consumer, this.stream, partition) ?? error);
      })
      .finally(() => this.finishController.signal.removeEventListener('abort', stop));
  }

  private async send(progress: MemberProgress, partition: number, feed: Feed): Promise<void> {
    const { api, call, stream } = this;
    const { signal } = feed.stop;
    const access = api.accessOf(call);
    const budget = () => api.stepBudget(call);
    const port = await api.partitions.find(stream, partition, budget());
    const options = { port, filter: undefined, budget, signal, time: api.time, lease: api.leaseOf(call) };
    const { nextOffset } = feed;
    const items = this.eventFilter
      ? asEventRecords(eventFeed(api.node.ledger, { partition, nextOffset }, this.eventFilter, options))
      : recordFeed(nextOffset, options);
    for await (const { record } of items) {
      while (!signal.aborted && !progress.hasRoom(partition)) await this.roomSignal.next(WAIT_SLICE_MS, signal);
      access.revalidate();
      access.authorize('consume', streamObject(stream));
      signal.throwIfAborted();
      if (!record) continue;
      feed.nextOffset = record.offset + 1;
      this.markSent(partition, record.offset + 1);
      progress.sent(partition, record.value.length, record.offset);
      await this.write({ partition, record: recordToWire(record) });
    }
  }

  private async write(response: JoinConsumerResponseOut): Promise<void> {
    this.finishController.signal.throwIfAborted();
    if (!this.call.write(response)) await waitForDrain(this.call, this.finishController.signal);
  }

  private fail(error: unknown): void {
    this.failure ??= asError(error);
    this.finishController.abort();
  }
}
