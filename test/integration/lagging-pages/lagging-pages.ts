/**
 * Runs every kind of command in a random order while a lock stops the projection, and reads every page on every node
 * after each acknowledgement. A page that the command has not touched must be answered while the lock is held.
 */
import { Client } from 'pg';
import { type LedgerClient } from '../../../src/client';
import { partitionOfHandle } from '../../../src/placement/account-placement';
import { ClusterInProcess, type ClusterOptions, STEADY } from '../../support/cluster-process';
import { pinnedClient } from '../../support/pinned-client';
import { start, type TestPostgres } from '../../support/postgres';
import { SeededRandom } from '../../support/seeded-random';
import { testSeed } from '../../support/test-seed';
import { testSize } from '../../support/test-size';
import { eventually } from '../../support/until';
import { ACCOUNTS, FIRST_MINIMUM, type Page, type PageJson, PageModel, pageOf, PAGES, shownIn } from './page-model';
import { type Scene, OTHER_STEPS, type Step, STEPS, type Touched } from './steps';

const SEED = testSeed('LEDGER_TEST_SEED');
const REPEAT = `To repeat: LEDGER_TEST_SEED=${SEED} npm test -- test/integration/lagging-pages`;
const NODES = [0, 1, 2];

interface Copy {
  readonly tag: string | null;
  readonly json: PageJson;
}

interface Layout extends Pick<ClusterOptions, 'nonVoters'> {
  readonly partitions: number;
  /** Whether the steps with money are made within a partition, across two, or both. */
  readonly crossings: readonly boolean[];
  readonly flags?: readonly string[];
}

class LaggingPages {
  private readonly random = new SeededRandom(SEED);
  private readonly model = new PageModel();
  private readonly copies = new Map<Page, Copy>();
  private readonly partitionOf = new Map<string, number>();
  private postgres!: TestPostgres;
  private cluster!: ClusterInProcess;
  private client!: LedgerClient<'return'>;
  private blocker!: Client;
  private ids = 0;

  constructor(private readonly layout: Layout) {}

  async start(): Promise<void> {
    const { partitions, flags = [], nonVoters = 0 } = this.layout;
    this.postgres = await start({ migrated: partitions === 1 });
    const allFlags = [...STEADY, '--partitions', String(partitions), ...flags];
    this.cluster = await ClusterInProcess.start({ nodes: 3, nonVoters, database: this.postgres.url, flags: allFlags });
    this.client = await pinnedClient(this.cluster.addresses[0]!);
    await this.client.openAccounts(
      ACCOUNTS.map((name) => ({ name, ledger: 'USD', minBalance: String(FIRST_MINIMUM) })),
    );
    for (const { name, handle } of await this.client.accountHandles(ACCOUNTS))
      this.partitionOf.set(name, partitionOfHandle(Number(handle)));
    this.blocker = new Client({ connectionString: this.postgres.url });
    await this.blocker.connect();
    await this.untilAllNodesAnswer();
  }

  async close(): Promise<void> {
    await Promise.all([this.blocker?.end(), this.client?.close()]);
    await this.cluster?.close();
    await this.postgres?.stop();
  }

  async runSteps(): Promise<void> {
    const steps = Object.entries(STEPS).flatMap(([name, step]) =>
      (name in OTHER_STEPS ? [false] : this.layout.crossings).map((crosses) => ({
        name,
        step,
        crosses,
      })),
    );
    for (let round = 0; round < testSize(1, 20); round++) {
      for (const left = [...steps]; left.length > 0;) {
        const { name, step, crosses } = left.splice(this.random.below(left.length), 1)[0]!;
        await this.runStep(step, crosses).catch((cause: Error) => {
          cause.message = `After the step "${name}"${crosses ? ' across partitions' : ''}. ${REPEAT}\n${cause.message}`;
          throw cause;
        });
      }
    }
  }

  /** The copies are older than a payment that the node finds only in its snapshot. */
  async restartFromSnapshot(node: number): Promise<void> {
    await this.readPages();
    await (
      await STEPS['payment']!(this.scene(false))
    )();
    await this.client.produce('after the payment');
    await this.read(node, PAGES[0]!);
    expect((await fetch(this.urlOf(node, '/cluster/snapshots'), { method: 'POST', body: '{}' })).ok).toBe(true);
    await this.cluster.stop(node);
    await this.cluster.restart(node);
    await this.client.produce('after the restart');
    await this.untilAllNodesAnswer();
    await Promise.all(PAGES.map((page) => this.check(node, page, this.copies.get(page))));
  }

  private async runStep(step: Step, crosses: boolean): Promise<void> {
    const command = await step(this.scene(crosses));
    await this.readPages();
    const waiting: Promise<unknown>[] = [];
    // These two read the projection themselves.
    const early = step === STEPS['close'] || (step === STEPS['expiry'] && crosses) ? await command() : undefined;
    await this.blocker.query('BEGIN; LOCK TABLE ledger.checkpoint IN EXCLUSIVE MODE');
    try {
      const touched = early ?? (await command());
      const prompt: Promise<unknown>[] = [];
      for (const page of PAGES) {
        const copy = this.copies.get(page)!;
        for (const node of NODES) {
          const mayWait = this.mayWait(node, page, touched);
          const conditional = this.check(node, page, copy).then((status) => {
            if (!mayWait && copy.tag !== null) expect({ page, node, status }).toEqual({ page, node, status: 304 });
          });
          const reads = this.random.chance(1 / 3) ? [conditional, this.check(node, page)] : [conditional];
          (mayWait ? waiting : prompt).push(...reads);
        }
      }
      const { opened } = touched;
      if (opened) waiting.push(...NODES.map((node) => this.check(node, pageOf(opened))));
      // A failure among the waiting reads is reported below.
      void Promise.allSettled(waiting);
      await Promise.all(prompt);
    } finally {
      await this.blocker.query('ROLLBACK');
    }
    await Promise.all(waiting);
  }

  private mayWait(node: number, { account, colour = '' }: Page, { accounts, colours }: Touched): boolean {
    const { partitions, nonVoters = 0 } = this.layout;
    if (node >= NODES.length - nonVoters) return true;
    if (account) return accounts.includes(account);
    // A step between partitions counts as touching every label.
    return colours.includes(colour) || (partitions > 1 && accounts.length > 1);
  }

  /** Takes a copy of each page from any node, so that the other nodes have to judge its tag. */
  private async readPages(): Promise<void> {
    await Promise.all(
      PAGES.map(async (page) => {
        const response = await this.read(this.random.pick(NODES), page);
        expect(response.status).toBe(200);
        const tag = response.headers.get('etag');
        expect(tag !== null).toBe(page.account !== undefined || this.layout.partitions === 1);
        this.copies.set(page, { tag, json: (await response.json()) as PageJson });
      }),
    );
  }

  /** Compares the page, or the copy that the node has confirmed, with the model. */
  private async check(node: number, page: Page, copy?: Copy): Promise<number> {
    const response = await this.read(node, page, copy?.tag);
    const { status } = response;
    const json = status === 304 ? copy!.json : ((await response.json()) as PageJson);
    const shown = status === 200 || status === 304 ? shownIn(json) : json;
    expect({ page, node, status, shown }).toEqual({ page, node, status, shown: this.model.expected(page) });
    return status;
  }

  private read(node: number, { path }: Page, tag?: string | null): Promise<Response> {
    return fetch(this.urlOf(node, path), { headers: tag ? { 'if-none-match': tag } : {} });
  }

  private urlOf(node: number, path: string): string {
    return `http://${this.cluster.node(node).addresses.http}/api/v1${path}`;
  }

  private async untilAllNodesAnswer(): Promise<void> {
    const everything = { path: '/transfers?page_size=1' };
    // A node tells labels apart only from its first search on.
    for (const node of NODES)
      for (const page of [everything, PAGES.at(-1)!])
        await eventually('the projection', async () => (await this.read(node, page)).ok);
    // A node on standby learns only with its next look at the database which build of the rows it reads.
    for (const node of NODES)
      for (const page of PAGES.filter(({ account }) => account !== undefined))
        await eventually('a tag', async () => (await this.read(node, page)).headers.has('etag'));
  }

  private scene(crosses: boolean): Scene {
    const { client, model, random, partitionOf } = this;
    const pairs = ACCOUNTS.flatMap((from) => ACCOUNTS.map((to) => ({ from, to })));
    const pair = random.pick(
      pairs.filter(({ from, to }) => from !== to && (partitionOf.get(from) !== partitionOf.get(to)) === crosses),
    );
    const post = async (path: string, body: object): Promise<void> => {
      const response = await fetch(this.urlOf(0, path), { method: 'POST', body: JSON.stringify(body) });
      const text = await response.text();
      expect(response.ok || text).toBe(true);
    };
    return { client, model, random, crosses, ...pair, post, newId: () => `r${++this.ids}` };
  }
}

export function describeLaggingPages(layout: Layout): void {
  const pages = new LaggingPages(layout);
  beforeAll(() => pages.start());
  afterAll(() => pages.close());

  test('each page and each 304 agrees with the model, and only touched pages wait', () => pages.runSteps(), 1_200_000);

  test('a node that starts from a snapshot confirms no page that has changed', () => pages.restartFromSnapshot(1));
}
