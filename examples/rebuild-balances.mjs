// Rebuilds all balances from the log alone. Every ledger record includes its outcome, so a reader doesn't need to know
// the ledger's rules and only adds up the amounts moved. The result is then compared with the ledger's own balances.
//
//   node examples/rebuild-balances.mjs [ADDRESS]
import { LedgerClient, decodeLedgerRecord } from '../dist/client/index.js';

const [address = 'localhost:8300'] = process.argv.slice(2);
const client = await LedgerClient.connect({ addresses: [address] });

/** @type {Map<string, string>} by handle */
const names = new Map();
/** @type {Map<string, bigint>} by handle, in minor units: never a floating-point number */
const balances = new Map();

/** @param {string} handle @param {bigint} change */
function add(handle, change) {
  balances.set(handle, (balances.get(handle) ?? 0n) + change);
}

/** @param {import('../dist/client/index.js').LedgerRecord} record */
function applyRecord({ command, fields, outcome }) {
  // Skip refusals and duplicates, which changed nothing. The original of a duplicate is also in the log.
  if (outcome === undefined || outcome.result !== 'ok' || outcome.replayed) return;
  const [debit, credit] = [String(outcome.debit_handle), String(outcome.credit_handle)];
  if (command === 'open_account') {
    names.set(credit, String(fields.name));
    add(credit, 0n);
  }
  if (command !== 'transfer') return;
  // With auto_open, an account is opened by its first transfer.
  if (outcome.opened_debit) names.set(debit, String(fields.debit_account));
  if (outcome.opened_credit) names.set(credit, String(fields.credit_account));
  const moved = BigInt(String(outcome.amount_moved).replace('.', ''));
  add(debit, -moved);
  add(credit, moved);
}

/** Returns all accounts with their current balances according to the ledger. */
async function everyAccount() {
  const found = [];
  let pageToken = '';
  do {
    const page = await client.listAccounts({ pageToken, pageSize: 1_000 });
    found.push(...page.accounts);
    pageToken = page.nextPageToken;
  } while (pageToken !== '');
  return found;
}

try {
  const { firstOffset, nextOffset } = await client.logRange();
  if (firstOffset > 0) throw new Error(`The log begins at offset ${firstOffset}: what came before was dropped.`);
  for (let offset = 0; offset < nextOffset;) {
    // The stream never ends by itself, so stop at the offset where the log ended when this program started.
    for await (const record of client.consumeStream(offset)) {
      if (record.type === 1) applyRecord(decodeLedgerRecord(record.value));
      offset = record.offset + 1;
      if (offset >= nextOffset) break;
    }
  }

  let mismatches = 0;
  let shown = 0;
  for (const { account, balance } of await everyAccount()) {
    const rebuilt = balances.get(String(account.handle)) ?? 0n;
    const reported = BigInt(balance.posted.replace('.', ''));
    if (rebuilt !== reported || names.get(String(account.handle)) !== account.name) mismatches += 1;
    if ((shown += 1) <= 10) console.log(`${account.name.padEnd(24)} ${balance.posted.padStart(14)}`);
  }
  console.log(`${nextOffset} records read, ${shown} accounts, ${mismatches} differ from the ledger`);
  if (mismatches > 0) process.exitCode = 1;
} finally {
  await client.close();
}
