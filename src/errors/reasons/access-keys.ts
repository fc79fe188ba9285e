import { FIX_REQUEST_ADVICE, RETRY_ADVICE, type Reasons } from '../reason-table';

export const ACCESS_KEY_REASONS = {
  ACCESS_KEY_EXISTS: [
    'ALREADY_EXISTS',
    'An access key with this name already exists.',
    'Revoke it first, or use a new name.',
  ],
  ACCESS_KEY_NOT_FOUND: [
    'NOT_FOUND',
    'There is no access key with this name.',
    'List the keys with `ledger token list`.',
  ],
  ACCESS_KEY_NAME_INVALID: [
    'INVALID_ARGUMENT',
    'No access key can have this name now; the message says why.',
    FIX_REQUEST_ADVICE,
  ],
  TOO_MANY_ACCESS_KEYS: ['FAILED_PRECONDITION', 'A cluster can have at most 1,000 access keys.', 'Revoke unused keys.'],
  LAST_ADMIN_KEY: [
    'FAILED_PRECONDITION',
    'This is the last access key with the admin permission. It was not revoked.',
    'Create another key and give it that permission in the policy first.',
  ],
  POLICY_INVALID: [
    'INVALID_ARGUMENT',
    'The policy contains an error, or would leave no caller able to change it. The previous policy remains in effect.',
    'Correct the line that the message names.',
  ],
  POLICY_CHANGED: ['UNAVAILABLE', 'The policy changed during the call.', RETRY_ADVICE],
  POLICY_TOO_LARGE: [
    'INVALID_ARGUMENT',
    'The policy exceeds 256 KiB.',
    'Shorten it by granting permissions to roles or to name prefixes.',
  ],
  RESTORE_UNCONFIRMED: [
    'PERMISSION_DENIED',
    'The cluster was restored with credentials that may have been revoked since, and allows only administration.',
    'Have an operator check the keys and the policy and run `ledger-node confirm`, and then repeat the call.',
  ],
  SUBJECT_INVALID: [
    'INVALID_ARGUMENT',
    "The caller's name exceeds 255 bytes or contains a NUL byte.",
    'Use a certificate or an access token with a different name.',
  ],
  RULES_TOO_OLD: [
    'FAILED_PRECONDITION',
    'The cluster applies older rules that do not support this feature.',
    'Upgrade all nodes, and raise their `--max-rules-version` if they have one.',
  ],
} satisfies Reasons;
