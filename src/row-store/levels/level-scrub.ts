import { checkAt, type Pace, pacedFile, type ScrubPass } from '../../log/repair/scrub';
import { listIfExists, type ReadableFile } from '../../platform/files';
import { asIdFileDamage, IdFileDamageError } from '../run-format';
import type { IdLevel } from './id-level';
import type { IdLevels } from './id-levels';
import { parseShardFileName } from './level-format';
import { readSummary } from './level-summary';
import { ShardFile } from './shard-file';

/** The cost of listing one file, as a number of bytes read. */
const LISTING_BYTES = 512;

/** The checks of the summaries and for missing shards, and those that read all shards. */
export function levelScrubPasses(
  levels: () => IdLevels,
  onDamage: (error: IdFileDamageError) => void,
): { readonly findMissing: ScrubPass; readonly readAll: ScrubPass } {
  /** @param shard undefined for the summary */
  async function check(level: IdLevel, shard: number | undefined, pace: Pace): Promise<void> {
    const { layout } = level;
    const path = shard === undefined ? layout.summaryPath : layout.shardPath(shard);
    // A merge or a snapshot may have replaced the file since the pass began.
    const isInUse = (): boolean => levels().active.includes(level) && (shard === undefined || level.hasShard(shard));
    const verify = (file: ReadableFile): Promise<unknown> =>
      shard === undefined ? readSummary(file, layout) : new ShardFile(layout, shard, file).verify();
    try {
      if (isInUse()) await verify(pacedFile(levels().folder.files, path, pace));
    } catch (error) {
      const damage = asIdFileDamage(error, path, 0);
      if (!(damage instanceof IdFileDamageError)) throw error;
      if (isInUse()) onDamage(damage);
    }
  }
  async function findMissing(level: IdLevel, pace: Pace): Promise<void> {
    await check(level, undefined, pace);
    const present = new Set((await listIfExists(levels().folder.files, level.layout.path)).map(parseShardFileName));
    for (let shard = level.fromShard; shard < level.toShard; shard++)
      if (!present.has(shard)) await check(level, shard, pace);
    await pace(present.size * LISTING_BYTES);
  }
  const readAll: ScrubPass = function* (pace) {
    // The target of a merge has just been verified.
    for (const level of levels().complete)
      for (let shard = 0; shard < level.layout.shards; shard++)
        yield checkAt(level.name.first + shard, () => check(level, shard, pace));
  };
  return { findMissing: (pace) => levels().active.map((level) => () => findMissing(level, pace)), readAll };
}
