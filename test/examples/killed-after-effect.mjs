// Load this with `node --import`. It kills the payout job as soon as the job has changed anything, in the ledger or at
// the bank, so a series of runs is killed at every point that differs from the one before.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { LedgerClient } from '../../dist/client/index.js';
import { FolderBank } from '../../examples/marketplace/lib/folder-bank.mjs';

const die = () => process.kill(process.pid, 'SIGKILL');

for (const name of ['hold', 'send', 'postTransaction']) {
  const write = LedgerClient.prototype[name];
  LedgerClient.prototype[name] = async function (...args) {
    const outcome = await write.apply(this, args);
    if (outcome.result === 'ok' && !outcome.replayed) die();
    return outcome;
  };
}

const { pay } = FolderBank.prototype;
FolderBank.prototype.pay = async function (order) {
  const isNew = !existsSync(join(this.folder, encodeURIComponent(order.reference)));
  await pay.call(this, order);
  if (isNew) die();
};
