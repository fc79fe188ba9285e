/**
 * Catalogue of error reasons: the errors that the node, its APIs, the client and the CLI report when a call produces no
 * ledger result. Ledger results and validation errors are in src/ledger/commands/result-codes.ts.
 */
interface Reason {
  /** Name of the canonical gRPC code. Undefined for errors that are never returned by a gRPC call. */
  readonly grpc: string | undefined;
  readonly meaning: string;
  readonly advice: string;
}

/** Error reasons, keyed by their names in upper snake case. */
type Reasons = Readonly<Record<string, readonly [grpc: string | undefined, meaning: string, advice: string]>>;

const RETRY = 'Retry shortly. The client retries automatically until its deadline.';
const TRY_ANOTHER_NODE = 'Use another node. The client does this automatically.';
const CORRECT_REQUEST = 'Correct the request.';

const NODE: Reasons = {
  NO_LEADER: ['UNAVAILABLE', 'No leader is known, or the leader has just changed. Nothing was done.', RETRY],
  GROUP_NOT_FOUND: [
    'NOT_FOUND',
    'The cluster has no Raft group with this number.',
    'List the groups with `ledger status --groups`.',
  ],
  LEDGER_PARTITIONED: [
    'FAILED_PRECONDITION',
    'The feature named in the message is not yet available for a ledger with several partitions.',
    'See docs/partitions.md for the supported features.',
  ],
  NOT_READY: ['UNAVAILABLE', 'The node has not joined its cluster yet, or is still catching up.', RETRY],
  SHUTTING_DOWN: ['UNAVAILABLE', 'The node is shutting down and accepts no new requests.', TRY_ANOTHER_NODE],
  STOPPING: ['UNAVAILABLE', 'The node is stopping. Nothing was done.', TRY_ANOTHER_NODE],
  NO_ANSWER: ['UNAVAILABLE', 'The node could not produce a response in time.', 'Retry, or use another node.'],
  OUTCOME_UNKNOWN: [
    'UNAVAILABLE',
    'The write was sent, but its outcome is unknown. It may or may not have been applied.',
    'Retry a transfer with the id given in the error; it is applied at most once. Before retrying a produced record, check whether it is in the log.',
  ],
  CLOCK_AHEAD: [
    'UNAVAILABLE',
    "The leader's clock is ahead of the clocks of most other nodes, so the leader rejects writes.",
    'Correct the clock on the leader, for example with NTP.',
  ],
  OVERLOADED: [
    'RESOURCE_EXHAUSTED',
    'Too many writes are already queued. Nothing was done.',
    'Keep fewer requests in flight: wait for responses before sending more.',
  ],
  DISK_FULL: [
    'RESOURCE_EXHAUSTED',
    "The leader's disk is full, and no voter with free space could take over. Nothing was done; reads still work.",
    'Free some disk space (`ledger status` shows which nodes are full). Writes then resume automatically.',
  ],
  TOO_MANY_CONNECTIONS: [
    'RESOURCE_EXHAUSTED',
    'The caller or the node has reached its limit of open connections. Nothing was done.',
    'Close or reuse connections. Operators can change --max-connections and --max-connections-per-caller.',
  ],
  TOO_MANY_CALLS: [
    'RESOURCE_EXHAUSTED',
    'The caller or the node has reached its limit of calls in flight. Nothing was done.',
    'Wait for responses before making more calls. Operators can change --max-calls and --max-calls-per-caller.',
  ],
  RATE_LIMITED: [
    'RESOURCE_EXHAUSTED',
    'The caller or the node has reached its limit of requests per second. Nothing was done.',
    'Wait for the retry delay given in the response, or send batches. Operators can change --max-request-rate and --max-request-rate-per-caller.',
  ],
  BUFFER_FULL: [
    'RESOURCE_EXHAUSTED',
    'Requests and unread responses have reached the memory limit of the caller or the node. Nothing was done.',
    'Keep fewer requests in flight, and read the responses promptly. Operators can change --max-buffer-bytes and --max-buffer-bytes-per-caller.',
  ],
  REFUSAL_QUOTA: [
    'RESOURCE_EXHAUSTED',
    'This caller has had too many transfers refused within an hour. Nothing was done.',
    'Find out why the transfers are refused, and wait for the retry delay given in the response. Operators can change --refusal-quota.',
  ],
  STALE_READ: [
    'UNAVAILABLE',
    "The node's state is older than the read allows.",
    'Use another node, allow more staleness, or use a linearizable read.',
  ],
  STATE_DIVERGED: [
    'UNAVAILABLE',
    "This node's state differed from the majority's, so it no longer serves requests.",
    'Use another node. Operators: see docs/operations.md.',
  ],
  IDS_DAMAGED: [
    'UNAVAILABLE',
    "Older transfers stored on this node's disk are corrupt. The message gives the file and the byte offset.",
    'Use another node. Operators: see docs/operations.md.',
  ],
  RECORD_UNDECODABLE: [
    'INTERNAL',
    'A committed batch cannot be split into records.',
    'Report this as a bug, and keep the data directory.',
  ],
  INTERNAL: ['INTERNAL', 'The server failed unexpectedly.', 'Check the server log, and report this as a bug.'],
  UNIMPLEMENTED: [
    'UNIMPLEMENTED',
    'This version does not support the request.',
    'See CHANGELOG.md for the features of each version.',
  ],
};

const OPERATORS: Reasons = {
  MEMBERSHIP_BUSY: ['UNAVAILABLE', 'Another membership change is in progress.', RETRY],
  MEMBER_NOT_FOUND: [
    'NOT_FOUND',
    'No current or removed member has this name.',
    'See `ledger members`. New nodes join automatically when started with --start-join-addrs.',
  ],
  LAST_VOTER: ['FAILED_PRECONDITION', 'The only voter cannot be removed.', 'Add another voter first.'],
  QUORUM_AT_RISK: [
    'FAILED_PRECONDITION',
    'Too few of the remaining voters are reachable, so this change would stop writes.',
    'Restart the unreachable voters, or remove them first. If a majority is permanently lost, use `ledger-node recover`.',
  ],
  NON_VOTER: [
    'FAILED_PRECONDITION',
    'The node was started with --non-voter and stays a learner.',
    'Restart it without that flag. It then becomes a voter automatically.',
  ],
  TRANSFER_NOT_DONE: [
    'UNAVAILABLE',
    'No other node took over the leadership in time. The old leader continues.',
    'Check `ledger status`: the chosen node may be lagging or down.',
  ],
  BACKUP_UNDER_WAY: [
    'RESOURCE_EXHAUSTED',
    'The node is already making a backup.',
    'Wait for that backup to finish, or use another node.',
  ],
  NODE_NAME_REQUIRED: ['INVALID_ARGUMENT', 'The call needs the name of a node.', CORRECT_REQUEST],
  NODE_NAME_INVALID: ['INVALID_ARGUMENT', 'This is not a valid node name.', CORRECT_REQUEST],
};

const REQUESTS: Reasons = {
  MALFORMED_REQUEST: ['INVALID_ARGUMENT', 'The request cannot be decoded.', CORRECT_REQUEST],
  FIELD_TOO_LARGE: ['INVALID_ARGUMENT', 'A field or parameter exceeds its size limit.', 'See docs/limits.md.'],
  HEADERS_TOO_LARGE: ['INVALID_ARGUMENT', 'The metadata of a gRPC call exceeds 16 KiB.', 'Send less metadata.'],
  BATCH_EMPTY: ['INVALID_ARGUMENT', 'A batch needs at least one item.', CORRECT_REQUEST],
  BATCH_TOO_LARGE: ['INVALID_ARGUMENT', 'The batch exceeds 8,190 items or 1 MiB.', 'Split it into smaller batches.'],
  BATCH_AMBIGUOUS: [
    'INVALID_ARGUMENT',
    'A batch must contain either packed rows or messages, not both.',
    CORRECT_REQUEST,
  ],
  ACCOUNTS_REQUIRED: ['INVALID_ARGUMENT', 'The call needs at least one account name.', CORRECT_REQUEST],
  ACCOUNT_NOT_FOUND: [
    'NOT_FOUND',
    'No account has this name.',
    'Open it (`ledger account open`), or check the spelling: names are case-sensitive.',
  ],
  LEDGER_NOT_FOUND: [
    'NOT_FOUND',
    'The ledger does not exist.',
    'Create it (`ledger create-ledger`), or check its code.',
  ],
  TRANSFER_NOT_FOUND: ['NOT_FOUND', 'No transfer has this id.', 'The id is free to use.'],
  SERVICE_UNKNOWN: ['NOT_FOUND', 'The server has no service of this name.', 'Use reflection to list the services.'],
  CONSISTENCY_INVALID: [
    'INVALID_ARGUMENT',
    'There is no such consistency level.',
    'Use linearizable, at-least with a token, or stale.',
  ],
  TOKEN_REQUIRED: [
    'INVALID_ARGUMENT',
    'An at-least read needs a consistency token.',
    'Pass the consistency token of an earlier response.',
  ],
  TOKEN_INVALID: [
    'INVALID_ARGUMENT',
    'The consistency token was not issued by this cluster.',
    'Pass the consistency token of an earlier response unchanged.',
  ],
  PAGE_TOO_LARGE: ['INVALID_ARGUMENT', 'The page size exceeds 1,000 items.', 'Request a smaller page.'],
  PAGE_TOKEN_INVALID: [
    'INVALID_ARGUMENT',
    'The page token belongs to a different query.',
    'Start again with the first page.',
  ],
};

const LOG: Reasons = {
  RECORD_REQUIRED: ['INVALID_ARGUMENT', 'A produce request needs a record.', CORRECT_REQUEST],
  RECORD_TOO_LARGE: ['INVALID_ARGUMENT', 'The record exceeds 1 MiB.', 'Split it into smaller records.'],
  RECORD_KEY_TOO_LONG: ['INVALID_ARGUMENT', 'The record key exceeds 1,024 bytes.', 'Use a shorter key.'],
  IDEMPOTENCY_KEY_TOO_LONG: ['INVALID_ARGUMENT', 'The idempotency key exceeds 64 bytes.', 'Use a shorter key.'],
  IDEMPOTENCY_KEY_REUSED: [
    'ALREADY_EXISTS',
    'The partition already has a record with this idempotency key, but with a different value or record key.',
    'Use a new idempotency key for the new record.',
  ],
  IDEMPOTENCY_KEY_INVALID: [
    'INVALID_ARGUMENT',
    'The `Idempotency-Key` header is malformed, differs from the id in the body, or was sent with more than one record.',
    CORRECT_REQUEST,
  ],
  IDEMPOTENCY_KEY_NOT_SUPPORTED: [
    'INVALID_ARGUMENT',
    'Only transfers, transactions and records accept the `Idempotency-Key` header.',
    'Send the request without the header.',
  ],
  RECORD_TYPE_RESERVED: ['INVALID_ARGUMENT', 'Producers can only write records of type 0.', CORRECT_REQUEST],
  STREAM_NOT_FOUND: ['NOT_FOUND', 'There is no stream with this name.', 'See `ledger stream list`.'],
  STREAM_EXISTS: [
    'ALREADY_EXISTS',
    'A stream with this name already exists and has a different number of partitions.',
    'Use the existing stream, or choose another name.',
  ],
  STREAM_NAME_INVALID: [
    'INVALID_ARGUMENT',
    'A stream name must consist of 1 to 128 letters, digits, `.`, `_` and `-`.',
    CORRECT_REQUEST,
  ],
  PARTITIONS_INVALID: ['INVALID_ARGUMENT', 'A stream must have 1 to 1,024 partitions.', CORRECT_REQUEST],
  PARTITION_NOT_FOUND: [
    'NOT_FOUND',
    'The stream has no partition with this number. Partitions are numbered from 0.',
    'See `ledger stream describe NAME`.',
  ],
  TOO_MANY_PARTITIONS: [
    'FAILED_PRECONDITION',
    'A cluster can have at most 10,000 streams and 16,384 partitions in total.',
    'Delete unused streams.',
  ],
  OFFSET_BEYOND_END: [
    'OUT_OF_RANGE',
    'The log has no record at this offset yet.',
    'Use a streaming read to wait for the record (`ledger consume --follow`).',
  ],
  OFFSET_NOT_RETAINED: [
    'OUT_OF_RANGE',
    'The record at this offset is no longer retained.',
    'Start from the first retained offset, which is given in the error.',
  ],
  TOO_MANY_STREAMS: [
    'RESOURCE_EXHAUSTED',
    'The caller or the node has reached its limit of open streaming calls.',
    'Close some, or use another node. Operators can change --max-streams and --max-streams-per-caller.',
  ],
  FILTER_INVALID: ['INVALID_ARGUMENT', 'The filter contains a value that no record can have.', CORRECT_REQUEST],
  FILTER_TOO_LARGE: ['INVALID_ARGUMENT', 'The filter has more than 1,000 items.', 'Use fewer items.'],
  FILTER_NOT_TAKEN: [
    'INVALID_ARGUMENT',
    'A read of a single record does not accept a filter.',
    'Use a streaming read, or omit the filter.',
  ],
  EVENT_ID_INVALID: [
    'INVALID_ARGUMENT',
    'The Last-Event-ID does not belong to this stream.',
    'Send the id of the last event unchanged, or omit the header.',
  ],
};

const PRODUCERS: Reasons = {
  PRODUCER_INVALID: [
    'INVALID_ARGUMENT',
    'A record may have either an idempotency key or a producer id with an epoch and a sequence number, but not both.',
    CORRECT_REQUEST,
  ],
  PRODUCER_UNKNOWN: [
    'FAILED_PRECONDITION',
    'The partition does not know this producer id, and the sequence number is not 0. Producers expire after a day without records.',
    'Continue with a new producer id, starting at sequence 0.',
  ],
  PRODUCER_SHUT_OUT: [
    'FAILED_PRECONDITION',
    'Another program has taken over the producer id with a higher epoch. Nothing was done.',
    'Stop this program, or give each program its own producer id.',
  ],
  SEQUENCE_GAP: [
    'FAILED_PRECONDITION',
    'Earlier records from this producer are missing. The message gives the expected sequence number. Nothing was done.',
    'Send the missing records first.',
  ],
  SEQUENCE_FORGOTTEN: [
    'FAILED_PRECONDITION',
    'The record is already in the log, but it is too old for its offset to be known. It was not appended again.',
    'Continue with the next record.',
  ],
  PARTLY_REPEATED: [
    'FAILED_PRECONDITION',
    'Some records in the call are already in the log, and others are not. Nothing was done.',
    'Send the records one at a time.',
  ],
  TOO_MANY_PRODUCERS: [
    'RESOURCE_EXHAUSTED',
    'The partition has reached its limit of 10,000 producers within one day.',
    'Reuse producer ids instead of choosing a new one for each call.',
  ],
  TOO_MANY_IDEMPOTENCY_KEYS: [
    'RESOURCE_EXHAUSTED',
    'The partition has reached its limit of 250,000 idempotency keys within one day.',
    'Use a producer id with sequence numbers, or more partitions.',
  ],
};

const CONSUMERS: Reasons = {
  CONSUMER_CHANGED: [
    'INVALID_ARGUMENT',
    'Only the first message of the call may specify the consumer and its stream.',
    'Make a new call for another consumer.',
  ],
  POSITION_INVALID: [
    'INVALID_ARGUMENT',
    'The consumer acknowledged records that were not delivered on this call.',
    'Report the partition of a record that you received, and the offset that follows that record.',
  ],
  CONSUMER_NAME_INVALID: [
    'INVALID_ARGUMENT',
    'A consumer name must consist of 1 to 128 letters, digits, `.`, `_` and `-`.',
    CORRECT_REQUEST,
  ],
  CONSUMER_NOT_FOUND: ['NOT_FOUND', 'The stream has no consumer with this name.', 'See `ledger stream describe`.'],
  CONSUMER_ACTIVE: [
    'FAILED_PRECONDITION',
    'A consumer cannot be reset or deleted while it has members.',
    'Stop the members, or pause the webhook that uses the consumer, and try again.',
  ],
  RESET_INVALID: [
    'INVALID_ARGUMENT',
    'A consumer can only be reset to `earliest`, to `latest`, or to an offset in one partition.',
    CORRECT_REQUEST,
  ],
  TOO_MANY_CONSUMERS: [
    'RESOURCE_EXHAUSTED',
    'A consumer can have at most 1,000 members, and all consumers together can have at most 100,000 saved positions.',
    'Use fewer consumer names, or delete unused streams.',
  ],
};

const HISTORY: Reasons = {
  NO_PROJECTION: [
    'UNAVAILABLE',
    'The node has no projection, which history queries need.',
    'Use another node, or start this one without `--database-url off`.',
  ],
  PROJECTION_PAUSED: [
    'UNAVAILABLE',
    "The node's projection is paused. The message says why.",
    'Use another node. Operators: see docs/projection.md.',
  ],
  PROJECTION_BEHIND: [
    'UNAVAILABLE',
    "The node's projection did not catch up in time.",
    'Try again, allow more time, or use another node. `ledger status` shows the lag.',
  ],
  PROJECTION_FAILED: [
    'UNAVAILABLE',
    "The projection's database did not respond.",
    'Use another node, or try again later.',
  ],
  PROJECTION_UNAVAILABLE: [
    'UNAVAILABLE',
    'The node has no projection, or its projection has not caught up.',
    'Try again soon, or use another node. `ledger status` shows why a projection is paused.',
  ],
  HISTORY_BUSY: ['RESOURCE_EXHAUSTED', 'The node is running too many history queries.', 'Send fewer queries at once.'],
  OFFSET_NOT_REACHED: ['OUT_OF_RANGE', 'The log has not reached this offset yet.', 'Use an earlier offset.'],
  MOMENT_INVALID: [
    'INVALID_ARGUMENT',
    'A point in history must be either an offset or a time.',
    'Use an offset, a date, or a time such as 2024-05-31T12:00:00Z.',
  ],
  SQL_REFUSED: [
    'INVALID_ARGUMENT',
    'The SQL statement was rejected. The message says why.',
    'Correct the statement. Only read-only statements are allowed.',
  ],
  SQL_TIMEOUT: [
    'DEADLINE_EXCEEDED',
    'The statement took too long and was cancelled.',
    'Narrow the query, or use a longer --timeout.',
  ],
};

const DRY_RUNS: Reasons = {
  DRY_RUN_UNDER_WAY: [
    'RESOURCE_EXHAUSTED',
    'The node runs one large dry run at a time, and another is in progress.',
    'Wait, or use another node. The client does both until its deadline.',
  ],
  DRY_RUN_TOO_LARGE: [
    'FAILED_PRECONDITION',
    "The node's state exceeds 1 GiB, or the dry run needs more than 3 GiB of memory.",
    'Use a smaller dry run. A single call with up to 8,190 items always works.',
  ],
  DRY_RUN_IDLE: [
    'DEADLINE_EXCEEDED',
    'The caller sent nothing, or read no responses, for a minute.',
    'Restart the dry run.',
  ],
  DRY_RUN_TOO_LONG: ['DEADLINE_EXCEEDED', 'The dry run reached its limit of ten minutes.', 'Use a smaller dry run.'],
  DRY_RUN_ENDED: [
    'UNAVAILABLE',
    'The copy of the state that the dry run was using is no longer available.',
    'Restart the dry run. If the error repeats, see the message for the cause.',
  ],
};

const PROOFS: Reasons = {
  PROOF_NOT_AVAILABLE: [
    'UNAVAILABLE',
    'No reachable node has the part of the log that the proof needs.',
    'Try again when more nodes are up. Entries that all nodes have deleted can no longer be proven.',
  ],
  PROOF_TOO_LARGE: [
    'RESOURCE_EXHAUSTED',
    "The transfer's batch is too large to fit in a response.",
    'This transfer cannot be proven.',
  ],
  HEAD_SIZE_INVALID: [
    'INVALID_ARGUMENT',
    'The size of the older head is missing, or is greater than the size of the newer head.',
    CORRECT_REQUEST,
  ],
  HEAD_BEYOND_LOG: [
    'OUT_OF_RANGE',
    'The head covers more entries than the log has: either it belongs to a different log, or acknowledged entries were lost.',
    'Compare the cluster id in the head with the one that `ledger keys` prints. If they match, keep the head, because it proves the data loss.',
  ],
  NO_NODE_KEY: ['FAILED_PRECONDITION', 'The node has no signing key.', 'Use another node.'],
  PROOF_INVALID: [
    'INVALID_ARGUMENT',
    'The proof is invalid, or a file cannot be read. The message has the details.',
    'Do not rely on this proof.',
  ],
};

const ACCESS_KEYS: Reasons = {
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
    'The name of an access key must be 1 to 128 bytes long.',
    CORRECT_REQUEST,
  ],
  WEBHOOK_NAME_INVALID: [
    'INVALID_ARGUMENT',
    'A webhook name must consist of 1 to 100 letters, digits, `.`, `_` and `-`.',
    CORRECT_REQUEST,
  ],
  WEBHOOK_URL_INVALID: [
    'INVALID_ARGUMENT',
    'A webhook needs a URL that begins with `https://` or `http://`, without a user name.',
    CORRECT_REQUEST,
  ],
  WEBHOOK_NOT_ALLOWED: [
    'FAILED_PRECONDITION',
    'The nodes are not allowed to send webhooks to this host.',
    'Start every node with a `--webhook-allow` option that includes the host.',
  ],
  WEBHOOK_EXISTS: [
    'ALREADY_EXISTS',
    'A webhook with this name already exists.',
    'Delete it first, or choose another name.',
  ],
  WEBHOOK_NOT_FOUND: ['NOT_FOUND', 'There is no webhook with this name.', 'See `ledger webhook list`.'],
  WEBHOOK_OVERLAP_INVALID: ['INVALID_ARGUMENT', 'An old secret can stay in use for at most 30 days.', CORRECT_REQUEST],
  TOO_MANY_WEBHOOKS: ['FAILED_PRECONDITION', 'A cluster can have at most 100 webhooks.', 'Delete unused webhooks.'],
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
  POLICY_CHANGED: ['UNAVAILABLE', 'The policy changed during the call.', RETRY],
  POLICY_TOO_LARGE: [
    'INVALID_ARGUMENT',
    'The policy exceeds 256 KiB.',
    'Shorten it by granting permissions to roles or to name prefixes.',
  ],
  SUBJECT_INVALID: [
    'INVALID_ARGUMENT',
    "The caller's name exceeds 255 bytes or contains a NUL byte.",
    'Use a certificate or an access token with a different name.',
  ],
  RULES_TOO_OLD: [
    'FAILED_PRECONDITION',
    'Some nodes run an older version that does not support access keys, streams, or records with keys.',
    'Upgrade all nodes.',
  ],
};

const HTTP: Reasons = {
  QUERY_INVALID: ['INVALID_ARGUMENT', 'A query parameter is invalid or unknown.', CORRECT_REQUEST],
  PATH_INVALID: ['INVALID_ARGUMENT', 'The path is not valid text.', CORRECT_REQUEST],
  JSON_INVALID: ['INVALID_ARGUMENT', 'The body is not the expected JSON.', CORRECT_REQUEST],
  FIELD_UNKNOWN: ['INVALID_ARGUMENT', 'The body has a field that this endpoint does not accept.', CORRECT_REQUEST],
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
  HTTP_INVALID: [
    undefined,
    'The request is not valid HTTP/1.1 (400), arrived too slowly (408), or has oversized chunks (413) or headers (431).',
    'Check the client and any proxy in between.',
  ],
};

const ACCESS: Reasons = {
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
    RETRY,
  ],
  CERTIFICATE_REFUSED: [
    'UNAUTHENTICATED',
    "The server rejected the client's certificate; the message says why. Nothing was done.",
    'Use a certificate signed by the CA in `--server-tls-ca-file`.',
  ],
};

const CLIENT: Reasons = {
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
  NOT_CONNECTED: ['UNAVAILABLE', 'No connection could be made. Nothing was sent.', RETRY],
  CONNECTION_LOST: ['UNAVAILABLE', 'The connection was lost during the call.', RETRY],
  DEADLINE: ['DEADLINE_EXCEEDED', 'The call took too long.', 'Use a longer timeout, or check `ledger status`.'],
  ABORTED: [
    'CANCELLED',
    'The caller cancelled the call through its abort signal. Nothing was done.',
    'Repeat the call if it is still needed.',
  ],
  INVALID_ARGUMENT: [
    'INVALID_ARGUMENT',
    'The client rejected an argument before sending anything. `details.field` names the argument.',
    CORRECT_REQUEST,
  ],
  CLIENT_CLOSED: ['CANCELLED', 'The client was closed.', 'Connect a new client.'],
  BACKLOG_FULL: [
    'RESOURCE_EXHAUSTED',
    'Too many calls are queued in the client.',
    'Wait for responses before making more calls.',
  ],
  MALFORMED_ANSWER: ['INTERNAL', "The server's response violates the protocol.", 'Report this as a bug.'],
  RESOURCE_EXHAUSTED: ['RESOURCE_EXHAUSTED', 'A message exceeds 4 MiB.', 'Send or request less data per call.'],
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
};

const IMPORT: Reasons = {
  MALFORMED_ROW: [
    undefined,
    'The row cannot be read, or is not a valid transfer or account. It was not sent.',
    'Correct the row and import it again. Its id is still free.',
  ],
  FILE_HAS_MISTAKES: [
    undefined,
    'Some rows of the file are invalid or would be refused. No rows were sent, and no ids were used.',
    'Correct the listed lines, or use `--row-by-row` to import the other rows anyway.',
  ],
  NAME_TAKEN: [undefined, 'Another user has already signed up with this name.', 'Choose another name.'],
  ROWS_REFUSED: [
    undefined,
    'The import finished, but some rows were refused (or, in a dry run, would be refused).',
    'Check the file of refused rows, which gives the result for each row.',
  ],
  SCRIPT_FAILED: [
    undefined,
    'A `ledger shell` script stopped at its first failure, or ended inside a transaction.',
    'Correct the reported line. The commands before it were applied, except those in an uncommitted transaction.',
  ],
  RESULT_TOO_LARGE: [
    undefined,
    'The result of an SQL statement does not fit in one response, so the CSV is incomplete.',
    'Read the result in parts, or export it with `ledger transfers --output csv`.',
  ],
  INTERRUPTED: [
    undefined,
    'An import or a long listing was interrupted before it finished.',
    'Continue an import with --resume, or import the whole file again. No row is applied twice.',
  ],
};

/** All error reasons, grouped into the sections of docs/errors.md. */
export const REASON_SECTIONS: Readonly<Record<string, Reasons>> = {
  'The node': NODE,
  'Requests and reads': REQUESTS,
  'The log and its streams': LOG,
  Producers: PRODUCERS,
  Consumers: CONSUMERS,
  'History and SQL': HISTORY,
  'Dry runs': DRY_RUNS,
  Proofs: PROOFS,
  Operators: OPERATORS,
  'Access keys': ACCESS_KEYS,
  HTTP,
  Access: ACCESS,
  'The client': CLIENT,
  'Bulk import': IMPORT,
};

const BY_NAME = new Map<string, Reason>(
  Object.values(REASON_SECTIONS)
    .flatMap((reasons) => Object.entries(reasons))
    .map(([name, [grpc, meaning, advice]]) => [name, { grpc, meaning, advice }]),
);

/** @param name the reason in upper snake case */
export function reasonByName(name: string): Reason | undefined {
  return BY_NAME.get(name);
}

export function reasonNames(): string[] {
  return [...BY_NAME.keys()];
}
