import { RESERVE_FILE_BYTES, deleteReserveFileIfDiskFull, ensureReserveFile } from '../../src/platform/reserve-file';
import { FaultyFiles } from '../support/faulty-files';

const DIRECTORY = '/data';

async function withBallast(): Promise<FaultyFiles> {
  const files = new FaultyFiles();
  await files.makeDirectory(DIRECTORY);
  await ensureReserveFile(files, DIRECTORY);
  return files;
}

test('allocates its space once, and closes its files', async () => {
  const files = await withBallast();
  await ensureReserveFile(files, DIRECTORY);
  expect([files.usedBytes, files.openFiles]).toEqual([RESERVE_FILE_BYTES, 0]);
});

test('is released only when the disk is full', async () => {
  const files = await withBallast();
  await deleteReserveFileIfDiskFull(files, DIRECTORY);
  expect(files.usedBytes).toBe(RESERVE_FILE_BYTES);
  files.capacityBytes = RESERVE_FILE_BYTES;
  await deleteReserveFileIfDiskFull(files, DIRECTORY);
  expect(files.usedBytes).toBe(0);
});

test('a full disk without a reserve file and a missing directory are not errors', async () => {
  const files = new FaultyFiles();
  files.capacityBytes = 0;
  await deleteReserveFileIfDiskFull(files, DIRECTORY);
  await files.makeDirectory(DIRECTORY);
  await deleteReserveFileIfDiskFull(files, DIRECTORY);
  expect(files.usedBytes).toBe(0);
});
