import { execFileSync } from 'node:child_process';
import { closeSync, constants, mkdtempSync, openSync, readFileSync, readSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LogOutput } from '../../src/node/log-output';
import { eventually } from '../support/until';

const folder = mkdtempSync(join(tmpdir(), 'ledger-log-output-'));
afterAll(() => rmSync(folder, { recursive: true }));

function openPipe(name: string): { reader: number; writer: number } {
  const path = join(folder, name);
  execFileSync('mkfifo', [path]);
  const reader = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  return { reader, writer: openSync(path, constants.O_WRONLY | constants.O_NONBLOCK) };
}

test('a line that is logged just before the end of the process is written', () => {
  const path = join(folder, 'last');
  const fd = openSync(path, 'w');
  const output = new LogOutput(fd, () => undefined);
  output.write('one\n');
  output.write('two\n');
  output.flushSync();
  closeSync(fd);
  expect(readFileSync(path, 'utf8')).toBe('one\ntwo\n');
});

test('lines that cannot be written are counted, also at the end of the process', async () => {
  writeFileSync(join(folder, 'read-only'), '');
  const fd = openSync(join(folder, 'read-only'), 'r');
  const output = new LogOutput(fd, () => undefined);
  output.write('one\n');
  output.write('two\n');
  await eventually('the failure', () => output.droppedLines === 2);
  output.write('three\n');
  output.flushSync();
  closeSync(fd);
  expect(output.droppedLines).toBe(3);
});

test('a reader that hangs loses only the lines beyond the limit, and is told how many', async () => {
  const { reader, writer } = openPipe('hanging');
  const output: LogOutput = new LogOutput(writer, (count) => output.write(`dropped ${count}\n`));
  const lines = Array.from({ length: 20 }, (_, at) => `${String(at).padEnd(2 ** 20 - 1, '.')}\n`);
  for (const line of lines) output.write(line);
  output.flushSync();
  const expected = Buffer.from(`${lines.slice(0, 16).join('')}dropped 4\n`);
  const received = Buffer.alloc(expected.length);
  for (let at = 0; at < received.length;)
    at += await eventually('more output', () => readSync(reader, received, at, received.length - at, null));
  for (const fd of [reader, writer]) closeSync(fd);
  expect(received.equals(expected)).toBe(true);
}, 120_000);
