/**
 * Why a call has no answer from the ledger: what the node, its interfaces, the client and the command report instead.
 * Results of the ledger, and mistakes in the form of a request, are in src/ledger/commands/result-codes.ts.
 */
interface Reason {
  /** Name of the canonical gRPC code; undefined for what no call answers. */
  readonly grpc: string | undefined;
  readonly meaning: string;
  readonly advice: string;
}

/** Reasons by their names in upper snake case. */
type Reasons = Readonly<Record<string, readonly [grpc: string | undefined, meaning: string, advice: string]>>;

const RETRY = 'Try again in a moment. The client does so until its deadline.';
const ASK_ANOTHER = 'Ask another node. The client does so by itself.';
const CORRECT = 'Correct the request.';

const NODE: Reasons = {
  NO_LEADER: ['UNAVAILABLE', 'No leader is known, or it has just changed. Nothing was done.', RETRY],
  GROUP_NOT_FOUND: [
    'NOT_FOUND',
    'The cluster has no Raft group with this number.',
    'See the groups in `ledger status`.',
  ],
  LEDGER_PARTITIONED: [
    'FAILED_PRECONDITION',
    'This is not available yet for a ledger with several partitions. The message names it.',
    'See docs/partitions.md for what is.',
  ],
  NOT_READY: ['UNAVAILABLE', 'The node has not joined its cluster yet, or is still catching up.', RETRY],
  SHUTTING_DOWN: ['UNAVAILABLE', 'The node is stopping and accepts nothing new.', ASK_ANOTHER],
  STOPPING: ['UNAVAILABLE', 'The node is stopping. Nothing was done.', ASK_ANOTHER],
  NO_ANSWER: ['UNAVAILABLE', 'The node found no answer in time.', 'Ask again, or ask another node.'],
  OUTCOME_UNKNOWN: [
    'UNAVAILABLE',
    'The write was sent, and there is no certain answer. It may have been done.',
    'Send a transfer again with the id that the error names: it is done at most once. For a produced value, check the log first.',
  ],
  CLOCK_AHEAD: [
    'UNAVAILABLE',
    "The leader's clock is ahead of most other nodes, so it accepts no writes.",
    'Correct the clock of that machine (NTP).',
  ],
  OVERLOADED: [
    'RESOURCE_EXHAUSTED',
    'Too many writes are waiting already. Nothing was done.',
    'Send less at once, and wait for answers.',
  ],
  DISK_FULL: [
    'RESOURCE_EXHAUSTED',
    "The leader's disk is full, and no voter with free space could take over. Nothing was done; reads still work.",
    'Free some disk space (`ledger status` shows where). Writes then resume by themselves.',
  ],
  TOO_MANY_CONNECTIONS: [
    'RESOURCE_EXHAUSTED',
    'The caller or the node has reached its limit of open connections. Nothing was done.',
    'Close some, or reuse them. Operators can change --max-connections and --max-connections-per-caller.',
  ],
  TOO_MANY_CALLS: [
    'RESOURCE_EXHAUSTED',
    'The caller or the node has reached its limit of calls in flight. Nothing was done.',
    'Wait for responses first. Operators can change --max-calls and --max-calls-per-caller.',
  ],
  RATE_LIMITED: [
    'RESOURCE_EXHAUSTED',
    'The caller or the node has reached its limit of requests per second. Nothing was done.',
    'Wait as long as the answer says, or send batches. Operators can change --max-request-rate and --max-request-rate-per-caller.',
  ],
  BUFFER_FULL: [
    'RESOURCE_EXHAUSTED',
    'Requests and unread responses fill the memory that the caller or the node may use. Nothing was done.',
    'Send less at once, and read the responses. Operators can change --max-buffer-bytes and --max-buffer-bytes-per-caller.',
  ],
  REFUSAL_QUOTA: [
    'RESOURCE_EXHAUSTED',
    'This caller has had too many transfers refused within an hour. Nothing was done.',
    'Find out why they are refused, and wait as long as the answer says. Operators can change --refusal-quota.',
  ],
  STALE_READ: [
    'UNAVAILABLE',
    "The node's state is older than the read allows.",
    'Ask another node, allow more staleness, or use a linearizable read.',
  ],
  STATE_DIVERGED: [
    'UNAVAILABLE',
    "This node's state differed from the majority's, so it no longer answers.",
    'Ask another node. Operators: see docs/operations.md.',
  ],
  IDS_DAMAGED: [
    'UNAVAILABLE',
    "Older transfers on this node's disk are damaged. The message names file and byte.",
    'Ask another node. Operators: see docs/operations.md.',
  ],
  RECORD_UNDECODABLE: [
    'INTERNAL',
    'A committed batch cannot be split into records.',
    'Report it, and keep the data directory.',
  ],
  INTERNAL: ['INTERNAL', 'The server failed unexpectedly.', 'Look at its log, and report it.'],
  UNIMPLEMENTED: ['UNIMPLEMENTED', 'This version cannot do that.', 'See CHANGELOG.md for what it can.'],
};

const OPERATORS: Reasons = {
  MEMBERSHIP_BUSY: ['UNAVAILABLE', 'Another membership change is in progress.', RETRY],
  MEMBER_NOT_FOUND: [
    'NOT_FOUND',
    'No current or removed member has this name.',
    'See `ledger members`. New nodes join by themselves when started with --start-join-addrs.',
  ],
  LAST_VOTER: ['FAILED_PRECONDITION', 'The only voter cannot be removed.', 'Add another voter first.'],
  QUORUM_AT_RISK: [
    'FAILED_PRECONDITION',
    'Too few of the remaining voters answer, so writes would stop.',
    'Bring them back, or remove the dead ones first. If a majority is gone for good, use `ledger-node recover`.',
  ],
  NON_VOTER: [
    'FAILED_PRECONDITION',
    'The node was started with --non-voter and stays a learner.',
    'Restart it without that flag. It then becomes a voter by itself.',
  ],
  TRANSFER_NOT_DONE: [
    'UNAVAILABLE',
    'No other node took over the leadership in time. The old leader continues.',
    'Look at `ledger status`: the chosen node may be behind or down.',
  ],
  BACKUP_UNDER_WAY: [
    'RESOURCE_EXHAUSTED',
    'The node is already making a backup.',
    'Wait until it is done, or ask another node.',
  ],
  NODE_NAME_REQUIRED: ['INVALID_ARGUMENT', 'The call needs the name of a node.', CORRECT],
  NODE_NAME_INVALID: ['INVALID_ARGUMENT', 'This is not a valid node name.', CORRECT],
};

const REQUESTS: Reasons = {
  MALFORMED_REQUEST: ['INVALID_ARGUMENT', 'The request cannot be decoded.', CORRECT],
  FIELD_TOO_LARGE: ['INVALID_ARGUMENT', 'A field or parameter is larger than any valid one.', 'See docs/limits.md.'],
  HEADERS_TOO_LARGE: ['INVALID_ARGUMENT', 'The metadata of a gRPC call exceeds 16 KiB.', 'Send less metadata.'],
  BATCH_EMPTY: ['INVALID_ARGUMENT', 'A batch needs at least one item.', CORRECT],
  BATCH_TOO_LARGE: ['INVALID_ARGUMENT', 'A batch has at most 8,190 items and 1 MiB.', 'Split it.'],
  BATCH_AMBIGUOUS: ['INVALID_ARGUMENT', 'A batch has either packed rows or messages, not both.', CORRECT],
  ACCOUNTS_REQUIRED: ['INVALID_ARGUMENT', 'The call needs at least one account name.', CORRECT],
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
  TRANSFER_NOT_FOUND: ['NOT_FOUND', 'No transfer used up this id.', 'The id is free to use.'],
  SERVICE_UNKNOWN: ['NOT_FOUND', 'The server has no service of this name.', 'Use reflection to list the services.'],
  CONSISTENCY_INVALID: [
    'INVALID_ARGUMENT',
    'There is no such consistency level.',
    'Use linearizable, at-least with a token, or stale.',
  ],
  TOKEN_REQUIRED: ['INVALID_ARGUMENT', 'An at-least read needs a token.', 'Pass the token of an earlier answer.'],
  TOKEN_INVALID: [
    'INVALID_ARGUMENT',
    'The token does not come from this cluster.',
    'Pass the token of an earlier answer unchanged.',
  ],
  PAGE_TOO_LARGE: ['INVALID_ARGUMENT', 'A page has at most 1,000 items.', 'Ask for fewer.'],
  PAGE_TOKEN_INVALID: [
    'INVALID_ARGUMENT',
    'The page token belongs to a different query.',
    'Start again with the first page.',
  ],
};

const LOG: Reasons = {
  RECORD_REQUIRED: ['INVALID_ARGUMENT', 'A produce request needs a record.', CORRECT],
  RECORD_TOO_LARGE: ['INVALID_ARGUMENT', 'A record has at most 1 MiB.', 'Split it.'],
  RECORD_KEY_TOO_LONG: ['INVALID_ARGUMENT', 'The key of a record has at most 1,024 bytes.', 'Use a shorter one.'],
  IDEMPOTENCY_KEY_TOO_LONG: ['INVALID_ARGUMENT', 'An idempotency key has at most 64 bytes.', 'Use a shorter one.'],
  IDEMPOTENCY_KEY_REUSED: [
    'ALREADY_EXISTS',
    'The partition has a record with this idempotency key and another value or key.',
    'Give the new record an idempotency key of its own.',
  ],
  IDEMPOTENCY_KEY_INVALID: [
    'INVALID_ARGUMENT',
    'The header `Idempotency-Key` is malformed, differs from the id in the body, or comes with several records.',
    CORRECT,
  ],
  IDEMPOTENCY_KEY_NOT_SUPPORTED: [
    'INVALID_ARGUMENT',
    'Only transfers, transactions and records take the header `Idempotency-Key`.',
    'Send the request without it.',
  ],
  RECORD_TYPE_RESERVED: ['INVALID_ARGUMENT', 'Producers can only write records of type 0.', CORRECT],
  STREAM_NOT_FOUND: ['NOT_FOUND', 'There is no stream of this name.', 'See `ledger stream list`.'],
  STREAM_EXISTS: [
    'ALREADY_EXISTS',
    'There is a stream of this name with another number of partitions.',
    'Use it as it is, or choose another name.',
  ],
  STREAM_NAME_INVALID: [
    'INVALID_ARGUMENT',
    'A stream has a name of 1 to 128 letters, digits, `.`, `_` and `-`.',
    CORRECT,
  ],
  PARTITIONS_INVALID: ['INVALID_ARGUMENT', 'A stream has 1 to 1,024 partitions.', CORRECT],
  PARTITION_NOT_FOUND: [
    'NOT_FOUND',
    'The stream has fewer partitions. They are numbered from 0.',
    'See `ledger stream describe NAME`.',
  ],
  TOO_MANY_PARTITIONS: [
    'FAILED_PRECONDITION',
    'A cluster has at most 10,000 streams, and 16,384 partitions in all.',
    'Delete streams that nobody uses.',
  ],
  OFFSET_BEYOND_END: [
    'OUT_OF_RANGE',
    'The log has no record at this offset yet.',
    'Wait for it with a stream (`ledger consume --follow`).',
  ],
  OFFSET_NOT_RETAINED: [
    'OUT_OF_RANGE',
    'The log no longer has this offset.',
    'Start at the first offset, which the error names.',
  ],
  TOO_MANY_STREAMS: [
    'RESOURCE_EXHAUSTED',
    'The caller or the node has reached its limit of open streams.',
    'Close some, or ask another node. Operators can change --max-streams and --max-streams-per-caller.',
  ],
  FILTER_INVALID: ['INVALID_ARGUMENT', 'The filter asks for something that cannot exist.', CORRECT],
  FILTER_TOO_LARGE: ['INVALID_ARGUMENT', 'A filter has at most 1,000 items.', 'Use fewer.'],
  FILTER_NOT_TAKEN: [
    'INVALID_ARGUMENT',
    'Reading one record takes no filter.',
    'Use a stream, or leave the filter out.',
  ],
  EVENT_ID_INVALID: [
    'INVALID_ARGUMENT',
    'The Last-Event-ID does not belong to this stream.',
    'Send the id of the last event unchanged, or none.',
  ],
};

const PRODUCERS: Reasons = {
  PRODUCER_INVALID: [
    'INVALID_ARGUMENT',
    'A record has either an idempotency key, or a producer id with epoch and sequence number.',
    CORRECT,
  ],
  PRODUCER_UNKNOWN: [
    'FAILED_PRECONDITION',
    'The partition knows no producer of this id, and the record is not its first. After a day without records it forgets one.',
    'Go on with a new producer id, from sequence 0.',
  ],
  PRODUCER_SHUT_OUT: [
    'FAILED_PRECONDITION',
    'Another program has taken over the producer id with a higher epoch. Nothing was done.',
    'Stop this one, or give each program an id of its own.',
  ],
  SEQUENCE_GAP: [
    'FAILED_PRECONDITION',
    'Records of this producer are missing before this one. The message says which sequence is next. Nothing was done.',
    'Send the missing ones first.',
  ],
  SEQUENCE_FORGOTTEN: [
    'FAILED_PRECONDITION',
    'The record is in the log already, but too far back to know its offset. It was not appended again.',
    'Go on with the next one.',
  ],
  PARTLY_REPEATED: [
    'FAILED_PRECONDITION',
    'Some records of the call are in the log already, and some are not. Nothing was done.',
    'Send them one by one.',
  ],
  TOO_MANY_PRODUCERS: [
    'RESOURCE_EXHAUSTED',
    '10,000 producers have written to the partition within a day, and no more are taken.',
    'Keep producer ids instead of choosing a new one for each call.',
  ],
  TOO_MANY_IDEMPOTENCY_KEYS: [
    'RESOURCE_EXHAUSTED',
    'The partition has 250,000 idempotency keys of the last day, and no more are taken.',
    'Use a producer id with sequence numbers, or more partitions.',
  ],
};

const CONSUMERS: Reasons = {
  CONSUMER_CHANGED: [
    'INVALID_ARGUMENT',
    'Only the first message of the call names a consumer and its stream.',
    'Make a new call for another consumer.',
  ],
  POSITION_INVALID: [
    'INVALID_ARGUMENT',
    'The consumer reports records as done that this call has not sent.',
    'Report the offset after a record that you got, with its partition.',
  ],
  CONSUMER_NAME_INVALID: [
    'INVALID_ARGUMENT',
    'A consumer has a name of 1 to 128 letters, digits, `.`, `_` and `-`.',
    CORRECT,
  ],
  CONSUMER_NOT_FOUND: ['NOT_FOUND', 'The stream has no consumer of this name.', 'See `ledger stream describe`.'],
  CONSUMER_ACTIVE: [
    'FAILED_PRECONDITION',
    'A consumer cannot be reset or deleted while it has members.',
    'Stop them, or pause its webhook, and try again.',
  ],
  RESET_INVALID: [
    'INVALID_ARGUMENT',
    'A consumer is reset to `earliest`, to `latest`, or to an offset in one partition.',
    CORRECT,
  ],
  TOO_MANY_CONSUMERS: [
    'RESOURCE_EXHAUSTED',
    'A consumer has at most 1,000 members, and all consumers together 100,000 positions.',
    'Use fewer names, or delete streams that nobody uses.',
  ],
};

const HISTORY: Reasons = {
  NO_PROJECTION: [
    'UNAVAILABLE',
    'The node has no projection, which history is read from.',
    'Ask another node, or start this one without `--database-url off`.',
  ],
  PROJECTION_PAUSED: [
    'UNAVAILABLE',
    "The node's projection is paused. The message says why.",
    'Ask another node. Operators: see docs/projection.md.',
  ],
  PROJECTION_BEHIND: [
    'UNAVAILABLE',
    "The node's projection did not catch up in time.",
    'Try again, allow more time, or ask another node. `ledger status` shows the lag.',
  ],
  PROJECTION_FAILED: [
    'UNAVAILABLE',
    "The projection's database did not answer.",
    'Ask another node, or try again later.',
  ],
  PROJECTION_UNAVAILABLE: [
    'UNAVAILABLE',
    'The node has no projection, or it has not caught up.',
    'Try again soon, or ask another node. `ledger status` shows why a projection is paused.',
  ],
  HISTORY_BUSY: ['RESOURCE_EXHAUSTED', 'The node is answering too many history queries.', 'Send fewer at once.'],
  OFFSET_NOT_REACHED: ['OUT_OF_RANGE', 'The log has not reached this offset yet.', 'Ask for an earlier one.'],
  MOMENT_INVALID: [
    'INVALID_ARGUMENT',
    'A point in time is either an offset or a time.',
    'Use an offset, a day, or a time such as 2024-05-31T12:00:00Z.',
  ],
  SQL_REFUSED: [
    'INVALID_ARGUMENT',
    'The statement is not accepted. The message says why.',
    'Only statements that read are allowed.',
  ],
  SQL_TIMEOUT: [
    'DEADLINE_EXCEEDED',
    'The statement took too long and was cancelled.',
    'Ask for less, or use a longer --timeout.',
  ],
};

const DRY_RUNS: Reasons = {
  DRY_RUN_UNDER_WAY: [
    'RESOURCE_EXHAUSTED',
    'The node runs one large dry run at a time, and another is in progress.',
    'Wait, or ask another node. The client does both until its deadline.',
  ],
  DRY_RUN_TOO_LARGE: [
    'FAILED_PRECONDITION',
    "The node's state exceeds 1 GiB, or the dry run needs more than 3 GiB of memory.",
    'Try a part of it: up to 8,190 items in one call always work.',
  ],
  DRY_RUN_IDLE: ['DEADLINE_EXCEEDED', 'The caller was silent, or read nothing, for a minute.', 'Start again.'],
  DRY_RUN_TOO_LONG: ['DEADLINE_EXCEEDED', 'The dry run reached its limit of ten minutes.', 'Try a part of it.'],
  DRY_RUN_ENDED: [
    'UNAVAILABLE',
    'The copy of the state that the dry run used is gone.',
    'Start again. If it happens again, the message says why.',
  ],
};

const PROOFS: Reasons = {
  PROOF_NOT_AVAILABLE: [
    'UNAVAILABLE',
    'No node that answers has the part of the log that the proof needs.',
    'Try again when more nodes are up. What every node has dropped cannot be proven.',
  ],
  PROOF_TOO_LARGE: [
    'RESOURCE_EXHAUSTED',
    "The transfer's batch does not fit in an answer.",
    'This transfer cannot be proven.',
  ],
  HEAD_SIZE_INVALID: [
    'INVALID_ARGUMENT',
    'The size of the older head is missing, or above that of the newer one.',
    CORRECT,
  ],
  HEAD_BEYOND_LOG: [
    'OUT_OF_RANGE',
    'The head covers more entries than the log has: it is of another log, or acknowledged entries were lost.',
    'Compare its cluster with the one of `ledger keys`. If they are equal, keep the head: it proves the loss.',
  ],
  NO_NODE_KEY: ['FAILED_PRECONDITION', 'The node has no signing key.', 'Ask another node.'],
  PROOF_INVALID: [
    'INVALID_ARGUMENT',
    'The proof is wrong, or a file cannot be read. The message says what.',
    'Do not rely on this proof.',
  ],
};

const ACCESS_KEYS: Reasons = {
  ACCESS_KEY_EXISTS: [
    'ALREADY_EXISTS',
    'There is an access key with this name.',
    'Revoke it first, or use a new name.',
  ],
  ACCESS_KEY_NOT_FOUND: [
    'NOT_FOUND',
    'There is no access key with this name.',
    '`ledger token list` shows all of them.',
  ],
  ACCESS_KEY_NAME_INVALID: ['INVALID_ARGUMENT', 'An access key has a name of 1 to 128 bytes.', CORRECT],
  WEBHOOK_NAME_INVALID: [
    'INVALID_ARGUMENT',
    'A webhook has a name of 1 to 100 letters, digits, `.`, `_` and `-`.',
    CORRECT,
  ],
  WEBHOOK_URL_INVALID: [
    'INVALID_ARGUMENT',
    'A webhook needs a URL that begins with `https://` or `http://`, without a user name.',
    CORRECT,
  ],
  WEBHOOK_NOT_ALLOWED: [
    'FAILED_PRECONDITION',
    'The nodes may not send to this host.',
    'Start every node with a `--webhook-allow` that allows it.',
  ],
  WEBHOOK_EXISTS: ['ALREADY_EXISTS', 'There is a webhook of this name.', 'Delete it first, or choose another name.'],
  WEBHOOK_NOT_FOUND: ['NOT_FOUND', 'There is no webhook of this name.', 'See `ledger webhook list`.'],
  WEBHOOK_OVERLAP_INVALID: ['INVALID_ARGUMENT', 'An old secret can stay in use for at most 30 days.', CORRECT],
  TOO_MANY_WEBHOOKS: ['FAILED_PRECONDITION', 'A cluster has at most 100 webhooks.', 'Delete those that nobody uses.'],
  TOO_MANY_ACCESS_KEYS: [
    'FAILED_PRECONDITION',
    'A cluster has at most 1,000 access keys.',
    'Revoke those that nobody uses.',
  ],
  LAST_ADMIN_KEY: [
    'FAILED_PRECONDITION',
    'This is the last access key with the admin permission. It was not revoked.',
    'Create another key and give it that permission in the policy first.',
  ],
  POLICY_INVALID: [
    'INVALID_ARGUMENT',
    'The policy has a mistake, or nobody could change it again. The old one stays in force.',
    'Correct the line that the message names.',
  ],
  POLICY_CHANGED: ['UNAVAILABLE', 'The policy changed during the call.', RETRY],
  POLICY_TOO_LARGE: [
    'INVALID_ARGUMENT',
    'A policy has at most 256 KiB.',
    'Give rights to roles, or to prefixes of names.',
  ],
  SUBJECT_INVALID: [
    'INVALID_ARGUMENT',
    "The caller's name has more than 255 bytes, or a zero in it.",
    'Use a certificate or token with another name.',
  ],
  RULES_TOO_OLD: [
    'FAILED_PRECONDITION',
    'Some nodes run an older version that does not know access keys, streams, or records with keys.',
    'Upgrade all nodes.',
  ],
};

const HTTP: Reasons = {
  QUERY_INVALID: ['INVALID_ARGUMENT', 'A query parameter is invalid or unknown.', CORRECT],
  PATH_INVALID: ['INVALID_ARGUMENT', 'The path is not valid text.', CORRECT],
  JSON_INVALID: ['INVALID_ARGUMENT', 'The body is not the expected JSON.', CORRECT],
  FIELD_UNKNOWN: ['INVALID_ARGUMENT', 'The body has a field that this call does not take.', CORRECT],
  BODY_TOO_LARGE: ['INVALID_ARGUMENT', 'The body exceeds 1 MiB.', 'Send less at once.'],
  BODY_INCOMPLETE: ['INVALID_ARGUMENT', 'The body ended early.', 'Send it again.'],
  METHOD_NOT_ALLOWED: ['INVALID_ARGUMENT', 'The path does not support this method.', 'See docs/api-http.md.'],
  NOT_FOUND: ['NOT_FOUND', 'There is nothing at this path.', 'See docs/api-http.md.'],
  HOST_NOT_ALLOWED: ['PERMISSION_DENIED', 'The Host header names another server.', 'Use an address of this node.'],
  ORIGIN_NOT_ALLOWED: [
    'PERMISSION_DENIED',
    'A web page of another origin may not call this node.',
    'Call it from the same origin, or from a program.',
  ],
  HTTP_INVALID: [
    undefined,
    'The request is not valid HTTP/1.1 (400), too slow (408), or has too large chunks (413) or headers (431).',
    'Check the client and any proxy in between.',
  ],
};

const ACCESS: Reasons = {
  TLS_REQUIRED: [
    'UNAUTHENTICATED',
    'The server takes TLS only, and the client did not use it. Nothing was done.',
    'Give the client the authority of the servers: `--ca FILE`. For HTTP use `https://`.',
  ],
  CREDENTIALS_REQUIRED: [
    'UNAUTHENTICATED',
    'The server answers only to callers that it knows. Nothing was done.',
    'Use a certificate or a token: docs/security.md. `ledger-node certs client NAME` makes certificates.',
  ],
  CREDENTIALS_INVALID: [
    'UNAUTHENTICATED',
    'The token is not accepted; the message says why. Nothing was done.',
    'Get a new token.',
  ],
  NOT_PERMITTED: [
    'PERMISSION_DENIED',
    'The policy does not permit this to the caller. Nothing was done.',
    'Ask an operator for the right that the message names: docs/security.md.',
  ],
  ISSUER_KEYS_UNAVAILABLE: [
    'UNAVAILABLE',
    "The token cannot be checked, since the identity provider's keys cannot be read. Nothing was done.",
    RETRY,
  ],
  CERTIFICATE_REFUSED: [
    'UNAUTHENTICATED',
    "The client's certificate is not valid here; the message says why. Nothing was done.",
    'Use a certificate that the authority in `--server-tls-ca-file` has signed.',
  ],
};

const CLIENT: Reasons = {
  NO_CLUSTER: ['UNAVAILABLE', 'None of the addresses answered.', 'Check `--addr` and whether a node is running there.'],
  OTHER_CLUSTER: [
    'UNAVAILABLE',
    'The server at this address belongs to a different cluster than the client. Nothing was sent to it.',
    'Use addresses of one cluster. To switch to the other cluster, connect a new client.',
  ],
  NOT_CONNECTED: ['UNAVAILABLE', 'No connection could be made. Nothing was sent.', RETRY],
  CONNECTION_LOST: ['UNAVAILABLE', 'The connection was lost during the call.', RETRY],
  DEADLINE: ['DEADLINE_EXCEEDED', 'The call took too long.', 'Allow more time, or look at `ledger status`.'],
  ABORTED: ['CANCELLED', "The caller's signal ended the call. Nothing was done.", 'Call again if you still want it.'],
  INVALID_ARGUMENT: [
    'INVALID_ARGUMENT',
    'The client refused an argument before sending anything. `details.field` names it.',
    CORRECT,
  ],
  CLIENT_CLOSED: ['CANCELLED', 'The client was closed.', 'Connect a new one.'],
  BACKLOG_FULL: ['RESOURCE_EXHAUSTED', 'Too many calls are waiting in the client.', 'Wait for answers first.'],
  MALFORMED_ANSWER: ['INTERNAL', "The server's answer does not follow the protocol.", 'Report it.'],
  RESOURCE_EXHAUSTED: ['RESOURCE_EXHAUSTED', 'A message exceeds 4 MiB.', 'Send less, or ask for less, at once.'],
  UNAUTHENTICATED: [
    'UNAUTHENTICATED',
    'A proxy or another server asks for credentials.',
    'Check what is listening at `--addr`.',
  ],
  PERMISSION_DENIED: [
    'PERMISSION_DENIED',
    'A proxy or another server refuses the call.',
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
    'Rows of the file cannot be done. Nothing of it was sent, and no id was used.',
    'Correct the lines that are named. `--row-by-row` imports the other rows anyway.',
  ],
  NAME_TAKEN: [undefined, 'Somebody else signed up with this name before.', 'Choose another one.'],
  ROWS_REFUSED: [
    undefined,
    'The import finished, but some rows were refused (in a dry run: would be).',
    'Look at the file of refused rows, which gives the result of each.',
  ],
  SCRIPT_FAILED: [
    undefined,
    'A script of `ledger shell` stopped at its first failure, or ended inside a transaction.',
    'Correct the line that is named. The commands before it were done, except those of an open transaction.',
  ],
  RESULT_TOO_LARGE: [
    undefined,
    'The result of an SQL statement is larger than an answer, so the CSV is incomplete.',
    'Read it in parts, or export it with `ledger transfers --output csv`.',
  ],
  INTERRUPTED: [
    undefined,
    'An import or a long list was stopped before its end.',
    'Continue an import with --resume, or import the whole file again: nothing is done twice.',
  ],
};

/** Every reason, in sections for people who read all of them. */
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

/** @param name upper snake case */
export function reasonByName(name: string): Reason | undefined {
  return BY_NAME.get(name);
}

export function reasonNames(): string[] {
  return [...BY_NAME.keys()];
}
