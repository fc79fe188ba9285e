// Implements the subset of curl that the documentation uses, for machines without curl.
import { readFileSync } from 'node:fs';
import { request } from 'node:http';
import { parseArgs } from 'node:util';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    include: { type: 'boolean', short: 'i' },
    silent: { type: 'boolean', short: 's' },
    fail: { type: 'boolean' },
    header: { type: 'string', short: 'H', multiple: true, default: [] },
    request: { type: 'string', short: 'X' },
    'data-binary': { type: 'string' },
    data: { type: 'string', short: 'd' },
  },
});
const [url] = positionals;
if (url === undefined || positionals.length > 1) throw new Error(`One URL is expected, not ${positionals.length}.`);

const body = values['data-binary']?.startsWith('@') ? readFileSync(values['data-binary'].slice(1)) : values.data;
const method = values.request ?? (body === undefined ? 'GET' : 'POST');
const headers = Object.fromEntries(values.header.map((line) => line.split(': ')));

const outgoing = request(url, { method, headers }, (response) => {
  if (values.fail && response.statusCode >= 400) throw new Error(`${url} answered ${response.statusCode}.`);
  if (values.include) {
    console.log(`HTTP/1.1 ${response.statusCode} ${response.statusMessage}`);
    for (let at = 0; at < response.rawHeaders.length; at += 2) {
      console.log(`${response.rawHeaders[at]}: ${response.rawHeaders[at + 1]}`);
    }
    console.log();
  }
  response.pipe(process.stdout);
});
outgoing.end(body);
