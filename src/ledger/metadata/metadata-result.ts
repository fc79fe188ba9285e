import { ResultCode } from '../commands/result-codes';

/**
 * The results of the commands for streams, consumers, webhooks and access keys. An outcome row stores a result as a
 * number, and nodes compare their outcome rows. These results must therefore keep the numbers that they had in rules
 * version 3.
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

/** The result of a command, or `replayed` if the command repeats an earlier successful command. */
export type MetadataDecision = ResultCode | 'replayed';
