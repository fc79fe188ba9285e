import { randomUUID } from 'node:crypto';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { NodeFiles } from '../../platform/node-files';
import { IdMemory } from './id-memory';
import type { LevelOptions } from './level-keeper';

/** All partitions of an offline tool share this memory. */
const memory = new IdMemory(256 << 20);
/** An index of this many ids takes about 200 MB, and needs no files. */
const IDS_IN_MEMORY = 1 << 24;

/** The options with which an offline tool indexes a long history. It neither trusts nor changes the node's levels. */
export function temporaryLevels(): LevelOptions {
  const directory = join(tmpdir(), `ledger-ids-${randomUUID()}`);
  return {
    idMemory: memory,
    levelSizes: { recentRows: IDS_IN_MEMORY },
    temporary: { files: new NodeFiles(), directory },
  };
}
