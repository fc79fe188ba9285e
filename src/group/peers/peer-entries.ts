/**
 * Sends raw log entries to a peer that is repairing its log. The entries are batches as they are stored on disk, and
 * need not be committed.
 *
 * The request is JSON with the first and the last index. The response starts with three u64: the first index, last
 * index and commit index of the responder's log. The batches follow, starting at the requested index. If the log
 * doesn't have the entry at that index, the response contains no batches. If the batches were salvaged from
 * the files of a closed or damaged log, all three numbers are 0.
 */
import { z } from 'zod';
import { BatchFormatError, readHeader, verifyBatch } from '../../log/batch';
import { LogDamageError, LogRangeError } from '../../log/log-errors';
import type { LogStore } from '../../log/log-store';
import type { WantedEntries } from '../../log/repair/segment-salvage';
import { CallError } from '../../raft/transport';
import { decodeBody, encodeJson, PeerBodyError } from './peer-calls';

/**
 * Size limit of a response. A response ends after the batch that reaches this size, or before a batch that would not
 * fit into a frame.
 */
const MAX_RESPONSE_BYTES = 4 << 20;
const RESPONSE_HEADER_BYTES = 24;
const ENTRIES_REQUEST_SCHEMA = z.object({ from: z.int(), to: z.int() });

export interface PeerEntries {
  /** First index of the peer's log. */
  readonly firstIndex: number;
  readonly lastIndex: number;
  /** The commit index that the peer knows. */
  readonly commit: number;
  /** Consecutive verified batches, starting at the requested index; empty if the peer does not have that entry. */
  readonly batches: readonly Buffer[];
}

export function encodeEntriesRequest(from: number, to: number): Buffer {
  return encodeJson({ from, to });
}

/** Reads intact entries from the files of the log; see `salvageEntries`. */
export type Salvage = (wanted: WantedEntries) => Promise<readonly Buffer[]>;

/**
 * Answers a peer's request for log entries (PEER_CALLS.entries). Rejects if this node cannot tell yet whether it will
 * have the first entry, because its copy is damaged too or its log is not open. The peer then keeps waiting.
 * @param log undefined while this node is still opening or repairing its log
 */
export async function serveEntries(
  log: LogStore | undefined,
  commit: number,
  body: Buffer,
  salvage?: Salvage,
): Promise<Buffer> {
  const { from, to } = decodeBody(ENTRIES_REQUEST_SCHEMA, body);
  // The commit index comes first, because entries that are read later are then certainly the committed ones.
  const knownCommit = log ? Math.min(await knownCommitIndex(log, commit), log.lastIndex) : 0;
  const batches = log && (await readRange(log, from, to));
  const salvaged = batches?.length ? [] : ((await salvage?.({ from, to, maxBytes: MAX_RESPONSE_BYTES })) ?? []);
  if (salvaged.length > 0) return encodeEntries({ firstIndex: 0, lastIndex: 0, commit: 0, batches: salvaged });
  if (log && batches)
    return encodeEntries({ firstIndex: log.firstIndex, lastIndex: log.lastIndex, commit: knownCommit, batches });
  throw new CallError('UNAVAILABLE', 'DAMAGED', `this node has no intact copy of entry ${from} now`, { sent: true });
}

function encodeEntries({ firstIndex, lastIndex, commit, batches }: PeerEntries): Buffer {
  const head = Buffer.alloc(RESPONSE_HEADER_BYTES);
  [firstIndex, lastIndex, commit].forEach((number, i) => head.writeBigUInt64LE(BigInt(number), 8 * i));
  return Buffer.concat([head, ...batches]);
}

/**
 * Returns the highest known commit index. A node that has just started has not received the commit index from a leader
 * yet, so the commit index stored in the newest batch serves as a lower bound.
 */
async function knownCommitIndex(log: LogStore, commit: number): Promise<number> {
  const lastBatch = (await readRange(log, log.lastIndex, log.lastIndex))?.[0];
  return lastBatch ? Math.max(commit, readHeader(lastBatch).commitIndex) : commit;
}

/** Returns undefined if the log is damaged at these entries or shortly after them. */
async function readRange(log: LogStore, from: number, to: number): Promise<readonly Buffer[] | undefined> {
  if (from < log.firstIndex || from > log.lastIndex) return [];
  try {
    const batches = await log.read(from, from === to ? 1 : MAX_RESPONSE_BYTES);
    return batches.slice(0, Math.max(0, to - from + 1));
  } catch (error) {
    // Retention dropped the entries during the read.
    if (error instanceof LogRangeError) return [];
    if (error instanceof LogDamageError) return undefined;
    throw error;
  }
}

/** Decodes a peer's response with log entries. Throws PeerBodyError if it is invalid. */
export function decodeEntries(body: Buffer, from: number): PeerEntries {
  if (body.length < RESPONSE_HEADER_BYTES) {
    throw new PeerBodyError(
      `A peer sent log entries in ${body.length} bytes; their header alone has ${RESPONSE_HEADER_BYTES}.`,
    );
  }
  const batches: Buffer[] = [];
  for (let at = RESPONSE_HEADER_BYTES; at < body.length;) {
    const batch = batchAt(body, at);
    if (batch.index !== from + batches.length) {
      throw new PeerBodyError(`A peer was asked for entry ${from + batches.length}, but sent entry ${batch.index}.`);
    }
    batches.push(batch.bytes);
    at += batch.bytes.length;
  }
  const numberAt = (at: number): number => Number(body.readBigUInt64LE(at));
  return { firstIndex: numberAt(0), lastIndex: numberAt(8), commit: numberAt(16), batches };
}

function batchAt(body: Buffer, at: number): { readonly index: number; readonly bytes: Buffer } {
  try {
    const { length } = readHeader(body, at);
    const bytes = body.subarray(at, at + length);
    return { index: verifyBatch(bytes).index, bytes };
  } catch (error) {
    if (!(error instanceof BatchFormatError)) throw error;
    throw new PeerBodyError(`A peer sent an invalid log entry: ${error.message}`);
  }
}
