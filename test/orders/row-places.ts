/** Finds out from a running node's metrics and files where it has the row of a record. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { valueOf } from '../../src/bench/metrics-text';
import { type NodeProcess } from '../../src/bench/node-process';
import { BLOCK_ROWS, blockPosition, parseRunFileName, ROW_BYTES } from '../../src/row-store/run-format';
import { runsOnDisk } from '../../src/row-store/run-copies';
import { isNoteRow, Row, TRANSFER_WORDS } from '../../src/ledger/tables/transfer-row';
import { NodeFiles } from '../../src/platform/node-files';

export const PLACES = ['memory', 'both', 'disk'] as const;
export type Place = (typeof PLACES)[number];

const files = new NodeFiles();

/** Returns the place of each offset at this moment. */
export async function placesOn(node: NodeProcess): Promise<(offset: number) => Place> {
  const metrics = await node.metrics();
  const firstInMemory = valueOf(metrics, 'ledger_rows') - valueOf(metrics, 'ledger_ids_in_memory');
  const folder = join(node.dataDir, 'groups/0/ids');
  const runs = readdirSync(folder).flatMap((file) => parseRunFileName(file) ?? []);
  const lastOffsetBefore = async (end: number): Promise<number> => {
    for (let row = end - 1; row >= 0; row--) {
      const run = runs.find(({ first, count }) => first <= row && row < first + count)!;
      const position = blockPosition(row - run.first) + (row % BLOCK_ROWS) * ROW_BYTES;
      const bytes = await runsOnDisk(files, folder).read(run, position, ROW_BYTES);
      const words = new Uint32Array(bytes.buffer, bytes.byteOffset, TRANSFER_WORDS);
      if (!isNoteRow(words, 0)) return words[Row.OFFSET]!;
    }
    return -1;
  };
  const lastEvicted = await lastOffsetBefore(firstInMemory);
  const lastWritten = await lastOffsetBefore(Math.max(0, ...runs.map(({ first, count }) => first + count)));
  return (offset) => (offset <= lastEvicted ? 'disk' : offset <= lastWritten ? 'both' : 'memory');
}
