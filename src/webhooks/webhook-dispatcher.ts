import { sleep } from '../platform/waiting';
import { changeSystem } from '../service/cluster/system-changes';
import { NodeError } from '../errors/node-error';
import { WEBHOOK_REASON_MAX_BYTES, consumerOfWebhook } from '../ledger/metadata/webhook-rules';
import { type Webhook, WebhookState } from '../ledger/metadata/webhook-table';
import { type EventLog } from '../platform/environment';
import { maintenanceTimers } from '../platform/maintenance-timers';
import { type StepBudget } from '../service/deadline';
import { storedFilterOf } from '../service/streams/webhook-settings';
import { ANONYMOUS } from '../security/caller';
import { AllowedTargets, type TargetRules } from '../security/allowed-targets';
import { BodyLimit } from './body-limit';
import { LagTrend } from './lag-trend';
import { WebhookDelivery, isSameDelivery } from './webhook-delivery';
import { WebhookPoster } from './webhook-post';
import { type Backend } from '../service/backend';

const RECONCILE_INTERVAL_MS = 250;
/** Delay before a delivery that failed with an error is restarted. */
const RESTART_DELAY_MS = 1_000;
const LAG_SAMPLE_INTERVAL_MS = 2_000;
const GIVE_UP_MS = 3 * 24 * 3_600_000;
const CALL_BUDGET: StepBudget = { stepMs: 5_000, graceMs: 1_000 };

export interface WebhookDispatcherOptions {
  readonly node: Backend;
  /** Whether this node leads group 0, and is no possible copy. */
  readonly isLeader: () => boolean;
  readonly targets: TargetRules;
  readonly events: EventLog;
  /** Returns the log time, in microseconds since the Unix epoch. */
  readonly now: () => number;
  /** How long a receiver may keep failing before its webhook is paused, in milliseconds. The default is three days. */
  readonly giveUpMs?: number;
}

interface RunningDelivery {
  readonly webhook: Webhook;
  readonly stop: AbortController;
  readonly ended: Promise<void>;
}

/** Numbers of successful and failed requests since this node started. */
export interface AttemptCounts {
  done: number;
  failed: number;
}

/** Runs a delivery for every webhook that is not paused, as long as this node leads group 0. */
export class WebhookDispatcher {
  private readonly poster: WebhookPoster;
  private readonly deliveries = new Map<string, RunningDelivery>();
  private stopTimer: (() => void) | undefined;
  /** Request counts, keyed by webhook name. */
  readonly attemptCounts = new Map<string, AttemptCounts>();
  /** The trends of the webhooks that this node delivers, keyed by name. */
  readonly lagTrends = new Map<string, LagTrend>();
  /** What the receivers accept, keyed by webhook name. It outlasts a pause or an interrupted delivery. */
  private readonly bodyLimits = new Map<string, { readonly webhook: Webhook; readonly limit: BodyLimit }>();
  private nextLagSampleAt = 0;

  constructor(private readonly options: WebhookDispatcherOptions) {
    this.poster = new WebhookPoster(new AllowedTargets(options.targets));
  }

  start(): void {
    this.stopTimer = maintenanceTimers.every(RECONCILE_INTERVAL_MS, () => this.reconcile());
  }

  /** Resolves when all deliveries have stopped. */
  async stop(): Promise<void> {
    this.stopTimer?.();
    const runningDeliveries = [...this.deliveries.values()];
    for (const { stop } of runningDeliveries) stop.abort();
    await Promise.all(runningDeliveries.map(({ ended }) => ended));
    this.poster.close();
  }

  private reconcile(): void {
    const { isLeader, node } = this.options;
    const { catalog } = node.ledger.reader;
    const activeWebhooks = isLeader() ? catalog.webhooks().filter(({ state }) => state !== WebhookState.PAUSED) : [];
    const activeByName = new Map(activeWebhooks.map((webhook) => [webhook.name, webhook]));
    for (const [name, { webhook, stop }] of this.deliveries) {
      if (!isSameDelivery(webhook, activeByName.get(name))) stop.abort();
    }
    for (const [name, { webhook }] of this.bodyLimits) {
      if (!isSameDelivery(webhook, catalog.webhook(name))) this.bodyLimits.delete(name);
    }
    for (const [name, webhook] of activeByName) {
      if (!this.deliveries.has(name)) this.deliveries.set(name, this.startDelivery(webhook));
    }
    for (const name of this.attemptCounts.keys()) if (!catalog.webhook(name)) this.attemptCounts.delete(name);
    for (const name of this.lagTrends.keys()) if (!activeByName.has(name)) this.lagTrends.delete(name);
    if (activeByName.size === 0 || performance.now() < this.nextLagSampleAt) return;
    this.nextLagSampleAt = Infinity;
    this.sampleLags()
      .finally(() => (this.nextLagSampleAt = performance.now() + LAG_SAMPLE_INTERVAL_MS))
      .catch((error: unknown) => {
        this.options.events[error instanceof NodeError ? 'debug' : 'error'](
          { err: error },
          'the lag of webhooks is unknown',
        );
      });
  }

  private async sampleLags(): Promise<void> {
    const { ledger } = this.options.node;
    const ends = await Promise.all(
      Array.from({ length: ledger.partitionCount }, async (_, partition) =>
        ledger.partition(partition).leaderOffset(CALL_BUDGET.stepMs),
      ),
    );
    for (const name of this.deliveries.keys()) {
      const offsets = ledger.reader.catalog.consumer(consumerOfWebhook(name), '')?.offsets;
      const trend = this.lagTrends.getOrInsertComputed(name, () => new LagTrend());
      trend.add(
        ends.reduce((lag, end, i) => lag + Math.max(0, end - (offsets?.[i] ?? end)), 0),
        performance.now(),
      );
    }
  }

  private startDelivery(webhook: Webhook): RunningDelivery {
    const stop = new AbortController();
    const ended = this.deliver(webhook, stop.signal).finally(() => this.deliveries.delete(webhook.name));
    return { webhook, stop, ended };
  }

  /**
   * Runs the delivery of one webhook. Never rejects: after an error, the next `reconcile` starts the delivery again.
   */
  private async deliver(webhook: Webhook, signal: AbortSignal): Promise<void> {
    const { node, events, now, giveUpMs = GIVE_UP_MS } = this.options;
    const { name } = webhook;
    const counts = this.attemptCounts.getOrInsert(name, { done: 0, failed: 0 });
    const bodyLimit = this.bodyLimits.get(name)?.limit ?? new BodyLimit();
    this.bodyLimits.set(name, { webhook, limit: bodyLimit });
    const delivery = new WebhookDelivery(webhook, {
      node,
      post: (post) => this.poster.post(post),
      filter: () => storedFilterOf(webhook),
      bodyLimit,
      giveUpMs,
      now,
      current: () => node.ledger.reader.catalog.webhook(name),
      report: (state, reason) => this.report(name, state, reason),
      onAttempt: (succeeded) => void (succeeded ? (counts.done += 1) : (counts.failed += 1)),
    });
    try {
      await delivery.run(signal);
      if (node.ledger.reader.catalog.webhook(name)?.state === WebhookState.PAUSED)
        events.warn({ webhook: name }, 'a webhook was paused');
    } catch (error) {
      if (signal.aborted) return;
      const level = error instanceof NodeError ? 'debug' : 'error';
      events[level]({ err: error, webhook: name }, 'a webhook is interrupted; trying again');
      await sleep(RESTART_DELAY_MS, signal);
    }
  }

  private async report(name: string, state: WebhookState, reason: string): Promise<void> {
    const command = { kind: 'report_webhook', name, state, reason: truncateReason(reason) } as const;
    await changeSystem(this.options.node, command, { caller: ANONYMOUS, budget: CALL_BUDGET });
  }
}

function truncateReason(text: string): string {
  return Buffer.from(text)
    .subarray(0, WEBHOOK_REASON_MAX_BYTES - 3)
    .toString('utf8');
}
