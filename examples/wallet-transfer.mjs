// A payment that is applied only once, however often it is sent. The id identifies the order, not the attempt, so a
// retry from this run, a later run or another machine sends the same id and gets the original result.
//
//   node examples/wallet-transfer.mjs [ADDRESS] [ORDER]
import { setTimeout as pause } from 'node:timers/promises';
import { LedgerClient, LedgerError } from '../dist/client/index.js';

const [address = 'localhost:8300', order = 'books-1'] = process.argv.slice(2);
const client = await LedgerClient.connect({ addresses: [address] });

/**
 * Retries one payment until the ledger decides, and throws a refusal such as `insufficient_funds`. Without a decision,
 * the payment may have been applied, so it is safe to retry only with the same id.
 * @param {{ id: string, debitAccount: string, creditAccount: string, amount: string }} payment
 */
async function pay(payment) {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await client.transfer(payment, { timeoutMs: 2_000 });
    } catch (error) {
      const isTransient = error instanceof LedgerError && ['UNAVAILABLE', 'DEADLINE_EXCEEDED'].includes(error.code);
      if (!isTransient || attempt === 30) throw error;
      console.log(`  no answer (${error.reason}), sending ${payment.id} again`);
      await pause(error.retryAfterMs ?? 500);
    }
  }
}

/** @param {unknown} error */
function refusalOf(error) {
  if (error instanceof LedgerError && error.result) return { result: error.result };
  throw error;
}

try {
  await client.openAccounts([
    { name: 'bank', ledger: 'USD', minBalance: null },
    { name: 'wallets:u17', ledger: 'USD', minBalance: '0' },
    { name: 'shops:books', ledger: 'USD', minBalance: '0' },
  ]);
  await pay({ id: 'welcome-u17', debitAccount: 'bank', creditAccount: 'wallets:u17', amount: '20.00' });

  const payment = { id: order, debitAccount: 'wallets:u17', creditAccount: 'shops:books', amount: '7.50' };
  for (const time of ['first', 'second']) {
    const { result, offset, replayed } = await pay(payment);
    console.log(`${order}, sent a ${time} time: ${result}, offset ${offset}${replayed ? ', replayed' : ''}`);
  }

  const other = await pay({ ...payment, amount: '8.00' }).catch(refusalOf);
  console.log(`${order} with another amount: ${other.result}`);

  const tooMuch = await pay({ ...payment, id: `${order}-too-much`, amount: '1000.00' }).catch(refusalOf);
  console.log(`more than there is: ${tooMuch.result}`);

  // `at-least` makes the read reflect this client's own writes, whichever node responds.
  const { posted } = await client.balance('wallets:u17', { consistency: 'at-least' });
  console.log(`wallets:u17 has ${posted}`);
} finally {
  await client.close();
}
