import { PassThrough, Readable } from 'node:stream';
import { offerToStop } from '../../../src/cli/ledger/questions';

function terminalWith(stdin: Readable, signal = new AbortController().signal) {
  // Without an encoding, `read` returns only the first chunk on Node.js 26.
  const stderr = new PassThrough({ encoding: 'utf8' });
  for (const stream of [stdin, stderr]) Object.assign(stream, { isTTY: true });
  return {
    stdin,
    stdout: stderr,
    stderr,
    environment: {},
    colors: false,
    signal,
    continueIfStdoutCloses: () => undefined,
  };
}

test.each(['no\n', '\n', 'maybe\n'])('the answer %j stops the command', async (answer) => {
  await expect(offerToStop(terminalWith(Readable.from([answer])), 'Go?', 600)).rejects.toThrow('not confirmed');
});

test('the answer "yes" lets the command continue', async () => {
  const terminal = terminalWith(Readable.from(['yes\n']));
  await offerToStop(terminal, 'Go?', 600);
  expect(String(terminal.stderr.read())).toMatch(/^Go\? .*Type "yes": $/);
});

test('the end of the input lets the command continue, also at a second question', async () => {
  const terminal = terminalWith(Readable.from([]));
  await offerToStop(terminal, 'Go?', 6000);
  await offerToStop(terminal, 'Really?', 6000);
  expect(String(terminal.stderr.read()).match(/Nobody answered/g)).toHaveLength(2);
});

test('the command continues if the input stays open and nobody answers', async () => {
  const terminal = terminalWith(new PassThrough());
  await offerToStop(terminal, 'Go?', 0.01);
  expect(String(terminal.stderr.read())).toContain('Nobody answered');
});

test('Ctrl-C stops the command', async () => {
  const interrupt = new AbortController();
  const asked = offerToStop(terminalWith(new PassThrough(), interrupt.signal), 'Go?', 600);
  interrupt.abort();
  await expect(asked).rejects.toThrow('not confirmed');
});
