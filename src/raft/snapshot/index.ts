/** Snapshots of one group's state, each in a single file. See docs/internals/stable-storage.md. */
export { isAttachment, type Attachment, type AttachmentStore } from './attachment';
export type { IncomingSnapshot } from './incoming-snapshot';
export { SnapshotError } from './snapshot-error';
export type { SnapshotFileMeta } from './snapshot-format';
export { SnapshotReader } from './snapshot-reader';
export { parseSnapshotName, SnapshotStore, type StoredSnapshot } from './snapshot-store';
