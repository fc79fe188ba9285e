/** The embedded Postgres of a stopped node. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { StartupError } from '../platform/startup-error';
import { PROJECTION_FOLDER } from '../projection/database';
import { EmbeddedFolder } from '../projection/embedded/embedded-folder';
import { backUpHistory } from '../projection/embedded/history-backup';
import { ORPHAN_GRACE_MS } from '../projection/protocol';

/** The embedded Postgres may still be closing after its node exits. */
export async function untilProjectionIsClosed(dir: string): Promise<void> {
  const owner = await EmbeddedFolder.waitForRelease(dir, ORPHAN_GRACE_MS);
  if (owner === undefined) return;
  throw new StartupError(`process ${owner} still has ${dir} open. Repeat the command when it has ended`, 1);
}

export function hasEmbeddedPostgres(dataDir: string): boolean {
  return existsSync(join(dataDir, PROJECTION_FOLDER));
}

/** Yields the section of a backup with the directory's embedded Postgres. */
export async function* historyOfDirectory(dataDir: string): AsyncGenerator<Buffer, void, undefined> {
  const dir = join(dataDir, PROJECTION_FOLDER);
  await untilProjectionIsClosed(dir);
  const history = await backUpHistory(dir, { isLive: false });
  try {
    yield* history.bytes;
  } finally {
    await history.close();
  }
}
