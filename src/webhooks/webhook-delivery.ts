import { setMaxListeners } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import { type StepBudget } from '../service/deadline';
import type { EventFilter } from '../service/events/event-filter';
import { type RecordFilter } from '../service/follow/record-filter';
import { lostRecordsError } from '../service/streams/lost-records';
import { decodeWebhookSettings } from '../service/streams/webhook-settings';
import { type AssignedPartition, type ConsumerMembership } from '../group/node-port';
import { consumerOfWebhook } from '../ledger/metadata/webhook-rules';
import { type Webhook, WebhookState } from '../ledger/metadata/webhook-table';
import { asError, errorText } from '../platform/error-text';
import { type BodyLimit } from './body-limit';
import { RequestWindow, type SendResult } from './request-window';
import { backoffMs, retryAfterMs } from './retry-delay';
import { signedHeaders } from './signature';
import { type WebhookEvent, batchOf } from './webhook-event';
import { webhookFeed } from './webhook-feed';
import { type WebhookRequest, type WebhookResponse } from './webhook-post';
import { type Backend } from '../service/backend';

/** How long to wait for the receiver's response. The Standard Webhooks specification recommends 15 to 30 seconds. */
const RESPONSE_TIMEOUT_MS = 15_000;
const CALL_BUDGET: StepBudget = { stepMs: 5_000, graceMs: 1_000 };
/**
 * Number of consecutive failures before the webhook is reported as failing. A single failure is not worth a log record.
 */
const MIN_FAILURES_TO_REPORT = 3;
/** A `Retry-After` longer than this is reported at once, so that operators see why nothing is sent. */
const RETRY_AFTER_TO_REPORT_MS = 5_000;
/** HTTP 410 Gone: the receiver does not want any more deliveries. */
const HTTP_GONE = 410;
const HTTP_CONTENT_TOO_LARGE = 413;

export interface DeliveryOptions {
  readonly node: Backend;
  readonly post: (post: WebhookRequest) => Promise<WebhookResponse>;
  /** Creates the filter, which also selects the format. Each partition needs its own instance. */
  readonly filter: () => RecordFilter | EventFilter | undefined;
  readonly bodyLimit: BodyLimit;
  /** How long a receiver may keep failing before its webhook is paused, in milliseconds. */
  readonly giveUpMs: number;
  /** Returns the log time, in microseconds since the Unix epoch. */
  readonly now: () => number;
  /** Returns the webhook's current replicated state, or undefined if it was deleted. */
  readonly current: () => Webhook | undefined;
  /** Writes the webhook's state to the log, so that all nodes see it. */
  readonly report: (state: WebhookState, reason: string) => Promise<void>;
  readonly onAttempt: (succeeded: boolean) => void;
}

interface Message extends Pick<WebhookEvent, 'id' | 'body'> {
  readonly events: readonly WebhookEvent[];
  readonly partition: number;
  readonly window: RequestWindow;
}

interface AttemptFailure {
  /** Undefined if the receiver did not answer. */
  readonly status: number | undefined;
  readonly reason: string;
}

interface Feed {
  readonly stop: AbortController;
  /** Resolves when the feed has ended. Never rejects. */
  readonly ended: Promise<void>;
}

/**
 * Delivers the records of one webhook, retrying each request until the receiver accepts it. Partitions are delivered
 * independently, each through a RequestWindow.
 */
export class WebhookDelivery {
  /** Aborting this stops all feeds. */
  private readonly stopController = new AbortController();
  private failure: Error | undefined;
  /** The requests that are being retried. */
  private readonly failing = new Set<Message>();
  /** Concurrent requests must not repeat a report, or undo a pause that is being written. */
  private reportsInFlight = 0;
  private isPausing = false;
  /**
   * The time at which the receiver's `Retry-After` delay ends, on the monotonic clock. The delay applies to all
   * partitions.
   */
  private earliestRetryAt = 0;

  constructor(
    private webhook: Webhook,
    private readonly options: DeliveryOptions,
  ) {}

  /**
   * Delivers records, and resolves when the webhook is paused, updated or deleted. Rejects when `signal` is aborted, or with any error that
   * the node throws. Call it only once.
   */
  async run(signal: AbortSignal): Promise<void> {
    const member = await this.options.node.streams.joinConsumer(
      consumerOfWebhook(this.webhook.name),
      '',
      CALL_BUDGET.stepMs,
    );
    const stopAllFeeds = (): void => this.stopController.abort();
    signal.addEventListener('abort', stopAllFeeds, { once: true });
    if (signal.aborted) stopAllFeeds();
    const feeds = new Map<AssignedPartition, Feed>();
    try {
      await this.runAssignedFeeds(member, feeds);
    } catch (error) {
      signal.throwIfAborted();
      if (!this.stopController.signal.aborted) throw error;
      if (this.failure !== undefined) throw this.failure;
    } finally {
      signal.removeEventListener('abort', stopAllFeeds);
      stopAllFeeds();
      await Promise.all(Array.from(feeds.values(), ({ ended }) => ended));
      await member.leave();
    }
  }

  /** Runs one feed for each partition that is assigned to the member, until the delivery is stopped. */
  private async runAssignedFeeds(member: ConsumerMembership, feeds: Map<AssignedPartition, Feed>): Promise<never> {
    let assigned: readonly AssignedPartition[] | undefined;
    for (;;) {
      assigned = await member.assigned(assigned, this.stopController.signal);
      for (const [assignment, { stop, ended }] of feeds) {
        if (assigned.includes(assignment)) continue;
        stop.abort();
        await ended;
        feeds.delete(assignment);
      }
      for (const assignment of assigned)
        if (!feeds.has(assignment)) feeds.set(assignment, this.startFeed(member, assignment));
    }
  }

  private startFeed(member: ConsumerMembership, assigned: AssignedPartition): Feed {
    const stop = new AbortController();
    const signal = AbortSignal.any([stop.signal, this.stopController.signal]);
    const ended = this.send(member, assigned, signal)
      .catch((error: unknown) => this.pauseIfRecordsLost(error, assigned.partition, signal))
      .catch((error: unknown) => {
        if (!signal.aborted) this.failure = asError(error);
      })
      .finally(() => {
        if (!stop.signal.aborted) this.stopController.abort();
      });
    return { stop, ended };
  }

  /** Pauses the webhook if the error says that retention has deleted its next record. Rethrows any other error. */
  private async pauseIfRecordsLost(error: unknown, partition: number, signal: AbortSignal): Promise<void> {
    const lost = lostRecordsError(error, consumerOfWebhook(this.webhook.name), '', partition);
    if (!lost || signal.aborted) throw error;
    await this.pause(`${lost.message} Then resume the webhook.`);
  }

  /** Delivers the records of one partition. Ends only by throwing. */
  private async send(
    member: ConsumerMembership,
    { partition, nextOffset }: AssignedPartition,
    signal: AbortSignal,
  ): Promise<void> {
    const { ledger, streams } = this.options.node;
    const options = { port: streams.group(partition), budget: () => CALL_BUDGET, signal };
    const { batchSize = 1, concurrency = 1 } = decodeWebhookSettings(this.webhook.filter);
    // Every request listens to the signal.
    setMaxListeners(0, signal);
    const window: RequestWindow = new RequestWindow({
      batchSize,
      concurrency,
      signal,
      bodyLimit: this.options.bodyLimit,
      send: (events) => {
        const { id, body } = batchSize > 1 ? batchOf(events) : events[0]!;
        return this.deliverOrStop({ id, body, events, partition, window }, signal);
      },
      onProgress: (next) => {
        // A new filter may select records that this delivery has passed over.
        if (isSameDelivery(this.webhook, this.options.current())) member.done(partition, next);
      },
    });
    try {
      for await (const { event, next } of webhookFeed(
        ledger,
        { partition, nextOffset },
        this.options.filter(),
        options,
      ))
        await window.add(event, next);
    } finally {
      await window.drain();
    }
  }

  private async deliverOrStop(message: Message, signal: AbortSignal): Promise<SendResult> {
    try {
      const result = await this.deliver(message, signal);
      if (result !== 'stopped') return result;
    } catch (error) {
      if (signal.aborted) return 'stopped';
      this.failure = asError(error);
    } finally {
      this.failing.delete(message);
    }
    this.stopController.abort();
    return 'stopped';
  }

  private async deliver(message: Message, signal: AbortSignal): Promise<SendResult> {
    for (let failures = 1; ; failures++) {
      while (this.retryAfterLeftMs() > 0) await pause(this.retryAfterLeftMs(), undefined, { signal });
      if (!this.isWanted()) return 'stopped';
      const failure = await this.attempt(message, signal);
      this.options.onAttempt(failure === undefined);
      if (failure === undefined) {
        this.failing.delete(message);
        const isFailing = this.options.current()?.state === WebhookState.FAILING;
        if (isFailing && this.failing.size === 0) await this.report(WebhookState.ACTIVE, '');
        return 'accepted';
      }
      const isTooLarge = failure.status === HTTP_CONTENT_TOO_LARGE;
      if (isTooLarge && message.events.length > 1) return 'too large';
      this.failing.add(message);
      if (failure.status === HTTP_GONE)
        return this.pause('The receiver answered 410: it does not want further deliveries.');
      const reason = isTooLarge ? this.oversizedEventReason(message) : failure.reason;
      const shouldReport = failures >= MIN_FAILURES_TO_REPORT || this.retryAfterLeftMs() > RETRY_AFTER_TO_REPORT_MS;
      if (shouldReport && reason !== undefined && (await this.handleFailure(reason)) === 'stopped') return 'stopped';
      await pause(this.retryAfterLeftMs() + backoffMs(failures, Math.random()), undefined, { signal });
    }
  }

  /** The dispatcher notices a change only after a moment, in which nothing more may be sent. */
  private isWanted(): boolean {
    const current = this.options.current();
    return isSameDelivery(this.webhook, current) && current?.state !== WebhookState.PAUSED;
  }

  /** Returns undefined while earlier events are open, because the command in the advice would skip them too. */
  private oversizedEventReason({ body, events, partition, window }: Message): string | undefined {
    const event = events[0]!;
    if (!window.isOldest(event)) return undefined;
    const consumer = consumerOfWebhook(this.webhook.name);
    return (
      `The receiver answered 413 to ${event.id}, which alone has ${Buffer.byteLength(body)} bytes. ` +
      "Raise the receiver's limit. To skip its record instead, pause the webhook, run " +
      `"ledger stream reset-consumer ${consumer} --partition ${partition} --to ${event.offset + 1}", and resume the webhook.`
    );
  }

  private retryAfterLeftMs(): number {
    return Math.max(0, this.earliestRetryAt - performance.now());
  }

  /**
   * Makes one delivery attempt.
   * @returns the failure, or undefined if the receiver has accepted the record
   */
  private async attempt({ id, body }: Message, signal: AbortSignal): Promise<AttemptFailure | undefined> {
    const { node, post } = this.options;
    // Use the wall clock, because receivers compare this timestamp with their own clocks. Log time can be ahead for
    // hours.
    const seconds = Math.floor(Date.now() / 1000);
    const headers = {
      'user-agent': `ledger-node/${node.cluster.info.version}`,
      'ledger-cluster-id': node.cluster.info.clusterId,
      ...signedHeaders(this.secrets(), { id, seconds, body }),
    };
    try {
      const { status, retryAfter } = await post({
        url: new URL(this.webhook.url),
        body,
        headers,
        timeoutMs: RESPONSE_TIMEOUT_MS,
        signal,
      });
      if (status >= 200 && status < 300) return undefined;
      this.earliestRetryAt = Math.max(this.earliestRetryAt, performance.now() + retryAfterMs(retryAfter, Date.now()));
      return { status, reason: `The receiver answered ${status}.` };
    } catch (error) {
      signal.throwIfAborted();
      return { status: undefined, reason: `The receiver could not be reached: ${errorText(error)}` };
    }
  }

  /**
   * Returns the current secret and any earlier secrets that have not expired. A secret rotation takes effect with the
   * next attempt.
   */
  private secrets(): readonly Buffer[] {
    const current = this.options.current();
    if (current && isSameDelivery(this.webhook, current)) this.webhook = current;
    const { secret, oldSecrets } = this.webhook;
    const now = this.options.now();
    return [secret, ...oldSecrets.filter(({ expiresAt }) => expiresAt > now).map((old) => old.secret)];
  }

  private async handleFailure(problem: string): Promise<'failing' | 'stopped'> {
    const { current, giveUpMs, now } = this.options;
    const latestWebhook = current();
    const isFailing = latestWebhook?.state === WebhookState.FAILING;
    if (isFailing && now() - latestWebhook.since > giveUpMs * 1000) {
      return this.pause(`Failed for ${Math.round(giveUpMs / 3_600_000)} hours. ${problem}`);
    }
    if (!isFailing || latestWebhook.reason !== problem) await this.report(WebhookState.FAILING, problem);
    return 'failing';
  }

  private async pause(reason: string): Promise<'stopped'> {
    await this.report(WebhookState.PAUSED, reason);
    return 'stopped';
  }

  private async report(state: WebhookState, reason: string): Promise<void> {
    // A report about an earlier attempt must not undo an operator's pause, or blame a new URL.
    if (!this.isWanted()) return;
    if (this.reportsInFlight > 0 && state === WebhookState.FAILING) return;
    if (this.isPausing && state !== WebhookState.PAUSED) return;
    this.isPausing = state === WebhookState.PAUSED;
    this.reportsInFlight++;
    await this.options.report(state, reason).finally(() => this.reportsInFlight--);
  }
}

/** False if the webhook has been updated or deleted, or replaced by another one with the same name. */
export function isSameDelivery(webhook: Webhook, current: Webhook | undefined): boolean {
  return (
    current?.createdAt === webhook.createdAt && current.url === webhook.url && current.filter.equals(webhook.filter)
  );
}
