// Accepts transfer requests over HTTP and appends them to a stream.
import { createServer } from 'node:http';
import { join } from 'node:path';
import { readFlags } from '../../lib/flags.mjs';
import { APPEND, main } from '../../lib/program.mjs';
import { PARTITIONS, REQUESTS } from './payments.mjs';
import { Processor } from './processor.mjs';
import { connect, FLAGS } from './program.mjs';
import { readRequest, Refusal } from './request.mjs';

const MAX_BODY = 1024 * 1024;
const { data, port } = readFlags('transfer-server', {
  data: FLAGS.data,
  port: { value: 8000, help: 'port to listen on' },
});

await main('transfer-server', async () => {
  const client = await connect();
  const requests = client.stream(REQUESTS);
  // The first request with a given id wins. It may have arrived through another server, so every server reads all
  // requests.
  const folder = join(data, `transfer-server-${port}`);
  const processors = await Promise.all(
    Array.from({ length: PARTITIONS }, (_, partition) =>
      Processor.open(client, { stream: REQUESTS, partition, folder }),
    ),
  );

  async function accept(request) {
    const place = await requests.produce(JSON.stringify(request), { ...APPEND, key: request.request_id });
    const processor = processors[place.partition];
    await processor.handled(place.offset);
    const first = await processor.get(`request/${request.request_id}`);
    for (const field of ['from', 'to', 'amount']) {
      if (first.request[field] === request[field]) continue;
      const message = `another transfer has this request ID: its "${field}" differs`;
      throw new Refusal(409, message, `exists_with_different_${field}`);
    }
    return { isRepeated: first.offset !== place.offset };
  }

  async function answer(incoming) {
    const route = `${incoming.method} ${incoming.url.split('?')[0]}`;
    if (route === 'GET /healthz') return { status: 200, text: '{"status": "ok"}' };
    if (route !== 'POST /api/v1/transfers') throw new Refusal(404, 'not found');
    const request = readRequest(await bodyOf(incoming));
    const { isRepeated } = await accept(request);
    return {
      status: 201,
      text: jsonLine(request),
      headers: isRepeated ? { 'Idempotency-Replayed': 'true' } : {},
    };
  }

  const server = createServer((incoming, response) => {
    const send = ({ status, text, headers = {} }) => {
      response.writeHead(status, {
        'Content-Type': 'application/json',
        'Content-Length': Buffer.byteLength(text),
        ...headers,
      });
      response.end(text);
    };
    answer(incoming).then(send, ({ status = 503, message, code }) =>
      send({ status, text: jsonLine({ message, code }) }),
    );
  });
  server.listen(port, 'localhost');
  const failed = new Promise((_, reject) => server.once('error', reject));
  const reading = processors.map((processor) =>
    processor.run(async (request, offset) => {
      const key = `request/${request.request_id}`;
      return (await processor.get(key)) === undefined ? { [key]: { request, offset } } : {};
    }),
  );
  await Promise.race([failed, ...reading]);
});

/** The original program's JSON encoder ends each document with a newline, which is included in Content-Length. */
function jsonLine(value) {
  return `${JSON.stringify(value)}\n`;
}

async function bodyOf(incoming) {
  const parts = [];
  let bytes = 0;
  for await (const part of incoming) {
    bytes += part.length;
    if (bytes > MAX_BODY) throw new Refusal(413, `the body has more than ${MAX_BODY} bytes`);
    parts.push(part);
  }
  return Buffer.concat(parts);
}
