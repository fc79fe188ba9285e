import { MemoryFiles } from '../../src/platform/memory-files';
import { describeFileSystem, describeFullDisk } from '../support/file-system-contract';

const MIB = 1024 * 1024;

async function emptyFolder(capacityBytes: number): Promise<{ files: MemoryFiles; root: string }> {
  const files = new MemoryFiles(capacityBytes);
  await files.makeDirectory('/root');
  return { files, root: '/root' };
}

describeFileSystem('MemoryFiles', () => emptyFolder(64 * MIB));
describeFullDisk('MemoryFiles', () => emptyFolder(16 * MIB));

test('bytes round-trip across pages, and zeros follow a truncation', async () => {
  const { files } = await emptyFolder(64 * MIB);
  const file = await files.open('/root/f', 'create');
  const bytes = Buffer.from(Array.from({ length: 300_000 }, (_, i) => (i % 251) + 1));
  await file.write([bytes], 1_000);
  const found = Buffer.alloc(bytes.length);
  expect(await file.read(found, 1_000)).toBe(bytes.length);
  expect(found.equals(bytes)).toBe(true);

  await file.truncate(70_000);
  await file.truncate(200_000);
  expect(await file.read(found, 60_000)).toBe(140_000);
  expect(found.subarray(0, 10_000).equals(bytes.subarray(59_000, 69_000))).toBe(true);
  expect(found.subarray(10_000, 140_000).every((byte) => byte === 0)).toBe(true);
});
