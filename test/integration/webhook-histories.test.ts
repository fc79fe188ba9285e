/** A random history reaches a receiver with a size limit, through updates, failovers and a restore. */
import { join } from 'node:path';
import { Webhook } from 'standardwebhooks';
import { LedgerClient } from '../../src/client';
import { restoreInto, withNode } from '../archive/restored-node';
import { runCommand } from '../cli/node-command';
import { polledEvents } from '../events/event-ledger';
import { ClusterInProcess, FIRST_LEADER, STEADY } from '../support/cluster-process';
import { HttpReceiver } from '../support/http-receiver';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';
import { until } from '../support/until';

const SEED = testSeed('LEDGER_SEED');
const FAILOVERS = testSize(1, 4);
const FORMATS = ['events', 'records'] as const;
const PAYERS = Array.from({ length: 8 }, (_, i) => `wallets:${i}`);
const FLAGS = ['--webhook-allow', '127.0.0.1'];

/** Follows docs/webhooks.md: it checks signatures, drops repeated ids, and books each transfer id once. */
class Receiver {
  secret = '';
  /** Requests to any other path are redirected. */
  path = '/0';
  refusalsForSize = 0;
  readonly books = new Map<string, string>();
  /** The transfers that arrived under a second delivery id. */
  readonly repeatedTransfers = new Set<string>();
  readonly faults: string[] = [];
  private readonly handled = new Map<string, string | undefined>();
  private readonly maxBytes: number;
  readonly server = new HttpReceiver(({ path, body, headers }) => this.answer(path, body, headers));

  constructor(private readonly random: SeededRandom) {
    this.maxBytes = 3_000 + random.below(5_000);
  }

  get url(): string {
    return this.server.url(this.path);
  }

  private answer(path: string, body: string, headers: any): number {
    if (path !== this.path) return 308;
    if (body.length > this.maxBytes) return (this.refusalsForSize++, 413);
    for (const item of [new Webhook(this.secret).verify(body, headers)].flat()) this.handle(item);
    // The work is done, but the node cannot know that.
    return this.random.chance(0.02) ? 500 : 204;
  }

  private handle({ id, type, data, fields, outcome }: any): void {
    const isPaidRecord = outcome?.credit_account === 'shop' && Number(outcome.amount_moved) > 0;
    const [transfer, amount] =
      type === 'transfer.posted'
        ? [data.id, data.amount_moved]
        : isPaidRecord
          ? [fields.text_id, outcome.amount_moved]
          : [];
    if (this.handled.has(id)) {
      if (this.handled.get(id) !== transfer) this.faults.push(`${id} was used for two payments`);
      return;
    }
    this.handled.set(id, transfer);
    if (transfer === undefined) return;
    if (this.books.has(transfer)) this.repeatedTransfers.add(transfer);
    else this.books.set(transfer, amount);
  }
}

class Story {
  readonly random: SeededRandom;
  readonly receivers: readonly Receiver[];
  private payments = 0;

  constructor(seed: number) {
    this.random = new SeededRandom(seed);
    this.receivers = FORMATS.map((_, i) => new Receiver(new SeededRandom(seed + i + 1)));
  }

  async begin(client: LedgerClient<'return'>): Promise<void> {
    await client.openAccounts(['shop', ...PAYERS].map((name) => ({ name, ledger: 'USD', minBalance: null })));
    for (const [i, format] of FORMATS.entries()) {
      const receiver = this.receivers[i]!;
      receiver.secret = await client.createWebhook(format, receiver.url, { format, batchSize: 200 });
      // Without a backlog, deliveries can keep up with the payments, and no batch exceeds the limit.
      await client.pauseWebhook(format);
    }
    await this.pay(client, 120);
    for (const format of FORMATS) await client.resumeWebhook(format);
    await until('each receiver refuses a batch', () => this.receivers.every((one) => one.refusalsForSize > 0));
    await this.untilBooked(['sale-0']);
  }

  async pay(client: LedgerClient<'return'>, count: number) {
    const transfers = Array.from({ length: count }, () => ({
      id: `sale-${this.payments++}`,
      debitAccount: PAYERS[this.random.below(PAYERS.length)]!,
      creditAccount: 'shop',
      amount: `${1 + this.random.below(999)}`,
    }));
    await client.transfers(transfers);
    return transfers;
  }

  /** Makes payments, and changes a webhook while they are waiting or on their way. */
  async steps(client: LedgerClient<'return'>, count: number): Promise<void> {
    const { random } = this;
    for (let step = 0; step < count; step++) {
      const i = random.below(FORMATS.length);
      const receiver = this.receivers[i]!;
      const moves = random.chance(0.5);
      if (moves) receiver.path = `/${this.payments}`;
      await this.pay(client, 1 + random.below(25));
      await client.updateWebhook(FORMATS[i]!, {
        concurrency: 1 + random.below(8),
        ...(moves && { url: receiver.url }),
        ...(random.chance(0.5) && { batchSize: [1, 7, 200][random.below(3)]! }),
        ...(random.chance(0.5) &&
          (random.chance(0.5) ? { filter: { accounts: ['shop'] } } : { clearFilter: ['accounts'] })),
      });
    }
  }

  untilBooked(ids: readonly string[]): Promise<void> {
    const areBooked = () => this.receivers.every(({ books }) => ids.every((id) => books.has(id)));
    return until(`${ids.length} payments are booked`, areBooked);
  }
}

/** Returns the payments that were delivered after the backup. */
async function beforeTheRestore(story: Story, cluster: ClusterInProcess, backup: string) {
  const client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 120_000, refusals: 'return' });
  try {
    await story.begin(client);
    for (let failovers = FAILOVERS; failovers > 0; failovers--) {
      await story.steps(client, 4);
      const leader = failovers === FAILOVERS ? FIRST_LEADER : await cluster.leader();
      await cluster.kill9(leader);
      await story.steps(client, 2);
      if (failovers > 1) await cluster.restart(leader);
    }
    const address = cluster.addresses[await cluster.leader()]!;
    expect(await runCommand(['backup', '--addr', address, '--to', backup])).toMatchObject({ code: 0 });
    const lost = await story.pay(client, 20);
    await story.untilBooked(lost.map(({ id }) => id));
    return lost;
  } finally {
    await client.close();
  }
}

test.each([4, 1].slice(0, testSize(1, 2)))(
  `with %i partitions, each surviving payment is booked once (LEDGER_SEED=${SEED} npm test -- webhook-histories)`,
  async (partitions) => {
    const story = new Story(SEED + partitions);
    await Promise.all(story.receivers.map(({ server }) => server.listen()));
    const cluster = await ClusterInProcess.start({
      nodes: 3,
      flags: [...STEADY, ...FLAGS, '--partitions', `${partitions}`],
      processes: FAILOVERS > 1 ? [0, 1, 2] : [FIRST_LEADER],
    });
    try {
      const backup = join(cluster.folder, 'backup');
      const lost = await beforeTheRestore(story, cluster, backup);
      await Promise.all(cluster.nodes.map((node) => node.discard()));
      await restoreInto(cluster.folder, 'restored', ['--from', backup]);
      await withNode(cluster.folder, 'restored', [...FLAGS, '--database-url', 'off'], async (client) => {
        for (const format of FORMATS) await client.resumeWebhook(format);
        await story.pay(client, 20);
        const resent = lost.filter(() => story.random.chance(0.5));
        await client.transfers(resent);
        await story.steps(client, 3);
        const events = await polledEvents(client);
        const paid = new Map(
          events.flatMap(({ type, data }) => (type === 'transfer.posted' ? [[data.id, data.amount_moved]] : [])),
        );
        await until('nothing is waiting', async () => (await client.webhooks()).every(({ lag }) => lag === 0));
        const revoked = lost
          .filter((one) => !resent.includes(one))
          .map(({ id, amount }) => [id, `${amount}.00`] as const);
        for (const { books, repeatedTransfers, faults } of story.receivers) {
          expect(books).toEqual(new Map([...paid, ...revoked]));
          expect(repeatedTransfers).toEqual(new Set(resent.map(({ id }) => id)));
          expect(faults).toEqual([]);
        }
      });
    } finally {
      await cluster.close();
      for (const { server } of story.receivers) server.close();
    }
  },
);
