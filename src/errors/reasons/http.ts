import { FIX_REQUEST_ADVICE, type Reasons } from '../reason-table';

export const HTTP_REASONS = {
  QUERY_INVALID: ['INVALID_ARGUMENT', 'A query parameter is invalid or unknown.', FIX_REQUEST_ADVICE],
  HEADER_NOT_SUPPORTED: [
    'INVALID_ARGUMENT',
    'A header such as If-Match asks for something that the node would not do.',
    'Send the request without it. A payment takes its conditions in the field "if".',
  ],
  PATH_INVALID: ['INVALID_ARGUMENT', 'The path is not valid text.', FIX_REQUEST_ADVICE],
  JSON_INVALID: ['INVALID_ARGUMENT', 'The body is not the expected JSON.', FIX_REQUEST_ADVICE],
  FIELD_UNKNOWN: ['INVALID_ARGUMENT', 'The body has a field that this endpoint does not accept.', FIX_REQUEST_ADVICE],
  BODY_TOO_LARGE: ['INVALID_ARGUMENT', 'The body exceeds 1 MiB.', 'Split it into smaller requests.'],
  BODY_INCOMPLETE: ['INVALID_ARGUMENT', 'The body ended early.', 'Send the request again.'],
  METHOD_NOT_ALLOWED: ['INVALID_ARGUMENT', 'The path does not support this method.', 'See docs/api-http.md.'],
  NOT_FOUND: ['NOT_FOUND', 'There is no endpoint at this path.', 'See docs/api-http.md.'],
  HOST_NOT_ALLOWED: ['PERMISSION_DENIED', 'The Host header does not match this node.', 'Use an address of this node.'],
  ORIGIN_NOT_ALLOWED: [
    'PERMISSION_DENIED',
    'Web pages from other origins are not allowed to call this node.',
    'Call it from the same origin, or from outside a browser.',
  ],
  HTTP_VERSION_TOO_OLD: [
    'INVALID_ARGUMENT',
    'The response exceeds 8 MiB, and HTTP/1.0 could not show that it is complete.',
    'Use HTTP/1.1, also in any proxy in between.',
  ],
  HTTP_INVALID: [
    undefined,
    'The request is not valid HTTP/1.1 (400), arrived too slowly (408), or has oversized chunks (413) or headers (431).',
    'Check the client and any proxy in between.',
  ],
} satisfies Reasons;
