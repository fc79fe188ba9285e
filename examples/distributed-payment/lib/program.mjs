import { connectTo } from '../../lib/program.mjs';
import { PARTITIONS, PAYMENTS, REQUESTS } from './payments.mjs';

export const FLAGS = {
  partition: { value: 0, help: 'partition to read' },
  offset: { isNumber: true, help: 'where to begin: -2 oldest, -1 newest, or an offset; by default where it stopped' },
  debug: { isSwitch: true, help: 'print each record that is read' },
  'until-end': { isSwitch: true, help: 'stop at the end of the partition' },
  data: { value: 'data/distributed-payment', help: 'folder for the state of the program' },
};

/** Connects to the cluster, and creates the streams if they don't exist. */
export async function connect() {
  const client = await connectTo(process.env.LEDGER_ADDR);
  for (const stream of [REQUESTS, PAYMENTS]) await client.createStream(stream, PARTITIONS);
  return client;
}
