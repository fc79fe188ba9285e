/** Webhooks in the console. */
import { HttpReceiver } from '../support/http-receiver';
import { client, page, row, visit } from './session';

export function webhooks(): void {
  test('a failing webhook is shown with the reason and its lag', async () => {
    const receiver = new HttpReceiver(() => 503);
    await receiver.listen();
    try {
      await client.createWebhook('shop', receiver.url());
      await client.transfer({
        id: 'for-the-shop',
        debitAccount: 'bank:eur',
        creditAccount: 'income:fees',
        amount: '1234.5',
      });
      await visit('webhooks');
      await row(/^shop .* Failing .*503.* [1-9]\d* Edit$/).waitFor();
    } finally {
      // A paused webhook sends nothing to the port after the receiver has given it up.
      await client.pauseWebhook('shop');
      receiver.close();
    }
    await row(/^shop .* Paused/).waitFor();
  });

  test('a webhook is edited, and keeps what was not changed', async () => {
    const [before] = await client.webhooks();
    await row(/^shop /)
      .getByRole('button', { name: 'Edit' })
      .click();
    await page.getByLabel('Accounts', { exact: true }).fill('income:fees, "Smith, Bob"');
    await page.getByLabel('Batch size').fill('50');
    await page.getByRole('button', { name: 'Save' }).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    expect(await client.webhooks()).toMatchObject([
      { url: before!.url, state: 'paused', batchSize: 50, filter: { accounts: ['income:fees', 'Smith, Bob'] } },
    ]);
  });

  test('an emptied list of a filter is refused until its removal is ticked', async () => {
    await row(/^shop /)
      .getByRole('button', { name: 'Edit' })
      .click();
    const removal = page.getByLabel('Deliver for all accounts');
    await removal.waitFor();
    await page.getByLabel('Accounts', { exact: true }).fill('');
    await page.getByRole('button', { name: 'Save' }).click();
    await page.getByText('Accounts is empty').waitFor();
    await removal.check();
    await page.getByRole('button', { name: 'Save' }).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    expect(await client.webhooks()).toMatchObject([{ batchSize: 50, filter: undefined }]);
  });
}
