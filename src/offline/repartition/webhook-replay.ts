import { type Command, type CommitPositionsCommand } from '../../ledger/commands/commands';
import { consumerOfWebhook, isConsumerOfWebhook } from '../../ledger/metadata/webhook-rules';
import { BatchKind } from '../../log/batch';
import { StartupError } from '../../platform/startup-error';
import { add, type NewLedger } from './new-ledger';
import { type OldPartition } from './old-partition';

type WebhookCommand = Extract<Command, { kind: `${string}_webhook` | 'rotate_webhook_secret' }>;

/**
 * Copies the webhooks to the new ledger. Records get new offsets, and with them new delivery ids, so a receiver could
 * not recognise a repeated one. The only position that repeats nothing and skips nothing is the end of the log.
 */
export class WebhookReplay {
  constructor(
    private readonly old: readonly OldPartition[],
    private readonly ledger: NewLedger,
  ) {}

  replay(command: WebhookCommand, subject: string): void {
    const others = this.ledger.partitions.slice(1).map(() => 0);
    add(this.ledger.at(0), command.kind === 'create_webhook' ? { ...command, others } : command, subject);
  }

  /** Whether a consumer's commands are left out. `finish` sets the position of a webhook. */
  omitsConsumer({ consumer, stream }: Pick<CommitPositionsCommand, 'consumer' | 'stream'>): boolean {
    return stream === '' && isConsumerOfWebhook(consumer);
  }

  /**
   * Moves the webhooks to the end of the new logs, which must be complete.
   * @throws StartupError if a webhook had not reached the end of the old logs
   */
  finish(): void {
    const first = this.ledger.at(0);
    const { catalog } = first.reader;
    const names = catalog.webhooks().map(({ name }) => name);
    this.assertCaughtUp(names);
    for (const consumer of names.map(consumerOfWebhook)) {
      const { epochs } = catalog.consumer(consumer, '')!;
      const positions = this.ledger.partitions.map(({ number, nextOffset }) => ({
        partition: number,
        epoch: epochs[number]!,
        nextOffset,
      }));
      add(first, { kind: 'commit_positions', consumer, stream: '', positions }, '');
    }
    first.write(BatchKind.System, this.ledger.time);
  }

  private assertCaughtUp(names: readonly string[]): void {
    const { catalog } = this.old[0]!.machine.reader;
    const behind = names.filter((name) => {
      const offsets = catalog.consumer(consumerOfWebhook(name), '')?.offsets;
      return this.old.some(({ number, nextOffset }) => (offsets?.[number] ?? 0) < nextOffset);
    });
    if (behind.length === 0) return;
    throw new StartupError(
      `these webhooks had not delivered all records when the backup was made: ${behind.join(', ')}. Stop all writes, ` +
        'wait until "ledger webhook list" shows no lag or delete those webhooks, and make a new backup. If that cluster is ' +
        'gone, restore the backup first',
      1,
    );
  }
}
