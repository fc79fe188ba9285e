/** Writes one shard of a level. This is the step of which all merges, conversions and repairs consist. */
import { type RandomAccessFile, unlinkIfExists } from '../../platform/files';
import { cachedFile } from '../cached-file';
import { IdHashes } from '../id-hashes';
import { addUnitHashes, IdRun } from '../id-run';
import { BLOCK_ROWS, type RunName } from '../run-format';
import { createOrReplace, type RunFolder, TEMPORARY_SUFFIX } from '../run-writer';
import { IdTimes, TimeCollector } from './id-times';
import { LevelLayout, type LevelName, type LevelsFolder } from './level-format';
import { readSummary, writeSummary } from './level-summary';
import { ShardBuilder } from './shard-builder';
import { ShardFile } from './shard-file';

export interface ShardJob {
  readonly level: LevelName;
  readonly shard: number;
  /** Where the entries come from: the level's runs, levels with the same rows, or the shard's own damaged file. */
  readonly from: { readonly runs: readonly RunName[] } | { readonly levels: readonly LevelName[] } | 'itself';
  /** If this is set, the job first writes the level's summary, with these marks. */
  readonly marks?: readonly number[] | undefined;
}

/** Passes the hashes of a run's ids to `onRows`, in order. */
export type RunHasher = (run: RunName, onRows: (hashes: IdHashes) => void) => Promise<void>;

/** Syncing a large file only at the end would delay the log's own syncs. */
const SYNC_EVERY_BYTES = 8 << 20;

/** Reads runs, and rejects with IdFileDamageError unless they have the hashes in their names. */
export function runHasher(folder: RunFolder): RunHasher {
  const hashes = new IdHashes(BLOCK_ROWS, folder.seed);
  return async (name, onRows) => {
    const run = await IdRun.open(folder, name);
    try {
      await run.verify((unit) => {
        addUnitHashes(hashes.reset(BLOCK_ROWS), unit);
        onRows(hashes);
      });
    } finally {
      await run.close();
    }
  };
}

/**
 * When this resolves, the shard is durable, and has been read back and checked. Rejects with IdFileDamageError if a source
 * is damaged.
 */
export async function writeShard(
  folder: LevelsFolder,
  hashRun: RunHasher,
  { level, shard, from, marks }: ShardJob,
  signal?: AbortSignal,
): Promise<void> {
  const layout = new LevelLayout(folder, level);
  const builder = new ShardBuilder(layout, shard);
  const bounds: Float64Array[] = [];
  if (from === 'itself') {
    await withShard(folder, layout, shard, (file) => file.salvagePages((page) => builder.addPage(page, level.first)));
  } else if ('runs' in from) {
    const times = new TimeCollector(level.count);
    for (const run of from.runs) {
      signal?.throwIfAborted();
      let row = run.first;
      await hashRun(run, (hashes) => {
        builder.addRows(hashes, row);
        if (marks) times.add(hashes);
        row += hashes.count;
      });
    }
    bounds.push(times.finish().bounds);
  } else {
    for (const source of from.levels.map((name) => new LevelLayout(folder, name))) {
      await copyEntries(folder, source, level.bits, shard, builder);
      if (marks) bounds.push(await boundsOf(folder, source));
    }
  }
  signal?.throwIfAborted();
  await folder.files.makeDirectory(layout.path);
  if (marks) await writeSummary(folder, layout, { marks, times: IdTimes.union(bounds, level.count) });
  await writeVerified(folder, layout, shard, builder.finish());
}

/** A merged level has at least as many shards as its source, so each of them lies within one shard of the source. */
function copyEntries(
  folder: LevelsFolder,
  source: LevelLayout,
  bits: number,
  shard: number,
  builder: ShardBuilder,
): Promise<void> {
  const { homePages, name } = source;
  const parts = 2 ** (bits - name.bits);
  const pageAt = (part: number): number => Math.min(homePages - 1, Math.floor((part / parts) * homePages));
  return withShard(folder, source, Math.floor(shard / parts), (file) =>
    file.readPages(pageAt(shard % parts), pageAt((shard % parts) + 1), (page) => builder.addPage(page, name.first)),
  );
}

async function boundsOf({ files }: LevelsFolder, layout: LevelLayout): Promise<Float64Array> {
  const file = cachedFile(files, layout.summaryPath);
  return (await readSummary(file, layout).finally(() => file.close())).times.bounds;
}

async function writeVerified(
  folder: LevelsFolder,
  layout: LevelLayout,
  shard: number,
  parts: readonly Buffer[],
): Promise<void> {
  const { files } = folder;
  const path = layout.shardPath(shard);
  const temporaryPath = path + TEMPORARY_SUFFIX;
  try {
    const file = await createOrReplace(files, temporaryPath);
    await writeParts(file, parts).finally(() => file.close());
    await withShard(folder, layout, shard, (written) => written.verify(), temporaryPath);
  } catch (error) {
    await unlinkIfExists(files, temporaryPath);
    throw error;
  }
  await files.rename(temporaryPath, path);
  await files.syncDirectory(layout.path);
}

async function writeParts(file: RandomAccessFile, parts: readonly Buffer[]): Promise<void> {
  let position = 0;
  for (const part of parts) {
    for (let at = 0; at < part.length; at += SYNC_EVERY_BYTES) {
      if (at > 0) await file.datasync();
      await file.write([part.subarray(at, at + SYNC_EVERY_BYTES)], position + at);
    }
    position += part.length;
  }
  await file.sync();
}

function withShard(
  { files }: LevelsFolder,
  layout: LevelLayout,
  shard: number,
  use: (file: ShardFile) => Promise<void>,
  path = layout.shardPath(shard),
): Promise<void> {
  const file = cachedFile(files, path);
  return use(new ShardFile(layout, shard, file)).finally(() => file.close());
}
