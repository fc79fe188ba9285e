/**
 * Lets a peer read this node's runs, pages and snapshots to repair its own. The bytes come from the disk unverified, so a node
 * can answer while its own files are damaged, while it has no leader, and before it has opened the group.
 */
import { join } from 'node:path';
import { z } from 'zod';
import { IDS_DIRECTORY } from '../../row-store/id-store';
import { type RunCopies, runsOnDisk } from '../../row-store/run-copies';
import { parseRunFileName, runFile, type RunName } from '../../row-store/run-format';
import { type FileSystem, fileSize, listIfExists } from '../../platform/files';
import { readSalvaged } from '../../platform/salvaged-file';
import type { NodeId } from '../../raft/core';
import { parseSnapshotName } from '../../raft/snapshot';
import type { PageCopies } from '../pages/page-files';
import { MAX_PAGE_BYTES, PAGES_DIRECTORY, parsePageFile } from '../pages/page-format';
import { type CallMember, decodeBody, encodeJson, PEER_CALLS, PeerBodyError } from './peer-calls';

/** This is more than the extras of the largest block of a run. */
export const MAX_READ_BYTES = 1 << 20;
const CALL_TIMEOUT_MS = 5_000;
const COUNT_SCHEMA = z.int().nonnegative();
const REQUEST_SCHEMA = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('runs'), row: COUNT_SCHEMA }),
  z.object({ kind: z.literal('snapshots') }),
  z.object({
    kind: z.literal('read'),
    file: z.string(),
    position: COUNT_SCHEMA,
    length: COUNT_SCHEMA.max(MAX_READ_BYTES),
  }),
]);
const RUNS_SCHEMA = z.object({ runs: z.array(z.string()) });
const SNAPSHOTS_SCHEMA = z.object({
  snapshots: z.array(z.object({ file: z.string(), index: COUNT_SCHEMA, term: COUNT_SCHEMA, bytes: COUNT_SCHEMA })),
});

export type PeerSnapshot = z.infer<typeof SNAPSHOTS_SCHEMA>['snapshots'][number];

/** Answers PEER_CALLS.files from a group's folder. */
export async function serveFiles(files: FileSystem, folder: string, body: Buffer): Promise<Buffer> {
  const request = decodeBody(REQUEST_SCHEMA, body);
  const runs = runsOnDisk(files, join(folder, IDS_DIRECTORY));
  const snapshotFolder = join(folder, 'snapshots');
  if (request.kind === 'runs') return encodeJson({ runs: (await runs.runsWith(request.row)).map(runFile) });
  if (request.kind === 'snapshots') return encodeJson({ snapshots: await snapshotsIn(files, snapshotFolder) });
  const { file, position, length } = request;
  const run = parseRunFileName(file);
  if (run) return runs.read(run, position, length);
  if (parseSnapshotName(file)) return readSalvaged(files, join(snapshotFolder, file), position, length);
  if (parsePageFile(file)) return readSalvaged(files, join(folder, PAGES_DIRECTORY, file), position, length);
  throw new PeerBodyError('A peer asked for a file that is neither a run nor a snapshot nor a page.');
}

async function snapshotsIn(files: FileSystem, folder: string): Promise<PeerSnapshot[]> {
  const snapshots: PeerSnapshot[] = [];
  for (const file of await listIfExists(files, folder)) {
    const position = parseSnapshotName(file);
    if (position) snapshots.push({ file, ...position, bytes: await fileSize(files, join(folder, file)) });
  }
  return snapshots.sort((a, b) => b.index - a.index);
}

/** The files of one peer. All methods reject with CallError or PeerBodyError. */
export class PeerFiles implements RunCopies, PageCopies {
  constructor(
    private readonly call: CallMember,
    private readonly peer: NodeId,
    readonly place: string = peer,
  ) {}

  async runsWith(row: number): Promise<readonly RunName[]> {
    return decodeBody(RUNS_SCHEMA, await this.ask({ kind: 'runs', row })).runs.flatMap(
      (file) => parseRunFileName(file) ?? [],
    );
  }

  /** Returns the newest snapshot first. */
  async snapshots(): Promise<readonly PeerSnapshot[]> {
    return decodeBody(SNAPSHOTS_SCHEMA, await this.ask({ kind: 'snapshots' })).snapshots;
  }

  read(name: RunName | PeerSnapshot, position: number, length: number): Promise<Buffer> {
    return this.ask({ kind: 'read', file: 'file' in name ? name.file : runFile(name), position, length });
  }

  readPage(file: string): Promise<Buffer> {
    return this.ask({ kind: 'read', file, position: 0, length: MAX_PAGE_BYTES });
  }

  private ask(request: z.infer<typeof REQUEST_SCHEMA>): Promise<Buffer> {
    return this.call(this.peer, PEER_CALLS.files, encodeJson(request), CALL_TIMEOUT_MS);
  }
}
