/**
 * Size limits for request fields, and which of them may be blank. A field that is not listed here gets the default, so
 * new fields are covered too.
 */
import { MAX_BATCH_ITEMS } from '../platform/batch-limit';

/** Default size limit of a string or bytes field. It is larger than any valid name, id, token or URL. */
export const MAX_TEXT_BYTES = 4096;

/**
 * Maximum number of items in any list, equal to the maximum batch size. Calls with a lower limit check it themselves.
 */
export const MAX_LIST_ITEMS = MAX_BATCH_ITEMS;

/**
 * Maximum number of fields, known or unknown, in one encoded request. It bounds the lists of all items together. The
 * largest batch that the client sends has about 300,000 fields.
 */
export const MAX_WIRE_FIELDS = 500_000;

/**
 * Maximum size of a bank statement as it is sent. Even with the request's other fields, a statement of this size stays
 * below the client's message limit of 16 MiB.
 */
export const MAX_UPLOAD_BYTES = 15 * 1024 * 1024;
/** Maximum size of a bank statement after it has been unpacked. */
export const MAX_STATEMENT_BYTES = 128 * 1024 * 1024;

/**
 * Messages that are items of a batch. Their field sizes are not limited here, because an invalid field must cause only
 * its own item to be refused, not the whole batch. Instead, the item's validator checks the sizes before anything else.
 */
const BATCH_ITEM_MESSAGES = new Set(['Transfer', 'AccountSpec', 'AccountUpdate', 'LedgerSpec']);

const LIMIT_OVERRIDES: Readonly<Record<string, number>> = {
  // The handlers check these three fields against their own limits before using them.
  'Record.value': Infinity,
  'Record.key': Infinity,
  'SubmitBatchRequest.rows': Infinity,
  // The embedded request is checked later, against the limits of its own method.
  'BatchedCall.request': Infinity,
  // The client sends labels of up to 48 KiB. Their validator refuses only the item that has them, not its batch.
  'Label.key': 64 * 1024,
  'Label.value': 64 * 1024,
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

/** The validators of these requests refuse a blank field themselves, with the result that HTTP gives too. */
const SELF_CHECKED_MESSAGES = new Set([...BATCH_ITEM_MESSAGES, 'SendRequest', 'FollowUpRequest', 'SettleRequest']);

/** Whether a blank `optional` string in this message, or in one within it, is left to the handler. */
export function checksOwnBlanks(message: string): boolean {
  return SELF_CHECKED_MESSAGES.has(message);
}

/** Whether an empty text has a meaning of its own in an `optional` string. */
export function mayBeBlank(message: string, field: string): boolean {
  // A reader that does not know the id yet asks for it in this way.
  return message === 'ConsumeRequest' && field === 'cluster_id';
}
