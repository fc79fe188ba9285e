/** The program of `./scripts/console-speed`: measures every page of the console on a node with a large history. */
import { parseArgs } from 'node:util';
import { type LargeHistory, withLargeHistory } from '../../bench/large-history/large-history';
import { buyer, FEES } from '../../bench/large-history/marketplace';
import { start as startPostgres } from '../support/postgres';
import { openBrowser, untilLoaded } from './browser';

const DAY_MS = 86_400_000;
const OPTIONS = {
  accounts: { type: 'string', default: '1000000' },
  transfers: { type: 'string', default: '10000000' },
  rounds: { type: 'string', default: '7' },
  keep: { type: 'string' },
  postgres: { type: 'string' },
} as const;

/**
 * Returns the pages to measure, each with its title, its route after `#/`, a selector for the content to wait for, and
 * the text to search for, if any.
 */
function pagesOf({ order, to }: LargeHistory) {
  const day = (daysBefore: number) => new Date(to / 1_000 - daysBefore * DAY_MS).toISOString().slice(0, 10);
  const rows = 'main tbody tr';
  return [
    ['home, latest transactions', '', `${rows}:nth-child(5)`],
    ['home, totals and volume', '', 'main .stats ~ .columns canvas'],
    ['search for an id', 'nothing', '#matches li', order],
    ['search for part of a name', 'nothing', '#matches li', '777:pay'],
    ['account tree', 'accounts', rows],
    ['account list', 'accounts?view=list', `${rows}:nth-child(100)`],
    ['account of a buyer', `accounts/${encodeURIComponent(buyer(1))}`, rows],
    ['account with a third of all transfers', `accounts/${encodeURIComponent(FEES)}`, rows],
    ['transactions', 'transactions', `${rows}:nth-child(100)`],
    ['transactions that were refused', 'transactions?result=refused', rows],
    ['transactions that are holds', 'transactions?kind=pending', rows],
    ['transactions with a rare label', `transactions?label=order%3D${order}`, rows],
    ['transactions with a common label', 'transactions?label=channel%3Dweb', rows],
    ['transactions of an earlier month', `transactions?from=${day(60)}&to=${day(30)}`, rows],
    ['transactions above an amount', 'transactions?min=400&amounts=transfers', rows],
    ['transfer', `transfers/${order}`, 'main dl'],
    ['proof', `transfers/${order}/proof`, 'main dl'],
    ['trial balance', 'books/trial-balance', rows],
    ['trial balance of the last 30 days', `books/trial-balance?from=${day(30)}&to=${day(0)}`, rows],
    ['balance sheet of a month ago', `books/balance-sheet?to=${day(30)}`, rows],
    ['income statement', 'books/income', rows],
    ['log', 'log', `${rows}:nth-child(10)`],
    ['cluster', 'cluster', 'main table'],
  ];
}

/** Runs in the browser. Resolves to the milliseconds until the page is drawn. */
function timePage([place, content, search]) {
  return new Promise((resolve, reject) => {
    const startedAt = performance.now();
    const look = () => {
      const took = performance.now() - startedAt;
      if (document.querySelector(content) !== null) resolve(took);
      else if (took > 20_000)
        reject(new Error(`${place} was not drawn within 20 s: ${document.querySelector('main').textContent}`));
      else requestAnimationFrame(look);
    };
    location.hash = `#/${place}`;
    if (search !== undefined) {
      const input = document.querySelector<HTMLInputElement>('[role=search] input')!;
      input.value = search;
      input.dispatchEvent(new Event('input'));
    }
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

/** The box keeps its last matches until it has been empty for longer than its pause after typing. */
async function clearSearch(page) {
  await page.getByRole('combobox', { name: 'Search' }).fill('');
  await page.waitForTimeout(400);
}

async function measure(history: LargeHistory, page, rounds: number) {
  const table = [];
  for (const [title, ...target] of pagesOf(history)) {
    const drawn = [];
    const requests = new Map();
    for (let round = 0; round < rounds; round++) {
      // Visit a page without tables, figures or lists first, so that old content cannot match the selector.
      await page.evaluate(() => (location.hash = '#/nothing'));
      await page.getByText('There is no such page').waitFor();
      await page.evaluate(requestsSince);
      drawn.push(await page.evaluate(timePage, target));
      await untilLoaded(page);
      if (target[2] !== undefined) await clearSearch(page);
      for (const [url, duration] of await page.evaluate(requestsSince)) {
        const path = new URL(url).pathname.replace('/api/v1', '').replace(/^(\/(?:accounts|transfers))\/[^/]+/, '$1/…');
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

export async function main(args: string[]) {
  const { values } = parseArgs({ args, options: OPTIONS });
  if (values.keep !== undefined && values.postgres === undefined) throw new Error('--keep needs --postgres.');
  const server = values.postgres === undefined ? await startPostgres() : undefined;
  const options = {
    keep: values.keep,
    postgres: values.postgres ?? server?.url,
    sizes: { transfers: Number(values.transfers), accounts: Number(values.accounts), statements: [] },
    signal: new AbortController().signal,
    onStep: (name: string) => process.stderr.write(`${name}\n`),
  };
  try {
    await withLargeHistory(options, async (history) => {
      const browser = await openBrowser();
      try {
        const page = await browser.newPage();
        await page.goto(`http://${history.node.addresses.http}/`);
        await untilLoaded(page);
        print(await measure(history, page, Number(values.rounds)));
      } finally {
        await browser.close();
      }
    });
    return 0;
  } finally {
    await server?.stop();
  }
}
