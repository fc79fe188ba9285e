import { type AddressInfo, createServer, type Socket } from 'node:net';
import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { runLedger } from '../../../src/cli/ledger/program';
import { InMemoryCluster } from '../../client/in-memory-cluster';

let cluster: InMemoryCluster;
beforeAll(async () => {
  cluster = await InMemoryCluster.start(1);
});
afterAll(() => cluster.close());

const CLEAR = '\r\u001b[2K';

/** Returns what a user sees on stderr while stdout is redirected to a file. */
async function seen(words: readonly string[], input = '', status = 0): Promise<string> {
  const stderr = Object.assign(new PassThrough(), { isTTY: true });
  const exitCode = await runLedger(['--addr', cluster.addresses.join(','), ...words], {
    stdin: Readable.from([Buffer.from(input)]),
    stdout: new PassThrough().resume(),
    stderr,
    environment: {},
    colors: false,
    signal: new AbortController().signal,
    continueIfStdoutCloses: () => undefined,
  });
  expect(exitCode).toBe(status);
  return text(stderr.end());
}

test('a terminal shows the progress, and clears the line afterwards', async () => {
  const counted = async (what: string, ...command: Parameters<typeof seen>): Promise<void> => {
    const steps = (await seen(...command)).split(CLEAR);
    expect(steps).toEqual(['', `1 ${what}`, ...steps.slice(2, -1).map(() => expect.stringContaining(what)), '']);
  };
  await counted('records', ['produce', '-'], 'a\nb\nc\n');
  await counted('names', ['signup'], 'Ann\n\nBen\n');
  await counted('records', ['consume']);
  expect(await seen(['consume', '--account', 'nobody'])).toContain(' records read');
});

test('--quiet shows nothing', async () => {
  expect(await seen(['--quiet', 'produce', '-'], 'a\n')).toBe('');
});

test('a terminal shows for how long a command has waited', async () => {
  const sockets: Socket[] = [];
  const silent = createServer((socket) => void sockets.push(socket.on('error', () => undefined)));
  await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
  const address = `127.0.0.1:${(silent.address() as AddressInfo).port}`;
  const shown = await seen(['--addr', address, '--timeout', '5s', 'members'], '', 3);
  // A busy machine may skip one of the once-per-second updates.
  expect(shown.replaceAll(CLEAR, '|')).toMatch(/^(\|connecting: [1-5] s)+\|ledger: no_cluster: /);
  for (const socket of sockets) socket.destroy();
  silent.close();
});
