const { startLedger } = require('ledger-node/embedded');
const { Shop } = require('./shop');

let ledger, shop;

beforeAll(async () => {
  ledger = await startLedger({ inMemory: true });
  shop = new Shop(ledger.client);
  await ledger.client.openAccounts([
    { name: 'bank', ledger: 'USD', minBalance: null },
    { name: 'wallets:u17', ledger: 'USD' },
    { name: 'shop:sales', ledger: 'USD' },
  ]);
  await ledger.client.transfer({ debitAccount: 'bank', creditAccount: 'wallets:u17', amount: '20.00' });
});
afterAll(() => ledger.stop());

test('an order is paid once, however often it is sent', async () => {
  expect(await shop.sell('order-1', 'u17', '12.50')).toBe(true);
  expect(await shop.sell('order-1', 'u17', '12.50')).toBe(true);
  expect((await ledger.client.balance('shop:sales')).posted).toBe('12.50');
});

test('nobody spends more than they have', async () => {
  expect(await shop.sell('order-2', 'u17', '7.51')).toBe(false);
  expect((await ledger.client.balance('wallets:u17')).posted).toBe('7.50');
});
