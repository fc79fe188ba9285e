/**
 * A node that has no replica of a group uses this call to ask a member of the group for its log position. The request
 * and the response are JSON.
 */
import { z } from 'zod';
import type { RecordReader } from '../storage/record-reader';
import type { Replica } from '../../raft/replica/replica';
import type { ChangeSignal } from '../../platform/change-signal';
import type { LedgerMachine } from '../ledger-machine';
import { decodeBody, encodeJson } from './peer-calls';
import type { ReadBarrier } from '../read-barrier';
import { throwAsCallError } from './peer-errors';

const POSITION_QUERY_SCHEMA = z.object({
  /** How recent the member's state must be. */
  consistency: z
    .discriminatedUnion('level', [
      z.object({ level: z.literal('LINEARIZABLE') }),
      z.object({ level: z.literal('AT_LEAST'), token: z.string() }),
      z.object({ level: z.literal('STALE'), maxStalenessMs: z.int() }),
    ])
    .optional(),
  /** With LINEARIZABLE: the caller only waits for records, so an idle group need not be woken. */
  isWaiting: z.boolean().optional(),
  /** If set, the member long-polls until it has the record at this offset. */
  offset: z.int().optional(),
});

export type PositionQuery = Readonly<z.infer<typeof POSITION_QUERY_SCHEMA>>;

export const MEMBER_POSITION_SCHEMA = z.object({
  /** Id of the leader according to the member; empty if the member knows no leader. */
  leader: z.string(),
  appliedIndex: z.int(),
  /** Offset of the first record that the member still has. */
  firstOffset: z.int(),
  /** See GroupRuntime.droppedUntil. A node of 0.8.0 does not send it. */
  droppedUntil: z.int().optional(),
  /** The offset after the last applied record. */
  nextOffset: z.int(),
  /** See Tables.accountsChangedAt. */
  accountsChangedAt: z.int(),
  /** Ids of the members in the last committed configuration. */
  members: z.array(z.string()).readonly(),
  /** Names of the members in the last committed configuration. */
  names: z.array(z.string()).readonly(),
  /** Ids of the members that do not vote in that configuration. */
  learners: z.array(z.string()).readonly(),
});

export type MemberPosition = Readonly<z.infer<typeof MEMBER_POSITION_SCHEMA>>;

interface QueriedGroup {
  readonly barrier: Pick<ReadBarrier, 'wait' | 'confirmCurrent'>;
  readonly droppedUntil: number;
  readonly replica: Pick<Replica, 'leaderId' | 'appliedIndex' | 'configurationAt' | 'awaitingCommits'>;
  readonly machine: Pick<LedgerMachine, 'nextOffset' | 'accountsChangedAt'>;
  readonly records: Pick<RecordReader, 'firstOffset'>;
  readonly appliedSignal: Pick<ChangeSignal, 'next'>;
}

/**
 * Waits until the local replica meets the conditions in the query, and then returns the replica's position. Rejects
 * with NodeError.
 */
export async function localPosition(
  group: QueriedGroup,
  { consistency, isWaiting, offset = -1 }: PositionQuery,
  timeoutMs: number,
): Promise<MemberPosition> {
  const deadline = performance.now() + timeoutMs;
  if (isWaiting) await group.barrier.confirmCurrent(timeoutMs);
  else if (consistency) await group.barrier.wait(consistency, timeoutMs);
  const { machine, replica, records, appliedSignal } = group;
  while (machine.nextOffset <= offset && performance.now() < deadline)
    await replica.awaitingCommits(() => appliedSignal.next(deadline - performance.now()));
  const { servers, learners } = replica.configurationAt(replica.appliedIndex);
  return {
    members: servers.map(({ id }) => id),
    names: servers.map(({ name }) => name),
    learners,
    leader: replica.leaderId,
    appliedIndex: replica.appliedIndex,
    firstOffset: records.firstOffset,
    droppedUntil: group.droppedUntil,
    nextOffset: machine.nextOffset,
    accountsChangedAt: machine.accountsChangedAt,
  };
}

/** Fraction of the caller's deadline that is reserved for delivering the response. */
const RESPONSE_TIME_FRACTION = 0.1;

/** Answers a peer's query for this member's log position (PEER_CALLS.position). */
export async function servePosition(group: QueriedGroup, body: Buffer, timeoutMs: number): Promise<Buffer> {
  const query = decodeBody(POSITION_QUERY_SCHEMA, body);
  try {
    return encodeJson(await localPosition(group, query, timeoutMs * (1 - RESPONSE_TIME_FRACTION)));
  } catch (error) {
    throwAsCallError(error);
  }
}
