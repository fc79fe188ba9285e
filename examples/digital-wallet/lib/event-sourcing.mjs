// 5. Event sourcing: the log is the source of truth, and the balance at any offset is the sum of the records up to it.
import { decodeLedgerRecord } from '../../../dist/client/index.js';

/** Returns the balance of an account after each record that changed it. */
async function balancesOf(client, account) {
  const { nextOffset } = await client.logRange();
  const found = [];
  let balance = 0n;
  for await (const { offset, type, value } of client.consumeStream(0)) {
    const { command, fields, outcome } = type === 1 ? decodeLedgerRecord(value) : {};
    if (command === 'transfer' && outcome.result === 'ok' && !outcome.replayed) {
      const moved = BigInt(outcome.amount_moved.replace('.', ''));
      if (fields.debit_account === account) found.push([offset, (balance -= moved)]);
      if (fields.credit_account === account) found.push([offset, (balance += moved)]);
    }
    if (offset + 1 >= nextOffset) return found;
  }
}

export async function eventSourcing({ say, client, dollars }) {
  const pay = (from, to, amount) => client.transfer({ debitAccount: from, creditAccount: to, amount });
  await pay('bank', 'A', '10.00');
  await pay('A', 'C', '1.00');
  await pay('A', 'C', '2.50');
  for (const [offset, balance] of await balancesOf(client, 'A')) say(`A after record ${offset}: ${dollars(balance)}`);
  say(`A as the ledger says: ${(await client.balance('A')).posted}`);
}
