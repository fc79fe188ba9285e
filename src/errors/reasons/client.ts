import { FIX_REQUEST_ADVICE, RETRY_ADVICE, type Reasons } from '../reason-table';

export const CLIENT_REASONS = {
  NO_CLUSTER: [
    'UNAVAILABLE',
    'None of the addresses responded.',
    'Check `--addr` and whether a node is running there.',
  ],
  OTHER_CLUSTER: [
    'UNAVAILABLE',
    'The server at this address belongs to a different cluster than the one the client is connected to. Nothing was sent to it.',
    'Use addresses of one cluster. To switch to the other cluster, connect a new client.',
  ],
  NOT_CONNECTED: ['UNAVAILABLE', 'No connection could be made. Nothing was sent.', RETRY_ADVICE],
  CONNECTION_LOST: ['UNAVAILABLE', 'The connection was lost during the call.', RETRY_ADVICE],
  DEADLINE: [
    'DEADLINE_EXCEEDED',
    'The call took too long. A client reports this for a write only if nothing was done.',
    'Use a longer timeout, or check `ledger status`.',
  ],
  ABORTED: [
    'CANCELLED',
    'The caller cancelled the call through its abort signal. Nothing was done.',
    'Repeat the call if it is still needed.',
  ],
  INVALID_ARGUMENT: [
    'INVALID_ARGUMENT',
    'The client rejected an argument before sending anything. `details.field` names the argument.',
    FIX_REQUEST_ADVICE,
  ],
  CLIENT_CLOSED: ['CANCELLED', 'The client was closed.', 'Connect a new client.'],
  BACKLOG_FULL: [
    'RESOURCE_EXHAUSTED',
    'Too many calls are queued in the client.',
    'Wait for responses before making more calls.',
  ],
  MALFORMED_ANSWER: ['INTERNAL', "The server's response violates the protocol.", 'Report this as a bug.'],
  RESOURCE_EXHAUSTED: [
    'RESOURCE_EXHAUSTED',
    'A message is too large, or a proxy has reached a limit. With the detail `request_unread`, the request was too large and nothing was done.',
    'Send or request less data per call.',
  ],
  UNAUTHENTICATED: [
    'UNAUTHENTICATED',
    'A proxy, or a server that is not a ledger node, requires credentials.',
    'Check what is listening at `--addr`.',
  ],
  PERMISSION_DENIED: [
    'PERMISSION_DENIED',
    'A proxy, or a server that is not a ledger node, rejected the call.',
    'Check what is listening at `--addr`.',
  ],
} satisfies Reasons;
