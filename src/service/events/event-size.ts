/** Estimates the size of events, and keeps each one within what clients accept. */
import { type Label } from '../../proto/generated/ledger-v1';
import { type EventMessage, type Leg } from './event-content';

/** An estimate for a transfer, an account or a balance, without its labels and metadata. */
const ITEM_BYTES = 600;
const NAME_BYTES = 150;
const LABEL_OVERHEAD_BYTES = 8;
/**
 * Posts and reversals inherit labels, so a small request can have a huge event. The other fields of the largest
 * transaction and the rest of its page take less than 12 MiB, and clients accept messages of 16 MiB.
 */
const MAX_DETAIL_BYTES = 4 * 1024 * 1024;
const NO_METADATA = Buffer.alloc(0);

export function sizeOf({ transfer, transaction, account, balances, refusal, countedGrants }: EventMessage): number {
  let bytes = ITEM_BYTES * balances.length + labelBytes(transaction?.labels ?? []);
  bytes += NAME_BYTES * (countedGrants?.length ?? 0);
  for (const { from, to, grants = [] } of refusal?.attempts ?? [])
    bytes += NAME_BYTES * (from.length + to.length + grants.length);
  for (const item of transaction?.transfers ?? [transfer ?? account]) bytes += ITEM_BYTES + detailBytes(item ?? {});
  return Math.max(ITEM_BYTES, bytes);
}

/** Leaves out the labels and metadata of a transaction's transfers if they are too large together. */
export function withinSizeLimit(event: EventMessage): EventMessage {
  const { transaction } = event;
  if (!transaction || transaction.transfers.reduce((sum, leg) => sum + detailBytes(leg), 0) <= MAX_DETAIL_BYTES)
    return event;
  const transfers = transaction.transfers.map((leg) => ({
    ...leg,
    labels: [],
    label_change: null,
    metadata: NO_METADATA,
  }));
  return { ...event, transaction: { ...transaction, transfers, abridged: true } };
}

function detailBytes(item: Partial<Pick<Leg, 'labels' | 'label_change' | 'metadata'>>): number {
  const { labels = [], label_change: change, metadata } = item;
  const changeBytes = change ? labelBytes(change.set) + Buffer.byteLength(change.deleted.join()) : 0;
  return (metadata?.length ?? 0) + labelBytes(labels) + changeBytes;
}

function labelBytes(labels: readonly Label[]): number {
  let bytes = 0;
  for (const { key, value } of labels)
    bytes += Buffer.byteLength(key) + Buffer.byteLength(value) + LABEL_OVERHEAD_BYTES;
  return bytes;
}
