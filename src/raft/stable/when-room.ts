import type { RoomOnDisk } from '../../platform/disk-space';
import { StableStoreError } from './stable-store';

/** Free space to wait for. It exceeds what LevelDB needs for its files when it is reopened. */
const RECORD_ROOM_BYTES = 256 * 1024;

/**
 * Saves a record. If the disk is full, waits for free space and retries.
 * @throws DiskFullError if the wait is aborted, and any other error of `save`
 */
export async function whenRoom(space: RoomOnDisk | undefined, save: () => Promise<void>): Promise<void> {
  for (;;) {
    try {
      await save();
      return;
    } catch (error) {
      if (!space || !(error instanceof StableStoreError) || error.code !== 'DISK_FULL') throw error;
    }
    await space.untilRoom(RECORD_ROOM_BYTES);
  }
}
