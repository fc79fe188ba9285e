import type { FreeSpaceMonitor } from '../../platform/disk-space';
import { StableStoreError } from './stable-store';

/**
 * How much free disk space to wait for before retrying. This is more than LevelDB needs for its files when the database
 * is reopened.
 */
const REQUIRED_FREE_BYTES = 256 * 1024;

/**
 * Saves a record. If the disk is full, waits for free space and retries.
 * @throws DiskFullError if the wait is aborted. Errors from `save` other than a full disk are rethrown.
 */
export async function retryOnFullDisk(space: FreeSpaceMonitor | undefined, save: () => Promise<void>): Promise<void> {
  for (;;) {
    try {
      await save();
      return;
    } catch (error) {
      if (!space || !(error instanceof StableStoreError) || error.code !== 'DISK_FULL') throw error;
    }
    await space.waitForSpace(REQUIRED_FREE_BYTES);
  }
}
