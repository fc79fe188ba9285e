/** Measures more runs than a benchmark can index. A start does not read the older runs, so they are empty files. */
import { linkSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ListedNames } from '../../src/group/pages/listed-names';
import { TRANSFER_WORDS } from '../../src/ledger/tables/transfer-row';
import { CHAIN_ROWS } from '../../src/ledger/tables/row-chain';
import { encodeAttachments } from '../../src/raft/snapshot/attachment';
import { IDS_DIRECTORY } from '../../src/row-store/id-store';
import { checksumsDirectory, checksumsFile } from '../../src/row-store/block-checksums';
import { runFile, type RunName } from '../../src/row-store/run-format';
import { chainBefore } from '../../src/row-store/run-list';
import { openRunList } from '../../src/row-store/run-list-opening';
import { type RunFolder, writeRun } from '../../src/row-store/run-writer';
import { figure } from '../orders/markdown-table';
import { MAX_LINKS, pagesOf, UnsyncedFiles, writeLists } from './synthetic-history';

const REAL_RUNS = 32;
const RUN_ROWS = 9_900 * CHAIN_ROWS;

/**
 * Adds the files of runs that lie beyond the rows of a group. A node keeps such runs, and each start lists them and their
 * checksums like any others.
 */
export function addRunFiles(folder: string, count: number): void {
  const directory = join(folder, IDS_DIRECTORY);
  const nameAt = (number: number): RunName => syntheticName((number + 1) * RUN_ROWS, number);
  for (let number = 0; number < count; number++) {
    addEmptyFile(number, (at) => join(directory, runFile(nameAt(at))));
    addEmptyFile(number, (at) => join(checksumsDirectory(directory), checksumsFile(nameAt(at))));
  }
}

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
    `${figure(listsMillis)} ms of processor time, and checks that their files exist in ${figure(millis)} ms.`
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
    names.push(syntheticName(first, number));
    addEmptyFile(number, pathAt);
  }
  return runs;
}

function syntheticName(first: number, number: number): RunName {
  return { first, count: RUN_ROWS, chain: number.toString(16).padStart(64, '0'), extras: 0 };
}

function addEmptyFile(number: number, pathAt: (number: number) => string): void {
  if (number % MAX_LINKS === 0) writeFileSync(pathAt(number), '');
  else linkSync(pathAt(number - 1), pathAt(number));
}

function millisSince(before: NodeJS.CpuUsage): number {
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1_000;
}
