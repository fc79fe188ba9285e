/** Maximum number of items in one batch. The codecs, the APIs and the client must agree on it. */
export const MAX_BATCH_ITEMS = 8190;
