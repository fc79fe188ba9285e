import { beginsCompressed } from '../../src/row-store/compressed-format';
import type { IdStore } from '../../src/row-store/id-store';
import { DIRECTORY, type WrittenRuns } from './id-kit';

/** Opens the store as a node does. */
export async function openCompressing(written: WrittenRuns): Promise<IdStore> {
  const store = await written.open();
  store.beginMerging();
  await store.idle();
  return store;
}

export async function compressAll({ compression }: IdStore): Promise<void> {
  compression.tick();
  await compression.idle();
}

export function storedBytes(written: WrittenRuns): Buffer[] {
  return written.attachments.map(({ name }) => written.files.inode(`${DIRECTORY}/${name}`).bytes);
}

export function formsOf(written: WrittenRuns): string[] {
  return storedBytes(written).map((bytes) => (beginsCompressed(bytes) ? 'compressed' : 'plain'));
}

/** Reads every `stride`th row and its extras, both synchronously and by its id. */
export async function expectRows({ spillStore }: IdStore, written: WrittenRuns, stride = 13): Promise<void> {
  const rows = written.rows.map((_, row) => row).filter((row) => row % stride === 0);
  const hex = (words: Uint32Array, extras: Uint8Array = Buffer.alloc(0)) =>
    `${words.join()} ${Buffer.from(extras).toString('hex')}`;
  const expected = rows.map((row) => hex(written.rows[row]!, written.extras[row]));
  expect(rows.map((row) => hex(spillStore.readRow(row), spillStore.readExtras(row)))).toEqual(expected);
  const found = [...((await spillStore.lookUp(written.idsOf(rows))) ?? [])].sort((a, b) => a.row - b.row);
  expect(found.map(({ words, extras }) => hex(words, extras))).toEqual(expected);
}

export async function scrubOnce(store: IdStore, pace = (_bytes: number) => Promise.resolve()): Promise<void> {
  for (const pass of store.scrubPasses()) for (const check of pass(pace)) await check();
}
