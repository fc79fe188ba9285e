import { messageOf, type RelayedMessage } from '../../src/cli/ledger/relay/relayed-message';
import { type ConsumedRecord } from '../../src/client';

/** Older than the default retention of any broker. */
const WRITTEN_AT = Date.UTC(2020, 0, 1) * 1_000;

/** The messages for consecutive records of one partition. */
export function relayedMessages(
  count: number,
  contentOf: (offset: number) => { readonly key?: string; readonly value: string } = (i) => ({ value: `${i}` }),
): RelayedMessage[] {
  return Array.from({ length: count }, (_, offset) => {
    const { key = '', value } = contentOf(offset);
    const record = { partition: 0, offset, timestamp: WRITTEN_AT, key: Buffer.from(key), value: Buffer.from(value) };
    return messageOf(record as ConsumedRecord, 'orders')!;
  });
}
