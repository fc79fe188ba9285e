import type { FreeSpaceMonitor } from '../../platform/disk-space';
import { StableStoreError } from './stable-store';

/** Free space to wait for. It exceeds what LevelDB needs for its files when it is reopened. */
const REQUIRED_FREE_BYTES = 256 * 1024;

/**
 * Saves a record. If the disk is full, waits for free space and retries.
 * @throws DiskFullError if the wait is aborted, and any other error of `save`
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
