/** The sizes that fields of requests may have. A field that is not named here gets the default, so a new one is limited too. */

/** Bytes of a text, unless its field has a limit of its own. It is above every valid name, id, token and URL. */
export const MAX_TEXT_BYTES = 4096;

/** Items of any list: as many as a batch has. Calls that take fewer check that themselves. */
export const MAX_LIST_ITEMS = 8190;

/** Fields on the wire in one request, known or not. A full batch with every field set has a third as many. */
export const MAX_WIRE_FIELDS = 500_000;

/**
 * Items of batches. An invalid field refuses only its own item, so the item's validator checks the size, before anything else.
 */
const BATCH_ITEMS = new Set(['Transfer', 'AccountSpec', 'AccountUpdate', 'LedgerSpec']);

const LARGER: Readonly<Record<string, number>> = {
  // The handlers of these three compare their length with a limit of their own first.
  'Record.value': Infinity,
  'Record.key': Infinity,
  'SubmitBatchRequest.rows': Infinity,
  'SqlRequest.statement': 1024 * 1024,
  'SqlValue.text': 1024 * 1024,
  'SetPolicyRequest.policy': 256 * 1024,
};

/** The maximum size of a field of type string or bytes. */
export function maxBytesOf(message: string, field: string): number {
  return BATCH_ITEMS.has(message) ? Infinity : (LARGER[`${message}.${field}`] ?? MAX_TEXT_BYTES);
}
