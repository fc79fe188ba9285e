/** Stores votes, identity and other small records that must never be lost. See docs/internals/stable-storage.md. */
export { DataDirInUseError, DataDirLock } from './data-dir-lock';
export { MemoryKeyValues } from './key-values';
export { auditLevel, type LevelProblem } from './level-audit';
export { LevelStableStore, type StableStore } from './level-stable-store';
export { recreateStable } from './recreate';
export { systemProcesses, type ProcessTable } from './process-table';
export {
  MAX_KNOWN_PEERS,
  StableStoreError,
  type NodeIdentity,
  type SnapshotPointer,
  type VoteState,
} from './stable-store';
export { retryOnFullDisk } from './retry-on-full-disk';
export { ownerFromVoteFiles } from './vote-owner';
