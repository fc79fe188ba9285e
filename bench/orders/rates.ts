/** Compares the rate of orders in several set-ups and in PostgreSQL alone, in alternating rounds. */
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runClosedLoop } from '../../src/bench/load/closed-loop';
import { buildIn } from '../comparison/ledger-cluster';
import { median, medianRatio, type Rounds, runAlternating } from '../load/alternating-runs';
import { runFixedRate } from '../load/fixed-rate';
import { type Load, type Rate } from '../load/load';
import { type PostgresServer, startPostgres } from '../peers/postgres';
import { onStep, sayResult } from '../progress';
import { figure, markdownTable } from './markdown-table';
import { SELLERS, Shop, type ShopOptions } from './shop';

export const SETUPS = {
  peer: 'PostgreSQL alone, unreplicated',
  plain: 'without the projection',
  unscrubbed: 'without the projection and the scrub',
  baseline: 'the nodes and the client of --baseline, without the projection',
  secure: 'with TLS and a policy, without the projection',
  limited: 'under a daily spending limit, without the projection',
  server: 'with a Postgres server',
  embedded: 'with the embedded Postgres',
} as const;
export type Setup = keyof typeof SETUPS;

/** All orders update the same two rows, so more clients would only wait for locks. */
const PEER_CLIENTS = [2, 4, 8];
const MAX_WARM_UP_SECONDS = 5;
const SEARCHES_PER_SECOND = 5;

export interface RateOptions extends Rounds, Pick<ShopOptions, 'nodes' | 'partitions' | 'buyers'> {
  readonly setups: readonly Setup[];
  readonly inFlight: number;
  /** The path of the program `postgres`, if a set-up needs it. */
  readonly postgres: string;
  readonly search: boolean;
  readonly baselineProgram: string | undefined;
}

interface Line {
  readonly setup: Setup;
  readonly load: Load;
  readonly shop?: Shop;
}

/** Pauses the scrub of all clusters, because an idle one shares the processors too. See switchable-scrub.cjs. */
const NO_SCRUB_MARKER = join(tmpdir(), `ledger-no-scrub-${process.pid}`);

export class OrderRates {
  private readonly cleanUps: (() => Promise<void>)[] = [];

  constructor(private readonly options: RateOptions) {}

  /** Resolves to the tables. */
  async measure(): Promise<string> {
    const { options } = this;
    try {
      const lines: Line[] = [];
      for (const setup of options.setups) {
        options.signal.throwIfAborted();
        onStep(`starting and warming up: ${SETUPS[setup]}`);
        lines.push(setup === 'peer' ? await this.startPeer() : await this.startShop(setup));
      }
      const results = await runAlternating(lines.map(reporting), options);
      const searches: string[][] = [];
      for (const [i, { setup, shop }] of lines.entries()) {
        if (!options.search || !shop || shop.options.database === 'off') continue;
        const perSecond = median(results[i]!, 'perSecond') / 2;
        sayResult(`warm-up: ${(await this.search(shop, perSecond, this.warmUpSeconds)).join(', ')}`);
        searches.push([SETUPS[setup], ...(await this.search(shop, perSecond, options.seconds))]);
      }
      const header = ['search for the newest order', 'orders/s meanwhile', 'answered', 'p50, ms', 'p99, ms'];
      return [this.rateTable(results), ...(searches.length > 0 ? [markdownTable(header, searches)] : [])].join('\n\n');
    } finally {
      for (const cleanUp of this.cleanUps.reverse()) await cleanUp();
    }
  }

  private get warmUpSeconds(): number {
    return Math.min(this.options.seconds, MAX_WARM_UP_SECONDS);
  }

  private async startServer(statements: readonly string[]): Promise<PostgresServer> {
    const folder = mkdtempSync(join(tmpdir(), 'ledger-orders-'));
    this.cleanUps.push(() => rm(folder, { recursive: true, force: true, maxRetries: 3 }));
    const server = await startPostgres(
      { folder, command: this.options.postgres, signal: this.options.signal },
      statements,
    );
    this.cleanUps.push(() => server.close());
    return server;
  }

  /** The peer gets the number of clients that was fastest in the warm-up. */
  private async startPeer(): Promise<Line> {
    const { buyers } = this.options;
    const schema = readFileSync(join(__dirname, '../peers/postgres-order.sql'), 'utf8');
    const server = await this.startServer([schema.replaceAll(':buyers', String(buyers))]);
    const script = `\\set buyer random(0, ${buyers - 1})\n\\set seller random(0, ${SELLERS - 1})\nselect place_order(:buyer, :seller, 49.90);`;
    const loads = PEER_CLIENTS.map((clients) => server.load(script, clients));
    const rates: number[] = [];
    for (const load of loads) rates.push((await load(this.warmUpSeconds / loads.length)).perSecond);
    return { setup: 'peer', load: loads[rates.indexOf(Math.max(...rates))]! };
  }

  private async startShop(setup: Setup): Promise<Line> {
    const { inFlight, signal, baselineProgram } = this.options;
    const database = setup === 'server' ? (await this.startServer([])).url : setup === 'embedded' ? setup : 'off';
    const shop = await Shop.start({
      ...this.options,
      database,
      isSecure: setup === 'secure',
      isLimited: setup === 'limited',
      ...(this.options.setups.includes('unscrubbed') && { program: join(__dirname, 'switchable-scrub.cjs') }),
      ...(setup === 'baseline' && baselineProgram !== undefined && versionOf(baselineProgram)),
    });
    this.cleanUps.push(() => shop.close());
    // A round lasts until the history is complete, so a projection gains nothing by falling behind.
    const load: Load = async (seconds) => {
      if (setup === 'unscrubbed') writeFileSync(NO_SCRUB_MARKER, '');
      const startedAt = performance.now();
      const { items } = await runClosedLoop({ inFlight, seconds, signal, call: () => shop.order() });
      if (!signal.aborted) await shop.untilProjected();
      await rm(NO_SCRUB_MARKER, { force: true });
      return { perSecond: (1_000 * items) / (performance.now() - startedAt) };
    };
    await load(this.warmUpSeconds);
    return { setup, load, shop };
  }

  /** Searches through all nodes in turn, while orders arrive at a fixed rate. Resolves to the cells of a row. */
  private async search(shop: Shop, perSecond: number, seconds: number): Promise<string[]> {
    const { nodes, signal } = this.options;
    onStep(`searching at ${figure(perSecond)} orders/s`);
    const isOver = (elapsed: number): boolean => elapsed >= seconds || signal.aborted;
    let answered = 0;
    const call = async (n: number): Promise<number> => {
      if (await shop.findsNewestOrder(n % nodes)) answered++;
      return 1;
    };
    const startedAt = performance.now();
    const [latencies, achieved] = await Promise.all([
      runFixedRate({ perSecond: SEARCHES_PER_SECOND, isOver, call }),
      runFixedRate({ perSecond, isOver, call: () => shop.order() }).then(
        ({ count }) => (1_000 * count) / (performance.now() - startedAt),
      ),
    ]);
    if (!signal.aborted) await shop.untilProjected();
    return [
      figure(achieved),
      `${answered} of ${latencies.count}`,
      ...[0.5, 0.99].map((share) => figure(latencies.percentile(share))),
    ];
  }

  private rateTable(results: readonly (readonly Rate[])[]): string {
    const { setups } = this.options;
    const ratio = (rates: readonly Rate[], base: Setup): string =>
      setups.includes(base) ? figure(medianRatio(rates, results[setups.indexOf(base)]!), 2) : '';
    const rows = results.map((rates, i) => {
      const all = rates.map(({ perSecond }) => perSecond);
      const range = `${figure(Math.min(...all))}–${figure(Math.max(...all))}`;
      return [
        SETUPS[setups[i]!],
        `${figure(median(rates, 'perSecond'))} (${range})`,
        ratio(rates, 'peer'),
        ratio(rates, 'plain'),
      ];
    });
    return markdownTable(['set-up', 'orders/s (range)', 'relative to PostgreSQL', 'relative to no projection'], rows);
  }
}

function reporting({ setup, load }: Line): Load {
  return async (seconds) => {
    const rate = await load(seconds);
    sayResult(`${SETUPS[setup]}: ${figure(rate.perSecond)} orders/s`);
    return rate;
  };
}

/** @param program the file dist/cli/ledger-node.js of a checkout */
function versionOf(program: string): Pick<ShopOptions, 'program' | 'clientClass'> {
  return { program, clientClass: buildIn(join(program, '../../..')).LedgerClient };
}
