/** The `webhook` subcommands: create, list, describe, update, pause, resume, rotate-secret and delete. */
import { type Command } from 'commander';
import { type DroppedDeliveries, type WebhookView } from '../../../client';
import { UsageError } from '../../../errors/command-errors';
import { definedFields } from '../../../platform/values';
import { durationMs, wholeNumberParser } from '../arguments';
import { type FormatFlags, addEventTypeOption, addFormatOptions } from '../delivery-format';
import { timeText } from '../output';
import { type Session } from '../session';
import { CommandRefusedError } from '../terminal';
import { addFilterOptions, filterOf, type RecordFilterFlags } from '../record-filter';

interface CreateFlags extends RecordFilterFlags, FormatFlags {
  readonly from?: number;
  readonly batchSize?: number;
  readonly concurrency?: number;
}

interface UpdateFlags extends Omit<CreateFlags, 'format' | 'from'> {
  readonly url?: string;
  readonly clearFilter?: boolean;
}

interface ShowFlags {
  readonly fullUrls: boolean;
}

const FILTER_LISTS = ['types', 'commands', 'ledgers', 'accounts', 'handles', 'results', 'eventTypes'] as const;
const FULL_URLS_HELP = 'also show the parts of URLs that may be credentials';

export function addWebhookCommands(program: Command, session: () => Session): void {
  const webhook = program.command('webhook').description('manage webhooks: URLs that new records are posted to');
  const createCommand = webhook
    .command('create')
    .description('create a webhook and print its signing secret, which is shown only once')
    .argument('<name>', '1 to 100 letters, digits, ".", "_" and "-"')
    .argument('<url>', 'URL to post records to; the nodes must allow it with --webhook-allow');
  addFilterOptions(addFormatOptions(createCommand)).option(
    '--from <offset>',
    'offset of the first record to send (default: only new records)',
    wholeNumberParser('--from', 0, 2 ** 53 - 1),
  );
  addDeliveryOptions(createCommand).action((name: string, url: string, flags: CreateFlags) =>
    create(session(), name, url, flags),
  );
  webhook
    .command('list')
    .description('list the webhooks with their state and lag')
    .option('--full-urls', FULL_URLS_HELP, false)
    .action((flags: ShowFlags) => list(session(), flags));
  const webhookCommand = (name: string, description: string): Command =>
    webhook.command(name).description(description).argument('<name>', 'webhook name');
  webhookCommand('describe', 'show a webhook, including its last error')
    .option('--full-urls', FULL_URLS_HELP, false)
    .action((name: string, flags: ShowFlags) => describe(session(), name, flags));
  const updateCommand = webhookCommand('update', 'change the given settings, and keep the position and the secret')
    .option('--url <url>', 'URL to post to from now on, including what is waiting')
    .option('--clear-filter', 'remove the filters that this command does not give');
  addDeliveryOptions(addFilterOptions(addEventTypeOption(updateCommand))).action((name: string, flags: UpdateFlags) =>
    update(session(), name, flags),
  );
  webhookCommand('pause', 'stop deliveries until the webhook is resumed').action((name: string) =>
    changeWebhookState(session(), 'paused', name),
  );
  webhookCommand('resume', 'resume deliveries from where they were paused').action((name: string) =>
    changeWebhookState(session(), 'resumed', name),
  );
  webhookCommand('rotate-secret', 'replace the signing secret and print the new one, which is shown only once')
    .option(
      '--overlap <duration>',
      'how long to keep signing with the old secret too; 0 stops immediately (default: 1d)',
      parseOverlap,
    )
    .action((name: string, { overlap }: { overlap?: number }) => rotate(session(), name, overlap));
  webhookCommand('delete', 'delete a webhook, and drop what it has not delivered').action((name: string) =>
    remove(session(), name),
  );
}

function addDeliveryOptions(command: Command): Command {
  return command
    .option(
      '--batch-size <count>',
      'post up to this many records or events per request, as a JSON array (a new webhook has 1, no array)',
      wholeNumberParser('--batch-size', 1, 1_000),
    )
    .option(
      '--concurrency <count>',
      'send up to this many requests at once per partition, in order for each payer (a new webhook has 1)',
      wholeNumberParser('--concurrency', 1, 64),
    );
}

async function create(session: Session, name: string, url: string, flags: CreateFlags): Promise<void> {
  const filter = flags.eventType ? { ...filterOf(flags), eventTypes: flags.eventType } : filterOf(flags);
  const { format, from, batchSize, concurrency } = flags;
  const options = definedFields({ filter, format, from, batchSize, concurrency });
  const secret = await session.withClient((client) => client.createWebhook(name, url, options));
  printSecret(session, name, secret);
}

/** Each filter flag replaces only its own list, so that a change of the accounts does not widen the other criteria. */
async function update(session: Session, name: string, flags: UpdateFlags): Promise<void> {
  const { url, batchSize, concurrency, clearFilter, eventType } = flags;
  const lists = eventType ? { ...filterOf(flags), eventTypes: eventType } : filterOf(flags);
  if ((url ?? batchSize ?? concurrency ?? clearFilter ?? lists) === undefined)
    throw new UsageError('webhook update: give --url, --batch-size, --concurrency or a filter');
  const { state } = await session.withClient(async (client) => {
    const webhook = findWebhook(await client.webhooks(), name);
    const cleared = clearFilter ? FILTER_LISTS.filter((list) => !lists || !(list in lists)) : undefined;
    await client.updateWebhook(
      name,
      definedFields({ url, filter: lists, clearFilter: cleared, batchSize, concurrency }),
    );
    return webhook;
  });
  session.output.record({ updated: name }, [['updated', name]]);
  if (state === 'paused') session.output.note(`The webhook is still paused. Run "ledger webhook resume ${name}".`);
}

async function remove(session: Session, name: string): Promise<void> {
  const onDropped = ({ count, isComplete }: DroppedDeliveries): void => {
    session.output.record({ deleted: name, dropped: count, droppedIsComplete: isComplete }, [['deleted', name]]);
    const items = `${count} undelivered ${count === 1 ? 'item' : 'items'}`;
    session.output.note(
      isComplete ? `This dropped ${items}.` : `This dropped at least ${items}; not all could be counted.`,
    );
  };
  await session.withClient((client) => client.deleteWebhook(name, { onDropped }));
}

function findWebhook(webhooks: readonly WebhookView[], name: string): WebhookView {
  const webhook = webhooks.find((candidate) => candidate.name === name);
  if (!webhook) throw new CommandRefusedError('webhook_not_found', `There is no webhook "${name}".`);
  return webhook;
}

function parseOverlap(value: string): number {
  return /^0(ms|s|m|h|d)?$/.test(value) ? 0 : durationMs('--overlap', value, Infinity);
}

async function rotate(session: Session, name: string, overlapMs: number | undefined): Promise<void> {
  const secret = await session.withClient((client) => client.rotateWebhookSecret(name, definedFields({ overlapMs })));
  printSecret(session, name, secret);
}

function printSecret(session: Session, name: string, secret: string): void {
  if (session.output.json) return session.output.document({ name, secret });
  // The secret is the only output on stdout, so that it can be redirected to a file.
  session.output.line(secret);
  session.output.note('Save this secret now. It will not be shown again.');
}

async function list(session: Session, { fullUrls }: ShowFlags): Promise<void> {
  const webhooks = await session.withClient((client) => client.webhooks({ fullUrls }));
  session.output.list(
    { webhooks },
    ['name', 'state', 'lag', 'url'],
    webhooks.map(({ name, state, lag, url }) => [name, state, lag, url]),
  );
}

async function describe(session: Session, name: string, { fullUrls }: ShowFlags): Promise<void> {
  const webhook = findWebhook(await session.withClient((client) => client.webhooks({ fullUrls })), name);
  const { url, state, reason, since, nextOffsets, lag, createdAt, createdBy } = webhook;
  session.output.record(webhook, [
    ['name', name],
    ['url', url],
    [webhook.format ?? 'records', filterText(webhook)],
    ['batch size', webhook.batchSize],
    ['concurrency', webhook.concurrency],
    ['state', state],
    ['reason', reason || undefined],
    ['since', timeText(since)],
    ['next offset', nextOffsets.join(', ')],
    ['lag', lag],
    ['created', timeText(createdAt)],
    ['by', createdBy || undefined],
  ]);
}

function filterText({ filter }: WebhookView): string {
  const criteria = Object.entries(filter ?? {}).filter(([, list]) => (list as readonly unknown[]).length > 0);
  return criteria.length === 0 ? 'all' : criteria.map(([name, list]) => `${name}: ${String(list)}`).join('; ');
}

async function changeWebhookState(session: Session, action: 'paused' | 'resumed', name: string): Promise<void> {
  await session.withClient((client) => (action === 'paused' ? client.pauseWebhook(name) : client.resumeWebhook(name)));
  session.output.record({ [action]: name }, [[action, name]]);
}
