/**
 * Relays from earlier releases set `Nats-Msg-Id` to just the record id. If such a relay was killed, its last records
 * are delivered again. JetStream would not recognize them as duplicates, because message ids now have a different
 * format. The current relay therefore looks up those records itself.
 */
import { type StoredMsg, type StreamAPI } from '@nats-io/jetstream';
import { errors } from '@nats-io/transport-node';
import { causeOf, deniedOperation } from './nats-connection';

/**
 * Limits of the lookup. A consumer commits its position every second, and each limit is well above what a relay sends
 * in that time.
 */
const MAX_MESSAGES = 50_000;
const MAX_BYTES = 256 << 20;
const MAX_AGE_MS = 120_000;
const CONCURRENT_READS = 32;

/**
 * Returns the ids of the last records on a subject, if an earlier release sent the newest record. Otherwise returns an
 * empty set. The set is also empty if the user may not read the stream.
 */
export async function storedLegacyIds(streams: StreamAPI, stream: string, subject: string): Promise<Set<string>> {
  const ids = new Set<string>();
  const lastMessage = await streams.getMessage(stream, { last_by_subj: subject }).catch((error: unknown) => {
    // An account that imports only part of the JetStream API gets a "no responders" error instead of a permission
    // error.
    if (deniedOperation(error) === 'publish' || causeOf(error, errors.NoRespondersError)) return null;
    throw error;
  });
  if (lastMessage === null || legacyIdOf(lastMessage) === undefined) return ids;
  const firstSequence = Math.max(1, lastMessage.seq - MAX_MESSAGES + 1);
  const cutoffMs = lastMessage.time.getTime() - MAX_AGE_MS;
  let bytes = 0;
  for (
    let newestSequence = lastMessage.seq;
    newestSequence >= firstSequence && bytes < MAX_BYTES;
    newestSequence -= CONCURRENT_READS
  ) {
    const length = Math.min(CONCURRENT_READS, newestSequence - firstSequence + 1);
    const pendingReads = Array.from({ length }, (_, i) => streams.getMessage(stream, { seq: newestSequence - i }));
    for (const message of await Promise.all(pendingReads)) {
      if (message === null) continue;
      if (message.time.getTime() < cutoffMs) return ids;
      bytes += message.data.length;
      const id = message.subject === subject ? legacyIdOf(message) : undefined;
      if (id !== undefined) ids.add(id);
    }
  }
  return ids;
}

function legacyIdOf({ header }: StoredMsg): string | undefined {
  const id = header.get('ledger-id');
  return id !== '' && id === header.get('Nats-Msg-Id') ? id : undefined;
}
