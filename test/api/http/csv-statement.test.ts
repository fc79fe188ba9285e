/** A statement in CSV has all of its rows, or its reader gets an error. */
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { NodeError } from '../../../src/errors/node-error';
import { HttpTestServer } from '../../support/api-servers';
import { SingleNodePort } from '../../support/single-node-port';

const PATH = '/api/v1/accounts/Bob/statement?format=csv';
const ROWS_PER_PAGE = 1_000;

let server: HttpTestServer;
let pages: { read: number; total: number; failing?: number };

function row(offset: number): object {
  const entry = { side: 'credit', change: '1.00', pendingChange: '0.00', balance: `${offset + 1}.00` };
  const parties = { debitAccount: 'Alice', creditAccount: 'Bob', ledger: 'USD' };
  return {
    offset,
    timestamp: 1,
    id: `pay-${offset}`,
    kind: 'plain',
    code: 0,
    userData: '0',
    metadata: '',
    ...parties,
    entry,
  };
}

beforeEach(async () => {
  const port = new SingleNodePort();
  port.createUsd({ autoOpen: true, noMinimum: true });
  server = await new HttpTestServer(port).listen();
  const body = JSON.stringify({ id: 'first', from: 'Alice', to: 'Bob', amount: '1', ledger: 'USD' });
  const payment = await fetch(`${server.url}/api/v1/transfers`, { method: 'POST', body });
  expect(await payment.json()).toMatchObject({ request_id: 'first' });
  // A real projection neither fails at a chosen page nor has this many rows at once.
  port.backend.ledger.history = async (): Promise<any> => {
    const first = pages.read++ * ROWS_PER_PAGE;
    if (pages.read === pages.failing) throw new NodeError('NO_ANSWER', 'The database did not answer.');
    const transfers = Array.from({ length: ROWS_PER_PAGE }, (_, i) => row(first + i));
    const next = pages.read < pages.total ? { time: 0, offset: first + ROWS_PER_PAGE } : undefined;
    return { sums: [], transfers, asOf: { index: 1, offset: 0 }, next };
  };
});

afterEach(async () => {
  await server.close();
  expect(server.unexpectedErrors.errors).toEqual([]);
});

const countRows = (csv: string): number => new Set(csv.match(/pay-\d+/g)).size;

/** Asks as nginx does by default. */
function askInOldHttp(): Promise<string> {
  const socket = connect(server.port, '127.0.0.1');
  socket.write(`GET ${PATH} HTTP/1.0\r\nHost: 127.0.0.1\r\n\r\n`);
  return text(socket);
}

test('without page_size, the response has every row and one header', async () => {
  pages = { read: 0, total: 11 };
  const response = await fetch(server.url + PATH);
  const csv = await response.text();
  expect([countRows(csv), csv.match(/^offset,/gm)!.length]).toEqual([11_000, 1]);
  expect(response.headers.has('Ledger-Token')).toBe(true);
  expect(response.headers.has('Ledger-Next-Page-Token')).toBe(false);
});

test('with page_size, the response is one page with the token of the next', async () => {
  pages = { read: 0, total: 2 };
  const response = await fetch(`${server.url}${PATH}&page_size=1000`);
  expect([countRows(await response.text()), response.headers.has('Ledger-Next-Page-Token')]).toEqual([1_000, true]);
});

test('a failure after the first page aborts the response', async () => {
  pages = { read: 0, total: 3, failing: 3 };
  await expect(fetch(server.url + PATH).then((response) => response.text())).rejects.toThrow();
});

describe('in HTTP/1.0, which cannot mark the end of a body,', () => {
  test('a statement has its length', async () => {
    pages = { read: 0, total: 3 };
    const [head, body] = (await askInOldHttp()).split('\r\n\r\n') as [string, string];
    expect(head).toContain(`Content-Length: ${body.length}\r\n`);
    expect(countRows(body)).toBe(3_000);
  });

  test('a failure after the first page has an error status', async () => {
    pages = { read: 0, total: 3, failing: 3 };
    expect(await askInOldHttp()).toMatch(/^HTTP\/1.1 503 /);
  });

  test('a statement that is too large to hold is refused', async () => {
    pages = { read: 0, total: 1_000 };
    expect(await askInOldHttp()).toMatch(/^HTTP\/1.1 400 .*proxy_http_version/s);
  });
});
