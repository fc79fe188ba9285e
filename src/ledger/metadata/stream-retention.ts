import { type CreateStreamCommand } from '../commands/commands';

/** A stream's own retention limits. A stream that has neither limit follows the flags of each node. */
export interface StreamRetention {
  /** The size to which the log of each partition is trimmed. */
  readonly retentionBytes?: number | undefined;
  readonly retentionMs?: number | undefined;
}

/** Creates a stream, or changes its retention. The added fields require STREAM_RETENTION_VERSION. */
export interface StreamCommand extends CreateStreamCommand, StreamRetention {
  /** If true, the command replaces the limits of an existing stream, and `partitions` is ignored. */
  readonly isUpdate?: boolean | undefined;
}

export function hasOwnRetention({ retentionBytes, retentionMs }: StreamRetention): boolean {
  return retentionBytes !== undefined || retentionMs !== undefined;
}
