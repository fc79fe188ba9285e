/** Finds the blocks in the file of a run, whichever form it has, so that tests can damage a chosen one. */
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import {
  beginsCompressed,
  BLOCKS_PER_PAGE,
  CompressedLayout,
  entryInPage,
} from '../../src/row-store/compressed-format';
import { BLOCK_BYTES, BLOCK_ROWS, blockPosition, parseRunFileName, type RunName } from '../../src/row-store/run-format';

export interface StoredBlock {
  readonly position: number;
  readonly bytes: number;
}

/** Returns where the rows of a block are, or undefined if earlier damage hides that. */
export function storedBlock(file: Buffer, name: RunName, block: number): StoredBlock | undefined {
  const layout = new CompressedLayout(name);
  const number = Math.floor(block / BLOCKS_PER_PAGE);
  const page = file.subarray(layout.pagePosition(number, 0)).subarray(0, layout.pageBytes(number));
  if (layout.isPageIntact(number, page)) {
    const { position, length } = entryInPage(page, block).rows;
    return { position, bytes: length };
  }
  const position = blockPosition(block * BLOCK_ROWS);
  return beginsCompressed(file) || position + BLOCK_BYTES > file.length ? undefined : { position, bytes: BLOCK_BYTES };
}

/** The position of a byte in the middle of a block of a real file. */
export function middleOfBlock(path: string, block: number): number {
  const { position, bytes } = storedBlock(readFileSync(path), parseRunFileName(basename(path))!, block)!;
  return position + Math.floor(bytes / 2);
}

export function isCompressedFile(path: string): boolean {
  return beginsCompressed(readFileSync(path));
}
