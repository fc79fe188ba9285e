/** The consensus core. It does no I/O, and its interface resembles etcd's. See docs/internals/raft.md. */
export * from './types';
export * from './messages';
export * from './options';
export * from './ready';
export type { CoreStatus, PeerStatus } from './status';
export { RaftCore } from './core';
export { END_OF_TERM } from './discovered-loss';
export { isAtLeastAsUpToDate } from './log/raft-log';
export { RaftInvariantError, RaftMessageError } from './errors';
export {
  ConfigurationFormatError,
  decodeConfiguration,
  EMPTY_CONFIGURATION,
  encodeConfiguration,
  isMember,
} from './membership/configuration';
