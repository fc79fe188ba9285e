import { ResultCode } from '../commands/result-codes';

/**
 * The results of the commands for streams, consumers, webhooks and access keys. An outcome row stores a result as a
 * number that nodes compare with each other, so these results keep the numbers that rules version 3 gave them.
 */
export const MetadataResult = {
  OK: ResultCode.OK,
  MALFORMED: ResultCode.MALFORMED_RECORD,
  /** No stream, group, consumer, webhook or access key has this name. */
  UNKNOWN_NAME: ResultCode.ACCOUNT_NOT_FOUND,
  NAME_TAKEN: ResultCode.EXISTS,
  /** The limit on the number of streams, groups, positions, webhooks or access keys has been reached. */
  TOO_MANY: ResultCode.LIMIT_VIOLATED,
  /** The partition has since been assigned to another member of the consumer. */
  STALE_EPOCH: ResultCode.EXISTS,
} as const;

/** The result of a command, or `replayed` if it repeats one that succeeded. */
export type MetadataDecision = ResultCode | 'replayed';
