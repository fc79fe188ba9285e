/** Prepares the webhooks and named consumers of a restored cluster for its first start. */
import { type SafePosition } from '../archive/restore-moment';
import { type Command } from '../ledger/commands/commands';
import { versionOf } from '../ledger/commands/definitions';
import { PAUSED_IN_COPY } from '../ledger/metadata/webhook-rules';
import { type ConsumerPositions } from '../ledger/metadata/position-table';
import { type Webhook, WebhookState } from '../ledger/metadata/webhook-table';
import { type LedgerReader } from '../ledger/reader';
import { redactUrl } from '../platform/redact';
import type { VerifyReport } from './verify';

export interface RestoredWebhook {
  readonly name: string;
  /** Without the parts that may be credentials. */
  readonly url: string;
  readonly isPaused: boolean;
  /** What happened to it after the restore point. A change is `lost` if the rules of that point do not have it. */
  readonly laterChange?: 'deleted' | 'kept' | 'lost';
}

/** Unlike the pause in a copy, this one is reported in the cluster's health until an operator ends it. */
const PAUSED_BY_RESTORE =
  'This cluster was restored, and would post with the secret of the original, which may still be running.';

interface DeliveryOptions {
  readonly copy?: boolean | undefined;
  readonly pausesWebhooks?: boolean;
  /** Limits the positions of consumers, if the groups are not restored to one moment. */
  readonly safePosition?: SafePosition | undefined;
}

export class RestoredDeliveries {
  private storedWebhooks: readonly Webhook[] = [];
  private rulesVersion = 0;
  private readonly laterChanges: Command[] = [];
  /** By name. */
  private readonly changed = new Map<string, Pick<RestoredWebhook, 'url' | 'laterChange'>>();
  private consumers: readonly ConsumerPositions[] = [];
  /** The groups of the streams' partitions, keyed by stream name and partition. */
  private readonly groups = new Map<string, number>();

  constructor(private readonly options: DeliveryOptions) {}

  /** Keeps what is needed of the catalog at the restore point. */
  read(reader: Pick<LedgerReader, 'catalog' | 'rulesVersion'>): void {
    const { catalog } = reader;
    this.rulesVersion = reader.rulesVersion();
    this.storedWebhooks = catalog.webhooks();
    this.consumers = ['', ...catalog.streams().map(({ name }) => name)].flatMap((stream) => catalog.consumers(stream));
    for (const { group, stream, partition } of catalog.groups()) this.groups.set(`${stream}/${partition}`, group);
  }

  /**
   * Passes on the system commands after the restore point, and keeps those that delete or change a restored webhook. An
   * old URL or secret may belong to someone who must get no more payments. Later webhooks are left out, like later keys.
   */
  async *readingLater(commands: AsyncIterable<Command> | Iterable<Command>): AsyncGenerator<Command, void, undefined> {
    for await (const command of commands) {
      yield command;
      const { kind } = command;
      if (kind !== 'delete_webhook' && kind !== 'update_webhook' && kind !== 'rotate_webhook_secret') continue;
      const { name } = command;
      const stored = this.storedWebhooks.find((webhook) => webhook.name === name);
      const before = this.changed.get(name);
      if (!stored || before?.laterChange === 'deleted') continue;
      const url = before?.url ?? redactUrl(stored.url);
      if (kind === 'delete_webhook') {
        this.laterChanges.push({ kind, name });
        this.changed.set(name, { url, laterChange: 'deleted' });
      } else if (versionOf(command) > this.rulesVersion) this.changed.set(name, { url, laterChange: 'lost' });
      else {
        this.laterChanges.push(command);
        const newUrl = kind === 'update_webhook' && command.url !== undefined ? redactUrl(command.url) : url;
        this.changed.set(name, { url: newUrl, laterChange: before?.laterChange ?? 'kept' });
      }
    }
  }

  get hasConsumers(): boolean {
    return this.consumers.length > 0;
  }

  get webhooks(): RestoredWebhook[] {
    return this.storedWebhooks.map(({ name, url, state }) => ({
      name,
      url: redactUrl(url),
      isPaused: this.pauseReason !== undefined || state === WebhookState.PAUSED,
      ...this.changed.get(name),
    }));
  }

  /** The commands to append to the log of group 0. */
  commands(verified: VerifyReport): Command[] {
    const reason = this.pauseReason;
    const pauses = this.storedWebhooks.flatMap(({ name, state }): Command[] =>
      reason === undefined || (state === WebhookState.PAUSED && !this.options.copy)
        ? []
        : [{ kind: 'report_webhook', name, state: WebhookState.PAUSED, reason }],
    );
    // A deletion comes last, because it also deletes the webhook's position.
    return [...pauses, ...this.rewinds(verified), ...this.laterChanges];
  }

  private get pauseReason(): string | undefined {
    if (this.options.copy) return PAUSED_IN_COPY;
    return this.options.pausesWebhooks ? PAUSED_BY_RESTORE : undefined;
  }

  /**
   * Positions are stored in group 0, which may be restored to a later moment than the partition that they refer to. A
   * position beyond the partition's end would skip the new records that get the offsets of the lost ones.
   */
  private rewinds({ groups = [] }: VerifyReport): Command[] {
    const replayed = groups.filter((report) => report.replayed.to !== undefined);
    const ends = new Map(replayed.map((report) => [report.group, report.replayed.nextOffset]));
    return this.consumers.flatMap(({ consumer, stream, epochs, offsets }): Command[] => {
      const positions = [...offsets].flatMap((offset, partition) => {
        const group = stream === '' ? partition : this.groups.get(`${stream}/${partition}`);
        const logEnd = group === undefined ? undefined : ends.get(group);
        const end = Math.min(logEnd ?? offset, this.options.safePosition?.(consumer, stream, partition) ?? offset);
        return offset > end ? { partition, epoch: epochs[partition]!, nextOffset: end } : [];
      });
      return positions.length > 0 ? [{ kind: 'commit_positions', consumer, stream, positions }] : [];
    });
  }
}
