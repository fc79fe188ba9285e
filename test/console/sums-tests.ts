/** The sums by label and the whole trial balance in the console. The tests build on each other. */
import { rightEdge } from './browser';
import {
  button,
  checkPage,
  client,
  download,
  field,
  link,
  MARKUP,
  oneLine,
  page,
  picture,
  table,
  urlOf,
  visit,
  visitAsTenant,
} from './session';

const PHONE = { width: 360, height: 740 };
const SUMS = 'books/sums?ledger=NOK&pattern=sales:*&labels=product';
const MANY = 103;

const stats = async () => oneLine(await page.locator('.stats').innerText());
const rowsOf = async (name: string) => (await table(name).locator('tbody tr').allInnerTexts()).map(oneLine);

async function pay(id: string, from: string, to: string, amount: string, day: string, product?: string): Promise<void> {
  const transfer = {
    id,
    ledger: 'NOK',
    debitAccount: from,
    creditAccount: to,
    amount,
    effectiveTime: `${day}T12:00:00Z`,
  };
  const { result } = await client.transfer({ ...transfer, ...(product !== undefined && { labels: { product } }) });
  expect(result).toBe('ok');
}

/** Returns the sum of the listed changes in pence. */
async function listedChange(): Promise<number> {
  const changes = await table('Transfers').locator('tbody .amount').allInnerTexts();
  return changes.reduce((sum, text) => sum + Number(text.replace('−', '-').replaceAll(/[^\d-]/g, '')), 0);
}

function sums(): void {
  beforeAll(async () => {
    await client.createLedgers([{ code: 'NOK', scale: 2, autoOpen: true, defaultMinBalance: null }]);
    await pay('pro', 'cards', 'sales:web', '50', '2026-05-02', 'pro');
    await pay('moved', 'sales:web', 'sales:app', '7', '2026-05-03', 'pro');
    await pay('refund', 'sales:app', 'cards', '10', '2026-05-05', 'pro');
    await pay('markup', 'sales:web', 'cards', '12', '2026-05-05', MARKUP);
    await pay('empty', 'cards', 'sales:web', '3', '2026-05-09', '');
    await pay('bare', 'cards', 'sales:app', '5', '2026-05-09');
    await client.hold({ ledger: 'NOK', debitAccount: 'cards', creditAccount: 'sales:web', amount: '99' });
    await Promise.all(
      Array.from({ length: MANY }, (_, i) => pay(`s${i}`, 'cards', `sales:${i % 9}`, '1', '2026-06-01', 'basic')),
    );
    await client.accounting.closePeriod('NOK', '2026-06-01', { accept: ['uncovered_accounts'] });
    await client.labelTransfer('pro', { product: 'basic' });
  });

  test('the table and the chart have each month and label, as text', async () => {
    await visit('books/sums?ledger=NOK');
    await field('Accounts').fill('sales:*');
    await field('Sum by labels').fill('product');
    await field('Sum by labels').press('Enter');
    await link('Jun 2026 · basic').waitFor();
    expect(await rowsOf('Sums')).toEqual([
      'May 2026 (empty) 1 0.00 NOK 3.00 NOK 3.00 NOK',
      expect.stringMatching(/^May 2026 =<img src=x onerror=alert\(1\)> 1 12.00 NOK 0.00 NOK .12.00 NOK$/),
      'May 2026 pro 3 17.00 NOK 57.00 NOK 40.00 NOK',
      'May 2026 (no label) 1 0.00 NOK 5.00 NOK 5.00 NOK',
      'Jun 2026 basic 103 0.00 NOK 103.00 NOK 103.00 NOK',
    ]);
    expect(await stats()).toBe('Change 139.00 NOK Debits 29.00 NOK Credits 168.00 NOK Transfers 109');
    expect(await page.locator('.bars li').count()).toBe(5);
    await picture('sums');
  });

  test.each([
    ['May 2026 · pro', ['refund', 'moved', 'moved', 'pro'], 4_000],
    ['May 2026 · (empty)', ['empty'], 300],
    ['May 2026 · (no label)', ['bare'], 500],
    [`May 2026 · ${MARKUP}`, ['markup'], -1_200],
  ])('the row %s links to exactly its transfers', async (title, ids, change) => {
    await visit(SUMS);
    await link(title).click();
    await page.getByRole('heading', { name: `sales:*: ${title}` }).waitFor();
    expect(await table('Transfers').locator('.id a').allInnerTexts()).toEqual(ids);
    expect(await listedChange()).toBe(change);
    if (ids.length === 1) return;
    expect(await stats()).toBe('Change 40.00 NOK Debits 17.00 NOK Credits 57.00 NOK Transfers 3');
    expect((await rowsOf('Transfers')).at(-1)).toMatch(/^2 May 2026.* pro sales:web cards \+50.00 NOK$/);
    await picture('entries');
  });
}

function pagesAndLayout(): void {
  test('the pages of a row keep their moment, and have each transfer once', async () => {
    const path = `${urlOf(0)}api/v1/sums/entries?ledger=NOK&pattern=sales:*&sum_by=month&values=["2026-06"]&page_size=40`;
    const ids: string[] = [];
    for (let token = '', i = 0; i === 0 || (token !== '' && i < 5); i++) {
      const body: any = await (await fetch(`${path}&page_token=${token}`)).json();
      expect(body.total).toMatchObject({ count: MANY, change: '103.00' });
      ids.push(...body.entries.map(({ id }: { id: string }) => id));
      token = body.next_page_token;
      await pay(`late${i}`, 'cards', 'sales:web', '1', '2026-06-01', 'late');
    }
    expect(ids.sort()).toEqual(Array.from({ length: MANY }, (_, i) => `s${i}`).sort());
    expect((await fetch(path.replace('["2026-06"]', '[1]'))).status).toBe(400);
    await visit(SUMS);
    await link('Jun 2026 · basic').click();
    await button('Load more').click();
    // The button has another text while it loads, so only the last row shows that the page has arrived.
    await table('Transfers')
      .locator('tbody tr')
      .nth(MANY - 1)
      .waitFor();
    expect(await button('Load more').count()).toBe(0);
    expect(await listedChange()).toBe(MANY * 100);
  });

  test('days are drawn over time, and the pages are accessible and fit on a phone', async () => {
    await visit('books/sums?ledger=NOK&pattern=sales&subaccounts=true&period=day&to=2026-05-31');
    await page.getByRole('img', { name: 'Change per day' }).waitFor();
    expect(await rowsOf('Sums')).toHaveLength(4);
    await picture('days');
    await checkPage(SUMS);
    await page.locator('.bars').scrollIntoViewIfNeeded();
    await picture('sums-phone');
  });
}

function trialBalance(): void {
  test('a trial balance that is too large for a report is downloaded whole', async () => {
    await visit('books/trial-balance?ledger=NOK&to=2026-12-31');
    const small = await download('Export CSV');
    await page.route(/trial-balance.*ledger=NOK$/, (route) =>
      route.fulfill({ status: 400, json: { code: 'report_too_large', message: 'Too many rows.' } }),
    );
    const [streamed] = await Promise.all([download('Export CSV'), page.waitForRequest(/format=csv/)]);
    expect(streamed).toBe(small);
    expect(await download('CSV with labels')).toMatch(/^name,.*,closing,ledger,description,labels,period,line\ncards,/);
    await page.unrouteAll({ behavior: 'wait' });
  });
}

export function sumsOfTenant(): void {
  test('a tenant on a phone sums its own account, and no other', async () => {
    await page.setViewportSize(PHONE);
    await visitAsTenant('app', ['NOK/sales:app'], 'books/sums?ledger=NOK&pattern=sales:app&labels=product&period=none');
    await link('pro').click();
    await table('Transfers').waitFor();
    expect(await listedChange()).toBe(-300);
    expect(await rightEdge(page)).toBe(PHONE.width);
    await picture('tenant-entries');
    await visit(`${SUMS}&row=${encodeURIComponent('["2026-05","pro"]')}`);
    await page.getByText('You do not have the permission to see this').waitFor();
  });
}

export const SUMS_BY_LABEL = [sums, pagesAndLayout, trialBalance];
