/** The program of `./scripts/console-speed`: fills a node with transfers, and measures every page of the console on it. */
import { parseArgs } from 'node:util';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '../../src/bench/free-ports';
import { NodeProcess } from '../../src/bench/node-process';
import { Workload } from '../../src/bench/load/workload';
import { start as startPostgres } from '../support/postgres';
import { openBrowser } from './browser';

const ROWS_PER_BATCH = 8_190;
const STEP_SECONDS = 5;
const PATIENCE = 1_800_000;

const { values } = parseArgs({
  options: {
    accounts: { type: 'string', default: '1000000' },
    transfers: { type: 'string', default: '10000000' },
    rounds: { type: 'string', default: '15' },
  },
});
const TRANSFERS = Number(values.transfers);
const ROUNDS = Number(values.rounds);
const say = (text) => process.stderr.write(`${text}\n`);

async function fill(node, signal) {
  const workload = await Workload.prepare({
    addresses: [node.addresses.rpc],
    accounts: Number(values.accounts),
    signal,
    timeoutMs: PATIENCE,
  });
  try {
    for (let done = 0; done < TRANSFERS;) {
      const load = { rowsPerBatch: ROWS_PER_BATCH, streams: 1, inFlight: 4, seconds: STEP_SECONDS };
      done += (await workload.packedRows(load)).items;
      say(`${done} transfers`);
    }
  } finally {
    await workload.close();
  }
}

async function ask(node, path) {
  return (await fetch(`http://${node.addresses.http}${path}`)).json();
}

async function untilRowsAreThere(node) {
  let said = 0;
  await node.until('the rows in Postgres', PATIENCE, async () => {
    const { projection } = await ask(node, '/api/v1/cluster');
    if (Date.now() - said > STEP_SECONDS * 1_000) {
      said = Date.now();
      say(`${projection.lag_records} records are not yet in Postgres`);
    }
    return projection.state === 'running' && projection.lag_records === 0;
  });
}

/**
 * Returns the pages to measure, each with its title, its route after `#/`, and a selector for the content to wait for.
 */
async function pagesOf(node) {
  const { accounts } = await ask(node, '/api/v1/accounts?page_size=1');
  const { transfers } = await ask(node, '/api/v1/transfers?newest_first=true&page_size=1');
  return [
    ['home', '', 'tbody tr:nth-child(5)'],
    ['home, with totals and volume', '', '.stats ~ .columns canvas'],
    ['account tree', 'accounts', 'tbody tr'],
    ['account list', 'accounts?view=list', 'tbody tr:nth-child(100)'],
    ['account', `accounts/${encodeURIComponent(accounts[0].name)}`, 'tbody tr'],
    ['transactions', 'transactions', 'tbody tr:nth-child(100)'],
    ['transfer', `transfers/${transfers[0].request_id}`, 'dl'],
    ['proof', `transfers/${transfers[0].request_id}/proof`, 'dl'],
    ['trial balance', 'books/trial-balance', 'tbody tr'],
    ['log', 'log', 'tbody tr:nth-child(10)'],
    ['cluster', 'cluster', 'table'],
  ];
}

/** Runs in the browser. Resolves to the milliseconds until the page is drawn. */
function timePage([place, content]) {
  return new Promise((resolve, reject) => {
    const startedAt = performance.now();
    const look = () => {
      const took = performance.now() - startedAt;
      if (document.querySelector(`main ${content}`) !== null) resolve(took);
      else if (took > 20_000)
        reject(new Error(`${place} was not drawn within 20 s: ${document.querySelector('main').textContent}`));
      else requestAnimationFrame(look);
    };
    location.hash = `#/${place}`;
    // The page is re-rendered only after this turn of the event loop.
    requestAnimationFrame(look);
  });
}

/** Runs in the browser. Returns the requests made since the last call, each with its duration in milliseconds. */
function requestsSince() {
  const found = performance.getEntriesByType('resource').map(({ name, duration }) => [name, duration]);
  performance.clearResourceTimings();
  return found;
}

function median(numbers) {
  return [...numbers].sort((a, b) => a - b)[Math.floor(numbers.length / 2)] ?? Number.NaN;
}

async function measure(node, page) {
  const table = [];
  for (const [title, place, content] of await pagesOf(node)) {
    const drawn = [];
    const requests = new Map();
    for (let round = 0; round < ROUNDS; round++) {
      // Visit a page without tables, figures or lists first, so that old content cannot match the selector.
      await page.evaluate(() => (location.hash = '#/nothing'));
      await page.getByText('There is no such page').waitFor();
      await page.evaluate(requestsSince);
      drawn.push(await page.evaluate(timePage, [place, content]));
      await page.waitForLoadState('networkidle');
      for (const [url, duration] of await page.evaluate(requestsSince)) {
        const path = decodeURIComponent(new URL(url).pathname).replace(/\/(bench:|[0-9a-f-]{36})[^/]*/, '/…');
        requests.set(path, [...(requests.get(path) ?? []), duration]);
      }
    }
    table.push([title, median(drawn), [...requests].map(([path, times]) => [path, median(times)])]);
  }
  return table;
}

function print(table) {
  process.stdout.write('| page | drawn after | its requests |\n| --- | ---: | --- |\n');
  for (const [title, drawn, requests] of table) {
    const list = requests.map(([path, millis]) => `\`${path}\` ${millis.toFixed(0)} ms`).join(', ');
    process.stdout.write(`| ${title} | ${drawn.toFixed(0)} ms | ${list} |\n`);
  }
}

export async function main() {
  const folder = mkdtempSync(join(tmpdir(), 'ledger-console-speed-'));
  const postgres = await startPostgres();
  const [rpc, gossip, http] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const nodeWith = (database) =>
    new NodeProcess('node-1', { rpc, gossip, http }, folder, ['--database-url', database], {
      first: ['--bootstrap'],
      again: [],
    });
  // Fill the ledger without a database first, because the projection catches up much faster in bulk.
  const filling = nodeWith('off');
  const node = nodeWith(postgres.url);
  let browser;
  try {
    filling.start();
    await filling.untilReady(PATIENCE);
    await fill(filling, new AbortController().signal);
    await filling.stop();
    node.start();
    await node.untilReady(PATIENCE);
    await untilRowsAreThere(node);
    browser = await openBrowser();
    const page = await browser.newPage();
    await page.goto(`http://${node.addresses.http}/`);
    await page.getByText(/ led by /).waitFor();
    print(await measure(node, page));
    return 0;
  } finally {
    await browser?.close();
    await Promise.all([filling.kill9(), node.kill9()]);
    await postgres.stop();
    rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
  }
}
