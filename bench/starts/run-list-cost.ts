/**
 * Measures the part of a start that depends on the number of runs, for more runs than a benchmark can index. A start does
 * not read the older runs, so they are empty files.
 */
import { linkSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ListedNames } from '../../src/group/pages/listed-names';
import { TRANSFER_WORDS } from '../../src/ledger/tables/transfer-row';
import { CHAIN_ROWS } from '../../src/ledger/tables/row-chain';
import { encodeAttachments } from '../../src/raft/snapshot/attachment';
import { IDS_DIRECTORY } from '../../src/row-store/id-store';
import { runFile } from '../../src/row-store/run-format';
import { chainBefore } from '../../src/row-store/run-list';
import { openRunList } from '../../src/row-store/run-list-opening';
import { type RunFolder, writeRun } from '../../src/row-store/run-writer';
import { figure } from '../orders/markdown-table';
import { MAX_LINKS, pagesOf, UnsyncedFiles, writeLists } from './synthetic-history';

const REAL_RUNS = 32;
const RUN_ROWS = 9_900 * CHAIN_ROWS;

export async function measureRunList(folder: string, count: number): Promise<string> {
  const runFolder: RunFolder = { files: new UnsyncedFiles(), directory: join(folder, IDS_DIRECTORY), seed: 1 };
  const attachments = await writeLists(pagesOf(folder), await writeRuns(runFolder, count));
  const before = process.cpuUsage();
  const { runs } = await pagesOf(folder).open(attachments);
  const listsMillis = millisSince(before);
  const list = await openRunList(runFolder, runs.names, false, (read) => read());
  const millis = millisSince(before) - listsMillis;
  await list.close();
  return (
    `${figure(list.length)} runs take ${figure(encodeAttachments(attachments).length / 1024)} KiB of a snapshot, and ` +
    `${figure(runs.names.slice(0, count).buffer.byteLength / 2 ** 20, 1)} MiB of memory. A start reads their lists in ` +
    `${figure(listsMillis)} ms of processor time, and finds their files in ${figure(millis)} ms.`
  );
}

async function writeRuns(folder: RunFolder, count: number): Promise<ListedNames> {
  const runs = new ListedNames('runs');
  const { names } = runs;
  const pathAt = (number: number): string => join(folder.directory, runFile(names.at(number)));
  const unit = () => ({ words: new Uint32Array(CHAIN_ROWS * TRANSFER_WORDS), extras: new Uint8Array(0) });
  mkdirSync(folder.directory);
  for (let number = 0; number < count; number++) {
    const first = number === 0 ? 0 : names.endAt(number - 1);
    if (number >= count - REAL_RUNS) {
      const source = { first, count: CHAIN_ROWS, chainBefore: chainBefore(names, number), lengthsFrom: Infinity, unit };
      names.push((await writeRun(folder, source)).name);
      continue;
    }
    names.push({ first, count: RUN_ROWS, chain: number.toString(16).padStart(64, '0'), extras: 0 });
    if (number % MAX_LINKS === 0) writeFileSync(pathAt(number), '');
    else linkSync(pathAt(number - 1), pathAt(number));
  }
  return runs;
}

function millisSince(before: NodeJS.CpuUsage): number {
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1_000;
}
