import { FIX_REQUEST_ADVICE, type Reasons } from '../reason-table';

export const LOG_REASONS = {
  RECORD_REQUIRED: ['INVALID_ARGUMENT', 'A produce request needs a record.', FIX_REQUEST_ADVICE],
  RECORD_TOO_LARGE: ['INVALID_ARGUMENT', 'The record exceeds 1 MiB.', 'Split it into smaller records.'],
  RECORD_KEY_TOO_LONG: ['INVALID_ARGUMENT', 'The record key exceeds 1,024 bytes.', 'Use a shorter key.'],
  IDEMPOTENCY_KEY_TOO_LONG: ['INVALID_ARGUMENT', 'The idempotency key exceeds 64 bytes.', 'Use a shorter key.'],
  IDEMPOTENCY_KEY_REUSED: [
    'ALREADY_EXISTS',
    'The partition already has a record with this idempotency key, but with a different value or record key. Or the key has already created a secret, which is shown only once.',
    'Use a new idempotency key for the new record or secret.',
  ],
  IDEMPOTENCY_KEY_INVALID: [
    'INVALID_ARGUMENT',
    'The `Idempotency-Key` header is malformed, differs from the id in the body, or was sent with more than one record.',
    FIX_REQUEST_ADVICE,
  ],
  IDEMPOTENCY_KEY_NOT_SUPPORTED: [
    'INVALID_ARGUMENT',
    'This route cannot apply the header `Idempotency-Key`, or this gRPC stream cannot apply that metadata.',
    'Send the request without it. Give each record of a stream its own key.',
  ],
  RECORD_TYPE_RESERVED: ['INVALID_ARGUMENT', 'Producers can only write records of type 0.', FIX_REQUEST_ADVICE],
  STREAM_NOT_FOUND: ['NOT_FOUND', 'There is no stream with this name.', 'See `ledger stream list`.'],
  RETENTION_INVALID: ['INVALID_ARGUMENT', 'A retention limit is out of range.', 'Give at least 1 MiB or ten seconds.'],
  STREAM_EXISTS: [
    'ALREADY_EXISTS',
    'A stream with this name already exists and has other partitions or retention limits.',
    'Use the existing stream, or choose another name.',
  ],
  STREAM_NAME_INVALID: [
    'INVALID_ARGUMENT',
    'A stream name must consist of 1 to 128 letters, digits, `.`, `_` and `-`.',
    FIX_REQUEST_ADVICE,
  ],
  PARTITIONS_INVALID: ['INVALID_ARGUMENT', 'A stream must have 1 to 1,024 partitions.', FIX_REQUEST_ADVICE],
  PARTITION_NOT_FOUND: [
    'NOT_FOUND',
    'The stream has no partition with this number. Partitions are numbered from 0.',
    'See `ledger stream describe NAME`.',
  ],
  PARTITION_REQUIRED: [
    'INVALID_ARGUMENT',
    'The stream has several partitions, and a read by offset covers only one.',
    'Name the partition, or join a named consumer, which gets all partitions.',
  ],
  TOO_MANY_PARTITIONS: [
    'FAILED_PRECONDITION',
    'A cluster can have at most 10,000 streams and 16,384 partitions in total, or fewer if its nodes may open few files.',
    'Delete unused streams, or raise the limit on open files.',
  ],
  OFFSET_BEYOND_END: [
    'OUT_OF_RANGE',
    'The log has no record at this offset yet. A streaming read can wait only at the very end of the log.',
    'If you have stored this offset, the log has been restored or replaced, so start again at an earlier one.',
  ],
  OFFSET_NOT_RETAINED: [
    'OUT_OF_RANGE',
    'The record at this offset or time is no longer retained.',
    'Start from the first retained offset, which is given in the error.',
  ],
  CLUSTER_REPLACED: [
    'FAILED_PRECONDITION',
    'The reader began on another cluster, such as the one before a restore, whose offsets had other records.',
    'Check the addresses. After a restore, start again at an offset before the restore point.',
  ],
  TOO_MANY_STREAMS: [
    'RESOURCE_EXHAUSTED',
    'The caller or the node has reached its limit of open streaming calls.',
    'Close some, or use another node. Operators can change --max-streams and --max-streams-per-caller.',
  ],
  VALUE_EMPTY: [
    'INVALID_ARGUMENT',
    'A parameter, a filter or a field of an update is given but empty.',
    'Give it a value, or leave it out.',
  ],
  FILTER_INVALID: ['INVALID_ARGUMENT', 'The filter contains a value that no record can have.', FIX_REQUEST_ADVICE],
  FILTER_TOO_LARGE: [
    'INVALID_ARGUMENT',
    'The filter has more than 1,000 items, a read with subaccounts would cover more than 1,000 accounts, or an ordered list more than 2 million.',
    'Use fewer items, name an account further down, or add a threshold.',
  ],
  FILTER_NOT_TAKEN: [
    'INVALID_ARGUMENT',
    'A read of a single record does not accept a filter.',
    'Use a streaming read, or omit the filter.',
  ],
  CURSOR_INVALID: [
    'INVALID_ARGUMENT',
    'The cursor is no position in the events of this ledger.',
    'Send it unchanged, or start at a time.',
  ],
  EVENT_ID_INVALID: [
    'INVALID_ARGUMENT',
    'The Last-Event-ID does not belong to this stream, or is from before a restore.',
    'Send the id of the last event unchanged, or omit the header.',
  ],
} satisfies Reasons;
