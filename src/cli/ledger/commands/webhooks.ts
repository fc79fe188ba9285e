/** The `webhook` subcommands: create, list, describe, pause, resume, rotate-secret and delete. */
import { type Command } from 'commander';
import { type WebhookView } from '../../../client';
import { definedFields } from '../../../platform/values';
import { durationMs, wholeNumberParser } from '../arguments';
import { type FormatFlags, addFormatOptions } from '../delivery-format';
import { timeText } from '../output';
import { type Session } from '../session';
import { CommandRefusedError } from '../terminal';
import { addFilterOptions, filterOf, type RecordFilterFlags } from '../record-filter';

interface CreateFlags extends RecordFilterFlags, FormatFlags {
  readonly from?: number;
  readonly batchSize?: number;
  readonly concurrency?: number;
}

interface ShowFlags {
  readonly fullUrls: boolean;
}

const FULL_URLS_HELP = 'also show the parts of URLs that may be credentials';

export function addWebhookCommands(program: Command, session: () => Session): void {
  const webhook = program.command('webhook').description('manage webhooks: URLs that new records are posted to');
  const createCommand = webhook
    .command('create')
    .description('create a webhook and print its signing secret, which is shown only once')
    .argument('<name>', '1 to 100 letters, digits, ".", "_" and "-"')
    .argument('<url>', 'URL to post records to; the nodes must allow it with --webhook-allow');
  addFilterOptions(addFormatOptions(createCommand))
    .option(
      '--from <offset>',
      'offset of the first record to send (default: only new records)',
      wholeNumberParser('--from', 0, 2 ** 53 - 1),
    )
    .option(
      '--batch-size <count>',
      'post up to this many records or events per request, as a JSON array (default: 1, no array)',
      wholeNumberParser('--batch-size', 1, 1_000),
    )
    .option(
      '--concurrency <count>',
      'send up to this many requests at once per partition, in order for each payer (default: 1)',
      wholeNumberParser('--concurrency', 1, 64),
    )
    .action((name: string, url: string, flags: CreateFlags) => create(session(), name, url, flags));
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
  webhookCommand('delete', 'delete a webhook').action((name: string) => changeWebhookState(session(), 'deleted', name));
}

async function create(session: Session, name: string, url: string, flags: CreateFlags): Promise<void> {
  const filter = flags.eventType ? { ...filterOf(flags), eventTypes: flags.eventType } : filterOf(flags);
  const { format, from, batchSize, concurrency } = flags;
  const options = definedFields({ filter, format, from, batchSize, concurrency });
  const secret = await session.withClient((client) => client.createWebhook(name, url, options));
  printSecret(session, name, secret);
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
  const webhooks = await session.withClient((client) => client.webhooks({ fullUrls }));
  const webhook = webhooks.find((candidate) => candidate.name === name);
  if (!webhook) throw new CommandRefusedError('webhook_not_found', `There is no webhook "${name}".`);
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

async function changeWebhookState(
  session: Session,
  action: 'paused' | 'resumed' | 'deleted',
  name: string,
): Promise<void> {
  await session.withClient((client) => {
    if (action === 'deleted') return client.deleteWebhook(name);
    return action === 'paused' ? client.pauseWebhook(name) : client.resumeWebhook(name);
  });
  session.output.record({ [action]: name }, [[action, name]]);
}
