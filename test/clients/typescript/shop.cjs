'use strict';

/** A user's program. The test passes it the package, loaded in one of several ways. */
module.exports = async function runShop({ decodeLedgerRecord, LedgerClient, LedgerError }, address, ledger) {
  const client = await LedgerClient.connect({ addresses: [address], timeoutMs: 120_000 });
  const [bank, anna] = [`${ledger}:bank`, `${ledger}:anna`];
  await client.createLedgers([{ code: ledger, scale: 2 }]);
  await client.openAccounts([
    { name: bank, ledger, minBalance: null },
    { name: anna, ledger },
  ]);
  // protobuf.js rounds such an integer if a bundler has left out the package `long`.
  const userData = 2n ** 64n - 1n;
  const paid = await client.transfer({ debitAccount: bank, creditAccount: anna, amount: '0.5', userData });
  const refused = await client
    .transfer({ debitAccount: anna, creditAccount: bank, amount: '1' })
    .catch((thrown) => thrown);
  const error = await client.balance('nobody').catch((thrown) => thrown);
  const report = {
    results: [paid.result, refused.result],
    posted: (await client.balance(anna)).posted,
    userData: decodeLedgerRecord((await client.consume(paid.offset)).value).fields.user_data,
    reason: error instanceof LedgerError && error.reason,
  };
  await client.close();
  console.log(JSON.stringify(report));
};
