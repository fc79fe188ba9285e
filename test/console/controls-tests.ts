/** Freezes, spending limits, forced transfers, open holds, labels and events. The tests build on each other. */
import { untilLoaded } from './browser';
import { activate, enter, untilFocused } from './keyboard';
import {
  button,
  checkPage,
  client,
  cluster,
  field,
  heading,
  link,
  MARKUP,
  page,
  posted,
  reviewAndConfirm,
  row,
  table,
  TIMEOUT_MS,
  visit,
} from './session';

const WALLET = 'customers:w81:cash';
export const FORCE = 'Force it, ignoring limits and freezes';
const TO_BANK = { debitAccount: WALLET, creditAccount: 'bank:eur' };

const limits = async () => (await client.account(WALLET)).account.spendingLimits;

async function save(): Promise<void> {
  await activate(button('Save'));
  await page.getByRole('dialog').waitFor({ state: 'detached' });
}

function accountControls(): void {
  test('spending limits are set, and show what the open holds have left', async () => {
    // In this zone, midnight is hours away.
    const zone = (new Date().getUTCHours() + 6) % 24 < 12 ? 'Etc/GMT+12' : 'Etc/GMT+1';
    await client.openAccounts([{ name: WALLET, ledger: 'EUR' }]);
    await client.transfer({ id: 'load-1', debitAccount: 'bank:eur', creditAccount: WALLET, amount: '100' });
    await visit(`accounts/${WALLET}`);
    await activate(button('Limit spending'));
    await enter(field('Amount 1'), '80');
    await enter(field('Payments 1'), '9');
    await enter(field('Time zone 1'), 'Mars\n');
    await page.getByRole('alert').filter({ hasText: 'time_zone' }).waitFor();
    await field('Time zone 1').fill(zone);
    await activate(button('Add a limit'));
    await untilFocused(field('Amount 2'));
    await page.keyboard.type('70');
    await enter(field('Period 2'), 'T');
    await save();
    await client.hold({ id: 'auth-1', ...TO_BANK, amount: '60' });
    await client.void('auth-1', { amount: '10' });
    await client.hold({ id: 'auth-2', ...TO_BANK, amount: '40' });
    await visit('transfers/auth-2');
    await page.getByText('would have exceeded one of its spending limits').waitFor();
    await visit(`accounts/${WALLET}`);
    await row(/^Per day .* UTC 80.00 EUR 9 payments 30.00 EUR 8 payments$/).waitFor();
    await row(/^Per transaction 70.00 EUR/).waitFor();
    expect(await table('Open holds').locator('tbody tr').allInnerTexts()).toEqual([
      expect.stringMatching(/^auth-1\s+Outgoing\s+bank:eur\s+Never\s+50.00 EUR/),
    ]);
  });

  test('one spending limit is removed, and the other keeps its usage', async () => {
    const [daily] = (await limits())!;
    await activate(button('Limit spending'));
    expect(await field('Period 2').inputValue()).toBe('transaction');
    await field('Amount 2').clear();
    await save();
    expect(await limits()).toEqual([daily]);
  });

  test('a frozen account refuses a payment unless it is forced, and is then listed as overdrawn', async () => {
    await activate(button('Freeze'));
    await save();
    await heading(`${WALLET} Debits frozen`);
    await activate(button('New payment'));
    await enter(field('Amount'), '20');
    await enter(field('To account'), 'bank:eur\n');
    await page.getByText('Debit account frozen.').waitFor();
    await activate(button('Back'));
    await enter(field('Amount'), '75');
    await activate(field(FORCE), 'Space');
    await activate(button('Review'));
    await page.getByText(`This leaves ${WALLET} overdrawn.`).waitFor();
    await activate(button('Confirm'));
    await heading('75.00 EUR Succeeded Forced');
    await visit('accounts?ledger=EUR');
    await activate(button('Overdrawn'));
    await row(/Debits frozen Overdrawn −25.00 EUR 25.00 EUR$/).waitFor();
    expect(await page.getByRole('row').count()).toBe(2);
    await activate(link(WALLET));
    await row(/Forced payment.*−75.00 EUR/).waitFor();
  });
}

function forcedFollowUps(): void {
  test('a forced capture exceeds its hold, and a forced refund takes back money that was spent', async () => {
    for (const [id, action, amount] of [
      ['auth-1', 'Capture', '55'],
      ['load-1', 'Refund', '20'],
    ] as const) {
      await visit(`transfers/${id}`);
      await activate(button(action));
      await enter(field('Amount in EUR'), amount);
      await activate(field(FORCE), 'Space');
      await reviewAndConfirm();
      await page.locator('.timeline li', { hasText: new RegExp(`Forced.*${amount}.00 EUR`) }).waitFor();
    }
    expect(await posted(WALLET)).toBe('-50.00');
  });

  test('an expired hold is captured once', async () => {
    await client.hold({ id: 'auth-3', ...TO_BANK, amount: '5', timeoutMs: 1, force: true });
    await cluster
      .node(0)
      .until('the expiry', TIMEOUT_MS, async () => (await client.getTransfer('auth-3')).hold?.status === 'expired');
    await visit('transfers/auth-3');
    await activate(button('Capture late'));
    const amount = field('Amount in EUR');
    expect([await amount.inputValue(), await amount.getAttribute('required')]).toEqual(['5.00', '']);
    await activate(field(FORCE), 'Space');
    await reviewAndConfirm();
    await heading('5.00 EUR Captured');
    expect([await posted(WALLET), await button('Capture late').count()]).toEqual(['-55.00', 0]);
  });
}

function labelsAndEvents(): void {
  test('labels are set and deleted on all transfers of a transaction', async () => {
    const to = [WALLET, 'income:fees'].map((account) => ({ account, share: '50%' }));
    const labels = { draft: 'yes', note: MARKUP };
    await client.send({ id: 'parcel', amount: '8', from: [{ account: 'bank:eur' }], to, labels, pending: true });
    await visit('transactions/parcel');
    await activate(button('Change labels'));
    await enter(field('Labels to set'), 'status=sent');
    await activate(field('Delete draft=yes'), 'Space');
    await save();
    await link('status sent').waitFor();
    const { transfers } = await client.getTransaction('parcel');
    expect(transfers.map((transfer) => transfer.labels)).toEqual(Array(2).fill({ note: MARKUP, status: 'sent' }));
  });

  test("an account's events are listed, filtered by type, and lead to their requests", async () => {
    await visit(`accounts/${WALLET}`);
    await activate(link('View events'));
    await loadAllEvents();
    for (const name of [
      /account.updated spending limits 80.00 and 9 payments per day, 70.00 per transaction/,
      /transfer.voided .* 10.00 EUR released$/,
      /account.updated frozen debits/,
      /Forced transfer.captured .* 55.00 EUR moved$/,
      /^parcel .*transaction.held .*onerror.* 8.00 EUR held$/,
      /^parcel .*transaction.labelled status sent deleted draft/,
    ])
      await row(name).waitFor();
    await field('Type').selectOption('transfer.refused');
    await loadAllEvents();
    expect(await page.locator('tbody tr').allInnerTexts()).toEqual([
      expect.stringMatching(/^auth-2\s*Spending limit exceeded[^]*40.00 EUR/),
    ]);
    await activate(link('auth-2'));
    await heading('40.00 EUR Refused');
  });
}

function walletPages(): void {
  test.each(['', 'transactions', `accounts/${WALLET}`, `events?account=${WALLET}`])(
    'the page "%s" is accessible in light and dark, and fits on a phone',
    checkPage,
  );

  test.each([
    ['', 'Latest transactions', 2],
    ['transactions?account=income:fees', 'Transactions', 2],
    ['events?type=transfer.posted', 'Events', 2],
    ['accounts/expenses:bonuses', 'Statement', 1],
  ])('on a phone, the list of "%s" begins on the first screen, with its accounts', async (route, name, accounts) => {
    await page.setViewportSize({ width: 390, height: 760 });
    await visit(route);
    const first = table(name).locator('tbody tr').first();
    expect((await first.boundingBox())!.y).toBeLessThan(720);
    expect(await first.locator('a.account:visible').count()).toBe(accounts);
  });
}

/** A busy node ends its pages early, so their number varies. */
export async function loadAllEvents(): Promise<void> {
  await heading('Events');
  await untilLoaded(page);
  const more = page.locator('.card-foot button');
  for (let pages = 0; (await more.count()) > 0; pages++) {
    expect(pages).toBeLessThan(100);
    await more.click();
    await button('Working…').waitFor({ state: 'detached' });
  }
}

export const CONTROLS = [accountControls, forcedFollowUps, labelsAndEvents, walletPages];
