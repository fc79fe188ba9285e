// Rebuilds all balances from the log alone. Every ledger record includes its outcome, so a reader doesn't need to know
// the ledger's rules and only adds up the amounts moved. The result is then compared with the ledger's own balances.
//
//   node examples/rebuild-balances.mjs [ADDRESS]
import { LedgerClient, decodeLedgerRecord } from '../dist/client/index.js';

const [address = 'localhost:8300'] = process.argv.slice(2);
const client = await LedgerClient.connect({ addresses: [address] });

/** @type {Map<string, bigint>} by account name, in minor units: never a floating-point number */
const balances = new Map();

/** @param {string} name @param {bigint} change */
function add(name, change) {
  balances.set(name, (balances.get(name) ?? 0n) + change);
}

/** @param {import('../dist/client/index.js').LedgerRecord} record */
function applyRecord({ outcome }) {
  // The amount is zero for refusals, duplicates and all records that are not transfers.
  const moved = BigInt(String(outcome?.amount_moved ?? 0).replace('.', ''));
  if (outcome === undefined || moved === 0n) return;
  // Between partitions, each side has its own record, with an in-transit account in place of the other side.
  add(String(outcome.debit_account), -moved);
  add(String(outcome.credit_account), moved);
}

/** Applies the records of one partition, and returns their number. @param {number} partition */
async function readPartition(partition) {
  const { firstOffset, nextOffset } = await client.stream().range(partition);
  if (firstOffset > 0) throw new Error(`The log begins at offset ${firstOffset}: what came before was dropped.`);
  // The stream never ends by itself, so stop at the offset where the log ends now.
  for await (const record of client.stream().consume({ partition, from: 0, until: nextOffset })) {
    if (record.type === 1) applyRecord(decodeLedgerRecord(record.value));
  }
  return nextOffset;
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
  let records = 0;
  for (const { partition } of (await client.describeStream()).partitions) records += await readPartition(partition);

  let mismatches = 0;
  let shown = 0;
  for (const { account, balance } of await everyAccount()) {
    const rebuilt = balances.get(account.name) ?? 0n;
    const reported = BigInt(balance.posted.replace('.', ''));
    if (rebuilt !== reported) mismatches += 1;
    if ((shown += 1) <= 10) console.log(`${account.name.padEnd(24)} ${balance.posted.padStart(14)}`);
  }
  console.log(`${records} records read, ${shown} accounts, ${mismatches} differ from the ledger`);
  if (mismatches > 0) process.exitCode = 1;
} finally {
  await client.close();
}
