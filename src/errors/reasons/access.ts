import { RETRY_ADVICE, type Reasons } from '../reason-table';

export const ACCESS_REASONS = {
  TLS_REQUIRED: [
    'UNAUTHENTICATED',
    'The server requires TLS, but the client did not use it. Nothing was done.',
    'Give the client the CA certificate of the servers with `--ca FILE`. For HTTP, use `https://`.',
  ],
  CREDENTIALS_REQUIRED: [
    'UNAUTHENTICATED',
    'The server requires authentication, but the call had no credentials. Nothing was done.',
    'Use a client certificate or an access token; see docs/security.md. `ledger-node certs client NAME` creates a certificate.',
  ],
  CREDENTIALS_INVALID: [
    'UNAUTHENTICATED',
    'The access token was rejected; the message says why. Nothing was done.',
    'Get a new access token.',
  ],
  NOT_PERMITTED: [
    'PERMISSION_DENIED',
    'The access policy does not allow the caller to do this. Nothing was done.',
    'Ask an operator for the permission named in the message; see docs/security.md.',
  ],
  ISSUER_KEYS_UNAVAILABLE: [
    'UNAVAILABLE',
    "The access token cannot be verified, because the identity provider's keys are unavailable. Nothing was done.",
    RETRY_ADVICE,
  ],
  CERTIFICATE_REFUSED: [
    'UNAUTHENTICATED',
    "The server rejected the client's certificate; the message says why. Nothing was done.",
    'Use a certificate signed by the CA in `--server-tls-ca-file`.',
  ],
} satisfies Reasons;
