import { execFile } from 'node:child_process';
import { resolve } from 'node:path';
import { promisify } from 'node:util';

/** This runs as a separate program, because the projection's process needs the built files. */
const PROGRAM = `
  require(process.argv[1]).startLedger({ inMemory: true, databaseUrl: 'embedded', dev: true }).then(async ({ client, stop }) => {
    const ledgers = await client.sql('SELECT code FROM ledgers');
    await client.transfer({ debitAccount: 'a', creditAccount: 'b', amount: '1', ledger: 'USD' });
    const balances = await client.sql('SELECT posted FROM account_balances WHERE account = $1', { parameters: ['b'] });
    console.log(JSON.stringify([ledgers.rows, balances.rows]));
    await stop();
  });`;

test('startLedger with the embedded database resolves when SQL works', async () => {
  const embedded = resolve(__dirname, '../../dist/embedded');
  const { stdout } = await promisify(execFile)(process.execPath, ['-e', PROGRAM, embedded]);
  expect(JSON.parse(stdout)).toEqual([[['USD']], [['1.00']]]);
}, 600_000);
