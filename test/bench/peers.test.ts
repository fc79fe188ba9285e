import { PeerProcess } from '../../bench/peers/peer-process';
import { parsePgbenchOutput } from '../../bench/peers/postgres';
import { parseBenchmarkOutput } from '../../bench/peers/tigerbeetle';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

test('the rate of pgbench is read, and a report without one is an error', () => {
  const text = 'initial connection time = 9.1 ms\ntps = 2040.5 (without initial connection time)\n';
  expect(parsePgbenchOutput(text)).toEqual({ perSecond: 2040.5 });
  expect(() => parsePgbenchOutput('client 0 aborted')).toThrow('client 0 aborted');
});

test('the report of TigerBeetle is read, and one without figures is an error', () => {
  const text =
    '123 batches in 2.00 s\nload accepted = 500000 tx/s\nbatch latency p50  = 15 ms\nbatch latency p99  = 40 ms\n';
  expect(parseBenchmarkOutput(text, 1_000_000)).toMatchObject({ perSecond: 500_000, seconds: 2, p50Ms: 15, p99Ms: 40 });
  expect(() => parseBenchmarkOutput('error: no space', 1)).toThrow('error: no space');
});

test('a peer that fails to start is reported with its output', async () => {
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
