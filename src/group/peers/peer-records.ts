import { z } from 'zod';
import { CallError } from '../../raft/transport';
import type { EventLog } from '../../platform/environment';
import type { RecordPage } from '../node-port';
import type { FetchedBatch } from '../../log/fetched-batches';
import { BatchFormatError, readHeader, type BatchHeader } from '../../log/batch';
import { OUTCOME_ROW_BYTES } from '../../ledger/records/outcome-row';
import {
  type CallMember,
  decodeBody,
  decodeRecordPage,
  encodeJson,
  encodeRecordPage,
  PEER_CALLS,
  PeerBodyError,
} from './peer-calls';
import type { ProjectionFeed } from '../projection-feed';
import { firstForeignOutcome } from '../storage/foreign-outcomes';
import type { RecordReader } from '../storage/record-reader';

interface PeerRecordsOptions {
  /** The other members, live ones first. */
  readonly peers: () => readonly string[];
  readonly call: CallMember;
  readonly events: EventLog;
  /** Monotonic clock in milliseconds. */
  readonly now: () => number;
}

const BATCHES_DEADLINE_MS = 5_000;
const MAX_PEER_BYTES = 4 << 20;
const RECORDS_REQUEST_SCHEMA = z.object({ from: z.int(), maxBytes: z.int() });
const BATCHES_REQUEST_SCHEMA = z.object({ fromIndex: z.int(), maxBytes: z.int() });

/**
 * Fetches old records from peers, and serves this node's records to peers. A node may lack old records because it got a
 * snapshot when it joined, or because it retains less of the log than other nodes.
 */
export class PeerRecords {
  constructor(private readonly options: PeerRecordsOptions) {}

  /** Fetches records from the first peer that has them. Resolves to undefined if no peer does. */
  async records(from: number, maxBytes: number, timeoutMs: number): Promise<RecordPage | undefined> {
    const body = encodeJson({ from, maxBytes: Math.min(maxBytes, MAX_PEER_BYTES) });
    return this.firstResponse(PEER_CALLS.records, body, timeoutMs, (response) => {
      const page = decodeRecordPage(response);
      if (page.records.some(({ offset }, at) => offset !== from + at)) {
        throw new PeerBodyError(`A peer was asked for the records from offset ${from} on, but sent others.`);
      }
      return page.records.length > 0 ? page : undefined;
    });
  }

  /** Fetches batches and their outcomes from the first peer that has them. Rejects if no peer does. */
  async batches(fromIndex: number, maxBytes: number): Promise<readonly FetchedBatch[]> {
    const body = encodeJson({ fromIndex, maxBytes: Math.min(maxBytes, MAX_PEER_BYTES) });
    const decodedResponse = await this.firstResponse(PEER_CALLS.batches, body, BATCHES_DEADLINE_MS, (response) => {
      const batches = decodeBatches(response, fromIndex);
      return batches.length > 0 ? batches : undefined;
    });
    if (decodedResponse) return decodedResponse;
    throw new Error(`Neither this node nor a peer that answers has the log from index ${fromIndex} on.`);
  }

  async serveRecords(reader: RecordReader, body: Buffer): Promise<Buffer> {
    const { from, maxBytes } = decodeBody(RECORDS_REQUEST_SCHEMA, body);
    return encodeRecordPage(await reader.readForPeer(from, Math.min(maxBytes, MAX_PEER_BYTES)));
  }

  async serveBatches(feed: ProjectionFeed, body: Buffer): Promise<Buffer> {
    const { fromIndex, maxBytes } = decodeBody(BATCHES_REQUEST_SCHEMA, body);
    const batches = await feed.localBatches(fromIndex, Math.min(maxBytes, MAX_PEER_BYTES));
    const parts: Buffer[] = [];
    let bytes = 0;
    for (const { batch, outcomes } of batches) {
      // The response must fit into a frame. The size includes the outcomes, because the outcomes of small records are
      // larger than the batch itself.
      if (bytes > 0 && bytes + batch.length + outcomes.length > MAX_PEER_BYTES) break;
      parts.push(batch, outcomes);
      bytes += batch.length + outcomes.length;
    }
    return Buffer.concat(parts);
  }

  private async firstResponse<T>(
    method: number,
    body: Buffer,
    timeoutMs: number,
    read: (response: Buffer) => T | undefined,
  ): Promise<T | undefined> {
    const { peers, call, events, now } = this.options;
    const deadline = now() + timeoutMs;
    for (const peer of peers()) {
      const remainingMs = deadline - now();
      if (remainingMs <= 0) return undefined;
      try {
        const decodedResponse = read(await call(peer, method, body, remainingMs));
        if (decodedResponse !== undefined) return decodedResponse;
      } catch (error) {
        if (!(error instanceof CallError) && !(error instanceof PeerBodyError)) throw error;
        events.debug({ peer, err: error }, 'fetching older log entries from a peer failed');
      }
    }
    return undefined;
  }
}

/**
 * Decodes a peer's response with batches. The header of each batch contains the batch's length and the number of
 * outcome rows that follow the batch.
 */
function decodeBatches(body: Buffer, fromIndex: number): FetchedBatch[] {
  const decodedResponse: FetchedBatch[] = [];
  for (let at = 0; at < body.length;) {
    const header = headerAt(body, at);
    if (header.index !== fromIndex + decodedResponse.length) {
      throw new PeerBodyError(
        `A peer was asked for batch ${fromIndex + decodedResponse.length}, but sent batch ${header.index}.`,
      );
    }
    const outcomesAt = at + header.length;
    const end = outcomesAt + header.count * OUTCOME_ROW_BYTES;
    if (end > body.length) throw new PeerBodyError(`A peer's answer ends within batch ${header.index}.`);
    const [batch, outcomes] = [body.subarray(at, outcomesAt), body.subarray(outcomesAt, end)];
    if (firstForeignOutcome(outcomes, header.baseOffset, [batch]) >= 0)
      throw new PeerBodyError(`A peer sent outcomes that do not belong to batch ${header.index}.`);
    decodedResponse.push({ batch, outcomes });
    at = end;
  }
  return decodedResponse;
}

function headerAt(body: Buffer, at: number): BatchHeader {
  try {
    return readHeader(body, at);
  } catch (error) {
    if (error instanceof BatchFormatError) throw new PeerBodyError(`A peer sent an invalid batch: ${error.message}`);
    throw error;
  }
}
