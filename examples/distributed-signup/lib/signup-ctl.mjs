// Reads user names, one per line, signs them up, and prints `partition:offset request username answer`.
import { createInterface } from 'node:readline';
import { newKsuid } from '../../../dist/client/index.js';
import { readFlags } from '../../lib/flags.mjs';
import { APPEND, main } from '../../lib/program.mjs';
import { connect, PARTITIONS, REQUESTS, RESPONSES } from './streams.mjs';

const flags = readFlags('signup-ctl', {
  'request-id': { help: 'request id for the first name, to retry a request of an earlier run' },
  debug: { isSwitch: true, help: 'print each request that is sent' },
});

/** Requests that are waiting for a response, by id. */
const waiting = new Map();

await main('signup-ctl', async () => {
  const client = await connect();
  const responses = client.stream(RESPONSES);
  const partitions = Array.from({ length: PARTITIONS }, (_, partition) => partition);
  const ends = await Promise.all(partitions.map((partition) => responses.range(partition)));
  const failed = Promise.all(partitions.map((partition) => listen(responses, partition, ends[partition].nextOffset)));
  await Promise.race([failed, signUp(client.stream(REQUESTS))]);
});

async function listen(responses, partition, from) {
  for await (const { offset, value } of responses.consume({ partition, from })) {
    const { request_id, success } = JSON.parse(value.toString());
    waiting.get(request_id)?.({ partition, offset, success });
  }
}

async function signUp(requests) {
  let requestId = flags['request-id'] ?? newKsuid();
  for await (const line of createInterface({ input: process.stdin })) {
    const username = line.trim().normalize();
    if (username === '') continue;
    const answer = new Promise((resolve) => waiting.set(requestId, resolve));
    const request = JSON.stringify({ username, request_id: requestId });
    const place = await requests.produce(request, { ...APPEND, key: username });
    if (flags.debug) console.error(`request ${place.partition}:${place.offset}: ${request}`);
    const { partition, offset, success } = await answer;
    waiting.delete(requestId);
    console.log(`${partition}:${offset} ${requestId} ${username} ${success ? '✅' : '❌'}`);
    requestId = newKsuid();
  }
}
