import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SegmentedLog } from '../../src/log/segmented-log';
import { NodeFiles } from '../../src/platform/node-files';
import { BatchChain } from '../support/batch-chain';

const MIB = 1024 * 1024;
const folder = mkdtempSync(join(tmpdir(), 'reserved-segments-'));
const files = new NodeFiles();

afterAll(() => rmSync(folder, { recursive: true }));

const open = (dir, options = {}) =>
  SegmentedLog.open({
    dir,
    files,
    group: 0,
    firstSegmentBytes: 2 * MIB,
    segmentBytes: 2 * MIB,
    onFatal: () => undefined,
    ...options,
  });

test.each([
  ['large batches get reserved space', 400 * 1024, 12, true, {}],
  ['medium batches get reserved space', 64 * 1024, 80, true, {}],
  ['small batches get zeros', 20 * 1024, 240, false, {}],
  ['small batches get reserved space if those count as large', 20 * 1024, 240, true, { largeFlushBytes: 8192 }],
])('segments after %s, and opening the log finds every batch', async (name, bytes, count, isReserved, options) => {
  const dir = join(folder, name);
  await files.makeDirectory(dir);
  const reserve = jest.spyOn(files, 'reserve');
  const log = await open(dir, options);
  const batches = new BatchChain().many(count, { payload: Buffer.alloc(bytes, 7) });
  for (const batch of batches) {
    log.append(batch);
    await log.sync();
  }
  expect(reserve.mock.calls.length > 0).toBe(isReserved);
  await log.close();
  reserve.mockRestore();
  const again = await open(dir);
  expect(again.lastIndex).toBe(count);
  expect((await again.read(count, MIB))[0].equals(batches.at(-1))).toBe(true);
  await again.close();
});
