import { FIX_REQUEST_ADVICE, type Reasons } from '../reason-table';

export const REQUEST_REASONS = {
  MALFORMED_REQUEST: ['INVALID_ARGUMENT', 'The request cannot be decoded.', FIX_REQUEST_ADVICE],
  FIELD_TOO_LARGE: ['INVALID_ARGUMENT', 'A field or parameter exceeds its size limit.', 'See docs/limits.md.'],
  HEADERS_TOO_LARGE: ['INVALID_ARGUMENT', 'The metadata of a gRPC call exceeds 16 KiB.', 'Send less metadata.'],
  BATCH_EMPTY: ['INVALID_ARGUMENT', 'A batch needs at least one item.', FIX_REQUEST_ADVICE],
  BATCH_TOO_LARGE: ['INVALID_ARGUMENT', 'The batch exceeds 8,190 items or 1 MiB.', 'Split it into smaller batches.'],
  BATCH_AMBIGUOUS: [
    'INVALID_ARGUMENT',
    'A batch must contain either packed rows or messages, not both.',
    FIX_REQUEST_ADVICE,
  ],
  METHOD_NOT_BATCHED: ['UNIMPLEMENTED', 'BatchCalls does not support this method.', 'Call the method directly.'],
  ACCOUNTS_REQUIRED: ['INVALID_ARGUMENT', 'The call needs at least one account name.', FIX_REQUEST_ADVICE],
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
  TRANSACTION_NOT_FOUND: [
    'NOT_FOUND',
    'No transaction has this id.',
    'Check the id. A transaction is stored once it has a final result.',
  ],
  SETTLEMENT_INVALID: [
    'INVALID_ARGUMENT',
    'The id is not that of a reservation, or the arguments cannot apply to it.',
    'Nothing was charged. Correct the field that the message names.',
  ],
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
  PAGE_TOO_LARGE: [
    'INVALID_ARGUMENT',
    'A page exceeds 1,000 items, or a lookup 100,000 ids.',
    'Request a smaller page.',
  ],
  PAGE_TOKEN_INVALID: [
    'INVALID_ARGUMENT',
    'The page token belongs to a different query, is from before a restore, or continues an ordered list that has expired.',
    'Start again with the first page.',
  ],
  ID_AMBIGUOUS: [
    'FAILED_PRECONDITION',
    'Payers in several partitions of the ledger have used this id.',
    'Specify the accounts of the transfer.',
  ],
} satisfies Reasons;
