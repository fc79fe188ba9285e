// Runs the nightly payouts against a cluster of your own.
import { parseArgs } from 'node:util';
import { connectTo, main } from '../../lib/program.mjs';
import { FolderBank } from './folder-bank.mjs';
import { Payouts } from './payouts.mjs';

await main('pay-out', async () => {
  const text = { type: 'string' };
  const { addr, day, bank } = parseArgs({ options: { addr: text, day: text, bank: text } }).values;
  if (!day || !bank) throw new Error('Usage: pay-out.mjs --day YYYY-MM-DD --bank FOLDER [--addr HOST:PORT]');
  const client = await connectTo(addr);
  const refusals = await new Payouts(client, new FolderBank(bank)).run(day);
  await client.close();
  if (refusals.size > 0) throw new Error(`Not paid: ${[...refusals].map((refusal) => refusal.join(' ')).join(', ')}`);
});
