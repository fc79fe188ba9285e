import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { reportSkipped } from '../support/optional-tests';
import { CHROMIUM, HEADLESS_SHELL, openBrowser } from './browser';

const PATIENCE = 120_000;

/** Starts the program that `./scripts/quickstart` runs once everything is installed and built. */
async function startQuickstart() {
  const quickstart = spawn(process.execPath, ['scripts/run/quickstart.mjs'], { stdio: ['ignore', 'pipe', 'inherit'] });
  let said = '';
  await new Promise<void>((resolve, reject) => {
    quickstart.once('exit', () => reject(new Error(`The quickstart has ended:\n${said}`)));
    quickstart.stdout.on('data', (part) => {
      said += part;
      if (said.includes('Ctrl-C')) resolve();
    });
  });
  return { quickstart, url: /node-1 .* HTTP (\S+)/.exec(said)![1] };
}

let quickstart, url;

beforeAll(async () => {
  ({ quickstart, url } = await startQuickstart());
});

afterAll(async () => {
  if (quickstart?.kill('SIGTERM')) await once(quickstart, 'exit');
});

test('the address that the quickstart prints knows the balance of Bob', async () => {
  const response = await fetch(new URL('/api/v1/accounts/Bob/balance', url));
  expect(await response.json()).toMatchObject({ posted: '0.50' });
});

async function strangerFindsPayment() {
  const browser = await openBrowser([], HEADLESS_SHELL);
  try {
    const page = await browser.newPage({ reducedMotion: 'reduce', locale: 'en-US' });
    page.setDefaultTimeout(PATIENCE);
    await page.goto(url);
    await page.getByText(/led by node-\d/).waitFor();
    // The search needs the projection, which has caught up once the list shows the payment.
    await page.getByRole('link', { name: 'Bob' }).first().waitFor();
    await page.getByRole('combobox', { name: 'Search' }).fill('Bob');
    await page.keyboard.press('Enter');
    await page.getByRole('heading', { name: 'Bob' }).waitFor();
    const payment = page.getByRole('row').filter({ hasText: 'Alice' });
    expect(await payment.getByRole('cell').last().textContent()).toBe('0.50 USD');
    await payment.getByRole('link').first().click();
    await page.getByRole('link', { name: 'View proof' }).click();
    await page.getByText('in the log that a node has signed').waitFor();
  } finally {
    await browser.close();
  }
}

const TITLE = 'a stranger finds who leads, the payment of Bob and its proof, by links and the search box only';
if (CHROMIUM === undefined) reportSkipped(TITLE, 'there is no Chromium on PATH');
else test(TITLE, strangerFindsPayment);
