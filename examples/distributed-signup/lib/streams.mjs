import { connectTo } from '../../lib/program.mjs';

export const REQUESTS = 'account.signup_request';
export const RESPONSES = 'account.signup_response';
export const PARTITIONS = 3;

/** Connects to the cluster, and creates the streams if they don't exist. */
export async function connect() {
  const client = await connectTo(process.env.LEDGER_ADDR);
  for (const stream of [REQUESTS, RESPONSES]) await client.createStream(stream, PARTITIONS);
  return client;
}
