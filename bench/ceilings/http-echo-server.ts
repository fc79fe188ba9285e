/** The echo server for measuring the upper limit of node:http. It parses a JSON body or a query, and returns it. */
import { createServer } from 'node:http';
import { type AddressInfo } from 'node:net';
import { parse } from 'node:querystring';

const server = createServer((request, response) => {
  let text = '';
  request.setEncoding('utf8');
  request.on('data', (part: string) => (text += part));
  request.on('end', () => {
    const value: unknown = text === '' ? parse(request.url!.split('?')[1] ?? '') : JSON.parse(text);
    response.setHeader('content-type', 'application/json');
    response.end(JSON.stringify(value));
  });
});
server.listen(0, '127.0.0.1', () => process.send?.((server.address() as AddressInfo).port));

// Exit when the benchmark process exits.
process.on('disconnect', () => process.exit(0));
