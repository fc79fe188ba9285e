/** The program of `./scripts/console-pictures`: takes the screenshots in docs/pictures from the demo data. */
import { join } from 'node:path';
import { DevNode } from '../support/dev-node';
import { openBrowser, untilLoaded } from './browser';

const FOLDER = join(__dirname, '..', '..', 'docs', 'pictures');

export async function main(): Promise<number> {
  const node = await DevNode.start({ hasDatabase: true, flags: ['--demo'] });
  const url = `http://${node.http}/`;
  const browser = await openBrowser();
  try {
    await node.untilDemoData();
    const body = JSON.stringify({ request_id: 'refund-1234', amount: '5.00' });
    await fetch(`${url}api/v1/transactions/order-1234/reverse`, { method: 'POST', body });
    const page = await browser.newPage({ viewport: { width: 1280, height: 860 } });
    for (const [name, route] of Object.entries({ home: '', transaction: 'transactions/order-1234' })) {
      await page.goto(`${url}#/${route}`);
      await untilLoaded(page);
      await page.getByRole('button', { name: /New payment|Refund/ }).waitFor();
      await page.screenshot({ path: join(FOLDER, `${name}.png`) });
    }
    return 0;
  } finally {
    await browser.close();
    await node.stop();
  }
}
