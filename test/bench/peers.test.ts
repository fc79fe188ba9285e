import { comparisonText } from '../../bench/peers/comparison';
import { PeerProcess } from '../../bench/peers/peer-process';
import { parseBenchmarkOutput } from '../../bench/peers/tigerbeetle';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const result = (perSecond: number) => ({ items: 1, calls: 1, seconds: 1, perSecond, p50Ms: 2, p99Ms: 9 });

test('the median round of each side counts', () => {
  const ours = [result(300), result(100), result(200)];
  const theirs = [result(50), result(500), result(100)];
  const text = comparisonText([{ nodes: 3, step: 'transfers-16', ours, theirs }], 'etcd');
  expect(text).toContain('Medians of 3 rounds');
  expect(text).toMatch(/transfers-16 *│ 200 *│ 100 *│ 2\.00/);
});

test('the report of TigerBeetle is read, and one without figures is an error', () => {
  const text =
    '123 batches in 2.00 s\nload accepted = 500000 tx/s\nbatch latency p50  = 15 ms\nbatch latency p99  = 40 ms\n';
  expect(parseBenchmarkOutput(text, 1_000_000)).toMatchObject({ perSecond: 500_000, seconds: 2, p50Ms: 15, p99Ms: 40 });
  expect(() => parseBenchmarkOutput('error: no space', 1)).toThrow('error: no space');
});

test('a peer that does not start is named with what it said', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'peer-'));
  try {
    const wrong = PeerProcess.start(process.execPath, ['--no-such-flag'], join(folder, 'log'));
    const never = () => Promise.resolve(undefined);
    await expect(wrong.until('a leader', never)).rejects.toThrow(/a leader: it ended with 9.*no-such-flag/s);
    const missing = PeerProcess.start(join(folder, 'etcd'), [], join(folder, 'log'));
    await expect(missing.until('a leader', never)).rejects.toThrow(/ENOENT/);
  } finally {
    rmSync(folder, { recursive: true });
  }
});
