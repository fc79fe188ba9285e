import { FIX_REQUEST_ADVICE, type Reasons } from '../reason-table';

export const CONSUMER_REASONS = {
  CONSUMER_CHANGED: [
    'INVALID_ARGUMENT',
    'Only the first message of the call may specify the consumer and its stream.',
    'Make a new call for another consumer.',
  ],
  POSITION_INVALID: [
    'INVALID_ARGUMENT',
    'The consumer acknowledged records or assignments that were not delivered on this call.',
    'Report the partition of a record that you received, and the offset that follows that record.',
  ],
  CONSUMER_NAME_INVALID: [
    'INVALID_ARGUMENT',
    'A consumer name must consist of 1 to 128 letters, digits, `.`, `_` and `-`.',
    FIX_REQUEST_ADVICE,
  ],
  CONSUMER_NOT_FOUND: ['NOT_FOUND', 'The stream has no consumer with this name.', 'See `ledger stream describe`.'],
  CONSUMER_ACTIVE: [
    'FAILED_PRECONDITION',
    'A consumer cannot be reset or deleted while it has members.',
    'Stop the members, or pause the webhook that uses the consumer, and try again.',
  ],
  CONSUMER_FILTER_MISMATCH: [
    'FAILED_PRECONDITION',
    'The member has another filter than its consumer, whose position would pass records that one of them needs.',
    'Give the member a consumer of its own, or change the filter with `ledger stream update-consumer`.',
  ],
  CONSUMER_UPDATE_INVALID: [
    'INVALID_ARGUMENT',
    'An update of a consumer needs a filter, or a maximum age from one second to 365 days, or 0.',
    FIX_REQUEST_ADVICE,
  ],
  CONSUMER_STALLED: [
    'UNAVAILABLE',
    'The member exceeded its processing timeout and lost its partitions.',
    'Join again, with a longer timeout if necessary.',
  ],
  PROCESSING_TIMEOUT_INVALID: [
    'INVALID_ARGUMENT',
    'A processing timeout must be between one second and one day.',
    FIX_REQUEST_ADVICE,
  ],
  START_INVALID: ['INVALID_ARGUMENT', 'A consumer starts at `earliest`, at `latest` or at a time.', FIX_REQUEST_ADVICE],
  RESET_INVALID: [
    'INVALID_ARGUMENT',
    'A consumer can only be reset to `earliest`, to `latest`, to a time, or to an offset in one partition.',
    FIX_REQUEST_ADVICE,
  ],
  TOO_MANY_CONSUMERS: [
    'RESOURCE_EXHAUSTED',
    'A consumer can have at most 1,000 members, and all consumers together can have at most 100,000 saved positions, half of them in one stream, and 32 MiB of filters.',
    'Use fewer consumer names, or delete unused streams.',
  ],
} satisfies Reasons;
