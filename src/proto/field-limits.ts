/**
 * Size limits for request fields. A field that is not listed here gets the default limit, so new fields are limited
 * too.
 */

/** Default size limit of a string or bytes field. It is larger than any valid name, id, token or URL. */
export const MAX_TEXT_BYTES = 4096;

/**
 * Maximum number of items in any list, equal to the maximum batch size. Calls with a lower limit check it themselves.
 */
export const MAX_LIST_ITEMS = 8190;

/**
 * Maximum number of known and unknown fields in one encoded request. A full batch with every field set has a third as
 * many.
 */
export const MAX_WIRE_FIELDS = 500_000;

/** Maximum size of a bank statement as it is sent. With its options, it stays below the client's message limit of 16 MiB. */
export const MAX_UPLOAD_BYTES = 15 * 1024 * 1024;
/** Maximum size of a bank statement after it has been unpacked. */
export const MAX_STATEMENT_BYTES = 128 * 1024 * 1024;

/**
 * Messages that are items of a batch. An invalid field must refuse only its own item, so their sizes are not limited
 * here. The item's validator checks the sizes first.
 */
const BATCH_ITEM_MESSAGES = new Set(['Transfer', 'AccountSpec', 'AccountUpdate', 'LedgerSpec']);

const LIMIT_OVERRIDES: Readonly<Record<string, number>> = {
  // The handlers check these three fields against their own limits before using them.
  'Record.value': Infinity,
  'Record.key': Infinity,
  'SubmitBatchRequest.rows': Infinity,
  // The embedded request is checked later, against the limits of its own method.
  'BatchedCall.request': Infinity,
  'ReconcileRequest.file': MAX_UPLOAD_BYTES,
  'ReconcileRequest.profile': 64 * 1024,
  'ReconcileRequest.options': 64 * 1024,
  'SqlRequest.statement': 1024 * 1024,
  'SqlValue.text': 1024 * 1024,
  'SetPolicyRequest.policy': 256 * 1024,
};

/** The maximum size of a field of type string or bytes. */
export function maxBytesOf(message: string, field: string): number {
  return BATCH_ITEM_MESSAGES.has(message) ? Infinity : (LIMIT_OVERRIDES[`${message}.${field}`] ?? MAX_TEXT_BYTES);
}
