import { FIX_REQUEST_ADVICE, type Reasons } from '../reason-table';

export const WEBHOOK_REASONS = {
  WEBHOOK_NAME_INVALID: [
    'INVALID_ARGUMENT',
    'A webhook name must consist of 1 to 100 letters, digits, `.`, `_` and `-`.',
    FIX_REQUEST_ADVICE,
  ],
  WEBHOOK_URL_INVALID: [
    'INVALID_ARGUMENT',
    'A webhook needs a URL that begins with `https://` or `http://`, without a user name.',
    FIX_REQUEST_ADVICE,
  ],
  WEBHOOK_NOT_ALLOWED: [
    'FAILED_PRECONDITION',
    'The nodes are not allowed to send webhooks to this host.',
    'Start every node with a `--webhook-allow` option that includes the host.',
  ],
  WEBHOOK_EXISTS: [
    'ALREADY_EXISTS',
    'A webhook with this name already exists.',
    'Change it with `ledger webhook update`, or choose another name.',
  ],
  WEBHOOK_NOT_FOUND: ['NOT_FOUND', 'There is no webhook with this name.', 'See `ledger webhook list`.'],
  WEBHOOK_OVERLAP_INVALID: [
    'INVALID_ARGUMENT',
    'An old secret can stay in use for at most 30 days.',
    FIX_REQUEST_ADVICE,
  ],
  WEBHOOK_SETTING_INVALID: [
    'INVALID_ARGUMENT',
    'A webhook has a batch size from 1 to 1,000, and a concurrency from 1 to 64. An update must give a setting, and cannot change the format.',
    FIX_REQUEST_ADVICE,
  ],
  TOO_MANY_WEBHOOKS: ['FAILED_PRECONDITION', 'A cluster can have at most 100 webhooks.', 'Delete unused webhooks.'],
} satisfies Reasons;
