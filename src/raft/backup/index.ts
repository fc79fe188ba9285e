/** Backups of one group. See docs/internals/on-disk-layout.md. */
export { BackupError, BOUNDARY_SCHEMA, POSITIONS_SCHEMA, snapshotBytes, type BackupHeader } from './backup-format';
export { BackupReader } from './backup-reader';
export type { BackedUpEntries, BackupSource } from './backup-source';
export { writeBackup, writeGroup } from './backup-writer';
export { type HistoryFiles, type HistorySink, isStorablePath, readHistory, writeHistory } from './history-section';
