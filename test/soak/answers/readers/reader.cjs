/** Reads everything with the client in the working directory; see released-readers.ts. */
const { join } = require('node:path');
const { LedgerClient } = require(join(process.cwd(), 'dist/client'));

async function main(address, accessToken, ...accounts) {
  const client = await LedgerClient.connect({ addresses: [address], accessToken, timeoutMs: 180_000 });
  for (let page; page?.hasMore !== false;) {
    page = await client.events.list({ after: page?.nextCursor });
    for (const { id } of page.events) console.log('event', id);
  }
  for await (const { account } of client.iterateAccounts()) console.log('account', account.name);
  for await (const { id } of client.iterateTransfers({ results: ['any'] })) console.log('transfer', id);
  for (const account of accounts) {
    for await (const { id } of client.iterateHolds(account)) console.log('hold', id);
    for await (const { entry } of client.iterateTransfers({ account })) console.log('change', entry.change);
    await client.accounting.statement?.(account, { group: 'transaction', pageSize: 1_000 });
  }
  await client.close();
}

main(...process.argv.slice(2));
