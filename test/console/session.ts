/** The cluster and the browser tab that the tests of a file share, and ways to find things on the page. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Browser, type Page } from 'playwright-core';
import { writeMarketplaceData } from '../../src/cli/demo/marketplace-data';
import { LedgerClient } from '../../src/client';
import { ClusterInProcess, STEADY } from '../support/cluster-process';
import { describeUnless } from '../support/optional-tests';
import { start as startPostgres, type TestPostgres } from '../support/postgres';
import { testSize } from '../support/test-size';
import { accessibilityViolations, CHROMIUM, HEADLESS_SHELL, openBrowser, rightEdge, untilLoaded } from './browser';
import { activate } from './keyboard';

export const TIMEOUT_MS = 120_000;
export const MARKUP = '=<img src=x onerror=alert(1)>';
/** An account's page without entries. Each search by role and each check of a dialog reads the whole page. */
export const BANK_PAGE = 'accounts/bank:eur?from=2100-01-01';

export let cluster: ClusterInProcess;
export let client: LedgerClient<'return'>;
export let page: Page;
let postgres: TestPostgres;
let browser: Browser;
let archive: string;
let rootKey: string | undefined;
const errors: string[] = [];

export const urlOf = (node: number): string => `http://${cluster.node(node).addresses.http}/`;
export const button = (name: string) => page.getByRole('button', { name, exact: true }).last();
export const link = (name: string | RegExp) => page.getByRole('link', { name, exact: true }).first();
export const field = (name: string) => page.getByLabel(name, { exact: true }).last();
export const heading = (name: string | RegExp) => page.getByRole('heading', { level: 1, name }).waitFor();
export const row = (name: string | RegExp) => page.getByRole('row', { name }).first();
export const table = (name: string) => page.getByRole('table', { name, exact: true });
export const oneLine = (text: string): string => text.replaceAll(/\s+/g, ' ').trim();
export const textOf = async (selector: string) => oneLine(await page.locator(selector).innerText());
export const posted = async (account: string): Promise<string> => (await client.balance(account)).posted;

export async function visit(route: string): Promise<void> {
  await page.goto(`${urlOf(0)}#/${route}`);
  await untilLoaded(page);
}

export async function api(path: string, body?: object): Promise<any> {
  const response = await fetch(`${urlOf(0)}api/v1/${path}`, body && { method: 'POST', body: JSON.stringify(body) });
  if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
  return response.json();
}

/** With CONSOLE_PICTURES=FOLDER, saves a screenshot. */
export async function picture(name: string, fullPage = false): Promise<void> {
  const folder = process.env['CONSOLE_PICTURES'];
  if (folder) await page.screenshot({ path: `${folder}/${name}.png`, fullPage });
}

/** Opens a page as a new tenant who may read these accounts. From then on, the cluster refuses anonymous callers. */
export async function visitAsTenant(name: string, accounts: readonly string[], route: string): Promise<void> {
  rootKey ??= await client.createAccessKey('root');
  const root = await LedgerClient.connect({
    addresses: cluster.addresses,
    accessToken: rootKey,
    timeoutMs: TIMEOUT_MS,
    refusals: 'return',
  });
  try {
    const key = await root.createAccessKey(name);
    const rules = accounts.map((account) => `p, ${name}, account/${account}, read\n`);
    await root.setAccessPolicy(`p, root, *, admin\n${rules.join('')}`);
    // This page has the console's origin, but does not start the console.
    await page.goto(`${urlOf(0)}healthz`);
    await page.evaluate(`sessionStorage.setItem('token', ${JSON.stringify(key)})`);
  } finally {
    await root.close();
  }
  await visit(route);
}

export async function reviewAndConfirm(): Promise<void> {
  await activate(button('Review'));
  await activate(button('Confirm'));
  await page.getByRole('dialog').waitFor({ state: 'detached' });
}

export async function download(label: string): Promise<string> {
  const [file] = await Promise.all([page.waitForEvent('download'), button(label).press('Enter')]);
  return readFileSync(await file.path(), 'utf8');
}

export async function closeLastMonth(): Promise<void> {
  const now = new Date();
  await client.accounting.closePeriod('EUR', Date.UTC(now.getUTCFullYear(), now.getUTCMonth()) * 1000);
}

/** Checks that a page is accessible in light and dark, and fits on a phone. */
export async function checkPage(route: string): Promise<void> {
  await page.setViewportSize({ width: 1280, height: 800 });
  await page.emulateMedia({ colorScheme: 'light' });
  await visit(route);
  if (route.startsWith('log')) await row(/OK$/).waitFor();
  expect(await page.locator('.failure').allTextContents()).toEqual([]);
  expect(await accessibilityViolations(page)).toEqual([]);
  await page.setViewportSize({ width: 360, height: 640 });
  await page.emulateMedia({ colorScheme: 'dark' });
  expect(await accessibilityViolations(page)).toEqual([]);
  expect(await rightEdge(page)).toBe(360);
}

interface Layout {
  readonly nodes?: number;
  /** The nodes that get a process of their own, because the tests kill or suspend them. */
  readonly processes?: readonly number[];
  /** Each partition costs a projection, so the default is one, except at night. */
  readonly partitions?: number;
  /** The days of demo data. */
  readonly days?: number;
  readonly flags?: readonly string[];
}

async function startAll(layout: Layout): Promise<void> {
  const { nodes = 1, processes = [], partitions = testSize(1, 4), days = 7, flags: more = [] } = layout;
  postgres = await startPostgres();
  archive = mkdtempSync(join(tmpdir(), 'ledger-console-archive-'));
  // At the default rate of heartbeats, the idle cluster would use as much processor time as the browser.
  const timing = [...STEADY, '--heartbeat-interval', '500ms'];
  const flags = [
    ...timing,
    '--partitions',
    String(partitions),
    '--webhook-allow',
    '127.0.0.1',
    '--archive-url',
    archive,
    ...more,
  ];
  cluster = await ClusterInProcess.start({ nodes, processes, databases: [postgres.url, 'off', 'off'], flags });
  client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: TIMEOUT_MS, refusals: 'return' });
  await writeMarketplaceData(client, days);
  await client.createStream('orders', 2);
  browser = await openBrowser([], HEADLESS_SHELL);
  // Without a GPU, the animation of the placeholders takes processor time from the nodes.
  // The headless shell would report the locale POSIX as a language tag that `Intl` refuses.
  page = await browser.newPage({ reducedMotion: 'reduce', locale: 'en-US' });
  page.setDefaultTimeout(TIMEOUT_MS);
  page.on('pageerror', (error) => errors.push(error.message));
  page.on('dialog', (dialog) => errors.push(`a native dialog: ${dialog.message()}`));
  page.on('console', (message) => message.text().includes('Content Security Policy') && errors.push(message.text()));
}

async function stopAll(): Promise<void> {
  await browser?.close();
  await client?.close();
  await cluster?.close();
  await postgres?.stop();
  if (archive) rmSync(archive, { recursive: true, force: true });
  expect(errors).toEqual([]);
}

async function resetTab(): Promise<void> {
  await page.goto('about:blank');
  await page.setViewportSize({ width: 1280, height: 720 });
  await page.emulateMedia({ colorScheme: 'light' });
}

/**
 * Runs tests in Chromium, on a new cluster with the demo data. The subjects share that cluster and run in order. Each
 * begins with an empty tab, and the groups of tests within it build on each other.
 */
export function describeConsole(
  title: string,
  subjects: Readonly<Record<string, readonly (() => void)[]>>,
  layout: Layout = {},
): void {
  describeUnless(CHROMIUM ? undefined : 'there is no Chromium on PATH', title, () => {
    beforeAll(() => startAll(layout));
    afterAll(stopAll);
    describe.each(Object.entries(subjects))('%s', (_, groups) => {
      beforeAll(resetTab);
      for (const define of groups) define();
    });
  });
}
